// Exponential backoff between the retries of one consumer or producer operation.
import type { Client } from './client.ts'

const INITIAL_BACKOFF_MS = 50
const MAX_BACKOFF_MS = 1000
/** Shorter outages are not reported, because leader changes and topic creation are routine. */
const REPORT_AFTER_MS = 750

export class Backoff {
  readonly #client: Client
  readonly #trouble: ((error: Error) => void) | undefined
  #ms = INITIAL_BACKOFF_MS
  /** Monotonic time of the first failure since the last success. */
  #failingSince: number | undefined
  #isReported = false

  /** `trouble` is called once for each outage that lasts about a second or longer. */
  constructor(client: Client, trouble?: (error: Error) => void) {
    this.#client = client
    this.#trouble = trouble
  }

  /** Records a failure and returns the delay before the next attempt, in milliseconds. */
  failed(error: Error): number {
    const ms = this.#ms
    this.#ms = Math.min(2 * ms, MAX_BACKOFF_MS)
    if (ms > INITIAL_BACKOFF_MS) this.#client.rotateBroker()
    const now = this.#client.clock.monotonic()
    this.#failingSince ??= now
    // Check the elapsed time as well as the backoff, because a single attempt can take a whole
    // request timeout.
    if (
      !this.#isReported &&
      (now - this.#failingSince >= REPORT_AFTER_MS || this.#ms === MAX_BACKOFF_MS)
    ) {
      this.#isReported = true
      this.#trouble?.(error)
    }
    return ms
  }

  succeeded(): void {
    this.#ms = INITIAL_BACKOFF_MS
    this.#failingSince = undefined
    this.#isReported = false
  }
}
