// Formats timestamps for a column of `samsa log` output.
import { isoTime } from '../../../base/clock.ts'

/**
 * Returns the ISO time, padded to a fixed width. A value that is not a valid time, such as -1, is
 * printed as a number.
 */
export function timeOf(timestamp: number): string {
  const isTime = timestamp >= 0 && timestamp < 8.64e15
  return (isTime ? isoTime(timestamp) : String(timestamp)).padEnd(24)
}
