// Handles ShareGroupHeartbeat (API 76, KIP-932). A member uses it to join, to report its
// subscription, to receive its assignment and to leave. The checks run in the same order as in
// Apache Kafka.
import { errors } from '../../../../../protocol/errors.ts'
import { isSameAssignment, topicPartitionsOf } from '../modern/assignment.ts'
import { attempt } from '../modern/attempt.ts'
import { checkMemberEpoch } from '../modern/member-epoch.ts'
import { unknownMember } from '../modern/named-member.ts'
import { startTimer, stopTimer } from '../modern/member-timers.ts'
import { isRefusal, type Refusal, refuse } from '../modern/refusal.ts'
import { targetOf, topicIdsOf } from '../modern/target.ts'
import type { Caller } from '../messages.ts'
import { draftOf } from '../modern/draft.ts'
import { hasGroup, type Turn } from '../shard-state.ts'
import { renewEpoch, renewTarget } from './epoch.ts'
import type {
  ShareGroupExchange,
  ShareHeartbeatRequest,
  ShareHeartbeatResponse,
  StatesToMake,
} from './messages.ts'
import {
  blankMember,
  type Draft,
  newDraft,
  shareGroupOf,
  type ShareMember,
  subscribedTopics,
  write,
  writeAssignment,
  writeMember,
  writeRemoval,
} from './share-group.ts'
import { missingStates, watchAttempts } from './states.ts'
import { topicsHash } from '../modern/topics-hash.ts'

interface Beat {
  readonly response: Partial<ShareHeartbeatResponse>
  readonly toMake: StatesToMake
}

const LEAVES = -1

export function shareHeartbeat(
  turn: Turn,
  caller: Caller,
  request: ShareHeartbeatRequest,
): ShareGroupExchange['share-heartbeat']['reply'] {
  const beat = attempt<Beat>(turn, () =>
    request.memberEpoch === LEAVES ? leave(turn, request) : heartbeat(turn, caller, request),
  )
  if (isRefusal(beat)) return { response: { ...NO_NEWS, ...beat }, toMake: [] }
  watchAttempts(turn, request.groupId, beat.toMake)
  return { response: { ...NO_NEWS, ...beat.response }, toMake: beat.toMake }
}

const NO_NEWS: ShareHeartbeatResponse = {
  throttleTimeMs: 0,
  errorCode: errors.NONE,
  errorMessage: null,
  memberId: null,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  assignment: null,
}

function heartbeat(turn: Turn, caller: Caller, request: ShareHeartbeatRequest): Beat | Refusal {
  const { groupId, memberId, memberEpoch, subscribedTopicNames } = request
  const draft = openGroup(turn, request)
  if (isRefusal(draft)) return draft
  const before = admit(draft, request)
  if (isRefusal(before)) return before
  const said = {
    rackId: request.rackId ?? before.rackId,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    subscribedTopicNames:
      subscribedTopicNames === null
        ? before.subscribedTopicNames
        : [...new Set(subscribedTopicNames)].sort(),
  }
  const changed = { ...before, ...said }
  const isNew = !draft.group.members.has(memberId)
  if (isNew || JSON.stringify(changed) !== JSON.stringify(before)) writeMember(draft, changed)
  const hasNewNames = String(before.subscribedTopicNames) !== String(said.subscribedTopicNames)
  const isNewEpoch = renewEpoch(draft, hasNewNames)
  renewTarget(draft)
  const member = reconcile(draft, memberId, isNewEpoch)
  const toMake = missingStates(draft)
  renewSession(turn, groupId, memberId)
  const isTold =
    memberEpoch === 0 ||
    subscribedTopicNames !== null ||
    !isSameAssignment(before.assigned, member.assigned)
  const response = {
    memberId,
    memberEpoch: member.epoch,
    heartbeatIntervalMs: turn.around.image.settings.of(groupId)['share.heartbeat.interval.ms'],
    assignment: isTold ? { topicPartitions: topicPartitionsOf(member.assigned) } : null,
  }
  return { response, toMake }
}

/** Returns a draft of the group. Only a joining member (epoch 0) can create a group. */
function openGroup(turn: Turn, { groupId, memberEpoch }: ShareHeartbeatRequest): Draft | Refusal {
  const group = shareGroupOf(turn.state, groupId)
  if (group !== undefined) return draftOf(turn, group)
  if (hasGroup(turn, groupId)) {
    return refuse(errors.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a share group.`)
  }
  if (memberEpoch === 0) return newDraft(turn, groupId)
  return refuse(errors.GROUP_ID_NOT_FOUND, `Share group ${groupId} not found.`)
}

/** Validates the sender and returns its member state from before this heartbeat. */
function admit(
  { turn, group }: Draft,
  { memberId, memberEpoch }: ShareHeartbeatRequest,
): ShareMember | Refusal {
  const known = group.members.get(memberId)
  const maxSize = turn.around.image.settings.broker['group.share.max.size']
  if (known === undefined && group.members.size >= maxSize) {
    const message = `The share group has reached its maximum capacity of ${maxSize} members.`
    return refuse(errors.GROUP_MAX_SIZE_REACHED, message)
  }
  if (known !== undefined) return checkMemberEpoch(known, memberEpoch, true) ?? known
  return memberEpoch === 0 ? blankMember(memberId) : unknownMember(group.groupId, memberId)
}

/**
 * Gives the member its target assignment immediately. In a share group, no other member has to
 * revoke anything first.
 */
function reconcile(draft: Draft, memberId: string, isNewEpoch: boolean): ShareMember {
  const { group, turn } = draft
  const member = group.members.get(memberId)!
  const isThere = member.epoch === group.assignmentEpoch
  if (isThere && !isNewEpoch) return member
  const topicIds = topicIdsOf(turn.around.image.cluster, member.subscribedTopicNames)
  const target = [...targetOf(group, memberId)]
  const assigned = new Map(target.filter(([topicId]) => topicIds.has(topicId)))
  const epochs = { epoch: group.assignmentEpoch, previousEpoch: member.epoch }
  const next = { ...member, ...(isThere ? {} : epochs), assigned }
  if (isThere && isSameAssignment(member.assigned, assigned)) return member
  writeAssignment(draft, next)
  return next
}

export function renewSession(turn: Turn, groupId: string, memberId: string): void {
  const timeoutMs = turn.around.image.settings.of(groupId)['share.session.timeout.ms']
  startTimer(turn, { kind: 'share-session', groupId, memberId }, timeoutMs)
}

function leave(turn: Turn, { groupId, memberId }: ShareHeartbeatRequest): Beat | Refusal {
  const group = shareGroupOf(turn.state, groupId)
  if (group === undefined) {
    const why = hasGroup(turn, groupId) ? 'is not a share group' : 'not found'
    return refuse(errors.GROUP_ID_NOT_FOUND, `Group ${groupId} ${why}.`)
  }
  if (!group.members.has(memberId)) return unknownMember(groupId, memberId)
  removeMember(draftOf(turn, group), memberId)
  return { response: { memberId, memberEpoch: LEAVES }, toMake: [] }
}

export function removeMember(draft: Draft, memberId: string): void {
  const { turn, groupId } = draft
  writeRemoval(draft, memberId)
  stopTimer(turn, { kind: 'share-session', groupId, memberId })
  const { group } = draft
  const metadataHash = topicsHash(turn.around.image.cluster, subscribedTopics(group))
  const epoch = group.epoch + 1
  write(draft, 'ShareGroupMetadata', {}, { epoch, metadataHash })
  if (group.members.size > 0) return
  const value = { assignmentEpoch: epoch, assignmentTimestamp: 0 }
  write(draft, 'ShareGroupTargetAssignmentMetadata', {}, value)
}
