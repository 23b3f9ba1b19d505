// Assertions for --verify. Results pass through several services, so each check retries for up to a minute by default.
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'

let passed = 0
let failed = 0

/** Calls `getActual` until its result matches `expected`, which is a value or a predicate. Returns the last result. */
export async function check(title, getActual, expected, timeoutMs = 60_000) {
  const matches = typeof expected === 'function' ? expected : (found) => isDeepStrictEqual(found, expected)
  const deadline = Date.now() + timeoutMs
  for (;;) {
    const found = await getActual()
    if (matches(found)) {
      passed++
      return found
    }
    if (Date.now() >= deadline) {
      failed++
      console.log(`FAILED: ${title}: ${difference(found, expected)}`)
      return found
    }
    await sleep(200)
  }
}

/** Returns the state that a live page would show now, which is its first server-sent event. */
export async function pageState(url) {
  const { body } = await fetch(`${url}/events`)
  let text = ''
  for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
    text += chunk
    if (text.includes('\n\n')) break
  }
  return JSON.parse(text.slice('data: '.length, text.indexOf('\n')))
}

export const passedChecks = () => passed

export function summary() {
  console.log(`${passed} passed, ${failed} failed`)
  process.exitCode = failed === 0 ? 0 : 1
}

function difference(found, expected) {
  const text = (value) => JSON.stringify(value)?.slice(0, 300)
  if (!Array.isArray(found) || !Array.isArray(expected)) {
    return typeof expected === 'function' ? `got ${text(found)}` : `expected ${text(expected)}, got ${text(found)}`
  }
  const at = expected.findIndex((each, i) => !isDeepStrictEqual(each, found[i]))
  const index = at === -1 ? expected.length : at
  const item = `item ${index + 1}: expected ${text(expected[index])}, got ${text(found[index])}`
  return `expected ${expected.length} items, got ${found.length}; ${item}`
}
