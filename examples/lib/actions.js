// Runs the forms of a page. Each sends a request to the example's API, and then lists the topics
// that the result has passed.
const POLL_MS = 250
const TIMEOUT_MS = 60_000

/**
 * Calls `act(fields, trail)` when the form is submitted. The form needs an <ol class="trail">, in
 * which `trail` shows the steps, and the error if `act` rejects.
 */
export function onSubmit(form, act) {
  form.addEventListener('submit', async (event) => {
    event.preventDefault()
    const trail = startTrail(form.querySelector('.trail'))
    try {
      await act(Object.fromEntries([...new FormData(form, event.submitter)].map(trimmed)), trail)
    } catch (error) {
      trail.fail(error)
    }
    trail.end()
  })
}

function trimmed([name, text]) {
  return [name, name === 'password' ? text : text.trim()]
}

/** Replaces the list, so that an earlier action that is still waiting cannot add to it. */
export function startTrail(previous) {
  const list = previous.cloneNode()
  list.ariaBusy = 'true'
  list.dataset.waiting = 'Waiting for the response'
  previous.replaceWith(list)

  function add(className, ...content) {
    const item = Object.assign(document.createElement('li'), { className })
    item.append(...content)
    list.append(item)
  }

  return {
    /** Adds a step. `tone` is 'bad' if the record was rejected there. */
    passed(topic, text, tone = '') {
      add(tone, Object.assign(document.createElement('code'), { textContent: topic }), ` ${text}`)
    },
    fail({ message }) {
      // A message may start with an ID, such as car-01.
      add('bad', message.replace(/^[a-z](?=[a-z]* )/, (first) => first.toUpperCase()))
    },
    end() {
      list.ariaBusy = 'false'
    },
    /** Calls `read` until its result is truthy, and returns that result. */
    async waitFor(what, read, timeoutMs = TIMEOUT_MS) {
      list.dataset.waiting = `Waiting for ${what}`
      const deadline = Date.now() + timeoutMs
      while (list.isConnected && Date.now() < deadline) {
        const result = await read()
        if (result) return result
        await new Promise((resolve) => setTimeout(resolve, POLL_MS))
      }
      throw new Error(`Stopped waiting for ${what}. The terminal names a service that has exited.`)
    },
  }
}

/** Returns the JSON of the response. Rejects with the API's message, and its `status`. */
export async function request(method, url, fields, headers) {
  const body = fields && { body: JSON.stringify(fields) }
  const response = await fetch(url, { method, headers, ...body })
  const text = await response.text()
  const result = response.headers.get('content-type')?.includes('json') ? JSON.parse(text) : {}
  if (response.ok) return result
  throw Object.assign(new Error(result.error ?? text), { status: response.status, result })
}
