// Limits how long a synchronous loop runs. Reading the clock is a noticeable part of processing a
// simple record, so a loop whose steps have been fast reads it less often.
import type { Clock } from '../../../../base/clock.ts'

/** Steps count as fast if this many of them take at most FAST_MS together. */
const FAST_STEPS = 32
const FAST_MS = 1
/** A fast loop that suddenly becomes slow overruns its time by fewer than this many steps. */
const STEPS_PER_CLOCK_READ = 4

export class TimeSlice {
  readonly #clock: Clock
  readonly #startMs: number
  readonly #ms: number
  #steps = 0
  #nextClockRead = 1

  constructor(clock: Clock, ms: number) {
    this.#clock = clock
    this.#startMs = clock.monotonic()
    this.#ms = ms
  }

  /** Counts a step, and returns true if the time is up. */
  isOverAfterStep(): boolean {
    if (++this.#steps < this.#nextClockRead) return false
    const elapsedMs = this.#clock.monotonic() - this.#startMs
    const isFast = this.#steps >= FAST_STEPS && elapsedMs * FAST_STEPS <= this.#steps * FAST_MS
    this.#nextClockRead = this.#steps + (isFast ? STEPS_PER_CLOCK_READ : 1)
    return elapsedMs > this.#ms
  }
}
