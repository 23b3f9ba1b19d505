// Session timers for the members of a classic group. They use monotonic time and restart whenever
// the member shows that it is alive. A timer that fires far too late means that this process was
// suspended, not that the member died.
import { wasSuspended } from '../../../../../base/suspension.ts'
import { type GroupContext, setTimer, cancelTimer, timerKey } from '../shard-state.ts'
import type { ClassicGroup, Member } from './classic-group.ts'

export function renewSession(
  context: GroupContext,
  group: ClassicGroup,
  member: Member,
  timeoutMs = member.sessionTimeoutMs,
): void {
  const key = timerKey('session', group.groupId, member.memberId)
  member.sessionDeadline = setTimer(context, key, timeoutMs)
}

export function endSession(context: GroupContext, group: ClassicGroup, memberId: string): void {
  cancelTimer(context, timerKey('session', group.groupId, memberId))
}

/**
 * Classifies a fired timer: before its deadline, due, or so late that the process must have been
 * suspended.
 */
export function classifyTimer(
  context: GroupContext,
  deadline: number,
): 'early' | 'due' | 'suspended' {
  const lateMs = context.environment.monotonic - deadline
  if (lateMs < 0) return 'early'
  return wasSuspended(lateMs) ? 'suspended' : 'due'
}
