// Says which HTTP statuses are temporary, and repeats a request that received such a status.
import { type Clock, parsedTime } from '../../../base/clock.ts'
import { Backoff, sleep } from '../../../base/retry.ts'

/** The temporary statuses. A gateway can send a 5xx status after the server has done the work. */
export const TEMPORARY_STATUSES: ReadonlyMap<number, 'not-applied' | 'maybe-applied'> = new Map([
  [408, 'not-applied'],
  [425, 'not-applied'],
  [429, 'not-applied'],
  [500, 'maybe-applied'],
  [502, 'maybe-applied'],
  [503, 'maybe-applied'],
  [504, 'maybe-applied'],
])

/** A longer Retry-After is shortened, so that one response cannot disable a client for hours. */
const MAX_RETRY_AFTER_MS = 60_000
/** Shorter waits are routine under a rate limit. */
const REPORT_AFTER_MS = 2000

export interface HttpFailure extends Error {
  /** Set only if the status is temporary. It is 0 if the server has not named a time. */
  readonly retryAfterMs?: number | undefined
}

interface StatusAndRetryAfter {
  readonly status: number
  readonly retryAfter?: string | undefined
}

/** Returns the `retryAfterMs` of a response. */
export function retryAfterMsOf(clock: Clock, response: StatusAndRetryAfter): number | undefined {
  if (!TEMPORARY_STATUSES.has(response.status)) return undefined
  return Math.min(requestedWaitMs(clock, response), MAX_RETRY_AFTER_MS)
}

/** Returns a text such as "HTTP 429 (Retry-After: 20 s)". */
export function describeStatus(clock: Clock, response: StatusAndRetryAfter): string {
  const seconds = Math.ceil(requestedWaitMs(clock, response) / 1000)
  return `HTTP ${response.status}${seconds > 0 ? ` (Retry-After: ${seconds} s)` : ''}`
}

/** Retry-After is a number of seconds or a date. */
function requestedWaitMs(clock: Clock, { retryAfter = '' }: StatusAndRetryAfter): number {
  const isSeconds = /^[\d.]+$/.test(retryAfter)
  // The asctime format names no time zone, but means UTC too (RFC 9110, 5.6.7).
  const date = retryAfter.replace(/(?<=:\d\d \d{4})$/, ' GMT')
  const ms = isSeconds ? Number(retryAfter) * 1000 : parsedTime(date) - clock.now()
  return ms > 0 ? ms : 0
}

export interface HttpRetryOptions {
  /** The time after which no further attempt starts. With 0, the caller does the retries. */
  readonly timeoutMs: number
  /** Returns whether the request may be sent again after this failure (default: true). */
  readonly isRepeatable?: () => boolean
  /** Called once per outage, before the wait becomes long. */
  readonly onOutage?: ((error: Error) => void) | undefined
}

/** Retries the requests to one server. A Retry-After delays all of them, also later ones. */
export class HttpRetries {
  #pause: { readonly until: number; readonly failure: HttpFailure } | undefined
  #isReported = false

  /**
   * Calls `attempt` until it resolves, or rejects without `retryAfterMs`. Rejects with the last
   * failure as soon as no attempt can start within the timeout.
   */
  async run<Result>(
    clock: Clock,
    attempt: () => Promise<Result>,
    { timeoutMs, isRepeatable, onOutage }: HttpRetryOptions,
  ): Promise<Result> {
    const start = clock.monotonic()
    const backoff = new Backoff(clock, { timeoutMs })
    const waitUntil = (until: number, failure: HttpFailure): Promise<void> => {
      if (until - start >= REPORT_AFTER_MS && !this.#isReported) {
        this.#isReported = true
        onOutage?.(failure)
      }
      return sleep(clock, until - clock.monotonic())
    }
    for (;;) {
      while (this.#pause !== undefined && this.#pause.until > clock.monotonic()) {
        if (this.#pause.until > start + timeoutMs) throw this.#pause.failure
        await waitUntil(this.#pause.until, this.#pause.failure)
      }
      try {
        const result = await attempt()
        this.#isReported = false
        return result
      } catch (error) {
        const failure = error as HttpFailure
        if (failure.retryAfterMs === undefined) throw error
        const until = clock.monotonic() + failure.retryAfterMs
        if (failure.retryAfterMs > 0 && until > (this.#pause?.until ?? -Infinity))
          this.#pause = { until, failure }
        if (backoff.isOver || isRepeatable?.() === false) throw error
        await waitUntil(clock.monotonic() + backoff.failed(), failure)
      }
    }
  }
}
