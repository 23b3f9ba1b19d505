// Timers for the members of consumer, share and streams groups, in monotonic time. A timer that
// fires far too late means that this process was suspended, not that the member died.
import { wasSuspended } from '../../../../../base/suspension.ts'
import {
  type TimerName,
  type GroupContext,
  setTimer,
  cancelTimer,
  timerKey,
} from '../shard-state.ts'

export function startTimer(context: GroupContext, timer: TimerName, delayMs: number): void {
  const key = keyOf(timer)
  context.state.soft.deadlines.set(key, setTimer(context, key, delayMs))
}

export function isRunning(context: GroupContext, timer: TimerName): boolean {
  return context.state.soft.deadlines.has(keyOf(timer))
}

export function stopTimer(context: GroupContext, timer: TimerName): void {
  const key = keyOf(timer)
  if (context.state.soft.deadlines.delete(key)) cancelTimer(context, key)
}

/**
 * Classifies a fired timer. 'early' means that it has no deadline, or that the deadline is still
 * ahead, in which case the timer is set again. 'suspended' means that it is so late that the
 * process must have been suspended, and the caller should restart it.
 */
export function classifyMemberTimer(
  context: GroupContext,
  timer: TimerName,
): 'early' | 'due' | 'suspended' {
  const key = keyOf(timer)
  const deadline = context.state.soft.deadlines.get(key)
  if (deadline === undefined) return 'early'
  const lateMs = context.environment.monotonic - deadline
  if (lateMs < 0) {
    setTimer(context, key, -lateMs)
    return 'early'
  }
  context.state.soft.deadlines.delete(key)
  return wasSuspended(lateMs) ? 'suspended' : 'due'
}

function keyOf({ kind, groupId, memberId }: TimerName): string {
  return timerKey(kind, groupId, memberId)
}
