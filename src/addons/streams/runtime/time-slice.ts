// Limits how long a task processes records without letting other work run.
import type { Clock } from '../../../../base/clock.ts'

/** While records are fast, the clock is read only once for this many of them. */
const STRIDE = 8
/** Records count as fast if less than this time has passed between two readings. */
const FAST_MS = 0.2

/**
 * Reading the clock costs a few percent of a simple record, so it is skipped for most records while
 * they are fast. The slice can therefore end up to STRIDE - 1 records late.
 */
export class TimeSlice {
  readonly #clock: Pick<Clock, 'monotonic'>
  readonly #end: number
  #readAt: number
  #untilReading = 1

  constructor(clock: Pick<Clock, 'monotonic'>, ms: number) {
    this.#clock = clock
    this.#readAt = clock.monotonic()
    this.#end = this.#readAt + ms
  }

  /** Call this after each record. */
  isOver(): boolean {
    if (--this.#untilReading > 0) return false
    const now = this.#clock.monotonic()
    this.#untilReading = now - this.#readAt < FAST_MS ? STRIDE : 1
    this.#readAt = now
    return now > this.#end
  }
}
