// Producers whose first write of a transaction is being checked with their coordinator, partition
// by partition (KIP-890). What a check says counts for this very write: once a marker ended the
// transaction, an answer about it says nothing of the next one.
import type { Verification } from '../../../storage/producers/producers.ts'
import type { Partition } from '../partition/partition.ts'

/** One request that waits for the coordinator. */
export interface WaitingWrite {
  readonly producerId: number
  readonly epoch: number
  readonly supportsEpochBump: boolean
  /** A write with a later epoch of its producer has come. */
  fenced(): void
}

export interface Check extends Verification {
  readonly producerId: number
  readonly epoch: number
  readonly guard: Guard
}

/** All checks of one producer in one partition, until it writes there or a marker does. */
interface Guard {
  readonly key: string
  readonly partition: Partition
  readonly waiting: Set<WaitingWrite>
  /** Of the highest epoch; all its writes share it. */
  newest: (Check & { lowestSequence: number }) | undefined
}

/** A check that fails is kept, so that no later batch overtakes the one that is sent again. */
const MOST_FAILED = 10_000

export class Verifications {
  readonly #guards = new Map<string, Guard>()
  /** Keys of the guards without a waiting write, the oldest first. */
  readonly #failed = new Set<string>()

  /** undefined where a later epoch is waiting. The epoch of a failed check fences no write: the
   * coordinator may never have given it out. */
  begin(partition: Partition, write: WaitingWrite, baseSequence: number): Check | undefined {
    const { producerId, epoch, supportsEpochBump } = write
    const guard = this.#guardOf(partition, producerId)
    const others = [...guard.waiting].filter((other) => other.epoch !== epoch)
    if (others.some((other) => other.epoch > epoch)) return undefined
    guard.waiting.add(write)
    this.#failed.delete(guard.key)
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

  /** No marker came in between. */
  holds({ guard }: Check): boolean {
    return this.#guards.get(guard.key) === guard
  }

  /** `write` waits no longer. */
  release(check: Check, write: WaitingWrite): void {
    const { key, waiting } = check.guard
    waiting.delete(write)
    if (waiting.size > 0 || !this.holds(check)) return
    this.#failed.add(key)
    if (this.#failed.size > MOST_FAILED) this.#forget(this.#failed.values().next().value!)
  }

  /** The producer has written, or its transaction has ended. */
  end(partition: Partition, producerId: number): void {
    if (this.#guards.size > 0) this.#forget(keyOf(partition, producerId))
  }

  #guardOf(partition: Partition, producerId: number): Guard {
    const key = keyOf(partition, producerId)
    const known = this.#guards.get(key)
    if (known?.partition === partition) return known
    const guard = { key, partition, waiting: new Set<WaitingWrite>(), newest: undefined }
    this.#guards.set(key, guard)
    return guard
  }

  #forget(key: string): void {
    this.#guards.delete(key)
    this.#failed.delete(key)
  }
}

function keyOf({ name }: Partition, producerId: number): string {
  return `${producerId} ${name}`
}
