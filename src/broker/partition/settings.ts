// What a partition needs to know of its topic's configuration, as numbers and booleans. Derived
// from the effective topic configuration by the composition root; changes apply to the next append.
import type { CompactionLag } from '../../../storage/cleaner/cleanable.ts'

/** When a compacted log is cleaned, and what for how long stays of it. */
export interface CompactionSettings extends CompactionLag {
  readonly minCleanableDirtyRatio: number
  readonly deleteRetentionMs: number
}

export interface PartitionSettings {
  readonly maxMessageBytes: number
  readonly compacted: boolean
  readonly compaction: CompactionSettings
  /** cleanup.policy has `delete`: records may be deleted by request. */
  readonly deletes: boolean
  readonly logAppendTime: boolean
  readonly timestampBeforeMaxMs: number
  readonly timestampAfterMaxMs: number
  /** 0-4, or -1 for `producer`: keep what the producer chose. */
  readonly targetCodec: number
  /** Where the topic chose the codec; undefined: the codec's own. */
  readonly targetLevel: number | undefined
  readonly minInsyncReplicas: number
  readonly segmentBytes: number
  /** false: the header and the checksum of a batch are checked, its records are not walked. */
  readonly validateRecords: boolean
  /** Most bytes that one batch may decompress to. */
  readonly decompressedMaxBytes: number
  /** Most bytes of one record of a compressed batch, its own length field aside. */
  readonly decompressedRecordMaxBytes: number
}

/** Whether acks=all is to be refused. More replicas than it has no partition can be asked for. */
export function lacksReplicas(
  partition: { readonly isr: readonly number[]; readonly replicas: readonly number[] },
  { minInsyncReplicas }: PartitionSettings,
): boolean {
  return partition.isr.length < Math.min(minInsyncReplicas, partition.replicas.length)
}
