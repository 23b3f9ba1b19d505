import { beforeEach, expect, test } from 'vitest'
import { errors } from '../../../../../protocol/errors.ts'
import type { StatesToInitialize } from '../../../../../src/broker/coordinator/group/share/messages.ts'
import { clusterOf, topicId } from '../consumer/topics.ts'
import { ShardHarness } from '../shard-harness.ts'

const ORDERS = topicId('orders')
let bench: ShardHarness

beforeEach(() => {
  bench = new ShardHarness()
  bench.cluster = clusterOf({ orders: 4, payments: 2 })
})

function beat(memberId: string, memberEpoch: number, topics: string[] | null = null) {
  const subscribedTopicNames = memberEpoch === 0 ? (topics ?? ['orders']) : topics
  const request = { groupId: 'g', memberId, memberEpoch, rackId: null, subscribedTopicNames }
  return bench.now('share-heartbeat', request)
}

/** Initializes the share state as the share coordinator would. */
function make(toMake: StatesToInitialize): void {
  const made = toMake.map(({ topicId: id, partitions }) => {
    return { topicId: id, partitions: partitions.map(({ partition }) => partition) }
  })
  bench.now('share-states-initialized', { groupId: 'g', made, failed: [] })
}

function describe() {
  return bench.now('share-describe', { groupId: 'g' })
}

test('assigns partitions once their share state is initialized', () => {
  const first = beat('a', 0)
  expect(first.response).toMatchObject({ errorCode: 0, memberEpoch: 2, heartbeatIntervalMs: 5000 })
  expect(first.response.assignment).toEqual({ topicPartitions: [] })
  expect(first.toInitialize).toEqual([
    {
      topicId: ORDERS,
      partitions: [0, 1, 2, 3].map((partition) => {
        return { partition, stateEpoch: 2, startOffset: -1 }
      }),
    },
  ])
  // Initialization is not requested again while it is pending.
  expect(beat('a', 2).toInitialize).toEqual([])
  make(first.toInitialize)
  bench.clock.advance(1_000)
  const { response } = beat('a', 2)
  expect(response).toMatchObject({
    memberEpoch: 3,
    assignment: { topicPartitions: [{ topicId: ORDERS, partitions: [0, 1, 2, 3] }] },
  })
  expect(beat('a', 3).response).toMatchObject({ memberEpoch: 3, assignment: null })
  expect(describe()).toMatchObject({ groupState: 'Stable', groupEpoch: 3, assignorName: 'simple' })
})

test('retries state initialization immediately after an error, otherwise after a timeout', () => {
  const { toInitialize: toMake } = beat('a', 0)
  const failed = [{ topicId: ORDERS, partitions: [0, 1, 2, 3] }]
  bench.now('share-states-initialized', { groupId: 'g', made: [], failed })
  expect(beat('a', 2).toInitialize).toEqual(toMake)
  expect(beat('a', 2).toInitialize).toEqual([])
  bench.clock.advance(31_000)
  expect(beat('a', 2).toInitialize).toEqual(toMake)
})

test('new partitions of a subscribed topic start at offset 0', () => {
  make(beat('a', 0).toInitialize)
  bench.cluster = clusterOf({ orders: 5 }, 2)
  const { toInitialize: toMake } = beat('a', 2)
  expect(toMake[0]!.partitions).toEqual([{ partition: 4, stateEpoch: 3, startOffset: 0 }])
})

test('a member whose session expires is removed', () => {
  make(beat('a', 0).toInitialize)
  bench.clock.advance(30_000)
  beat('b', 0)
  bench.clock.advance(15_500)
  expect(describe().members.map(({ memberId }) => memberId)).toEqual(['b'])
  expect(beat('a', 2).response.errorCode).toBe(errors.UNKNOWN_MEMBER_ID)
})

test('the group becomes empty when the last member leaves', () => {
  make(beat('a', 0).toInitialize)
  expect(beat('a', -1).response).toMatchObject({ errorCode: 0, memberId: 'a', memberEpoch: -1 })
  expect(describe()).toMatchObject({ groupState: 'Empty', groupEpoch: 3, assignmentEpoch: 3 })
  const [listed] = bench.now('list', { statesFilter: [], typesFilter: ['share'] })
  expect(listed).toMatchObject({ groupId: 'g', groupType: 'share', groupState: 'Empty' })
})

test('rejects a wrong member epoch and an unknown member', () => {
  beat('a', 0)
  expect(beat('a', 7).response.errorCode).toBe(errors.FENCED_MEMBER_EPOCH)
  expect(beat('x', 2).response.errorCode).toBe(errors.UNKNOWN_MEMBER_ID)
})

test('the group is unchanged after a restart', () => {
  make(beat('a', 0).toInitialize)
  bench.clock.advance(1_000)
  beat('a', 2)
  const before = describe()
  bench.restart()
  expect(describe()).toEqual(before)
  expect(beat('a', 3).response).toMatchObject({ errorCode: 0, memberEpoch: 3, assignment: null })
})

test('offsets can be altered and deleted only in an empty group', () => {
  make(beat('a', 0).toInitialize)
  const topics = [{ topicName: 'orders', partitions: [{ partitionIndex: 0, startOffset: 7 }] }]
  const alter = () => bench.now('share-offsets-alter', { groupId: 'g', topics })
  const remove = () => {
    return bench.now('share-offsets-delete', { groupId: 'g', topics: [{ topicName: 'orders' }] })
  }
  expect(alter().response.errorCode).toBe(errors.NON_EMPTY_GROUP)
  expect(remove().response.errorCode).toBe(errors.NON_EMPTY_GROUP)
  beat('a', -1)
  expect(alter().toInitialize).toEqual([
    { topicId: ORDERS, partitions: [{ partition: 0, stateEpoch: 3, startOffset: 7 }] },
  ])
  expect(remove().toDelete).toEqual([{ topicId: ORDERS, partitions: [0, 1, 2, 3] }])
  bench.now('share-states-deleted', { groupId: 'g', topicIds: [ORDERS] })
  expect(remove().response.responses[0]!.errorCode).toBe(errors.UNKNOWN_TOPIC_OR_PARTITION)
})

test('a deleted group stays deleted after a restart', () => {
  make(beat('a', 0).toInitialize)
  expect(bench.now('share-group-delete', { groupId: 'g' }).errorCode).toBe(errors.NON_EMPTY_GROUP)
  beat('a', -1)
  const { toDelete } = bench.now('share-group-delete', { groupId: 'g' })
  expect(toDelete).toEqual([{ topicId: ORDERS, partitions: [0, 1, 2, 3] }])
  expect(bench.now('delete', { groups: ['g'] })[0]!.errorCode).toBe(errors.NONE)
  expect(describe().errorCode).toBe(errors.GROUP_ID_NOT_FOUND)
  bench.restart()
  expect(describe().errorCode).toBe(errors.GROUP_ID_NOT_FOUND)
})
