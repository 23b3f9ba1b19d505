// Validates the leader's response to a metadata fetch before the follower changes its log. A batch's
// CRC covers neither its offset nor its epoch, and a former leader can send its successor's batches
// (KAFKA-18723).
import type { Fetch } from '../../../protocol/api/01-fetch.ts'
import { BatchView, checkBatch, nextBatch } from '../../../protocol/records/batch.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { LogEnd, Quorum } from './quorum.ts'

export type FetchPartitionResponse = ResponseOf<
  typeof Fetch
>['responses'][number]['partitions'][number]

/** Returns the reason why a response cannot be applied to a log that ends at `end`, if there is one. */
export function checkFetchResponse(
  { divergingEpoch, snapshotId, records }: FetchPartitionResponse,
  { epoch, highWatermark }: Pick<Quorum, 'epoch' | 'highWatermark'>,
  end: LogEnd,
): string | undefined {
  if (divergingEpoch.epoch >= 0) {
    return divergingEpoch.endOffset < 0 ? 'the diverging epoch has no end offset' : undefined
  }
  if (snapshotId.endOffset < 0)
    return records === null ? undefined : checkBatches(records, end, epoch)
  if (snapshotId.epoch < 0 || snapshotId.epoch > epoch) {
    return `the snapshot has epoch ${snapshotId.epoch}, expected 0 to ${epoch}`
  }
  if (snapshotId.endOffset >= highWatermark) return undefined
  return `the snapshot ends at offset ${snapshotId.endOffset}, below the high watermark ${highWatermark}`
}

function checkBatches(bytes: Uint8Array, end: LogEnd, maxEpoch: number): string | undefined {
  const batch = new BatchView(bytes)
  let { epoch, offset } = end
  for (let at = 0; nextBatch(bytes, at, bytes.length) > 0; at = batch.end) {
    if (checkBatch(bytes, at, bytes.length) !== undefined) {
      return `the batch at offset ${offset} is corrupt`
    }
    const { baseOffset, nextOffset, partitionLeaderEpoch } = batch.at(bytes, at)
    if (baseOffset !== offset) return `a batch starts at offset ${baseOffset}, expected ${offset}`
    if (nextOffset <= offset) return `the batch at offset ${offset} ends before it starts`
    if (partitionLeaderEpoch < epoch || partitionLeaderEpoch > maxEpoch) {
      return `a batch has epoch ${partitionLeaderEpoch}, expected ${epoch} to ${maxEpoch}`
    }
    epoch = partitionLeaderEpoch
    offset = nextOffset
  }
  return undefined
}
