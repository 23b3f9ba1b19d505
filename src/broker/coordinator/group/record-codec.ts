// Encodes and decodes the records of __consumer_offsets. It writes the same versions as Apache
// Kafka 4.4: version 4 for offsets (version 1 if the commit has its own retention time) and version
// 3 for groups. It reads all earlier versions too.
import { assert } from '../../../../base/assert.ts'
import { ZERO_UUID } from '../../../../base/uuid.ts'
import { copyUnpooled } from '../../../../base/unpooled.ts'
import { buildBatch } from '../../../../protocol/records/builder.ts'
import {
  decodeRecord,
  encodeKey,
  encodeValue,
} from '../../../../protocol/state/coordinator-record.ts'
import { groupRecords } from '../../../../protocol/state/index.ts'
import { txnMarkerBatch } from '../../../../storage/producers/txn-marker.ts'
import type { ShardCodec } from '../shard-log.ts'
import type { CommittedOffset, GroupMetadata, GroupRecord } from './records.ts'
import type { RecordPair } from './protocol-record.ts'

/** The records that are stored in data batches, which excludes transaction markers. */
export type WrittenRecord = Exclude<GroupRecord, { kind: 'marker' }>

const { OffsetCommit, GroupMetadata: Group } = groupRecords
const OFFSET_VERSION = 4
const EXPIRING_OFFSET_VERSION = 1
const GROUP_VERSION = 3

export const groupCodec: ShardCodec<GroupRecord> = {
  encode: encodeDecision,
  decode: decodeGroupRecord,
  marker: (marker) => ({ kind: 'marker', marker }),
}

/**
 * Encodes the records of one coordinator operation as a batch. Transactional offsets and
 * transaction markers never share a batch with other records.
 */
function encodeDecision(records: readonly GroupRecord[], timestamp: number): Buffer {
  const [first] = records
  if (first?.kind === 'marker') {
    assert(records.length === 1, 'a transaction marker must be the only record in its batch')
    return txnMarkerBatch(first.marker, timestamp)
  }
  const producerId = producerOf(first)
  const pairs = records.map((record) => {
    assert(record.kind !== 'marker', 'a transaction marker must be the only record in its batch')
    assert(
      producerOf(record) === producerId,
      'all records in a batch must have the same producer id',
    )
    return { timestamp, ...encodeGroupRecord(record) }
  })
  if (first?.kind !== 'offset' || producerId === -1) return buildBatch(pairs)
  const producerEpoch = first.producerEpoch ?? -1
  // Apache Kafka gives each such batch sequence 0, and its cleaner cannot rewrite one without any.
  return buildBatch(pairs, { producerId, producerEpoch, baseSequence: 0, transactional: true })
}

function producerOf(record: GroupRecord | undefined): number {
  return record?.kind === 'offset' ? record.producerId : -1
}

export function encodeGroupRecord(record: WrittenRecord): RecordPair {
  if (record.kind === 'protocol') {
    assert(record.bytes !== null, 'a record that was read from the log cannot be written again')
    return record.bytes
  }
  if (record.kind === 'group') {
    const key = encodeKey(Group, { group: record.group })
    return { key, value: record.value === null ? null : encodeGroup(record.value) }
  }
  const { group, topic, partition, value } = record
  const key = encodeKey(OffsetCommit, { group, topic, partition })
  return { key, value: value === null ? null : encodeOffset(value) }
}

/**
 * Decodes a record, or returns null for a record type that only a newer release knows. `producerId`
 * is the producer id of a transactional batch, and -1 otherwise. Throws MalformedFrame if the bytes
 * are invalid.
 */
export function decodeGroupRecord(
  key: Uint8Array,
  value: Uint8Array | null,
  producerId: number,
): GroupRecord | null {
  const record = decodeRecord(groupRecords, key, value)
  switch (record.name) {
    case 'LegacyOffsetCommit':
    case 'OffsetCommit': {
      const committed = record.value === null ? null : offsetOf(record.value)
      return { kind: 'offset', ...record.key, value: committed, producerId }
    }
    case 'GroupMetadata': {
      const metadata = record.value === null ? null : metadataIn(record.value)
      return { kind: 'group', group: record.key.group, value: metadata }
    }
    case 'unknown':
      return null
    default:
      return { ...record, kind: 'protocol', bytes: null }
  }
}

function encodeOffset(value: CommittedOffset): Buffer {
  const expires = value.expireTimestamp !== -1
  return encodeValue(OffsetCommit, expires ? EXPIRING_OFFSET_VERSION : OFFSET_VERSION, value)
}

function encodeGroup(value: GroupMetadata): Buffer {
  const members = value.members.map(({ rebalanceTimeoutMs, sessionTimeoutMs, ...member }) => ({
    ...member,
    rebalanceTimeout: rebalanceTimeoutMs,
    sessionTimeout: sessionTimeoutMs,
  }))
  return encodeValue(Group, GROUP_VERSION, { ...value, members })
}

interface OffsetFields {
  readonly offset: number
  readonly metadata: string
  readonly commitTimestamp: number
  readonly leaderEpoch?: number
  readonly expireTimestamp?: number
  readonly topicId?: string
}

function offsetOf(fields: OffsetFields): CommittedOffset {
  return {
    offset: fields.offset,
    leaderEpoch: fields.leaderEpoch ?? -1,
    metadata: fields.metadata,
    commitTimestamp: fields.commitTimestamp,
    expireTimestamp: fields.expireTimestamp ?? -1,
    topicId: fields.topicId ?? ZERO_UUID,
  }
}

type GroupValue = Extract<
  ReturnType<typeof decodeRecord<typeof groupRecords>>,
  { name: 'GroupMetadata' }
>['value']

function metadataIn(value: NonNullable<GroupValue>): GroupMetadata {
  const { protocolType, generation, protocol, leader, currentStateTimestamp } = value
  const members = value.members.map((member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    // Version 0 has no rebalance timeout and uses the session timeout instead.
    rebalanceTimeoutMs:
      member.rebalanceTimeout === -1 ? member.sessionTimeout : member.rebalanceTimeout,
    sessionTimeoutMs: member.sessionTimeout,
    // Copy the bytes, because they point into a buffer that holds many batches.
    subscription: copyUnpooled(member.subscription),
    assignment: copyUnpooled(member.assignment),
  }))
  return { protocolType, generation, protocol, leader, currentStateTimestamp, members }
}
