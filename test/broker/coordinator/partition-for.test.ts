import { expect, test } from 'vitest'
import { stringHash } from '../../../base/java-map.ts'
import { partitionFor } from '../../../src/broker/coordinator/partition-for.ts'

// Hash codes printed by java.lang.String.hashCode.
test.each([
  ['', 0],
  ['a', 97],
  ['Aa', 2112],
  ['BB', 2112],
  ['hello', 99162322],
  ['my-group', -1906497762],
  ['grüße', 98768023],
  ['polygenelubricants', -2147483648],
])("the hash of %j matches Java's", (text, hash) => {
  expect(stringHash(text)).toBe(hash)
})

test('a hash of Integer.MIN_VALUE maps to partition 0', () => {
  expect(partitionFor('polygenelubricants', 50)).toBe(0)
})

test('takes the absolute value of a negative hash before the modulo', () => {
  expect(partitionFor('my-group', 50)).toBe(12)
  expect(partitionFor('taxi-drivers', 50)).toBe(30)
  expect(partitionFor('hello', 50)).toBe(22)
})
