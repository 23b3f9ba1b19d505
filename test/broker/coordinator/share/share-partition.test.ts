import { expect, test } from 'vitest'
import {
  coordinatorKey,
  parseCoordinatorKey,
} from '../../../../src/broker/coordinator/share/share-partition.ts'

const topicId = 'lbeLeQJlTu6wH1f_lJbMNw'

test('a key consists of the group, the topic ID and the partition', () => {
  const of = { groupId: 'a:b', topicId, partition: 7 }
  expect(coordinatorKey(of)).toBe(`a:b:${topicId}:7`)
  expect(parseCoordinatorKey(`a:b:${topicId}:7`)).toEqual(of)
})

test.each([`g:${topicId}:+7`, `g:${topicId}:07`, `g:${topicId}:7:`, `g:${topicId}==:7`])(
  'parses %s as Java does',
  (key) => {
    expect(parseCoordinatorKey(key)).toEqual({ groupId: 'g', topicId, partition: 7 })
  },
)

test.each(['', 'g', `${topicId}:0`, ` :${topicId}:0`, 'g:t:0', `g:${topicId}:x`, `g:${topicId}:`])(
  'rejects the key %j',
  (key) => {
    expect(parseCoordinatorKey(key)).toBeUndefined()
  },
)

test('the partition must be a 32-bit integer', () => {
  expect(parseCoordinatorKey(`g:${topicId}:2147483648`)).toBeUndefined()
  expect(parseCoordinatorKey(`g:${topicId}:-1`)?.partition).toBe(-1)
})
