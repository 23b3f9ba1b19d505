// LeaveGroup: removes members from a group. Versions below 3 name a single member and have a single
// error code.
import { LeaveGroup } from '../../../protocol/api/13-leave-group.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import type { LeaveGroupResponse } from '../coordinator/group/messages.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'

export const leaveGroup = handle(LeaveGroup, '0-5', (context, request) => {
  const { version, node } = context
  const { groupId, memberId } = request
  if (!authorize(context, 'READ', 'GROUP', groupId)) {
    return { errorCode: errors.GROUP_AUTHORIZATION_FAILED, members: [] }
  }
  if (groupId === '') return { errorCode: errors.INVALID_GROUP_ID, members: [] }
  const only = { memberId, groupInstanceId: null, reason: null }
  const members = version >= 3 ? request.members : [only]
  const later = context.defer()
  const call = { caller: callerOf(context), request: { groupId, members } }
  node.groups.submit('leave', groupId, call, ({ errorCode, response }) => {
    later.respond(response === null ? { errorCode, members: [] } : toResponse(version, response))
  })
  return later
})

function toResponse(
  version: number,
  response: LeaveGroupResponse,
): ResponseDraft<typeof LeaveGroup> {
  if (version >= 3) return response
  return { errorCode: response.members[0]?.errorCode ?? errors.NONE, members: [] }
}
