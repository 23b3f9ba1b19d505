// Decides which segments retention deletes: those below logStartOffset, beyond retention.bytes or
// older than retention.ms, oldest first and only below the high watermark. `expireSegments`
// advances logStartOffset past them, and Log.dropBelowStart deletes them.
//
// The rules are Apache Kafka's. A segment's age comes from its largest timestamp, or from its
// file's modification time if no record has one. The active segment is deleted too once all its
// records have expired. With `agesByArrival`, the age comes from the segment's last arrival.
import type { FileSystem } from '../fs/fs.ts'
import type { LogLimits } from '../segment/log-context.ts'
import { LogFailure } from '../segment/log-failure.ts'
import type { Log } from './log.ts'
import { newestTime } from '../segment/newest-time.ts'
import type { SegmentList } from '../segment/segment-list.ts'

interface RetainedLog {
  readonly fs: FileSystem
  readonly limits: LogLimits
  /** The wall-clock time in milliseconds. */
  readonly now: number
  readonly logStartOffset: number
  readonly logEndOffset: number
  readonly highWatermark: number
}

export type RetentionLimit = 'retention.bytes' | 'retention.ms'

export interface Expired {
  /** The limit that the last expired segment exceeded. */
  readonly limit?: RetentionLimit
  /** Index of the first segment to keep, or the number of segments if all have expired. */
  readonly end: number
  /** The number of newly expired segments, excluding those already below logStartOffset. */
  readonly segments: number
  readonly bytes: number
  /** True if the search stopped at `maxSegments`, so more segments may have expired. */
  readonly more: boolean
  /** True if a sealed segment is kept because its newest timestamp is in the future. */
  readonly heldByFuture: boolean
}

/**
 * Advances logStartOffset past at most `maxSegments` expired segments. If an index cannot be read,
 * returns a failure and leaves the log unchanged.
 */
export function expireSegments(
  log: Log,
  highWatermark: number,
  maxSegments: number,
): Expired | LogFailure {
  if (log.state !== 'open') return log.failure ?? NOTHING_EXPIRED
  const { directory, logStartOffset, logEndOffset } = log
  const { fs, clock, limits } = log.context()
  const segments = log.segments()
  const ends = { logStartOffset, logEndOffset, highWatermark }
  let expired: Expired
  try {
    expired = expiredSegments(segments, { fs, limits, now: clock.now(), ...ends }, maxSegments)
  } catch (error) {
    return new LogFailure(directory, 'read', error)
  }
  if (expired.end === segments.length) {
    // Move the log start before rolling, so that the expired segment gets no index files.
    log.moveStartTo(logEndOffset)
    return log.roll() ?? expired
  }
  log.moveStartTo(Math.max(logStartOffset, segments.at(expired.end)!.baseOffset))
  return expired
}

const NOTHING_EXPIRED: Expired = {
  end: 0,
  segments: 0,
  bytes: 0,
  more: false,
  heldByFuture: false,
}

/** Checks at most `maxSegments` segments, from the one that holds logStartOffset on. */
function expiredSegments(segments: SegmentList, log: RetainedLog, maxSegments: number): Expired {
  const first = segments.floor(log.logStartOffset)
  const bound = Math.min(segments.length, first + maxSegments)
  const { deletes, retentionBytes, retentionMs } = log.limits
  const mayGo = (index: number): boolean =>
    deletes && index < bound && isReplicated(segments, index, log)
  let end = first
  let surplus = sizeFrom(segments, first) - retentionBytes
  for (; mayGo(end) && surplus >= segments.at(end)!.size; end++) surplus -= segments.at(end)!.size
  const endBySize = end
  let ageMs = Infinity
  // Without a time limit, there is no need to read any segment's index.
  const isOld = (index: number): boolean => {
    if (retentionMs === Infinity) return false
    ageMs = log.now - newestTime(segments.at(index)!, log, log.now)
    return ageMs > retentionMs
  }
  while (mayGo(end) && isOld(end)) end++
  let bytes = 0
  for (let i = first; i < end; i++) bytes += segments.at(i)!.size
  return {
    end,
    ...(end > first && { limit: end > endBySize ? 'retention.ms' : 'retention.bytes' }),
    segments: end - first,
    bytes,
    more: end === bound && end < segments.length && end > first,
    heldByFuture: ageMs < 0 && end < segments.length - 1,
  }
}

/** Whether the whole segment is below the high watermark. False for an empty active segment. */
function isReplicated(segments: SegmentList, index: number, log: RetainedLog): boolean {
  const next = segments.at(index + 1)
  if (next === undefined && segments.at(index)!.size === 0) return false
  return log.highWatermark >= (next?.baseOffset ?? log.logEndOffset)
}

function sizeFrom(segments: SegmentList, first: number): number {
  let bytes = segments.sizeInBytes()
  for (let i = 0; i < first; i++) bytes -= segments.at(i)!.size
  return bytes
}
