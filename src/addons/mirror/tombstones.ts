// Decides whether the copy of a compacted partition may have missed a tombstone. The source keeps a
// tombstone for at least delete.retention.ms. If a copy lags for longer and then finds records
// removed by compaction, those records may have been tombstones for keys that the copy still has.
//
// The mirror uses the lowest delete.retention.ms that it has seen since the copy was up to date, or
// 0 if its user lacks the DescribeConfigs permission.
//
// A mirror that may have missed a tombstone warns and copies the partition again. If copying itself
// takes longer than delete.retention.ms, it only warns. It does not notice a setting that was
// lowered and raised while it was stopped. The remedy is then a new --data-dir.
import type { BatchView } from '../../../protocol/records/batch.ts'

/**
 * Returns true if the batches have fewer records than there are offsets from `from` (inclusive) to
 * `to` (exclusive).
 */
export function hasGaps(batches: readonly BatchView[], from: number, to: number): boolean {
  return batches.reduce((sum, { recordCount }) => sum + recordCount, 0) < to - from
}

/** `currentAt` is the last time at which the copy was empty or had all records of the source. It is
 * unknown for a directory that an earlier release wrote. */
export function mayHaveLostTombstones(
  currentAt: number | undefined,
  now: number,
  deleteRetentionMs: number,
): boolean {
  return currentAt === undefined || now < currentAt || now - currentAt >= deleteRetentionMs
}
