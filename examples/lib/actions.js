// Runs the forms of a page. Each sends a request to the example's API, and then lists the topics
// that the result has passed.
const POLL_MS = 250
const TIMEOUT_MS = 60_000
const DOUBLE_PRESS_MS = 500
const DOUBLE_TAP_PX = 40
const PRESSABLE = 'button, [type=checkbox]'

/**
 * Calls `act(fields, trail, id)` when the form is submitted. The form needs an <ol class="trail">,
 * in which `trail` shows the steps, and the error if `act` rejects.
 *
 * In HTML, the form's button must start disabled. Until this script has loaded, the browser would
 * otherwise submit the form itself, and put its fields into the address.
 *
 * `id` identifies the action for the server. After a lost response, nobody knows whether the action
 * has happened. If the user then submits the same fields again, they get the same ID, so that the
 * server can recognize the retry. The user may have meant a new action, so the trail says that this
 * was a retry. The outcome is known once `act` resolves, or starts to wait without a limit.
 *
 * Pass `sendsId: false` if `act` ignores the ID, so that every submission is a new action.
 */
export function onSubmit(form, act, { sendsId = true } = {}) {
  /** The ID and time of each action whose outcome is unknown, by its fields. */
  const openActions = new Map()
  let latest

  form.addEventListener('submit', async (event) => {
    event.preventDefault()
    const fields = Object.fromEntries([...new FormData(form, event.submitter)].map(trimmed))
    const key = JSON.stringify(fields)
    if (latest?.key === key && latest.trail.isWorking()) return
    const earlier = openActions.get(key)
    const action = earlier ?? { id: crypto.randomUUID(), time: new Date() }
    const close = () => openActions.get(key) === action && openActions.delete(key)
    const trail = startTrail(form.querySelector('.trail'), earlier?.time, close)
    if (sendsId) openActions.set(key, action)
    latest = { key, trail }
    try {
      await act(fields, trail, action.id)
      close()
    } catch (error) {
      // The rejection of a retry, as by a rate limit, says nothing about the earlier attempt.
      if (error.status < 500 && !earlier && !trail.hasWaited()) close()
      // The form has loaded the current row. A retry would now get an outdated response.
      if (error.status === 412) openActions.clear()
      trail.fail(error)
    }
    trail.end()
  })
  form.querySelector('button.primary')?.removeAttribute('disabled')
}

/**
 * Makes a double click, a double tap, and a doubled or held key press any button of the page once.
 * The response often arrives before the second press, which would then start a new action. Every
 * press ends in a click event, even Enter in a form's field, so that event is the one to cancel.
 */
export function ignoreRepeatedPresses() {
  let last
  let isRepeat = false

  function onPress(event) {
    // A held space bar clicks only when it is released.
    if (event.repeat && event.key === ' ') return
    isRepeat = event.repeat ? event.key === 'Enter' : isSecondPress(last, event)
    last = event
  }
  function onClick(event) {
    // A browser counts the clicks of a mouse in `detail`, but not always the taps of a finger.
    const isIgnored = (isRepeat || event.detail > 1) && event.target.closest(PRESSABLE)
    isRepeat = false
    if (!isIgnored) return
    event.preventDefault()
    event.stopPropagation()
  }
  addEventListener('keydown', onPress, { capture: true })
  addEventListener('pointerdown', onPress, { capture: true })
  addEventListener('click', onClick, { capture: true })
  // A key that has pressed nothing must not cancel a later click, as of a screen reader.
  addEventListener('keyup', ({ key, target }) => {
    if (key === 'Enter' || (key === ' ' && !target.closest(PRESSABLE))) isRepeat = false
  })
  // After new text, the next press is a new action.
  addEventListener('input', ({ inputType }) => {
    if (!inputType) return
    last = undefined
    isRepeat = false
  })
}

function isSecondPress(first, second) {
  if (first?.type !== second.type || second.timeStamp - first.timeStamp > DOUBLE_PRESS_MS) return false
  if (second.type === 'keydown') return first.key === second.key && ['Enter', ' '].includes(second.key)
  const isTouch = [first, second].every(({ pointerType }) => pointerType !== 'mouse')
  return isTouch && Math.hypot(second.x - first.x, second.y - first.y) < DOUBLE_TAP_PX
}

function trimmed([name, text]) {
  return [name, name === 'password' ? text : text.trim()]
}

/**
 * Replaces the list, so that an earlier action that is still waiting cannot add to it. For a retry,
 * `firstTriedAt` is the time of the first attempt.
 */
function startTrail(previous, firstTriedAt, onUnlimitedWait) {
  const list = previous.cloneNode()
  list.ariaBusy = 'true'
  list.dataset.waiting = 'Waiting for the response'
  previous.replaceWith(list)
  let deadline

  function add(className, ...content) {
    const item = Object.assign(document.createElement('li'), { className })
    item.append(...content)
    list.append(item)
  }

  return {
    /** An action that waits without a limit, as for an alarm, has done its work. */
    isWorking: () => list.ariaBusy === 'true' && deadline !== Infinity,
    hasWaited: () => deadline !== undefined,
    /** Adds a step. `tone` is 'bad' if the record was rejected there. */
    passed(topic, text, tone = '') {
      if (firstTriedAt && list.children.length === 0) {
        const time = firstTriedAt.toLocaleTimeString('en-GB')
        add('retry', `This was a retry of your attempt at ${time}, and both count as one. Submit again for a new action.`)
      }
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
      deadline = Date.now() + timeoutMs
      if (deadline === Infinity) onUnlimitedWait()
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
  let response, text
  try {
    response = await fetch(url, { method, headers, ...body, signal: AbortSignal.timeout(TIMEOUT_MS) })
    text = await response.text()
  } catch (cause) {
    const advice = method === 'GET' ? 'Is it still running?' : 'The outcome is unknown. It is safe to try again, unless you reload the page.'
    throw new Error(`The example did not respond. ${advice}`, { cause })
  }
  const result = response.headers.get('content-type')?.includes('json') ? JSON.parse(text) : {}
  if (response.ok) return result
  throw Object.assign(new Error(result.error ?? text), { status: response.status, result })
}
