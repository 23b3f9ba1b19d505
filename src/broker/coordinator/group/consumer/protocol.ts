// The consumer protocol (KIP-848) as the shard asks for it.
import { draftOf } from '../modern/draft.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { judgeMemberTimer } from '../modern/member-timers.ts'
import type { OtherProtocol } from '../other-protocol.ts'
import type { ShardState, TimerName, Turn } from '../shard-state.ts'
import { storedGroups } from '../stored-groups.ts'
import { admissions } from '../modern/commits.ts'
import { committersOf } from './commits.ts'
import { demandOf, stateOf, UNREVOKED_PARTITIONS } from './consumer-group.ts'
import { applyConsumerRecord, consumerGroupOf, writeDeletion } from './consumer-records.ts'
import { expelMember } from './leave.ts'
import { searchTopics } from './patterns.ts'
import { renewSession, watchRevocation } from './sessions.ts'

export const consumerProtocol: OtherProtocol = {
  type: 'consumer',
  apply: applyConsumerRecord,
  loaded(turn) {
    for (const group of storedGroups(turn.state.hard, 'consumer')) {
      for (const member of group.members.values()) {
        renewSession(turn, group.groupId, member)
        watchRevocation(turn, group.groupId, member)
      }
    }
  },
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

/** Whoever lets its time pass is out of the group. */
function timerFired(turn: Turn, timer: TimerName): void {
  const { kind, groupId, memberId } = timer
  if (kind === 'consumer-patterns') return searchTopics(turn, groupId)
  const verdict = judgeMemberTimer(turn, timer)
  const group = consumerGroupOf(turn.state, groupId)
  const member = group?.members.get(memberId)
  if (verdict === 'early' || group === undefined || member === undefined) return
  if (verdict === 'suspended') {
    renewSession(turn, groupId, member)
    return watchRevocation(turn, groupId, member)
  }
  if (kind === 'consumer-rebalance' && member.state !== UNREVOKED_PARTITIONS) return
  expelMember(turn, group, memberId)
}
