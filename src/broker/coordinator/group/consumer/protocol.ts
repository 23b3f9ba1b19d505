// Connects the consumer protocol (KIP-848) to the group shard.
import { draftOf } from '../modern/draft.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { memberTimerFired, restartSessions, type Sessions } from '../modern/sessions.ts'
import type { ModernProtocol } from '../modern-protocol.ts'
import type { ShardState, TimerName, GroupContext } from '../shard-state.ts'
import { storedGroups } from '../stored-groups.ts'
import { offsetValidators } from '../modern/commits.ts'
import { committersOf } from './commits.ts'
import {
  type ConsumerGroup,
  type ConsumerMember,
  subscriptionSummaryOf,
  stateOf,
  UNREVOKED_PARTITIONS,
} from './consumer-group.ts'
import { applyConsumerRecord, consumerGroupOf, writeDeletion } from './consumer-records.ts'
import { fenceMember } from './leave.ts'
import { searchTopics } from './patterns.ts'
import { renewSession, updateRebalanceTimer } from './sessions.ts'
import { reportLostMember } from '../lost-member.ts'

export const consumerProtocol: ModernProtocol = {
  type: 'consumer',
  apply: applyConsumerRecord,
  loaded: (context) =>
    restartSessions(context, storedGroups(context.state.hard, 'consumer'), SESSIONS),
  timerFired,
  evictMember: (context, groupId, memberId) =>
    fenceMember(context, consumerGroupOf(context.state, groupId)!, memberId),
  list: ({ state }) =>
    Array.from(storedGroups(state.hard, 'consumer'), (group) => ({
      groupId: group.groupId,
      protocolType: 'consumer',
      groupState: stateOf(group),
      groupType: 'consumer',
    })),
  validateDelete: ({ state }, groupId) =>
    isEmpty(state, groupId) ? errors.NONE : errors.NON_EMPTY_GROUP,
  delete(context, groupId) {
    writeDeletion(draftOf(context, consumerGroupOf(context.state, groupId)!))
  },
  ...offsetValidators(committersOf),
  validateOffsetDelete: () => errors.NONE,
  isSubscribedTo: ({ state }, groupId, topic) =>
    subscriptionSummaryOf(consumerGroupOf(state, groupId)!).topics.has(topic),
  isEmpty: ({ state }, groupId) => isEmpty(state, groupId),
}

function isEmpty(state: ShardState, groupId: string): boolean {
  return consumerGroupOf(state, groupId)!.members.size === 0
}

function timerFired(context: GroupContext, timer: TimerName): void {
  const { kind, groupId } = timer
  if (kind === 'consumer-patterns') searchTopics(context, groupId)
  else memberTimerFired(context, timer, consumerGroupOf(context.state, groupId), SESSIONS)
}

const SESSIONS: Sessions<ConsumerGroup, ConsumerMember> = {
  timerKind: 'consumer-session',
  restart(context, groupId, member) {
    renewSession(context, groupId, member)
    updateRebalanceTimer(context, groupId, member)
  },
  isOutdated: ({ kind }, { state }) =>
    kind === 'consumer-rebalance' && state !== UNREVOKED_PARTITIONS,
  evictMember: fenceMember,
  onExpired: reportLostMember,
}
