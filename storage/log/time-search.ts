// Finds offsets by timestamp for ListOffsets, down to the exact record. A binary search finds the
// first segment whose largest timestamp reaches the target (time-maxima.ts). The search then finds
// the first such batch, and in it the first matching record at or above logStartOffset. A batch
// that decompresses to a large size is read one chunk per step. If compaction or retention removes
// the segment in the meantime, the search restarts.
import { BASE_TIMESTAMP_AT, BatchView, MAX_TIMESTAMP_AT } from '../../protocol/records/batch.ts'
import type { Codecs } from '../../protocol/records/compression/codecs.ts'
import { type RecordBytes, smallRecordBytes } from '../../protocol/records/decode.ts'
import { bigInt64At } from '../../protocol/records/int.ts'
import { RecordCursor } from '../../protocol/records/record.ts'
import { streamRecords } from '../../protocol/records/record-stream.ts'
import { timestampOf } from '../../protocol/records/rewrite.ts'
import type { Log } from './log.ts'
import { LogFailure } from '../segment/log-failure.ts'
import type { Segment } from '../segment/segment.ts'

const WINDOW_BYTES = 64 * 1024
const STEP_BYTES = 1024 * 1024

export interface TimestampOffset {
  readonly offset: number
  readonly timestamp: number
  /** The leader epoch of the record's batch, or -1 if it has none. */
  readonly leaderEpoch: number
}

export interface Decompression {
  readonly codecs: Codecs
  readonly maxDecompressedBytes: number
}

/** A search that runs in steps. Most searches take only one. */
export type TimeSearch = Generator<void, TimestampOffset | undefined>

/** Returns whether a record is the one being searched for. */
type Accept = (timestamp: number, offset: number, timestampDelta: number) => boolean

/** Signals that a segment was removed from the log while one of its batches was being read. */
const SEGMENT_REMOVED = Symbol('gone')
type Found = TimestampOffset | undefined | typeof SEGMENT_REMOVED

/** The first record at or above logStartOffset with a timestamp of at least `target`. */
export function offsetForTimestamp(
  log: Log,
  target: number,
  decompression: Decompression,
): TimeSearch {
  return retryIfSegmentRemoved(log, () => searchLog(log, target, decompression))
}

/** The first record with the largest timestamp of the log (ListOffsets -3). */
export function maxTimestampOffset(log: Log, decompression: Decompression): TimeSearch {
  return retryIfSegmentRemoved(log, () => latestIn(log, decompression))
}

function* retryIfSegmentRemoved(log: Log, search: () => Generator<void, Found>): TimeSearch {
  try {
    for (;;) {
      const found = yield* search()
      if (found !== SEGMENT_REMOVED) return found
    }
  } catch (error) {
    throw log.failedRead(error)
  }
}

function* searchLog(
  log: Log,
  target: number,
  decompression: Decompression,
): Generator<void, Found> {
  const segments = log.segments()
  // Search the first segment separately, because all its matches may be below logStartOffset.
  const start = segments.floor(log.logStartOffset)
  const found = yield* searchSegment(log, segments.at(start)!, target, decompression)
  if (found !== undefined) return found
  const next = segments.times().firstReaching(start + 1, target)
  // Compaction may have removed the record with a segment's largest timestamp: try later segments.
  for (let i = next; i >= 0 && i < segments.length; i++) {
    const later = yield* searchSegment(log, segments.at(i)!, target, decompression)
    if (later !== undefined) return later
  }
  return undefined
}

function* searchSegment(
  log: Log,
  segment: Segment,
  target: number,
  decompression: Decompression,
): Generator<void, Found> {
  if (segment.writtenSize === 0 || segment.maxTimestamp() < target) return undefined
  const from = Math.max(startFor(log, segment, target), log.logStartOffset)
  return yield* firstIn(segment, segment.positionOf(from), {
    directory: log.directory,
    decompression,
    wants: (batch) => batch.maxTimestamp >= target,
    accept: (timestamp, offset) => timestamp >= target && offset >= log.logStartOffset,
  })
}

function* latestIn(log: Log, decompression: Decompression): Generator<void, Found> {
  const latest = latestSegment(log)
  if (latest === undefined || latest.maxTimestamp() < 0) return undefined
  const largest = latest.maxTimestamp()
  if (largest === Infinity) return yield* scanForLargest(log, decompression)
  return yield* firstIn(latest, latest.positionOf(latest.offsetOfMaxTimestamp()), {
    directory: log.directory,
    decompression,
    wants: (batch) => batch.maxTimestamp === largest,
    accept: (timestamp) => timestamp === largest,
  })
}

function latestSegment(log: Log): Segment | undefined {
  const segments = log.segments()
  const start = segments.floor(log.logStartOffset)
  const first = segments.at(start)!
  const later = segments.at(segments.times().latest(start + 1))
  if (first.writtenSize === 0) return later
  if (later === undefined || later.maxTimestamp() <= first.maxTimestamp()) return first
  return later
}

/** Returns an offset below which no batch reaches the target, using a verified index entry. */
function startFor(log: Log, segment: Segment, target: number): number {
  const { time } = segment.indexes()
  const entry = time.lookup(target)
  if (entry < 0) return segment.baseOffset
  if (segment.isTimeEntryTrue(time, entry)) return time.offsetAt(entry)
  segment.rebuildIndexes('a time index entry does not match any batch')
  log.segments().times().forget()
  const timeIndex = segment.indexes().time
  const right = timeIndex.lookup(target)
  return right < 0 ? segment.baseOffset : timeIndex.offsetAt(right)
}

interface Search {
  readonly directory: string
  readonly decompression: Decompression
  /** Whether the batch may contain the record. */
  readonly wants: (batch: BatchView) => boolean
  readonly accept: Accept
}

function* firstIn(segment: Segment, from: number, search: Search): Generator<void, Found> {
  for (let position = from; position < segment.writtenSize;) {
    let found: TimestampOffset | undefined
    let large: BatchView | undefined
    position = segment.scanWhole(position, Buffer.allocUnsafe(WINDOW_BYTES), (batch) => {
      if (!search.wants(batch)) return true
      const { codecs, maxDecompressedBytes } = search.decompression
      const bytes = smallRecordBytes(batch, codecs, maxDecompressedBytes)
      if (bytes === undefined) large = batch
      else found = searchBatch(batch, bytes, search)
      return found === undefined && large === undefined
    })
    if (found !== undefined) return found
    if (large === undefined) {
      if (position < segment.writtenSize) throw segment.damageAt(position)
      return undefined
    }
    const { sizeInBytes } = large
    const inLarge = yield* searchBatchInChunks(large, search)
    if (inLarge !== undefined) return inLarge
    if (segment.closed) return SEGMENT_REMOVED
    position += sizeInBytes
  }
  return undefined
}

function searchBatch(
  batch: BatchView,
  bytes: RecordBytes,
  search: Search,
): TimestampOffset | undefined {
  if (!ArrayBuffer.isView(bytes)) throw unreadable(batch, search, bytes.reason)
  const cursor = new RecordCursor().at(bytes, 0, bytes.length, batch.recordCount)
  return firstAccepted(batch, cursor, search.accept)
}

/** Searches a large batch in chunks. Its buffer must not be reused between the steps. */
function* searchBatchInChunks(
  batch: BatchView,
  search: Search,
): Generator<void, TimestampOffset | undefined> {
  const { maxDecompressedBytes: maxBytes } = search.decompression
  const cursor = new RecordCursor()
  let found: TimestampOffset | undefined
  const fault = yield* streamRecords(batch, cursor, { maxBytes }, () => {
    found = firstAccepted(batch, cursor, search.accept)
    return found === undefined
  })
  if (fault !== undefined) throw unreadable(batch, search, fault)
  return found
}

function firstAccepted(
  batch: BatchView,
  cursor: RecordCursor,
  accept: Accept,
): TimestampOffset | undefined {
  while (cursor.next()) {
    const offset = batch.baseOffset + cursor.offsetDelta
    const timestamp = timestampOf(batch, cursor)
    if (accept(timestamp, offset, cursor.timestampDelta)) {
      return { offset, timestamp, leaderEpoch: batch.partitionLeaderEpoch }
    }
  }
  return undefined
}

function unreadable({ baseOffset }: BatchView, { directory }: Search, reason: string): LogFailure {
  const cause = `the batch at offset ${baseOffset} cannot be read: ${reason}`
  return new LogFailure(directory, 'read', cause)
}

/** Reads the whole log for its largest timestamp, because the indexes stop at 2^53. */
function* scanForLargest(log: Log, decompression: Decompression): Generator<void, Found> {
  let best = { timestamp: -1n, offset: -1, delta: 0 }
  const visit = ({ buffer, start, baseOffset: offset }: BatchView): void => {
    const timestamp = bigInt64At(buffer, start + MAX_TIMESTAMP_AT)
    const delta = Number(timestamp - bigInt64At(buffer, start + BASE_TIMESTAMP_AT))
    if (timestamp > best.timestamp) best = { timestamp, offset, delta }
  }
  const end = log.writtenEndOffset
  for (let next = 0; next < Math.min(end, log.writtenEndOffset);) {
    next = log.forEachBatch(next, visit, STEP_BYTES)
    yield
    if (log.state === 'closed') return undefined
  }
  const segment = log.segments().at(log.segments().floor(best.offset))!
  return yield* firstIn(segment, segment.positionOf(best.offset), {
    directory: log.directory,
    decompression,
    wants: (batch) => batch.baseOffset >= best.offset,
    accept: (_timestamp, _offset, delta) => delta >= best.delta,
  })
}
