// Encodes and decodes the records of __share_group_state. A snapshot holds the full state of a
// share partition, and an update holds a change since the snapshot. A tombstone for the snapshot
// deletes the state.
import { buildBatch } from '../../../../protocol/records/builder.ts'
import type { Value } from '../../../../protocol/schema/message.ts'
import {
  decodeRecord,
  encodeKey,
  encodeValue,
} from '../../../../protocol/state/coordinator-record.ts'
import { shareRecords } from '../../../../protocol/state/index.ts'
import type { ShareSnapshotValue, ShareUpdateValue } from '../../../../protocol/state/share.ts'
import type { ShardCodec } from '../shard-log.ts'
import type { SharePartition } from './share-partition.ts'

export type Snapshot = Value<typeof ShareSnapshotValue>
export type Update = Value<typeof ShareUpdateValue>

export type ShareRecord =
  | { readonly kind: 'snapshot'; readonly of: SharePartition; readonly value: Snapshot | null }
  | { readonly kind: 'update'; readonly of: SharePartition; readonly value: Update }

const VERSION = 0

export const shareCodec: ShardCodec<ShareRecord> = {
  encode: (records, timestamp) =>
    buildBatch(records.map((record) => ({ timestamp, ...encodeShareRecord(record) }))),
  decode: decodeShareRecord,
}

function encodeShareRecord(record: ShareRecord): {
  readonly key: Buffer
  readonly value: Buffer | null
} {
  const { ShareSnapshot, ShareUpdate } = shareRecords
  const { kind, of, value } = record
  if (kind === 'update') {
    return { key: encodeKey(ShareUpdate, of), value: encodeValue(ShareUpdate, VERSION, value) }
  }
  const key = encodeKey(ShareSnapshot, of)
  return { key, value: value === null ? null : encodeValue(ShareSnapshot, VERSION, value) }
}

export function decodeShareRecord(key: Uint8Array, value: Uint8Array | null): ShareRecord | null {
  const record = decodeRecord(shareRecords, key, value)
  if (record.name === 'unknown') return null
  const { key: of } = record
  if (record.name === 'ShareSnapshot') return { kind: 'snapshot', of, value: record.value }
  return record.value === null ? null : { kind: 'update', of, value: record.value }
}

/** Returns an upper bound on the size in the log of a record with this many state batches. */
export function sizeBound({ groupId }: SharePartition, batches: number): number {
  return 150 + 3 * groupId.length + 20 * batches
}
