// Entries is the sorted map from keys to values and timestamps in which all built-in stores keep
// their state. This file has the interface and its in-memory implementation.
import { replaceRange } from '../../../../base/arrays.ts'
import type { Binary } from '../../../../protocol/records/binary.ts'
import { int32In, int32String } from '../binary-serde.ts'
import { EntryTable, NO_ROW } from './entry-table.ts'
import { RecentEntries } from './recent-entries.ts'
import { detachString, lowerBound, type Stored } from './state-store.ts'

/** A map that is sorted by key. Keys are binary strings. */
export interface Entries {
  readonly size: number
  get(key: string): Stored | null
  /** Sets an entry, or deletes it if `stored` is null. The value's bytes are not copied. */
  set(key: string, stored: Stored | null): void
  /** A faster alternative to `set` for a key that is known to have no entry. */
  add(key: string, stored: Stored): void
  /**
   * Iterates from `from` (inclusive) to `before` (exclusive), or to the end if `before` is null.
   * Entries deleted during the iteration are skipped. Entries added during the iteration may or may
   * not be returned.
   */
  range(from: string, before: string | null): IterableIterator<[string, Stored]>
  /**
   * Returns the storage for a window or session store. Every call returns the same object. Such a
   * store uses none of the other methods.
   */
  timed(retentionMs: number): RecentEntries
}

const CHUNK_KEYS = 128
/** The estimated memory that a key takes in the sorted keys. */
const SORTED_KEY_BYTES = 60

export class MemoryEntries implements Entries {
  /** Other classes may read the table, but only this one adds and deletes keys. */
  readonly table = new EntryTable<Binary>()
  /**
   * The sorted keys. They are built by the first `range` call, because many stores never need them.
   * A chunk is never empty, and is replaced instead of modified so that an iterator can keep using
   * it.
   */
  #chunks: (readonly string[])[] | null = null
  #recentEntries: RecentEntries | null = null

  get size(): number {
    return this.table.size
  }

  /** The estimated memory of the sorted keys and of the values that are not in the table's rows. */
  get heapBytes(): number {
    return this.table.referencedBytes + (this.isSorted ? this.size * SORTED_KEY_BYTES : 0)
  }

  /** True once `range` has been called, which makes each later insertion and deletion slower. */
  get isSorted(): boolean {
    return this.#chunks !== null
  }

  get(key: string): Stored | null {
    const { table } = this
    const row = table.find(key)
    return row === NO_ROW ? null : { value: table.value(row), timestamp: table.timestamp(row) }
  }

  set(key: string, stored: Stored | null): void {
    const { size } = this.table
    if (stored === null) this.table.delete(key)
    else this.table.set(key, stored.value, stored.timestamp)
    if (this.table.size !== size) this.#reindex(key, stored !== null)
  }

  add(key: string, stored: Stored): void {
    this.set(key, stored)
  }

  #reindex(key: string, isAdded: boolean): void {
    if (this.#chunks === null) return
    const at = Math.max(0, Math.min(chunkOf(this.#chunks, key), this.#chunks.length - 1))
    const chunk = this.#chunks[at] ?? []
    const place = lowerBound(chunk, (each) => each < key)
    const next = isAdded ? chunk.toSpliced(place, 0, detachString(key)) : chunk.toSpliced(place, 1)
    if (next.length > 0 && next.length < 2 * CHUNK_KEYS) this.#chunks[at] = next
    else replaceRange(this.#chunks, at, 1, chunksOf(next))
  }

  range(from: string, before: string | null): IterableIterator<[string, Stored]> {
    const chunks = (this.#chunks ??= chunksOf(this.#keys().sort()))
    const end = before === null ? chunks.length : chunkOf(chunks, before) + 1
    return this.#entriesOf(chunks.slice(chunkOf(chunks, from), end), from, before)
  }

  timed(retentionMs: number): RecentEntries {
    return (this.#recentEntries ??= new RecentEntries(retentionMs, null))
  }

  #keys(): string[] {
    const { table } = this
    const keys: string[] = []
    for (let row = table.next(NO_ROW); row !== NO_ROW; row = table.next(row)) {
      keys.push(table.key(row))
    }
    return keys
  }

  *#entriesOf(
    chunks: readonly (readonly string[])[],
    from: string,
    before: string | null,
  ): IterableIterator<[string, Stored]> {
    for (const chunk of chunks) {
      for (let i = lowerBound(chunk, (each) => each < from); i < chunk.length; i++) {
        const key = chunk[i]!
        if (before !== null && key >= before) return
        const stored = this.get(key)
        if (stored !== null) yield [key, stored]
      }
    }
  }
}

/** Returns the index of the first chunk whose last key is at least `key`. */
function chunkOf(chunks: readonly (readonly string[])[], key: string): number {
  return lowerBound(chunks, (chunk) => chunk[chunk.length - 1]! < key)
}

function chunksOf(keys: readonly string[]): string[][] {
  const length = Math.ceil(keys.length / CHUNK_KEYS)
  return Array.from({ length }, (_, i) => keys.slice(i * CHUNK_KEYS, (i + 1) * CHUNK_KEYS))
}

const NO_BYTES = new Uint8Array(0)

/** Returns an entry without a value, which stores a number in its timestamp field. */
export function numberEntry(timestamp: number): Stored {
  return { value: NO_BYTES, timestamp }
}

export const TIME_KEY_LENGTH = 8

/** Encodes an integer as part of a key, so that the keys sort in numeric order. */
export function timeKey(time: number): string {
  const safe = Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, time))
  return int32String(Math.floor(safe / 2 ** 32) + 2 ** 31) + int32String(safe)
}

/** Decodes the number that `timeKey` wrote at index `at` of a key. */
export function timeAt(key: string, at: number): number {
  return ((int32In(key, at) >>> 0) - 2 ** 31) * 2 ** 32 + (int32In(key, at + 4) >>> 0)
}
