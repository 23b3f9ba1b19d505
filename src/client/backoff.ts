// The pauses between the attempts of one job of a consumer or producer, which grow while it fails.
import type { Client } from './client.ts'

const FIRST_MS = 50
const LONGEST_MS = 1000

export class Backoff {
  readonly #client: Client
  readonly #trouble: ((error: Error) => void) | undefined
  #ms = FIRST_MS

  /** `trouble` is told once for each outage, when it has lasted for more than a second: leaders
   * that move and topics that are being created are no news. */
  constructor(client: Client, trouble?: (error: Error) => void) {
    this.#client = client
    this.#trouble = trouble
  }

  /** Counts a failure, and returns the pause before the next attempt. */
  failed(error: Error): number {
    const ms = this.#ms
    this.#ms = Math.min(2 * ms, LONGEST_MS)
    if (ms > FIRST_MS) this.#client.askAnother()
    if (ms < LONGEST_MS && this.#ms === LONGEST_MS) this.#trouble?.(error)
    return ms
  }

  succeeded(): void {
    this.#ms = FIRST_MS
  }
}
