// Timers for the members of consumer, share and streams groups, in monotonic time. A timer that
// fires far too late means that this process was suspended, not that the member died.
import { SUSPENSION_MS } from '../limits.ts'
import { type TimerName, type Turn, arm, cancel, timerKey } from '../shard-state.ts'

export function startTimer(turn: Turn, timer: TimerName, delayMs: number): void {
  const key = keyOf(timer)
  turn.state.soft.deadlines.set(key, arm(turn, key, delayMs))
}

export function isRunning(turn: Turn, timer: TimerName): boolean {
  return turn.state.soft.deadlines.has(keyOf(timer))
}

export function stopTimer(turn: Turn, timer: TimerName): void {
  const key = keyOf(timer)
  if (turn.state.soft.deadlines.delete(key)) cancel(turn, key)
}

/**
 * Classifies a fired timer: before its deadline, due, or so late that the process must have been
 * suspended. In the last case the caller should restart the timer.
 */
export function judgeMemberTimer(turn: Turn, timer: TimerName): 'early' | 'due' | 'suspended' {
  const key = keyOf(timer)
  const deadline = turn.state.soft.deadlines.get(key)
  if (deadline === undefined) return 'early'
  const lateMs = turn.around.monotonic - deadline
  if (lateMs < 0) {
    arm(turn, key, -lateMs)
    return 'early'
  }
  turn.state.soft.deadlines.delete(key)
  return lateMs > SUSPENSION_MS ? 'suspended' : 'due'
}

function keyOf({ kind, groupId, memberId }: TimerName): string {
  return timerKey(kind, groupId, memberId)
}
