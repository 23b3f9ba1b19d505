// Elements are made from nodes and texts, never from HTML, so whatever users have typed stays text.
export function make(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties)
  element.append(...children.flat().filter(Boolean))
  return element
}

export const clock = (ms) => make('time', {}, new Date(ms).toLocaleTimeString('en-GB'))
export const option = (value, text = value) => make('option', { value }, text)
export const field = (label, control) => make('label', {}, label, control)
export const input = (name, more) => make('input', { name, required: true, autocomplete: 'off', ...more })

export function table(heads, rows) {
  const row = (tag, cells) =>
    make(
      'tr',
      {},
      cells.map((cell) => make(tag, {}, cell)),
    )
  return make(
    'table',
    {},
    row('th', heads),
    rows.map((cells) => row('td', cells)),
  )
}

/** `send` gets the values of the fields by their names. */
export function form(button, send, ...fields) {
  const element = make('form', {}, fields, make('button', {}, button))
  element.addEventListener('submit', (event) => {
    event.preventDefault()
    tell('')
    send(Object.fromEntries(new FormData(element)))
  })
  return element
}

export const tell = (trouble) => (document.getElementById('trouble').textContent = trouble)
