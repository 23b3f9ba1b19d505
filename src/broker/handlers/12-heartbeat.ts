// Heartbeat: keeps a member's session alive and tells the member whether its group is rebalancing.
import { Heartbeat } from '../../../protocol/api/12-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'

export const heartbeat = handle(Heartbeat, '0-4', (context, request) => {
  if (!authorize(context, 'READ', 'GROUP', request.groupId)) {
    return { errorCode: errors.GROUP_AUTHORIZATION_FAILED }
  }
  if (request.groupId === '') return { errorCode: errors.INVALID_GROUP_ID }
  const later = context.defer()
  const call = { caller: callerOf(context), request }
  context.node.groups.submit('heartbeat', request.groupId, call, ({ errorCode, response }) => {
    // No session expires while the coordinator is loading, so the member does not need to rejoin.
    const isLoading = errorCode === errors.COORDINATOR_LOAD_IN_PROGRESS
    later.respond(response ?? { errorCode: isLoading ? errors.NONE : errorCode })
  })
  return later
})
