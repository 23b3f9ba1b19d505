// OffsetDelete: deletes the committed offsets of individual partitions. This handler rejects
// unknown topics and partitions itself, but calls the group coordinator even if no valid partition
// remains.
import { OffsetDelete } from '../../../protocol/api/47-offset-delete.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf } from '../../../protocol/schema/message.ts'
import type { MetadataImage } from '../controller/image.ts'
import type { OffsetDeleteResponse } from '../coordinator/group/messages.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { type Requester, authorize } from './security/permissions.ts'

type Topic = RequestOf<typeof OffsetDelete>['topics'][number]
type TopicResults = OffsetDeleteResponse['topics'][number]

export const offsetDelete = handle(OffsetDelete, '0', (context, request) => {
  const { node } = context
  const { groupId } = request
  if (!authorize(context, 'DELETE', 'GROUP', groupId)) {
    return { errorCode: errors.GROUP_AUTHORIZATION_FAILED, topics: [] }
  }
  const { valid, rejected } = sortTopics(node.metadata.image(), request.topics, context)
  if (groupId === '') return { errorCode: errors.INVALID_GROUP_ID, topics: [] }
  const later = context.defer()
  const call = { caller: callerOf(context), request: { groupId, topics: valid } }
  node.groups.submit('offset-delete', groupId, call, ({ errorCode, response }) => {
    if (response === null) return later.respond({ errorCode, topics: [] })
    if (response.errorCode !== errors.NONE) return later.respond(response)
    later.respond({ ...response, topics: merge([...rejected, ...response.topics]) })
  })
  return later
})

/**
 * Splits the topics into valid and rejected ones. A topic may be in both lists, with different
 * partitions.
 */
function sortTopics(
  image: MetadataImage,
  topics: readonly Topic[],
  by: Requester,
): { valid: Topic[]; rejected: TopicResults[] } {
  const valid: Topic[] = []
  const rejected: TopicResults[] = []
  const reject = ({ name, partitions }: Topic, errorCode: number): void => {
    rejected.push({ name, partitions: partitions.map((one) => ({ ...one, errorCode })) })
  }
  for (const topic of topics) {
    const { name, partitions } = topic
    if (!authorize(by, 'READ', 'TOPIC', name)) {
      reject(topic, errors.TOPIC_AUTHORIZATION_FAILED)
      continue
    }
    const known = image.topicsByName.get(name)?.partitions ?? []
    const present = partitions.filter(({ partitionIndex }) => known[partitionIndex] !== undefined)
    const absent = partitions.filter(({ partitionIndex }) => known[partitionIndex] === undefined)
    if (absent.length > 0 || known.length === 0) {
      reject({ name, partitions: absent }, errors.UNKNOWN_TOPIC_OR_PARTITION)
    }
    if (present.length > 0) valid.push({ name, partitions: present })
  }
  return { valid, rejected }
}

function merge(topics: readonly TopicResults[]): TopicResults[] {
  const merged = new Map<string, TopicResults>()
  for (const { name, partitions } of topics) {
    const before = merged.get(name)?.partitions ?? []
    merged.set(name, { name, partitions: [...before, ...partitions] })
  }
  return [...merged.values()]
}
