// The time by which a log measures when its records arrived and how old they are.
import type { Clock } from '../../base/clock.ts'

/** Rounding and drift can put the wall clock this far ahead of monotonic time between readings. */
const MAX_DRIFT_MS = 1000

/**
 * Follows the wall clock forward, but never back. While the wall clock is behind, this clock keeps
 * running at the speed of monotonic time, so that correcting the wall clock ages no record.
 */
export class ArrivalClock {
  /**
   * Called when this clock has followed a jump of the wall clock, for which no monotonic time has
   * passed. The wall clock may have been behind since the log was opened. A test's advance does
   * not count as a jump.
   */
  onJump: ((ms: number) => void) | undefined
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
    const isAdvanced = clock.isAhead?.() === true
    const runningMs = this.#timeMs + (isAdvanced ? 0 : monotonic - this.#setAt)
    this.#timeMs = Math.max(runningMs, wallMs, minMs)
    this.#setAt = monotonic
    if (!isAdvanced && wallMs - runningMs > MAX_DRIFT_MS) this.onJump?.(wallMs - runningMs)
    return this.#timeMs
  }
}
