// The session timeout and the rebalance timeout of the members of a streams group.
import { startTimer, stopTimer } from '../modern/member-timers.ts'
import type { Turn } from '../shard-state.ts'
import { type StreamsMember, UNREVOKED_TASKS } from './streams-group.ts'

export function renewSession(turn: Turn, groupId: string, memberId: string): void {
  const timeoutMs = turn.around.image.settings.of(groupId)['streams.session.timeout.ms']
  startTimer(turn, { kind: 'streams-session', groupId, memberId }, timeoutMs)
}

/**
 * Runs the rebalance timeout while the member has tasks to revoke, because other members are
 * waiting for them.
 */
export function watchRevocation(turn: Turn, groupId: string, member: StreamsMember): void {
  const { memberId, metadata } = member
  const timer = { kind: 'streams-rebalance', groupId, memberId } as const
  if (member.state === UNREVOKED_TASKS) startTimer(turn, timer, metadata.rebalanceTimeoutMs)
  else stopTimer(turn, timer)
}

export function stopTimers(turn: Turn, groupId: string, memberId: string): void {
  stopTimer(turn, { kind: 'streams-session', groupId, memberId })
  stopTimer(turn, { kind: 'streams-rebalance', groupId, memberId })
}
