// JoinGroup: validates the request and passes it to the group coordinator. The response may wait
// for the rebalance.
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { allowsSessionTimeout } from '../coordinator/group/settings.ts'
import { callerOf } from './group-caller.ts'
import { handle } from './handler.ts'
import { may } from './rights.ts'

type Reply = ResponseDraft<typeof JoinGroup>

export const joinGroup = handle(JoinGroup, '0-9', (context, request) => {
  const { node, version } = context
  const { groupId, memberId, sessionTimeoutMs } = request
  if (!may(context, 'READ', 'GROUP', groupId)) {
    return failure(version, errors.GROUP_AUTHORIZATION_FAILED, '')
  }
  if (groupId === '') return failure(version, errors.INVALID_GROUP_ID, memberId)
  if (!allowsSessionTimeout(node.groups.settings(), sessionTimeoutMs)) {
    return failure(version, errors.INVALID_SESSION_TIMEOUT, memberId)
  }
  const later = context.later()
  const question = { caller: callerOf(context), request }
  node.groups.submit('join', groupId, question, ({ errorCode, reply }) => {
    if (reply === null) return later.answer(failure(version, errorCode, ''))
    later.answer({ ...reply, protocolName: protocolName(version, reply.protocolName) })
  })
  return later
})

function failure(version: number, errorCode: number, memberId: string): Reply {
  return {
    errorCode,
    protocolName: protocolName(version, null),
    leader: '',
    memberId,
    members: [],
  }
}

/** A missing protocol name is null from version 7 on, and an empty string in earlier versions. */
function protocolName(version: number, name: string | null): string | null {
  if (version < 7) return name ?? ''
  return name === '' ? null : name
}
