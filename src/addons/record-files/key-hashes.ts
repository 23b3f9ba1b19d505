// Works out from the partitions of a source's keys which partitioner their producers use.
import { type Partitioner, PARTITIONERS, partitionOfKey } from '../../client/partitioner.ts'

export const NO_HASH_FITS = `None of the hashes ${PARTITIONERS.join(', ')} explains the partitions of the keys in the source, which may have gained partitions`

export class KeyHashes {
  #fitting: readonly Partitioner[] = PARTITIONERS

  /** The hashes that explain the partitions of all keys so far. murmur2 is first if it fits. */
  get fitting(): readonly Partitioner[] {
    return this.#fitting
  }

  /** `key` must have the bytes that it had in the source. */
  add(key: Uint8Array, partition: number, partitions: number): void {
    const fits = (hash: Partitioner) => partitionOfKey(key, partitions, hash) === partition
    if (!this.#fitting.every(fits)) this.#fitting = this.#fitting.filter(fits)
  }
}
