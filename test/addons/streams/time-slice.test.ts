// Tests how often a processing loop reads the clock, and how late it notices the end of its time.
import { expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { TimeSlice } from '../../../src/addons/streams/runtime/time-slice.ts'

function run(msOfStep: (step: number) => number) {
  let [now, readings, steps] = [0, 0, 0]
  const clock = systemClock({ now: Date.now, monotonic: () => (readings++, now), setImmediate })
  const slice = new TimeSlice(clock, 100)
  do now += msOfStep(steps++)
  while (!slice.isOverAfterStep())
  return { steps, readings }
}

test('a slow loop stops at the first step after its time', () => {
  expect(run(() => 1).steps).toBe(101)
})

test('a fast loop reads the clock less often, and stops soon if it becomes slow', () => {
  const { steps, readings } = run((step) => (step < 1000 ? 0.001 : 1000))
  expect(readings).toBeLessThan(300)
  expect(steps).toBeLessThanOrEqual(1004)
})
