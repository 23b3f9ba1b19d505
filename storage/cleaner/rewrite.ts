// Rewrites batches for compaction, either with some of their records or as a bare header. Records
// are copied byte for byte, except for their timestamp deltas. Offsets, producer, epoch and
// timestamp type are preserved. The result matches what Apache Kafka's cleaner writes for the same
// records.
import {
  ATTRIBUTES_AT,
  BASE_TIMESTAMP_AT,
  BatchView,
  CODEC_MASK,
  CRC_AT,
  DELETE_HORIZON_BIT,
  LENGTH_AT,
  LOG_OVERHEAD,
  MAX_TIMESTAMP_AT,
  NO_TIMESTAMP,
  RECORD_BATCH_OVERHEAD,
  RECORD_COUNT_AT,
} from '../../protocol/records/batch.ts'
import type { Codecs } from '../../protocol/records/compression/codecs.ts'
import { putInt16, putInt32, putInt64 } from '../../protocol/records/int.ts'
import type { RecordCursor } from '../../protocol/records/record.ts'
import {
  putVarint,
  putVarlong,
  sizeOfVarint,
  sizeOfVarlong,
  skipVarint,
} from '../../protocol/records/varint.ts'

/** Larger buffers are not kept for reuse. */
const MAX_SCRATCH_BYTES = 1024 * 1024

/** Collects the surviving records of one batch. One instance is reused for all batches. */
export class KeptRecords {
  hasTombstone = false
  /** A reusable output buffer, because nearly every batch of a dirty log is rewritten. */
  #scratch = Buffer.allocUnsafe(0)
  #bytes: Uint8Array = new Uint8Array(0)
  #maxTimestamp = NO_TIMESTAMP
  /** For each record: the position after its timestamp delta, its end, and its timestamp. */
  readonly #restStarts: number[] = []
  readonly #ends: number[] = []
  readonly #timestamps: number[] = []

  get count(): number {
    return this.#ends.length
  }

  clear(): void {
    this.hasTombstone = false
    this.#maxTimestamp = NO_TIMESTAMP
    this.#restStarts.length = this.#ends.length = this.#timestamps.length = 0
  }

  /** Adds the cursor's current record. Its bytes must stay valid until the next `clear`. */
  add(cursor: RecordCursor, timestamp: number): void {
    const { bytes, start, sizeInBytes } = cursor
    this.#bytes = bytes
    const attributes = skipVarint(bytes, start)
    this.#restStarts.push(skipVarint(bytes, attributes + 1))
    this.#ends.push(start + sizeInBytes)
    this.#timestamps.push(timestamp)
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
    if (cursor.valueLength < 0) this.hasTombstone = true
  }

  /**
   * Returns the new batch, valid until the next call, or undefined if a timestamp is out of range.
   */
  rewrite(batch: BatchView, horizon: number | undefined, codecs: Codecs): Buffer | undefined {
    const base = horizon ?? this.#timestamps[0] ?? NO_TIMESTAMP
    const size = this.#sizeWith(base)
    if (size === undefined) return undefined
    const front = batch.codec === 0 ? RECORD_BATCH_OVERHEAD : 0
    let to = this.#buffer(front + size)
    this.#write(to, front, base)
    if (batch.codec !== 0) {
      const compressed = codecs.compress(batch.codec, to)
      to = Buffer.allocUnsafe(RECORD_BATCH_OVERHEAD + compressed.length)
      to.set(compressed, RECORD_BATCH_OVERHEAD)
    }
    copyHeader(batch, to)
    putInt16(to, ATTRIBUTES_AT, attributesWith(batch, horizon))
    putInt64(to, BASE_TIMESTAMP_AT, base)
    if (!batch.isLogAppendTime) putInt64(to, MAX_TIMESTAMP_AT, this.#maxTimestamp)
    putInt32(to, RECORD_COUNT_AT, this.count)
    return withCrc(to)
  }

  #buffer(bytes: number): Buffer {
    if (bytes > MAX_SCRATCH_BYTES) return Buffer.allocUnsafe(bytes)
    if (bytes > this.#scratch.length) this.#scratch = Buffer.allocUnsafe(2 * bytes)
    return this.#scratch.subarray(0, bytes)
  }

  #sizeWith(base: number): number | undefined {
    let size = 0
    for (let i = 0; i < this.count; i++) {
      const delta = this.#timestamps[i]! - base
      if (!Number.isSafeInteger(delta)) return undefined
      const body = 1 + sizeOfVarlong(delta) + this.#ends[i]! - this.#restStarts[i]!
      size += sizeOfVarint(body) + body
    }
    return size
  }

  #write(to: Buffer, from: number, base: number): void {
    let at = from
    for (let i = 0; i < this.count; i++) {
      const delta = this.#timestamps[i]! - base
      const rest = this.#restStarts[i]!
      const end = this.#ends[i]!
      at = putVarint(to, at, 1 + sizeOfVarlong(delta) + end - rest)
      to[at++] = 0
      at = putVarlong(to, at, delta)
      to.set(this.#bytes.subarray(rest, end), at)
      at += end - rest
    }
  }
}

export function attributesWith({ attributes }: BatchView, horizon: number | undefined): number {
  return horizon === undefined ? attributes & ~DELETE_HORIZON_BIT : attributes | DELETE_HORIZON_BIT
}

/** Returns the batch without its records. The header keeps its offsets and sequence numbers. */
export function emptyBatch(batch: BatchView): Buffer {
  const to = Buffer.allocUnsafe(RECORD_BATCH_OVERHEAD)
  copyHeader(batch, to)
  putInt16(to, ATTRIBUTES_AT, batch.attributes & ~(CODEC_MASK | DELETE_HORIZON_BIT))
  putInt64(to, BASE_TIMESTAMP_AT, NO_TIMESTAMP)
  putInt32(to, RECORD_COUNT_AT, 0)
  return withCrc(to)
}

function copyHeader(batch: BatchView, to: Buffer): void {
  to.set(batch.buffer.subarray(batch.start, batch.start + RECORD_BATCH_OVERHEAD))
  putInt32(to, LENGTH_AT, to.length - LOG_OVERHEAD)
}

function withCrc(batch: Buffer): Buffer {
  putInt32(batch, CRC_AT, new BatchView(batch).computeCrc())
  return batch
}
