// The time limit for metadata that is older than what a reader or producer has already seen. Such
// metadata usually comes from a broker that lags behind the controller, and must be ignored. If it
// persists although retries switch brokers, the cluster itself has gone back: its data was restored
// from a copy, or a topic without an id (before Apache Kafka 2.8) was recreated.
import type { Clock } from '../../../base/clock.ts'

export const MAX_STALE_METADATA_MS = 30_000

/** Measures for how long every response about one topic has been stale. */
export class Staleness {
  readonly #clock: Clock
  #since: number | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Records a response. Returns the time since the first stale one in a row, or else 0. */
  observe(isStale: boolean): number {
    const now = this.#clock.monotonic()
    this.#since = isStale ? (this.#since ?? now) : undefined
    return now - (this.#since ?? now)
  }
}

/** Tells an `onRetriableError` callback why a reader is waiting although a broker responds. */
export class StaleMetadata extends Error {
  override readonly name = 'StaleMetadata'

  constructor(topic: string) {
    super(
      `The metadata of topic ${topic} is older than before, so a broker is lagging or its data ` +
        `was restored. The older metadata is accepted after ${MAX_STALE_METADATA_MS / 1000} s`,
    )
  }
}
