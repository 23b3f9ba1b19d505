// Applies the records of a global table, so that the newest row of a key wins even if the key is in
// several partitions. Each partition keeps its own order.
//
// A load is merged by timestamp, and later records arrive in any order. A record is skipped if it
// loses against a recent write of its key. The store does not know a row's partition, so after an
// earlier write, a record is skipped only if the merge would have put it first.
import { maxOf } from '../../../../base/arrays.ts'
import { binaryString } from '../../../../protocol/records/binary.ts'
import type { ConsumedRecord } from '../../../client/index.ts'
import type { StateStore } from '../state/state-store.ts'
import type { Replica } from './replicas.ts'

/** At least this many rows and as many tombstones are remembered, and at most twice as many. */
const MAX_WRITES = 10_000

interface Write {
  readonly partition: number
  /** The highest timestamp of the key's successive records in this partition. */
  readonly time: number
  readonly isRow: boolean
}

export class NewestRows {
  readonly #store: StateStore
  readonly #replica: Replica
  readonly #accepts: (record: ConsumedRecord) => boolean
  #rows = new RecentWrites()
  /** Rows must not push these out, because the store keeps nothing of a deleted row. */
  #tombstones = new RecentWrites()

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
    this.#rows = new RecentWrites()
    this.#tombstones = new RecentWrites()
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
      const id = binaryString(key)
      const last = this.#rows.get(id) ?? this.#tombstones.get(id)
      const write = writeOf(record, last)
      if (last !== undefined && !replaces(write, last)) continue
      // A row that is newer than all of this partition's records is from another partition.
      if (last === undefined && time < newest && time < this.#timestampOf(id)) continue
      this.#store.restore(key, value, timestamp)
      this.#remember(id, write, last)
    }
    replica.advancePast(lasts)
    return replica.drained()
  }

  #timestampOf(id: string): number {
    return this.#replica.entries().get(id)?.timestamp ?? -1
  }

  #remember(id: string, write: Write, last: Write | undefined): void {
    const writesLike = ({ isRow }: Write) => (isRow ? this.#rows : this.#tombstones)
    if (last !== undefined && last.isRow !== write.isRow) writesLike(last).delete(id)
    writesLike(write).set(id, write)
  }
}

function writeOf({ partition, timestamp, value }: ConsumedRecord, last: Write | undefined): Write {
  const time = last?.partition === partition ? Math.max(timestamp, last.time) : timestamp
  return { partition, time, isRow: value !== null }
}

function replaces(write: Write, last: Write): boolean {
  if (write.partition === last.partition) return true
  if (write.time !== last.time) return write.time > last.time
  // A producer that moves a row often writes it and the old copy's tombstone in one millisecond.
  if (write.isRow !== last.isRow) return write.isRow
  return write.partition > last.partition
}

class RecentWrites {
  #latest = new Map<string, Write>()
  #earlier = new Map<string, Write>()

  get(id: string): Write | undefined {
    return this.#latest.get(id) ?? this.#earlier.get(id)
  }

  set(id: string, write: Write): void {
    if (this.#latest.set(id, write).size < MAX_WRITES) return
    this.#earlier = this.#latest
    this.#latest = new Map()
  }

  delete(id: string): void {
    this.#latest.delete(id)
    this.#earlier.delete(id)
  }
}
