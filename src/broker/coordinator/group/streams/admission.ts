// Who may be a member of which streams group.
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

/** The member that the request speaks for. */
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
  /** The id that a static member had before it came back. */
  readonly formerId: string | null
}

/** `owned`: the tasks that the request names, if it does. */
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
    const message = `Group ${groupId} has ${maxSize} members, and may not have more.`
    return refuse(errors.GROUP_MAX_SIZE_REACHED, message)
  }
  if (former === undefined) {
    return { group, member: known ?? createMember(memberId), formerId: null }
  }
  if (former.epoch !== STATIC_LEAVE_EPOCH) {
    const message = `Instance ${instanceId} is in use by member ${former.memberId}.`
    return refuse(errors.UNRELEASED_INSTANCE_ID, message)
  }
  return { group, member: replace(turn, group, former, memberId), formerId: former.memberId }
}

/** An empty classic group makes room; its offsets stay. */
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

/** A static member came back with a new id: it goes on with the tasks that it had. */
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
