// Tests successive groups with the same ID against every log that compaction can produce from their
// records. The last record of each key always remains. Any other record may or may not remain,
// because the cleaner can stop between segments, and a follower keeps its own old records in front
// of those that it fetches from a compacted leader.
import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { ZERO_UUID } from '../../../../base/uuid.ts'
import { errors } from '../../../../protocol/errors.ts'
import { protocolRecord } from '../../../../src/broker/coordinator/group/protocol-record.ts'
import type { GroupRecord } from '../../../../src/broker/coordinator/group/records.ts'
import { sampledTest } from '../../../support/full-test.ts'
import { ShardHarness } from './shard-harness.ts'

const groupId = 'app'
/** A simple group has offsets but no group record. */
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
/** The records of an empty group of each type, in the order of their tombstones. */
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

/** The group types that can replace an empty group and inherit its offsets. */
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

/** Returns the histories in which each group except the last is deleted or replaced by the next. */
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

/** Returns every log in which each batch is either intact or stripped of its superseded records. */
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

/**
 * Returns the compacted logs of all histories that end with a group of this type, followed by
 * `end`.
 */
function logsOf(kind: Kind, end: Batch): Map<string, Batch> {
  const orders = [[kind], ...KINDS.map((other) => [other, kind])]
  // The first group's tombstones are compacted away only if a third group reuses its keys.
  for (const other of KINDS) if (other !== kind) orders.push([kind, other, kind])
  const logs = orders.flatMap(histories).flatMap((history) => compactions([...history, end]))
  return new Map(logs.map((log) => [textOf(log), log]))
}

function load(bench: ShardHarness, log: Batch): ShardHarness {
  bench.records.splice(0, Infinity, ...log)
  bench.restart()
  return bench
}

/** Returns what the admin APIs report for the group ID. */
function seen(bench: ShardHarness) {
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

test('a streams group can be deleted when its offset precedes its group records', () => {
  const bench = load(new ShardHarness(), [OFFSET, ...RECORDS.streams])
  expect(bench.now('delete', { groups: [groupId] })[0]!.errorCode).toBe(errors.NONE)
  expect(bench.now('list', { statesFilter: [], typesFilter: [] })).toEqual([])
})

sampledTest(6).each(KINDS)('a %s group loads with the right type and can be deleted', (kind) => {
  const bench = new ShardHarness()
  // The group rewrites its records after the offset, as it does at each new epoch.
  for (const [text, log] of logsOf(kind, RECORDS[kind])) {
    assert.deepEqual([text, seen(load(bench, log))], [text, only(kind)])
    bench.now('delete', { groups: [groupId] })
    assert.deepEqual([text, seen(bench)], [text, NOTHING])
  }
})

sampledTest(6).each(KINDS)(
  'a %s group expires with its offsets, if it can have offsets',
  (kind) => {
    const bench = new ShardHarness({ 'offsets.retention.check.interval.ms': 100 })
    for (const [text, log] of logsOf(kind, RECORDS[kind])) {
      load(bench, log).clock.advance(200)
      assert.deepEqual([text, seen(bench)], [text, kind === 'share' ? only(kind) : NOTHING])
    }
  },
)

test.each(KINDS)('a deleted %s group stays deleted after a reload', (kind) => {
  const bench = new ShardHarness()
  for (const [text, log] of logsOf(kind, tombstones(kind, { ofOffsets: true }))) {
    assert.deepEqual([text, seen(load(bench, log))], [text, NOTHING])
  }
})
