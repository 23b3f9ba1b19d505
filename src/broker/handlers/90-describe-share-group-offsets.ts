// DescribeShareGroupOffsets: returns the start offset and lag of share groups for each partition
// (KIP-932, KIP-1226).
import { gather } from '../../../base/gather.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { DescribeShareGroupOffsets } from '../../../protocol/api/90-describe-share-group-offsets.ts'
import { defaultError, errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { latestOffset } from './replicas/latest-offset.ts'
import { isAuthorized, authorize } from './security/permissions.ts'
import { servesShareGroups } from './share/share-groups.ts'

type Response = ResponseDraft<typeof DescribeShareGroupOffsets>
type Context = RequestContext<Response>
type RequestedGroup = RequestOf<typeof DescribeShareGroupOffsets>['groups'][number]
type Group = Response['groups'][number]
type Topic = Group['topics'][number]
type Partition = Topic['partitions'][number]

export const describeShareGroupOffsets = handle(
  DescribeShareGroupOffsets,
  '0-1',
  (context: Context, request) => {
    const later = context.defer()
    gather<Group>(
      request.groups.map((group) => (described) => describeGroup(context, group, described)),
      (groups) => later.respond({ throttleTimeMs: 0, groups }),
    )
    return later
  },
)

function describeGroup(
  context: Context,
  { groupId, topics }: RequestedGroup,
  done: (group: Group) => void,
): void {
  const { node } = context
  const reject = (errorCode: number): void => done({ groupId, errorCode, topics: [] })
  if (!servesShareGroups(node)) return reject(errors.UNSUPPORTED_VERSION)
  if (!authorize(context, 'DESCRIBE', 'GROUP', groupId))
    return reject(errors.GROUP_AUTHORIZATION_FAILED)
  if (topics !== null) {
    const wrong = topics.find((topic) => hasNegativePartition(context, topic))
    if (wrong !== undefined) {
      const errorMessage = `Invalid partition for topic ${wrong.topicName}: partition numbers must not be negative.`
      return done({ groupId, errorCode: errors.UNKNOWN_SERVER_ERROR, errorMessage, topics: [] })
    }
    const operations = topics.map((topic) => (found: (topic: Topic) => void) => {
      if (authorize(context, 'DESCRIBE', 'TOPIC', topic.topicName)) {
        describeTopic(context, { groupId, ...topic }, found)
      } else found(unauthorizedTopic(topic))
    })
    return gather<Topic>(operations, (all) =>
      done({ groupId, errorCode: errors.NONE, topics: all }),
    )
  }
  const call = { caller: callerOf(context), request: { groupId } }
  node.groups.submit('share-partitions', groupId, call, ({ errorCode, response }) => {
    if (response === null) return reject(errorCode)
    const { topicsById } = node.metadata.image()
    const known = response.flatMap(({ topicId, partitions }) => {
      const topicName = topicsById.get(topicId)?.name
      const isSeen =
        topicName !== undefined && isAuthorized(context, 'DESCRIBE', 'TOPIC', topicName)
      return isSeen ? [{ groupId, topicName, partitions }] : []
    })
    gather<Topic>(
      known.map((topic) => (found) => describeTopic(context, topic, found)),
      (all) => done({ groupId, errorCode: errors.NONE, topics: all }),
    )
  })
}

interface RequestedTopic {
  readonly groupId: string
  readonly topicName: string
  readonly partitions: readonly number[]
}

/**
 * Whether the request has a negative partition of an existing, authorized topic. Apache Kafka fails
 * the whole group in that case.
 */
function hasNegativePartition(
  context: Context,
  { topicName, partitions }: Omit<RequestedTopic, 'groupId'>,
): boolean {
  return (
    partitions.some((partition) => partition < 0) &&
    context.node.metadata.image().topicsByName.has(topicName) &&
    isAuthorized(context, 'DESCRIBE', 'TOPIC', topicName)
  )
}

/**
 * The result for a partition that does not exist or whose state cannot be read. It has no offset,
 * but is not an error.
 */
const NO_OFFSET = { startOffset: -1, leaderEpoch: 0, lag: -1, errorCode: errors.NONE }

function describeTopic(
  { node }: Context,
  { groupId, topicName, partitions }: RequestedTopic,
  done: (topic: Topic) => void,
): void {
  const topicId = node.metadata.image().topicsByName.get(topicName)?.id
  if (topicId === undefined) {
    const nowhere = partitions.map((partitionIndex) => ({ partitionIndex, ...NO_OFFSET }))
    return done({ topicName, topicId: ZERO_UUID, partitions: nowhere })
  }
  gather<Partition>(
    partitions.map((partition) => (found) => {
      const of = { groupId, topicId, partition }
      const request = { partition, leaderEpoch: 0 }
      node.sharePersister.call('summary', of, request, (state) => {
        const { startOffset, leaderEpoch, deliveryCompleteCount } = state
        if (state.errorCode !== errors.NONE)
          return found({ partitionIndex: partition, ...NO_OFFSET })
        const here = { partitionIndex: partition, startOffset, leaderEpoch, errorCode: errors.NONE }
        if (startOffset === -1 || deliveryCompleteCount === -1) return found({ ...here, lag: -1 })
        latestOffset(node, topicName, partition, ({ errorCode, offset }) => {
          if (errorCode === errors.NONE) {
            return found({ ...here, lag: offset - startOffset - deliveryCompleteCount })
          }
          found({ partitionIndex: partition, startOffset: 0, leaderEpoch: 0, errorCode })
        })
      })
    }),
    (all) => done({ topicName, topicId, partitions: all }),
  )
}

function unauthorizedTopic({ topicName, partitions }: Omit<RequestedTopic, 'groupId'>): Topic {
  const why = { ...NO_OFFSET, ...defaultError('TOPIC_AUTHORIZATION_FAILED') }
  const rejected = partitions.map((partitionIndex) => ({ partitionIndex, ...why }))
  return { topicName, topicId: ZERO_UUID, partitions: rejected }
}
