// The session timeout and the rebalance timeout of the members of a streams group.
import { startTimer, stopTimer } from '../modern/member-timers.ts'
import type { GroupContext } from '../shard-state.ts'
import { type StreamsMember, UNREVOKED_TASKS } from './streams-group.ts'

export function renewSession(context: GroupContext, groupId: string, memberId: string): void {
  const timeoutMs = context.environment.image.settings.of(groupId)['streams.session.timeout.ms']
  startTimer(context, { kind: 'streams-session', groupId, memberId }, timeoutMs)
}

/**
 * Keeps the rebalance timer running while the member has tasks to revoke, because other members may
 * be waiting for them.
 */
export function updateRebalanceTimer(
  context: GroupContext,
  groupId: string,
  member: StreamsMember,
): void {
  const { memberId, metadata } = member
  const timer = { kind: 'streams-rebalance', groupId, memberId } as const
  if (member.state === UNREVOKED_TASKS) startTimer(context, timer, metadata.rebalanceTimeoutMs)
  else stopTimer(context, timer)
}

export function stopTimers(context: GroupContext, groupId: string, memberId: string): void {
  stopTimer(context, { kind: 'streams-session', groupId, memberId })
  stopTimer(context, { kind: 'streams-rebalance', groupId, memberId })
}
