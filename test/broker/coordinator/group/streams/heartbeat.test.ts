import { beforeEach, expect, test } from 'vitest'
import { ZERO_UUID } from '../../../../../base/uuid.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { checkHeartbeat } from '../../../../../src/broker/coordinator/group/streams/check-heartbeat.ts'
import { STATUS } from '../../../../../src/broker/coordinator/group/streams/status.ts'
import { clusterOf } from '../consumer/topics.ts'
import { ShardHarness } from '../shard-harness.ts'
import { settle, StreamsClient } from './streams-client.ts'
import { internal, subtopology, topologyOf, WORD_COUNT } from './topologies.ts'

let bench: ShardHarness

beforeEach(() => {
  bench = new ShardHarness()
  bench.cluster = clusterOf({ lines: 2, words: 2, counts: 2 })
})

function describe() {
  return bench.now('streams-describe', { groups: ['g'] })[0]!
}

const statusOf = (client: StreamsClient): number[] =>
  client.heartbeat().response.status!.map(({ statusCode }) => statusCode)

test('the first assignment waits for more members', () => {
  const [a, b] = [new StreamsClient(bench, 'a'), new StreamsClient(bench, 'b')]
  expect(statusOf(a)).toEqual([STATUS.ASSIGNMENT_DELAYED])
  expect(statusOf(b)).toEqual([STATUS.ASSIGNMENT_DELAYED])
  expect(describe()).toMatchObject({ groupState: 'Assigning', groupEpoch: 3, assignmentEpoch: 1 })
  bench.clock.advance(3_000)
  expect(statusOf(a)).toEqual([])
  b.heartbeat()
  expect([a.active, b.active]).toEqual([
    ['0_0', '1_0'],
    ['0_1', '1_1'],
  ])
  expect(describe()).toMatchObject({ groupState: 'Stable', groupEpoch: 3, assignmentEpoch: 3 })
})

test('a task moves after its owner has revoked it', () => {
  const [a, b] = [new StreamsClient(bench, 'a'), new StreamsClient(bench, 'b')]
  settle(bench, [a])
  expect(a.active).toHaveLength(4)
  b.heartbeat()
  expect(b.active).toEqual([])
  a.heartbeat()
  expect(a.active).toHaveLength(2)
  b.heartbeat()
  expect(b.active).toEqual([])
  a.heartbeat()
  b.heartbeat()
  expect(b.active).toHaveLength(2)
})

test('resends the assignment after a lost response', () => {
  const [a, b] = [new StreamsClient(bench, 'a'), new StreamsClient(bench, 'b')]
  settle(bench, [a])
  b.heartbeat()
  a.heartbeat({}, { isLost: true })
  a.heartbeat()
  expect(a.active).toHaveLength(2)
})

test('standby tasks run in other processes and take over', () => {
  bench.configure({ 'streams.num.standby.replicas': 1 })
  const clients = ['a', 'b'].map((name) => new StreamsClient(bench, name))
  settle(bench, clients)
  const [a, b] = clients as [StreamsClient, StreamsClient]
  // Only the second subtopology has state.
  expect([a.standby, b.standby]).toEqual([['1_1'], ['1_0']])
  a.leave()
  settle(bench, [b])
  expect(b.active).toEqual(['0_0', '0_1', '1_0', '1_1'])
})

test('raising the standby replica count reassigns tasks after the assignment interval', () => {
  const clients = ['a', 'b'].map((name) => new StreamsClient(bench, name))
  const [a, b] = clients as [StreamsClient, StreamsClient]
  for (const client of clients) client.heartbeat()
  bench.clock.advance(3_000)
  for (const client of clients) client.heartbeat()
  bench.configure({ 'streams.num.standby.replicas': 1, 'streams.assignment.interval.ms': 1000 })
  expect(statusOf(a)).toEqual([STATUS.ASSIGNMENT_DELAYED])
  expect(a.standby).toEqual([])
  bench.clock.advance(1000)
  for (const client of clients) client.heartbeat()
  expect([a.standby, b.standby]).toEqual([['1_1'], ['1_0']])
})

test('a returning static member gets its tasks back without a rebalance', () => {
  const [a, b] = [
    new StreamsClient(bench, 'a', { instanceId: 'one', processId: 'p' }),
    new StreamsClient(bench, 'b'),
  ]
  settle(bench, [a, b])
  const { groupEpoch } = describe()
  const { active } = a
  const twin = new StreamsClient(bench, 'c', { instanceId: 'one', processId: 'p' })
  expect(twin.heartbeat().response.errorCode).toBe(errors.UNRELEASED_INSTANCE_ID)
  a.leave(-2)
  twin.heartbeat()
  expect(twin.active).toEqual(active)
  expect(describe().groupEpoch).toBe(groupEpoch)
  expect(a.heartbeat().response.errorCode).toBe(errors.UNRELEASED_INSTANCE_ID)
})

test('removes a member that stops heartbeating or does not revoke its tasks', () => {
  const [a, b] = [
    new StreamsClient(bench, 'a', { rebalanceTimeoutMs: 10_000 }),
    new StreamsClient(bench, 'b'),
  ]
  settle(bench, [a])
  b.heartbeat()
  a.heartbeat({}, { isLost: true })
  bench.clock.advance(10_000)
  b.heartbeat()
  expect(b.active).toHaveLength(4)
  expect(a.heartbeat().response.errorCode).toBe(errors.UNKNOWN_MEMBER_ID)
  bench.clock.advance(45_000)
  expect(describe()).toMatchObject({ groupState: 'Empty', members: [] })
})

test('one member can shut down the whole application', () => {
  const [a, b] = [new StreamsClient(bench, 'a'), new StreamsClient(bench, 'b')]
  settle(bench, [a, b])
  a.heartbeat({ shutdownApplication: true })
  expect(statusOf(b)).toEqual([STATUS.SHUTDOWN_APPLICATION])
  a.leave()
  b.leave()
  settle(bench, [a])
  expect(statusOf(a)).toEqual([])
})

test('members learn which endpoint serves queries for each partition', () => {
  const a = new StreamsClient(bench, 'a', { endpoint: { host: 'a', port: 1 } })
  const b = new StreamsClient(bench, 'b')
  settle(bench, [a, b])
  const { partitionsByUserEndpoint } = b.heartbeat({ endpointInformationEpoch: -1 }).response
  expect(partitionsByUserEndpoint).toEqual([
    {
      userEndpoint: { host: 'a', port: 1 },
      activePartitions: [
        { topic: 'lines', partitions: [0] },
        { topic: 'words', partitions: [0] },
      ],
      standbyPartitions: [],
    },
  ])
  expect(b.heartbeat().response.partitionsByUserEndpoint).toBeUndefined()
})

test('task offsets are kept between reports and can be described', () => {
  const a = new StreamsClient(bench, 'a')
  settle(bench, [a])
  const offset = { subtopologyId: '1', partition: 0, offset: 7 }
  a.heartbeat({ taskOffsets: [offset] })
  a.heartbeat({ taskEndOffsets: [{ ...offset, offset: 9 }] })
  const [member] = describe().members
  expect(member).toMatchObject({ taskOffsets: [offset], taskEndOffsets: [{ offset: 9 }] })
  const twice = a.heartbeat({ taskOffsets: [offset, offset] })
  expect(twice.response.errorCode).toBe(errors.INVALID_REQUEST)
})

test('rejects a different topology and reports an older one as stale', () => {
  const other = { ...WORD_COUNT, epoch: 1 }
  const a = new StreamsClient(bench, 'a', { topology: other })
  settle(bench, [a])
  const same = new StreamsClient(bench, 'b', { topology: structuredClone(other) })
  expect(same.heartbeat().response.errorCode).toBeUndefined()
  const changed = topologyOf(subtopology('0', { sourceTopics: ['lines'] }))
  const b = new StreamsClient(bench, 'c', { topology: { ...changed, epoch: 1 } })
  expect(b.heartbeat().response.errorCode).toBe(errors.INVALID_REQUEST)
  const c = new StreamsClient(bench, 'd')
  expect(statusOf(c)).toContain(STATUS.STALE_TOPOLOGY)
})

test('reports missing client tags to the member', () => {
  bench.configure({ 'streams.rack.aware.assignment.tags': ['zone'] })
  const a = new StreamsClient(bench, 'a')
  settle(bench, [a])
  expect(statusOf(a)).toEqual([STATUS.MISSING_CLIENT_TAGS])
  a.forget()
  expect(statusOf(a)).toEqual([STATUS.MISSING_CLIENT_TAGS])
  a.heartbeat({ clientTags: [{ key: 'zone', value: '1' }] })
  expect(statusOf(a)).not.toContain(STATUS.MISSING_CLIENT_TAGS)
})

test('a streams group replaces an empty classic group and keeps its offsets', () => {
  const partition = { partitionIndex: 0, committedOffset: 5, committedLeaderEpoch: -1 }
  const topics = [
    { name: 'lines', topicId: ZERO_UUID, partitions: [{ ...partition, committedMetadata: '' }] },
  ]
  const commit = { groupId: 'g', memberId: '', groupInstanceId: null, retentionTimeMs: -1, topics }
  bench.now('offset-commit', { ...commit, generationIdOrMemberEpoch: -1 })
  const a = new StreamsClient(bench, 'a')
  expect(a.heartbeat().response.errorCode).toBeUndefined()
  const fetched = bench.now('offset-fetch', {
    groupId: 'g',
    memberId: 'a',
    memberEpoch: a.epoch,
    topics: null,
    requireStable: false,
  })
  expect(fetched.topics[0]!.partitions[0]!.committedOffset).toBe(5)
})

const JOIN = {
  groupId: 'g',
  memberId: 'm',
  memberEpoch: 0,
  endpointInformationEpoch: -1,
  instanceId: null,
  rackId: null,
  rebalanceTimeoutMs: 1,
  topology: WORD_COUNT,
  activeTasks: [],
  standbyTasks: [],
  warmupTasks: [],
  processId: 'p',
  userEndpoint: null,
  clientTags: [],
  taskOffsets: null,
  taskEndOffsets: null,
  shutdownApplication: false,
}
const STAY = { memberEpoch: 1, topology: null }
const SIZED = subtopology('0', { stateChangelogTopics: [internal('counts', 3)] })

test.each([
  [{ memberId: '' }, errors.INVALID_REQUEST],
  [{ groupId: ' ' }, errors.INVALID_REQUEST],
  [{ instanceId: '' }, errors.INVALID_REQUEST],
  [{ rebalanceTimeoutMs: -1 }, errors.INVALID_REQUEST],
  [{ activeTasks: null }, errors.INVALID_REQUEST],
  [{ topology: null }, errors.INVALID_REQUEST],
  [{ topology: topologyOf(SIZED) }, errors.STREAMS_INVALID_TOPOLOGY],
  [
    { topology: topologyOf(subtopology('0', { sourceTopicRegex: ['.*'] })) },
    errors.INVALID_REQUEST,
  ],
  [{ ...STAY, memberEpoch: -2 }, errors.INVALID_REQUEST],
  [{ ...STAY, memberEpoch: -3 }, errors.INVALID_REQUEST],
  [{ ...STAY, activeTasks: null }, errors.INVALID_REQUEST],
  [{ memberEpoch: 1 }, errors.INVALID_REQUEST],
  [{}, undefined],
  [STAY, undefined],
])('%o: %s', (fields, errorCode) => {
  expect(checkHeartbeat({ ...JOIN, ...fields })?.errorCode).toBe(errorCode)
})
