// Elements are built from nodes and strings, never from HTML, so user input cannot inject markup.
export function make(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties)
  element.append(...children.flat().filter(Boolean))
  return element
}

/** Shows a time, with its date unless that is today. */
export function clock(ms) {
  const time = new Date(ms)
  const day = { day: 'numeric', month: 'short' }
  const isToday = time.toDateString() === new Date().toDateString()
  const date = isToday ? '' : `${time.toLocaleDateString('en-GB', day)} `
  return make('time', {}, date + time.toLocaleTimeString('en-GB'))
}

export const option = (value, text = value) => make('option', { value }, text)
export const field = (label, control) => make('label', {}, label, control)
export const input = (name, more) =>
  make('input', { name, required: true, autocomplete: 'off', ...more })

export function table(headers, rows) {
  const row = (tag, cells) =>
    make(
      'tr',
      {},
      cells.map((cell) => make(tag, {}, cell)),
    )
  return make(
    'table',
    {},
    row('th', headers),
    rows.map((cells) => row('td', cells)),
  )
}

/** Creates a form. On submit, `send` receives the field values, keyed by field name. */
export function form(button, send, ...fields) {
  const element = make('form', {}, fields, make('button', {}, button))
  element.addEventListener('submit', (event) => {
    event.preventDefault()
    showError('')
    send(Object.fromEntries(new FormData(element)))
  })
  return element
}

export const showError = (message) =>
  (document.getElementById('error-banner').textContent = message)
