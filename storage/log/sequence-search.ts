// Finds the batch of a producer by its sequence numbers, backwards from an offset. A producer
// snapshot holds only the last batch of each producer, and after a restart a producer may send the
// four before it again: they are answered with the offsets that they got.
import type { BatchView } from '../../protocol/records/batch.ts'
import type { ProducerBatch } from '../producers/producers.ts'
import type { Log } from './log.ts'

/** The search runs on the event loop. It reaches about half as many batches back: those that a
 * thousand producers have in flight. */
const MOST_BATCHES = 10_000
const FIRST_STEP_OFFSETS = 16
const WINDOW_BYTES = 4096

/** The batch that `sent` repeats, at or before `lastOffset`. 'removed': it was not found, and
 * retention or compaction has removed batches where it could have been. Throws LogFailure. */
export function findRepeated(
  log: Log,
  sent: BatchView,
  lastOffset: number,
): ProducerBatch | 'removed' | 'absent' {
  try {
    return search(log, sent, Math.min(lastOffset + 1, log.writtenEndOffset))
  } catch (error) {
    throw log.failedRead(error)
  }
}

function search(log: Log, sent: BatchView, below: number): ProducerBatch | 'removed' | 'absent' {
  const segments = log.segments()
  const start = segments.first().baseOffset
  let left = MOST_BATCHES
  let hasGaps = false
  // Segments can only be read forwards: each step begins twice as far before the last one.
  for (let end = below, step = FIRST_STEP_OFFSETS; end > start; step *= 2) {
    const segment = segments.at(segments.floor(end - 1))!
    let from = Math.max(end - step, segment.baseOffset)
    let offsets = 0
    let found: ProducerBatch | undefined
    segment.scan(segment.positionOf(from), WINDOW_BYTES, (batch) => {
      if (batch.baseOffset >= end) return false
      const { lastSequence, lastOffset, lastOffsetDelta: offsetDelta } = batch
      from = Math.min(from, batch.baseOffset)
      offsets += offsetDelta + 1
      if (!isSame(batch, sent)) return --left > 0
      found = { lastSequence, lastOffset, offsetDelta, timestamp: batch.maxTimestamp }
      return false
    })
    if (found !== undefined) return found
    if (left === 0) return hasGaps ? 'removed' : 'absent'
    hasGaps ||= offsets < end - from
    end = from
  }
  return hasGaps || start > 0 ? 'removed' : 'absent'
}

function isSame(stored: BatchView, sent: BatchView): boolean {
  return (
    stored.producerId === sent.producerId &&
    stored.producerEpoch === sent.producerEpoch &&
    stored.baseSequence === sent.baseSequence &&
    stored.lastSequence === sent.lastSequence
  )
}
