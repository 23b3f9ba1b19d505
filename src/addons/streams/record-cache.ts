// The record cache of a task, like ThreadCache in Kafka Streams. It holds back table updates, so
// that several updates of a row are forwarded as a single update. dsl/table-cache.ts connects it to
// the stores and processors.
import { assert } from '../../../base/assert.ts'
import type { CacheBudget } from './cache-budget.ts'
import type { Headers } from './record.ts'
import type { InputRecord } from './record-queue.ts'
import type { Stored } from './state/state-store.ts'

/** An update of a table's row, in serialized form. Null means that the row is absent. */
export interface RowUpdate {
  /** Identifies the row within its table. */
  readonly id: string
  readonly before: Stored | null
  readonly after: Stored | null
  readonly timestamp: number
  readonly headers: Headers
}

/** The input record or punctuation that is being processed. */
export interface UpdateSource {
  /** Null for a punctuator. */
  readonly input: InputRecord | null
  readonly topic: string
  readonly timestamp: number
}

/** The interface through which a table's processor writes to the cache. */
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
export interface CacheEntry extends RowUpdate {
  /**
   * A copy that the next update of the row overwrites. Keeping each update's own object would make
   * it survive garbage collections, which is much slower.
   */
  after: { value: Stored['value']; timestamp: number } | null
  timestamp: number
  headers: Headers
  /** The size of `after` and `headers`. */
  updateBytes: number
  /** The source of the latest update. `offset` is -1 for a punctuator. */
  topic: string
  offset: number
  sourceTimestamp: number
  /** The input record itself, if the cache keeps inputs. */
  input: InputRecord | null
  /** Forwards the update from the processor that made it. */
  emit: (update: RowUpdate) => void
  readonly rows: Map<string, CacheEntry>
  older: CacheEntry | null
  newer: CacheEntry | null
}

/** The estimated memory overhead of an entry, in addition to its key, values and headers. */
const ENTRY_BYTES = 300
/** Stands in for the empty headers of each update, for the same reason as the copy of `after`. */
const NO_HEADERS: Headers = []

export class RecordCache {
  readonly #budget: CacheBudget
  readonly #source: () => UpdateSource
  readonly #keepsInputs: boolean
  readonly #tables = new Map<string, Map<string, CacheEntry>>()
  #oldest: CacheEntry | null = null
  #newest: CacheEntry | null = null
  /** This cache's part of the budget's `usedBytes`. */
  #bytes = 0

  /**
   * `keepsInputs` is needed only for dead letters. It is costly, because an input record keeps its
   * whole Fetch response in memory.
   */
  constructor(budget: CacheBudget, source: () => UpdateSource, keepsInputs: boolean) {
    this.#budget = budget
    this.#source = source
    this.#keepsInputs = keepsInputs
  }

  get isEmpty(): boolean {
    return this.#oldest === null
  }

  /** The input timestamp of the entry that `take` returns next. */
  get oldestTimestamp(): number | undefined {
    return this.#oldest?.sourceTimestamp
  }

  /** True if the budget is exceeded and this cache has entries to evict. */
  get mustEvict(): boolean {
    return !this.isEmpty && this.#budget.usedBytes > this.#budget.maxBytes
  }

  /** Returns the updates of a store that have not been emitted, by row ID. */
  rowsOf(store: string): Map<string, CacheEntry> {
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
  take(): CacheEntry | null {
    const entry = this.#oldest
    if (entry === null) return null
    this.#unlink(entry)
    const wasListed = entry.rows.delete(entry.id)
    assert(wasListed, 'a cached update is among the rows of its store')
    this.#account(-fixedBytesOf(entry) - entry.updateBytes)
    assert(this.isEmpty === (this.#bytes === 0), 'only an empty record cache uses no memory')
    // The user's code may modify the headers.
    if (entry.headers === NO_HEADERS) entry.headers = []
    return entry
  }

  /** Discards all entries and returns their memory to the budget. */
  clear(): void {
    while (this.take() !== null) continue
  }

  #account(bytes: number): void {
    this.#bytes += bytes
    this.#budget.usedBytes += bytes
    assert(
      this.#bytes >= 0 && this.#bytes <= this.#budget.usedBytes,
      'the memory of a record cache is a part of the used budget',
    )
  }

  #put(rows: Map<string, CacheEntry>, update: RowUpdate, emit: CacheEntry['emit']): void {
    const { id, after, timestamp, headers } = update
    let entry = rows.get(id)
    if (entry === undefined) {
      rows.set(id, (entry = newEntry(rows, update, emit)))
      this.#account(fixedBytesOf(entry))
    } else {
      this.#unlink(entry)
      this.#budget.countCombined()
    }
    if (after === null) entry.after = null
    else if (entry.after === null) entry.after = { value: after.value, timestamp: after.timestamp }
    else {
      entry.after.value = after.value
      entry.after.timestamp = after.timestamp
    }
    entry.timestamp = timestamp
    entry.headers = headers.length === 0 ? NO_HEADERS : headers
    entry.emit = emit
    const { input, topic, timestamp: sourceTimestamp } = this.#source()
    entry.topic = topic
    entry.offset = input?.offset ?? -1
    entry.sourceTimestamp = sourceTimestamp
    if (this.#keepsInputs) entry.input = input
    const updateBytes = sizeOf(after, headers)
    this.#account(updateBytes - entry.updateBytes)
    entry.updateBytes = updateBytes
    entry.older = this.#newest
    if (this.#newest === null) this.#oldest = entry
    else this.#newest.newer = entry
    this.#newest = entry
  }

  #unlink(entry: CacheEntry): void {
    const { older, newer } = entry
    if (older === null) this.#oldest = newer
    else older.newer = newer
    if (newer === null) this.#newest = older
    else newer.older = older
    entry.older = entry.newer = null
  }
}

function newEntry(
  rows: CacheEntry['rows'],
  { id, before, timestamp }: RowUpdate,
  emit: CacheEntry['emit'],
): CacheEntry {
  return {
    id,
    before,
    after: null,
    timestamp,
    headers: NO_HEADERS,
    updateBytes: 0,
    topic: '',
    offset: -1,
    sourceTimestamp: timestamp,
    input: null,
    emit,
    rows,
    older: null,
    newer: null,
  }
}

/** Returns the size of the parts of an entry that an update does not change. */
function fixedBytesOf({ id, before }: CacheEntry): number {
  return ENTRY_BYTES + id.length + (before?.value.length ?? 0)
}

function sizeOf(stored: Stored | null, headers: Headers): number {
  let bytes = stored?.value.length ?? 0
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0)
  return bytes
}
