// DescribeProducers: lists the active producers of a partition and their open transactions
// (KIP-664).
import { DescribeProducers } from '../../../protocol/api/61-describe-producers.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { invalidTopicName } from '../controller/topic-name.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'

type Request = RequestOf<typeof DescribeProducers>
type Response = ResponseDraft<typeof DescribeProducers>
type PartitionResponse = Response['topics'][number]['partitions'][number]

export const describeProducers = handle(
  DescribeProducers,
  '0',
  (context: RequestContext<Response>, request: Request): Response => ({
    throttleTimeMs: 0,
    topics: request.topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((index) => describe(context, name, index)),
    })),
  }),
)

function describe(
  context: RequestContext<Response>,
  topic: string,
  partitionIndex: number,
): PartitionResponse {
  const { node } = context
  const reject = (errorCode: number, errorMessage: string | null = null): PartitionResponse => {
    return { partitionIndex, errorCode, errorMessage, activeProducers: [] }
  }
  const invalid = invalidTopicName(topic)
  if (invalid !== undefined) return reject(errors.INVALID_TOPIC_EXCEPTION, invalid)
  if (!authorize(context, 'READ', 'TOPIC', topic)) {
    const why = `Not authorized to read topic ${topic}.`
    return reject(errors.TOPIC_AUTHORIZATION_FAILED, why)
  }
  const known = node.metadata.image().topicsByName.get(topic)
  if (known?.partitions[partitionIndex] === undefined) {
    const why = known === undefined ? 'The topic does not exist.' : null
    return reject(errors.UNKNOWN_TOPIC_OR_PARTITION, why)
  }
  const partition = node.partitions.localReplica(topic, partitionIndex)
  if (partition === undefined) return reject(node.partitions.errorForMissing(topic, partitionIndex))
  const errorCode = partition.check(-1, 'any replica')
  if (errorCode !== errors.NONE) return reject(errorCode)
  const activeProducers = Array.from(partition.log.producers.entries(), (producer) => ({
    producerId: producer.producerId,
    producerEpoch: producer.epoch,
    lastSequence: producer.batches.at(-1)?.lastSequence ?? -1,
    lastTimestamp: producer.lastTimestamp,
    coordinatorEpoch: producer.coordinatorEpoch,
    currentTxnStartOffset: producer.currentTxnFirstOffset ?? -1,
  }))
  return { partitionIndex, errorCode, errorMessage: null, activeProducers }
}
