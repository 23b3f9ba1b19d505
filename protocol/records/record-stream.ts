// Streams through the records of a batch one block at a time. Consumed output is
// dropped, so memory holds little more than the codec's window. A large record is buffered in full
// only if the caller needs values.
import { type BatchView, RECORD_BATCH_OVERHEAD } from './batch.ts'
import { StreamingDecoder } from './compression/codecs.ts'
import type { CodecFault } from './compression/decoding.ts'
import { LongRecord } from './long-record.ts'
import type { RecordCursor } from './record.ts'

/** If values are not needed, records larger than this are streamed instead of buffered. */
const MAX_BUFFERED_RECORD_BYTES = 1024 * 1024

export interface StreamOptions {
  readonly maxBytes: number
  /**
   * Set if the caller needs values. Every record is then buffered in full, regardless of its size.
   */
  readonly hasValues?: boolean
}

/**
 * Decompresses one block per step. After each block it calls `onRecords`, which should read the
 * available records with `cursor.next()` and can return false to stop early. Returns a
 * decompression error, if any. Invalid records are reported in `cursor.fault`.
 */
export function* streamRecords(
  batch: BatchView,
  cursor: RecordCursor,
  { maxBytes, hasValues = false }: StreamOptions,
  onRecords: (decoder: StreamingDecoder) => boolean,
): Generator<void, CodecFault | undefined> {
  const maxBuffered = hasValues ? Infinity : MAX_BUFFERED_RECORD_BYTES
  const compressed = batch.buffer.subarray(batch.start + RECORD_BATCH_OVERHEAD, batch.end)
  const decoder = new StreamingDecoder(batch.codec, compressed, maxBytes)
  try {
    let long: LongRecord | undefined
    let used = 0
    cursor.at(decoder.bytes, 0, 0, batch.recordCount)
    for (let moved = 0; (moved = decoder.next(used)) >= 0;) {
      used -= moved
      const { bytes, end } = decoder
      while (cursor.fault === undefined) {
        if (long !== undefined) {
          used = long.read(bytes, used, end)
          cursor.fault = long.fault
          if (!long.isDone) break
          cursor.take(long)
          long = undefined
        }
        cursor.resume(bytes, used, end, true)
        if (!onRecords(decoder)) return undefined
        used = cursor.position
        if ((cursor.nextSize() ?? 0) <= maxBuffered) break
        long = new LongRecord()
      }
      if (cursor.fault !== undefined) return undefined
      yield
    }
    if (decoder.fault !== undefined) return decoder.fault
    // Any remaining bytes are an incomplete record. Let the cursor report the error.
    if (long !== undefined)
      cursor.fault = 'The declared size of a record exceeds the bytes left in its batch.'
    cursor.resume(decoder.bytes, used, decoder.end, false)
    onRecords(decoder)
    return undefined
  } finally {
    decoder.close()
  }
}
