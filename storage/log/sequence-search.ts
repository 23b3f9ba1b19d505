// Proves that a batch sent after a restart is a retry of a batch in the log.
//
// A producer snapshot holds only the last batch of each producer, but a producer can have five in
// flight. Apache Kafka rejects a retry of the four older ones, and its clients then write them
// twice or give up. Samsa acknowledges such a retry if the log holds the same bytes. Equal sequence
// numbers are no proof, because a client can reuse them for other records.
import { type BatchView, CRC_AT } from '../../protocol/records/batch.ts'
import type { ProducerBatch, UnretainedBatches } from '../producers/producers.ts'
import type { Segment } from '../segment/segment.ts'
import type { Log } from './log.ts'

/**
 * Limits the search, because it blocks the event loop. This many batch headers cover the batches
 * that about a thousand producers have in flight.
 */
const MAX_SCANNED_BATCHES = 10_000
const FIRST_STEP_OFFSETS = 16
const WINDOW_BYTES = 4096

interface StoredBatch extends ProducerBatch {
  readonly segment: Segment
  readonly position: number
  readonly sizeInBytes: number
}

/**
 * Returns the stored batch of which `sent` is a retry, or undefined if that cannot be proven. May
 * change the append time in `sent`. Throws LogFailure.
 */
export function findRetried(
  log: Log,
  sent: BatchView,
  unretained: UnretainedBatches,
): ProducerBatch | undefined {
  try {
    const candidates = lastBatchesOf(log, sent, unretained)
    const stored = candidates.find(({ lastSequence }) => lastSequence === sent.lastSequence)
    return stored !== undefined && hasSameContent(stored, sent) ? stored : undefined
  } catch (error) {
    throw log.failedRead(error)
  }
}

/** The last `count` batches before `endOffset` with the producer id and epoch of `sent`. */
function lastBatchesOf(
  log: Log,
  sent: BatchView,
  { endOffset, count }: UnretainedBatches,
): StoredBatch[] {
  const segments = log.segments()
  const start = segments.first().baseOffset
  let found: StoredBatch[] = []
  let budget = MAX_SCANNED_BATCHES
  let end = Math.min(endOffset, log.writtenEndOffset)
  // A segment can only be read forwards, so the search moves backwards in steps of doubling size,
  // and reads forwards within each step.
  for (let step = FIRST_STEP_OFFSETS; end > start && found.length < count; step *= 2) {
    const segment = segments.at(segments.floor(end - 1))!
    let from = Math.max(end - step, segment.baseOffset)
    const inStep: StoredBatch[] = []
    segment.scan(segment.positionOf(from), WINDOW_BYTES, (batch, position) => {
      if (batch.baseOffset >= end) return false
      from = Math.min(from, batch.baseOffset)
      if (isOfSameProducer(batch, sent)) inStep.push(storedBatch(batch, segment, position))
      return --budget > 0
    })
    // An incomplete step may have missed newer batches of the producer.
    if (budget === 0) break
    found = inStep.concat(found)
    end = from
  }
  return found.slice(-count)
}

function isOfSameProducer(stored: BatchView, sent: BatchView): boolean {
  const { producerId, producerEpoch, isControl } = stored
  return producerId === sent.producerId && producerEpoch === sent.producerEpoch && !isControl
}

function storedBatch(batch: BatchView, segment: Segment, position: number): StoredBatch {
  const { lastSequence, lastOffset, lastOffsetDelta, maxTimestamp, sizeInBytes } = batch
  const offsets = { lastOffset, offsetDelta: lastOffsetDelta }
  return { ...offsets, lastSequence, timestamp: maxTimestamp, segment, position, sizeInBytes }
}

/** Compares everything except the base offset and the leader epoch, which the broker assigns. */
function hasSameContent(stored: StoredBatch, sent: BatchView): boolean {
  const { segment, position, sizeInBytes, timestamp } = stored
  if (sizeInBytes !== sent.sizeInBytes) return false
  if (sent.isLogAppendTime) sent.setMaxTimestamp(timestamp, true)
  let isSame = false
  segment.scanWhole(position, Buffer.allocUnsafe(sizeInBytes), (batch) => {
    isSame = Buffer.compare(contentOf(batch), contentOf(sent)) === 0
    return false
  })
  return isSame
}

function contentOf({ buffer, start, end }: BatchView): Uint8Array {
  return buffer.subarray(start + CRC_AT, end)
}
