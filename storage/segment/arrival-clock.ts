// The time by which a log measures when its records arrived and how old they are.
import type { Clock } from '../../base/clock.ts'

/**
 * Follows the wall clock forward, but never back. While the wall clock is behind, this clock keeps
 * running at the speed of monotonic time, so that correcting the wall clock ages no record.
 */
export class ArrivalClock {
  readonly #clock: Clock
  #timeMs: number
  /** The monotonic time at which `#timeMs` was set. */
  #setAt: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#timeMs = Math.floor(clock.now())
    this.#setAt = Math.floor(clock.monotonic())
  }

  /** Returns whole milliseconds since the epoch. Never returns less than `minMs` from then on. */
  now(minMs = 0): number {
    const clock = this.#clock
    const wallMs = Math.floor(clock.now())
    const monotonic = Math.floor(clock.monotonic())
    // A test advances wall-clock time and then monotonic time, which must not count twice.
    const elapsedMs = clock.isAhead?.() === true ? 0 : monotonic - this.#setAt
    this.#timeMs = Math.max(this.#timeMs + elapsedMs, wallMs, minMs)
    this.#setAt = monotonic
    return this.#timeMs
  }
}
