// The topic settings that a partition needs, as numbers and booleans. They are derived from the
// effective topic configuration, and changes apply to the next append.
import type { CompactionLag } from '../../../storage/cleaner/cleanable.ts'

/** Settings for when a log is compacted and how long tombstones are kept. */
interface CompactionSettings extends CompactionLag {
  readonly minCleanableDirtyRatio: number
  readonly deleteRetentionMs: number
}

export interface PartitionSettings {
  readonly maxMessageBytes: number
  readonly compacted: boolean
  readonly compaction: CompactionSettings
  /** True if cleanup.policy includes `delete`, which also allows DeleteRecords requests. */
  readonly deletes: boolean
  readonly logAppendTime: boolean
  readonly timestampBeforeMaxMs: number
  readonly timestampAfterMaxMs: number
  /** A codec id from 0 to 4, or -1 to keep the producer's codec. */
  readonly targetCodec: number
  /** The configured level if the topic's codec is gzip or zstd, and otherwise undefined. */
  readonly targetLevel: number | undefined
  readonly minInsyncReplicas: number
  readonly segmentBytes: number
  /** If false, only the header and CRC are checked, unless the topic compacts or sets a codec. */
  readonly validateRecords: boolean
  /** The maximum decompressed size of one batch. */
  readonly decompressedMaxBytes: number
  /** The maximum size of one record in a compressed batch, excluding its length prefix. */
  readonly decompressedRecordMaxBytes: number
}

/** Whether acks=all must be rejected. min.insync.replicas is capped at the replication factor. */
export function lacksReplicas(
  partition: { readonly isr: readonly number[]; readonly replicas: readonly number[] },
  { minInsyncReplicas }: PartitionSettings,
): boolean {
  return partition.isr.length < Math.min(minInsyncReplicas, partition.replicas.length)
}
