// Where a share group begins to read a partition that has no state yet (share.auto.offset.reset).
import { durationMs } from '../../config/duration.ts'
import type { Partition } from '../partition/partition.ts'
import { offsetForTimestamp } from '../../../storage/log/time-search.ts'

const BY_DURATION = 'by_duration:'

/** In steps, as a search by time may read much. Throws LogFailure. */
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
  // No record is that new: the next one is.
  return Math.min(found?.offset ?? Infinity, partition.highWatermark)
}
