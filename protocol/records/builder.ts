// Builds v2 record batches, with the same bytes as Apache Kafka's MemoryRecordsBuilder. Its users
// include the client, the writers of internal topics and recompression. The broker normally stores
// a produced batch without rebuilding it.
import { assert } from '../../base/assert.ts'
import {
  BatchView,
  CONTROL_BIT,
  CRC_AT,
  DELETE_HORIZON_BIT,
  LAST_OFFSET_DELTA_AT,
  ATTRIBUTES_AT,
  BASE_SEQUENCE_AT,
  BASE_TIMESTAMP_AT,
  LEADER_EPOCH_AT,
  LENGTH_AT,
  LOG_APPEND_TIME_BIT,
  LOG_OVERHEAD,
  MAGIC_AT,
  MAGIC_V2,
  MAX_TIMESTAMP_AT,
  NO_PARTITION_LEADER_EPOCH,
  NO_PRODUCER_EPOCH,
  NO_PRODUCER_ID,
  NO_SEQUENCE,
  NO_TIMESTAMP,
  PRODUCER_EPOCH_AT,
  PRODUCER_ID_AT,
  RECORD_BATCH_OVERHEAD,
  RECORD_COUNT_AT,
  TRANSACTIONAL_BIT,
} from './batch.ts'
import { type Binary, putBinary } from './binary.ts'
import type { Codecs } from './compression/codecs.ts'
import type { RecordHeader } from './decode.ts'
import { putInt16, putInt32, putInt64 } from './int.ts'
import { RecordCursor } from './record.ts'
import { putVarint, putVarlong, sizeOfVarint, sizeOfVarlong } from './varint.ts'

export interface NewRecord {
  /** The timestamp in milliseconds, or -1 for none. */
  readonly timestamp: number
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers?: readonly RecordHeader[]
  /**
   * The record's offset minus the base offset. It must increase within a batch. Default: the
   * record's index.
   */
  readonly offsetDelta?: number
}

/** A NewRecord whose key and value may also be binary strings. */
export interface BinaryRecord extends Omit<NewRecord, 'key' | 'value'> {
  readonly key: Binary | null
  readonly value: Binary | null
}

export interface BatchFields {
  readonly baseOffset?: number
  readonly partitionLeaderEpoch?: number
  /** The compression codec: 0 none (default), 1 gzip, 2 snappy, 3 lz4, 4 zstd. */
  readonly codec?: number
  /** The compression level, in the codec's own range. Default: the codec's default level. */
  readonly level?: number | undefined
  readonly producerId?: number
  readonly producerEpoch?: number
  readonly baseSequence?: number
  readonly transactional?: boolean
  readonly control?: boolean
  /** Time of the append in milliseconds. It replaces the timestamps of all records. */
  readonly logAppendTime?: number
  /** Time in milliseconds after which compaction may remove tombstones and markers of the batch. */
  readonly deleteHorizon?: number
  /** Last offset minus base offset, if compaction removed the last records. */
  readonly lastOffsetDelta?: number
  /** The max timestamp in milliseconds. Needed only for a batch without records. */
  readonly maxTimestamp?: number
}

/** The maximum size of a record's length, attributes and deltas. */
const MAX_PREFIX_BYTES = 21
const NO_HEADERS: readonly RecordHeader[] = []

/** Builds a batch in a new buffer. Compressed batches need `codecs`. */
export function buildBatch(
  records: readonly NewRecord[],
  fields: BatchFields = {},
  codecs?: Codecs,
): Buffer {
  let capacity = RECORD_BATCH_OVERHEAD
  for (const record of records) capacity += maxSizeOf(record)
  const builder = new BatchBuilder(capacity, fields.deleteHorizon)
  for (const record of records) builder.append(record)
  return builder.build(fields, codecs)
}

/** Returns an upper bound for the size of a record in a batch. */
export function maxSizeOf(record: BinaryRecord): number {
  return MAX_PREFIX_BYTES + sizeOfContent(record)
}

/** Encodes records one at a time, directly at their final position in an uncompressed batch. */
export class BatchBuilder {
  #bytes: Buffer
  #size = RECORD_BATCH_OVERHEAD
  #count = 0
  #baseTimestamp: number | undefined
  #maxTimestamp = NO_TIMESTAMP
  #lastOffsetDelta = 0

  /**
   * `capacity` is the initial size of the buffer, which grows as needed. The base timestamp
   * defaults to the timestamp of the first record.
   */
  constructor(capacity: number, baseTimestamp?: number) {
    this.#bytes = Buffer.allocUnsafe(Math.max(capacity, RECORD_BATCH_OVERHEAD))
    this.#baseTimestamp = baseTimestamp
  }

  get maxTimestamp(): number {
    return this.#maxTimestamp
  }

  get count(): number {
    return this.#count
  }

  /** The size of the batch before compression, including its header. */
  get size(): number {
    return this.#size
  }

  /** Copies a record into the batch. */
  append(record: BinaryRecord): void {
    const { timestamp, offsetDelta = this.#count, headers = NO_HEADERS } = record
    let at = this.#addRecord(timestamp, offsetDelta, sizeOfContent(record))
    const to = this.#bytes
    at = putBytes(to, at, record.key)
    at = putBytes(to, at, record.value)
    at = putVarint(to, at, headers.length)
    for (const header of headers) {
      at = putVarint(to, at, Buffer.byteLength(header.key))
      at += to.write(header.key, at)
      at = putBytes(to, at, header.value)
    }
    assert(at === this.#size, 'an encoded record does not match its computed size')
  }

  /** Copies all records of another builder. They get the next offsets of this batch. */
  appendAll(other: BatchBuilder): void {
    for (const cursor = other.cursor(); cursor.next();) {
      const start = cursor.keyStart - sizeOfVarint(cursor.keyLength)
      const content = cursor.bytes.subarray(start, cursor.position)
      const at = this.#addRecord(other.timestampAt(cursor), this.#count, content.length)
      this.#bytes.set(content, at)
    }
  }

  /** Returns a cursor over the records that have been appended. */
  cursor(): RecordCursor {
    return new RecordCursor().at(this.#bytes, RECORD_BATCH_OVERHEAD, this.#size, this.#count)
  }

  /**
   * Returns the timestamp of the cursor's current record. The cursor must come from this builder's
   * `cursor()` method.
   */
  timestampAt(cursor: RecordCursor): number {
    return this.#baseTimestamp! + cursor.timestampDelta
  }

  /**
   * Returns the batch. An uncompressed batch shares the builder's buffer, so a second call
   * overwrites its header. Compressed batches need `codecs`.
   */
  build(fields: BatchFields, codecs?: Codecs): Buffer {
    let batch = this.#bytes.subarray(0, this.#size)
    const codec = fields.codec ?? 0
    if (codec !== 0) {
      assert(codecs !== undefined, 'a compressed batch needs codecs')
      const compressed = codecs.compress(codec, batch.subarray(RECORD_BATCH_OVERHEAD), fields.level)
      batch = Buffer.allocUnsafe(RECORD_BATCH_OVERHEAD + compressed.length)
      batch.set(compressed, RECORD_BATCH_OVERHEAD)
    }
    this.#putHeader(batch, fields)
    return batch
  }

  /**
   * Writes the fields of a record that precede its key, and reserves `contentSize` bytes for the
   * rest. Returns the position of the reserved bytes.
   */
  #addRecord(timestamp: number, offsetDelta: number, contentSize: number): number {
    const timestampDelta = timestamp - (this.#baseTimestamp ?? timestamp)
    const bodySize = 1 + sizeOfVarlong(timestampDelta) + sizeOfVarint(offsetDelta) + contentSize
    const end = this.#size + sizeOfVarint(bodySize) + bodySize
    if (end > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(end, 2 * this.#bytes.length))
      this.#bytes.copy(larger, 0, 0, this.#size)
      this.#bytes = larger
    }
    const to = this.#bytes
    let at = putVarint(to, this.#size, bodySize)
    to[at++] = 0
    at = putVarint(to, putVarlong(to, at, timestampDelta), offsetDelta)
    this.#size = end
    this.#count++
    this.#baseTimestamp ??= timestamp
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
    this.#lastOffsetDelta = offsetDelta
    return at
  }

  #putHeader(batch: Buffer, fields: BatchFields): void {
    let attributes = fields.codec ?? 0
    if (fields.logAppendTime !== undefined) attributes |= LOG_APPEND_TIME_BIT
    if (fields.transactional === true) attributes |= TRANSACTIONAL_BIT
    if (fields.control === true) attributes |= CONTROL_BIT
    if (fields.deleteHorizon !== undefined) attributes |= DELETE_HORIZON_BIT
    const maxTimestamp = Math.max(fields.maxTimestamp ?? NO_TIMESTAMP, this.#maxTimestamp)
    putInt64(batch, 0, fields.baseOffset ?? 0)
    putInt32(batch, LENGTH_AT, batch.length - LOG_OVERHEAD)
    putInt32(batch, LEADER_EPOCH_AT, fields.partitionLeaderEpoch ?? NO_PARTITION_LEADER_EPOCH)
    batch[MAGIC_AT] = MAGIC_V2
    putInt16(batch, ATTRIBUTES_AT, attributes)
    putInt32(batch, LAST_OFFSET_DELTA_AT, fields.lastOffsetDelta ?? this.#lastOffsetDelta)
    putInt64(batch, BASE_TIMESTAMP_AT, this.#baseTimestamp ?? NO_TIMESTAMP)
    putInt64(batch, MAX_TIMESTAMP_AT, fields.logAppendTime ?? maxTimestamp)
    putInt64(batch, PRODUCER_ID_AT, fields.producerId ?? NO_PRODUCER_ID)
    putInt16(batch, PRODUCER_EPOCH_AT, fields.producerEpoch ?? NO_PRODUCER_EPOCH)
    putInt32(batch, BASE_SEQUENCE_AT, fields.baseSequence ?? NO_SEQUENCE)
    putInt32(batch, RECORD_COUNT_AT, this.#count)
    putInt32(batch, CRC_AT, new BatchView(batch).computeCrc())
  }
}

/** Returns the encoded size of a record's key, value and headers. */
function sizeOfContent({ key, value, headers = NO_HEADERS }: BinaryRecord): number {
  let size = sizeOfBytes(key) + sizeOfBytes(value) + sizeOfVarint(headers.length)
  for (const header of headers) {
    const keyLength = Buffer.byteLength(header.key)
    size += sizeOfVarint(keyLength) + keyLength + sizeOfBytes(header.value)
  }
  return size
}

function sizeOfBytes(bytes: Binary | null): number {
  return bytes === null ? 1 : sizeOfVarint(bytes.length) + bytes.length
}

function putBytes(to: Buffer, at: number, bytes: Binary | null): number {
  if (bytes === null) return putVarint(to, at, -1)
  return putBinary(to, putVarint(to, at, bytes.length), bytes)
}
