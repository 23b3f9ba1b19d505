// Looks up streams groups, and admits members to them.
import { errors } from '../../../../../protocol/errors.ts'
import { retireClassicGroup } from '../consumer/upgrade.ts'
import type { StreamsHeartbeatRequest } from '../messages.ts'
import { checkMemberEpoch } from '../modern/member-epoch.ts'
import { validateMemberId, STATIC_LEAVE_EPOCH } from '../modern/named-member.ts'
import { type GroupError, groupError, otherGroupType } from '../modern/group-error.ts'
import { type GroupContext, append, findGroup, hasGroup } from '../shard-state.ts'
import { stopTimers } from './sessions.ts'
import {
  createMember,
  createStreamsGroup,
  staticMember,
  type StreamsGroup,
  type StreamsMember,
} from './streams-group.ts'
import {
  streamsGroupOf,
  writeCurrent,
  writeMetadata,
  writeRemoval,
  writeTarget,
} from './streams-records.ts'
import { areWithin, NO_TASKS, type Tasks } from './tasks.ts'
import { reportLeave } from '../group-events.ts'

export function existingGroup(context: GroupContext, groupId: string): StreamsGroup | GroupError {
  const group = streamsGroupOf(context.state, groupId)
  if (group !== undefined) return group
  if (hasGroup(context, groupId)) return otherGroupType(`Group ${groupId} is not a streams group.`)
  return groupError(errors.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`)
}

/** Returns the member that the request refers to, or an error if it is unknown or fenced. */
export function existingMember(
  group: StreamsGroup,
  request: StreamsHeartbeatRequest,
): StreamsMember | GroupError {
  const { memberId, instanceId } = request
  const found = instanceId === null ? group.members.get(memberId) : staticMember(group, instanceId)
  return validateMemberId(found, request)
}

export interface Admitted {
  readonly group: StreamsGroup
  readonly member: StreamsMember
  /** The previous member id of a returning static member, or null. */
  readonly formerId: string | null
}

/**
 * Validates the sender, or admits it if it is joining. `owned` holds the tasks that the request
 * reports, or null if it omits them.
 */
export function admit(
  context: GroupContext,
  request: StreamsHeartbeatRequest,
  owned: Tasks | null,
): Admitted | GroupError {
  if (request.memberEpoch === 0) return join(context, request)
  const group = existingGroup(context, request.groupId)
  if ('errorCode' in group) return group
  const member = existingMember(group, request)
  if ('errorCode' in member) return member
  const mayHaveMissedResponse = owned !== null && areWithin(owned, member.assigned)
  const problem = checkMemberEpoch(member, request.memberEpoch, mayHaveMissedResponse)
  return problem ?? { group, member, formerId: null }
}

function join(context: GroupContext, request: StreamsHeartbeatRequest): Admitted | GroupError {
  const { groupId, memberId, instanceId } = request
  const group = groupToJoin(context, groupId)
  if ('errorCode' in group) return group
  const known = group.members.get(memberId)
  const former = instanceId === null ? undefined : staticMember(group, instanceId)
  const maxSize = context.environment.image.settings.broker['group.streams.max.size']
  if (known === undefined && former === undefined && group.members.size >= maxSize) {
    const message = `Streams group ${groupId} has reached its maximum capacity of ${maxSize} members.`
    return groupError(errors.GROUP_MAX_SIZE_REACHED, message)
  }
  if (former === undefined) {
    return { group, member: known ?? createMember(memberId), formerId: null }
  }
  if (former.epoch !== STATIC_LEAVE_EPOCH) {
    const message =
      `Static member ${memberId} with instance id ${instanceId} cannot join the group because ` +
      `the instance id is owned by member ${former.memberId}.`
    return groupError(errors.UNRELEASED_INSTANCE_ID, message)
  }
  return {
    group,
    member: replaceStaticMember(context, group, former, memberId),
    formerId: former.memberId,
  }
}

/**
 * Returns the streams group, creating it if necessary. An empty classic group with the same id is
 * replaced, and its offsets are kept.
 */
function groupToJoin(context: GroupContext, groupId: string): StreamsGroup | GroupError {
  const group = existingGroup(context, groupId)
  if (!('errorCode' in group)) return group
  const classic = findGroup(context, groupId)
  if (classic?.state === 'Empty') {
    append(context, { kind: 'group', group: groupId, value: null })
    retireClassicGroup(context, groupId)
  } else if (hasGroup(context, groupId)) {
    return group
  }
  return createStreamsGroup(groupId)
}

/** Moves the metadata and tasks of a returning static member to its new member id. */
function replaceStaticMember(
  context: GroupContext,
  group: StreamsGroup,
  former: StreamsMember,
  memberId: string,
): StreamsMember {
  const { groupId } = group
  const member = { ...former, memberId, epoch: 0, previousEpoch: 0 }
  if (former.memberId !== memberId) reportLeave(context, group, former, 'replaced')
  writeRemoval(context, groupId, former.memberId)
  stopTimers(context, groupId, former.memberId)
  writeMetadata(context, groupId, member)
  writeTarget(context, groupId, memberId, group.target.get(former.memberId) ?? NO_TASKS)
  writeCurrent(context, groupId, member)
  return member
}
