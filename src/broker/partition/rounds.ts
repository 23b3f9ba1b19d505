// Public result types of retention and compaction. This file imports nothing from the broker.

/** Result of a retention round. */
export interface RetentionRound {
  /** The number of deleted segments. */
  readonly segments: number
  /** The total size of the deleted segments. */
  readonly bytes: number
  /** The number of partitions whose log start offset moved. */
  readonly partitions: number
}

/** Result of a compaction on demand, summed over its partitions. */
export interface CompactionRound {
  readonly bytesRead: number
  readonly bytesWritten: number
  readonly recordsRead: number
  readonly recordsRemoved: number
}
