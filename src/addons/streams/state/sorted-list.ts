// A sorted set that is kept in short arrays, so that an insertion moves few items. Appending at the
// end and removing from the front, the usual operations on a time series, need no search.
import { lowerBound } from './state-store.ts'

const CHUNK_ITEMS = 128

export class SortedList<Key, T extends Key> {
  readonly #compare: (one: Key, other: Key) => number
  /** A chunk is never empty. */
  #chunks: T[][] = []

  constructor(compare: (one: Key, other: Key) => number) {
    this.#compare = compare
  }

  first(): T | undefined {
    return this.#chunks[0]?.[0]
  }

  /** Adds an item, which must not be equal to an item of the list. */
  add(item: T): void {
    const chunks = this.#chunks
    if (chunks.length === 0) {
      this.#chunks = [[item]]
      return
    }
    let at = chunks.length - 1
    const last = chunks[at]!
    if (this.#compare(last[last.length - 1]!, item) < 0) {
      if (last.length < CHUNK_ITEMS) last.push(item)
      else chunks.push([item])
      return
    }
    at = this.#chunkOf(item)
    const chunk = chunks[at]!
    chunk.splice(this.#indexIn(chunk, item), 0, item)
    if (chunk.length >= 2 * CHUNK_ITEMS) chunks.splice(at + 1, 0, chunk.splice(CHUNK_ITEMS))
  }

  /** Removes an item, which must be in the list. */
  delete(item: T): void {
    const isFirst = item === this.first()
    const at = isFirst ? 0 : this.#chunkOf(item)
    const chunk = this.#chunks[at]!
    if (isFirst) chunk.shift()
    else chunk.splice(this.#indexIn(chunk, item), 1)
    if (chunk.length === 0) this.#chunks.splice(at, 1)
  }

  /** Returns the first item that is not below `probe`. */
  ceiling(probe: Key): T | undefined {
    const chunk = this.#chunks[this.#chunkOf(probe)]
    return chunk?.[this.#indexIn(chunk, probe)]
  }

  /** Appends the items from `low` to `high`, both inclusive, to `found`. */
  collect(low: Key, high: Key, found: { push(item: T): unknown }): void {
    const first = this.#chunkOf(low)
    for (let at = first; at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!
      for (let i = at === first ? this.#indexIn(chunk, low) : 0; i < chunk.length; i++) {
        if (this.#compare(chunk[i]!, high) > 0) return
        found.push(chunk[i]!)
      }
    }
  }

  /** Returns the index of the first chunk whose last item is not below `probe`. */
  #chunkOf(probe: Key): number {
    const chunks = this.#chunks
    const last = chunks.length - 1
    if (last < 0 || this.#compare(chunks[last]!.at(-1)!, probe) < 0) return chunks.length
    return last === 0 ? 0 : lowerBound(chunks, (chunk) => this.#compare(chunk.at(-1)!, probe) < 0)
  }

  #indexIn(chunk: readonly T[], probe: Key): number {
    return lowerBound(chunk, (item) => this.#compare(item, probe) < 0)
  }
}
