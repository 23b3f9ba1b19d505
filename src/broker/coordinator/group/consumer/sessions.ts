// The session timeout and the rebalance timeout of the members of a consumer group.
import { startTimer, stopTimer } from '../modern/member-timers.ts'
import type { GroupContext } from '../shard-state.ts'
import { type ConsumerMember, UNREVOKED_PARTITIONS } from './consumer-group.ts'

export function renewSession(context: GroupContext, groupId: string, member: ConsumerMember): void {
  const { memberId, classicMemberMetadata: classic } = member
  const timeoutMs =
    classic?.sessionTimeoutMs ??
    context.environment.image.settings.of(groupId)['consumer.session.timeout.ms']
  startTimer(context, { kind: 'consumer-session', groupId, memberId }, timeoutMs)
}

/**
 * Keeps the rebalance timer running while the member has partitions to revoke, because other
 * members may be waiting for them. A classic member revokes by rejoining, which has a separate
 * timer.
 */
export function updateRebalanceTimer(
  context: GroupContext,
  groupId: string,
  member: ConsumerMember,
): void {
  const timer = { kind: 'consumer-rebalance', groupId, memberId: member.memberId } as const
  const isAwaited = member.state === UNREVOKED_PARTITIONS && member.epoch >= 0
  if (isAwaited && member.classicMemberMetadata === null) {
    startTimer(context, timer, member.rebalanceTimeoutMs)
  } else {
    stopTimer(context, timer)
  }
}

export function stopTimers(context: GroupContext, groupId: string, memberId: string): void {
  for (const kind of TIMERS) stopTimer(context, { kind, groupId, memberId })
}

const TIMERS = ['consumer-session', 'consumer-rebalance', 'consumer-join', 'consumer-sync'] as const
