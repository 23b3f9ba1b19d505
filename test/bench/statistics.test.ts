import { expect, test } from 'vitest'
import { median, percentile, summary } from '../../bench/method/statistics.ts'

test('the median of an even number of values is the mean of the middle two', () => {
  expect(median([4, 1, 3, 2])).toBe(2.5)
  expect(median([5, 1, 3])).toBe(3)
})

test('percentiles are interpolated, and p0 and p100 are the minimum and maximum', () => {
  expect(percentile([10, 20, 30, 40, 50], 0)).toBe(10)
  expect(percentile([10, 20, 30, 40, 50], 100)).toBe(50)
  expect(percentile([10, 20, 30, 40, 50], 90)).toBe(46)
})

test('a summary ignores NaN values and is undefined if there are no others', () => {
  expect(summary([Number.NaN])).toBeUndefined()
  expect(summary([2, Number.NaN, 4])).toEqual({ median: 3, min: 2, max: 4, count: 2 })
})
