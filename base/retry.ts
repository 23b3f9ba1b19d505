// Retries with exponential backoff and a deadline, for the client, the add-ons and the command
// line. `retry` repeats a function that throws. `Backoff` serves loops that retry on a result, and
// event-driven code that sets its own alarms.
//
// Each delay is a quarter of the time that was already spent waiting, within `initialMs` and
// `maxMs`. A routine wait, such as a leader election, is therefore at most a quarter (or
// `initialMs`) longer than necessary, while a long outage costs one attempt per `maxMs`.
import { asError } from './built-in-types.ts'
import type { Clock } from './clock.ts'

export interface BackoffOptions {
  /** The time from now after which no further delay starts (default: no limit). */
  readonly timeoutMs?: number | undefined
  /** The shortest delay (default: 50). */
  readonly initialMs?: number
  /** The longest delay (default: 1000). */
  readonly maxMs?: number
  /** Aborting it ends the current delay and allows no further attempt. */
  readonly signal?: AbortSignal | undefined
  /** Called for each failure that will be retried. `failures` counts from 1 after a success. */
  readonly onRetry?: (error: Error, failures: number) => void
  /** Called once per outage, with the latest error, when the outage has lasted `outageMs`. */
  readonly onOutage?: ((error: Error) => void) | undefined
  /** Default: 750, because leader changes and topic creation are routine and take less. */
  readonly outageMs?: number
}

export interface RetryOptions extends BackoffOptions {
  /** Returns whether another attempt could succeed (default: true for every error). */
  readonly isRetriable?: (error: unknown) => boolean
}

/**
 * Calls `attempt` until it resolves, at least once. Rejects with the last error if that error is
 * not retriable, the timeout has expired or the signal is aborted. The last attempt starts at the
 * deadline, and a running attempt is never interrupted.
 */
export async function retry<Result>(
  clock: Clock,
  attempt: (failures: number) => Promise<Result>,
  options: RetryOptions,
): Promise<Result> {
  const backoff = new Backoff(clock, options)
  for (;;) {
    try {
      return await attempt(backoff.failures)
    } catch (error) {
      if (options.isRetriable?.(error) === false || !(await backoff.wait(error))) throw error
    }
  }
}

/** The delays between the attempts of one operation. */
export class Backoff {
  readonly #clock: Clock
  readonly #options: BackoffOptions
  readonly #deadline: number
  #failures = 0
  /** The sum of the delays since the last success. */
  #waitedMs = 0
  /** Monotonic time of the first failure since the last success. */
  #failingSince: number | undefined
  #isReported = false

  constructor(clock: Clock, options: BackoffOptions = {}) {
    this.#clock = clock
    this.#options = options
    this.#deadline = clock.monotonic() + (options.timeoutMs ?? Infinity)
  }

  /** The number of failures since the last success. */
  get failures(): number {
    return this.#failures
  }

  /** The time since the first of those failures, or 0 if there is none. */
  get failingMs(): number {
    return this.#failingSince === undefined ? 0 : this.#clock.monotonic() - this.#failingSince
  }

  /** Whether the timeout has expired or the signal is aborted. */
  get isOver(): boolean {
    return this.#clock.monotonic() >= this.#deadline || this.#options.signal?.aborted === true
  }

  /**
   * Records a failure and returns the delay before the next attempt, in milliseconds. The delay
   * never ends after the deadline. `onRetry` and `onOutage` are called only if there is a `cause`.
   */
  failed(cause?: unknown): number {
    const { initialMs = 50, maxMs = 1000, outageMs = 750, onRetry, onOutage } = this.#options
    const now = this.#clock.monotonic()
    const delayMs = Math.min(Math.max(initialMs, Math.floor(this.#waitedMs / 4)), maxMs)
    this.#failures++
    this.#waitedMs += delayMs
    this.#failingSince ??= now
    if (cause !== undefined) {
      const error = asError(cause)
      onRetry?.(error, this.#failures)
      if (!this.#isReported && now - this.#failingSince >= outageMs) {
        this.#isReported = true
        onOutage?.(error)
      }
    }
    return Math.max(0, Math.min(delayMs, this.#deadline - now))
  }

  /**
   * Records a failure and waits for the delay. Resolves to true if the caller should try again, and
   * to false if the timeout had already expired or the signal is aborted.
   */
  async wait(cause?: unknown): Promise<boolean> {
    if (this.isOver) return false
    const { signal } = this.#options
    await sleep(this.#clock, this.failed(cause), signal)
    return signal?.aborted !== true
  }

  /** Resets the delay, but not the deadline. Returns whether a reported outage has ended. */
  succeeded(): boolean {
    const wasReported = this.#isReported
    this.#failures = 0
    this.#waitedMs = 0
    this.#failingSince = undefined
    this.#isReported = false
    return wasReported
  }
}

/** Resolves after `ms`, or as soon as the signal is aborted. Leaves no alarm or listener. */
export function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) return resolve()
    const end = (): void => {
      alarm.cancel()
      signal?.removeEventListener('abort', end)
      resolve()
    }
    const alarm = clock.at(clock.monotonic() + ms, end)
    signal?.addEventListener('abort', end)
  })
}
