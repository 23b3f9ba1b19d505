// Looks up streams groups, and admits members to them.
import { errors } from '../../../../../protocol/errors.ts'
import { retireClassicGroup } from '../consumer/upgrade.ts'
import type { StreamsHeartbeatRequest } from '../messages.ts'
import { checkMemberEpoch } from '../modern/member-epoch.ts'
import { namedMember, STATIC_LEAVE_EPOCH } from '../modern/named-member.ts'
import { type Refusal, refuse } from '../modern/refusal.ts'
import { type Turn, append, findGroup, hasGroup } from '../shard-state.ts'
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

export function existingGroup(turn: Turn, groupId: string): StreamsGroup | Refusal {
  const group = streamsGroupOf(turn.state, groupId)
  if (group !== undefined) return group
  const message = hasGroup(turn, groupId)
    ? `Group ${groupId} is not a streams group.`
    : `Group ${groupId} not found.`
  return refuse(errors.GROUP_ID_NOT_FOUND, message)
}

/** Returns the member that the request refers to, or an error if it is unknown or fenced. */
export function existingMember(
  group: StreamsGroup,
  request: StreamsHeartbeatRequest,
): StreamsMember | Refusal {
  const { memberId, instanceId } = request
  const found = instanceId === null ? group.members.get(memberId) : staticMember(group, instanceId)
  return namedMember(found, request)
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
  turn: Turn,
  request: StreamsHeartbeatRequest,
  owned: Tasks | null,
): Admitted | Refusal {
  if (request.memberEpoch === 0) return join(turn, request)
  const group = existingGroup(turn, request.groupId)
  if ('errorCode' in group) return group
  const member = existingMember(group, request)
  if ('errorCode' in member) return member
  const mayHaveMissedReply = owned !== null && areWithin(owned, member.assigned)
  const fault = checkMemberEpoch(member, request.memberEpoch, mayHaveMissedReply)
  return fault ?? { group, member, formerId: null }
}

function join(turn: Turn, request: StreamsHeartbeatRequest): Admitted | Refusal {
  const { groupId, memberId, instanceId } = request
  const group = groupToJoin(turn, groupId)
  if ('errorCode' in group) return group
  const known = group.members.get(memberId)
  const former = instanceId === null ? undefined : staticMember(group, instanceId)
  const maxSize = turn.around.image.settings.broker['group.streams.max.size']
  if (known === undefined && former === undefined && group.members.size >= maxSize) {
    const message = `Streams group ${groupId} has reached its maximum capacity of ${maxSize} members.`
    return refuse(errors.GROUP_MAX_SIZE_REACHED, message)
  }
  if (former === undefined) {
    return { group, member: known ?? createMember(memberId), formerId: null }
  }
  if (former.epoch !== STATIC_LEAVE_EPOCH) {
    const message =
      `Static member ${memberId} with instance id ${instanceId} cannot join the group because ` +
      `the instance id is owned by member ${former.memberId}.`
    return refuse(errors.UNRELEASED_INSTANCE_ID, message)
  }
  return { group, member: replace(turn, group, former, memberId), formerId: former.memberId }
}

/**
 * Returns the streams group, creating it if necessary. An empty classic group with the same id is
 * replaced, and its offsets are kept.
 */
function groupToJoin(turn: Turn, groupId: string): StreamsGroup | Refusal {
  const group = existingGroup(turn, groupId)
  if (!('errorCode' in group)) return group
  const classic = findGroup(turn, groupId)
  if (classic?.state === 'Empty') {
    append(turn, { kind: 'group', group: groupId, value: null })
    retireClassicGroup(turn, groupId)
  } else if (hasGroup(turn, groupId)) {
    return group
  }
  return createStreamsGroup(groupId)
}

/** Moves the metadata and tasks of a returning static member to its new member id. */
function replace(
  turn: Turn,
  group: StreamsGroup,
  former: StreamsMember,
  memberId: string,
): StreamsMember {
  const { groupId } = group
  const member = { ...former, memberId, epoch: 0, previousEpoch: 0 }
  writeRemoval(turn, groupId, former.memberId)
  stopTimers(turn, groupId, former.memberId)
  writeMetadata(turn, groupId, member)
  writeTarget(turn, groupId, memberId, group.target.get(former.memberId) ?? NO_TASKS)
  writeCurrent(turn, groupId, member)
  return member
}
