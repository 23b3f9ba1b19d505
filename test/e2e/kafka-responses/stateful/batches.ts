// Decodes record batches for the comparison. Their bytes cannot be compared, because compaction
// rewrites timestamps relative to a delete horizon that comes from the broker's clock.
import { BatchView, Codecs, decodeRecords, intactBatches } from '../../../../protocol/index.ts'
import type { Message } from '../codec.ts'
import { numberAt, pick, show } from '../pick.ts'

const MAX_BATCH_BYTES = 1_000_000
const codecs = new Codecs()

/** Decodes the batches of a Fetch response. Like a client, it ignores a partial batch at the end. */
export function fetchedBatches(bytes: Uint8Array | null) {
  return Array.from(intactBatches(bytes ?? new Uint8Array()), (batch) => {
    const records = decodeRecords(batch.buffer, codecs, MAX_BATCH_BYTES)
    if (!Array.isArray(records)) throw new Error(`Cannot decode a batch: ${show(records)}`)
    return {
      baseOffset: batch.baseOffset,
      lastOffset: batch.lastOffset,
      leaderEpoch: batch.partitionLeaderEpoch,
      attributes: batch.attributes,
      ...producerOf(batch),
      records: records.map(({ offset, timestamp, key, value }) =>
        batch.isControl
          ? { offset, key, coordinatorEpoch: Buffer.from(value!).readInt32BE(2) }
          : { offset, key, value, timestamp },
      ),
    }
  })
}

/** Describes the only batch of a Produce request. */
export function producedBatch(request: Message) {
  const batch = new BatchView(pick(request, 'topicData.0.partitionData.0.records') as Uint8Array)
  const partition = numberAt(request, 'topicData.0.partitionData.0.index')
  const { transactionalId } = request
  const { recordCount, maxTimestamp } = batch
  return { transactionalId, partition, ...producerOf(batch), recordCount, maxTimestamp }
}

function producerOf({ producerId, producerEpoch, baseSequence }: BatchView) {
  return { producerId, producerEpoch, baseSequence }
}
