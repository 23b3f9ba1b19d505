// Writes the files that the next startup would otherwise rebuild from the records: leader epochs,
// indexes and the producer snapshot. A log does this when it is closed cleanly.
import type { LogParts } from './log-parts.ts'

/** Writes the leader epochs, the active segment's indexes and optionally a producer snapshot. */
export function writeActiveFiles(parts: LogParts, hasProducerState: boolean): void {
  const { directory, offsets, producerState, segments } = parts
  directory.writeEpochs()
  const active = segments.active()
  // Index files without a `.log` file would be removed as strays.
  active.file()
  active.writeIndexes({ sync: 'aborted' })
  // Make the transaction index's directory entry durable at the next directory sync. Recovery
  // detects a missing offset or time index, but not a missing transaction index.
  if (active.hasTxnIndex) directory.nameChanged()
  if (hasProducerState) producerState.snapshotAt(offsets.logEndOffset)
}

/** Rewrites the index files that differ from the indexes in memory. */
export function writeOutdatedIndexes({ segments }: LogParts): void {
  for (const segment of segments) {
    if (segment.indexesDiffer) segment.writeIndexes({ sync: 'aborted' })
  }
}
