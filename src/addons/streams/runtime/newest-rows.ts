// Applies the records of a global table, so that the newest row of a key wins even if the key is in
// several partitions. Each partition keeps its own order.
//
// A load is merged by timestamp. Later records arrive in any order, so one that the merge would
// have put before the current row of its key is skipped.
import { maxOf } from '../../../../base/arrays.ts'
import { binaryString } from '../../../../protocol/records/binary.ts'
import type { ConsumedRecord } from '../../../client/index.ts'
import type { StateStore } from '../state/state-store.ts'
import type { Replica } from './replicas.ts'

/** At least this many of the latest tombstones are remembered, and at most twice as many. */
const MAX_TOMBSTONES = 10_000

export class NewestRows {
  readonly #store: StateStore
  readonly #replica: Replica
  readonly #accepts: (record: ConsumedRecord) => boolean
  /** The timestamps of tombstones by key, because the store keeps nothing of a deleted row. */
  #tombstones = new Map<string, number>()
  #earlierTombstones = new Map<string, number>()

  constructor(store: StateStore, replica: Replica, accepts: (record: ConsumedRecord) => boolean) {
    this.#store = store
    this.#replica = replica
    this.#accepts = accepts
    // Releases up to 0.12.0 did not merge the partitions, so their stores can have outdated rows.
    if (replica.times.size === 0) this.rewind()
  }

  /** Prepares for reading the topic from its beginning. The rows stay until they are replaced. */
  rewind(): void {
    this.#replica.offsets.clear()
    this.#replica.times.clear()
    this.#tombstones.clear()
    this.#earlierTombstones.clear()
  }

  /** Resolves when the on-disk store can accept more writes. */
  apply(records: readonly ConsumedRecord[]): Promise<void> {
    const replica = this.#replica
    const lasts = new Map<number, ConsumedRecord>()
    let newest = maxOf(replica.times.values())
    for (const record of records) {
      const { key, value, partition, timestamp } = record
      const time = Math.max(timestamp, replica.times.get(partition) ?? timestamp)
      replica.times.set(partition, time)
      lasts.set(partition, record)
      newest = Math.max(newest, time)
      if (!this.#accepts(record) || key === null) continue
      // A row that is newer than all of this partition's records is from another partition.
      if (time < newest && time < this.#timestampOf(binaryString(key))) continue
      this.#store.restore(key, value, timestamp)
      if (value === null) this.#noteTombstone(binaryString(key), timestamp)
    }
    replica.advancePast(lasts)
    return replica.drained()
  }

  #timestampOf(id: string): number {
    const row = this.#replica.entries().get(id)
    return row?.timestamp ?? this.#tombstones.get(id) ?? this.#earlierTombstones.get(id) ?? -1
  }

  #noteTombstone(id: string, timestamp: number): void {
    if (this.#tombstones.set(id, timestamp).size < MAX_TOMBSTONES) return
    this.#earlierTombstones = this.#tombstones
    this.#tombstones = new Map()
  }
}
