// Removes members from a consumer group when they leave or time out.
import { errors } from '../../../../../protocol/errors.ts'
import { attempt } from '../modern/attempt.ts'
import { isPausing, namedMember, STATIC_LEAVE_EPOCH } from '../modern/named-member.ts'
import { isRefusal, type Refusal, refuse } from '../modern/refusal.ts'
import type { ConsumerHeartbeatRequest, ConsumerHeartbeatResponse } from '../messages.ts'
import { draftOf } from '../modern/draft.ts'
import type { Turn } from '../shard-state.ts'
import {
  type ConsumerGroup,
  type ConsumerMember,
  patternOf,
  staticMember,
} from './consumer-group.ts'
import {
  consumerGroupOf,
  type Draft,
  write,
  writeAssignment,
  writeRemoval,
} from './consumer-records.ts'
import { downgradeGroup } from './downgrade.ts'
import { renewEpoch } from './epoch.ts'
import { stopTimers, watchRevocation } from './sessions.ts'

export function leaveGroup(
  turn: Turn,
  request: ConsumerHeartbeatRequest,
): Partial<ConsumerHeartbeatResponse> | Refusal {
  const { groupId, memberId, instanceId, memberEpoch } = request
  const group = consumerGroupOf(turn.state, groupId)
  if (group === undefined) {
    return refuse(errors.GROUP_ID_NOT_FOUND, `Consumer group ${groupId} not found.`)
  }
  const found = instanceId === null ? group.members.get(memberId) : staticMember(group, instanceId)
  const member = namedMember(found, request)
  if (isRefusal(member)) return member
  const draft = draftOf(turn, group)
  if (isPausing(request)) pause(draft, member)
  else removeMembers(draft, [member])
  return { memberId, memberEpoch }
}

/**
 * Marks a static member as having left temporarily. Its assignment epochs are reset to 0, so that
 * its commits are accepted after it rejoins.
 */
function pause(draft: Draft, member: ConsumerMember): void {
  const assigned = new Map(
    Array.from(member.assigned, ([topicId, partitions]) => [
      topicId,
      new Map(Array.from(partitions.keys(), (partition) => [partition, 0])),
    ]),
  )
  const away = { ...member, epoch: STATIC_LEAVE_EPOCH, assigned, revoking: new Map() }
  writeAssignment(draft, away)
  watchRevocation(draft.turn, draft.groupId, away)
}

/** Removes a member that timed out or whose process has exited. */
export function expelMember(turn: Turn, group: ConsumerGroup, memberId: string): void {
  const member = group.members.get(memberId)
  if (member === undefined) return
  attempt(turn, () => {
    const draft = draftOf(turn, group)
    removeMembers(draft, [member])
    return draft
  })
}

export function removeMembers(draft: Draft, members: readonly ConsumerMember[]): void {
  const leaving = new Set(members.map(({ memberId }) => memberId))
  const staying = [...draft.group.members.values()].filter(({ memberId }) => !leaving.has(memberId))
  if (downgradeGroup(draft, staying)) return
  for (const { memberId } of members) {
    writeRemoval(draft, memberId)
    stopTimers(draft.turn, draft.groupId, memberId)
  }
  for (const member of members) forgetPattern(draft, patternOf(member))
  renewEpoch(draft, true)
  if (staying.length > 0) return
  // Complete the empty group's assignment now, without a timestamp, so that the next member does
  // not wait for the assignment interval.
  const value = { assignmentEpoch: draft.group.epoch, assignmentTimestamp: 0 }
  write(draft, 'ConsumerGroupTargetAssignmentMetadata', {}, value)
}

/** Deletes a resolved regular expression if no member subscribes to it any more. */
export function forgetPattern(draft: Draft, pattern: string | undefined): void {
  if (pattern === undefined || !draft.group.patterns.has(pattern)) return
  for (const member of draft.group.members.values()) if (patternOf(member) === pattern) return
  write(draft, 'ConsumerGroupRegularExpression', { regularExpression: pattern }, null)
}
