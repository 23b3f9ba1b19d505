// AlterShareGroupOffsets: sets the start offsets of a share group that has no members (KIP-932).
import { ZERO_UUID } from '../../../base/uuid.ts'
import { AlterShareGroupOffsets } from '../../../protocol/api/91-alter-share-group-offsets.ts'
import { defaultError, errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { authorize, splitTopics } from './security/permissions.ts'
import { isSuccess, initializeStates, servesShareGroups } from './share/share-groups.ts'

type Response = ResponseDraft<typeof AlterShareGroupOffsets>
type RequestedTopic = RequestOf<typeof AlterShareGroupOffsets>['topics'][number]

export const alterShareGroupOffsets = handle(
  AlterShareGroupOffsets,
  '0',
  (context: RequestContext<Response>, request) => {
    const { node } = context
    const { groupId } = request
    if (!servesShareGroups(node)) return rejected(errors.UNSUPPORTED_VERSION)
    if (!authorize(context, 'READ', 'GROUP', groupId))
      return rejected(errors.GROUP_AUTHORIZATION_FAILED)
    if (groupId === '') return rejected(errors.INVALID_GROUP_ID)
    const topics = splitTopics(context, 'READ', request.topics, ({ topicName }) => topicName)
    const hidden = topics.rejected.map(unauthorizedTopic)
    const later = context.defer()
    const caller = callerOf(context)
    const call = { caller, request: { groupId, topics: [...topics.allowed] } }
    node.groups.submit('share-offsets-alter', groupId, call, ({ errorCode, response: outcome }) => {
      if (outcome === null) return later.respond(rejected(errorCode))
      const { response, toInitialize: toMake } = outcome
      if (response.errorCode !== errors.NONE) return later.respond(response)
      initializeStates(node, { caller, groupId, toMake }, (results) => {
        const failures = new Map(
          results
            .filter((result) => !isSuccess(result))
            .map((result) => [`${result.topicId}:${result.partition}`, result]),
        )
        const responses = response.responses.map((topic) => ({
          ...topic,
          partitions: topic.partitions.map((partition) => {
            const failure = failures.get(`${topic.topicId}:${partition.partitionIndex}`)
            if (failure === undefined) return partition
            const { errorCode: code, errorMessage } = failure
            return { ...partition, errorCode: code, errorMessage }
          }),
        }))
        const isUnknown = ({ topicId }: { readonly topicId: string }) => topicId === ZERO_UUID
        const unknown = responses.filter(isUnknown)
        const others = responses.filter((topic) => !isUnknown(topic))
        later.respond({ ...response, responses: [...hidden, ...unknown, ...others] })
      })
    })
    return later
  },
)

function rejected(errorCode: number): Response {
  return { throttleTimeMs: 0, errorCode, responses: [] }
}

function unauthorizedTopic({
  topicName,
  partitions,
}: RequestedTopic): Response['responses'][number] {
  const why = defaultError('TOPIC_AUTHORIZATION_FAILED')
  const all = partitions.map(({ partitionIndex }) => ({ partitionIndex, ...why }))
  return { topicName, topicId: ZERO_UUID, partitions: all }
}
