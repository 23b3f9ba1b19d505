// Removes members from a streams group when they leave or time out.
import type { StreamsHeartbeatReply, StreamsHeartbeatRequest } from '../messages.ts'
import { isPausing, STATIC_LEAVE_EPOCH } from '../modern/named-member.ts'
import type { Refusal } from '../modern/refusal.ts'
import type { Turn } from '../shard-state.ts'
import { activityOf } from './activity.ts'
import { existingGroup, existingMember } from './admission.ts'
import { stopTimers } from './sessions.ts'
import type { StreamsGroup, StreamsMember } from './streams-group.ts'
import { writeAssignmentEpoch, writeCurrent, writeEpoch, writeRemoval } from './streams-records.ts'
import { NO_TASKS } from './tasks.ts'

export function leaveGroup(
  turn: Turn,
  request: StreamsHeartbeatRequest,
): StreamsHeartbeatReply | Refusal {
  const { groupId, memberId, memberEpoch } = request
  const group = existingGroup(turn, groupId)
  if ('errorCode' in group) return group
  const member = existingMember(group, request)
  if ('errorCode' in member) return member
  if (request.shutdownApplication) activityOf(turn, groupId).shutdownBy ??= memberId
  if (isPausing(request)) pause(turn, group, member)
  else removeMember(turn, group, member.memberId)
  return { response: { memberId, memberEpoch }, missingTopics: [] }
}

/**
 * Marks a static member as having left temporarily. The epochs of its tasks are reset to 0, so that
 * its commits are accepted after it rejoins.
 */
function pause(turn: Turn, group: StreamsGroup, member: StreamsMember): void {
  const { active, ...copies } = member.assigned
  const epochs = new Map(Array.from(active.keys(), (task) => [task, 0]))
  writeCurrent(turn, group.groupId, {
    ...member,
    epoch: STATIC_LEAVE_EPOCH,
    assigned: { ...copies, active: epochs },
    revoking: NO_TASKS,
  })
}

export function removeMember(turn: Turn, group: StreamsGroup, memberId: string): void {
  const { groupId, members } = group
  writeRemoval(turn, groupId, memberId)
  const epoch = group.epoch + 1
  writeEpoch(turn, group, { epoch })
  const activity = activityOf(turn, groupId)
  if (members.size === 1) {
    writeAssignmentEpoch(turn, groupId, { assignmentEpoch: epoch, assignmentTimestamp: 0 })
    activity.shutdownBy = null
  }
  activity.offsets.delete(memberId)
  stopTimers(turn, groupId, memberId)
}
