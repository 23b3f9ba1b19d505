// Handles ShareGroupHeartbeat (API 76, KIP-932). A member uses it to join, to report its
// subscription, to receive its assignment and to leave. The checks run in the same order as in
// Apache Kafka.
import { errors } from '../../../../../protocol/errors.ts'
import { isSameAssignment, topicPartitionsOf } from '../modern/assignment.ts'
import { runOrRollBack } from '../modern/attempt.ts'
import { checkMemberEpoch } from '../modern/member-epoch.ts'
import { unknownMember } from '../modern/named-member.ts'
import { startTimer, stopTimer } from '../modern/member-timers.ts'
import {
  isGroupError,
  type GroupError,
  groupError,
  lostGroup,
  otherGroupType,
} from '../modern/group-error.ts'
import { targetOf, topicIdsOf } from '../modern/target.ts'
import type { Caller } from '../messages.ts'
import { draftOf } from '../modern/draft.ts'
import { hasGroup, type GroupContext } from '../shard-state.ts'
import { maybeBumpEpoch, maybeUpdateTarget } from './epoch.ts'
import type {
  ShareGroupExchange,
  ShareHeartbeatRequest,
  ShareHeartbeatResponse,
  StatesToInitialize,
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
import { missingStates, startInitializeTimers } from './states.ts'
import { topicsHash } from '../modern/topics-hash.ts'
import { heartbeatInterval } from '../modern/heartbeat-interval.ts'
import { trackNewMemberConnection } from '../classic/ghosts.ts'
import { reportJoin, reportLeave } from '../group-events.ts'

interface HeartbeatResult {
  readonly response: Partial<ShareHeartbeatResponse>
  readonly toInitialize: StatesToInitialize
}

const LEAVE_EPOCH = -1

export function shareHeartbeat(
  context: GroupContext,
  caller: Caller,
  request: ShareHeartbeatRequest,
): ShareGroupExchange['share-heartbeat']['response'] {
  const result = runOrRollBack<HeartbeatResult>(context, () =>
    request.memberEpoch === LEAVE_EPOCH
      ? leave(context, request)
      : heartbeat(context, caller, request),
  )
  if (isGroupError(result))
    return { response: { ...DEFAULT_RESPONSE, ...result }, toInitialize: [] }
  startInitializeTimers(context, request.groupId, result.toInitialize)
  return {
    response: { ...DEFAULT_RESPONSE, ...result.response },
    toInitialize: result.toInitialize,
  }
}

const DEFAULT_RESPONSE: ShareHeartbeatResponse = {
  throttleTimeMs: 0,
  errorCode: errors.NONE,
  errorMessage: null,
  memberId: null,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  assignment: null,
}

function heartbeat(
  context: GroupContext,
  caller: Caller,
  request: ShareHeartbeatRequest,
): HeartbeatResult | GroupError {
  const { groupId, memberId, memberEpoch, subscribedTopicNames } = request
  const draft = openGroup(context, request)
  if (isGroupError(draft)) return draft
  const before = admit(draft, request)
  if (isGroupError(before)) return before
  const metadata = {
    rackId: request.rackId ?? before.rackId,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    subscribedTopicNames:
      subscribedTopicNames === null
        ? before.subscribedTopicNames
        : [...new Set(subscribedTopicNames)].sort(),
  }
  const changed = { ...before, ...metadata }
  const isNew = !draft.group.members.has(memberId)
  if (isNew || JSON.stringify(changed) !== JSON.stringify(before)) writeMember(draft, changed)
  const hasNewNames = String(before.subscribedTopicNames) !== String(metadata.subscribedTopicNames)
  if (isNew || hasNewNames) reportJoin(context, groupId, changed, isNew ? 'joined' : 'resubscribed')
  const isNewEpoch = maybeBumpEpoch(draft, hasNewNames)
  maybeUpdateTarget(draft)
  const member = reconcile(draft, memberId, isNewEpoch)
  const toInitialize = missingStates(draft)
  renewSession(context, groupId, memberId)
  trackNewMemberConnection(context, caller, groupId, { memberId, instanceId: null })
  const sendsAssignment =
    memberEpoch === 0 ||
    subscribedTopicNames !== null ||
    !isSameAssignment(before.assigned, member.assigned)
  const response = {
    memberId,
    memberEpoch: member.epoch,
    heartbeatIntervalMs: heartbeatInterval(
      context,
      draft.group,
      caller.isLibrdkafka === true && member.assigned.size > 0,
    ),
    assignment: sendsAssignment ? { topicPartitions: topicPartitionsOf(member.assigned) } : null,
  }
  return { response, toInitialize }
}

/** Returns a draft of the group. Only a joining member (epoch 0) can create a group. */
function openGroup(
  context: GroupContext,
  { groupId, memberEpoch }: ShareHeartbeatRequest,
): Draft | GroupError {
  const group = shareGroupOf(context.state, groupId)
  if (group !== undefined) return draftOf(context, group)
  if (hasGroup(context, groupId)) {
    return otherGroupType(`Group ${groupId} is not a share group.`)
  }
  if (memberEpoch === 0) return newDraft(context, groupId)
  return lostGroup(`Share group ${groupId} not found.`)
}

/** Validates the sender and returns its member state from before this heartbeat. */
function admit(
  { context, group }: Draft,
  { memberId, memberEpoch }: ShareHeartbeatRequest,
): ShareMember | GroupError {
  const known = group.members.get(memberId)
  const maxSize = context.environment.image.settings.broker['group.share.max.size']
  if (known === undefined && group.members.size >= maxSize) {
    const message = `The share group has reached its maximum capacity of ${maxSize} members.`
    return groupError(errors.GROUP_MAX_SIZE_REACHED, message)
  }
  if (known !== undefined) return checkMemberEpoch(known, memberEpoch, true) ?? known
  return memberEpoch === 0 ? blankMember(memberId) : unknownMember(group.groupId, memberId)
}

/**
 * Gives the member its target assignment immediately. In a share group, no other member has to
 * revoke anything first.
 */
function reconcile(draft: Draft, memberId: string, isNewEpoch: boolean): ShareMember {
  const { group, context } = draft
  const member = group.members.get(memberId)!
  const isAtAssignmentEpoch = member.epoch === group.assignmentEpoch
  if (isAtAssignmentEpoch && !isNewEpoch) return member
  const topicIds = topicIdsOf(context.environment.image.cluster, member.subscribedTopicNames)
  const target = [...targetOf(group, memberId)]
  const assigned = new Map(target.filter(([topicId]) => topicIds.has(topicId)))
  const epochs = { epoch: group.assignmentEpoch, previousEpoch: member.epoch }
  const next = { ...member, ...(isAtAssignmentEpoch ? {} : epochs), assigned }
  if (isAtAssignmentEpoch && isSameAssignment(member.assigned, assigned)) return member
  writeAssignment(draft, next)
  return next
}

export function renewSession(context: GroupContext, groupId: string, memberId: string): void {
  const timeoutMs = context.environment.image.settings.of(groupId)['share.session.timeout.ms']
  startTimer(context, { kind: 'share-session', groupId, memberId }, timeoutMs)
}

function leave(
  context: GroupContext,
  { groupId, memberId }: ShareHeartbeatRequest,
): HeartbeatResult | GroupError {
  const group = shareGroupOf(context.state, groupId)
  if (group === undefined) {
    if (hasGroup(context, groupId)) return otherGroupType(`Group ${groupId} is not a share group.`)
    return groupError(errors.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`)
  }
  if (!group.members.has(memberId)) return unknownMember(groupId, memberId)
  reportLeave(context, group, { memberId }, 'left')
  removeMember(draftOf(context, group), memberId)
  return { response: { memberId, memberEpoch: LEAVE_EPOCH }, toInitialize: [] }
}

export function removeMember(draft: Draft, memberId: string): void {
  const { context, groupId } = draft
  writeRemoval(draft, memberId)
  stopTimer(context, { kind: 'share-session', groupId, memberId })
  const { group } = draft
  const metadataHash = topicsHash(context.environment.image.cluster, subscribedTopics(group))
  const epoch = group.epoch + 1
  write(draft, 'ShareGroupMetadata', {}, { epoch, metadataHash })
  if (group.members.size > 0) return
  const value = { assignmentEpoch: epoch, assignmentTimestamp: 0 }
  write(draft, 'ShareGroupTargetAssignmentMetadata', {}, value)
}
