import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { FileRemovals } from '../../../storage/segment/file-removals.ts'

test('removes each file after its own delay, in order of due time', () => {
  const clock = new VirtualClock()
  const removals = new FileRemovals(clock)
  const gone: string[] = []
  const add = (name: string, delayMs: number): void =>
    removals.add({
      delayMs,
      remove: (done) => {
        gone.push(`${name} at ${clock.monotonic()}`)
        done()
      },
    })
  add('slow', 500)
  add('quick', 100)
  clock.advance(50)
  add('late', 50)
  add('now', 0)
  clock.advance(1000)
  expect(gone).toEqual(['now at 50', 'quick at 100', 'late at 100', 'slow at 500'])
})

test('removes a thousand files that are due together a few at a time', () => {
  const clock = new VirtualClock()
  const removals = new FileRemovals(clock)
  const times = new Map<number, number>()
  const remove = (done: () => void): void => {
    times.set(clock.monotonic(), (times.get(clock.monotonic()) ?? 0) + 1)
    clock.endOfTurn(done)
  }
  for (let i = 0; i < 1000; i++) removals.add({ delayMs: 10, remove })
  clock.advance(9)
  expect(times.size).toBe(0)
  clock.advance(200)
  expect([...times.values()].reduce((sum, count) => sum + count, 0)).toBe(1000)
  expect(Math.max(...times.values())).toBeLessThanOrEqual(20)
})

test('handles removals that are added while others are running', () => {
  const clock = new VirtualClock()
  const removals = new FileRemovals(clock)
  let left = 50
  const remove = (done: () => void): void => {
    if (left-- > 0) removals.add({ delayMs: left % 3, remove })
    clock.endOfTurn(done)
  }
  removals.add({ delayMs: 5, remove })
  clock.advance(500)
  expect(left).toBe(-1)
})

test('runs one removal at a time, so a slow one delays only later removals', () => {
  const clock = new VirtualClock()
  const removals = new FileRemovals(clock)
  const gone: number[] = []
  let running = 0
  let most = 0
  const remove = (done: () => void): void => {
    most = Math.max(most, ++running)
    clock.at(clock.monotonic() + 30, () => {
      running--
      gone.push(clock.monotonic())
      done()
    })
  }
  for (let i = 0; i < 3; i++) removals.add({ delayMs: 10, remove })
  clock.advance(25)
  removals.add({ delayMs: 5, remove })
  clock.advance(1000)
  expect(gone).toEqual([40, 70, 100, 130])
  expect(most).toBe(1)
})
