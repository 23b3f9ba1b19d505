// Decides whether this process was suspended, for every timer that blames a client for its silence.
// Monotonic time includes the sleep of a Mac, and a stop by a signal or a debugger on all systems.
// Timers between nodes must count that time, because the other nodes may have kept running.
import type { Alarm, Clock } from './clock.ts'

const MAX_LATE_MS = 1000
const PULSE_MS = 1000
/** The pulse ends this long after the last reading, so that an idle process has no timer. */
const WATCH_MS = 60_000

/** Whether a timer that fires `lateMs` after its deadline shows that the process was suspended. */
export function wasSuspended(lateMs: number): boolean {
  return lateMs > MAX_LATE_MS
}

/** Returns a clock whose monotonic time omits suspensions, if it is read at least once a minute. */
export function awakeClock(clock: Clock): Clock {
  let suspendedMs = 0
  let awakeAt = 0
  let readAt = 0
  let isWatching = false
  const measure = (): number => {
    const now = clock.monotonic()
    const lateMs = now - awakeAt - PULSE_MS
    if (isWatching && wasSuspended(lateMs)) suspendedMs += lateMs
    awakeAt = now
    return now - suspendedMs
  }
  const pulse = (): void => {
    isWatching = measure() - readAt < WATCH_MS
    if (isWatching) clock.at(awakeAt + PULSE_MS, pulse)
  }
  const monotonic = (): number => {
    readAt = measure()
    if (!isWatching) pulse()
    return readAt
  }
  const at = (deadline: number, run: () => void): Alarm => {
    const arm = (knownMs: number): Alarm =>
      clock.at(deadline + knownMs, () => {
        measure()
        if (suspendedMs === knownMs) run()
        else alarm = arm(suspendedMs)
      })
    let alarm = arm(suspendedMs)
    return { cancel: () => alarm.cancel() }
  }
  return {
    now: () => clock.now(),
    isAhead: () => clock.isAhead?.() === true,
    monotonic,
    at,
    endOfTurn: (run) => clock.endOfTurn(run),
  }
}
