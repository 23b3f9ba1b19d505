// Validates the fields of a ConsumerGroupHeartbeat request. These checks need no group state, and
// run before the request reaches its shard.
import { errors } from '../../../../../protocol/errors.ts'
import { STATIC_LEAVE_EPOCH } from '../modern/named-member.ts'
import { type GroupError, groupError } from '../modern/group-error.ts'
import type { ConsumerHeartbeatRequest } from '../messages.ts'

type Request = Omit<ConsumerHeartbeatRequest, 'mayDescribe'>

export function checkHeartbeat(
  request: Request,
  version: number,
  assignors: readonly string[],
): GroupError | undefined {
  const problem = validationErrorOf(request, version)
  if (problem !== undefined) return groupError(errors.INVALID_REQUEST, problem)
  const { serverAssignor } = request
  if (serverAssignor === null || assignors.includes(serverAssignor)) return undefined
  const known = `Supported assignors: ${assignors.join(', ')}.`
  const message = `ServerAssignor ${serverAssignor} is not supported. ${known}`
  return groupError(errors.UNSUPPORTED_ASSIGNOR, message)
}

function validationErrorOf(request: Request, version: number): string | undefined {
  const { memberEpoch, memberId, groupId, instanceId, rackId } = request
  // From version 1 on, the member generates its own id. In version 0, it receives the id in the
  // first response.
  const needsMemberId = version >= 1 || memberEpoch > 0 || memberEpoch === -1
  if (needsMemberId && memberId.trim() === '') return "MemberId can't be empty."
  if (groupId.trim() === '') return "GroupId can't be empty."
  if (instanceId?.trim() === '') return "InstanceId can't be empty."
  if (rackId?.trim() === '') return "RackId can't be empty."
  if (memberEpoch === 0) return joinValidationError(request)
  if (memberEpoch === STATIC_LEAVE_EPOCH)
    return instanceId === null ? "InstanceId can't be null." : undefined
  return memberEpoch < STATIC_LEAVE_EPOCH ? 'MemberEpoch is invalid.' : undefined
}

function joinValidationError(request: Request): string | undefined {
  if (request.rebalanceTimeoutMs === -1) {
    return 'RebalanceTimeoutMs must be provided in first request.'
  }
  if (request.topicPartitions?.length !== 0) {
    return 'TopicPartitions must be empty when (re-)joining.'
  }
  if (request.subscribedTopicNames === null && request.subscribedTopicRegex === null) {
    return 'Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.'
  }
  return undefined
}
