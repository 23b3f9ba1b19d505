// A page is a block of entries sorted by key. It is read with one call and searched in place. The
// layout is:
//
//   entry    int32 key length, int32 value length (-1: deleted), float64 timestamp, key, value
//   end      int32 position of each entry, int32 number of entries, CRC-32C of all before it
import { putBinary } from '../../../../../protocol/records/binary.ts'
import { crc32c } from '../../../../../protocol/records/crc32c.ts'
import type { Stored } from '../state-store.ts'

export interface PageEntry extends Stored {
  readonly value: Uint8Array
}

/** The tombstone, which hides the entries of its key in older runs. */
export const DELETED: PageEntry = { value: new Uint8Array(0), timestamp: 0 }

/** Returns true for the tombstone or a copy of it, but not for an entry with an empty value. */
export function isDeleted({ value }: Stored): boolean {
  return value === DELETED.value
}

const HEAD_BYTES = 16

export class PageWriter {
  #bytes = Buffer.allocUnsafe(8192)
  #length = 0
  #positions: number[] = []

  get length(): number {
    return this.#length
  }

  add(key: string, stored: Stored): void {
    const { value, timestamp } = stored
    const at = this.#length
    this.#grow(HEAD_BYTES + key.length + value.length)
    this.#positions.push(at)
    this.#bytes.writeInt32BE(key.length, at)
    this.#bytes.writeInt32BE(isDeleted(stored) ? -1 : value.length, at + 4)
    this.#bytes.writeDoubleBE(timestamp, at + 8)
    putBinary(this.#bytes, putBinary(this.#bytes, at + HEAD_BYTES, key), value)
  }

  /**
   * Finishes the page and starts a new one. The returned buffer is valid until the next call of
   * `add`.
   */
  take(): Buffer {
    let at = this.#length
    this.#grow(4 * this.#positions.length + 8)
    for (const position of this.#positions) at = this.#bytes.writeInt32BE(position, at)
    at = this.#bytes.writeInt32BE(this.#positions.length, at)
    at = this.#bytes.writeInt32BE(crc32c(this.#bytes, 0, at) | 0, at)
    this.#length = 0
    this.#positions = []
    return this.#bytes.subarray(0, at)
  }

  #grow(more: number): void {
    if (this.#length + more > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(2 * (this.#length + more))
      this.#bytes.copy(larger, 0, 0, this.#length)
      this.#bytes = larger
    }
    this.#length += more
  }
}

export class Page {
  readonly count: number
  readonly #bytes: Buffer
  readonly #positionsAt: number

  /** Throws RangeError if the bytes are not a valid page. */
  constructor(bytes: Buffer) {
    const end = bytes.length - 4
    if (end < 4 || bytes.readInt32BE(end) !== (crc32c(bytes, 0, end) | 0)) {
      throw new RangeError('a page has the wrong checksum')
    }
    this.#bytes = bytes
    this.count = bytes.readInt32BE(end - 4)
    this.#positionsAt = end - 4 - 4 * this.count
  }

  get length(): number {
    return this.#bytes.length
  }

  /**
   * Returns the index of the first entry whose key is at least `key`, or `count` if there is none.
   */
  search(key: string): number {
    let [low, high] = [0, this.count]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#isBelow(middle, key)) low = middle + 1
      else high = middle
    }
    return low
  }

  key(index: number): string {
    const at = this.#position(index)
    const start = at + HEAD_BYTES
    return this.#bytes.toString('latin1', start, start + this.#bytes.readInt32BE(at))
  }

  /** Returns the entry at an index. Its value is a view of the page, not a copy. */
  stored(index: number): PageEntry {
    const at = this.#position(index)
    const length = this.#bytes.readInt32BE(at + 4)
    if (length < 0) return DELETED
    const start = at + HEAD_BYTES + this.#bytes.readInt32BE(at)
    const value = this.#bytes.subarray(start, start + length)
    return { value, timestamp: this.#bytes.readDoubleBE(at + 8) }
  }

  #position(index: number): number {
    return this.#bytes.readInt32BE(this.#positionsAt + 4 * index)
  }

  #isBelow(index: number, key: string): boolean {
    const at = this.#position(index)
    const length = this.#bytes.readInt32BE(at)
    for (let i = 0; i < length && i < key.length; i++) {
      const difference = this.#bytes[at + HEAD_BYTES + i]! - key.charCodeAt(i)
      if (difference !== 0) return difference < 0
    }
    return length < key.length
  }
}

/** Caches recently used pages for all stores of an instance. */
export class PageCache {
  readonly #maxBytes: number
  /**
   * The cache has two generations. When the young one is full, it replaces the old one. A page that
   * is used again moves back to the young one.
   */
  #young = new Map<number, Page>()
  #old = new Map<number, Page>()
  #youngBytes = 0
  #nextAddress = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Reserves a range of cache addresses for one file and returns its start. */
  reserve(bytes: number): number {
    return (this.#nextAddress += bytes) - bytes
  }

  get(address: number, read: () => Page): Page {
    const known = this.#young.get(address)
    if (known !== undefined) return known
    const page = this.#old.get(address) ?? read()
    if ((this.#youngBytes += page.length) > this.#maxBytes / 2) {
      this.#old = this.#young
      this.#young = new Map()
      this.#youngBytes = page.length
    }
    this.#young.set(address, page)
    return page
  }
}
