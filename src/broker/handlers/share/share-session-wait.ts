// Delays a ShareFetch request when group.share.max.share.sessions is reached, because the client
// would retry an error immediately. If a session ends during the wait, the request takes its slot.
// This matters because the broker may read the request before it notices that another session's
// connection has closed.
import type { Deadline } from '../../../../base/deadlines.ts'
import type { DeferredResponse } from '../dispatch/handler.ts'
import type { Node } from '../dispatch/node.ts'

/**
 * The minimum wait. It is longer than the broker needs to close a connection whose peer has
 * disconnected, even if a request is pending on that connection.
 */
const MIN_WAIT_MS = 250

export interface SessionWait {
  readonly maxWaitMs: number
  /** Called after another session has ended. Returns false if there is still no room. */
  retry(remainingMs: number): boolean
  giveUp(): void
}

export function waitForSession(
  node: Node,
  later: DeferredResponse<never>,
  wait: SessionWait,
): void {
  const { clock, deadlines, parked, shareSessions } = node
  const startedAt = clock.monotonic()
  let nextAttempt: Deadline | undefined
  const finish = (): void => {
    deadlines.cancel(timeout)
    if (nextAttempt !== undefined) deadlines.cancel(nextAttempt)
    parked.delete(waiting)
    stopWatching()
  }
  const attempt = (): void => {
    nextAttempt = undefined
    if (wait.retry(Math.max(0, startedAt + wait.maxWaitMs - clock.monotonic()))) finish()
  }
  const waiting = {
    stop(): void {
      finish()
      wait.giveUp()
    },
  }
  // Defer the attempt, because the session may end in the middle of another request.
  const stopWatching = shareSessions.onSessionEnd(() => {
    nextAttempt ??= deadlines.set(clock.monotonic(), attempt)
  })
  const endsAt = startedAt + Math.max(MIN_WAIT_MS, wait.maxWaitMs)
  const timeout = deadlines.set(endsAt, () => waiting.stop())
  later.onAbandoned(() => waiting.stop())
  parked.add(waiting)
}
