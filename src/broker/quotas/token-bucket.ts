// Tokens that come back at a steady rate: a burst is paid for afterwards, and no longer than it has
// to be, whereas an average over samples stays high until the burst has left them.
import type { RateWindow } from './windowed-rate.ts'

export class TokenBucket {
  readonly #windowSeconds: number
  /** Below 0: more was taken than there was. */
  #tokens = Infinity
  #filledAtMs = 0

  /** A full bucket holds what comes back within the window. */
  constructor({ samples, sampleMs }: RateWindow) {
    this.#windowSeconds = (samples * sampleMs) / 1000
  }

  /** Milliseconds until no token is owed any more, when `rate` of them come back each second. */
  owedMs(rate: number, now: number): number {
    const seconds = (now - this.#filledAtMs) / 1000
    this.#tokens = Math.min(rate * this.#windowSeconds, this.#tokens + rate * seconds)
    this.#filledAtMs = now
    return this.#tokens < 0 ? Math.round((-this.#tokens / rate) * 1000) : 0
  }

  /** After owedMs at the same time. */
  take(tokens: number): void {
    this.#tokens -= tokens
  }
}
