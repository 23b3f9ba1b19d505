// Tests the group coordinator on logs of real record batches: routing groups to shards, response
// timing and loading.
import { expect, test } from 'vitest'
import { Deadlines } from '../../../base/deadlines.ts'
import { seededRandom } from '../../../base/random.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { CONTROL_TYPES, buildControlBatch } from '../../../protocol/records/control.ts'
import type { OffsetFetchResponseGroup } from '../../../src/broker/coordinator/group/messages.ts'
import { encodeGroupRecord } from '../../../src/broker/coordinator/group/record-codec.ts'
import {
  GroupCoordinatorService,
  type Outcome,
} from '../../../src/broker/coordinator/group-coordinator-service.ts'
import { ManualClock } from '../machine/manual-clock.ts'
import { MemoryShardLog } from './group/memory-shard-log.ts'
import { CALLER, type Changes, NO_TOPICS, settingsWith } from './group/shard-harness.ts'
import { subscription } from './group/shard-script.ts'
import { fullTest } from '../../support/full-test.ts'

const COUNT = 4

function setUp(changes: Changes = {}) {
  const clock = new ManualClock()
  const failures: unknown[] = []
  const settings = settingsWith(changes)
  const coordinator = new GroupCoordinatorService({
    clock,
    deadlines: new Deadlines(clock),
    random: seededRandom(1),
    codecs: new Codecs(),
    decompressedMaxBytes: 1 << 20,
    settings: () => settings,
    cluster: () => NO_TOPICS,
    partitionCount: () => COUNT,
    maxOpenRequestsPerShard: 10,
    commitTimeoutMs: 5000,
    failed: (_, error) => failures.push(error),
    unexpected: (error) => failures.push(error),
  })
  return { clock, coordinator, failures }
}

function commitOf(groupId: string, offset: number) {
  const partition = { partitionIndex: 0, committedLeaderEpoch: -1, committedMetadata: null }
  return {
    groupId,
    generationIdOrMemberEpoch: -1,
    memberId: '',
    groupInstanceId: null,
    retentionTimeMs: -1,
    topics: [
      { name: 't', topicId: ZERO_UUID, partitions: [{ ...partition, committedOffset: offset }] },
    ],
  }
}

function commit(coordinator: GroupCoordinatorService, groupId: string, offset: number): number[] {
  const settled: number[] = []
  const query = { caller: CALLER, request: commitOf(groupId, offset) }
  coordinator.submit('offset-commit', groupId, query, ({ errorCode }) => settled.push(errorCode))
  return settled
}

function fetch(coordinator: GroupCoordinatorService, groupId: string, requireStable = false) {
  const settled: Outcome<OffsetFetchResponseGroup>[] = []
  const request = { groupId, memberId: null, memberEpoch: -1, topics: null, requireStable }
  coordinator.submit('offset-fetch', groupId, { caller: CALLER, request }, (outcome) =>
    settled.push(outcome),
  )
  return settled
}

function list(coordinator: GroupCoordinatorService): string[] {
  const listed: string[] = []
  coordinator.list(
    { caller: CALLER, request: { statesFilter: [], typesFilter: [] } },
    ({ response }) => {
      for (const { groupId, groupState } of response!) listed.push(`${groupId} ${groupState}`)
    },
  )
  return listed
}

function offsetIn(outcome: Outcome<OffsetFetchResponseGroup> | undefined): number | undefined {
  return outcome?.response?.topics[0]?.partitions[0]?.committedOffset
}

function join(coordinator: GroupCoordinatorService, groupId: string): number[] {
  const settled: number[] = []
  const request = {
    groupId,
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    memberId: '',
    groupInstanceId: null,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: subscription(['t']) }],
    reason: null,
  }
  const caller = { ...CALLER, apiVersion: 3 }
  coordinator.submit('join', groupId, { caller, request }, (outcome) =>
    settled.push(outcome.response?.errorCode ?? outcome.errorCode),
  )
  return settled
}

test('returns NOT_COORDINATOR for a group whose partition another broker leads', () => {
  const { coordinator } = setUp()
  expect(commit(coordinator, 'g', 1)).toEqual([errors.NOT_COORDINATOR])
})

test('writes each group to the log of its own partition', () => {
  const { coordinator } = setUp()
  const logs = Array.from({ length: COUNT }, () => new MemoryShardLog())
  logs.forEach((log, partition) => coordinator.elect(partition, log))
  // Java: "a".hashCode() is 97, "b" is 98.
  commit(coordinator, 'a', 1)
  commit(coordinator, 'b', 1)
  expect(logs.map((log) => log.batches.length)).toEqual([0, 1, 1, 0])
})

test('a write, and a read of stable offsets that follows it, wait until the record is committed', () => {
  const { coordinator } = setUp()
  const log = new MemoryShardLog()
  log.committed = 0
  coordinator.elect(coordinator.partitionOf('g'), log)
  const settled = commit(coordinator, 'g', 7)
  const read = fetch(coordinator, 'g', true)
  coordinator.committed()
  expect([settled, read]).toEqual([[], []])
  log.committed = log.endOffset()
  coordinator.committed()
  expect(settled).toEqual([errors.NONE])
  expect(offsetIn(read[0])).toBe(7)
})

test('reads see the committed state while a write waits for replication', () => {
  const { coordinator } = setUp()
  const log = new MemoryShardLog()
  coordinator.elect(coordinator.partitionOf('a'), log)
  commit(coordinator, 'a', 1)
  log.committed = log.endOffset()
  // Both groups are in the same partition.
  commit(coordinator, 'a', 2)
  commit(coordinator, 'e', 3)
  expect(offsetIn(fetch(coordinator, 'a')[0])).toBe(1)
  expect(list(coordinator)).toEqual(['a Empty'])
  log.committed++
  expect(offsetIn(fetch(coordinator, 'a')[0])).toBe(2)
  expect(list(coordinator)).toEqual(['a Empty'])
})

test('a classic group is not stable until its assignment is committed', () => {
  const { coordinator, clock } = setUp()
  const log = new MemoryShardLog()
  coordinator.elect(coordinator.partitionOf('g'), log)
  join(coordinator, 'g')
  clock.advance(3000)
  const member = () => {
    const found = []
    const call = { caller: CALLER, request: { groups: ['g'] } }
    coordinator.submit('describe', 'g', call, ({ response }) =>
      found.push(response![0]!.members[0]),
    )
    return found[0]
  }
  const { memberId } = member()
  log.committed = log.endOffset()
  const assignments = [{ memberId, assignment: Buffer.from('mine') }]
  const unset = { groupInstanceId: null, protocolType: null, protocolName: null }
  const request = { groupId: 'g', generationId: 1, memberId, assignments, ...unset }
  coordinator.submit('sync', 'g', { caller: CALLER, request }, () => undefined)
  const seen = () => [...list(coordinator), String(member().memberAssignment)]
  expect(seen()).toEqual(['g CompletingRebalance', ''])
  log.committed = log.endOffset()
  commit(coordinator, 'c', 1)
  expect(seen()).toEqual(['g Stable', 'mine'])
})

test('a new coordinator gives its high watermark two seconds to catch up before it serves reads', () => {
  const { coordinator, clock } = setUp()
  const log = new MemoryShardLog()
  coordinator.elect(coordinator.partitionOf('g'), log)
  commit(coordinator, 'g', 1)
  log.committed = log.endOffset()
  commit(coordinator, 'g', 2)
  coordinator.elect(coordinator.partitionOf('g'), log)
  expect(fetch(coordinator, 'g')[0]!.errorCode).toBe(errors.COORDINATOR_LOAD_IN_PROGRESS)
  clock.advance(2000)
  expect(offsetIn(fetch(coordinator, 'g')[0])).toBe(1)
})

test('committed offsets survive a restart', () => {
  const log = new MemoryShardLog()
  const first = setUp().coordinator
  first.elect(first.partitionOf('g'), log)
  for (let offset = 1; offset <= 50; offset++) commit(first, 'g', offset)
  const second = setUp().coordinator
  second.elect(second.partitionOf('g'), log)
  expect(offsetIn(fetch(second, 'g')[0])).toBe(50)
})

test('a reload in the middle of a tick includes records appended in that tick', () => {
  const { coordinator } = setUp()
  const log = new MemoryShardLog()
  log.buffers = true
  coordinator.elect(coordinator.partitionOf('g'), log)
  commit(coordinator, 'g', 7)
  log.epoch++
  coordinator.elect(coordinator.partitionOf('g'), log)
  expect(offsetIn(fetch(coordinator, 'g')[0])).toBe(7)
})

test('returns COORDINATOR_LOAD_IN_PROGRESS while a shard loads in slices', () => {
  const { coordinator, clock } = setUp()
  const log = new MemoryShardLog()
  const writer = setUp().coordinator
  writer.elect(writer.partitionOf('g'), log)
  // Enough for several reads.
  for (let offset = 1; offset <= 2000; offset++) commit(writer, 'g', offset)
  const read = log.read.bind(log)
  let reads = 0
  log.read = (offset, maxBytes) => {
    reads++
    clock.suspend(3)
    return read(offset, maxBytes)
  }
  coordinator.elect(coordinator.partitionOf('g'), log)
  expect(reads).toBe(2)
  expect(commit(coordinator, 'g', 1)).toEqual([errors.COORDINATOR_LOAD_IN_PROGRESS])
  const listed: number[] = []
  const request = { statesFilter: [], typesFilter: [] }
  coordinator.list({ caller: CALLER, request }, ({ errorCode }) => listed.push(errorCode))
  expect(listed).toEqual([errors.COORDINATOR_LOAD_IN_PROGRESS])
  clock.settle()
  expect(reads).toBeGreaterThan(2)
  expect(offsetIn(fetch(coordinator, 'g')[0])).toBe(2000)
})

fullTest('deletes the offsets of a topic that is deleted while the shard is loading', () => {
  const { coordinator, clock } = setUp()
  const log = new MemoryShardLog()
  const writer = setUp().coordinator
  writer.elect(writer.partitionOf('g'), log)
  for (let offset = 1; offset <= 2000; offset++) commit(writer, 'g', offset)
  const read = log.read.bind(log)
  log.read = (offset, maxBytes) => {
    clock.suspend(3)
    return read(offset, maxBytes)
  }
  coordinator.elect(coordinator.partitionOf('g'), log)
  coordinator.topicsDeleted([{ name: 't', id: ZERO_UUID }])
  expect(commit(coordinator, 'g', 1)).toEqual([errors.COORDINATOR_LOAD_IN_PROGRESS])
  clock.settle()
  expect(fetch(coordinator, 'g')[0]!.response!.topics).toEqual([])
})

test('a failed load of a replaced log does not stop the new shard', () => {
  const { coordinator, clock, failures } = setUp()
  const gone = new MemoryShardLog()
  coordinator.elect(coordinator.partitionOf('g'), gone)
  for (let offset = 1; offset <= 2000; offset++) commit(coordinator, 'g', offset)
  const read = gone.read.bind(gone)
  gone.read = (offset, maxBytes) => {
    clock.suspend(3)
    return read(offset, maxBytes)
  }
  coordinator.elect(coordinator.partitionOf('g'), gone)
  coordinator.elect(coordinator.partitionOf('g'), new MemoryShardLog())
  gone.read = () => {
    throw new Error('the log is closed')
  }
  clock.settle()
  expect(failures).toEqual([])
  expect(commit(coordinator, 'g', 1)).toEqual([errors.NONE])
})

test('resigning fails pending requests with NOT_COORDINATOR', () => {
  const { coordinator } = setUp({ 'group.initial.rebalance.delay.ms': 3000 })
  coordinator.elect(coordinator.partitionOf('g'), new MemoryShardLog())
  const settled = join(coordinator, 'g')
  expect(settled).toEqual([])
  coordinator.stop()
  expect(settled).toEqual([errors.NOT_COORDINATOR])
})

test('a failed append returns NOT_COORDINATOR and changes no state', () => {
  const { coordinator } = setUp()
  const log = new MemoryShardLog()
  coordinator.elect(coordinator.partitionOf('g'), log)
  commit(coordinator, 'g', 1)
  log.rejects = true
  expect(commit(coordinator, 'g', 2)).toEqual([errors.NOT_COORDINATOR])
  log.rejects = false
  expect(offsetIn(fetch(coordinator, 'g')[0])).toBe(1)
})

test('a shard with too many pending requests returns COORDINATOR_NOT_AVAILABLE', () => {
  const { coordinator } = setUp({ 'group.initial.rebalance.delay.ms': 3000 })
  coordinator.elect(coordinator.partitionOf('g'), new MemoryShardLog())
  const all = Array.from({ length: 11 }, () => join(coordinator, 'g'))
  expect(all.slice(0, 10)).toEqual(Array.from({ length: 10 }, () => []))
  expect(all[10]).toEqual([errors.COORDINATOR_NOT_AVAILABLE])
})

test('ListGroups collects the groups of all shards', () => {
  const { coordinator } = setUp()
  for (let p = 0; p < COUNT; p++) coordinator.elect(p, new MemoryShardLog())
  for (const group of ['a', 'b', 'c', 'd', 'e']) commit(coordinator, group, 1)
  const listed: string[] = []
  const request = { statesFilter: [], typesFilter: [] }
  coordinator.list({ caller: CALLER, request }, ({ response }) => {
    for (const { groupId } of response ?? []) listed.push(groupId)
  })
  expect(listed.sort((a, b) => (a < b ? -1 : 1))).toEqual(['a', 'b', 'c', 'd', 'e'])
})

test('a closed connection is reported to the shards that use it', () => {
  const { coordinator, clock } = setUp({ ghostEviction: true })
  const log = new MemoryShardLog()
  coordinator.elect(coordinator.partitionOf('g'), log)
  join(coordinator, 'g')
  const before = log.endOffset()
  coordinator.connectionClosed(99)
  clock.advance(2000)
  expect(log.endOffset()).toBe(before)
  coordinator.connectionClosed(CALLER.connection)
  clock.advance(2000)
  expect(log.endOffset()).toBe(before + 1)
})

fullTest('offsets of a large deleted topic are removed in several batches', () => {
  const { coordinator, clock } = setUp({ maxBatchBytes: 270_000 })
  const log = new MemoryShardLog()
  coordinator.elect(coordinator.partitionOf('g'), log)
  const { topics, ...head } = commitOf('g', 1)
  const topic = topics[0]!
  for (let first = 0; first < 6000; first += 2000) {
    const partitions = Array.from({ length: 2000 }, (_, i) => ({
      ...topic.partitions[0]!,
      partitionIndex: first + i,
    }))
    const request = { ...head, topics: [{ ...topic, partitions }] }
    coordinator.submit('offset-commit', 'g', { caller: CALLER, request }, () => undefined)
  }
  expect(log.batches.length).toBe(3)
  coordinator.topicsDeleted([{ name: 't', id: ZERO_UUID }])
  clock.advance(100)
  expect(log.batches.length).toBe(6)
  expect(log.batches.every(({ length }) => length < 270_000)).toBe(true)
  expect(fetch(coordinator, 'g')[0]?.response?.topics).toEqual([])
})

function offsetRecord(offset: number) {
  const value = {
    offset,
    leaderEpoch: -1,
    metadata: '',
    commitTimestamp: 1,
    expireTimestamp: -1,
    topicId: ZERO_UUID,
  }
  const place = { group: 'g', topic: 't', partition: 0, producerId: -1 }
  return { timestamp: 1, ...encodeGroupRecord({ kind: 'offset', ...place, value }) }
}

const TRANSACTION = { producerId: 5, producerEpoch: 0, transactional: true }

test.each([
  ['commit', CONTROL_TYPES.commit, 2],
  ['abort', CONTROL_TYPES.abort, 1],
])('transactional offsets stay pending until the transaction ends (%s)', (_, type, expected) => {
  const log = new MemoryShardLog()
  log.append(buildBatch([offsetRecord(1)]))
  log.append(buildBatch([offsetRecord(2)], { ...TRANSACTION, baseSequence: 0 }))
  const open = setUp().coordinator
  open.elect(open.partitionOf('g'), log)
  expect(offsetIn(fetch(open, 'g')[0])).toBe(1)
  const unstable = fetch(open, 'g', true)[0]?.response?.topics[0]?.partitions[0]
  expect(unstable?.errorCode).toBe(errors.UNSTABLE_OFFSET_COMMIT)
  log.append(buildControlBatch([{ type, value: Buffer.alloc(6) }], 1, TRANSACTION))
  const ended = setUp().coordinator
  ended.elect(ended.partitionOf('g'), log)
  expect(offsetIn(fetch(ended, 'g', true)[0])).toBe(expected)
})

test('a later plain commit overrides an earlier transactional commit', () => {
  const log = new MemoryShardLog()
  log.append(buildBatch([offsetRecord(2)], { ...TRANSACTION, baseSequence: 0 }))
  log.append(buildBatch([offsetRecord(9)]))
  const marker = { type: CONTROL_TYPES.commit, value: Buffer.alloc(6) }
  log.append(buildControlBatch([marker], 1, TRANSACTION))
  const { coordinator } = setUp()
  coordinator.elect(coordinator.partitionOf('g'), log)
  expect(offsetIn(fetch(coordinator, 'g')[0])).toBe(9)
})

test('loads compressed batches and skips unknown record types', () => {
  const log = new MemoryShardLog()
  const codecs = new Codecs()
  log.append(buildBatch([offsetRecord(1), offsetRecord(2)], { codec: 1 }, codecs))
  const future = { timestamp: 1, key: Buffer.from([0x7f, 0, 1]), value: Buffer.from([0, 9, 9]) }
  log.append(buildBatch([future]))
  log.append(buildBatch([offsetRecord(3)], { codec: 3 }, codecs))
  const { coordinator } = setUp()
  coordinator.elect(coordinator.partitionOf('g'), log)
  expect(offsetIn(fetch(coordinator, 'g')[0])).toBe(3)
})

test('a corrupt log stops the shard and reports the error', () => {
  const log = new MemoryShardLog()
  const bad = { timestamp: 1, key: Buffer.from([0, 2, 0, 1, 103]), value: Buffer.from([0, 99]) }
  log.append(buildBatch([bad]))
  const { coordinator, failures } = setUp()
  coordinator.elect(coordinator.partitionOf('g'), log)
  expect(failures).toHaveLength(1)
  expect(commit(coordinator, 'g', 1)).toEqual([errors.NOT_COORDINATOR])
})
