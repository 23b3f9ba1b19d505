// Finds the limit of a topic that a record violates. Seeds and `samsa produce` word the result.
import { buildBatch, RECORD_BATCH_OVERHEAD } from '../../../protocol/records/index.ts'
import type { RecordHeader } from '../../../protocol/records/index.ts'
import { maxSizeOf } from './partitioning.ts'

/** A limit that is unknown is Infinity. */
export interface TopicLimits {
  readonly maxBatchBytes: number
  readonly partitions: number
  readonly isCompacted: boolean
  /** The topic's `message.timestamp.after.max.ms`. */
  readonly maxFutureMs: number
  /** The `message.timestamp.before.max.ms` that applies while the records are written. */
  readonly maxPastMs: number
}

export type Violation = 'partition' | 'key' | 'past' | 'future' | 'size'

interface Content {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers?: readonly RecordHeader[] | undefined
}

/** `ageMs` is the time since the record's timestamp. */
export function violationOf(
  record: Content & { readonly partition?: number | null | undefined },
  limits: TopicLimits,
  ageMs: number,
): Violation | undefined {
  if ((record.partition ?? 0) >= limits.partitions) return 'partition'
  if (limits.isCompacted && record.key === null) return 'key'
  if (ageMs > limits.maxPastMs) return 'past'
  if (-ageMs > limits.maxFutureMs) return 'future'
  const { key, value, headers = [] } = record
  if (maxSizeOf({ key, value, headers }) + RECORD_BATCH_OVERHEAD <= limits.maxBatchBytes)
    return undefined
  return batchSizeOf(record) > limits.maxBatchBytes ? 'size' : undefined
}

/** Returns the size of an uncompressed batch that has only this record. */
export function batchSizeOf({ key, value, headers = [] }: Content): number {
  return buildBatch([{ key, value, headers, timestamp: 0 }]).length
}
