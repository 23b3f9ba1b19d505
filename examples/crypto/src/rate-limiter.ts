// One token bucket per user. Each request takes a token, and an empty bucket refills in one minute.
const MINUTE_MS = 60_000

export class RateLimiter {
  readonly #buckets = new Map<string, { tokens: number; timeMs: number }>()

  /** Takes a token and returns 0, or returns the number of seconds until there is a token. */
  take(user: string, perMinute: number, nowMs: number): number {
    const last = this.#buckets.get(user) ?? { tokens: perMinute, timeMs: nowMs }
    const refilled = ((nowMs - last.timeMs) * perMinute) / MINUTE_MS
    const tokens = Math.min(perMinute, last.tokens + refilled)
    if (tokens < 1) return Math.ceil(((1 - tokens) * 60) / perMinute)
    this.#buckets.set(user, { tokens: tokens - 1, timeMs: nowMs })
    return 0
  }
}
