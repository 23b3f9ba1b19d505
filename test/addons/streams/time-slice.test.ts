import { expect, test } from 'vitest'
import { TimeSlice } from '../../../src/addons/streams/runtime/time-slice.ts'

/** Processes records that take `msOf(index)` each, until a slice of 100 ms is over. */
function run(msOf) {
  let [now, readings, records] = [0, 0, 0]
  const slice = new TimeSlice({ monotonic: () => (readings++, now) }, 100)
  do now += msOf(records++)
  while (!slice.isOver())
  return { readings, records }
}

test('ends with the first record after its time if records are slow', () => {
  expect(run(() => 30).records).toBe(4)
})

test('reads the clock for one in eight fast records', () => {
  const { readings, records } = run(() => 1 / 128)
  expect([readings, records]).toEqual([1602, 12_801])
})

test('ends at most seven records late if records become slow', () => {
  const late = Array.from({ length: 16 }, (_, fast) => {
    return run((index) => (index < fast ? 0 : 200)).records - (fast + 1)
  })
  expect(Math.max(...late)).toBe(7)
})
