// The examples' pages ignore a repeated press, but never a later click of a screen reader.
import { expect, onTestFinished, test, vi } from 'vitest'
import { ignoreRepeatedPresses } from '../../../examples/lib/actions.js'

const BUTTON = { closest: () => BUTTON }
const TEXT = { closest: () => null }

/** Returns a function that sends an event to the page, and returns whether it was cancelled. */
function openPage() {
  const listeners = new Map()
  vi.stubGlobal('addEventListener', (type, listener) => listeners.set(type, listener))
  onTestFinished(() => void vi.unstubAllGlobals())
  ignoreRepeatedPresses()
  return (type, target, key = '') => {
    const preventDefault = vi.fn()
    listeners.get(type)?.({ type, target, key, timeStamp: 0, preventDefault, stopPropagation() {} })
    return preventDefault.mock.calls.length > 0
  }
}

test.each(['Enter', ' '])('accepts a click after a doubled %j that pressed nothing', (key) => {
  const send = openPage()
  for (const type of ['keydown', 'keyup', 'keydown', 'keyup']) send(type, TEXT, key)
  expect(send('click', BUTTON)).toBe(false)
})

test('ignores the second space on a button, which clicks after the release', () => {
  const send = openPage()
  const press = () => ['keydown', 'keyup', 'click'].some((type) => send(type, BUTTON, ' '))
  expect([press(), press()]).toEqual([false, true])
})
