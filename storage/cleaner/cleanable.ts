// Determines which part of a log can be compacted now and how urgent that is, by Apache Kafka's
// rules. It excludes the active segment, records at or after the last stable offset, and records
// younger than min.compaction.lag.ms. It normally reads no batches, except each segment's first one
// if max.compaction.lag.ms is set.
import type { Log } from '../log/log.ts'
import { newestTime } from '../segment/newest-time.ts'
import type { Segment } from '../segment/segment.ts'

export interface CompactionLag {
  readonly minCompactionLagMs: number
  /** Infinity means no limit. */
  readonly maxCompactionLagMs: number
}

export interface CleanablePart {
  /** The cleanable offsets are [firstDirtyOffset, upTo). `upTo` is the base offset of a segment. */
  readonly firstDirtyOffset: number
  readonly upTo: number
  readonly cleanBytes: number
  readonly dirtyBytes: number
  /** True if a record has waited longer than max.compaction.lag.ms. */
  readonly isOverdue: boolean
}

export function cleanablePart(
  log: Log,
  lag: CompactionLag,
  { now, lastStableOffset }: { readonly now: number; readonly lastStableOffset: number },
): CleanablePart {
  const ends = log.ends()
  const firstDirtyOffset = log.cleaned.firstDirtyOffset(ends)
  const nothing = { firstDirtyOffset, upTo: firstDirtyOffset, cleanBytes: 0, dirtyBytes: 0 }
  if (ends.activeBaseOffset <= firstDirtyOffset) return { ...nothing, isOverdue: false }
  const sealed = sealedFrom(log, firstDirtyOffset)
  const young = lag.minCompactionLagMs > 0 ? firstWithinMinLag(log, sealed, lag, now) : undefined
  const end = Math.min(lastStableOffset, ends.activeBaseOffset, young?.baseOffset ?? Infinity)
  // A segment is cleaned whole or not at all.
  const upTo = sealedFrom(log, Math.max(firstDirtyOffset, end))[0]?.baseOffset
  const limit = upTo ?? ends.activeBaseOffset
  let cleanBytes = 0
  let dirtyBytes = 0
  for (const segment of log.segments()) {
    if (segment.baseOffset < firstDirtyOffset) cleanBytes += segment.size
  }
  for (const { baseOffset, size } of sealed) if (baseOffset < limit) dirtyBytes += size
  const isOverdue = sealed.some((segment) => exceedsMaxLag(log, segment, lag, now))
  return { firstDirtyOffset, upTo: limit, cleanBytes, dirtyBytes, isOverdue }
}

/** Share of dirty bytes among those that a compaction would read. */
export function dirtyRatio({ cleanBytes, dirtyBytes }: CleanablePart): number {
  return dirtyBytes === 0 ? 0 : dirtyBytes / (cleanBytes + dirtyBytes)
}

/** Returns the sealed segments, starting with the one that contains `offset`. */
function sealedFrom(log: Log, offset: number): Segment[] {
  const segments = log.segments()
  const found: Segment[] = []
  if (segments.active().baseOffset < offset) return found
  for (let i = segments.floor(offset); i < segments.length - 1; i++) found.push(segments.at(i)!)
  return found
}

function firstWithinMinLag(
  log: Log,
  sealed: readonly Segment[],
  { minCompactionLagMs }: CompactionLag,
  now: number,
): Segment | undefined {
  const oldest = now - minCompactionLagMs
  return sealed.find((segment) => newestTime(segment, log.context(), now) > oldest)
}

function exceedsMaxLag(
  log: Log,
  segment: Segment,
  { maxCompactionLagMs }: CompactionLag,
  now: number,
): boolean {
  const limit = now - maxCompactionLagMs
  if (limit <= 0) return false
  if (log.limits.agesByArrival === true) return segment.sinceFirstArrivalMs() > maxCompactionLagMs
  const first = segment.firstBatchTimestamp() ?? 0
  return first > 0 && first < limit
}
