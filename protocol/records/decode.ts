// Decodes whole batches to plain objects, for example for the client, the command line and
// coordinators that replay their logs. Produce validates records in place instead (record.ts).
import {
  BatchView,
  type BatchFault,
  NO_SEQUENCE,
  RECORD_BATCH_OVERHEAD,
  addSequence,
  checkBatch,
} from './batch.ts'
import { asBuffer } from './binary.ts'
import type { Codecs } from './compression/codecs.ts'
import { RecordCursor, addTimestamp } from './record.ts'

export interface RecordHeader {
  readonly key: string
  readonly value: Uint8Array | null
}

export interface DecodedRecord {
  readonly offset: number
  /**
   * The timestamp in milliseconds: the producer's time, or the append time for topics with
   * LogAppendTime.
   */
  readonly timestamp: number
  /** Sequence number, or -1 without a producer id. */
  readonly sequence: number
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly RecordHeader[]
}

/** Decompressed records of a batch, or the reason why they cannot be read. */
export type RecordBytes = Uint8Array | BatchFault

/**
 * Returns the uncompressed record bytes of a validated batch. The result is a view of the batch, or
 * of the buffer in `codecs`, which the next call overwrites.
 */
export function recordBytes(
  batch: BatchView,
  codecs: Codecs,
  maxBytes: number,
  maxBlocks?: number,
): RecordBytes {
  const compressed = batch.buffer.subarray(batch.start + RECORD_BATCH_OVERHEAD, batch.end)
  const bytes = codecs.decompress(batch.codec, compressed, maxBytes, maxBlocks)
  return typeof bytes === 'string' ? { error: bytes, reason: CODEC_REASONS[bytes] } : bytes
}

/**
 * Like `recordBytes`, but returns undefined if the records are too large to decompress without a
 * pause. The caller then reads them with `streamRecords`.
 */
export function smallRecordBytes(
  batch: BatchView,
  codecs: Codecs,
  maxBytes: number,
): RecordBytes | undefined {
  const budget = batch.codec === GZIP ? MAX_SMALL_GZIP_BYTES : MAX_SMALL_BYTES
  if (maxBytes <= budget) return recordBytes(batch, codecs, maxBytes)
  const bytes = recordBytes(batch, codecs, budget, MAX_SMALL_BLOCKS)
  const isTooLarge = !ArrayBuffer.isView(bytes) && bytes.error === 'MESSAGE_TOO_LARGE'
  return isTooLarge ? undefined : bytes
}

const GZIP = 1
/** Decoding a block takes time even if the block is empty. */
const MAX_SMALL_BLOCKS = 1024
const MAX_SMALL_BYTES = 1024 * 1024
/** gzip is much faster in one call than in steps. */
const MAX_SMALL_GZIP_BYTES = 4 * MAX_SMALL_BYTES

const CODEC_REASONS = {
  MESSAGE_TOO_LARGE: 'The record batch exceeds the size limit after decompression.',
  CORRUPT_MESSAGE: 'The compressed records of the batch are corrupt.',
  UNSUPPORTED_COMPRESSION_TYPE: 'The batch uses an unknown compression type.',
  UNKNOWN_SERVER_ERROR: 'There is not enough memory to decompress the batch.',
} as const

/**
 * Checks and decodes the batch at `start`. Keys, values and headers are views of `bytes` if the
 * batch is uncompressed, else copies. `maxBytes` limits the decompressed size.
 */
export function decodeRecords(
  bytes: Uint8Array,
  codecs: Codecs,
  maxBytes: number,
  start = 0,
): DecodedRecord[] | BatchFault {
  const broken = checkBatch(bytes, start, bytes.length)
  if (broken !== undefined) return broken
  const batch = new BatchView(bytes, start)
  let inner = recordBytes(batch, codecs, maxBytes)
  if (!ArrayBuffer.isView(inner)) return inner
  if (batch.codec !== 0) inner = Buffer.from(inner)
  const records: DecodedRecord[] = []
  const cursor = new RecordCursor().at(inner, 0, inner.length, batch.recordCount)
  while (cursor.next()) records.push(decodeRecord(batch, cursor))
  return cursor.fault === undefined ? records : { error: 'INVALID_RECORD', reason: cursor.fault }
}

/** Decodes the current record of `cursor`, which belongs to `batch`. */
export function decodeRecord(batch: BatchView, cursor: RecordCursor): DecodedRecord {
  const sequence = batch.baseSequence
  return {
    offset: batch.baseOffset + cursor.offsetDelta,
    timestamp: batch.isLogAppendTime
      ? batch.maxTimestamp
      : addTimestamp(batch.baseTimestamp, cursor.timestampDelta),
    sequence: sequence < 0 ? NO_SEQUENCE : addSequence(sequence, cursor.offsetDelta),
    key: slice(cursor.bytes, cursor.keyStart, cursor.keyLength),
    value: slice(cursor.bytes, cursor.valueStart, cursor.valueLength),
    headers: decodeHeaders(cursor),
  }
}

type HeaderFields = Readonly<Pick<RecordCursor, 'bytes' | 'headersStart' | 'headerCount'>>

/** Decodes the headers of the current record. The cursor has already checked their bounds. */
export function decodeHeaders(cursor: HeaderFields): RecordHeader[] {
  return cursor.headerCount === 0 ? [] : readHeaders(cursor)
}

function readHeaders(cursor: HeaderFields): RecordHeader[] {
  const headers: RecordHeader[] = []
  const { bytes } = cursor
  const buffer = asBuffer(bytes)
  let at = cursor.headersStart
  function length(): number {
    let value = 0
    for (let shift = 0; ; shift += 7) {
      const byte = bytes[at++]!
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return (value >>> 1) ^ -(value & 1)
    }
  }
  for (let i = 0; i < cursor.headerCount; i++) {
    const keyLength = length()
    const key = buffer.toString('utf8', at, at + keyLength)
    at += keyLength
    const valueLength = length()
    headers.push({ key, value: slice(bytes, at, valueLength) })
    at += Math.max(0, valueLength)
  }
  return headers
}

/** Returns a view of a key or value, or null if its length is negative. */
export function slice(bytes: Uint8Array, start: number, length: number): Uint8Array | null {
  return length < 0 ? null : bytes.subarray(start, start + length)
}

/** Like `slice`, for many views of the same bytes. */
export type Slicer = (start: number, length: number) => Uint8Array | null

type ViewConstructor = new (buffer: ArrayBufferLike, start: number, length: number) => Uint8Array

/**
 * Node's `subarray` looks up the underlying memory and validates its arguments in every call. This
 * looks it up once, and calls the constructor that `subarray` uses. Runtimes that have no such
 * separate constructor use `subarray`.
 */
export function slicerOf(bytes: Uint8Array): Slicer {
  const { buffer, byteOffset, constructor } = bytes
  const View = (constructor as { [Symbol.species]?: ViewConstructor | null })[Symbol.species]
  if (!View || View === constructor) return (start, length) => slice(bytes, start, length)
  return (start, length) => (length < 0 ? null : new View(buffer, byteOffset + start, length))
}
