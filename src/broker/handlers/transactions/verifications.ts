// Tracks, per partition, the producers whose first write of a transaction is being verified with
// the coordinator (KIP-890). A verification is valid only for that transaction. Once a marker has
// ended it, the coordinator's response says nothing about the next one. Compare Apache Kafka's
// `VerificationGuard`.
import type { Verification } from '../../../../storage/producers/producers.ts'
import type { Partition } from '../../partition/partition.ts'

/** One request that waits for the coordinator. */
export interface WaitingWrite {
  readonly producerId: number
  readonly epoch: number
  readonly supportsEpochBump: boolean
  /** Called when a write with a newer epoch of the same producer arrives. */
  fenced(): void
}

export interface Check extends Verification {
  readonly producerId: number
  readonly epoch: number
  readonly guard: VerificationGuard
}

/**
 * Groups all verifications of one producer in one partition, until the producer or a marker writes
 * to it, or the leadership moves. Another leader may accept the batch that failed here.
 */
interface VerificationGuard {
  readonly key: string
  readonly partition: Partition
  readonly leaderTerm: number
  readonly waiting: Set<WaitingWrite>
  /** The verification with the highest epoch. All writes with that epoch share it. */
  newest: (Check & { lowestSequence: number }) | undefined
}

/**
 * The maximum number of failed verifications to keep. They are kept so that a later batch cannot
 * overtake the one that is being retried.
 */
const MAX_FAILED = 10_000

export class Verifications {
  /** Whether a test fixture has emptied the logs since the producer started. */
  readonly #mayHaveLostState: ((producerId: number) => boolean) | undefined
  readonly #guards = new Map<string, VerificationGuard>()
  /** The keys of the guards that have no waiting write, oldest first. */
  readonly #idleGuardKeys = new Set<string>()

  constructor(mayHaveLostState?: (producerId: number) => boolean) {
    this.#mayHaveLostState = mayHaveLostState
  }

  /**
   * Starts a verification, or returns undefined if a write with a newer epoch is waiting. The epoch
   * of a failed verification fences no write, because the coordinator may never have issued it.
   */
  start(partition: Partition, write: WaitingWrite, baseSequence: number): Check | undefined {
    const { producerId, epoch } = write
    // With epoch bumps, the first batch in a log must have sequence number 0.
    const supportsEpochBump = write.supportsEpochBump && !this.hasLostState(partition, producerId)
    const guard = this.#guardOf(partition, producerId)
    const others = [...guard.waiting].filter((other) => other.epoch !== epoch)
    if (others.some((other) => other.epoch > epoch)) return undefined
    guard.waiting.add(write)
    this.#idleGuardKeys.delete(guard.key)
    for (const other of others) other.fenced()
    const { newest } = guard
    if (newest?.epoch === epoch) {
      newest.lowestSequence = Math.min(newest.lowestSequence, baseSequence)
      return newest
    }
    const check = { producerId, epoch, supportsEpochBump, lowestSequence: baseSequence, guard }
    if (newest === undefined || newest.epoch < epoch) guard.newest = check
    return check
  }

  hasLostState({ log }: Partition, producerId: number): boolean {
    return (
      this.#mayHaveLostState?.(producerId) === true && log.producers.get(producerId) === undefined
    )
  }

  /** Whether the verification is still current, because no write or marker has ended its guard. */
  isCurrent({ guard }: Check): boolean {
    return this.#guards.get(guard.key) === guard
  }

  /**
   * Removes `write` from the waiting writes. If it was the last one and the guard has not ended,
   * the verification is kept as failed (see MAX_FAILED).
   */
  release(check: Check, write: WaitingWrite): void {
    const { key, waiting } = check.guard
    waiting.delete(write)
    if (waiting.size > 0 || !this.isCurrent(check)) return
    this.#idleGuardKeys.add(key)
    if (this.#idleGuardKeys.size > MAX_FAILED)
      this.#forget(this.#idleGuardKeys.values().next().value!)
  }

  /** Ends the guard after the producer has written or its transaction has ended. */
  end(partition: Partition, producerId: number): void {
    if (this.#guards.size > 0) this.#forget(keyOf(partition, producerId))
  }

  #guardOf(partition: Partition, producerId: number): VerificationGuard {
    const key = keyOf(partition, producerId)
    const known = this.#guards.get(key)
    const { leaderTerm } = partition
    if (known?.partition === partition && known.leaderTerm === leaderTerm) return known
    const guard = {
      key,
      partition,
      leaderTerm,
      waiting: new Set<WaitingWrite>(),
      newest: undefined,
    }
    this.#guards.set(key, guard)
    return guard
  }

  #forget(key: string): void {
    this.#guards.delete(key)
    this.#idleGuardKeys.delete(key)
  }
}

function keyOf({ name }: Partition, producerId: number): string {
  return `${producerId} ${name}`
}
