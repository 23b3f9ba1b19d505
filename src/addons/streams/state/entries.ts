// Entries is the sorted map from keys to values and timestamps in which all built-in stores keep
// their state. This file has the interface and its in-memory implementation.
import { replaceRange } from '../../../../base/arrays.ts'
import { lowerBound, type Stored } from './state-store.ts'

/** A map that is sorted by key. Keys are bytes encoded as strings by `keyOf`. */
export interface Entries {
  readonly size: number
  get(key: string): Stored | null
  /** Sets an entry, or deletes it if `stored` is null. The value's bytes are not copied. */
  set(key: string, stored: Stored | null): void
  /**
   * Iterates from `from` (inclusive) to `before` (exclusive), or to the end if `before` is null.
   * Entries deleted during the iteration are skipped. Entries added during the iteration may or may
   * not be returned.
   */
  range(from: string, before: string | null): IterableIterator<[string, Stored]>
}

/** Wraps entries so that writes are ignored once the signal is aborted. */
export function writableUntil(entries: Entries, until: AbortSignal): Entries {
  return {
    get size() {
      return entries.size
    },
    get: (key) => entries.get(key),
    set(key, stored) {
      if (!until.aborted) entries.set(key, stored)
    },
    range: (from, before) => entries.range(from, before),
  }
}

const CHUNK_KEYS = 128

export class MemoryEntries implements Entries {
  readonly #map = new Map<string, Stored>()
  /**
   * The sorted keys. They are built by the first `range` call, because many stores never need them.
   * A chunk is never empty, and is replaced instead of modified so that an iterator can keep using
   * it.
   */
  #chunks: (readonly string[])[] | null = null

  get size(): number {
    return this.#map.size
  }

  get(key: string): Stored | null {
    return this.#map.get(key) ?? null
  }

  set(key: string, stored: Stored | null): void {
    const before = this.#map.size
    if (stored === null) this.#map.delete(key)
    else this.#map.set(key, stored)
    if (this.#chunks === null || this.#map.size === before) return
    const at = Math.max(0, Math.min(chunkOf(this.#chunks, key), this.#chunks.length - 1))
    const chunk = this.#chunks[at] ?? []
    const place = lowerBound(chunk, (each) => each < key)
    const next = stored === null ? chunk.toSpliced(place, 1) : chunk.toSpliced(place, 0, key)
    if (next.length > 0 && next.length < 2 * CHUNK_KEYS) this.#chunks[at] = next
    else replaceRange(this.#chunks, at, 1, chunksOf(next))
  }

  range(from: string, before: string | null): IterableIterator<[string, Stored]> {
    const chunks = (this.#chunks ??= chunksOf([...this.#map.keys()].sort()))
    const end = before === null ? chunks.length : chunkOf(chunks, before) + 1
    return this.#entriesOf(chunks.slice(chunkOf(chunks, from), end), from, before)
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
        const stored = this.#map.get(key)
        if (stored !== undefined) yield [key, stored]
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
  const high = Math.floor(safe / 2 ** 32) + 2 ** 31
  const low = safe >>> 0
  return wordKey(high) + wordKey(low)
}

function wordKey(word: number): string {
  return String.fromCharCode(word >>> 24, (word >>> 16) & 255, (word >>> 8) & 255, word & 255)
}

/** Decodes the number that `timeKey` wrote at index `at` of a key. */
export function timeAt(key: string, at: number): number {
  return (wordAt(key, at) - 2 ** 31) * 2 ** 32 + wordAt(key, at + 4)
}

function wordAt(key: string, at: number): number {
  let word = 0
  for (let i = at; i < at + 4; i++) word = word * 256 + key.charCodeAt(i)
  return word
}
