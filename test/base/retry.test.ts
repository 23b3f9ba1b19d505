import { getEventListeners } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { Backoff, retry, type RetryOptions, sleep } from '../../base/retry.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'

/** Starts retrying an operation that fails until the virtual time `recoversAt`. */
function start(options: RetryOptions, recoversAt = Infinity) {
  const clock = new VirtualClock()
  const times: number[] = []
  const attempt = async (failures: number): Promise<string> => {
    times.push(clock.monotonic())
    if (clock.monotonic() < recoversAt) throw new Error(`failure ${failures + 1}`)
    return 'done'
  }
  const outcome = retry(clock, attempt, options).catch((error: Error) => error.message)
  const finish = async (): Promise<string> => {
    do await setImmediate()
    while (clock.fireNext())
    return outcome
  }
  return { clock, times, outcome, finish }
}

test('starts the first attempt synchronously, and sets no alarm if it succeeds', async () => {
  const { clock, times, outcome } = start({}, 0)
  expect(times).toEqual([0])
  expect(await outcome).toBe('done')
  expect(clock.nextAlarm()).toBeUndefined()
})

test.each([1, 120, 400, 1700, 3900, 60_000])(
  'notices a recovery after %i ms within a quarter of that time, and within a second',
  async (outageMs) => {
    const { times, finish } = start({}, outageMs)
    expect(await finish()).toBe('done')
    expect(times.at(-1)! - outageMs).toBeLessThanOrEqual(Math.min(Math.max(50, outageMs / 4), 1000))
    expect(times.length).toBeLessThan(20 + outageMs / 1000)
  },
)

test('makes its last attempt at the deadline and rejects with the error of that attempt', async () => {
  const { times, finish } = start({ timeoutMs: 120 })
  expect(await finish()).toBe('failure 4')
  expect(times).toEqual([0, 50, 100, 120])
})

test.each<[string, RetryOptions]>([
  ['the timeout is 0', { timeoutMs: 0 }],
  ['the signal is already aborted', { signal: AbortSignal.abort() }],
  ['the error is not retriable', { isRetriable: () => false }],
])('makes one attempt and reports nothing if %s', async (_, options) => {
  const reported: Error[] = []
  const { times, finish } = start({ ...options, onRetry: (error) => reported.push(error) })
  expect(await finish()).toBe('failure 1')
  expect(times).toEqual([0])
  expect(reported).toEqual([])
})

test('rejects at once when aborted during a delay, and cancels its alarm', async () => {
  const abort = new AbortController()
  const { clock, times, outcome } = start({ signal: abort.signal })
  await setImmediate()
  expect(clock.nextAlarm()).toBe(50)
  abort.abort()
  expect(await outcome).toBe('failure 1')
  expect(times).toEqual([0])
  expect(clock.nextAlarm()).toBeUndefined()
})

test('sets no alarm if a callback aborts the signal', async () => {
  const abort = new AbortController()
  const { clock, outcome } = start({ signal: abort.signal, onRetry: () => abort.abort() })
  expect(await outcome).toBe('failure 1')
  expect(clock.nextAlarm()).toBeUndefined()
})

test('sleep removes its listener from a signal that outlives it', async () => {
  const clock = new VirtualClock()
  const { signal } = new AbortController()
  const slept = sleep(clock, 10, signal)
  clock.advance(10)
  await slept
  expect(getEventListeners(signal, 'abort')).toEqual([])
})

test('the delay grows from initialMs to maxMs, and starts again after a success', () => {
  const backoff = new Backoff(new VirtualClock(), { initialMs: 16, maxMs: 30 })
  const delays = Array.from({ length: 9 }, () => backoff.failed())
  expect(delays).toEqual([16, 16, 16, 16, 16, 20, 25, 30, 30])
  expect(backoff.failures).toBe(9)
  backoff.succeeded()
  expect(backoff.failures).toBe(0)
  expect(backoff.failed()).toBe(16)
})

test('reports every retry, and each long outage once', () => {
  const clock = new VirtualClock()
  const retries: number[] = []
  const outages: string[] = []
  const backoff = new Backoff(clock, {
    onRetry: (_, failures) => retries.push(failures),
    onOutage: (error) => outages.push(error.message),
  })
  const failFor = (name: string, ...pauses: number[]): boolean => {
    for (const ms of [0, ...pauses]) {
      clock.advance(ms)
      backoff.failed(`${name} after ${backoff.failingMs}`)
    }
    return backoff.succeeded()
  }
  expect(failFor('short', 749)).toBe(false)
  expect(failFor('long', 700, 50, 5000)).toBe(true)
  expect(failFor('slow', 30_000)).toBe(true)
  expect(outages).toEqual(['long after 750', 'slow after 30000'])
  expect(retries).toEqual([1, 2, 1, 2, 3, 4, 1, 2])
})
