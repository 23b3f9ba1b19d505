// Decides where the keys of a copy go if they cannot keep their partitions. Their partitions in the
// source show which hash the producers use.
import { type Partitioner, PARTITIONERS, partitionOfKey } from '../../client/partitioner.ts'

export const NO_HASH_FITS = `None of the hashes ${PARTITIONERS.join(', ')} explains the partitions of the keys in the source, which may have gained partitions`

export class KeyPlacement {
  readonly #declared: Partitioner | undefined
  /** The hashes that explain the partitions of all keys so far. */
  #fitting: readonly Partitioner[] = PARTITIONERS
  /** An empty key only breaks a tie, because librdkafka places it at random. */
  #fittingEmptyKeys: readonly Partitioner[] = PARTITIONERS
  #isInformative = true
  #settled: Partitioner | undefined

  /** A hash that the user has declared overrides the evidence. */
  constructor(declared?: Partitioner) {
    this.#declared = declared
  }

  /** `key` must have the bytes that it had in the source. */
  add(key: Uint8Array, partition: number, sourcePartitions: number): void {
    if (this.#declared !== undefined) return
    this.#isInformative = sourcePartitions > 1
    const fits = (hash: Partitioner) => partitionOfKey(key, sourcePartitions, hash) === partition
    if (key.length === 0) this.#fittingEmptyKeys = this.#fittingEmptyKeys.filter(fits)
    else if (!this.#fitting.every(fits)) this.#fitting = this.#fitting.filter(fits)
  }

  /**
   * Returns the best hash for a target with this many partitions, or undefined if the user must
   * declare one. murmur2 wins a tie.
   */
  hashFor(partitions: number): Partitioner | undefined {
    if (this.#declared !== undefined) return this.#declared
    const best = this.#fitting.find((hash) => this.#fittingEmptyKeys.includes(hash))
    return best ?? this.#fitting[0] ?? (partitions === 1 ? 'murmur2' : undefined)
  }

  /** The hash of the keys that have been placed. */
  get settled(): Partitioner | undefined {
    return this.#settled
  }

  /** Whether further keys could still change the hash. */
  get isOpen(): boolean {
    return this.#declared === undefined && this.#settled === undefined && this.#fitting.length > 1
  }

  /** Whether holding keys back may help. A source with one partition fits every hash. */
  get awaitsEvidence(): boolean {
    return this.isOpen && this.#isInformative
  }

  /** Says why no further key can be placed. `option` names the way to declare the hash. */
  problem(partitions: number, option: string): string | undefined {
    if (partitions === 1 || this.#declared !== undefined) return undefined
    const settled = this.#settled
    if (this.#fitting.length === 0)
      return `${NO_HASH_FITS}. Use ${option} to name the hash that your producers use.`
    if (settled === undefined || this.#fitting.includes(settled)) return undefined
    const shown = this.hashFor(partitions)
    return (
      `The key shows that the source uses ${shown}, but the earlier keys also fit ${settled} ` +
      `and were partitioned with it. Copy into an empty topic with ${option} ${shown}.`
    )
  }

  /** Returns the partition of a key. The first call settles the hash. */
  place(key: Uint8Array, partitions: number): number {
    this.#settled ??= this.hashFor(partitions)
    return partitionOfKey(key, partitions, this.#settled)
  }
}
