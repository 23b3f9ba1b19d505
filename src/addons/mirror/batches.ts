// Splits fetched bytes into record batches that can be appended to a log, and compares a fetched
// batch with a copied one.
import {
  type BatchFault,
  BatchView,
  checkBatch,
  MAGIC_AT,
  MAGIC_V2,
  nextBatch,
} from '../../../protocol/records/batch.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { readMessageSet } from '../../../protocol/records/legacy.ts'

/** The maximum decompressed size of one message in the format used before Kafka 0.11. */
const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024

/**
 * Returns views of the complete batches, ignoring a last batch that the fetch truncated. Samsa's
 * logs cannot store messages from before Kafka 0.11, so these are converted to uncompressed batches
 * with the same offsets.
 */
export function batchesOf(bytes: Uint8Array): BatchView[] | BatchFault {
  const batches: BatchView[] = []
  let codecs: Codecs | undefined
  for (let at = 0, size = 0; (size = nextBatch(bytes, at, bytes.length)) > 0; at += size) {
    const batch =
      bytes[at + MAGIC_AT]! < MAGIC_V2
        ? convertLegacyMessage(bytes.subarray(at, at + size), (codecs ??= new Codecs()))
        : (checkBatch(bytes, at, at + size) ?? new BatchView(bytes, at))
    if ('error' in batch) return batch
    if (batch.baseOffset < (batches.at(-1)?.nextOffset ?? 0)) return OFFSETS_OUT_OF_ORDER
    batches.push(batch)
  }
  return batches
}

const OFFSETS_OUT_OF_ORDER: BatchFault = {
  error: 'CORRUPT_MESSAGE',
  reason: 'The source cluster returned records whose offsets are not in increasing order.',
}
const EMPTY_COMPRESSED_MESSAGE: BatchFault = {
  error: 'CORRUPT_MESSAGE',
  reason: 'A compressed message is empty.',
}

function convertLegacyMessage(message: Uint8Array, codecs: Codecs): BatchView | BatchFault {
  const messages = readMessageSet(message, codecs, MAX_DECOMPRESSED_BYTES)
  if (!Array.isArray(messages)) return messages
  const baseOffset = messages[0]?.offset
  if (baseOffset === undefined) return EMPTY_COMPRESSED_MESSAGE
  const records = messages.map((one) => ({ ...one, offsetDelta: one.offset - baseOffset }))
  return new BatchView(buildBatch(records, { baseOffset }))
}

/**
 * Whether two batches are the same, allowing for compaction on either side. Compaction can remove
 * records from a batch and set its delete horizon, but preserves its offsets and producer.
 */
export function isSameBatch(one: BatchView, other: BatchView): boolean {
  if (one.baseOffset !== other.baseOffset || one.lastOffset !== other.lastOffset) return false
  if (one.crc === other.crc) return true
  const isCompacted =
    one.recordCount !== other.recordCount || one.hasDeleteHorizon || other.hasDeleteHorizon
  return (
    isCompacted && one.producerId === other.producerId && one.baseSequence === other.baseSequence
  )
}
