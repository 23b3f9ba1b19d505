// ShareGroupHeartbeat: members of a share group join, stay alive, receive their assignment and
// leave (KIP-932).
import { ShareGroupHeartbeat } from '../../../protocol/api/76-share-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import { checkShareHeartbeat } from '../coordinator/group/share/check-heartbeat.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { authorize, splitTopics } from './security/permissions.ts'
import { isMemberId, initializeStates, servesShareGroups } from './share/share-groups.ts'

export const shareGroupHeartbeat = handle(ShareGroupHeartbeat, '1', (context, request) => {
  const { node } = context
  const { groupId } = request
  if (!servesShareGroups(node)) return rejected({ errorCode: errors.UNSUPPORTED_VERSION })
  if (!authorize(context, 'READ', 'GROUP', groupId)) {
    return rejected({ errorCode: errors.GROUP_AUTHORIZATION_FAILED })
  }
  if (!isMemberId(request.memberId)) return rejected({ errorCode: errors.INVALID_REQUEST })
  const names = request.subscribedTopicNames ?? []
  if (splitTopics(context, 'DESCRIBE', names, (name) => name).rejected.length > 0) {
    return rejected({ errorCode: errors.TOPIC_AUTHORIZATION_FAILED })
  }
  const fault = checkShareHeartbeat(request)
  if (fault !== undefined) return rejected(fault)
  const later = context.defer()
  const caller = callerOf(context)
  node.groups.submit('share-heartbeat', groupId, { caller, request }, ({ errorCode, response }) => {
    later.respond(response?.response ?? rejected({ errorCode }))
    // The member receives the new partitions in a later heartbeat, after their state is
    // initialized.
    if (response !== null)
      initializeStates(node, { caller, groupId, toMake: response.toInitialize })
  })
  return later
})

function rejected(why: { readonly errorCode: number; readonly errorMessage?: string }) {
  return { ...why, throttleTimeMs: 0, memberEpoch: 0, heartbeatIntervalMs: 0 }
}
