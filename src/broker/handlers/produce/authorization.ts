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
import { authorize, isAuthorized, type Requester } from '../security/permissions.ts'
import type { TxnWrite } from '../transactions/admit-writes.ts'
import {
  type Context,
  PartitionResponse,
  type TopicResponse,
  type WaitingRequest,
} from './response.ts'
import { createWrite, type Write } from './write.ts'

type Request = RequestOf<typeof Produce>

interface AuthorizedWrites {
  readonly topics: readonly TopicResponse[]
  /** The start of the linked list of writes, in the order of the request. */
  readonly firstWrite: Write | undefined
  readonly transaction: TxnWrite | undefined
}

/** Creates a response for every batch, and a write for every authorized batch. */
export function authorizeWrites(
  context: Context,
  request: Request,
  waiting: WaitingRequest,
): AuthorizedWrites {
  const transaction = authorizeTransaction(context, request)
  const isDenied = typeof transaction === 'number'
  // Arrays of the final size and plain loops allocate much less than `push` or `map`.
  const topics = Array<TopicResponse>(request.topicData.length)
  let firstWrite: Write | undefined
  let last: Write | undefined
  for (let t = 0; t < topics.length; t++) {
    const { name, topicId, partitionData } = request.topicData[t]!
    const topic = isDenied ? transaction : authorizeTopic(context, name, topicId)
    const partitionResponses = Array<PartitionResponse>(partitionData.length)
    topics[t] = { name, topicId, partitionResponses }
    for (let p = 0; p < partitionData.length; p++) {
      const { index, records } = partitionData[p]!
      const response = (partitionResponses[p] = new PartitionResponse(waiting, index))
      if (typeof topic === 'number') {
        response.reject(topic)
        continue
      }
      const write = createWrite(context, { topic, topicId, records }, response)
      if (last === undefined) firstWrite = write
      else last.next = write
      last = write
    }
  }
  return { topics, firstWrite, transaction: isDenied ? undefined : transaction }
}

/**
 * Returns the topic's name, or an error code if the topic ID is unknown or the client may not write
 * to the topic.
 */
export function authorizeTopic(context: Context, name: string, id: string): string | number {
  const byId = context.version >= 13
  const topic = byId ? context.node.metadata.image().topicsById.get(id)?.name : name
  if (topic === undefined) return errors.UNKNOWN_TOPIC_ID
  return mayWrite(context, topic, authorize) ? topic : errors.TOPIC_AUTHORIZATION_FAILED
}

/** The default check does not log a denial. */
export function mayWrite(requester: Requester, topic: string, check = isAuthorized): boolean {
  return check(requester, 'WRITE', 'TOPIC', topic)
}

/**
 * Collects the transactional batches of a request, or returns an error code that applies to all of
 * its partitions. Returns undefined if no batch is transactional.
 */
function authorizeTransaction(context: Context, request: Request): TxnWrite | number | undefined {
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
