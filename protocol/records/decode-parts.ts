// Decodes the batches of a log or a Fetch response into record objects. A small batch is decoded at
// once. A large compressed batch is decoded in parts, so that it is never fully decompressed in
// memory.
import { type BatchFault, BatchView, checkBatch, nextBatch } from './batch.ts'
import type { Codecs } from './compression/codecs.ts'
import { type DecodedRecord, decodeRecord, decodeRecords } from './decode.ts'
import { RecordCursor } from './record.ts'
import { canDecompressAtOnce, streamRecords } from './record-stream.ts'

/** The approximate decompressed size of one part of a large batch. */
const PART_BYTES = 1024 * 1024

export interface DecodedPart {
  readonly records: readonly DecodedRecord[]
  /** A reused view, valid only until the generator is resumed. */
  readonly batch: BatchView
  /**
   * True if more records of the same batch follow. The caller should let other work run before it
   * continues.
   */
  readonly hasMore: boolean
}

/**
 * Yields the records of every complete batch in `bytes`. A control batch is yielded without
 * records. Returns an error if a batch cannot be read.
 */
export function* decodeParts(
  bytes: Uint8Array,
  codecs: Codecs,
  maxBytes: number,
): Generator<DecodedPart, BatchFault | undefined> {
  const batch = new BatchView(bytes)
  let at = 0
  for (let size = nextBatch(bytes, 0, bytes.length); size > 0;) {
    batch.at(bytes, at)
    if (batch.isControl) yield { records: [], batch, hasMore: false }
    else if (canDecompressAtOnce(batch)) {
      const records = decodeRecords(bytes, codecs, maxBytes, at)
      if ('error' in records) return records
      yield { records, batch, hasMore: false }
    } else {
      const fault = yield* decodeLarge(batch, maxBytes)
      if (fault !== undefined) return fault
    }
    at += size
    size = nextBatch(bytes, at, bytes.length)
  }
  return undefined
}

function* decodeLarge(
  batch: BatchView,
  maxBytes: number,
): Generator<DecodedPart, BatchFault | undefined> {
  const damage = checkBatch(batch.buffer, batch.start, batch.end)
  if (damage !== undefined) return damage
  const cursor = new RecordCursor()
  let records: DecodedRecord[] = []
  let size = 0
  const steps = streamRecords(batch, cursor, { maxBytes, hasValues: true }, () => {
    while (cursor.next()) {
      records.push(copied(decodeRecord(batch, cursor)))
      size += cursor.sizeInBytes
    }
    return true
  })
  for (;;) {
    const step = steps.next()
    if (step.done === true) {
      const { value: fault } = step
      if (fault !== undefined)
        return { error: fault, reason: 'The records of the batch cannot be decompressed.' }
      if (cursor.fault !== undefined) return { error: 'INVALID_RECORD', reason: cursor.fault }
      yield { records, batch, hasMore: false }
      return undefined
    }
    if (size < PART_BYTES) continue
    yield { records, batch, hasMore: true }
    records = []
    size = 0
  }
}

/** Copies a record, because the streaming decoder overwrites its buffer. */
function copied({ key, value, headers, ...rest }: DecodedRecord): DecodedRecord {
  return {
    ...rest,
    key: copyOf(key),
    value: copyOf(value),
    headers: headers.map((header) => ({ key: header.key, value: copyOf(header.value) })),
  }
}

function copyOf(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : Buffer.from(bytes)
}
