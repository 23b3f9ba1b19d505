// Connects the consumer protocol (KIP-848) to the group shard.
import { draftOf } from '../modern/draft.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { memberTimerFired, restartSessions, type Sessions } from '../modern/sessions.ts'
import type { OtherProtocol } from '../other-protocol.ts'
import type { ShardState, TimerName, Turn } from '../shard-state.ts'
import { storedGroups } from '../stored-groups.ts'
import { admissions } from '../modern/commits.ts'
import { committersOf } from './commits.ts'
import {
  type ConsumerGroup,
  type ConsumerMember,
  demandOf,
  stateOf,
  UNREVOKED_PARTITIONS,
} from './consumer-group.ts'
import { applyConsumerRecord, consumerGroupOf, writeDeletion } from './consumer-records.ts'
import { expelMember } from './leave.ts'
import { searchTopics } from './patterns.ts'
import { renewSession, watchRevocation } from './sessions.ts'

export const consumerProtocol: OtherProtocol = {
  type: 'consumer',
  apply: applyConsumerRecord,
  loaded: (turn) => restartSessions(turn, storedGroups(turn.state.hard, 'consumer'), SESSIONS),
  timerFired,
  list: ({ state }) =>
    Array.from(storedGroups(state.hard, 'consumer'), (group) => ({
      groupId: group.groupId,
      protocolType: 'consumer',
      groupState: stateOf(group),
      groupType: 'consumer',
    })),
  admitDelete: ({ state }, groupId) =>
    isEmpty(state, groupId) ? errors.NONE : errors.NON_EMPTY_GROUP,
  delete(turn, groupId) {
    writeDeletion(draftOf(turn, consumerGroupOf(turn.state, groupId)!))
  },
  ...admissions(committersOf),
  admitOffsetDelete: () => errors.NONE,
  isSubscribedTo: ({ state }, groupId, topic) =>
    demandOf(consumerGroupOf(state, groupId)!).topics.has(topic),
  isEmpty: ({ state }, groupId) => isEmpty(state, groupId),
}

function isEmpty(state: ShardState, groupId: string): boolean {
  return consumerGroupOf(state, groupId)!.members.size === 0
}

function timerFired(turn: Turn, timer: TimerName): void {
  const { kind, groupId } = timer
  if (kind === 'consumer-patterns') searchTopics(turn, groupId)
  else memberTimerFired(turn, timer, consumerGroupOf(turn.state, groupId), SESSIONS)
}

const SESSIONS: Sessions<ConsumerGroup, ConsumerMember> = {
  restart(turn, groupId, member) {
    renewSession(turn, groupId, member)
    watchRevocation(turn, groupId, member)
  },
  isOutdated: ({ kind }, { state }) =>
    kind === 'consumer-rebalance' && state !== UNREVOKED_PARTITIONS,
  expel: expelMember,
}
