// Determines the time from which a segment's age is measured, for retention and compaction.
import type { LogContext } from './log-context.ts'
import type { Segment } from './segment.ts'

/**
 * Returns the segment's largest timestamp, or the time of its last write if `agesByArrival` is set.
 * If that value is unknown, returns the file's modification time, or `now` if there is no file.
 * A copied file can have an old modification time, so a later timestamp counts instead.
 */
export function newestTime(
  segment: Segment,
  { fs, limits }: Pick<LogContext, 'fs' | 'limits'>,
  now: number,
): number {
  const newest = limits.agesByArrival === true ? segment.arrivedMs : segment.maxTimestamp()
  if (newest >= 0) return newest
  return Math.max(fs.stat(segment.path)?.mtimeMs ?? now, segment.maxTimestamp())
}
