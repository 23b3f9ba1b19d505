// Topic handling shared by OffsetCommit and TxnOffsetCommit. Existing topics go to the group
// coordinator, the others are rejected, and both results are merged. The newest versions identify
// topics by ID. For older versions, the ID is looked up so that it can be stored with the offset.
import { errors } from '../../../../protocol/errors.ts'
import type { MetadataImage } from '../../controller/image.ts'
import type { OffsetCommitResponseTopic } from '../../coordinator/group/messages.ts'
import { type Requester, authorize } from '../security/permissions.ts'

interface CommittedTopic {
  readonly name: string
  readonly topicId: string
  readonly partitions: readonly { readonly partitionIndex: number }[]
}

export interface ClassifiedTopics<Topic> {
  readonly valid: readonly Topic[]
  readonly rejected: readonly OffsetCommitResponseTopic[]
}

/**
 * Splits the topics into valid and rejected ones. A topic may be in both lists, with different
 * partitions. A client without READ permission cannot learn whether a topic name exists.
 */
export function classifyTopics<Topic extends CommittedTopic>(
  image: MetadataImage,
  topics: readonly Topic[],
  request: { readonly byId: boolean; readonly by: Requester },
): ClassifiedTopics<Topic> {
  const { byId, by } = request
  const valid: Topic[] = []
  const rejected: OffsetCommitResponseTopic[] = []
  for (const given of topics) {
    const known = byId ? image.topicsById.get(given.topicId) : image.topicsByName.get(given.name)
    const name = byId ? known?.name : given.name
    if (name === undefined) {
      rejected.push(rejectTopic(given, errors.UNKNOWN_TOPIC_ID))
      continue
    }
    if (!authorize(by, 'READ', 'TOPIC', name)) {
      rejected.push(rejectTopic(given, errors.TOPIC_AUTHORIZATION_FAILED))
      continue
    }
    if (known === undefined) {
      rejected.push(rejectTopic(given, errors.UNKNOWN_TOPIC_OR_PARTITION))
      continue
    }
    const topic = { ...given, name: known.name, topicId: known.id }
    const exists = ({ partitionIndex }: Topic['partitions'][number]): boolean =>
      known.partitions[partitionIndex] !== undefined
    const present = given.partitions.filter(exists)
    const absent = given.partitions.filter((partition) => !exists(partition))
    if (absent.length > 0) {
      rejected.push(
        rejectTopic({ ...topic, partitions: absent }, errors.UNKNOWN_TOPIC_OR_PARTITION),
      )
    }
    if (present.length > 0) valid.push({ ...topic, partitions: present })
  }
  return { valid, rejected }
}

export function rejectTopic(topic: CommittedTopic, errorCode: number): OffsetCommitResponseTopic {
  const { name, topicId } = topic
  const partitions = topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode }))
  return { name, topicId, partitions }
}

/**
 * Merges the results into one entry per topic. Rejected topics and partitions come first, as in
 * Apache Kafka.
 */
export function mergeTopics(
  rejected: readonly OffsetCommitResponseTopic[],
  results: readonly OffsetCommitResponseTopic[],
  byId: boolean,
): OffsetCommitResponseTopic[] {
  if (rejected.length === 0) return [...results]
  const merged = new Map<string, OffsetCommitResponseTopic>()
  for (const topic of [...rejected, ...results]) {
    const key = byId ? topic.topicId : topic.name
    const before = merged.get(key)?.partitions ?? []
    merged.set(key, { ...topic, partitions: [...before, ...topic.partitions] })
  }
  return [...merged.values()]
}
