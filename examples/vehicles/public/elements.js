// Elements are built from nodes and strings, never from HTML, so user input cannot inject markup.
import { onSubmit } from '../../lib/actions.js'

export const REFRESH_MS = 1000

export function make(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties)
  element.append(...children.flat().filter(Boolean))
  return element
}

export function draw(tag, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag)
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value)
  element.append(...children)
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
export const select = (name, values) =>
  make(
    'select',
    { name },
    values.map((value) => option(value)),
  )
export const button = (text, onclick) => make('button', { type: 'button', onclick }, text)
export const row = (...children) => make('div', { className: 'row' }, children)
export const card = (title, ...children) =>
  make('section', { className: 'card' }, make('h2', {}, title), children)
export const field = (label, control) => make('label', {}, label, control)
export const input = (name, more) =>
  make('input', { name, required: true, autocomplete: 'off', ...more })

export function table(headers, rows) {
  const line = (tag, cells) =>
    make(
      'tr',
      {},
      cells.map((cell) => make(tag, {}, cell)),
    )
  return make(
    'table',
    {},
    line('th', headers),
    rows.map((cells) => line('td', cells)),
  )
}

/** Creates a form in a card. See `onSubmit` for `act`. `action` is the text of its button, if any. */
export function form(title, action, act, ...fields) {
  const element = make(
    'form',
    { className: 'card form', ariaLabel: title },
    make('h2', {}, title),
    fields,
    action && make('button', { className: 'primary' }, action),
    make('ol', { className: 'trail', ariaLive: 'polite' }),
  )
  onSubmit(element, act)
  return element
}

/** Calls `update` now, and then every second for as long as the element is on the page. */
export async function follow(element, update, signal) {
  await update()
  const repeat = async () => {
    if (!element.isConnected || signal?.aborted) return
    const problem = await update().then(
      () => '',
      ({ message }) => message,
    )
    if (element.isConnected && !signal?.aborted) showError(problem)
    setTimeout(repeat, REFRESH_MS)
  }
  setTimeout(repeat, REFRESH_MS)
}

export const showError = (message) =>
  (document.getElementById('error-banner').textContent = message)
