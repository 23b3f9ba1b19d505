// The pauses between the attempts of one job of a consumer or producer, which grow while it fails.
import type { Client } from './client.ts'

const FIRST_MS = 50
const LONGEST_MS = 1000
/** Shorter failures are not reported: leaders move and topics are created all the time. */
const REPORT_AFTER_MS = 750

export class Backoff {
  readonly #client: Client
  readonly #trouble: ((error: Error) => void) | undefined
  #ms = FIRST_MS
  /** Monotonic time of the first failure since the last success. */
  #failingSince: number | undefined
  #isReported = false

  /** `trouble` is called once for each outage that lasts for about a second or longer. */
  constructor(client: Client, trouble?: (error: Error) => void) {
    this.#client = client
    this.#trouble = trouble
  }

  /** Counts a failure, and returns the pause before the next attempt. */
  failed(error: Error): number {
    const ms = this.#ms
    this.#ms = Math.min(2 * ms, LONGEST_MS)
    if (ms > FIRST_MS) this.#client.askAnother()
    const now = this.#client.clock.monotonic()
    this.#failingSince ??= now
    // Measured in time and not in attempts, because one attempt can take a whole request timeout.
    if (
      !this.#isReported &&
      (now - this.#failingSince >= REPORT_AFTER_MS || this.#ms === LONGEST_MS)
    ) {
      this.#isReported = true
      this.#trouble?.(error)
    }
    return ms
  }

  succeeded(): void {
    this.#ms = FIRST_MS
    this.#failingSince = undefined
    this.#isReported = false
  }
}
