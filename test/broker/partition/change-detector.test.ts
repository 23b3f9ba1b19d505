import { expect, test } from 'vitest'
import {
  ChangeDetector,
  haveOffsetsChanged,
} from '../../../src/broker/partition/change-detector.ts'

function round(marks: ChangeDetector, values: readonly number[]): boolean {
  marks.begin()
  for (const value of values) marks.observe(value)
  return marks.end()
}

test('detects a changed value and a changed number of values', () => {
  const marks = new ChangeDetector()
  const many = Array.from({ length: 1000 }, (_, i) => i)
  expect(round(marks, many)).toBe(true)
  expect(round(marks, many)).toBe(false)
  expect(round(marks, many.with(999, 0))).toBe(true)
  expect(round(marks, many.with(999, 0))).toBe(false)
  expect(round(marks, many.slice(0, 998))).toBe(true)
  expect(round(marks, many.slice(0, 998))).toBe(false)
  expect(round(marks, many)).toBe(true)
})

test('an empty round counts as a change only after a non-empty one', () => {
  const marks = new ChangeDetector()
  expect(round(marks, [])).toBe(false)
  expect(round(marks, [0])).toBe(true)
  expect(round(marks, [])).toBe(true)
})

test.each([0, 1, 2, 3, 4])('detects a change of checkpointed number %i', (changed) => {
  const detector = new ChangeDetector()
  const check = ([recoveryPoint, logStartOffset, highWatermark, upTo, others]: number[]) => {
    const log = {
      checkpointableRecoveryPoint: () => recoveryPoint,
      logStartOffset,
      cleaned: { upTo },
    }
    return haveOffsetsChanged(detector, [{ log, highWatermark } as never], others)
  }
  const zeros = [0, 0, 0, 0, 0]
  expect([zeros, zeros, zeros.with(changed, 1)].map(check)).toEqual([true, false, true])
})
