// TxnOffsetCommit: stores group offsets that take effect when the transaction commits. As with any
// transactional write, the group's offsets partition must be part of the transaction (KIP-98,
// KIP-890).
import { TxnOffsetCommit } from '../../../protocol/api/28-txn-offset-commit.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { TxnOffsetCommitRequest } from '../coordinator/group/messages.ts'
import { type Admission, admitWrites } from './transactions/admit-writes.ts'
import { mergeTopics, rejectTopic, classifyTopics } from './groups/committed-topics.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle, type DeferredResponse, type RequestContext } from './dispatch/handler.ts'
import { GROUP_METADATA_TOPIC } from './metadata/internal-topics.ts'
import { authorize } from './security/permissions.ts'

type Request = RequestOf<typeof TxnOffsetCommit>
type Response = ResponseDraft<typeof TxnOffsetCommit>
type Context = RequestContext<Response>

const TOPIC_ID_VERSION = 6
/** The first version whose producers can handle COORDINATOR_LOAD_IN_PROGRESS. */
const LOAD_IN_PROGRESS_VERSION = 2

export const txnOffsetCommit = handle(
  TxnOffsetCommit,
  '0-6',
  (context: Context, request: Request): Response | DeferredResponse<Response> => {
    const { node, version } = context
    const byId = version >= TOPIC_ID_VERSION
    const forbidden = authorizationError(context, request)
    if (forbidden !== errors.NONE) {
      return { throttleTimeMs: 0, topics: request.topics.map((one) => rejectTopic(one, forbidden)) }
    }
    const sorted = classifyTopics(node.metadata.image(), request.topics, { byId, by: context })
    if (sorted.valid.length === 0) return { throttleTimeMs: 0, topics: sorted.rejected }
    const later = context.defer()
    const valid = { ...request, topics: sorted.valid }
    commit(context, valid, (results) => {
      const known =
        version >= LOAD_IN_PROGRESS_VERSION ? results : results.map(withoutLoadingErrors)
      later.respond({ throttleTimeMs: 0, topics: mergeTopics(sorted.rejected, known, byId) })
    })
    return later
  },
)

function authorizationError(context: Context, { transactionalId, groupId }: Request): number {
  if (!authorize(context, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)) {
    return errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
  }
  return authorize(context, 'READ', 'GROUP', groupId)
    ? errors.NONE
    : errors.GROUP_AUTHORIZATION_FAILED
}

type TopicResults = ReturnType<typeof rejectTopic>[]

function withoutLoadingErrors({
  partitions,
  ...topic
}: TopicResults[number]): TopicResults[number] {
  return {
    ...topic,
    partitions: partitions.map(({ partitionIndex, errorCode }) => {
      const isLoading = errorCode === errors.COORDINATOR_LOAD_IN_PROGRESS
      return {
        partitionIndex,
        errorCode: isLoading ? errors.COORDINATOR_NOT_AVAILABLE : errorCode,
      }
    }),
  }
}

function commit(
  context: Context,
  request: TxnOffsetCommitRequest,
  onResponse: (topics: TopicResults) => void,
): void {
  const { node, version } = context
  const { transactionalId, groupId, producerId, producerEpoch, topics } = request
  const reject = (errorCode: number): void =>
    onResponse(topics.map((topic) => rejectTopic(topic, errorCode)))
  if (groupId === '') return reject(errors.INVALID_GROUP_ID)
  const index = node.groups.partitionOf(groupId)
  const partition = node.partitions.get(GROUP_METADATA_TOPIC, index)
  if (partition === undefined) return reject(errors.NOT_COORDINATOR)
  const places = [{ topic: GROUP_METADATA_TOPIC, index, baseSequence: 0 }]
  const support = version >= 5 ? 'add' : version >= 4 ? 'abortable' : 'verify'
  const write = { transactionalId, producerId, producerEpoch, places, support } as const
  admitWrites(node, write, (admission) => {
    const errorCode = rejection(admission, index)
    if (errorCode !== errors.NONE) return reject(errorCode)
    const known = partition.log.producers.get(producerId)
    if (known !== undefined && known.epoch > producerEpoch) {
      return reject(errors.INVALID_PRODUCER_EPOCH)
    }
    const call = { caller: callerOf(context), request }
    node.groups.submit('txn-offset-commit', groupId, call, (outcome) => {
      if (outcome.response === null) reject(outcome.errorCode)
      else onResponse(outcome.response)
    })
    node.verifications.end(partition, producerId)
  })
}

function rejection(admission: Admission, index: number): number {
  const found = admission.of(GROUP_METADATA_TOPIC, index)
  if (typeof found !== 'number') return errors.NONE
  return found === errors.NETWORK_EXCEPTION ? errors.COORDINATOR_LOAD_IN_PROGRESS : found
}
