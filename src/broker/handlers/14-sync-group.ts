// SyncGroup: the group leader submits the assignment for a generation, and each member receives its
// part.
import { SyncGroup } from '../../../protocol/api/14-sync-group.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { EMPTY_ASSIGNMENT } from '../coordinator/group/classic/classic-group.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'

export const syncGroup = handle(SyncGroup, '0-5', (context, request) => {
  const { groupId, protocolType, protocolName } = request
  // Version 5 requires the protocol type and name, although the schema allows null (KIP-559).
  if (context.version >= 5 && (protocolType === null || protocolName === null)) {
    return failure(errors.INCONSISTENT_GROUP_PROTOCOL)
  }
  if (!authorize(context, 'READ', 'GROUP', groupId))
    return failure(errors.GROUP_AUTHORIZATION_FAILED)
  if (groupId === '') return failure(errors.INVALID_GROUP_ID)
  const later = context.defer()
  const call = { caller: callerOf(context), request }
  context.node.groups.submit('sync', groupId, call, ({ errorCode, response }) => {
    later.respond(response ?? failure(errorCode))
  })
  return later
})

function failure(errorCode: number): ResponseDraft<typeof SyncGroup> {
  return { errorCode, assignment: EMPTY_ASSIGNMENT }
}
