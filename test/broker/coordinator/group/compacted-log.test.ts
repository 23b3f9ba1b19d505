// Groups of one name that follow each other, in every log that compaction can leave of them. The
// last record of a key stays. Any other may be gone or not: a cleaner stops between segments, and a
// follower has old records of its own before those that it fetches from a compacted leader.
import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { ZERO_UUID } from '../../../../base/uuid.ts'
import { errors } from '../../../../protocol/errors.ts'
import { protocolRecord } from '../../../../src/broker/coordinator/group/protocol-record.ts'
import type { GroupRecord } from '../../../../src/broker/coordinator/group/records.ts'
import { ShardBench } from './shard-bench.ts'

const groupId = 'app'
/** simple: it has offsets and no record of its own. */
const KINDS = ['simple', 'classic', 'consumer', 'share', 'streams'] as const
type Kind = (typeof KINDS)[number]

const place = { kind: 'offset', group: groupId, topic: 't', partition: 0, producerId: -1 } as const
const times = { commitTimestamp: 0, expireTimestamp: -1 }
const OFFSET: GroupRecord = {
  ...place,
  value: { offset: 7, leaderEpoch: -1, metadata: '', topicId: ZERO_UUID, ...times },
}
const CLASSIC: GroupRecord = {
  kind: 'group',
  group: groupId,
  value: {
    protocolType: 'connect',
    generation: 2,
    protocol: null,
    leader: null,
    currentStateTimestamp: 0,
    members: [],
  },
}
const epoch = { epoch: 3, metadataHash: 0 }
const assigned = { assignmentEpoch: 3, assignmentTimestamp: 0 }
/** Of groups without members, in the order of their tombstones. */
const RECORDS: Record<Kind, GroupRecord[]> = {
  simple: [],
  classic: [CLASSIC],
  consumer: [
    protocolRecord('ConsumerGroupTargetAssignmentMetadata', { groupId }, assigned),
    protocolRecord(
      'ConsumerGroupRegularExpression',
      { groupId, regularExpression: 'x.*' },
      { topics: [], version: 0, timestamp: 0 },
    ),
    protocolRecord('ConsumerGroupMetadata', { groupId }, epoch),
  ],
  share: [
    protocolRecord('ShareGroupTargetAssignmentMetadata', { groupId }, assigned),
    protocolRecord('ShareGroupMetadata', { groupId }, epoch),
  ],
  streams: [
    protocolRecord('StreamsGroupTargetAssignmentMetadata', { groupId }, assigned),
    protocolRecord(
      'StreamsGroupMetadata',
      { groupId },
      {
        ...epoch,
        validatedTopologyEpoch: 0,
        lastAssignmentConfigs: [],
        storedDescriptionTopologyEpoch: -1,
        failedDescriptionTopologyEpoch: -1,
      },
    ),
    protocolRecord('StreamsGroupTopology', { groupId }, { epoch: 0, subtopologies: [] }),
  ],
}

/** Who takes the place of an empty group, and its offsets. */
const HEIRS: Record<Kind, Kind[]> = {
  simple: ['classic', 'consumer', 'streams'],
  classic: ['consumer', 'streams'],
  consumer: ['classic'],
  share: [],
  streams: ['classic'],
}

type Batch = readonly GroupRecord[]

function life(kind: Kind): Batch[] {
  return kind === 'share' ? [RECORDS.share] : [RECORDS[kind], [OFFSET]]
}

function tombstones(kind: Kind, { ofOffsets }: { ofOffsets: boolean }): Batch {
  const own = kind === 'simple' ? [CLASSIC] : RECORDS[kind]
  const all = ofOffsets && kind !== 'share' ? [OFFSET, ...own] : own
  return all.map((record) => ({ ...record, value: null }) as GroupRecord)
}

/** Each group but the last is deleted, or gives way to the next. */
function histories([kind, ...later]: readonly Kind[]): Batch[][] {
  if (later.length === 0) return [life(kind!)]
  const ends = HEIRS[kind!].includes(later[0]!) ? [true, false] : [true]
  return ends.flatMap((ofOffsets) =>
    histories(later).map((rest) => [...life(kind!), tombstones(kind!, { ofOffsets }), ...rest]),
  )
}

function keyOf(record: GroupRecord): string {
  return record.kind === 'protocol' ? record.name : record.kind
}

/** Each batch as it was written, or without the records that have a later one of their key. */
function compactions(history: readonly Batch[]): GroupRecord[][] {
  const later = new Set<string>()
  let logs: GroupRecord[][] = [[]]
  for (const batch of history.toReversed()) {
    const cleaned = batch.filter((record) => !later.has(keyOf(record)))
    const forms = cleaned.length === batch.length ? [batch] : [batch, cleaned]
    logs = forms.flatMap((form) => logs.map((rest) => [...form, ...rest]))
    for (const record of batch) later.add(keyOf(record))
  }
  return logs
}

function textOf(log: Batch): string {
  return log.map((one) => `${'value' in one && one.value ? '' : '-'}${keyOf(one)}`).join(' ')
}

/** Of all histories that end with a group of this kind, and then with `end`. */
function logsOf(kind: Kind, end: Batch): Map<string, Batch> {
  const orders = [[kind], ...KINDS.map((other) => [other, kind])]
  // The tombstones of the first group go only when a third one has its keys.
  for (const other of KINDS) if (other !== kind) orders.push([kind, other, kind])
  const logs = orders.flatMap(histories).flatMap((history) => compactions([...history, end]))
  return new Map(logs.map((log) => [textOf(log), log]))
}

function load(bench: ShardBench, log: Batch): ShardBench {
  bench.records.splice(0, Infinity, ...log)
  bench.restart()
  return bench
}

/** What administrators see of the name. */
function seen(bench: ShardBench) {
  const groups = [groupId]
  const descriptions = {
    classic: bench.now('describe', { groups })[0]!,
    consumer: bench.now('consumer-describe', { groups })[0]!,
    share: bench.now('share-describe', { groupId }),
    streams: bench.now('streams-describe', { groups })[0]!,
  }
  return {
    listed: bench
      .now('list', { statesFilter: [], typesFilter: [] })
      .map(({ groupType, protocolType }) => `${groupType} ${protocolType}`),
    described: Object.entries(descriptions)
      .filter(([, { errorCode }]) => errorCode === errors.NONE)
      .map(([type]) => type),
    hasOffsets: bench.state().hard.offsets.byGroup.has(groupId),
  }
}

const NOTHING = { listed: [], described: [], hasOffsets: false }

function only(kind: Kind) {
  const type = kind === 'simple' ? 'classic' : kind
  const protocolType = { simple: '', classic: 'connect' }[kind as string] ?? kind
  return { listed: [`${type} ${protocolType}`], described: [type], hasOffsets: kind !== 'share' }
}

test('a streams group whose offset comes first in the log is gone when it is deleted', () => {
  const bench = load(new ShardBench(), [OFFSET, ...RECORDS.streams])
  expect(bench.now('delete', { groups: [groupId] })[0]!.errorCode).toBe(errors.NONE)
  expect(bench.now('list', { statesFilter: [], typesFilter: [] })).toEqual([])
})

test.each(KINDS)('a %s group is loaded as itself, and is gone once deleted', (kind) => {
  const bench = new ShardBench()
  // It writes its records again after the offset, as at each new epoch.
  for (const [text, log] of logsOf(kind, RECORDS[kind])) {
    assert.deepEqual([text, seen(load(bench, log))], [text, only(kind)])
    bench.now('delete', { groups: [groupId] })
    assert.deepEqual([text, seen(bench)], [text, NOTHING])
  }
})

test.each(KINDS)('a %s group expires with its offsets, if it can have any', (kind) => {
  const bench = new ShardBench({ 'offsets.retention.check.interval.ms': 100 })
  for (const [text, log] of logsOf(kind, RECORDS[kind])) {
    load(bench, log).clock.advance(200)
    assert.deepEqual([text, seen(bench)], [text, kind === 'share' ? only(kind) : NOTHING])
  }
})

test.each(KINDS)('a deleted %s group does not come back with a load', (kind) => {
  const bench = new ShardBench()
  for (const [text, log] of logsOf(kind, tombstones(kind, { ofOffsets: true }))) {
    assert.deepEqual([text, seen(load(bench, log))], [text, NOTHING])
  }
})
