// Determines the time from which a segment's age is measured, for retention and compaction.
import type { LogContext } from './log-context.ts'
import type { Segment } from './segment.ts'

/**
 * Returns the segment's largest timestamp. If no record has one, returns the file's modification
 * time, or `now` if there is no file. With `agesByArrival`, returns the time that is as long before
 * `now` as the segment's last arrival.
 */
export function newestTime(
  segment: Segment,
  { fs, limits }: Pick<LogContext, 'fs' | 'limits'>,
  now: number,
): number {
  if (limits.agesByArrival === true) return now - segment.sinceLastArrivalMs()
  const newest = segment.maxTimestamp()
  return newest >= 0 ? newest : (fs.stat(segment.path)?.mtimeMs ?? now)
}
