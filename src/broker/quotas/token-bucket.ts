// A token bucket that refills at a steady rate. After a burst, the client waits only until the
// deficit is refilled. A windowed average would instead stay high until the burst left the window.
import type { RateWindow } from './windowed-rate.ts'

export class TokenBucket {
  readonly #windowSeconds: number
  /** Negative if more tokens were taken than were available. */
  #tokens = Infinity
  #filledAtMs = 0

  /** The bucket's capacity is the number of tokens that refill during one window. */
  constructor({ samples, sampleMs }: RateWindow) {
    this.#windowSeconds = (samples * sampleMs) / 1000
  }

  /**
   * Refills the bucket at `rate` tokens per second, and returns the milliseconds until any deficit
   * is refilled.
   */
  throttleTimeMs(rate: number, now: number): number {
    const seconds = (now - this.#filledAtMs) / 1000
    this.#tokens = Math.min(rate * this.#windowSeconds, this.#tokens + rate * seconds)
    this.#filledAtMs = now
    return this.#tokens < 0 ? Math.round((-this.#tokens / rate) * 1000) : 0
  }

  /**
   * Takes tokens from the bucket. Call `throttleTimeMs` first, so that the bucket is refilled up to
   * the current time.
   */
  take(tokens: number): void {
    this.#tokens -= tokens
  }
}
