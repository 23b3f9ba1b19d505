// A run is an immutable file of entries sorted by key. It consists of sections, followed by a top
// page that points to them. A section has blocks of entries, an index of its blocks and a Bloom
// filter of its keys, and each of these is a page. A pointer to a page is an entry with the page's
// last key, its file position in the timestamp field, and its length as the value. A pointer to a
// section's index also holds the length of the Bloom filter that follows the index.
import type { FileHandle } from '../../../../../storage/fs/fs.ts'
import { keyHash } from '../key-hash.ts'
import type { Stored } from '../state-store.ts'
import { Page, type PageCache, type PageEntry, PageWriter } from './page.ts'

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

function bitOf(hashes: Hashes, probe: number, filter: Uint8Array): number {
  return (hashes[0] + probe * hashes[1]) % (8 * filter.length)
}

export class RunWriter {
  readonly #file: FileHandle
  readonly #block = new PageWriter()
  readonly #index = new PageWriter()
  readonly #top = new PageWriter()
  /** The pages of the current section. */
  #pages: Buffer[] = []
  #hashes: Hashes[] = []
  #written = 0
  #position = 0
  #lastKey = ''

  constructor(file: FileHandle) {
    this.#file = file
  }

  /** Appends an entry. Keys must be added in ascending order. */
  add(key: string, stored: Stored): void {
    this.#block.add(key, stored)
    this.#hashes.push(hashesOf(key))
    this.#lastKey = key
    if (this.#block.length < BLOCK_BYTES) return
    this.#endBlock()
    if (this.#position - this.#written >= SECTION_BYTES) this.#endSection()
  }

  /** Writes the remaining pages. The caller syncs the file. */
  finish(): RunMetadata {
    if (this.#block.length > 0) this.#endBlock()
    if (this.#index.length > 0) this.#endSection()
    const top = this.#position
    this.#append(this.#top.take())
    this.#write()
    return { bytes: this.#position, top }
  }

  #endBlock(): void {
    const timestamp = this.#position
    this.#index.add(this.#lastKey, {
      timestamp,
      value: lengthsOf(this.#append(this.#block.take())),
    })
  }

  #endSection(): void {
    const filter = new Uint8Array(Math.ceil((this.#hashes.length * FILTER_BITS_PER_KEY) / 8))
    for (const hashes of this.#hashes) {
      for (let probe = 0; probe < FILTER_PROBES; probe++) {
        const bit = bitOf(hashes, probe, filter)
        filter[bit >>> 3]! |= 1 << (bit & 7)
      }
    }
    this.#hashes = []
    this.#block.add('', { timestamp: 0, value: filter })
    const timestamp = this.#position
    const value = lengthsOf(this.#append(this.#index.take()), this.#append(this.#block.take()))
    this.#top.add(this.#lastKey, { timestamp, value })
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

function lengthIn({ value }: PageEntry, index: number): number {
  const at = 4 * index
  return (value[at]! << 24) | (value[at + 1]! << 16) | (value[at + 2]! << 8) | value[at + 3]!
}

/** Reads a run. The methods throw file system errors, and RangeError if the file is corrupt. */
export class Run {
  readonly file: FileHandle
  readonly facts: RunMetadata
  readonly #cache: PageCache
  readonly #address: number
  readonly #top: Page

  constructor(file: FileHandle, facts: RunMetadata, cache: PageCache) {
    this.file = file
    this.facts = facts
    this.#cache = cache
    this.#address = cache.reserve(facts.bytes)
    this.#top = this.#read(facts.top, facts.bytes - facts.top)
  }

  /**
   * Returns the entry of a key, which may be the tombstone DELETED, or null if the run has none.
   */
  get(key: string, hashes: Hashes): Stored | null {
    const at = this.#top.search(key)
    if (at === this.#top.count) return null
    const section = this.#top.stored(at)
    const indexBytes = lengthIn(section, 0)
    const filter = this.#cached(section.timestamp + indexBytes, lengthIn(section, 1)).stored(
      0,
    ).value
    for (let probe = 0; probe < FILTER_PROBES; probe++) {
      const bit = bitOf(hashes, probe, filter)
      if ((filter[bit >>> 3]! & (1 << (bit & 7))) === 0) return null
    }
    const index = this.#cached(section.timestamp, indexBytes)
    const named = index.stored(index.search(key))
    const block = this.#cached(named.timestamp, lengthIn(named, 0))
    const found = block.search(key)
    return block.key(found) === key ? block.stored(found) : null
  }

  /**
   * Iterates from `key` to the end. Only the pages that lead to the first entry are cached, so that
   * a long scan does not evict other pages.
   */
  *from(key: string): IterableIterator<[string, Stored]> {
    let isFirst = true
    const pageOf = (named: PageEntry) =>
      isFirst
        ? this.#cached(named.timestamp, lengthIn(named, 0))
        : this.#read(named.timestamp, lengthIn(named, 0))
    for (let s = this.#top.search(key); s < this.#top.count; s++) {
      const index = pageOf(this.#top.stored(s))
      for (let b = index.search(key); b < index.count; b++) {
        const block = pageOf(index.stored(b))
        isFirst = false
        for (let e = block.search(key); e < block.count; e++) yield [block.key(e), block.stored(e)]
      }
    }
  }

  #cached(position: number, length: number): Page {
    return this.#cache.get(this.#address + position, () => this.#read(position, length))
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
export function* merged(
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
