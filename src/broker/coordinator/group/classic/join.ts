// Handles JoinGroup for a classic group (API 11, versions 0-9): validates the join, assigns the
// member id and starts a rebalance if necessary. The checks run in the same order as in Apache
// Kafka. See KIP-345 (static members), KIP-394 (member id required, v4) and KIP-814 (skip
// assignment, v9).
//
// If a member joins while its previous JoinGroup is waiting, the previous request gets
// REBALANCE_IN_PROGRESS. Apache Kafka never responds to it.
import { copyUnpooled } from '../../../../../base/unpooled.ts'
import { randomUUID } from './member-id.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { NEW_MEMBER_JOIN_TIMEOUT_MS } from '../limits.ts'
import type { Caller, JoinGroupRequest, Token } from '../messages.ts'
import type { GroupRecord } from '../records.ts'
import {
  type GroupContext,
  respond,
  append,
  setTimer,
  findGroup,
  findOrCreateGroup,
  fitsInBatch,
  timerKey,
} from '../shard-state.ts'
import {
  type ClassicGroup,
  EMPTY_ASSIGNMENT,
  type Member,
  type Protocol,
  addMember,
  awaitingJoins,
  commonProtocols,
  createGroup,
  memberOf,
  removeMember,
  sameProtocols,
  selectProtocol,
  supportsProtocols,
  toMetadata,
} from './classic-group.ts'
import { trackMemberConnection } from './ghosts.ts'
import {
  respondToJoin,
  respondToSync,
  completeJoinIfReady,
  joinFailure,
  joinResponse,
  prepareRebalance,
  rebalanceOrCompleteJoin,
} from './rebalance.ts'
import { renewSession } from './session.ts'
import { hasUnassignedPartitions } from './unassigned.ts'
import { validateMember } from './validate-member.ts'
import { reportJoin, reportLeave } from '../group-events.ts'
import { subscribedTopics } from './subscribed-topics.ts'

/** A JoinGroup request, with its sender and the token to respond to. */
interface Join {
  readonly token: Token
  readonly caller: Caller
  readonly request: JoinGroupRequest
}

export function joinGroup(context: GroupContext, join: Join): void {
  const { groupId, memberId } = join.request
  const before = context.records.length
  const found = findGroup(context, groupId)
  if (found === undefined && memberId !== '')
    return rejectJoin(context, join, errors.UNKNOWN_MEMBER_ID, memberId)
  const group = found ?? findOrCreateGroup(context, groupId)
  if (!acceptsJoin(group, memberId, context.environment.image.settings.broker['group.max.size'])) {
    reportLeave(context, group, { memberId }, 'group-full')
    removeMember(group, memberId)
    rejectJoin(context, join, errors.GROUP_MAX_SIZE_REACHED, '')
  } else if (memberId === '') {
    joinAsNewMember(context, group, join)
  } else {
    joinAsKnownMember(context, group, join)
  }
  // The first join writes the group to the log, even though no generation is complete yet.
  if (found === undefined && context.records.length === before) {
    const value = toMetadata(createGroup(groupId, context.environment.now))
    append(context, { kind: 'group', group: groupId, value })
  }
}

function rejectJoin(context: GroupContext, join: Join, errorCode: number, memberId: string): void {
  respond(context, join.token, joinFailure(errorCode, memberId))
}

function rejectProtocols(context: GroupContext, group: ClassicGroup, join: Join): void {
  const { memberId, protocolType, protocols } = join.request
  const isClash = protocolType === group.protocolType && group.members.size > 0
  const errorMessage = isClash && describeAssignorClash(group, protocols)
  const response = joinFailure(errors.INCONSISTENT_GROUP_PROTOCOL, memberId)
  respond(
    context,
    join.token,
    errorMessage ? { ...response, errorMessage, errorCause: 'assignor-clash' } : response,
  )
}

/** Names the client's assignors, and those that all members support, of which it needs one. */
function describeAssignorClash(group: ClassicGroup, protocols: readonly Protocol[]): string {
  const own = protocols.map(({ name }) => name).join(', ')
  const common = commonProtocols(group).join(', ')
  return `The client supports the assignors [${own}], but the group requires one of [${common}].`
}

function acceptsJoin(group: ClassicGroup, memberId: string, maxSize: number): boolean {
  const member = group.members.get(memberId)
  switch (group.state) {
    case 'Empty':
    case 'Dead':
      return true
    case 'PreparingRebalance':
      return (member !== undefined && member.join !== null) || awaitingJoins(group) < maxSize
    case 'CompletingRebalance':
    case 'Stable':
      return member !== undefined || group.members.size < maxSize
  }
}

function joinAsNewMember(context: GroupContext, group: ClassicGroup, join: Join): void {
  const { request, caller } = join
  const { groupInstanceId } = request
  if (!supportsProtocols(group, request.protocolType, request.protocols)) {
    return rejectProtocols(context, group, join)
  }
  const memberId = `${groupInstanceId ?? caller.clientId}-${randomUUID(context.environment.random)}`
  if (groupInstanceId !== null) {
    const present = group.staticMembers.get(groupInstanceId)
    if (present === undefined) return addNewMember(context, group, join, memberId)
    return replaceStaticMember(context, group, join, memberId)
  }
  if (caller.apiVersion < 4) return addNewMember(context, group, join, memberId)
  const key = timerKey('session', group.groupId, memberId)
  const { sessionTimeoutMs } = request
  group.pendingMembers.set(memberId, {
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    sessionTimeoutMs,
    sessionDeadline: setTimer(context, key, sessionTimeoutMs),
  })
  trackMemberConnection(context, caller, group, memberId)
  rejectJoin(context, join, errors.MEMBER_ID_REQUIRED, memberId)
}

function joinAsKnownMember(context: GroupContext, group: ClassicGroup, join: Join): void {
  const { request, caller } = join
  const { memberId, groupInstanceId } = request
  trackMemberConnection(context, caller, group, memberId)
  if (!supportsProtocols(group, request.protocolType, request.protocols)) {
    return rejectProtocols(context, group, join)
  }
  if (group.pendingMembers.has(memberId)) {
    // Only dynamic members can be pending. Apache Kafka also treats this case as an unexpected
    // error.
    if (groupInstanceId !== null) return rejectJoin(context, join, errors.UNKNOWN_SERVER_ERROR, '')
    return addNewMember(context, group, join, memberId)
  }
  const errorCode = validateMember(group, memberId, groupInstanceId)
  if (errorCode !== errors.NONE) return rejectJoin(context, join, errorCode, memberId)
  const member = memberOf(group, memberId)
  const changes = !sameProtocols(member.protocols, request.protocols)
  switch (group.state) {
    case 'PreparingRebalance':
      return rejoin(context, group, member, join)
    case 'CompletingRebalance':
      // A member whose protocols are unchanged may have missed its last JoinGroup response. Sending
      // the response again needs no rebalance.
      if (changes) return rejoin(context, group, member, join)
      return respond(context, join.token, joinResponse(group, memberId))
    case 'Stable':
      if (changes || group.leaderId === memberId) return rejoin(context, group, member, join)
      return respond(context, join.token, joinResponse(group, memberId))
    case 'Empty':
    case 'Dead':
      return rejectJoin(context, join, errors.UNKNOWN_MEMBER_ID, memberId)
  }
}

function addNewMember(
  context: GroupContext,
  group: ClassicGroup,
  join: Join,
  memberId: string,
): void {
  const { request, caller } = join
  if (group.state === 'PreparingRebalance' && group.previousState === 'Empty') {
    group.newMemberAdded = true
  }
  const member: Member = {
    memberId,
    groupInstanceId: request.groupInstanceId,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    protocolType: request.protocolType,
    rebalanceTimeoutMs: rebalanceTimeoutIn(join),
    sessionTimeoutMs: request.sessionTimeoutMs,
    protocols: copyProtocols(request),
    assignment: EMPTY_ASSIGNMENT,
    join: join.token,
    sync: null,
    isNew: true,
    sessionDeadline: 0,
  }
  addMember(group, member)
  reportJoin(context, group.groupId, member, 'joined')
  trackMemberConnection(context, caller, group, memberId)
  renewSession(context, group, member, NEW_MEMBER_JOIN_TIMEOUT_MS)
  rebalanceOrCompleteJoin(context, group)
}

function rejoin(context: GroupContext, group: ClassicGroup, member: Member, join: Join): void {
  if (group.state !== 'PreparingRebalance') {
    const { reason } = join.request
    const topicsIn = ([first]: readonly Protocol[]) =>
      subscribedTopics(first!.metadata)?.toSorted().join()
    const isSame = topicsIn(member.protocols) === topicsIn(copyProtocols(join.request))
    reportJoin(context, group.groupId, { ...member, reason }, isSame ? 'rejoined' : 'resubscribed')
  }
  updateMember(context, member, join)
  rebalanceOrCompleteJoin(context, group)
}

function updateMember(context: GroupContext, member: Member, join: Join): void {
  // If the member has an earlier JoinGroup request waiting, it came over another connection. This
  // error makes the client retry, if it is still connected.
  respondToJoin(context, member, joinFailure(errors.REBALANCE_IN_PROGRESS, member.memberId))
  member.protocols = copyProtocols(join.request)
  member.rebalanceTimeoutMs = rebalanceTimeoutIn(join)
  member.sessionTimeoutMs = join.request.sessionTimeoutMs
  member.join = join.token
}

/**
 * Handles a static member that rejoins without its member id. It gets a new member id, and the old
 * id is fenced.
 */
function replaceStaticMember(
  context: GroupContext,
  group: ClassicGroup,
  join: Join,
  memberId: string,
): void {
  const groupInstanceId = join.request.groupInstanceId!
  const old = memberOf(group, group.staticMembers.get(groupInstanceId)!)
  const leaderBefore = group.leaderId
  respondToJoin(context, old, joinFailure(errors.FENCED_INSTANCE_ID, old.memberId))
  respondToSync(context, group, old, errors.FENCED_INSTANCE_ID)
  const member: Member = { ...old, memberId, join: null, sync: null, isNew: false }
  reportLeave(context, group, old, 'replaced')
  reportJoin(context, group.groupId, { memberId, clientId: join.caller.clientId }, 'joined')
  group.members.delete(old.memberId)
  group.members.set(memberId, member)
  group.staticMembers.set(groupInstanceId, memberId)
  if (leaderBefore === old.memberId) group.leaderId = memberId
  renewSession(context, group, member)
  updateMember(context, member, join)
  trackMemberConnection(context, join.caller, group, memberId)
  if (group.state === 'CompletingRebalance') return prepareRebalance(context, group)
  if (group.state !== 'Stable') return completeJoinIfReady(context, group)
  if (selectProtocol(group) !== group.protocolName) return rebalanceOrCompleteJoin(context, group)
  if (hasUnassignedPartitions(context.environment.image.cluster, group))
    return prepareRebalance(context, group)
  const record: GroupRecord = { kind: 'group', group: group.groupId, value: toMetadata(group) }
  // The record is too large to write. After a rebalance, the leader may produce a smaller
  // assignment.
  if (!fitsInBatch(context, [record])) return rebalanceOrCompleteJoin(context, group)
  append(context, record)
  const response = joinResponse(group, memberId)
  const special =
    join.caller.apiVersion >= 9
      ? { skipAssignment: group.leaderId === memberId }
      : // Name the old leader, so that a returning leader does not compute a new assignment.
        { leader: leaderBefore ?? '', members: [] }
  respondToJoin(context, member, { ...response, ...special })
}

/**
 * Returns the request's rebalance timeout. Version 0 has no such field and uses the session timeout
 * instead.
 */
export function rebalanceTimeoutIn({ request, caller }: Omit<Join, 'token'>): number {
  return caller.apiVersion === 0 ? request.sessionTimeoutMs : request.rebalanceTimeoutMs
}

function copyProtocols(request: JoinGroupRequest): Protocol[] {
  return request.protocols.map(({ name, metadata }) => ({
    name,
    metadata: copyUnpooled(metadata),
  }))
}
