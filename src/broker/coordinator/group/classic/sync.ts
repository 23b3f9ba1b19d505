// Handles SyncGroup for a classic group (API 14, versions 0-5). The leader sends the assignment,
// and each member receives its own part. The generation is written to the log when the leader's
// request arrives. See KIP-559 (v5).
//
// If a member is removed while its SyncGroup is waiting, the request gets UNKNOWN_MEMBER_ID. Apache
// Kafka never responds to it.
import { assert } from '../../../../../base/assert.ts'
import { copyUnpooled } from '../../../../../base/unpooled.ts'
import { errors } from '../../../../../protocol/errors.ts'
import type { Caller, SyncGroupRequest, SyncGroupResponse, Token } from '../messages.ts'
import type { GroupRecord } from '../records.ts'
import {
  type GroupContext,
  respond,
  append,
  cancelTimer,
  findGroup,
  fitsInBatch,
  timerKey,
} from '../shard-state.ts'
import {
  type ClassicGroup,
  EMPTY_ASSIGNMENT,
  memberOf,
  toMetadata,
  transition,
} from './classic-group.ts'
import { trackMemberConnection } from './ghosts.ts'
import { respondToSync, failSyncs, prepareRebalance } from './rebalance.ts'
import { renewSession } from './session.ts'
import { validateMember } from './validate-member.ts'

interface Sync {
  readonly token: Token
  readonly caller: Caller
  readonly request: SyncGroupRequest
}

export function syncGroup(context: GroupContext, sync: Sync): void {
  const { request, token } = sync
  const group = findGroup(context, request.groupId)
  if (group === undefined || group.state === 'Empty') {
    return respond(context, token, syncFailure(errors.UNKNOWN_MEMBER_ID))
  }
  trackMemberConnection(context, sync.caller, group, request.memberId)
  const errorCode = validateSync(group, request)
  if (errorCode !== errors.NONE) return respond(context, token, syncFailure(errorCode))
  const member = memberOf(group, request.memberId)
  switch (group.state) {
    case 'PreparingRebalance':
      return respond(context, token, syncFailure(errors.REBALANCE_IN_PROGRESS))
    case 'CompletingRebalance':
      respondToSync(context, group, member, errors.REBALANCE_IN_PROGRESS)
      member.sync = token
      syncReceived(context, group, member.memberId)
      if (group.leaderId === member.memberId) completeGeneration(context, group, request)
      return
    case 'Stable':
      syncReceived(context, group, member.memberId)
      member.sync = token
      respondToSync(context, group, member, errors.NONE)
      renewSession(context, group, member)
      return
    case 'Dead':
      assert(false, `findGroup returned group ${group.groupId}, which is Dead`)
  }
}

export function syncFailure(errorCode: number): SyncGroupResponse {
  return {
    throttleTimeMs: 0,
    errorCode,
    protocolType: null,
    protocolName: null,
    assignment: EMPTY_ASSIGNMENT,
  }
}

function validateSync(group: ClassicGroup, request: SyncGroupRequest): number {
  const errorCode = validateMember(group, request.memberId, request.groupInstanceId)
  if (errorCode !== errors.NONE) return errorCode
  if (request.generationId !== group.generationId) return errors.ILLEGAL_GENERATION
  const isConsistent =
    isCompatible(request.protocolType, group.protocolType) &&
    isCompatible(request.protocolName, group.protocolName)
  return isConsistent ? errors.NONE : errors.INCONSISTENT_GROUP_PROTOCOL
}

function isCompatible(requested: string | null, present: string | null): boolean {
  return requested === null || present === null || requested === present
}

function syncReceived(context: GroupContext, group: ClassicGroup, memberId: string): void {
  group.pendingSyncs.delete(memberId)
  if (group.pendingSyncs.size === 0) cancelTimer(context, timerKey('sync', group.groupId))
}

/**
 * Stores the leader's assignment and responds to the waiting members. A member that the leader left
 * out gets an empty assignment.
 */
function completeGeneration(
  context: GroupContext,
  group: ClassicGroup,
  request: SyncGroupRequest,
): void {
  const assignments = new Map<string, Buffer>()
  for (const { memberId, assignment } of request.assignments) {
    assignments.set(memberId, copyUnpooled(assignment))
  }
  for (const member of group.members.values()) {
    member.assignment = assignments.get(member.memberId) ?? EMPTY_ASSIGNMENT
  }
  // As in Apache Kafka, the record holds the time when the group entered CompletingRebalance, not
  // Stable.
  const record: GroupRecord = { kind: 'group', group: group.groupId, value: toMetadata(group) }
  if (!fitsInBatch(context, [record])) {
    failSyncs(context, group, errors.UNKNOWN_SERVER_ERROR)
    return prepareRebalance(context, group)
  }
  append(context, record)
  for (const member of group.members.values()) {
    if (respondToSync(context, group, member, errors.NONE)) renewSession(context, group, member)
  }
  transition(group, 'Stable', context.environment.now)
}
