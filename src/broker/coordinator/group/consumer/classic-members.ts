// Serves members that use the classic protocol inside a consumer group, during a migration between
// the two protocols. The broker acts as their group leader, and a member's epoch serves as its
// generation. A member that must revoke partitions, or can receive new ones, is told to rejoin.
import { randomUuid } from '../../../../../base/uuid.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { MalformedFrame } from '../../../../../protocol/wire/reader.ts'
import { EMPTY_ASSIGNMENT, ownBytes } from '../classic/classic-group.ts'
import { admitted, sighted } from '../classic/ghosts.ts'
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
import { attempt } from '../modern/attempt.ts'
import { draftOf } from '../modern/draft.ts'
import { isRunning, startTimer, stopTimer } from '../modern/member-timers.ts'
import { isRefusal, type Refusal, refuse } from '../modern/refusal.ts'
import { targetOf } from '../modern/target.ts'
import { mayMigrate } from '../settings.ts'
import type { Turn } from '../shard-state.ts'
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
import { renewEpoch, renewTarget } from './epoch.ts'
import { forgetPattern, removeMembers } from './leave.ts'
import { reconcileMember } from './reconcile-member.ts'
import { renewSession } from './sessions.ts'

export function joinConsumerGroup(
  turn: Turn,
  caller: Caller,
  request: JoinGroupRequest,
): JoinGroupResponse {
  sighted(turn, caller, request, request.memberId)
  const reply = attempt(turn, () => join(turn, caller, request))
  // A MEMBER_ID_REQUIRED response has an error code too, but it is already complete and carries the
  // member id.
  return 'generationId' in reply ? reply : joinFailure(reply.errorCode, '')
}

function join(turn: Turn, caller: Caller, request: JoinGroupRequest): JoinGroupResponse | Refusal {
  const { groupId, groupInstanceId: instanceId } = request
  const draft = draftOf(turn, consumerGroupOf(turn.state, groupId)!)
  const isNew = request.memberId === ''
  const memberId = isNew ? randomUuid(turn.around.random) : request.memberId
  const refusal = checkSize(draft, memberId, instanceId) ?? checkProtocols(draft, request)
  if (refusal !== undefined) return refusal
  if (isNew && instanceId === null && caller.apiVersion >= 4) {
    return joinFailure(errors.MEMBER_ID_REQUIRED, memberId)
  }
  const isNextLife = isNew && staticMember(draft.group, instanceId) !== undefined
  const before = admit(draft, { ...request, memberId }, isNew)
  if (isRefusal(before)) return before
  const said = describeSelf(draft, before, { caller, request })
  if (isRefusal(said)) return said
  const { member: changed, owned } = said
  writeMetadata(draft, changed)
  forgetPattern(draft, patternOf(before))
  const hasNewSubscription =
    patternOf(before) !== undefined ||
    before.subscribedTopicNames.join('\n') !== changed.subscribedTopicNames.join('\n')
  renewEpoch(draft, hasNewSubscription)
  renewTarget(draft)
  const member = reconcileMember(draft, memberId, { hasNewSubscription, reported: owned })
  if (isRefusal(member)) return member
  const isDowngraded = isNextLife && downgradeGroup(draft, [...draft.group.members.values()])
  if (!isDowngraded) {
    admitted(turn, caller, groupId, member)
    stopTimer(turn, { kind: 'consumer-join', groupId, memberId })
    renewSession(turn, groupId, member)
    startTimer(turn, { kind: 'consumer-sync', groupId, memberId }, member.rebalanceTimeoutMs)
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
function checkProtocols({ group, turn }: Draft, request: JoinGroupRequest): Refusal | undefined {
  const { settings } = turn.around.image
  const others = [...group.members.values()].flatMap(({ memberId, classicMemberMetadata }) =>
    classicMemberMetadata === null || memberId === request.memberId
      ? []
      : [new Set(classicMemberMetadata.supportedProtocols.map(({ name }) => name))],
  )
  const isShared = ({ name }: { readonly name: string }): boolean =>
    others.every((names) => names.has(name))
  const isWelcome =
    (mayMigrate(settings, 'UPGRADE') || mayMigrate(settings, 'DOWNGRADE')) &&
    request.protocolType === 'consumer' &&
    request.protocols.some(isShared)
  if (isWelcome) return undefined
  const message =
    `Member ${request.memberId} cannot join with the classic protocol. Either its protocols ` +
    'are incompatible with the group, or group.consumer.migration.policy is disabled.'
  return refuse(errors.INCONSISTENT_GROUP_PROTOCOL, message)
}

function admit(draft: Draft, request: JoinGroupRequest, isNew: boolean): ConsumerMember | Refusal {
  const { memberId, groupInstanceId: instanceId } = request
  if (instanceId === null) return draft.group.members.get(memberId) ?? blankMember(memberId)
  if (!isNew) return memberNamed(draft.group, memberId, instanceId)
  const old = staticMember(draft.group, instanceId)
  return old === undefined ? blankMember(memberId) : replaceStaticMember(draft, old, memberId)
}

function describeSelf(
  { turn }: Draft,
  before: ConsumerMember,
  { caller, request }: { readonly caller: Caller; readonly request: JoinGroupRequest },
) {
  try {
    const { cluster } = turn.around.image
    const { topics, rackId, owned } = subscriptionIn(cluster, request.protocols[0]!.metadata)
    const supportedProtocols = request.protocols.map(({ name, metadata }) => ({
      name,
      metadata: ownBytes(metadata),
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
    return refuse(errors.INCONSISTENT_GROUP_PROTOCOL, 'The subscription is malformed.')
  }
}

function memberNamed(
  group: ConsumerGroup,
  memberId: string,
  instanceId: string | null,
): ConsumerMember | Refusal {
  const member = instanceId === null ? group.members.get(memberId) : staticMember(group, instanceId)
  if (member === undefined)
    return refuse(errors.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of the group.`)
  if (member.memberId === memberId) return member
  return refuse(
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
): ConsumerMember | Refusal {
  const member = memberNamed(group, request.memberId, request.groupInstanceId)
  if (isRefusal(member)) return member
  if (member.classicMemberMetadata === null) {
    return refuse(
      errors.UNKNOWN_MEMBER_ID,
      `Member ${member.memberId} does not use the classic protocol.`,
    )
  }
  if (member.epoch === request.generationId) return member
  return refuse(
    errors.ILLEGAL_GENERATION,
    `Generation ${request.generationId} does not match epoch ${member.epoch} of member ` +
      `${member.memberId}.`,
  )
}

export function syncWithConsumerGroup(
  turn: Turn,
  caller: Caller,
  request: SyncGroupRequest,
): SyncGroupResponse {
  const { groupId, protocolType, protocolName } = request
  sighted(turn, caller, request, request.memberId)
  const group = consumerGroupOf(turn.state, groupId)!
  const member = classicMember(group, request)
  if (isRefusal(member)) return syncFailure(member.errorCode)
  const { memberId, classicMemberMetadata } = member
  const [first] = classicMemberMetadata!.supportedProtocols
  const isConsistent =
    (protocolType ?? 'consumer') === 'consumer' && (protocolName ?? first!.name) === first!.name
  if (!isConsistent) return syncFailure(errors.INCONSISTENT_GROUP_PROTOCOL)
  // A member with partitions to revoke is not told to rejoin yet, because it learns about them from
  // this assignment.
  if (group.assignmentEpoch > member.epoch && member.state !== UNREVOKED_PARTITIONS) {
    awaitJoin(turn, groupId, member)
    return syncFailure(errors.REBALANCE_IN_PROGRESS)
  }
  stopTimer(turn, { kind: 'consumer-sync', groupId, memberId })
  renewSession(turn, groupId, member)
  const { cluster } = turn.around.image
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
  turn: Turn,
  caller: Caller,
  request: HeartbeatRequest,
): number {
  const { groupId, memberId } = request
  sighted(turn, caller, request, memberId)
  const before = consumerGroupOf(turn.state, groupId)!
  const member = classicMember(before, request)
  if (isRefusal(member)) return member.errorCode
  renewSession(turn, groupId, member)
  const group = withNewTarget(turn, before)
  const hasToJoin =
    member.epoch < group.assignmentEpoch ||
    member.state === UNREVOKED_PARTITIONS ||
    (member.state === UNRELEASED_PARTITIONS && !isWaiting(group, member))
  if (!hasToJoin) return errors.NONE
  awaitJoin(turn, groupId, member)
  return errors.REBALANCE_IN_PROGRESS
}

/**
 * Updates the group epoch and the target assignment during a classic heartbeat. The group may have
 * no consumer-protocol member whose heartbeat would assign new partitions, or those of a departed
 * member. Apache Kafka leaves such partitions unassigned.
 */
function withNewTarget(turn: Turn, group: ConsumerGroup): ConsumerGroup {
  const done = attempt(turn, () => {
    const draft = draftOf(turn, group)
    renewEpoch(draft, false)
    renewTarget(draft)
    return draft
  })
  return isRefusal(done) ? group : done.group
}

/** Returns whether another member still owns a partition in this member's target assignment. */
function isWaiting(group: ConsumerGroup, member: ConsumerMember): boolean {
  for (const [topicId, partitions] of targetOf(group, member.memberId)) {
    const owners = group.owners.get(topicId)
    for (const partition of partitions.keys()) {
      const owner = owners?.get(partition)
      if (owner !== undefined && owner !== member.memberId) return true
    }
  }
  return false
}

function awaitJoin(turn: Turn, groupId: string, member: ConsumerMember): void {
  const timer = { kind: 'consumer-join', groupId, memberId: member.memberId } as const
  if (!isRunning(turn, timer)) startTimer(turn, timer, member.rebalanceTimeoutMs)
}

export function leaveConsumerGroup(turn: Turn, request: LeaveGroupRequest): LeaveGroupResponse {
  const group = consumerGroupOf(turn.state, request.groupId)!
  const leaving = new Set<ConsumerMember>()
  const members = request.members.map(({ memberId, groupInstanceId }) => {
    // An admin client removes a static member by its group instance id alone.
    const known = memberId === '' ? staticMember(group, groupInstanceId)?.memberId : memberId
    const member = memberNamed(group, known ?? '', groupInstanceId)
    if (!isRefusal(member)) leaving.add(member)
    const errorCode = isRefusal(member) ? member.errorCode : errors.NONE
    return { memberId, groupInstanceId, errorCode }
  })
  const done = attempt(turn, () => {
    const draft = draftOf(turn, group)
    if (leaving.size > 0) removeMembers(draft, [...leaving])
    return draft
  })
  if (isRefusal(done)) return { throttleTimeMs: 0, errorCode: done.errorCode, members: [] }
  return { throttleTimeMs: 0, errorCode: errors.NONE, members }
}
