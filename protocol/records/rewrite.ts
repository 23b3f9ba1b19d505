// Rewrites the records of a batch, to change the codec, filter records or close offset gaps.
// It works in chunks, which limits how much decompressed data is in memory at a time. The caller
// decides which records to keep.
import {
  ATTRIBUTES_AT,
  BASE_TIMESTAMP_AT,
  BatchView,
  CRC_AT,
  LAST_OFFSET_DELTA_AT,
  LENGTH_AT,
  LOG_OVERHEAD,
  MAX_TIMESTAMP_AT,
  RECORD_BATCH_OVERHEAD,
  RECORD_COUNT_AT,
} from './batch.ts'
import { CHUNK_BYTES, type ChunkEncoder, createChunkEncoder } from './compression/chunk-encoder.ts'
import type { Codecs } from './compression/codecs.ts'
import type { CodecFault } from './compression/decoding.ts'
import { putInt16, putInt32, putInt64 } from './int.ts'
import { RecordCursor, addTimestamp } from './record.ts'
import { streamRecords } from './record-stream.ts'
import { putVarint, putVarlong, sizeOfVarint, sizeOfVarlong, skipVarint } from './varint.ts'

export interface RecordRewrite {
  readonly codec: number
  readonly level?: number | undefined
  /** If given, compresses records that fit in one chunk, which saves the framing of chunks. */
  readonly codecs?: Codecs
  readonly maxBytes: number
  /** The new base timestamp. Default: the timestamp of the first record that is kept. */
  readonly baseTimestamp?: number | undefined
  /** If true, the kept records get consecutive offsets. */
  readonly isDense: boolean
  /** Returns true to keep the cursor's current record. */
  keeps(cursor: RecordCursor, timestamp: number): boolean
}

export interface RewrittenRecords {
  readonly records: Uint8Array
  readonly count: number
  readonly baseTimestamp: number
}

/**
 * Rewrites the records in steps. Returns the compressed result, or an error string if the batch
 * cannot be read.
 */
export function* rewriteRecords(
  batch: BatchView,
  rewrite: RecordRewrite,
): Generator<void, RewrittenRecords | string> {
  const cursor = new RecordCursor()
  const chunker = new RecordChunker(rewrite)
  let baseTimestamp = rewrite.baseTimestamp
  let count = 0
  const steps = streamRecords(
    batch,
    cursor,
    { maxBytes: rewrite.maxBytes, hasValues: true },
    () => {
      while (cursor.next()) {
        const timestamp = timestampOf(batch, cursor)
        if (!rewrite.keeps(cursor, timestamp)) continue
        baseTimestamp ??= timestamp
        const offsetDelta = rewrite.isDense ? count : cursor.offsetDelta
        chunker.add(cursor, timestamp - baseTimestamp, offsetDelta)
        count++
      }
      return true
    },
  )
  let fault: CodecFault | undefined
  try {
    for (;;) {
      const step = steps.next()
      yield* chunker.encode()
      if (step.done === true) {
        fault = step.value
        break
      }
      yield
    }
  } finally {
    // Closes the decoder if the caller stops early.
    steps.return(undefined)
  }
  if (fault !== undefined || cursor.fault !== undefined) return fault ?? cursor.fault!
  return { records: chunker.end(), count, baseTimestamp: baseTimestamp ?? -1 }
}

/** Returns the timestamp of the cursor's current record. */
export function timestampOf(batch: BatchView, { timestampDelta }: RecordCursor): number {
  return batch.isLogAppendTime
    ? batch.maxTimestamp
    : addTimestamp(batch.baseTimestamp, timestampDelta)
}

export interface HeaderChange {
  readonly attributes: number
  readonly baseTimestamp: number
  /** The new max timestamp, or undefined to keep the existing one. */
  readonly maxTimestamp: number | undefined
  readonly count: number
  readonly lastOffsetDelta: number
}

/** Builds a batch from `records` and a copy of the header of `batch`, with `change` applied. */
export function batchWith(batch: BatchView, records: Uint8Array, change: HeaderChange): Buffer {
  const to = Buffer.allocUnsafe(RECORD_BATCH_OVERHEAD + records.length)
  to.set(batch.buffer.subarray(batch.start, batch.start + RECORD_BATCH_OVERHEAD))
  to.set(records, RECORD_BATCH_OVERHEAD)
  putInt32(to, LENGTH_AT, to.length - LOG_OVERHEAD)
  putInt16(to, ATTRIBUTES_AT, change.attributes)
  putInt32(to, LAST_OFFSET_DELTA_AT, change.lastOffsetDelta)
  putInt64(to, BASE_TIMESTAMP_AT, change.baseTimestamp)
  if (change.maxTimestamp !== undefined) putInt64(to, MAX_TIMESTAMP_AT, change.maxTimestamp)
  putInt32(to, RECORD_COUNT_AT, change.count)
  putInt32(to, CRC_AT, new BatchView(to).computeCrc())
  return to
}

/** Buffers rewritten records until there are enough to compress a chunk. */
class RecordChunker {
  readonly #rewrite: RecordRewrite
  #encoder: ChunkEncoder | undefined
  #waiting = Buffer.allocUnsafe(1024)
  #end = 0

  constructor(rewrite: RecordRewrite) {
    this.#rewrite = rewrite
  }

  /**
   * Appends the cursor's current record with new deltas. Its key, value and headers are copied
   * unchanged.
   */
  add(cursor: RecordCursor, timestampDelta: number, offsetDelta: number): void {
    const { bytes, start, sizeInBytes } = cursor
    const attributes = skipVarint(bytes, start)
    const rest = skipVarint(bytes, skipVarint(bytes, attributes + 1))
    const end = start + sizeInBytes
    const deltas = sizeOfVarlong(timestampDelta) + sizeOfVarint(offsetDelta)
    const size = 1 + deltas + end - rest
    this.#reserve(sizeOfVarint(size) + size)
    const to = this.#waiting
    let at = putVarint(to, this.#end, size)
    to[at++] = 0
    at = putVarlong(to, at, timestampDelta)
    at = putVarint(to, at, offsetDelta)
    to.set(bytes.subarray(rest, end), at)
    this.#end = at + end - rest
  }

  /** Compresses one full chunk per step. */
  *encode(): Generator<void, void> {
    let at = 0
    for (; this.#end - at >= CHUNK_BYTES; at += CHUNK_BYTES) {
      if (at > 0) yield
      this.#encoder ??= createChunkEncoder(this.#rewrite.codec, this.#rewrite.level)
      this.#encoder.add(this.#waiting.subarray(at, at + CHUNK_BYTES))
    }
    if (at === 0) return
    this.#waiting.copyWithin(0, at, this.#end)
    this.#end -= at
  }

  end(): Uint8Array {
    const { codec, level, codecs } = this.#rewrite
    const rest = this.#waiting.subarray(0, this.#end)
    if (this.#encoder === undefined && codecs) return codecs.compress(codec, rest, level)
    this.#encoder ??= createChunkEncoder(codec, level)
    if (rest.length > 0) this.#encoder.add(rest)
    return this.#encoder.end()
  }

  #reserve(size: number): void {
    const needed = this.#end + size
    if (needed <= this.#waiting.length) return
    const larger = Buffer.allocUnsafe(2 * needed)
    larger.set(this.#waiting.subarray(0, this.#end))
    this.#waiting = larger
  }
}
