// Determines the time from which a segment's age is measured, for retention and compaction.
import type { LogContext } from './log-context.ts'
import type { Segment } from './segment.ts'

/**
 * Returns the largest timestamp, or the last arrival time if `agesByArrival` is set. Falls back on
 * the file's modification time.
 */
export function newestTime(
  segment: Segment,
  { fs, limits }: Pick<LogContext, 'fs' | 'limits'>,
  now: number,
): number {
  const newest = limits.agesByArrival === true ? segment.arrivedMs : segment.maxTimestamp()
  return newest >= 0 ? newest : (fs.stat(segment.path)?.mtimeMs ?? now)
}
