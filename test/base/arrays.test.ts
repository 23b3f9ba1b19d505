import { expect, test } from 'vitest'
import { maxOf, minOf, pushAll, replaceRange } from '../../base/arrays.ts'

const MANY = Array.from({ length: 200_000 }, (_, i) => i)

test('pushAll appends more elements than a function call accepts as arguments', () => {
  const target = [-1]
  pushAll(target, MANY)
  expect([target.length, target[1], target.at(-1)]).toEqual([200_001, 0, 199_999])
})

test.each([0, 3, 200_000])('replaceRange replaces two elements with %i', (count) => {
  const target = [-1, -2, -3, -4]
  const items = MANY.slice(0, count)
  replaceRange(target, 1, 2, items)
  expect(target.join()).toBe([-1, ...items, -4].join())
})

test('maxOf and minOf handle long arrays and respect the initial bound', () => {
  expect([maxOf(MANY), minOf(MANY)]).toEqual([199_999, 0])
  expect([maxOf([1], 5), minOf([9], 5), maxOf([]), minOf([])]).toEqual([5, 5, -Infinity, Infinity])
})
