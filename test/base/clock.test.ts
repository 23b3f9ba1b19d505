import { afterEach, expect, test, vi } from 'vitest'
import * as clockModule from '../../base/clock.ts'

const { systemClock } = clockModule

const machine = { now: () => 0, monotonic: () => 5000, setImmediate }

afterEach(() => {
  vi.useRealTimers()
})

test('runs the other end-of-tick callbacks when one throws', () => {
  const immediates: (() => void)[] = []
  const said: string[] = []
  const clock = systemClock({ ...machine, setImmediate: (run) => void immediates.push(run) })
  clock.endOfTurn(() => {
    clock.endOfTurn(() => said.push('next turn'))
    throw new Error('broken')
  })
  clock.endOfTurn(() => said.push('same turn'))
  expect(() => immediates.shift()!()).toThrow('broken')
  while (immediates.length > 0) immediates.shift()!()
  expect(said).toEqual(['same turn', 'next turn'])
})

test('wall time follows the system clock across sleep and clock adjustments', () => {
  let wall = 1_800_000_000_000
  const clock = systemClock({ ...machine, now: () => wall })
  expect(clock.now()).toBe(1_800_000_000_000)
  wall = 1_800_007_200_000
  expect(clock.now()).toBe(1_800_007_200_000)
  wall = 1_799_999_000_000
  expect(clock.now()).toBe(1_799_999_000_000)
  expect(clock.monotonic()).toBe(5000)
})

/** The timer functions that Vitest can fake in a worker thread. */
const FAKED = [
  'setTimeout',
  'clearTimeout',
  'setInterval',
  'clearInterval',
  'setImmediate',
  'clearImmediate',
  'queueMicrotask',
  'performance',
  'hrtime',
  'Date',
] as const

async function runsOn({ systemClock, keepAliveAlarm, isoTime }) {
  const clock = systemClock()
  const from = clock.monotonic()
  await new Promise<void>((resolve) => clock.endOfTurn(resolve))
  await new Promise<void>((resolve) => clock.at(from + 2, resolve))
  await new Promise<void>((resolve) => keepAliveAlarm(1, resolve))
  expect(clock.monotonic()).toBeGreaterThan(from)
  expect(isoTime(clock.now())).not.toMatch(/^2035/)
}

test('keeps running under fake timers, whether they are installed before or after it loads', async () => {
  vi.useFakeTimers({ toFake: [...FAKED], now: new Date('2035-01-01') })
  await runsOn(clockModule)
  const again = '../../base/clock.ts?faked'
  const loadedUnderFakes = await import(/* @vite-ignore */ again)
  expect(loadedUnderFakes.systemClock).not.toBe(systemClock)
  await runsOn(loadedUnderFakes)
})

test('reads monotonic time from a Performance object whose prototype has no now(), as in Bun', () => {
  const source = {
    elapsedMs: 7,
    now() {
      return this.elapsedMs
    },
  }
  const monotonic = clockModule.monotonicOf(source)
  expect(monotonic()).toBe(7)
})
