// Tests share sessions: their epochs, their limits and the effects of closing them.
import { expect, test } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import { ShareSessionCache } from '../../../src/broker/share/share-sessions.ts'

const TOPIC = 'aaaaaaaaaaaaaaaaaaaaaA'

function setUp(limits = {}) {
  const events = []
  const disconnected = []
  const sessions = new ShareSessionCache(() => ({ sessions: 2, partitions: 5, ...limits }), {
    memberLeft: (groupId, memberId) => events.push(`${memberId} left ${groupId}`),
    groupLeft: (groupId) => events.push(`${groupId} is gone`),
    groupDisconnected: (groupId) => disconnected.push(groupId),
  })
  const begin = (
    memberId,
    epoch,
    indexes = [],
    { on = connection(1), forgotten = [], groupId = 'g' } = {},
  ) => {
    const of = (index) => ({ topicId: TOPIC, index })
    const request = {
      groupId,
      memberId,
      epoch,
      partitions: indexes.map(of),
      forgotten: forgotten.map(of),
    }
    return sessions.openOrContinue(request, on)
  }
  return { sessions, events, disconnected, begin }
}

function connection(id) {
  const ends = []
  return {
    id,
    whenClosed: (run) => ends.push(run),
    close: () => ends.splice(0).forEach((run) => run()),
    ends,
  }
}

const indexesOf = (session) =>
  Array.from(session.partitions.values(), ({ index, isDue }) => [index, isDue])

test('a session tracks its partitions and includes added ones in the next response', () => {
  const { begin } = setUp()
  expect(indexesOf(begin('a', 0, [0, 1, 1]))).toEqual([
    [0, false],
    [1, false],
  ])
  expect(indexesOf(begin('a', 1, [1, 2], { forgotten: [0] }))).toEqual([
    [1, false],
    [2, true],
  ])
  expect(begin('a', 1)).toBe(errors.INVALID_SHARE_SESSION_EPOCH)
  expect(begin('b', 1)).toBe(errors.SHARE_SESSION_NOT_FOUND)
})

test('the epoch wraps around to 1', () => {
  const { sessions, begin } = setUp()
  const session = begin('a', 0) as { epoch: number }
  session.epoch = 0x7fffffff
  expect(sessions.acknowledge({ groupId: 'g', memberId: 'a', epoch: 0x7fffffff })).toBe(errors.NONE)
  expect(session.epoch).toBe(1)
})

test('limits the number of sessions and of partitions', () => {
  const { sessions, begin } = setUp()
  begin('a', 0, [0, 1, 2])
  expect(begin('b', 0, [0, 1, 2])).toBe(errors.SHARE_SESSION_LIMIT_REACHED)
  begin('b', 0, [0, 1])
  expect(begin('c', 0)).toBe(errors.SHARE_SESSION_LIMIT_REACHED)
  expect(begin('b', 1, [2])).toBe(errors.SHARE_SESSION_LIMIT_REACHED)
  expect(sessions.size).toBe(1)
  expect(indexesOf(begin('b', 0, [0, 1]))).toHaveLength(2)
})

test('sessions end with their connection, and the group ends with its last session', () => {
  const { events, begin } = setUp()
  const [first, second] = [connection(1), connection(2)]
  begin('a', 0, [0], { on: first })
  begin('b', 0, [0], { on: second })
  begin('a', 0, [0], { on: first })
  expect(first.ends).toHaveLength(1)
  first.close()
  expect(events).toEqual(['a left g'])
  second.close()
  expect(events).toEqual(['a left g', 'b left g', 'g is gone'])
})

test('a session that moved to another connection survives closing the old one', () => {
  const { sessions, events, begin } = setUp()
  const old = connection(1)
  begin('a', 0, [0], { on: old })
  begin('a', 0, [0], { on: connection(2) })
  old.close()
  expect([sessions.size, events]).toEqual([1, []])
})

test('a connection retains only the group whose session ended last, until it closes', () => {
  const { sessions, disconnected, begin } = setUp()
  const on = connection(1)
  for (const groupId of ['g', 'g', 'h']) {
    begin('a', 0, [0], { on, groupId })
    sessions.end({ groupId, memberId: 'a' })
  }
  expect(disconnected).toEqual(['g'])
  on.close()
  expect(disconnected).toEqual(['g', 'h'])
})
