// Reads offset ranges of a topic as raw batches, starting with the newest part of each partition.
// Fetch only reads forward, so the reader moves backward in steps and reads forward within each
// step. It prefetches the next chunk while the caller processes the current one.
import { errors } from '../../../protocol/errors.ts'
import { BatchView, nextBatch } from '../../../protocol/records/index.ts'
import {
  createAbortedFilter,
  type Client,
  type FetchedBatches,
  fetchBatches,
} from '../../client/index.ts'

/** Offsets [start, end) of a partition. */
export interface Range {
  readonly partition: number
  readonly start: number
  readonly end: number
  /** Lowers the size of a chunk, for a caller that reads many ranges at once. */
  readonly maxChunkBytes?: number
}

/** A chunk of record batches. Only the records with offsets in [from, to) belong to it. */
export interface BatchChunk {
  readonly partition: number
  readonly bytes: Uint8Array
  readonly from: number
  readonly to: number
  readonly isAborted: (offset: number) => boolean
  /**
   * True if the chunk is at or after the last stable offset, so read_committed consumers cannot see
   * it yet.
   */
  readonly isUndecided: boolean
}

/** An offset range of one partition that is read forward. */
interface Step {
  from: number
  at: number
  to: number
  bytes: number
  isUndecided: boolean
}

interface PartitionScan {
  readonly partition: number
  readonly maxChunkBytes: number
  start: number
  /** All offsets from this one upward have been read. */
  top: number
  step: Step | null
  /**
   * The estimated bytes per offset, based on the last step. It determines how many offsets the next
   * step covers.
   */
  bytesPerOffset: number
}

const STEP_BYTES = 32 * 1024 * 1024
const CHUNK_BYTES = 4 * 1024 * 1024
const MIN_CHUNK_BYTES = 64 * 1024
/** The initial estimate of bytes per offset. */
const INITIAL_BYTES_PER_OFFSET = 1024
const MAX_GROWTH = 8

/** A step size that reads each partition in a single pass, oldest record first. */
export const SINGLE_PASS = Infinity

/**
 * Yields the batches in the ranges, moving backward in steps of about `stepBytes` per partition.
 * Rejects with KafkaError, PeerError or ClientError.
 */
export async function* readNewestFirst(
  client: Client,
  topic: string,
  ranges: readonly Range[],
  stepBytes = STEP_BYTES,
): AsyncGenerator<BatchChunk> {
  const scans = ranges
    .filter(({ start, end }) => start < end)
    .map(({ partition, start, end, maxChunkBytes = CHUNK_BYTES }): PartitionScan => {
      return {
        partition,
        maxChunkBytes,
        start,
        top: end,
        step: null,
        bytesPerOffset: INITIAL_BYTES_PER_OFFSET,
      }
    })
  let reading = startNextFetch(client, { topic, lanes: scans, stepBytes })
  while (reading !== undefined) {
    const response = await reading
    const scan = scans[0]!
    let piece: BatchChunk | undefined
    if (response.errorCode === errors.NONE) piece = advance(scan, response)
    else skipTo(scan, response.logStartOffset)
    if (scan.step === null) {
      // Rotate through the partitions, so that the newest records of all partitions come first.
      scans.shift()
      if (scan.top > scan.start) scans.push(scan)
    }
    reading = startNextFetch(client, { topic, lanes: scans, stepBytes })
    // Avoid an unhandled rejection if the caller stops iterating before the prefetch is awaited.
    reading?.catch(() => undefined)
    if (piece !== undefined) yield piece
  }
}

function startNextFetch(
  client: Client,
  {
    topic,
    lanes: scans,
    stepBytes,
  }: { topic: string; lanes: readonly PartitionScan[]; stepBytes: number },
): Promise<FetchedBatches> | undefined {
  const scan = scans[0]
  if (scan === undefined) return undefined
  if (scan.step === null) {
    const offsets = Math.max(1, Math.floor(stepBytes / scan.bytesPerOffset))
    const from = Math.max(scan.start, scan.top - offsets)
    scan.step = { from, at: from, to: scan.top, bytes: 0, isUndecided: false }
  }
  return fetchNext(client, topic, scan, scan.step)
}

async function fetchNext(
  client: Client,
  topic: string,
  { partition, bytesPerOffset, maxChunkBytes }: PartitionScan,
  { at, to, isUndecided }: Step,
): Promise<FetchedBatches> {
  const found = await client.topic(topic)
  const expected = Math.ceil((to - at) * bytesPerOffset)
  const maxBytes = Math.max(MIN_CHUNK_BYTES, Math.min(CHUNK_BYTES, maxChunkBytes, expected))
  const limits = { maxWaitMs: 0, maxBytes, partitionMaxBytes: maxBytes, committed: !isUndecided }
  const wanted = new Map([[partition, at]])
  const responses = await fetchBatches(client, { topic: found, wanted }, limits)
  return responses[0]!
}

/**
 * Advances the partition's scan past the fetched batches, and returns them as a chunk if there are
 * any.
 */
function advance(scan: PartitionScan, response: FetchedBatches): BatchChunk | undefined {
  const step = scan.step!
  const { bytes, aborted, highWatermark, lastStableOffset } = response
  const { partition } = scan
  const batch = new BatchView(bytes)
  let end = 0
  let next = step.at
  for (let size = nextBatch(bytes, 0, bytes.length); size > 0 && next < step.to;) {
    batch.at(bytes, end)
    // The first batch may start before the step. Extend the step to include it, so that the batch
    // is processed only once.
    if (end === 0 && step.at === step.from) {
      step.from = Math.max(scan.start, Math.min(step.from, batch.baseOffset))
      step.at = step.from
    }
    next = Math.max(next, batch.nextOffset)
    end += size
    size = nextBatch(bytes, end, bytes.length)
  }
  const { at: from, to, isUndecided } = step
  step.at = next
  step.bytes += end
  const isOver = end === 0 && next >= highWatermark
  if (end === 0 && !isOver && next >= lastStableOffset) step.isUndecided = true
  if (isOver || next >= to) finish(scan, step)
  if (end === 0) return undefined
  const whole = bytes.subarray(0, end)
  return {
    partition,
    bytes: whole,
    from,
    to,
    isUndecided,
    isAborted: createAbortedFilter(whole, aborted),
  }
}

function finish(scan: PartitionScan, { from, to, bytes }: Step): void {
  scan.top = from
  scan.step = null
  const measured = Math.max(1, bytes / Math.max(1, to - from))
  scan.bytesPerOffset = Math.max(measured, scan.bytesPerOffset / MAX_GROWTH)
}

/** Skips the unread records that retention has deleted. */
function skipTo(scan: PartitionScan, start: number): void {
  const step = scan.step!
  scan.start = step.at = start
  step.from = Math.max(step.from, start)
  if (start >= step.to) finish(scan, step)
}
