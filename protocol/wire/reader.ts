// Reads the primitive types of Kafka's protocol from one frame, with bounds checks. Compiled codecs
// inline most of this logic and call the Reader only for rare cases. Every size sent by a peer is
// checked against the remaining bytes before memory is allocated.
import { bufferOf } from '../../base/buffer-view.ts'

/** Largest number of elements in one array, as in Apache Kafka 4.4. */
const MAX_ARRAY_ELEMENTS = 1_000_000
/** Largest number of tagged fields in one struct, as in Apache Kafka 4.4. */
export const MAX_TAGGED_FIELDS = 10_000
export const MAX_STRING_BYTES = 0x7fff

/** Thrown by readers if the bytes are not a valid message. */
export class MalformedFrame extends Error {
  override readonly name = 'MalformedFrame'
  readonly code = 'MALFORMED_FRAME'
}

/**
 * The maximum length of a cached string. Typical cached strings are topic names, group ids and
 * client ids.
 */
const MAX_CACHED_STRING_BYTES = 40
const STRING_CACHE_SLOTS = 256

export class Reader {
  buffer: Buffer
  /** Index of the next byte in `buffer`. */
  position: number
  /** Index after the last byte that belongs to the frame. */
  end: number

  /**
   * A cache of recently read short strings, indexed by a hash of a few of their bytes. It is null
   * if caching is off.
   */
  #stringCache: (string | undefined)[] | null = null

  constructor(bytes: Uint8Array, start = 0, end = bytes.byteLength) {
    this.buffer = bufferOf(bytes)
    this.position = start
    this.end = Math.min(end, bytes.byteLength)
  }

  /**
   * Creates a reader for many frames. It caches short strings, so that a repeated string is not
   * decoded again.
   */
  static remembering(): Reader {
    const reader = new Reader(new Uint8Array(0))
    reader.#stringCache = Array.from({ length: STRING_CACHE_SLOTS })
    return reader
  }

  /** Points the reader at new input, from `start` to `end`. */
  reset(bytes: Uint8Array, start = 0, end = bytes.byteLength): this {
    this.buffer = bufferOf(bytes)
    this.position = start
    this.end = Math.min(end, bytes.byteLength)
    return this
  }

  /** Returns the number of unread bytes. */
  remaining(): number {
    return this.end - this.position
  }

  /** Throws MalformedFrame if bytes are left over. */
  expectEnd(what: string): void {
    if (this.position === this.end) return
    throw new MalformedFrame(`${this.end - this.position} bytes left over after ${what}`)
  }

  bool(what: string): boolean {
    return this.#take(1, what) !== -1 && this.buffer[this.position - 1] !== 0
  }

  int8(what: string): number {
    return this.buffer.readInt8(this.#take(1, what))
  }

  int16(what: string): number {
    return this.buffer.readInt16BE(this.#take(2, what))
  }

  uint16(what: string): number {
    return this.buffer.readUInt16BE(this.#take(2, what))
  }

  int32(what: string): number {
    return this.buffer.readInt32BE(this.#take(4, what))
  }

  uint32(what: string): number {
    return this.buffer.readUInt32BE(this.#take(4, what))
  }

  /** Values beyond +-2^53 become +-Infinity. */
  int64(what: string): number {
    const at = this.#take(8, what)
    return saturated(this.buffer.readInt32BE(at), this.buffer.readUInt32BE(at + 4))
  }

  float64(what: string): number {
    return this.buffer.readDoubleBE(this.#take(8, what))
  }

  uuid(what: string): string {
    const at = this.#take(16, what)
    return this.buffer.toString('base64url', at, at + 16)
  }

  /** Reads an unsigned varint of at most 2^31 - 1. */
  uvarint(what: string): number {
    let value = 0
    let scale = 1
    for (let i = 0; i < 5; i++) {
      if (this.position >= this.end) this.short(this.position, what)
      const byte = this.buffer[this.position++]!
      value += (byte & 0x7f) * scale
      if (byte < 0x80) {
        if (value > 0x7fffffff) throw new MalformedFrame(`${what}: varint ${value} is too large`)
        return value
      }
      scale *= 128
    }
    throw new MalformedFrame(`${what}: varint longer than 5 bytes`)
  }

  /** Reads a UTF-8 string of `length` bytes. */
  string(length: number, what: string): string {
    if (length > MAX_STRING_BYTES) this.badLength(length, what)
    return this.text(this.#take(length, what), length)
  }

  /** Decodes `length` bytes at `at` as UTF-8. The caller must check bounds. */
  text(at: number, length: number): string {
    const cache = this.#stringCache
    if (cache === null || length > MAX_CACHED_STRING_BYTES || length === 0) {
      return this.buffer.toString('utf8', at, at + length)
    }
    const { buffer } = this
    const end = at + length
    const middle = buffer[at + (length >>> 1)]!
    const slot = (length * 7 + buffer[end - 1]! * 31 + middle * 17 + buffer[at]!) & 255
    const known = cache[slot]
    if (known !== undefined && known.length === length && isAt(buffer, at, known)) return known
    const text = buffer.toString('utf8', at, end)
    // Caching a non-ASCII string is harmless, because it never matches in isAt.
    cache[slot] = text
    return text
  }

  /** Returns true if `text` is ASCII and equals the next `length` bytes. */
  isNext(text: string, length: number): boolean {
    if (length !== text.length || length > this.end - this.position) return false
    return isAt(this.buffer, this.position, text)
  }

  /** Returns a view of the next `length` bytes. Copy it if you need it after the request. */
  bytes(length: number, what: string): Buffer {
    const at = this.#take(length, what)
    return this.buffer.subarray(at, at + length)
  }

  skip(length: number, what: string): void {
    this.#take(length, what)
  }

  /** Skips a section of unknown tagged fields. */
  skipTags(what: string): void {
    let count = this.uvarint(what)
    if (count > MAX_TAGGED_FIELDS) this.tooManyTags(count, what)
    for (; count > 0; count--) {
      this.uvarint(what)
      this.skip(this.uvarint(what), what)
    }
  }

  /** Rejects an impossible array length before anything is allocated for it. */
  checkCount(count: number, minBytes: number, what: string): void {
    if (count > MAX_ARRAY_ELEMENTS || count * minBytes > this.end - this.position) {
      this.tooMany(count, what)
    }
  }

  short(position: number, what: string): never {
    const left = Math.max(0, this.end - position)
    throw new MalformedFrame(`${what}: unexpected end of frame (${left} bytes left)`)
  }

  badLength(length: number, what: string): never {
    throw new MalformedFrame(`${what}: invalid length ${length}`)
  }

  badNull(what: string): never {
    throw new MalformedFrame(`${what}: null is not allowed`)
  }

  tooMany(count: number, what: string): never {
    throw new MalformedFrame(
      `${what}: array length ${count} exceeds the limit or the remaining bytes`,
    )
  }

  tooManyTags(count: number, what: string): never {
    throw new MalformedFrame(
      `${what}: ${count} tagged fields exceed the limit of ${MAX_TAGGED_FIELDS}`,
    )
  }

  badTagSize(tag: number, what: string): never {
    throw new MalformedFrame(
      `${what}: the declared size of tagged field ${tag} does not match its value`,
    )
  }

  #take(length: number, what: string): number {
    const at = this.position
    if (length > this.end - at) this.short(at, what)
    this.position = at + length
    return at
  }
}

/** Combines the halves of an int64 into a number. Values beyond +-2^53 become +-Infinity. */
function saturated(high: number, low: number): number {
  if (high >= 0x200000) return Infinity
  if (high < -0x200000) return -Infinity
  return high * 0x100000000 + low
}

/** Returns true if `text` is ASCII and matches the bytes at `at`. */
function isAt(buffer: Buffer, at: number, text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    const byte = buffer[at + i]!
    if (byte > 0x7f || byte !== text.charCodeAt(i)) return false
  }
  return true
}
