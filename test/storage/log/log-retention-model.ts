// Computes the log start offset after retention, by Kafka's rules. The oldest segment is deleted
// while at least retention.bytes remain without it, and then while its newest record is older than
// retention.ms. A segment that is not fully written is never deleted, nor is an empty active
// segment. Segment sizes come from the real log, because the model has no segments.
import type { Log } from '../../../storage/log/log.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import type { Segment } from '../../../storage/segment/segment.ts'
import type { LogModel } from './log-model.ts'

export interface RetentionCheck {
  readonly limits: LogLimits
  readonly now: number
  /** The maximum number of segments to delete in one call. */
  readonly most: number
  /** Returns the file's modification time, which is used for a segment without timestamps. */
  readonly fileTimeOf: (segment: Segment) => number
}

export function startAfterRetention(log: Log, model: LogModel, check: RetentionCheck): number {
  const { limits, now, most } = check
  const all = [...log.segments()]
  const endOf = (i: number) => all[i + 1]?.baseOffset ?? model.end
  const first = all.findLastIndex(({ baseOffset }) => baseOffset <= model.start)
  const from = Math.max(0, first)
  let bytes = all.slice(from).reduce((sum, { size }) => sum + size, 0)
  let next = from
  const mayGo = () =>
    limits.deletes &&
    next < Math.min(all.length, from + most) &&
    endOf(next) <= model.written &&
    (next < all.length - 1 || all[next]!.size > 0)
  while (mayGo() && bytes - all[next]!.size >= limits.retentionBytes) bytes -= all[next++]!.size
  const newest = (segment: Segment, end: number) => {
    // The index of a compacted segment may still have the timestamp of a removed record.
    const told = model.cleanedTo > segment.baseOffset ? segment.maxTimestamp() : undefined
    const time = told ?? newestIn(model, segment.baseOffset, end)
    return time >= 0 ? time : check.fileTimeOf(segment)
  }
  while (mayGo() && now - newest(all[next]!, endOf(next)) > limits.retentionMs) next++
  return Math.max(model.start, next === all.length ? model.end : all[next]!.baseOffset)
}

function newestIn({ batches }: LogModel, base: number, end: number): number {
  const inside = batches.filter((batch) => batch.base >= base && batch.last < end)
  return Math.max(-1, ...inside.map(({ maxTimestamp }) => maxTimestamp))
}
