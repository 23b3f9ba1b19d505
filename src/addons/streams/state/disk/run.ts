// A run is an immutable file of entries sorted by key. It consists of sections, followed by a top
// page that points to them. A section has blocks of entries, an index of its blocks and a Bloom
// filter of its keys, and each of these is a page. A pointer to a page is an entry with the page's
// last key, its file position in the timestamp field, and its length as the value. A pointer to a
// section's index also holds the length of the Bloom filter that follows the index.
import { binaryString } from '../../../../../protocol/records/binary.ts'
import { int32At } from '../../../../../protocol/records/int.ts'
import type { FileHandle } from '../../../../../storage/fs/fs.ts'
import { keyHash, keyHashIn } from '../key-hash.ts'
import type { Stored } from '../state-store.ts'
import { Page, type PageCache, PageWriter, type RawEntry } from './page.ts'

export interface RunMetadata {
  readonly bytes: number
  /** The file position of the top page, which is the last page of the run. */
  readonly top: number
}

/** The two hashes of a key, from which its Bloom filter bits are derived. */
export type Hashes = readonly [number, number]

const BLOCK_BYTES = 4096
const SECTION_BYTES = 256 * 1024
/** These settings give the Bloom filter a false-positive rate of about 1 in 120. */
const FILTER_BITS_PER_KEY = 10
const FILTER_PROBES = 7

export function hashesOf(key: string): Hashes {
  return [keyHash(key, 0), keyHash(key, 1)]
}

/**
 * Returns a Bloom filter for keys with these pairs of hashes. Probe `i` of a key is the bit
 * `(first + i * second) % bits`, which is computed without a division for each probe.
 */
function filterOf(hashes: readonly number[]): Uint8Array {
  const filter = new Uint8Array(Math.ceil(((hashes.length / 2) * FILTER_BITS_PER_KEY) / 8))
  const bits = (8 * filter.length) >>> 0
  for (let i = 0; i < hashes.length; i += 2) {
    const step = (hashes[i + 1]! >>> 0) % bits
    let bit = (hashes[i]! >>> 0) % bits
    for (let probe = 0; probe < FILTER_PROBES; probe++) {
      filter[bit >>> 3]! |= 1 << (bit & 7)
      bit += step
      if (bit >= bits) bit -= bits
    }
  }
  return filter
}

/** Returns false if a key is certainly not in the Bloom filter that a page holds. */
function mayContain(filter: Page, hashes: Hashes): boolean {
  const start = filter.valueStart(0)
  const bits = (8 * filter.valueLength(0)) >>> 0
  const step = (hashes[1] >>> 0) % bits
  let bit = (hashes[0] >>> 0) % bits
  for (let probe = 0; probe < FILTER_PROBES; probe++) {
    if ((filter.bytes[start + (bit >>> 3)]! & (1 << (bit & 7))) === 0) return false
    bit += step
    if (bit >= bits) bit -= bits
  }
  return true
}

export class RunWriter {
  readonly #file: FileHandle
  readonly #block = new PageWriter()
  readonly #index = new PageWriter()
  readonly #topIndex = new PageWriter()
  /** The pages of the current section. */
  #pages: Buffer[] = []
  /** The two hashes of each key in the current section. */
  #hashes: number[] = []
  #written = 0
  #position = 0
  /** The last key of the last finished block. */
  #lastKey = ''
  /** The position of the latest key in the current block. */
  #keyStart = 0
  #keyEnd = 0

  constructor(file: FileHandle) {
    this.#file = file
  }

  /** Appends an entry. Keys must be added in ascending order. */
  add(key: string, stored: Stored): void {
    this.#onEntryAdded(this.#block.add(key, stored), key.length)
  }

  /** Like `add`, for an entry that is read in place. */
  addRaw(entry: RawEntry): void {
    this.#onEntryAdded(this.#block.addRaw(entry), entry.keyLength)
  }

  #onEntryAdded(start: number, keyLength: number): void {
    const { bytes } = this.#block
    const end = start + keyLength
    this.#hashes.push(keyHashIn(bytes, start, end, 0) | 0, keyHashIn(bytes, start, end, 1) | 0)
    this.#keyStart = start
    this.#keyEnd = end
    if (this.#block.length < BLOCK_BYTES) return
    this.#endBlock()
    if (this.#position - this.#written >= SECTION_BYTES) this.#endSection()
  }

  /** Writes the remaining pages. The caller syncs the file. */
  finish(): RunMetadata {
    if (this.#block.length > 0) this.#endBlock()
    if (this.#index.length > 0) this.#endSection()
    const top = this.#position
    this.#append(this.#topIndex.take())
    this.#write()
    return { bytes: this.#position, top }
  }

  #endBlock(): void {
    this.#lastKey = binaryString(this.#block.bytes, this.#keyStart, this.#keyEnd)
    const timestamp = this.#position
    this.#index.add(this.#lastKey, {
      timestamp,
      value: lengthsOf(this.#append(this.#block.take())),
    })
  }

  #endSection(): void {
    this.#block.add('', { timestamp: 0, value: filterOf(this.#hashes) })
    this.#hashes = []
    const timestamp = this.#position
    const value = lengthsOf(this.#append(this.#index.take()), this.#append(this.#block.take()))
    this.#topIndex.add(this.#lastKey, { timestamp, value })
    this.#write()
  }

  #append(page: Buffer): number {
    this.#pages.push(Buffer.from(page))
    this.#position += page.length
    return page.length
  }

  #write(): void {
    const bytes = Buffer.concat(this.#pages)
    this.#file.write(bytes, 0, bytes.length, this.#written)
    this.#pages = []
    this.#written = this.#position
  }
}

function lengthsOf(...lengths: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(4 * lengths.length)
  for (const [i, length] of lengths.entries()) bytes.writeInt32BE(length, 4 * i)
  return bytes
}

/** Returns the first or the second length of the pointer at an index of a page. */
function lengthIn(page: Page, index: number, which: 0 | 1 = 0): number {
  return int32At(page.bytes, page.valueStart(index) + 4 * which)
}

/** Reads a run. The methods throw file system errors, and RangeError if the file is corrupt. */
export class Run {
  readonly file: FileHandle
  readonly facts: RunMetadata
  readonly #cache: PageCache
  readonly #address: number
  readonly #topIndex: Page

  constructor(file: FileHandle, facts: RunMetadata, cache: PageCache) {
    this.file = file
    this.facts = facts
    this.#cache = cache
    this.#address = cache.reserve(facts.bytes)
    this.#topIndex = this.#read(facts.top, facts.bytes - facts.top)
  }

  /**
   * Returns the entry of a key, which may be the tombstone DELETED, or null if the run has none.
   */
  get(key: string, hashes: Hashes): Stored | null {
    const at = this.#topIndex.search(key)
    if (at === this.#topIndex.count) return null
    const indexAt = this.#topIndex.timestamp(at)
    const indexBytes = lengthIn(this.#topIndex, at)
    const filter = this.#cachedPage(indexAt + indexBytes, lengthIn(this.#topIndex, at, 1))
    if (!mayContain(filter, hashes)) return null
    const index = this.#cachedPage(indexAt, indexBytes)
    const named = index.search(key)
    const block = this.#cachedPage(index.timestamp(named), lengthIn(index, named))
    const found = block.search(key)
    return block.compare(found, key) === 0 ? block.stored(found) : null
  }

  /** Iterates from `key` to the end. */
  *from(key: string): IterableIterator<[string, Stored]> {
    for (const block of this.blocks(key)) {
      for (let e = block.search(key); e < block.count; e++) yield [block.key(e), block.stored(e)]
    }
  }

  /**
   * Iterates over the blocks with the entries from `key` on. Only the pages that lead to the first
   * entry are cached, so that a long scan does not evict other pages.
   */
  *blocks(key: string): IterableIterator<Page> {
    let isFirst = true
    const pageOf = (pointers: Page, index: number) =>
      isFirst
        ? this.#cachedPage(pointers.timestamp(index), lengthIn(pointers, index))
        : this.#read(pointers.timestamp(index), lengthIn(pointers, index))
    for (let s = this.#topIndex.search(key); s < this.#topIndex.count; s++) {
      const index = pageOf(this.#topIndex, s)
      for (let b = index.search(key); b < index.count; b++) {
        const block = pageOf(index, b)
        isFirst = false
        yield block
      }
    }
  }

  #cachedPage(position: number, length: number): Page {
    const address = this.#address + position
    return this.#cache.get(address) ?? this.#cache.add(address, this.#read(position, length))
  }

  #read(position: number, length: number): Page {
    const bytes = Buffer.allocUnsafeSlow(length)
    for (let done = 0; done < length;) {
      const read = this.file.read(bytes, done, length - done, position + done)
      if (read === 0) throw new RangeError('a file is too short')
      done += read
    }
    return new Page(bytes)
  }
}

/** Merges sorted iterators into one. For equal keys, the entry of the earliest iterator wins. */
export function* mergeSorted(
  all: readonly Iterator<[string, Stored]>[],
): IterableIterator<[string, Stored]> {
  const next = (one: Iterator<[string, Stored]>) => one.next().value as [string, Stored] | undefined
  const heads = all.map(next)
  for (;;) {
    let first: [string, Stored] | undefined
    for (const head of heads) if (head !== undefined && (!first || head[0] < first[0])) first = head
    if (first === undefined) return
    yield first
    for (let i = 0; i < heads.length; i++) if (heads[i]?.[0] === first[0]) heads[i] = next(all[i]!)
  }
}
