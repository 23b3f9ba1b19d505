// Finds the offset at which a share group starts to read a partition that has no start offset yet
// (share.auto.offset.reset).
import { durationMs } from '../../../base/duration.ts'
import type { Partition } from '../partition/partition.ts'
import { offsetForTimestamp } from '../../../storage/log/time-search.ts'

const BY_DURATION = 'by_duration:'

/**
 * Returns the start offset. This is a generator because a search by timestamp may read a lot of
 * data, and has to run in steps. Throws LogFailure if the log cannot be read.
 */
export function* startOffsetFor(
  partition: Partition,
  reset: string,
  now: number,
): Generator<void, number> {
  const { log, highWatermark, codecs, settings } = partition
  if (reset === 'earliest') return log.logStartOffset
  if (!reset.startsWith(BY_DURATION)) return highWatermark
  const since = now - (durationMs(reset.slice(BY_DURATION.length)) ?? 0)
  const decompression = { codecs, maxDecompressedBytes: settings.decompressedMaxBytes }
  const found = yield* offsetForTimestamp(log, since, decompression)
  // If no record is that recent, start with the next record to be produced.
  return Math.min(found?.offset ?? Infinity, partition.highWatermark)
}
