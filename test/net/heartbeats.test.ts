// Tests which connection of a broker signals the broker's failure when it closes.
import { expect, test } from 'vitest'
import { Heartbeats } from '../../src/net/heartbeats.ts'

function source(id: number) {
  return { id, heartbeatsOf: -1 }
}

test('only the newest connection represents a broker, even if heartbeats arrive late', () => {
  const heartbeats = new Heartbeats()
  const [old, other, young] = [source(1), source(2), source(3)]
  heartbeats.record(7, old)
  heartbeats.record(8, other)
  heartbeats.record(7, young)
  // This heartbeat was sent before a network partition and delivered after it healed.
  expect(heartbeats.record(7, old)).toBe(false)
  expect([old, other, young].map(({ heartbeatsOf }) => heartbeatsOf)).toEqual([-1, 8, 7])
  heartbeats.closed(old)
  const next = source(4)
  heartbeats.record(7, next)
  expect([young.heartbeatsOf, next.heartbeatsOf]).toEqual([-1, 7])
})

test('an older connection can represent a broker after the newest one has closed', () => {
  const heartbeats = new Heartbeats()
  const [old, young] = [source(1), source(2)]
  heartbeats.record(7, young)
  heartbeats.record(7, old)
  expect(old.heartbeatsOf).toBe(-1)
  heartbeats.closed(young)
  expect(heartbeats.record(7, old)).toBe(true)
  expect(old.heartbeatsOf).toBe(7)
})
