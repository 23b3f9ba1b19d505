// DeleteShareGroupOffsets: deletes the offsets of the given topics from a share group that has no
// members (KIP-932).
import { ZERO_UUID } from '../../../base/uuid.ts'
import { DeleteShareGroupOffsets } from '../../../protocol/api/92-delete-share-group-offsets.ts'
import { defaultError, errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { authorize, splitTopics } from './security/permissions.ts'
import { deleteStates, isSuccess, servesShareGroups } from './share/share-groups.ts'

type Response = ResponseDraft<typeof DeleteShareGroupOffsets>

export const deleteShareGroupOffsets = handle(
  DeleteShareGroupOffsets,
  '0',
  (context: RequestContext<Response>, request) => {
    const { node } = context
    const { groupId } = request
    if (!servesShareGroups(node)) return rejected(errors.UNSUPPORTED_VERSION)
    if (!authorize(context, 'DELETE', 'GROUP', groupId)) {
      return rejected(errors.GROUP_AUTHORIZATION_FAILED)
    }
    if (groupId === '') return rejected(errors.INVALID_GROUP_ID)
    const topics = splitTopics(context, 'READ', request.topics, ({ topicName }) => topicName)
    const hidden = topics.rejected.map(({ topicName }) => ({
      topicName,
      topicId: ZERO_UUID,
      ...defaultError('TOPIC_AUTHORIZATION_FAILED'),
    }))
    const later = context.defer()
    const caller = callerOf(context)
    const call = { caller, request: { groupId, topics: [...topics.allowed] } }
    node.groups.submit(
      'share-offsets-delete',
      groupId,
      call,
      ({ errorCode, response: outcome }) => {
        if (outcome === null) return later.respond(rejected(errorCode))
        const { response, toDelete } = outcome
        if (response.errorCode !== errors.NONE) return later.respond(response)
        deleteStates(node, { groupId, toDelete }, (results) => {
          const { topicsById } = node.metadata.image()
          const deleted = toDelete.map(({ topicId }) => {
            const failure = results.find((one) => one.topicId === topicId && !isSuccess(one))
            const { errorCode: code, errorMessage } = failure ?? SUCCESS
            const topicName = topicsById.get(topicId)?.name ?? ''
            return { topicName, topicId, errorCode: code, errorMessage }
          })
          const responses = [...hidden, ...deleted, ...response.responses]
          const gone = deleted.filter((one) => one.errorCode === errors.NONE)
          const result = { groupId, topicIds: gone.map(({ topicId }) => topicId) }
          node.groups.submit('share-states-deleted', groupId, { caller, request: result }, () =>
            later.respond({ ...response, responses }),
          )
        })
      },
    )
    return later
  },
)

const SUCCESS = { errorCode: errors.NONE, errorMessage: null }

function rejected(errorCode: number): Response {
  return { throttleTimeMs: 0, errorCode, responses: [] }
}
