// Validates and decompresses the batches of a log or a Fetch response. A small batch is read at
// once. A large compressed batch is read in parts, so that it is never fully decompressed in
// memory.
import { type BatchFault, BatchView, checkBatch, nextBatch } from './batch.ts'
import type { Codecs } from './compression/codecs.ts'
import { type DecodedRecord, decodeRecord, smallRecordBytes } from './decode.ts'
import { RecordCursor } from './record.ts'
import { streamRecords } from './record-stream.ts'

/** The approximate decompressed size of one part of a large batch. */
const PART_BYTES = 1024 * 1024
const NO_BYTES = new Uint8Array(0)

export interface RecordsPart {
  /**
   * A cursor before the first record of the part. The bytes are not overwritten later. The reader
   * must check `fault` when the cursor ends, because validating first would parse everything twice.
   */
  readonly records: RecordCursor
  /** A reused view, valid only until the generator is resumed. */
  readonly batch: BatchView
  /**
   * True if more records of the same batch follow. The caller should let other work run before it
   * continues.
   */
  readonly hasMore: boolean
}

export interface DecodedPart extends Omit<RecordsPart, 'records'> {
  readonly records: readonly DecodedRecord[]
}

/** Decodes the records of a part to plain objects, up to the first invalid one. */
export function decodePart({ records: cursor, batch, hasMore }: RecordsPart): DecodedPart {
  const records: DecodedRecord[] = []
  while (cursor.next()) records.push(decodeRecord(batch, cursor))
  return { records, batch, hasMore }
}

/**
 * Yields the records of every complete batch in `bytes`. A control batch is yielded without
 * records. Returns an error if a batch cannot be read.
 */
export function* readParts(
  bytes: Uint8Array,
  codecs: Codecs,
  maxBytes: number,
): Generator<RecordsPart, BatchFault | undefined> {
  const batch = new BatchView(bytes)
  let at = 0
  for (let size = nextBatch(bytes, 0, bytes.length); size > 0;) {
    batch.at(bytes, at)
    if (batch.isControl) yield { records: cursorOver(NO_BYTES, 0), batch, hasMore: false }
    else {
      const damage = checkBatch(bytes, at, bytes.length)
      if (damage !== undefined) return damage
      const fault = yield* readBatch(batch, codecs, maxBytes)
      if (fault !== undefined) return fault
    }
    at += size
    size = nextBatch(bytes, at, bytes.length)
  }
  return undefined
}

function* readBatch(
  batch: BatchView,
  codecs: Codecs,
  maxBytes: number,
): Generator<RecordsPart, BatchFault | undefined> {
  const inner = smallRecordBytes(batch, codecs, maxBytes)
  if (inner === undefined) return yield* readLarge(batch, maxBytes)
  if (!ArrayBuffer.isView(inner)) return inner
  // Copy decompressed bytes, because the codecs overwrite their buffer.
  const bytes = batch.codec === 0 ? inner : Buffer.from(inner)
  yield { records: cursorOver(bytes, batch.recordCount), batch, hasMore: false }
  return undefined
}

function* readLarge(
  batch: BatchView,
  maxBytes: number,
): Generator<RecordsPart, BatchFault | undefined> {
  const cursor = new RecordCursor()
  let chunks: Buffer[] = []
  let count = 0
  let size = 0
  const steps = streamRecords(batch, cursor, { maxBytes, hasValues: true }, () => {
    const start = cursor.position
    while (cursor.next()) count++
    // Copy the records, because the streaming decoder overwrites its buffer.
    chunks.push(Buffer.from(cursor.bytes.subarray(start, cursor.position)))
    size += cursor.position - start
    return true
  })
  for (;;) {
    const step = steps.next()
    if (step.done === true) {
      const { value: fault } = step
      if (fault !== undefined)
        return { error: fault, reason: 'The records of the batch cannot be decompressed.' }
      if (cursor.fault !== undefined) return { error: 'INVALID_RECORD', reason: cursor.fault }
      yield { records: cursorOver(Buffer.concat(chunks), count), batch, hasMore: false }
      return undefined
    }
    if (size < PART_BYTES) continue
    yield { records: cursorOver(Buffer.concat(chunks), count), batch, hasMore: true }
    chunks = []
    count = size = 0
  }
}

function cursorOver(bytes: Uint8Array, count: number): RecordCursor {
  return new RecordCursor().at(bytes, 0, bytes.length, count)
}
