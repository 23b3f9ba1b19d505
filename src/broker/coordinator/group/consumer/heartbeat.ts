// Handles ConsumerGroupHeartbeat (API 68, versions 0-1). A member uses it to join, to report its
// subscription and owned partitions, and to receive its assignment. The checks run in the same
// order as in Apache Kafka. See KIP-848 and KIP-1082.
import { randomUuid } from '../../../../../base/uuid.ts'
import { errors } from '../../../../../protocol/errors.ts'
import {
  type Assignment,
  assignmentOf,
  isSameAssignment,
  isWithin,
  topicPartitionsOf,
} from '../modern/assignment.ts'
import {
  disconnectedMembers,
  trackNewMemberConnection,
  trackMemberConnection,
} from '../classic/ghosts.ts'
import { runOrRollBack } from '../modern/attempt.ts'
import { checkMemberEpoch } from '../modern/member-epoch.ts'
import { validateMemberId, STATIC_LEAVE_EPOCH, unknownMember } from '../modern/named-member.ts'
import {
  isGroupError,
  type GroupError,
  groupError,
  lostGroup,
  otherGroupType,
} from '../modern/group-error.ts'
import type { Caller, ConsumerHeartbeatRequest, ConsumerHeartbeatResponse } from '../messages.ts'
import { draftOf } from '../modern/draft.ts'
import { type GroupContext, findGroup, hasGroup } from '../shard-state.ts'
import { checkSize, replaceStaticMember } from './admission.ts'
import {
  blankMember,
  isReconciled,
  type ConsumerMember,
  type MemberMetadata,
  staticMember,
  usesClassicProtocol,
} from './consumer-group.ts'
import { consumerGroupOf, type Draft, newDraft, writeMetadata } from './consumer-records.ts'
import { preferredAssignor, maybeBumpEpoch, maybeUpdateTarget } from './epoch.ts'
import { leaveGroup } from './leave.ts'
import { changePattern, refreshPatterns } from './patterns.ts'
import { reconcileMember } from './reconcile-member.ts'
import { renewSession } from './sessions.ts'
import { retireClassicGroup, upgradeGroup } from './upgrade.ts'
import { heartbeatInterval, noteSlowHandover } from '../modern/heartbeat-interval.ts'
import { reportJoin } from '../group-events.ts'

export function consumerHeartbeat(
  context: GroupContext,
  caller: Caller,
  request: ConsumerHeartbeatRequest,
): ConsumerHeartbeatResponse {
  trackMemberConnection(context, caller, request, request.memberId)
  const isLeaving = request.memberEpoch < 0
  const response = runOrRollBack(context, () =>
    isLeaving ? leaveGroup(context, request) : heartbeat(context, caller, request),
  )
  // A successful join may have upgraded a classic group, which is now discarded. After a leave, a
  // classic group can only be the result of a downgrade, so it must stay.
  if (!isLeaving && !isGroupError(response)) retireClassicGroup(context, request.groupId)
  return { ...DEFAULT_RESPONSE, ...response }
}

const DEFAULT_RESPONSE: ConsumerHeartbeatResponse = {
  throttleTimeMs: 0,
  errorCode: errors.NONE,
  errorMessage: null,
  memberId: null,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  assignment: null,
}

type Response = Partial<ConsumerHeartbeatResponse>

function heartbeat(
  context: GroupContext,
  caller: Caller,
  request: ConsumerHeartbeatRequest,
): Response | GroupError {
  const { groupId } = request
  const draft = openGroup(context, request)
  if (isGroupError(draft)) return draft
  const memberId =
    request.memberId === '' ? randomUuid(context.environment.random) : request.memberId
  const full = checkSize(draft, memberId, request.instanceId)
  if (full !== undefined) return full
  const reported = request.topicPartitions === null ? null : assignmentOf(request.topicPartitions)
  const isNew = !draft.group.members.has(memberId)
  const before = admit(draft, { ...request, memberId }, reported)
  if (isGroupError(before)) return before

  const assignor = preferredAssignor(draft)
  const metadata = metadataOf(before, caller, request)
  if (!isSameMetadata(before, metadata)) writeMetadata(draft, { ...before, ...metadata })
  const pattern = changePattern(draft, before, metadata)
  if (typeof pattern === 'object') return pattern
  refreshPatterns(draft, request.mayDescribe)
  const hasNewNames = !isSameList(before.subscribedTopicNames, metadata.subscribedTopicNames)
  const hasNewAssignor = preferredAssignor(draft) !== assignor
  maybeBumpEpoch(draft, hasNewNames || hasNewAssignor || pattern === 'resolved')
  maybeUpdateTarget(draft)
  const hasNewSubscription = hasNewNames || pattern !== 'same'
  const member = reconcileMember(draft, memberId, { hasNewSubscription, reported })
  if (isGroupError(member)) return member
  if (isNew || hasNewSubscription)
    reportJoin(context, groupId, member, isNew ? 'joined' : 'resubscribed')
  renewSession(context, groupId, member)
  if (request.memberEpoch === 0) trackNewMemberConnection(context, caller, groupId, member)

  const isFullRequest =
    request.rebalanceTimeoutMs !== -1 &&
    (request.subscribedTopicNames ?? request.subscribedTopicRegex) !== null &&
    reported !== null
  if (request.memberEpoch === 0 && caller.isLibrdkafka && !isReconciled(member, member.epoch))
    noteSlowHandover(context, draft.group.groupId)
  const sendsAssignment =
    request.memberEpoch === 0 ||
    isFullRequest ||
    !isSameAssignment(before.assigned, member.assigned)
  return {
    memberId,
    memberEpoch: member.epoch,
    heartbeatIntervalMs: heartbeatInterval(
      context,
      draft.group,
      caller.isLibrdkafka === true && isSettled(draft, member),
    ),
    assignment: sendsAssignment ? { topicPartitions: topicPartitionsOf(member.assigned) } : null,
  }
}

/** Whether the member expects no new assignment, unless another member joins or leaves. */
function isSettled({ context, group }: Draft, member: ConsumerMember): boolean {
  const { topicsByName } = context.environment.image.cluster
  return (
    isReconciled(member, group.epoch) &&
    member.assigned.size > 0 &&
    member.subscribedTopicNames.every((name) => topicsByName.has(name)) &&
    disconnectedMembers(context.state, group.groupId).length === 0
  )
}

/**
 * Returns a draft of the group. Only a joining member (epoch 0) can create a group or upgrade a
 * classic one.
 */
function openGroup(context: GroupContext, request: ConsumerHeartbeatRequest): Draft | GroupError {
  const { groupId } = request
  const group = consumerGroupOf(context.state, groupId)
  if (group !== undefined) return draftOf(context, group)
  const classic = findGroup(context, groupId)
  if (classic !== undefined && request.memberEpoch === 0) return upgradeGroup(context, classic)
  if (hasGroup(context, groupId)) {
    return otherGroupType(`Group ${groupId} is not a consumer group.`)
  }
  if (request.memberEpoch === 0) return newDraft(context, groupId)
  return lostGroup(`Consumer group ${groupId} not found.`)
}

/**
 * Validates the sender and returns its member state. A new member gets a blank state, and a
 * rejoining static member takes over the state of the member that it replaces.
 */
function admit(
  draft: Draft,
  request: Pick<ConsumerHeartbeatRequest, 'memberId' | 'memberEpoch' | 'instanceId'>,
  reported: Assignment | null,
): ConsumerMember | GroupError {
  const { memberId, memberEpoch, instanceId } = request
  const isJoining = memberEpoch === 0
  const known =
    instanceId === null
      ? draft.group.members.get(memberId)
      : admitStatic(draft, { memberId, instanceId, isJoining })
  if (known === undefined) {
    return isJoining ? blankMember(memberId) : unknownMember(draft.groupId, memberId)
  }
  if (isGroupError(known)) return known
  const mayHaveMissedResponse = reported !== null && isWithin(reported, known.assigned)
  return checkMemberEpoch(known, memberEpoch, mayHaveMissedResponse) ?? known
}

function admitStatic(
  draft: Draft,
  sender: { readonly memberId: string; readonly instanceId: string; readonly isJoining: boolean },
): ConsumerMember | GroupError | undefined {
  const { memberId, instanceId, isJoining } = sender
  const known = staticMember(draft.group, instanceId)
  if (isJoining) {
    if (known === undefined) return draft.group.members.get(memberId)
    // A static member that uses the classic protocol can be replaced without leaving first, so that
    // it can restart with the consumer protocol.
    if (known.epoch !== STATIC_LEAVE_EPOCH && !usesClassicProtocol(known)) {
      const message =
        `Static member ${memberId} with instance id ${instanceId} cannot join the group ` +
        `because the instance id is owned by member ${known.memberId}.`
      return groupError(errors.UNRELEASED_INSTANCE_ID, message)
    }
    return replaceStaticMember(draft, known, memberId)
  }
  if (known === undefined) {
    return groupError(errors.UNKNOWN_MEMBER_ID, `Instance id ${instanceId} is unknown.`)
  }
  return validateMemberId(known, { groupId: draft.groupId, memberId, instanceId })
}

/**
 * Returns the member's updated metadata. Fields that the heartbeat omits keep their previous
 * values.
 */
function metadataOf(
  before: MemberMetadata,
  caller: Caller,
  request: ConsumerHeartbeatRequest,
): MemberMetadata {
  const { rebalanceTimeoutMs, subscribedTopicNames: names } = request
  return {
    instanceId: request.instanceId ?? before.instanceId,
    rackId: request.rackId ?? before.rackId,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    subscribedTopicNames: names === null ? before.subscribedTopicNames : sorted(names),
    subscribedTopicRegex: request.subscribedTopicRegex ?? before.subscribedTopicRegex,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : rebalanceTimeoutMs,
    serverAssignor: request.serverAssignor ?? before.serverAssignor,
    classicMemberMetadata: null,
  }
}

function sorted(names: readonly string[]): string[] {
  return [...new Set(names)].sort()
}

function isSameMetadata(left: MemberMetadata, right: MemberMetadata): boolean {
  return (
    left.instanceId === right.instanceId &&
    left.rackId === right.rackId &&
    left.clientId === right.clientId &&
    left.clientHost === right.clientHost &&
    isSameList(left.subscribedTopicNames, right.subscribedTopicNames) &&
    left.subscribedTopicRegex === right.subscribedTopicRegex &&
    left.rebalanceTimeoutMs === right.rebalanceTimeoutMs &&
    left.serverAssignor === right.serverAssignor &&
    left.classicMemberMetadata === right.classicMemberMetadata
  )
}

/** Compares two sorted lists of names. */
function isSameList(left: readonly string[], right: readonly string[]): boolean {
  if (left === right) return true
  return left.length === right.length && left.every((name, i) => name === right[i])
}
