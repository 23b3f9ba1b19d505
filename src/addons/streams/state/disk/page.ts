// A page is a block of entries sorted by key. It is read with one call and searched in place. The
// layout is:
//
//   entry    int32 key length, int32 value length (-1: deleted), float64 timestamp, key, value
//   end      int32 position of each entry, int32 number of entries, CRC-32C of all before it
import { binaryString, MAX_LOOPED_COPY, putBinary } from '../../../../../protocol/records/binary.ts'
import { crc32c } from '../../../../../protocol/records/crc32c.ts'
import { int32At, putInt32 } from '../../../../../protocol/records/int.ts'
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

/** An entry that is read in place. In `bytes`, its value directly follows its key. */
export interface RawEntry {
  bytes: Buffer
  keyStart: number
  keyLength: number
  /** -1 for a tombstone. */
  valueLength: number
  timestamp: number
}

export function emptyRawEntry(): RawEntry {
  return { bytes: Buffer.alloc(0), keyStart: 0, keyLength: 0, valueLength: -1, timestamp: 0 }
}

const HEAD_BYTES = 16

export class PageWriter {
  #bytes = Buffer.allocUnsafe(8192)
  #length = 0
  #positions: number[] = []

  get length(): number {
    return this.#length
  }

  /** The buffer with the page so far. `add` and `addRaw` may replace it. */
  get bytes(): Buffer {
    return this.#bytes
  }

  /** Appends an entry, and returns the position of its key. */
  add(key: string, stored: Stored): number {
    const { value, timestamp } = stored
    const at = this.#addHead(key.length, isDeleted(stored) ? -1 : value.length, timestamp)
    putBinary(this.#bytes, putBinary(this.#bytes, at, key), value)
    return at
  }

  /** Like `add`, for an entry that is read in place. */
  addRaw({ bytes, keyStart, keyLength, valueLength, timestamp }: RawEntry): number {
    const at = this.#addHead(keyLength, valueLength, timestamp)
    const to = this.#bytes
    const length = this.#length - at
    if (length > MAX_LOOPED_COPY) bytes.copy(to, at, keyStart, keyStart + length)
    else for (let i = 0; i < length; i++) to[at + i] = bytes[keyStart + i]!
    return at
  }

  /** Starts an entry, and returns the position of the room for its key and value. */
  #addHead(keyLength: number, valueLength: number, timestamp: number): number {
    const at = this.#length
    this.#grow(HEAD_BYTES + keyLength + Math.max(0, valueLength))
    this.#positions.push(at)
    putInt32(this.#bytes, at, keyLength)
    putInt32(this.#bytes, at + 4, valueLength)
    this.#bytes.writeDoubleBE(timestamp, at + 8)
    return at + HEAD_BYTES
  }

  /**
   * Finishes the page and starts a new one. The returned buffer is valid until the next call of
   * `add`.
   */
  take(): Buffer {
    let at = this.#length
    this.#grow(4 * this.#positions.length + 8)
    for (const position of this.#positions) {
      putInt32(this.#bytes, at, position)
      at += 4
    }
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
  readonly bytes: Buffer
  readonly #positionsAt: number

  /** Throws RangeError if the bytes are not a valid page. */
  constructor(bytes: Buffer) {
    const end = bytes.length - 4
    if (end < 4 || bytes.readInt32BE(end) !== (crc32c(bytes, 0, end) | 0)) {
      throw new RangeError('a page has the wrong checksum')
    }
    this.bytes = bytes
    this.count = bytes.readInt32BE(end - 4)
    this.#positionsAt = end - 4 - 4 * this.count
  }

  get length(): number {
    return this.bytes.length
  }

  /**
   * Returns the index of the first entry whose key is at least `key`, or `count` if there is none.
   */
  search(key: string): number {
    let low = 0
    let high = this.count
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.compare(middle, key) < 0) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Returns a negative number, 0 or a positive number if an entry is before, at or after `key`. */
  compare(index: number, key: string): number {
    const bytes = this.bytes
    const at = this.#position(index)
    const length = int32At(bytes, at)
    for (let i = 0; i < length && i < key.length; i++) {
      const difference = bytes[at + HEAD_BYTES + i]! - key.charCodeAt(i)
      if (difference !== 0) return difference
    }
    return length - key.length
  }

  key(index: number): string {
    const at = this.#position(index)
    const start = at + HEAD_BYTES
    return binaryString(this.bytes, start, start + int32At(this.bytes, at))
  }

  /** Returns the entry at an index. Its value is a view of the page, not a copy. */
  stored(index: number): PageEntry {
    const length = this.valueLength(index)
    if (length < 0) return DELETED
    const start = this.valueStart(index)
    return { value: this.bytes.subarray(start, start + length), timestamp: this.timestamp(index) }
  }

  /** Points `entry` to the entry at an index. */
  read(index: number, entry: RawEntry): void {
    const at = this.#position(index)
    entry.bytes = this.bytes
    entry.keyStart = at + HEAD_BYTES
    entry.keyLength = int32At(this.bytes, at)
    entry.valueLength = int32At(this.bytes, at + 4)
    entry.timestamp = this.bytes.readDoubleBE(at + 8)
  }

  timestamp(index: number): number {
    return this.bytes.readDoubleBE(this.#position(index) + 8)
  }

  valueStart(index: number): number {
    const at = this.#position(index)
    return at + HEAD_BYTES + int32At(this.bytes, at)
  }

  valueLength(index: number): number {
    return int32At(this.bytes, this.#position(index) + 4)
  }

  #position(index: number): number {
    return int32At(this.bytes, this.#positionsAt + 4 * index)
  }
}

/** Caches recently used pages for all stores of an instance. */
export class PageCache {
  readonly #maxBytes: number
  /**
   * The cache has two generations. When the young one is full, it replaces the old one. A page that
   * is used again moves back to the young one.
   */
  #youngPages = new Map<number, Page>()
  #oldPages = new Map<number, Page>()
  #youngBytes = 0
  #nextAddress = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Reserves a range of cache addresses for one file and returns its start. */
  reserve(bytes: number): number {
    return (this.#nextAddress += bytes) - bytes
  }

  get(address: number): Page | undefined {
    const young = this.#youngPages.get(address)
    if (young !== undefined) return young
    const old = this.#oldPages.get(address)
    return old && this.add(address, old)
  }

  add(address: number, page: Page): Page {
    if ((this.#youngBytes += page.length) > this.#maxBytes / 2) {
      this.#oldPages = this.#youngPages
      this.#youngPages = new Map()
      this.#youngBytes = page.length
    }
    this.#youngPages.set(address, page)
    return page
  }
}
