// Checks of a demo's --verify. Each waits up to a minute for its result, since services pass it on to each other.
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'

let passed = 0
let failed = 0

/** `expected` is a value, or a function that says whether what `look` found is right. */
export async function check(what, look, expected, patienceMs = 60_000) {
  const isRight = typeof expected === 'function' ? expected : (found) => isDeepStrictEqual(found, expected)
  const deadline = Date.now() + patienceMs
  for (;;) {
    const found = await look()
    if (isRight(found)) {
      passed++
      return found
    }
    if (Date.now() >= deadline) {
      failed++
      console.log(`FAILED: ${what}: ${difference(found, expected)}`)
      return found
    }
    await sleep(200)
  }
}

export function summary() {
  console.log(`${passed} passed, ${failed} failed`)
  process.exitCode = failed === 0 ? 0 : 1
}

function difference(found, expected) {
  const text = (value) => JSON.stringify(value)?.slice(0, 300)
  if (!Array.isArray(found) || !Array.isArray(expected)) {
    return typeof expected === 'function' ? text(found) : `${text(found)}, not ${text(expected)}`
  }
  const at = expected.findIndex((each, i) => !isDeepStrictEqual(each, found[i]))
  const place = at === -1 ? expected.length : at
  return `${found.length} of ${expected.length}; number ${place + 1} is ${text(found[place])}, not ${text(expected[place])}`
}
