// AddPartitionsToTxn: adds partitions to a producer's transaction before the producer writes to
// them. Versions 4 and later are sent by brokers and can cover several transactions. With
// `verifyOnly`, the coordinator only checks that the partitions were already added (KIP-890).
import { AddPartitionsToTxn } from '../../../protocol/api/24-add-partitions-to-txn.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { MarkerOutcome } from '../coordinator/txn/marker-channel-manager.ts'
import { gather } from '../../../base/gather.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { isInternalTopic } from './metadata/internal-topics.ts'
import { authorize, authorizeOnCluster } from './security/permissions.ts'

type Request = RequestOf<typeof AddPartitionsToTxn>
type Response = ResponseDraft<typeof AddPartitionsToTxn>
type Transaction = Request['transactions'][number]
type Result = NonNullable<Response['resultsByTransaction']>[number]

/** The first version whose clients understand PRODUCER_FENCED. */
const PRODUCER_FENCED_VERSION = 2
const FIRST_BATCHED_VERSION = 4

export const addPartitionsToTxn = handle(
  AddPartitionsToTxn,
  '0-5',
  (context: RequestContext<Response>, request: Request) => {
    const { version } = context
    if (version >= FIRST_BATCHED_VERSION && !authorizeOnCluster(context, 'CLUSTER_ACTION')) {
      return { throttleTimeMs: 0, errorCode: errors.CLUSTER_AUTHORIZATION_FAILED }
    }
    const later = context.defer()
    const transactions =
      version < FIRST_BATCHED_VERSION ? [onlyTransaction(request)] : request.transactions
    gather<Result>(
      transactions.map((transaction) => (done) => add(context, transaction, done)),
      (results) =>
        later.respond(
          version < FIRST_BATCHED_VERSION
            ? { throttleTimeMs: 0, resultsByTopicV3AndBelow: results[0]!.topicResults }
            : { throttleTimeMs: 0, resultsByTransaction: results },
        ),
    )
    return later
  },
)

function onlyTransaction(request: Request): Transaction {
  return {
    transactionalId: request.v3AndBelowTransactionalId,
    producerId: request.v3AndBelowProducerId,
    producerEpoch: request.v3AndBelowProducerEpoch,
    verifyOnly: false,
    topics: request.v3AndBelowTopics,
  }
}

function add(
  context: RequestContext<Response>,
  transaction: Transaction,
  done: (result: Result) => void,
): void {
  const { node, version } = context
  const { transactionalId, producerId, producerEpoch, verifyOnly, topics } = transaction
  const finish = (outcome: MarkerOutcome): void => done(resultOf(transaction, outcome))
  // If the request comes from a broker, that broker has already authorized its client.
  const isClient = version < FIRST_BATCHED_VERSION
  if (isClient && !authorize(context, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)) {
    return finish(() => errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
  }
  const { topicsByName } = node.metadata.image()
  const faultOf = (topic: string, partition: number): number => {
    const isAllowed = !isClient || mayAdd(context, topic)
    if (!isAllowed) return errors.TOPIC_AUTHORIZATION_FAILED
    const isKnown = topicsByName.get(topic)?.partitions[partition] !== undefined
    return isKnown ? errors.NONE : errors.UNKNOWN_TOPIC_OR_PARTITION
  }
  const isFaulty = topics.some(({ name, partitions }) =>
    partitions.some((one) => faultOf(name, one) !== errors.NONE),
  )
  if (isFaulty) {
    return finish((topic, partition) => {
      const fault = faultOf(topic, partition)
      return fault === errors.NONE ? errors.OPERATION_NOT_ATTEMPTED : fault
    })
  }
  if (transactionalId === '') return finish(() => errors.INVALID_REQUEST)
  const partitions = topics.map(({ name, partitions: indexes }) => {
    return { topic: name, partitions: indexes }
  })
  const clientVersion = version < FIRST_BATCHED_VERSION ? 0 : 2
  const request = { transactionalId, producerId, producerEpoch, partitions, clientVersion }
  if (verifyOnly) return node.transactions.verifyPartitions(request, finish)
  node.transactions.addPartitions(request, (errorCode) => {
    const isUnknown = errorCode === errors.PRODUCER_FENCED && version < PRODUCER_FENCED_VERSION
    finish(() => (isUnknown ? errors.INVALID_PRODUCER_EPOCH : errorCode))
  })
}

/** Clients cannot add an internal topic by name. They use AddOffsetsToTxn instead. */
function mayAdd(context: RequestContext<Response>, topic: string): boolean {
  return !isInternalTopic(topic) && authorize(context, 'WRITE', 'TOPIC', topic)
}

function resultOf({ transactionalId, topics }: Transaction, outcome: MarkerOutcome): Result {
  const topicResults = topics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex) => {
      return { partitionIndex, partitionErrorCode: outcome(name, partitionIndex) }
    }),
  }))
  return { transactionalId, topicResults }
}
