import { expect, test } from 'vitest'
import { topicsHash } from '../../../../../src/broker/coordinator/group/modern/topics-hash.ts'
import { clusterOf } from '../consumer/topics.ts'

const NAMES = ['orders', 'payments']
const before = topicsHash(clusterOf({ orders: 2, payments: 1 }), NAMES)

test('does not depend on the order of the topics', () => {
  const again = clusterOf({ payments: 1, orders: 2, others: 5 }, 7)
  expect(topicsHash(again, [...NAMES, 'orders'].reverse())).toBe(before)
})

test.each([
  ['partitions', clusterOf({ orders: 3, payments: 1 })],
  ['a topic', clusterOf({ orders: 2 })],
  ['racks', clusterOf({ orders: 2, payments: 1 }, 1, 'b')],
])('changes with %s', (_, cluster) => {
  expect(topicsHash(cluster, NAMES)).not.toBe(before)
})

test('is 0 without topics, and otherwise a positive safe integer', () => {
  expect(topicsHash(clusterOf({}), NAMES)).toBe(0)
  expect(Number.isSafeInteger(before)).toBe(true)
  expect(before).toBeGreaterThan(0)
})
