// Serves members that use the classic protocol inside a consumer group, during a migration between
// the two protocols. The broker acts as their group leader, and a member's epoch serves as its
// generation. A member that must revoke partitions, or can receive new ones, is told to rejoin.
//
// If partitions are added to a topic and the next heartbeat is a classic member's, Samsa computes
// the assignment and returns REBALANCE_IN_PROGRESS. Apache Kafka returns no error until a join or a
// consumer protocol heartbeat computes the assignment.
import { randomUuid } from '../../../../../base/uuid.ts'
import { copyUnpooled } from '../../../../../base/unpooled.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { MalformedFrame } from '../../../../../protocol/wire/reader.ts'
import { EMPTY_ASSIGNMENT } from '../classic/classic-group.ts'
import { trackNewMemberConnection, trackMemberConnection } from '../classic/ghosts.ts'
import { rebalanceTimeoutIn } from '../classic/join.ts'
import { joinFailure } from '../classic/rebalance.ts'
import { syncFailure } from '../classic/sync.ts'
import type {
  Caller,
  HeartbeatRequest,
  JoinGroupRequest,
  JoinGroupResponse,
  LeaveGroupRequest,
  LeaveGroupResponse,
  SyncGroupRequest,
  SyncGroupResponse,
} from '../messages.ts'
import { runOrRollBack } from '../modern/attempt.ts'
import { draftOf } from '../modern/draft.ts'
import { isRunning, startTimer, stopTimer } from '../modern/member-timers.ts'
import { isGroupError, type GroupError, groupError } from '../modern/group-error.ts'
import { targetOf } from '../modern/target.ts'
import { mayMigrate } from '../settings.ts'
import type { GroupContext } from '../shard-state.ts'
import { checkSize, replaceStaticMember } from './admission.ts'
import {
  blankMember,
  type ConsumerGroup,
  type ConsumerMember,
  patternOf,
  staticMember,
  UNRELEASED_PARTITIONS,
  UNREVOKED_PARTITIONS,
} from './consumer-group.ts'
import { consumerGroupOf, type Draft, writeMetadata } from './consumer-records.ts'
import { downgradeGroup } from './downgrade.ts'
import { encodeAssignment, subscriptionIn } from './embedded-protocol.ts'
import { maybeBumpEpoch, maybeUpdateTarget } from './epoch.ts'
import { deleteUnusedPattern, removeMembers } from './leave.ts'
import { reconcileMember } from './reconcile-member.ts'
import { renewSession } from './sessions.ts'
import { reportJoin, reportLeave } from '../group-events.ts'

export function joinConsumerGroup(
  context: GroupContext,
  caller: Caller,
  request: JoinGroupRequest,
): JoinGroupResponse {
  trackMemberConnection(context, caller, request, request.memberId)
  const response = runOrRollBack(context, () => join(context, caller, request))
  // A MEMBER_ID_REQUIRED response has an error code too, but it is already complete and carries the
  // member id.
  return 'generationId' in response ? response : joinFailure(response.errorCode, '')
}

function join(
  context: GroupContext,
  caller: Caller,
  request: JoinGroupRequest,
): JoinGroupResponse | GroupError {
  const { groupId, groupInstanceId: instanceId } = request
  const draft = draftOf(context, consumerGroupOf(context.state, groupId)!)
  const isNew = request.memberId === ''
  const memberId = isNew ? randomUuid(context.environment.random) : request.memberId
  const error = checkSize(draft, memberId, instanceId) ?? checkProtocols(draft, request)
  if (error !== undefined) return error
  if (isNew && instanceId === null && caller.apiVersion >= 4) {
    return joinFailure(errors.MEMBER_ID_REQUIRED, memberId)
  }
  const isReturningStaticMember = isNew && staticMember(draft.group, instanceId) !== undefined
  const before = admit(draft, { ...request, memberId }, isNew)
  if (isGroupError(before)) return before
  const updated = memberFromJoin(draft, before, { caller, request })
  if (isGroupError(updated)) return updated
  const { member: changed, owned } = updated
  writeMetadata(draft, changed)
  deleteUnusedPattern(draft, patternOf(before))
  const hasNewSubscription =
    patternOf(before) !== undefined ||
    before.subscribedTopicNames.join('\n') !== changed.subscribedTopicNames.join('\n')
  const hasJoined = !consumerGroupOf(context.state, groupId)!.members.has(memberId)
  if (hasJoined || hasNewSubscription)
    reportJoin(context, groupId, changed, hasJoined ? 'joined' : 'resubscribed')
  maybeBumpEpoch(draft, hasNewSubscription)
  maybeUpdateTarget(draft)
  const member = reconcileMember(draft, memberId, { hasNewSubscription, reported: owned })
  if (isGroupError(member)) return member
  const isDowngraded =
    isReturningStaticMember && downgradeGroup(draft, [...draft.group.members.values()])
  if (!isDowngraded) {
    trackNewMemberConnection(context, caller, groupId, member)
    stopTimer(context, { kind: 'consumer-join', groupId, memberId })
    renewSession(context, groupId, member)
    startTimer(context, { kind: 'consumer-sync', groupId, memberId }, member.rebalanceTimeoutMs)
  }
  return {
    ...joinFailure(errors.NONE, memberId),
    generationId: member.epoch,
    protocolType: 'consumer',
    protocolName: request.protocols[0]!.name,
  }
}

/**
 * Checks that the migration policy allows classic members, and that all classic members have a
 * protocol in common. The group needs that protocol if it is downgraded.
 */
function checkProtocols(
  { group, context }: Draft,
  request: JoinGroupRequest,
): GroupError | undefined {
  const { settings } = context.environment.image
  const others = [...group.members.values()].flatMap(({ memberId, classicMemberMetadata }) =>
    classicMemberMetadata === null || memberId === request.memberId
      ? []
      : [new Set(classicMemberMetadata.supportedProtocols.map(({ name }) => name))],
  )
  const isShared = ({ name }: { readonly name: string }): boolean =>
    others.every((names) => names.has(name))
  const isAllowed =
    (mayMigrate(settings, 'UPGRADE') || mayMigrate(settings, 'DOWNGRADE')) &&
    request.protocolType === 'consumer' &&
    request.protocols.some(isShared)
  if (isAllowed) return undefined
  const message =
    `Member ${request.memberId} cannot join with the classic protocol. Either its protocols ` +
    'are incompatible with the group, or group.consumer.migration.policy is disabled.'
  return groupError(errors.INCONSISTENT_GROUP_PROTOCOL, message)
}

function admit(
  draft: Draft,
  request: JoinGroupRequest,
  isNew: boolean,
): ConsumerMember | GroupError {
  const { memberId, groupInstanceId: instanceId } = request
  if (instanceId === null) return draft.group.members.get(memberId) ?? blankMember(memberId)
  if (!isNew) return findMember(draft.group, memberId, instanceId)
  const old = staticMember(draft.group, instanceId)
  return old === undefined ? blankMember(memberId) : replaceStaticMember(draft, old, memberId)
}

function memberFromJoin(
  { context }: Draft,
  before: ConsumerMember,
  { caller, request }: { readonly caller: Caller; readonly request: JoinGroupRequest },
) {
  try {
    const { cluster } = context.environment.image
    const { topics, rackId, owned } = subscriptionIn(cluster, request.protocols[0]!.metadata)
    const supportedProtocols = request.protocols.map(({ name, metadata }) => ({
      name,
      metadata: copyUnpooled(metadata),
    }))
    const { sessionTimeoutMs } = request
    const member: ConsumerMember = {
      ...before,
      instanceId: request.groupInstanceId,
      rackId: rackId ?? before.rackId,
      clientId: caller.clientId,
      clientHost: caller.clientHost,
      subscribedTopicNames: topics,
      subscribedTopicRegex: '',
      rebalanceTimeoutMs: rebalanceTimeoutIn({ caller, request }),
      classicMemberMetadata: { sessionTimeoutMs, supportedProtocols },
    }
    return { member, owned }
  } catch (error) {
    if (!(error instanceof MalformedFrame)) throw error
    return groupError(errors.INCONSISTENT_GROUP_PROTOCOL, 'The subscription is malformed.')
  }
}

function findMember(
  group: ConsumerGroup,
  memberId: string,
  instanceId: string | null,
): ConsumerMember | GroupError {
  const member = instanceId === null ? group.members.get(memberId) : staticMember(group, instanceId)
  if (member === undefined)
    return groupError(errors.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of the group.`)
  if (member.memberId === memberId) return member
  return groupError(
    errors.FENCED_INSTANCE_ID,
    `Static member ${memberId} with instance id ${instanceId} was fenced by member ` +
      `${member.memberId}.`,
  )
}

/**
 * Returns the sender of the request, or an error unless it is a classic member with the generation
 * that it claims.
 */
function classicMember(
  group: ConsumerGroup,
  request: Pick<HeartbeatRequest, 'memberId' | 'groupInstanceId' | 'generationId'>,
): ConsumerMember | GroupError {
  const member = findMember(group, request.memberId, request.groupInstanceId)
  if (isGroupError(member)) return member
  if (member.classicMemberMetadata === null) {
    return groupError(
      errors.UNKNOWN_MEMBER_ID,
      `Member ${member.memberId} does not use the classic protocol.`,
    )
  }
  if (member.epoch === request.generationId) return member
  return groupError(
    errors.ILLEGAL_GENERATION,
    `Generation ${request.generationId} does not match epoch ${member.epoch} of member ` +
      `${member.memberId}.`,
  )
}

export function syncWithConsumerGroup(
  context: GroupContext,
  caller: Caller,
  request: SyncGroupRequest,
): SyncGroupResponse {
  const { groupId, protocolType, protocolName } = request
  trackMemberConnection(context, caller, request, request.memberId)
  const group = consumerGroupOf(context.state, groupId)!
  const member = classicMember(group, request)
  if (isGroupError(member)) return syncFailure(member.errorCode)
  const { memberId, classicMemberMetadata } = member
  const [first] = classicMemberMetadata!.supportedProtocols
  const isConsistent =
    (protocolType ?? 'consumer') === 'consumer' && (protocolName ?? first!.name) === first!.name
  if (!isConsistent) return syncFailure(errors.INCONSISTENT_GROUP_PROTOCOL)
  // A member with partitions to revoke is not told to rejoin yet, because it learns about them from
  // this assignment.
  if (group.assignmentEpoch > member.epoch && member.state !== UNREVOKED_PARTITIONS) {
    awaitJoin(context, groupId, member)
    return syncFailure(errors.REBALANCE_IN_PROGRESS)
  }
  stopTimer(context, { kind: 'consumer-sync', groupId, memberId })
  renewSession(context, groupId, member)
  const { cluster } = context.environment.image
  return {
    throttleTimeMs: 0,
    errorCode: errors.NONE,
    protocolType,
    protocolName,
    assignment: encodeAssignment(cluster, member.assigned, first!.metadata) ?? EMPTY_ASSIGNMENT,
  }
}

/** Handles a classic Heartbeat request and returns the error code for the response. */
export function heartbeatToConsumerGroup(
  context: GroupContext,
  caller: Caller,
  request: HeartbeatRequest,
): number {
  const { groupId, memberId } = request
  trackMemberConnection(context, caller, request, memberId)
  const before = consumerGroupOf(context.state, groupId)!
  const member = classicMember(before, request)
  if (isGroupError(member)) return member.errorCode
  renewSession(context, groupId, member)
  const group = withNewTarget(context, before)
  const hasToJoin =
    member.epoch < group.assignmentEpoch ||
    member.state === UNREVOKED_PARTITIONS ||
    (member.state === UNRELEASED_PARTITIONS && !awaitsPartitions(group, member))
  if (!hasToJoin) return errors.NONE
  awaitJoin(context, groupId, member)
  return errors.REBALANCE_IN_PROGRESS
}

/**
 * Updates the group epoch and the target assignment during a classic heartbeat. Normally a
 * ConsumerGroupHeartbeat does this, but the group may have only classic members. In that case
 * Apache Kafka leaves new partitions, and the partitions of departed members, unassigned.
 */
function withNewTarget(context: GroupContext, group: ConsumerGroup): ConsumerGroup {
  const done = runOrRollBack(context, () => {
    const draft = draftOf(context, group)
    maybeBumpEpoch(draft, false)
    maybeUpdateTarget(draft)
    return draft
  })
  return isGroupError(done) ? group : done.group
}

/** Returns whether another member still owns a partition in this member's target assignment. */
function awaitsPartitions(group: ConsumerGroup, member: ConsumerMember): boolean {
  for (const [topicId, partitions] of targetOf(group, member.memberId)) {
    const owners = group.owners.get(topicId)
    for (const partition of partitions.keys()) {
      const owner = owners?.get(partition)
      if (owner !== undefined && owner !== member.memberId) return true
    }
  }
  return false
}

function awaitJoin(context: GroupContext, groupId: string, member: ConsumerMember): void {
  const timer = { kind: 'consumer-join', groupId, memberId: member.memberId } as const
  if (!isRunning(context, timer)) startTimer(context, timer, member.rebalanceTimeoutMs)
}

export function leaveConsumerGroup(
  context: GroupContext,
  request: LeaveGroupRequest,
): LeaveGroupResponse {
  const group = consumerGroupOf(context.state, request.groupId)!
  const leaving = new Set<ConsumerMember>()
  const members = request.members.map(({ memberId, groupInstanceId }) => {
    // An admin client removes a static member by its group instance id alone.
    const known = memberId === '' ? staticMember(group, groupInstanceId)?.memberId : memberId
    const member = findMember(group, known ?? '', groupInstanceId)
    if (!isGroupError(member)) leaving.add(member)
    const errorCode = isGroupError(member) ? member.errorCode : errors.NONE
    return { memberId, groupInstanceId, errorCode }
  })
  const done = runOrRollBack(context, () => {
    const draft = draftOf(context, group)
    for (const member of leaving) {
      const own = request.members.find(({ memberId }) => memberId === member.memberId)
      reportLeave(context, group, own ?? member, own ? 'left' : 'removed')
    }
    if (leaving.size > 0) removeMembers(draft, [...leaving])
    return draft
  })
  if (isGroupError(done)) return { throttleTimeMs: 0, errorCode: done.errorCode, members: [] }
  return { throttleTimeMs: 0, errorCode: errors.NONE, members }
}
