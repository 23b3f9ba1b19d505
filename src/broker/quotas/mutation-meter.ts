// One request to create or delete partitions, of a client with a quota for that (KIP-599). Counted
// by the active controller, once for the whole cluster.
import type { Clock } from '../../../base/clock.ts'
import type { TokenBucket } from './token-bucket.ts'

/** Partitions that are created or deleted in a second. */
export interface MutationLimit {
  readonly perSecond: number
  readonly used: TokenBucket
}

/** Versions from which on a client knows the error THROTTLING_QUOTA_EXCEEDED. Others only wait. */
const STRICT_SINCE: ReadonlyMap<string, number> = new Map([
  ['createTopics', 6],
  ['deleteTopics', 5],
  ['createPartitions', 3],
])

export class MutationMeter {
  readonly #clock: Clock
  readonly #limit: MutationLimit
  readonly #isStrict: boolean
  #freeAt = 0

  /** `kind` is what the controller is asked for, in that version of the client's request. */
  constructor(clock: Clock, limit: MutationLimit, asked: { kind: string; version: number }) {
    this.#clock = clock
    this.#limit = limit
    this.#isStrict = asked.version >= (STRICT_SINCE.get(asked.kind) ?? 0)
  }

  /** False: the quota is exhausted, and the partitions have to stay as they are. */
  take(partitions: number): boolean {
    const { perSecond, used } = this.#limit
    const now = this.#clock.monotonic()
    const owedMs = used.owedMs(perSecond, now)
    if (this.#isStrict && owedMs > 0) {
      this.#freeAt = now + owedMs
      return false
    }
    used.take(partitions)
    if (!this.#isStrict) this.#freeAt = now + used.owedMs(perSecond, now)
    return true
  }

  /** Milliseconds for which the client has to wait; those until the answer are gone by then. */
  throttleMs(): number {
    return Math.max(0, Math.round(this.#freeAt - this.#clock.monotonic()))
  }
}
