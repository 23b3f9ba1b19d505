// Connects share groups (KIP-932) to the group shard, and routes the requests that only apply to
// share groups.
import { errors } from '../../../../../protocol/errors.ts'
import { blankDescription, namedAssignment } from '../modern/description.ts'
import { attempt } from '../modern/attempt.ts'
import { judgeMemberTimer } from '../modern/member-timers.ts'
import type { GroupReply, GroupRequest } from '../messages.ts'
import { draftOf } from '../modern/draft.ts'
import type { OtherProtocol } from '../other-protocol.ts'
import { hasGroup, type TimerName, type Turn } from '../shard-state.ts'
import { storedGroups } from '../stored-groups.ts'
import { removeMember, renewSession, shareHeartbeat } from './heartbeat.ts'
import type { DescribedShareGroup, ShareGroupExchange } from './messages.ts'
import { alterOffsets, deleteOffsets, partitionsWithState, prepareDeletion } from './offsets.ts'
import { applyShareRecord, type ShareGroup, shareGroupOf, writeDeletion } from './share-group.ts'
import { forgetTopics, statesDeleted, statesMade } from './states.ts'

/** Share groups have no committed offsets. */
const NO_OFFSETS = (): number => errors.GROUP_ID_NOT_FOUND

export const shareProtocol: OtherProtocol = {
  type: 'share',
  apply: applyShareRecord,
  loaded(turn) {
    for (const { groupId, members } of storedGroups(turn.state.hard, 'share')) {
      for (const memberId of members.keys()) renewSession(turn, groupId, memberId)
    }
  },
  timerFired,
  topicsDeleted: forgetTopics,
  list: ({ state }) =>
    Array.from(storedGroups(state.hard, 'share'), (group) => ({
      groupId: group.groupId,
      protocolType: 'share',
      groupState: stateOf(group),
      groupType: 'share',
    })),
  admitDelete: ({ state }, groupId) =>
    shareGroupOf(state, groupId)!.members.size === 0 ? errors.NONE : errors.NON_EMPTY_GROUP,
  delete: (turn, groupId) => writeDeletion(draftOf(turn, shareGroupOf(turn.state, groupId)!)),
  admitCommit: NO_OFFSETS,
  admitTxnCommit: NO_OFFSETS,
  // Respond as for a group that does not exist, because monitoring tools fetch the offsets of all
  // groups at once.
  admitFetch: () => errors.NONE,
  admitOffsetDelete: NO_OFFSETS,
  isSubscribedTo: () => true,
  // A share group stays until it is deleted explicitly, because it records which partitions have
  // share state.
  isEmpty: () => false,
}

export type ShareGroupRequest = Extract<GroupRequest, { readonly kind: keyof ShareGroupExchange }>

export function answerShareRequest(turn: Turn, input: ShareGroupRequest): GroupReply {
  switch (input.kind) {
    case 'share-heartbeat':
      return shareHeartbeat(turn, input.caller, input.request)
    case 'share-describe':
      return describe(turn, input.request.groupId)
    case 'share-states-made':
      statesMade(turn, input.request)
      return null
    case 'share-partitions':
      return partitionsWithState(turn, input.request.groupId)
    case 'share-offsets-alter':
      return alterOffsets(turn, input.request)
    case 'share-offsets-delete':
      return deleteOffsets(turn, input.request)
    case 'share-states-deleted':
      statesDeleted(turn, input.request)
      return null
    case 'share-group-delete':
      return prepareDeletion(turn, input.request.groupId)
  }
}

function stateOf({ members }: ShareGroup): 'Empty' | 'Stable' {
  return members.size === 0 ? 'Empty' : 'Stable'
}

function timerFired(turn: Turn, timer: TimerName): void {
  const { kind, groupId, memberId } = timer
  const verdict = judgeMemberTimer(turn, timer)
  const group = shareGroupOf(turn.state, groupId)
  // A 'share-states' timer needs no action. Its expiry only allows initialization to be retried.
  if (verdict === 'early' || kind !== 'share-session') return
  if (group?.members.has(memberId) !== true) return
  if (verdict === 'suspended') return renewSession(turn, groupId, memberId)
  attempt(turn, () => {
    const draft = draftOf(turn, group)
    removeMember(draft, memberId)
    return draft
  })
}

/** Handles ShareGroupDescribe (API 77). */
function describe(turn: Turn, groupId: string): DescribedShareGroup {
  const group = shareGroupOf(turn.state, groupId)
  const { cluster } = turn.around.image
  if (group === undefined) {
    const why = hasGroup(turn, groupId) ? 'is not a share group' : 'not found'
    const errorMessage = `Group ${groupId} ${why}.`
    return { ...blankDescription(groupId), errorCode: errors.GROUP_ID_NOT_FOUND, errorMessage }
  }
  return {
    ...blankDescription(groupId),
    groupState: stateOf(group),
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: 'simple',
    members: Array.from(group.members.values(), (member) => ({
      memberId: member.memberId,
      rackId: member.rackId,
      memberEpoch: member.epoch,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: member.subscribedTopicNames,
      assignment: namedAssignment(cluster, member.assigned),
    })),
  }
}
