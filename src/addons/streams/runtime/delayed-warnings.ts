// Delays warnings about errors that a healthy cluster returns briefly after a topic or a
// coordinator is created. They are reported only if they persist.
import type { Alarm, Clock } from '../../../../base/clock.ts'
import { errors } from '../../../../protocol/errors.ts'
import { hasCode } from '../../../client/index.ts'

const DELAY_MS = 10_000

/** Returns true for the errors of a partition that is new or whose leader has just changed. */
export function isLeaderPending(error: unknown): boolean {
  return hasCode(
    error,
    errors.UNKNOWN_TOPIC_OR_PARTITION,
    errors.UNKNOWN_TOPIC_ID,
    errors.LEADER_NOT_AVAILABLE,
    errors.NOT_LEADER_OR_FOLLOWER,
  )
}

/** Returns true for the errors of a coordinator whose internal topic is being created or loaded. */
export function isCoordinatorPending(error: unknown): boolean {
  return hasCode(
    error,
    errors.COORDINATOR_NOT_AVAILABLE,
    errors.COORDINATOR_LOAD_IN_PROGRESS,
    errors.NOT_COORDINATOR,
  )
}

export class DelayedWarnings {
  readonly #clock: Clock
  readonly #warn: (message: string) => void
  /** The timers of the pending warnings, by message. */
  readonly #pending = new Map<string, Alarm>()

  constructor(clock: Clock, warn: (message: string) => void) {
    this.#clock = clock
    this.#warn = warn
  }

  /** Reports the message after a delay, unless the problem is resolved by then. */
  add(message: string, isResolved: () => boolean): void {
    if (this.#pending.has(message)) return
    const alarm = this.#clock.at(this.#clock.monotonic() + DELAY_MS, () => {
      this.#pending.delete(message)
      if (!isResolved()) this.#warn(message)
    })
    this.#pending.set(message, alarm)
  }

  cancel(): void {
    for (const alarm of this.#pending.values()) alarm.cancel()
    this.#pending.clear()
  }
}
