// The targets of a seek, as actions store them and as the page describes them.
//
// A seek waits for an assignment and for the end of the current poll. Checks see only the latest
// seek in each partition.
import type { Seek } from '../../simulation/clients/seek-result.ts'
import { leadersLog } from './group-facts.ts'
import { t } from './language.ts'
import type { SeekRow, View } from './tables.ts'

/** The pattern of an offset, an end of the log, or a time of day in UTC. */
export const SEEK_TARGET = String.raw`\d{1,9}|earliest|latest|(?:[01]\d|2[0-3])(?::[0-5]\d){2}(?:\.\d{1,3})?`
/** Captures the SEEK_TARGET in a field, where a timestamp of the lab's day may have been pasted. */
export const TYPED_SEEK_TARGET = String.raw`\s*(?:2023-11-14 )?(${SEEK_TARGET})(?: UTC)?\s*`
const DAY_MS = 86_400_000

/** Parses a SEEK_TARGET. A time of day means its occurrence that is nearest to `now`. */
export function readSeekTarget(text: string, now: number): Seek['to'] {
  if (text === 'earliest' || text === 'latest') return text
  if (!text.includes(':')) return Number(text)
  const ms = Math.round(text.split(':').reduce((sum, part) => sum * 60 + Number(part), 0) * 1000)
  return { timestamp: ms + Math.round((now - ms) / DAY_MS) * DAY_MS }
}

export function timeOfDay(timestamp: number): string {
  const digits = (unitMs: number, count: number): string =>
    String(Math.floor(timestamp / unitMs) % count).padStart(String(count - 1).length, '0')
  return `${digits(3_600_000, 24)}:${digits(60_000, 60)}:${digits(1000, 60)}.${digits(1, 1000)}`
}

/** Call this when the seek has its result, because later writes and deletions change the log. */
export function isAfterLastRecord(view: View, partition: string, { to, offset }: Seek): boolean {
  if (typeof to !== 'object') return false
  const record = view.records.get(
    `${view.partitions.get(partition)?.leader}/${partition}/${offset}`,
  )
  if (record !== undefined) return record.timestamp < to.timestamp
  return offset >= (leadersLog(view, partition)?.end ?? Infinity)
}

export function describeSeek(seek: SeekRow): string {
  const { to, offset, resetTo } = seek
  if (resetTo !== undefined)
    return t`offset ${offset} was out of range, and auto.offset.reset chose ${resetTo}`
  if (typeof to !== 'object') return t`seek to offset ${offset}`
  const time = timeOfDay(to.timestamp)
  return seek.isAfterLastRecord
    ? t`ListOffsets found no record at or after ${time}, so the consumer moved to the log end`
    : t`seek to ${time}: ListOffsets returned offset ${offset}`
}
