// Remembers the latest lookups that have found a row, and selects those whose row may be outdated.
// While no key of the table is in two tasks, only the first lookups after each write are
// remembered, so the others cost nothing.
import { getOrCreate } from '../../../../base/maps.ts'
import { idEncoderOf } from '../binary-serde.ts'
import { detachString } from '../state/state-store.ts'
import type { SourceNode } from '../topology.ts'
import { type KeyPlaces, MAX_PLACES } from './key-places.ts'

/** The size of the ring. A task can look up a key before another task has read its newer row. */
const MAX_USES = 1024
/** The most keys whose lookups wait for their confirmation. */
const MAX_SUSPECT_KEYS = 1000
const MAX_SUSPECTS_PER_KEY = 16

/** A lookup that has found a row. */
export interface RowUse {
  readonly id: string
  readonly partition: number
  /** The time of the record, but not later than the clock. */
  readonly time: number
  /** The time that the table has for the row. */
  readonly rowTime: number
  /** The partitions whose row is known to be current. The key's next row replaces this set. */
  readonly current: Set<number>
}

export class RowUses {
  readonly source: SourceNode
  readonly #places: KeyPlaces
  readonly #idOf: (key: unknown) => string
  /** The ring. An object is kept as its ID, because it can change, or be a view of a response. */
  readonly #keys: unknown[] = Array.from({ length: MAX_USES })
  readonly #isId = new Uint8Array(MAX_USES)
  readonly #partitions = new Int32Array(MAX_USES)
  readonly #times = new Float64Array(MAX_USES)
  readonly #rowTimes = new Float64Array(MAX_USES)
  #count = 0
  #reviewedCount = 0
  #partitionCount = 1
  /** The keys that are in some tasks but not all, with the partitions whose row is current. */
  readonly #splitKeys = new Map<string, Set<number>>()
  #hasNewRows = false
  readonly #suspects = new Map<string, RowUse[]>()

  constructor(source: SourceNode, places: KeyPlaces) {
    this.source = source
    this.#places = places
    this.#idOf = idEncoderOf(source.key)
    places.onCopy = (id) => this.#noteCopy(id)
  }

  get isEmpty(): boolean {
    return this.#count === 0
  }

  /** True if `review` or `takeSuspects` has work. */
  get hasSuspects(): boolean {
    return this.#suspects.size > 0 || this.#hasNewRows
  }

  /** Forgets everything. */
  reset(partitionCount: number): void {
    this.#partitionCount = partitionCount
    this.#count = this.#reviewedCount = 0
    this.#hasNewRows = false
    this.#splitKeys.clear()
    this.#suspects.clear()
  }

  add(key: unknown, partition: number, time: number, rowTime: number): void {
    if (this.#count - this.#reviewedCount >= MAX_USES && this.#splitKeys.size === 0) return
    const at = this.#count++ % MAX_USES
    const isObject = typeof key === 'object'
    this.#keys[at] = isObject ? this.#idOf(key) : key
    this.#isId[at] = isObject ? 1 : 0
    this.#partitions[at] = partition
    this.#times[at] = time
    this.#rowTimes[at] = rowTime
    if (this.#splitKeys.size > 0) this.#examine(at)
  }

  /** Compares the remembered lookups with the rows that have arrived since the last call. */
  review(now: number): void {
    const first = Math.max(0, this.#count - MAX_USES)
    for (let i = Math.max(first, this.#reviewedCount); i < this.#count; i++)
      if (this.#times[i % MAX_USES]! > now) this.#times[i % MAX_USES] = now
    this.#reviewedCount = this.#count
    if (!this.#hasNewRows) return
    this.#hasNewRows = false
    if (this.#splitKeys.size === 0) return
    for (let i = first; i < this.#count; i++) this.#examine(i % MAX_USES)
  }

  takeSuspects(now: number): RowUse[] {
    const uses = [...this.#suspects.values()].flat()
    this.#suspects.clear()
    return uses.map((use) => ({ ...use, time: Math.min(use.time, now) }))
  }

  #noteCopy(id: string): void {
    const partitions = new Set(this.#places.rowsOf(id).map(({ partition }) => partition))
    this.#splitKeys.delete(id)
    if (partitions.size === this.#partitionCount) return
    if (this.#splitKeys.size >= MAX_PLACES) this.#splitKeys.clear()
    this.#splitKeys.set(detachString(id), new Set())
    this.#hasNewRows = true
  }

  #examine(at: number): void {
    const id = this.#isId[at] === 1 ? (this.#keys[at] as string) : this.#idOf(this.#keys[at])
    const partition = this.#partitions[at]!
    const current = this.#splitKeys.get(id)
    if (current === undefined || current.has(partition)) return
    const time = this.#times[at]!
    const rowTime = this.#rowTimes[at]!
    // An extractor can give all rows the same time, so only the topic tells which is newer.
    const mayBeNewer = (ms: number) => ms >= rowTime
    const rows = this.#places.rowsOf(id)
    if (!rows.some((row) => row.partition !== partition && row.times.some(mayBeNewer))) return
    if (this.#suspects.size >= MAX_SUSPECT_KEYS && !this.#suspects.has(id)) return
    const uses = getOrCreate(this.#suspects, id, () => [])
    if (uses.push({ id, partition, time, rowTime, current }) > MAX_SUSPECTS_PER_KEY) uses.shift()
  }
}
