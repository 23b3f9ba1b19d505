// Decides whether a Produce request may write to its topics and use its transactional ID.
import type { Produce } from '../../../../protocol/api/00-produce.ts'
import { errors } from '../../../../protocol/errors.ts'
import {
  ATTRIBUTES_AT,
  BatchView,
  MAGIC_AT,
  MAGIC_V2,
  RECORD_BATCH_OVERHEAD,
  TRANSACTIONAL_BIT,
} from '../../../../protocol/records/batch.ts'
import type { RequestOf } from '../../../../protocol/schema/message.ts'
import { authorize } from '../security/permissions.ts'
import type { TxnWrite } from '../transactions/admit-writes.ts'
import type { Context } from './response.ts'

type Request = RequestOf<typeof Produce>

/**
 * Returns the topic's name, or an error code if the topic ID is unknown or the client may not write
 * to the topic.
 */
export function authorizeTopic(context: Context, name: string, id: string): string | number {
  const byId = context.version >= 13
  const topic = byId ? context.node.metadata.image().topicsById.get(id)?.name : name
  if (topic === undefined) return errors.UNKNOWN_TOPIC_ID
  return authorize(context, 'WRITE', 'TOPIC', topic) ? topic : errors.TOPIC_AUTHORIZATION_FAILED
}

/**
 * Collects the transactional batches of a request, or returns an error code that applies to all of
 * its partitions. Returns undefined if no batch is transactional.
 */
export function authorizeTransaction(
  context: Context,
  request: Request,
): TxnWrite | number | undefined {
  if (!hasTransactional(request)) return undefined
  const { version } = context
  const { transactionalId } = request
  // Transactional records require a transactional ID that the client is authorized to use.
  if (
    transactionalId === null ||
    !authorize(context, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)
  ) {
    return errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
  }
  const places: TxnWrite['places'][number][] = []
  const producer = { producerId: -1, producerEpoch: -1 }
  for (const { name, topicId, partitionData } of request.topicData) {
    const topic = authorizeTopic(context, name, topicId)
    for (const { index, records } of partitionData) {
      if (typeof topic === 'number' || records === null || !isFirstBatchTransactional(records))
        continue
      const { producerId, producerEpoch, baseSequence } = new BatchView(records)
      const isSame = producerId === producer.producerId && producerEpoch === producer.producerEpoch
      // The coordinator verifies only one producer per request.
      if (places.length > 0 && !isSame) return errors.INVALID_PRODUCER_ID_MAPPING
      Object.assign(producer, { producerId, producerEpoch })
      places.push({ topic, index, baseSequence })
    }
  }
  const support = version >= 12 ? 'add' : version >= 11 ? 'abortable' : 'verify'
  return { transactionalId, ...producer, places, support }
}

function hasTransactional({ topicData }: Request): boolean {
  for (const { partitionData } of topicData) {
    for (const { records } of partitionData) {
      if (records !== null && isFirstBatchTransactional(records)) return true
    }
  }
  return false
}

/** Checks only the first batch, because a partition with a second batch is rejected anyway. */
function isFirstBatchTransactional(records: Uint8Array): boolean {
  if (records.length < RECORD_BATCH_OVERHEAD || records[MAGIC_AT] !== MAGIC_V2) return false
  return (records[ATTRIBUTES_AT + 1]! & TRANSACTIONAL_BIT) !== 0
}
