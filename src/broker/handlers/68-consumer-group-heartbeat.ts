// ConsumerGroupHeartbeat: members of a consumer-protocol group join, stay alive, receive their
// assignment and leave.
import { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import { checkHeartbeat } from '../coordinator/group/consumer/check-heartbeat.ts'
import { servesConsumerGroups } from './groups/consumer-groups.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { isAuthorized, authorize, splitTopics } from './security/permissions.ts'

export const consumerGroupHeartbeat = handle(ConsumerGroupHeartbeat, '0-1', (context, request) => {
  const { node, version } = context
  if (!servesConsumerGroups(node)) {
    return rejected({ errorCode: errors.UNSUPPORTED_VERSION })
  }
  if (!authorize(context, 'READ', 'GROUP', request.groupId)) {
    return rejected({ errorCode: errors.GROUP_AUTHORIZATION_FAILED })
  }
  const names = request.subscribedTopicNames ?? []
  if (splitTopics(context, 'DESCRIBE', names, (name) => name).rejected.length > 0) {
    return rejected({ errorCode: errors.TOPIC_AUTHORIZATION_FAILED })
  }
  const fault = checkHeartbeat(request, version, node.groups.settings().consumerAssignors)
  if (fault !== undefined) return rejected(fault)
  const later = context.defer()
  const mayDescribe = (topic: string): boolean => isAuthorized(context, 'DESCRIBE', 'TOPIC', topic)
  const call = { caller: callerOf(context), request: { ...request, mayDescribe } }
  const { groupId } = request
  node.groups.submit('consumer-heartbeat', groupId, call, ({ errorCode, response }) => {
    later.respond(response ?? rejected({ errorCode }))
  })
  return later
})

function rejected(why: { readonly errorCode: number; readonly errorMessage?: string }) {
  return { ...why, throttleTimeMs: 0, memberEpoch: 0, heartbeatIntervalMs: 0 }
}
