// Builds record batches for simulated clients, and decodes the batches of a log or a Fetch
// response.
import { BatchView, nextBatch } from '../../../protocol/records/batch.ts'
import { buildBatch, type BatchFields } from '../../../protocol/records/builder.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { type DecodedRecord, decodeRecords } from '../../../protocol/records/decode.ts'

/** The wall-clock time at which a virtual clock starts. */
export const START_TIME = 1_700_000_000_000

export const codecs = new Codecs()
const MAX_DECOMPRESSED = 1 << 24

/**
 * Builds a batch of records that have these values, no keys and timestamps one millisecond apart.
 */
export function batchOf(values: readonly string[], fields: BatchFields = {}): Buffer {
  const records = values.map((value, i) => ({
    timestamp: START_TIME + i,
    key: null,
    value: Buffer.from(value),
  }))
  return buildBatch(records, fields, codecs)
}

/** Returns the complete batches at the start of `bytes`. */
export function batchesIn(bytes: Uint8Array | null): BatchView[] {
  const all = bytes ?? new Uint8Array(0)
  const batches: BatchView[] = []
  let at = 0
  for (;;) {
    const size = nextBatch(all, at, all.length)
    if (size === 0) return batches
    batches.push(new BatchView(all).at(all, at))
    at += size
  }
}

export function recordsIn(bytes: Uint8Array | null): DecodedRecord[] {
  return batchesIn(bytes).flatMap((batch) => {
    const batchBytes = batch.buffer.subarray(batch.start, batch.end)
    const records = decodeRecords(batchBytes, codecs, MAX_DECOMPRESSED)
    if (!Array.isArray(records)) throw new Error(`failed to decode a batch: ${records.error}`)
    return records
  })
}

export function valuesIn(bytes: Uint8Array | null): string[] {
  return recordsIn(bytes).map(({ value }) => String(value))
}
