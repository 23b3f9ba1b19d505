// Timestamps of logs for people, in a column.
import { isoTime } from '../../../base/clock.ts'

/** As wide as every other; what is no time (-1, or a number beyond all calendars) as it is. */
export function timeOf(timestamp: number): string {
  const isTime = timestamp >= 0 && timestamp < 8.64e15
  return (isTime ? isoTime(timestamp) : String(timestamp)).padEnd(24)
}
