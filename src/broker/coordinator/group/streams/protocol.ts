// Connects the streams protocol (KIP-1071) to the group shard.
import { errors } from '../../../../../protocol/errors.ts'
import { attempt } from '../modern/attempt.ts'
import { judgeMemberTimer } from '../modern/member-timers.ts'
import { memberTimerFired, restartSessions, type Sessions } from '../modern/sessions.ts'
import type { OtherProtocol } from '../other-protocol.ts'
import type { ShardState, TimerName, Turn } from '../shard-state.ts'
import { storedGroups } from '../stored-groups.ts'
import { assignAfterDelay } from './assign.ts'
import { admissions } from '../modern/commits.ts'
import { committersOf } from './commits.ts'
import { removeMember } from './leave.ts'
import { renewSession, watchRevocation } from './sessions.ts'
import { stateOf, type StreamsGroup, type StreamsMember, UNREVOKED_TASKS } from './streams-group.ts'
import { applyStreamsRecord, streamsGroupOf, writeDeletion } from './streams-records.ts'
import { readerOf } from './topology.ts'

export const streamsProtocol: OtherProtocol = {
  type: 'streams',
  apply: applyStreamsRecord,
  loaded: (turn) => restartSessions(turn, storedGroups(turn.state.hard, 'streams'), SESSIONS),
  timerFired,
  list: ({ state }) =>
    Array.from(storedGroups(state.hard, 'streams'), (group) => ({
      groupId: group.groupId,
      protocolType: 'streams',
      groupState: stateOf(group),
      groupType: 'streams',
    })),
  admitDelete: ({ state }, groupId) =>
    isEmpty(state, groupId) ? errors.NONE : errors.NON_EMPTY_GROUP,
  delete(turn, groupId) {
    writeDeletion(turn, groupId)
    turn.state.soft.streams.delete(groupId)
  },
  ...admissions(committersOf),
  admitOffsetDelete: () => errors.NONE,
  isSubscribedTo({ state }, groupId, topic) {
    const { members, topology } = streamsGroupOf(state, groupId)!
    return members.size > 0 && topology !== null && readerOf(topology, topic) !== undefined
  },
  isEmpty: ({ state }, groupId) => isEmpty(state, groupId),
}

function isEmpty(state: ShardState, groupId: string): boolean {
  return streamsGroupOf(state, groupId)!.members.size === 0
}

function timerFired(turn: Turn, timer: TimerName): void {
  const { kind, groupId } = timer
  if (kind !== 'streams-delay') {
    return memberTimerFired(turn, timer, streamsGroupOf(turn.state, groupId), SESSIONS)
  }
  if (judgeMemberTimer(turn, timer) !== 'early') assignAfterDelay(turn, groupId)
}

const SESSIONS: Sessions<StreamsGroup, StreamsMember> = {
  restart(turn, groupId, member) {
    renewSession(turn, groupId, member.memberId)
    watchRevocation(turn, groupId, member)
  },
  isOutdated: ({ kind }, { state }) => kind === 'streams-rebalance' && state !== UNREVOKED_TASKS,
  expel(turn, group, memberId) {
    attempt(turn, () => {
      removeMember(turn, group, memberId)
      return group
    })
  },
}
