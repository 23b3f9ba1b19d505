import { beforeEach, expect, test } from 'vitest'
import { errors } from '../../../../../protocol/errors.ts'
import { ShardHarness } from '../shard-harness.ts'
import { ConsumerClient, settle } from './consumer-client.ts'
import { clusterOf, topicId } from './topics.ts'

const ORDERS = topicId('orders')
let bench: ShardHarness

beforeEach(() => {
  bench = new ShardHarness()
  bench.cluster = clusterOf({ orders: 4, payments: 2 })
})

function describe(groupId = 'g') {
  return bench.now('consumer-describe', { groups: [groupId] })[0]!
}

test('the first member gets all partitions in its first response', () => {
  const alone = new ConsumerClient(bench, 'a')
  expect(alone.heartbeat()).toEqual({
    throttleTimeMs: 0,
    errorCode: errors.NONE,
    errorMessage: null,
    memberId: 'a',
    memberEpoch: 2,
    heartbeatIntervalMs: 5000,
    assignment: { topicPartitions: [{ topicId: ORDERS, partitions: [0, 1, 2, 3] }] },
  })
  expect(alone.heartbeat()).toMatchObject({ memberEpoch: 2, assignment: null })
})

test('a second member gets its half after the first member revokes it', () => {
  const [first, second] = [new ConsumerClient(bench, 'a'), new ConsumerClient(bench, 'b')]
  first.heartbeat()
  bench.clock.advance(1_000)
  expect(second.heartbeat()).toMatchObject({ memberEpoch: 3, assignment: { topicPartitions: [] } })
  // The member keeps its epoch while it has partitions to revoke.
  expect(first.heartbeat()).toMatchObject({
    memberEpoch: 2,
    assignment: { topicPartitions: [{ partitions: [0, 1] }] },
  })
  expect(second.heartbeat()!.assignment).toBeNull()
  expect(describe().groupState).toBe('Reconciling')
  expect(first.heartbeat()).toMatchObject({ memberEpoch: 3 })
  expect(second.heartbeat()).toMatchObject({
    assignment: { topicPartitions: [{ topicId: ORDERS, partitions: [2, 3] }] },
  })
  expect(describe().groupState).toBe('Stable')
})

test('members that join together trigger a single assignment', () => {
  const consumers = ['a', 'b', 'c', 'd'].map((name) => new ConsumerClient(bench, name))
  for (const consumer of consumers) consumer.heartbeat()
  expect(describe()).toMatchObject({ groupEpoch: 5, assignmentEpoch: 2, groupState: 'Assigning' })
  settle(bench, consumers)
  expect(describe()).toMatchObject({ groupEpoch: 5, assignmentEpoch: 5, groupState: 'Stable' })
  expect(consumers.map(({ owned }) => owned.size)).toEqual([1, 1, 1, 1])
})

test('a member whose session expires is removed and can rejoin', () => {
  const [first, second] = [new ConsumerClient(bench, 'a'), new ConsumerClient(bench, 'b')]
  settle(bench, [first, second])
  bench.clock.advance(40_000)
  first.heartbeat()
  bench.clock.advance(6_000)
  settle(bench, [first])
  expect(first.owned.size).toBe(4)
  expect(second.heartbeat()).toMatchObject({ errorCode: errors.UNKNOWN_MEMBER_ID })
  expect(second.heartbeat()).toMatchObject({ errorCode: errors.NONE })
})

test('a member that does not revoke its partitions in time is removed', () => {
  const first = new ConsumerClient(bench, 'a', { isPrompt: false, rebalanceTimeoutMs: 10_000 })
  const second = new ConsumerClient(bench, 'b')
  first.heartbeat()
  bench.clock.advance(1_000)
  settle(bench, [first, second])
  expect(describe().members.map(({ memberId }) => memberId)).toContain('b')
  expect(second.owned.size).toBeGreaterThan(0)
})

test('ghost eviction removes a disconnected member without waiting for its session', () => {
  bench.configure({ ghostEviction: true })
  const [first, second] = [new ConsumerClient(bench, 'a'), new ConsumerClient(bench, 'b')]
  settle(bench, [first, second])
  bench.tell({ kind: 'connection-closed', connection: 1 })
  second.heartbeat()
  bench.clock.advance(1_000)
  settle(bench, [second])
  expect(second.owned.size).toBe(4)
})

test('sessions do not expire because the broker process was suspended', () => {
  const alone = new ConsumerClient(bench, 'a')
  alone.heartbeat()
  bench.clock.suspend(3_600_000)
  expect(alone.heartbeat()).toMatchObject({ errorCode: errors.NONE, memberEpoch: 2 })
})

test('a member is not fenced after a lost response', () => {
  const [first, second] = [new ConsumerClient(bench, 'a'), new ConsumerClient(bench, 'b')]
  first.heartbeat()
  bench.clock.advance(1_000)
  second.heartbeat()
  first.heartbeat()
  first.heartbeat(true)
  expect(first.epoch).toBe(2)
  expect(first.heartbeat()).toMatchObject({ errorCode: errors.NONE, memberEpoch: 3 })
})

test('an unknown member epoch is fenced', () => {
  const alone = new ConsumerClient(bench, 'a')
  alone.heartbeat()
  alone.epoch = 7
  expect(alone.heartbeat()).toMatchObject({ errorCode: errors.FENCED_MEMBER_EPOCH })
  expect(alone.epoch).toBe(0)
})

test('a static member that returns within its session keeps its partitions', () => {
  const consumers = ['one', 'two'].map(
    (instanceId) => new ConsumerClient(bench, instanceId, { instanceId }),
  )
  settle(bench, consumers)
  const [first, second] = consumers
  const before = new Set(first!.owned)
  const { groupEpoch } = describe()
  expect(first!.leave(-2)).toMatchObject({ memberEpoch: -2 })
  settle(bench, [second!])
  expect(second!.owned.size).toBe(2)
  const next = new ConsumerClient(bench, 'one-again', { instanceId: 'one' })
  next.heartbeat()
  expect(next.owned).toEqual(before)
  expect(describe().groupEpoch).toBe(groupEpoch)
  // The previous incarnation is permanently fenced.
  first!.epoch = groupEpoch
  expect(first!.heartbeat()).toMatchObject({ errorCode: errors.FENCED_INSTANCE_ID })
})

test('rejects an instance ID that another member is using', () => {
  new ConsumerClient(bench, 'a', { instanceId: 'one' }).heartbeat()
  const other = new ConsumerClient(bench, 'b', { instanceId: 'one' })
  expect(other.heartbeat()).toMatchObject({ errorCode: errors.UNRELEASED_INSTANCE_ID })
})

test('reassigns partitions when a topic grows or is deleted', () => {
  const consumers = ['a', 'b'].map((name) => new ConsumerClient(bench, name))
  settle(bench, consumers)
  bench.cluster = clusterOf({ orders: 7 }, 2)
  settle(bench, consumers)
  expect(consumers.map(({ owned }) => owned.size).toSorted((a, b) => a - b)).toEqual([3, 4])
  bench.cluster = clusterOf({}, 3)
  settle(bench, consumers)
  expect(consumers.map(({ owned }) => owned.size)).toEqual([0, 0])
})

test('a subscription change immediately drops the partitions of removed topics', () => {
  const alone = new ConsumerClient(bench, 'a', { topics: ['orders', 'payments'] })
  alone.heartbeat()
  expect(alone.owned.size).toBe(6)
  alone.subscribe(['payments'])
  alone.heartbeat()
  expect([...alone.owned].every((one) => one.startsWith(topicId('payments')))).toBe(true)
})

test('a full group rejects new members', () => {
  bench.configure({ 'group.consumer.max.size': 1 })
  const [first, second] = [new ConsumerClient(bench, 'a'), new ConsumerClient(bench, 'b')]
  first.heartbeat()
  expect(second.heartbeat()).toMatchObject({ errorCode: errors.GROUP_MAX_SIZE_REACHED })
  expect(first.heartbeat()).toMatchObject({ errorCode: errors.NONE })
})

test('an application that restarts immediately gets its partitions without delay', () => {
  new ConsumerClient(bench, 'a').heartbeat()
  const next = new ConsumerClient(bench, 'b')
  bench.now('consumer-describe', { groups: ['g'] })
  const first = new ConsumerClient(bench, 'a')
  first.epoch = 2
  first.leave()
  next.heartbeat()
  expect(next.owned.size).toBe(4)
})

test('uses the assignor that most members request', () => {
  const consumers = ['a', 'b', 'c'].map(
    (name) => new ConsumerClient(bench, name, { assignor: name === 'a' ? 'uniform' : 'range' }),
  )
  settle(bench, consumers)
  expect(describe().assignorName).toBe('range')
  expect(consumers.map(({ owned }) => owned.size)).toEqual([2, 1, 1])
})

test('a change that does not fit in one batch fails and writes nothing', () => {
  bench.configure({ maxBatchBytes: 200 })
  const alone = new ConsumerClient(bench, 'a')
  expect(alone.heartbeat()).toMatchObject({ errorCode: errors.UNKNOWN_SERVER_ERROR })
  expect(bench.records).toEqual([])
})

test('a new coordinator restores the group from the log', () => {
  const consumers = ['a', 'b'].map((name) => new ConsumerClient(bench, name))
  settle(bench, consumers)
  const before = describe()
  bench.restart()
  expect(describe()).toEqual(before)
  expect(consumers[0]!.heartbeat()).toMatchObject({ errorCode: errors.NONE, assignment: null })
})

test('an empty group is listed and can be deleted', () => {
  const alone = new ConsumerClient(bench, 'a')
  alone.heartbeat()
  expect(bench.now('delete', { groups: ['g'] })[0]!.errorCode).toBe(errors.NON_EMPTY_GROUP)
  alone.leave()
  const listed = { groupId: 'g', protocolType: 'consumer', groupType: 'consumer' }
  const all = { statesFilter: [], typesFilter: ['Consumer'] }
  expect(bench.now('list', all)).toEqual([{ ...listed, groupState: 'Empty' }])
  expect(bench.now('delete', { groups: ['g'] })[0]!.errorCode).toBe(errors.NONE)
  expect(bench.now('list', { ...all, typesFilter: [] })).toEqual([])
  expect(describe().errorCode).toBe(errors.GROUP_ID_NOT_FOUND)
  bench.restart()
  expect(bench.now('list', { ...all, typesFilter: [] })).toEqual([])
})
