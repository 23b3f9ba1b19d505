// Keeps Produce requests small enough for brokers, which close the connection without an error code
// when a request exceeds socket.request.max.bytes.
//
// A request has at most 1 MiB, or one larger batch. After ten such closes in a row, a record above
// 512 KiB fails with MESSAGE_TOO_LARGE. Other batches are retried with a warning.
import type { RecordParts } from '../../../protocol/wire/part.ts'

/** The default of max.request.size. */
const MAX_REQUEST_BYTES = 1024 * 1024
/** The space reserved for the request header, with its client id and transactional id. */
const HEADER_BYTES = 1024
/** An upper bound for the fields around one batch, without the topic's name. */
const PARTITION_BYTES = 32
/** A smaller batch is cheaper to copy into the request than to write as a separate buffer. */
const MIN_UNCOPIED_BYTES = 16 * 1024

/** Returns the `records` of a partition in a request. The batch must not change afterwards. */
export function recordsField(batch: Uint8Array): Uint8Array | RecordParts {
  if (batch.length < MIN_UNCOPIED_BYTES) return batch
  return { kind: 'parts', byteLength: batch.length, parts: [batch] }
}

/** Splits `batches` into requests of at most `maxBytes`. A larger batch gets its own request. */
export function splitIntoRequests<Batch>(
  batches: Iterable<Batch>,
  sizeOf: (batch: Batch) => number,
  maxBytes = MAX_REQUEST_BYTES,
): Batch[][] {
  const requests: Batch[][] = []
  let room = -Infinity
  for (const batch of batches) {
    const bytes = sizeOf(batch) + PARTITION_BYTES
    if (bytes > room) {
      requests.push([])
      room = maxBytes - HEADER_BYTES
    }
    requests.at(-1)!.push(batch)
    room -= bytes
  }
  return requests
}
