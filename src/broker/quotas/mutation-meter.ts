// Applies controller_mutation_rate (KIP-599) to one request that creates or deletes partitions. The
// active controller tracks this quota for the whole cluster.
import type { Clock } from '../../../base/clock.ts'
import type { TokenBucket } from './token-bucket.ts'

/** A limit on the number of partitions created or deleted per second. */
export interface MutationLimit {
  readonly perSecond: number
  readonly used: TokenBucket
}

/**
 * The first version of each request in which clients understand THROTTLING_QUOTA_EXCEEDED. Older
 * clients are throttled but not rejected.
 */
const FIRST_STRICT_VERSIONS: ReadonlyMap<string, number> = new Map([
  ['createTopics', 6],
  ['deleteTopics', 5],
  ['createPartitions', 3],
])

export class MutationMeter {
  readonly #clock: Clock
  readonly #limit: MutationLimit
  readonly #isStrict: boolean
  #freeAt = 0

  /**
   * `kind` is the controller operation, and `version` is the API version of the client's request.
   */
  constructor(clock: Clock, limit: MutationLimit, request: { kind: string; version: number }) {
    this.#clock = clock
    this.#limit = limit
    this.#isStrict = request.version >= (FIRST_STRICT_VERSIONS.get(request.kind) ?? 0)
  }

  /**
   * Charges the partitions to the quota. Returns false if the quota is exhausted, in which case
   * they must not be created or deleted. For request versions before FIRST_STRICT_VERSIONS it
   * always returns true.
   */
  take(partitions: number): boolean {
    const { perSecond, used } = this.#limit
    const now = this.#clock.monotonic()
    const throttleTimeMs = used.throttleTimeMs(perSecond, now)
    if (this.#isStrict && throttleTimeMs > 0) {
      this.#freeAt = now + throttleTimeMs
      return false
    }
    used.take(partitions)
    if (!this.#isStrict) this.#freeAt = now + used.throttleTimeMs(perSecond, now)
    return true
  }

  /**
   * Returns the remaining throttle time in milliseconds. Time spent processing the request is
   * already subtracted.
   */
  throttleMs(): number {
    return Math.max(0, Math.round(this.#freeAt - this.#clock.monotonic()))
  }
}
