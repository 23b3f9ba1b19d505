// The record cache of a task, like ThreadCache in Kafka Streams. It holds back the updates of
// tables, so that several updates of a row leave the table as one. Unlike in Kafka Streams, the
// store itself is written at once, so lookups and queries need not know about the cache.
import type { Headers } from './record.ts'
import type { Stored } from './state/state-store.ts'

/** The memory that the caches of all tasks of an instance share. */
export interface CacheBudget {
  readonly maxBytes: number
  usedBytes: number
}

/** An update of a table's row, in serialized form. Null means that the row is absent. */
export interface RowUpdate {
  /** Identifies the row within its table. */
  readonly id: string
  readonly before: Stored | null
  readonly after: Stored | null
  readonly timestamp: number
  readonly headers: Headers
}

/** The cache as the processor of a table sees it. */
export interface TableCache {
  /**
   * Holds an update back. If the row has an update in the cache, the two are combined: the result
   * has the `before` of the earlier one, and the other fields of this one.
   */
  put(update: RowUpdate): void
}

/**
 * The combined updates of one row. The entries of a task form a list, least recently updated first.
 */
export interface CacheEntry<Origin> extends RowUpdate {
  after: Stored | null
  timestamp: number
  headers: Headers
  /** Describes the input record of the latest update. */
  origin: Origin
  /** Forwards the update from the processor that made it. */
  emit: (update: RowUpdate) => void
  bytes: number
  readonly rows: Map<string, CacheEntry<Origin>>
  older: CacheEntry<Origin> | null
  newer: CacheEntry<Origin> | null
}

/** The estimated memory overhead of an entry, in addition to its key, values and headers. */
const ENTRY_BYTES = 300

export class RecordCache<Origin> {
  readonly #budget: CacheBudget
  readonly #origin: () => Origin
  readonly #tables = new Map<string, Map<string, CacheEntry<Origin>>>()
  #oldest: CacheEntry<Origin> | null = null
  #newest: CacheEntry<Origin> | null = null

  /** `origin` returns a description of the input record that is being processed. */
  constructor(budget: CacheBudget, origin: () => Origin) {
    this.#budget = budget
    this.#origin = origin
  }

  get isEmpty(): boolean {
    return this.#oldest === null
  }

  /** True if the instance's caches are too large, and this one has entries to evict. */
  get mustEvict(): boolean {
    return this.#budget.usedBytes > this.#budget.maxBytes && this.#oldest !== null
  }

  /** Returns the updates of a store that have not been emitted, by row ID. */
  rowsOf(store: string): Map<string, CacheEntry<Origin>> {
    let rows = this.#tables.get(store)
    if (rows === undefined) this.#tables.set(store, (rows = new Map()))
    return rows
  }

  /**
   * Returns the cache for a processor that writes to `store`. Several processors can share a store.
   */
  forStore(store: string, emit: (update: RowUpdate) => void): TableCache {
    const rows = this.rowsOf(store)
    return { put: (update) => this.#put(rows, update, emit) }
  }

  /** Removes and returns the least recently updated entry, or null if there is none. */
  take(): CacheEntry<Origin> | null {
    const entry = this.#oldest
    if (entry === null) return null
    this.#unlink(entry)
    entry.rows.delete(entry.id)
    this.#budget.usedBytes -= entry.bytes
    return entry
  }

  /** Discards all entries and returns their memory to the budget. */
  clear(): void {
    while (this.take() !== null) continue
  }

  #put(
    rows: Map<string, CacheEntry<Origin>>,
    update: RowUpdate,
    emit: CacheEntry<Origin>['emit'],
  ): void {
    const { id, before, after, timestamp, headers } = update
    const origin = this.#origin()
    let entry = rows.get(id)
    if (entry === undefined) {
      entry = {
        id,
        before,
        after,
        timestamp,
        headers,
        origin,
        emit,
        bytes: 0,
        rows,
        older: null,
        newer: null,
      }
      rows.set(id, entry)
    } else {
      this.#unlink(entry)
      entry.after = after
      entry.timestamp = timestamp
      entry.headers = headers
      entry.origin = origin
      entry.emit = emit
    }
    const bytes = sizeOf(entry)
    this.#budget.usedBytes += bytes - entry.bytes
    entry.bytes = bytes
    entry.older = this.#newest
    if (this.#newest === null) this.#oldest = entry
    else this.#newest.newer = entry
    this.#newest = entry
  }

  #unlink(entry: CacheEntry<Origin>): void {
    const { older, newer } = entry
    if (older === null) this.#oldest = newer
    else older.newer = newer
    if (newer === null) this.#newest = older
    else newer.older = older
    entry.older = entry.newer = null
  }
}

function sizeOf({ id, before, after, headers }: RowUpdate): number {
  let bytes = ENTRY_BYTES + id.length + (before?.value.length ?? 0) + (after?.value.length ?? 0)
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0)
  return bytes
}
