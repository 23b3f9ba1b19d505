// Maps each key in the dirty part of a log to its newest offset, in a fixed amount of memory, like
// Apache Kafka's SkimpyOffsetMap. It is an open-addressing hash table that stores hashes instead of
// keys. Entries have the same size as Kafka's, so the same buffer size holds as many keys.
//
//   entry (24 bytes, six words): hash, four words | offset + 1, high and low word (0: empty)
import { assert } from '../../base/assert.ts'
import type { KeyHash } from './key-hash.ts'

const OFFSET_MAP_ENTRY_BYTES = 24
const WORDS = OFFSET_MAP_ENTRY_BYTES / 4
const TWO_32 = 0x1_0000_0000
/** As in Apache Kafka, any buffer space beyond this is unused. */
const MAX_BYTES = 0x7fff_ffff
/** The preferred load factor if memory allows it, because a sparser table has faster lookups. */
const PREFERRED_LOAD_FACTOR = 0.6
/** At these table sizes, every range of this many numbers contains a prime. */
const PRIME_GAP = 320

export interface OffsetMapLimits {
  readonly bytes: number
  /** How full the table may get, above 0 and at most 1. */
  readonly loadFactor: number
}

export class OffsetMap {
  readonly slots: number
  /** The maximum number of keys. */
  readonly capacity: number
  size = 0
  /** The last offset that the map covers. It has no information about later records. */
  latestOffset = -1
  readonly #words: Int32Array
  readonly #hash: KeyHash
  readonly #lookupHash = new Int32Array(4)

  /** `maxKeys` is an upper bound on the number of keys, so that a small log gets a small table. */
  constructor(hash: KeyHash, limits: OffsetMapLimits, maxKeys: number) {
    const limit = Math.floor(Math.min(limits.bytes, MAX_BYTES) / OFFSET_MAP_ENTRY_BYTES)
    const wanted =
      Math.ceil(maxKeys / Math.min(PREFERRED_LOAD_FACTOR, limits.loadFactor)) + PRIME_GAP
    this.#hash = hash
    this.slots = primeUpTo(Math.max(3, Math.min(limit, wanted)))
    const maxEntries = Math.floor(this.slots * limits.loadFactor)
    this.capacity = Math.max(1, Math.min(this.slots - 1, maxEntries))
    this.#words = new Int32Array(this.slots * WORDS)
  }

  get bytes(): number {
    return this.#words.byteLength
  }

  /** Sets the key's offset, replacing any earlier one. Returns false if the map is full. */
  put(bytes: Uint8Array, start: number, length: number, offset: number): boolean {
    if (this.size >= this.capacity) return false
    const at = this.#find(bytes, start, length)
    const words = this.#words
    if (this.#offsetAt(at) < 0) {
      words.set(this.#lookupHash, at)
      this.size++
    }
    words[at + 4] = Math.floor((offset + 1) / TWO_32)
    words[at + 5] = offset + 1
    this.latestOffset = offset
    return true
  }

  /** Returns the key's newest offset, or -1 if the key is not in the map. */
  get(bytes: Uint8Array, start: number, length: number): number {
    return this.#offsetAt(this.#find(bytes, start, length))
  }

  /** Returns the position of the key's entry, or of the empty entry where it belongs. */
  #find(bytes: Uint8Array, start: number, length: number): number {
    const wanted = this.#lookupHash
    const words = this.#words
    this.#hash.hash(bytes, start, length, wanted)
    let slot = (wanted[0]! >>> 0) % this.slots
    // Double hashing. The slot count is prime, so any step size visits every slot.
    const step = 1 + ((wanted[1]! >>> 0) % (this.slots - 1))
    for (;;) {
      const at = slot * WORDS
      if (words[at + 5] === 0 && words[at + 4] === 0) return at
      if (
        words[at] === wanted[0] &&
        words[at + 1] === wanted[1] &&
        words[at + 2] === wanted[2] &&
        words[at + 3] === wanted[3]
      ) {
        return at
      }
      slot += step
      if (slot >= this.slots) slot -= this.slots
    }
  }

  #offsetAt(at: number): number {
    return this.#words[at + 4]! * TWO_32 + (this.#words[at + 5]! >>> 0) - 1
  }
}

function primeUpTo(limit: number): number {
  for (let candidate = limit; candidate > 2; candidate--) if (isPrime(candidate)) return candidate
  assert(limit >= 2, 'a table has slots')
  return 2
}

function isPrime(candidate: number): boolean {
  if (candidate % 2 === 0) return candidate === 2
  for (let divisor = 3; divisor * divisor <= candidate; divisor += 2) {
    if (candidate % divisor === 0) return false
  }
  return candidate > 1
}
