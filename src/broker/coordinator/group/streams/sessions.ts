// Time that members of a streams group have: until the next heartbeat, and to give up tasks.
import { startTimer, stopTimer } from '../modern/member-timers.ts'
import type { Turn } from '../shard-state.ts'
import { type StreamsMember, UNREVOKED_TASKS } from './streams-group.ts'

export function renewSession(turn: Turn, groupId: string, memberId: string): void {
  const timeoutMs = turn.around.image.settings.of(groupId)['streams.session.timeout.ms']
  startTimer(turn, { kind: 'streams-session', groupId, memberId }, timeoutMs)
}

/** Others wait for the tasks that a member has to give up. */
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
