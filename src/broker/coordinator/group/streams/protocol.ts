// Connects the streams protocol (KIP-1071) to the group shard.
import { errors } from '../../../../../protocol/errors.ts'
import { runOrRollBack } from '../modern/attempt.ts'
import { classifyMemberTimer } from '../modern/member-timers.ts'
import { memberTimerFired, restartSessions, type Sessions } from '../modern/sessions.ts'
import type { ModernProtocol } from '../modern-protocol.ts'
import type { ShardState, TimerName, GroupContext } from '../shard-state.ts'
import { storedGroups } from '../stored-groups.ts'
import { assignAfterDelay } from './assign.ts'
import { offsetValidators } from '../modern/commits.ts'
import { committersOf } from './commits.ts'
import { removeMember } from './leave.ts'
import { renewSession, updateRebalanceTimer } from './sessions.ts'
import { stateOf, type StreamsGroup, type StreamsMember, UNREVOKED_TASKS } from './streams-group.ts'
import { applyStreamsRecord, streamsGroupOf, writeDeletion } from './streams-records.ts'
import { readerOf } from './topology.ts'

export const streamsProtocol: ModernProtocol = {
  type: 'streams',
  apply: applyStreamsRecord,
  loaded: (context) =>
    restartSessions(context, storedGroups(context.state.hard, 'streams'), SESSIONS),
  timerFired,
  evictMember: (context, groupId, memberId) =>
    SESSIONS.evictMember(context, streamsGroupOf(context.state, groupId)!, memberId),
  list: ({ state }) =>
    Array.from(storedGroups(state.hard, 'streams'), (group) => ({
      groupId: group.groupId,
      protocolType: 'streams',
      groupState: stateOf(group),
      groupType: 'streams',
    })),
  validateDelete: ({ state }, groupId) =>
    isEmpty(state, groupId) ? errors.NONE : errors.NON_EMPTY_GROUP,
  delete(context, groupId) {
    writeDeletion(context, groupId)
    context.state.soft.streams.delete(groupId)
  },
  ...offsetValidators(committersOf),
  validateOffsetDelete: () => errors.NONE,
  isSubscribedTo({ state }, groupId, topic) {
    const { members, topology } = streamsGroupOf(state, groupId)!
    return members.size > 0 && topology !== null && readerOf(topology, topic) !== undefined
  },
  isEmpty: ({ state }, groupId) => isEmpty(state, groupId),
}

function isEmpty(state: ShardState, groupId: string): boolean {
  return streamsGroupOf(state, groupId)!.members.size === 0
}

function timerFired(context: GroupContext, timer: TimerName): void {
  const { kind, groupId } = timer
  if (kind !== 'streams-delay') {
    return memberTimerFired(context, timer, streamsGroupOf(context.state, groupId), SESSIONS)
  }
  if (classifyMemberTimer(context, timer) !== 'early') assignAfterDelay(context, groupId)
}

const SESSIONS: Sessions<StreamsGroup, StreamsMember> = {
  timerKind: 'streams-session',
  restart(context, groupId, member) {
    renewSession(context, groupId, member.memberId)
    updateRebalanceTimer(context, groupId, member)
  },
  isOutdated: ({ kind }, { state }) => kind === 'streams-rebalance' && state !== UNREVOKED_TASKS,
  evictMember(context, group, memberId) {
    runOrRollBack(context, () => {
      removeMember(context, group, memberId)
      return group
    })
  },
}
