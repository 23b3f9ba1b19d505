// DescribeTopicPartitions: describes topics and their partitions in pages, sorted by topic name
// (KIP-966).
import { ZERO_UUID } from '../../../base/uuid.ts'
import { DescribeTopicPartitions } from '../../../protocol/api/75-describe-topic-partitions.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { invalidTopicName } from '../controller/topic-name.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../controller/image.ts'
import { offlineReplicas } from '../controller/replica-directories.ts'
import { liveIds } from './metadata/endpoints.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { isInternalTopic } from './metadata/internal-topics.ts'
import { authorize, operationsOn } from './security/permissions.ts'

type Request = RequestOf<typeof DescribeTopicPartitions>
type Response = ResponseDraft<typeof DescribeTopicPartitions>
type TopicResponse = Response['topics'][number]
type PartitionResponse = TopicResponse['partitions'][number]
type Context = RequestContext<Response>

export const describeTopicPartitions = handle(
  DescribeTopicPartitions,
  '0',
  (context: Context, request: Request): Response => {
    const { cursor } = request
    const first = cursor?.topicName ?? ''
    const { topicsByName } = context.node.metadata.image()
    const all = request.topics.length === 0
    const requested = all ? topicsByName.keys() : request.topics.map((topic) => topic.name)
    const names = [...new Set(requested)].filter((name) => name >= first).toSorted(byCodeUnit)
    const lost = cursor !== null && !all && !names.includes(first)
    if (lost || (cursor !== null && cursor.partitionIndex < 0)) {
      return rejectAll(request, errors.INVALID_REQUEST)
    }
    // Apache Kafka fails the whole request if a topic name is empty.
    if (names.includes('')) return rejectAll(request, errors.UNKNOWN_SERVER_ERROR)
    const limit = context.node.config.get('max.request.partition.size.limit')
    let left = Math.max(1, Math.min(limit, request.responsePartitionLimit))
    const topics: TopicResponse[] = []
    /**
     * Unauthorized topics come last in the response. They are omitted if the request is for all
     * topics.
     */
    const hidden: TopicResponse[] = []
    const page = (nextCursor: Response['nextCursor'] | null): Response => {
      return { topics: [...topics, ...hidden], nextCursor: nextCursor ?? null }
    }
    for (const name of names) {
      if (!authorize(context, 'DESCRIBE', 'TOPIC', name)) {
        if (!all) hidden.push(rejected(name, errors.TOPIC_AUTHORIZATION_FAILED))
        continue
      }
      if (left === 0) return page({ topicName: name, partitionIndex: 0 })
      const topic = topicsByName.get(name)
      if (topic === undefined) {
        if (!all) topics.push(unknownTopic(context, name))
        continue
      }
      const from = name === first && cursor !== null ? cursor.partitionIndex : 0
      const until = Math.min(topic.partitions.length, from + left)
      topics.push(describe(context, topic, { from, until }))
      if (until < topic.partitions.length) {
        return page({ topicName: name, partitionIndex: until })
      }
      left -= Math.max(0, until - from)
    }
    return page(null)
  },
)

/** Java orders names by UTF-16 code units. */
function byCodeUnit(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0
}

function rejectAll({ topics }: Request, errorCode: number): Response {
  return { topics: topics.map(({ name }) => rejected(name, errorCode)), nextCursor: null }
}

function rejected(name: string, errorCode: number): TopicResponse {
  return { errorCode, name, topicId: ZERO_UUID, isInternal: false, partitions: [] }
}

function unknownTopic(context: Context, name: string): TopicResponse {
  const valid = invalidTopicName(name) === undefined
  return {
    errorCode: valid ? errors.UNKNOWN_TOPIC_OR_PARTITION : errors.INVALID_TOPIC_EXCEPTION,
    name,
    topicId: ZERO_UUID,
    isInternal: isInternalTopic(name),
    partitions: [],
    topicAuthorizedOperations: operationsOn(context, 'TOPIC', name),
  }
}

function describe(
  context: Context,
  topic: TopicImage,
  range: { from: number; until: number },
): TopicResponse {
  const live = liveIds(context)
  const metadata = context.node.metadata.image()
  const partitions = topic.partitions.slice(range.from, range.until)
  return {
    errorCode: errors.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: partitions.map((partition) => describePartition(partition, live, metadata)),
    topicAuthorizedOperations: operationsOn(context, 'TOPIC', topic.name),
  }
}

function describePartition(
  image: PartitionImage,
  live: ReadonlySet<number>,
  metadata: MetadataImage,
): PartitionResponse {
  return {
    errorCode: errors.NONE,
    partitionIndex: image.index,
    leaderId: live.has(image.leader) ? image.leader : -1,
    leaderEpoch: image.leaderEpoch,
    replicaNodes: image.replicas,
    isrNodes: image.isr,
    eligibleLeaderReplicas: image.eligibleLeaderReplicas,
    lastKnownElr: image.lastKnownElr,
    offlineReplicas: offlineReplicas(metadata, image, live),
  }
}
