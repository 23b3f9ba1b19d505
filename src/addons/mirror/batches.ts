// Splits fetched bytes into record batches that can be appended to a log, and compares a fetched
// batch with a copied one.
import {
  type BatchFault,
  BatchView,
  checkBatch,
  nextBatch,
} from '../../../protocol/records/batch.ts'

/** Returns views of the complete batches, ignoring a last batch that the fetch truncated. */
export function batchesOf(bytes: Uint8Array): BatchView[] | BatchFault {
  const batches: BatchView[] = []
  for (let at = 0, size = 0; (size = nextBatch(bytes, at, bytes.length)) > 0; at += size) {
    const batch = checkBatch(bytes, at, at + size) ?? new BatchView(bytes, at)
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
