// The session timeout and the rebalance timeout of the members of a consumer group.
import { startTimer, stopTimer } from '../modern/member-timers.ts'
import type { Turn } from '../shard-state.ts'
import { type ConsumerMember, UNREVOKED_PARTITIONS } from './consumer-group.ts'

export function renewSession(turn: Turn, groupId: string, member: ConsumerMember): void {
  const { memberId, classicMemberMetadata: classic } = member
  const timeoutMs =
    classic?.sessionTimeoutMs ??
    turn.around.image.settings.of(groupId)['consumer.session.timeout.ms']
  startTimer(turn, { kind: 'consumer-session', groupId, memberId }, timeoutMs)
}

/**
 * Runs the rebalance timeout while the member has partitions to revoke, because it blocks the
 * members that wait for them. A classic member revokes by rejoining, which has a separate timer.
 */
export function watchRevocation(turn: Turn, groupId: string, member: ConsumerMember): void {
  const timer = { kind: 'consumer-rebalance', groupId, memberId: member.memberId } as const
  const isAwaited = member.state === UNREVOKED_PARTITIONS && member.epoch >= 0
  if (isAwaited && member.classicMemberMetadata === null) {
    startTimer(turn, timer, member.rebalanceTimeoutMs)
  } else {
    stopTimer(turn, timer)
  }
}

export function stopTimers(turn: Turn, groupId: string, memberId: string): void {
  for (const kind of TIMERS) stopTimer(turn, { kind, groupId, memberId })
}

const TIMERS = ['consumer-session', 'consumer-rebalance', 'consumer-join', 'consumer-sync'] as const
