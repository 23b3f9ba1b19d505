// The browser's side of web.ts. It receives the application's state, and runs the page's header.
import { ignoreRepeatedPresses } from './actions.js'

/**
 * Calls `render` with each new state, unless the user has paused the page. Returns a function that
 * resumes a paused page.
 */
export function onState(render) {
  const status = document.querySelector('#status')
  const pause = document.querySelector('#pause')
  const show = (text) => (status.textContent = status.dataset.state = text)
  let events
  ignoreRepeatedPresses()

  function connect() {
    events = new EventSource('/events')
    events.addEventListener('open', () => show('Live'))
    events.addEventListener('error', () => show('Disconnected'))
    events.addEventListener('message', ({ data }) => {
      const state = JSON.parse(data)
      document.querySelector('#map').href = state.mapUrl
      render(state)
    })
    pause.textContent = 'Pause'
  }

  function disconnect() {
    events.close()
    show('Paused')
    pause.textContent = 'Resume'
  }

  const isPaused = () => events.readyState === events.CLOSED
  pause.addEventListener('click', () => (isPaused() ? connect() : disconnect()))
  // A browser allows only six connections to a server, and counts the pages in its history.
  addEventListener('pageshow', connect)
  addEventListener('pagehide', disconnect)
  return () => isPaused() && connect()
}

/** Returns a copy of a <template>, filled with `texts`. */
export function create(templateId, texts) {
  const element = document.getElementById(templateId).content.firstElementChild.cloneNode(true)
  fill(element, texts)
  return element
}

/** Sets the text of the elements that have a data-text attribute. Text is never parsed as HTML. */
export function fill(parent, texts) {
  for (const [name, text] of Object.entries(texts)) {
    parent.querySelector(`[data-text="${name}"]`).textContent = text
  }
}
