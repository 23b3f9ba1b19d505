// Validates the fields of a ShareGroupHeartbeat request. These checks need no group state, and run
// before the request reaches its shard.
import { errors } from '../../../../../protocol/errors.ts'
import { type GroupError, groupError } from '../modern/group-error.ts'
import type { ShareHeartbeatRequest } from './messages.ts'

export function checkShareHeartbeat(request: ShareHeartbeatRequest): GroupError | undefined {
  const problem = validationErrorOf(request)
  return problem === undefined ? undefined : groupError(errors.INVALID_REQUEST, problem)
}

function validationErrorOf(request: ShareHeartbeatRequest): string | undefined {
  const { memberId, groupId, rackId, memberEpoch, subscribedTopicNames } = request
  if (memberId.trim() === '') return "MemberId can't be empty."
  if (groupId.trim() === '') return "GroupId can't be empty."
  if (rackId?.trim() === '') return "RackId can't be empty."
  if (memberEpoch === 0 && (subscribedTopicNames ?? []).length === 0) {
    return 'SubscribedTopicNames must be set in first request.'
  }
  return memberEpoch < -1 ? 'MemberEpoch is invalid.' : undefined
}
