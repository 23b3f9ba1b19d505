// Reads and writes what the Avro and Protobuf binary encodings have in common: varints,
// little-endian numbers and UTF-8 strings.
import { isUtf8 } from 'node:buffer'
import { bufferOf } from '../../../../base/buffer-view.ts'
import type { RecordCursor } from './cursor.ts'
import type { Datum } from './datum.ts'
import type { Integer } from './numbers.ts'

/** Up to this length, a loop is faster than a call into Node's native code. */
const MAX_LOOP_LENGTH = 48
const TWO_TO_32 = 0x1_0000_0000

export class ByteReader {
  readonly bytes: Buffer
  readonly cursor: RecordCursor
  at: number
  /** The end of the readable range, exclusive. */
  end: number
  /** The high 32 bits of the last varint. */
  #high = 0

  constructor(bytes: Uint8Array, cursor: RecordCursor, at = 0) {
    this.bytes = bufferOf(bytes)
    this.cursor = cursor
    this.at = at
    this.end = bytes.length
  }

  get left(): number {
    return this.end - this.at
  }

  /** Reads a varint and returns its low 32 bits as a signed integer. */
  varint32(): number {
    this.#high = 0
    if (this.at < this.end) {
      const byte = this.bytes[this.at]!
      if (byte < 0x80) {
        this.at++
        return byte
      }
    }
    return this.#longVarint()
  }

  /** Reads a 64-bit varint. */
  varint(isSigned = false): Integer {
    const low = this.varint32()
    if (this.#high === 0 && low >= 0) return low
    return joinHalves(low, isSigned ? this.#high : this.#high >>> 0)
  }

  zigzag(): Integer {
    const low = this.varint32()
    const high = this.#high
    const sign = -(low & 1)
    if (high === 0) return (low >>> 1) ^ sign
    return joinHalves(((low >>> 1) | (high << 31)) ^ sign, (high >>> 1) ^ sign)
  }

  /** Reads an unsigned varint that is a length or a tag. Beyond 2^53, it is rounded. */
  size(): number {
    const { at } = this
    const byte = at < this.end ? this.bytes[at]! : 0x80
    if (byte >= 0x80) return Number(this.varint())
    this.at = at + 1
    return byte
  }

  /** Reads a zigzag varint that is a length, a count or an index. Beyond 2^53, it is rounded. */
  zigzagSize(): number {
    const { at } = this
    const byte = at < this.end ? this.bytes[at]! : 0x80
    if (byte >= 0x80) return Number(this.zigzag())
    this.at = at + 1
    return (byte >> 1) ^ -(byte & 1)
  }

  /** Reads a little-endian integer of `size` bytes. */
  fixed(size: 4 | 8, isSigned: boolean): Integer {
    const start = this.skip(size)
    const last = this.bytes.readInt32LE(start + size - 4)
    const high = isSigned ? last : last >>> 0
    return size === 4 ? high : joinHalves(this.bytes.readInt32LE(start), high)
  }

  float(size: 4 | 8): number {
    const start = this.skip(size)
    return size === 4 ? this.bytes.readFloatLE(start) : this.bytes.readDoubleLE(start)
  }

  /** Reads `length` bytes as UTF-8. */
  text(length: number): string {
    const start = this.skip(length)
    return shortAscii(this.bytes, start, length) ?? this.#utf8(start)
  }

  /** Reads `length` bytes and returns a view of them without copying. */
  take(length: number): Buffer {
    const start = this.skip(length)
    return this.bytes.subarray(start, this.at)
  }

  /** Advances by `length` bytes and returns the position of the first one. */
  skip(length: number): number {
    const start = this.at
    if (length < 0 || length > this.end - start) this.cursor.fail('is truncated')
    this.at = start + length
    return start
  }

  #utf8(start: number): string {
    const text = this.bytes.toString(undefined, start, this.at)
    if (text.includes('\uFFFD') && !isUtf8(this.bytes.subarray(start, this.at)))
      this.cursor.reportLoss('has bytes that are not valid UTF-8')
    return text
  }

  #longVarint(): number {
    const { bytes, end } = this
    let { at } = this
    let low = 0
    let high = 0
    for (let shift = 0; shift < 70; shift += 7) {
      if (at >= end) this.cursor.fail('is truncated')
      const byte = bytes[at++]!
      const bits = byte & 0x7f
      if (shift < 32) low |= bits << shift
      if (shift >= 28) high |= shift === 28 ? bits >> 4 : bits << (shift - 32)
      if (byte < 0x80) {
        this.at = at
        this.#high = high
        return low
      }
    }
    this.cursor.fail('contains a varint longer than 10 bytes')
  }
}

/** Joins the halves of a 64-bit integer. The result has the sign of `high`. */
function joinHalves(low: number, high: number): Integer {
  if (high === low >> 31) return low
  const value = high * TWO_TO_32 + (low >>> 0)
  return Number.isSafeInteger(value) ? value : (BigInt(high) << 32n) + BigInt(low >>> 0)
}

const MAX_SHORT_ASCII = 24
/** A reusable array of character codes for each length. */
const codesByLength = Array.from({ length: MAX_SHORT_ASCII + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
)

/** Decodes short ASCII text faster than Buffer does. Returns undefined for other input. */
function shortAscii(bytes: Buffer, start: number, length: number): string | undefined {
  if (length > MAX_SHORT_ASCII) return undefined
  const codes = codesByLength[length]!
  for (let i = 0; i < length; i++) {
    const code = bytes[start + i]!
    if (code >= 0x80) return undefined
    codes[i] = code
  }
  return String.fromCharCode.apply(null, codes)
}

const INITIAL_BYTES = 1024
const MAX_SPARE_BYTES = 64 * 1024
/** The buffer of the last finished writer. The next writer takes it instead of allocating one. */
let spareBuffer: Buffer | undefined

export class ByteWriter {
  readonly cursor: RecordCursor
  #bytes: Buffer
  #length = 0

  constructor(cursor: RecordCursor, prefix?: Uint8Array) {
    this.cursor = cursor
    this.#bytes = spareBuffer ?? Buffer.alloc(INITIAL_BYTES)
    spareBuffer = undefined
    if (prefix !== undefined) this.put(prefix)
  }

  get length(): number {
    return this.#length
  }

  /** Writes a varint. A negative number takes ten bytes. */
  varint(value: Integer): void {
    if (typeof value !== 'number') this.#varint(lowHalf(value), highHalf(value))
    else if ((value | 0) === value) this.#varint(value, value >> 31)
    else this.#varint(value | 0, highHalf(value))
  }

  zigzag(value: Integer): void {
    if (typeof value === 'number' && (value | 0) === value)
      return this.#varint((value << 1) ^ (value >> 31), 0)
    const low = lowHalf(value)
    const high = highHalf(value)
    const sign = high >> 31
    this.#varint((low << 1) ^ sign, ((high << 1) | (low >>> 31)) ^ sign)
  }

  /** Writes a little-endian integer of `size` bytes. */
  fixed(value: Integer, size: 4 | 8): void {
    this.#reserve(size)
    this.#bytes.writeInt32LE(lowHalf(value), this.#length)
    if (size === 8) this.#bytes.writeInt32LE(highHalf(value), this.#length + 4)
    this.#length += size
  }

  float(value: number, size: 4 | 8): void {
    this.#reserve(size)
    if (size === 4) this.#bytes.writeFloatLE(value, this.#length)
    else this.#bytes.writeDoubleLE(value, this.#length)
    this.#length += size
  }

  put(bytes: Uint8Array): void {
    this.#reserve(bytes.length)
    this.#bytes.set(bytes, this.#length)
    this.#length += bytes.length
  }

  /** Writes a string as UTF-8, after its length in bytes. Returns that length. */
  text(text: string, lengthAs: 'varint' | 'zigzag'): number {
    const factor = lengthAs === 'zigzag' ? 2 : 1
    if (text.length <= MAX_LOOP_LENGTH && this.#shortAscii(text, factor)) return text.length
    const length = Buffer.byteLength(text)
    this.varint(factor * length)
    this.#reserve(length)
    this.#length += this.#bytes.write(text, this.#length)
    return length
  }

  /** Leaves room for the length of what is written next. Pass the result to `endSized`. */
  startSized(): number {
    this.#reserve(1)
    return ++this.#length
  }

  /** Fills in the length as a varint, and moves the content if that takes more than one byte. */
  endSized(start: number): void {
    const size = this.#length - start
    const extra = size < 0x80 ? 0 : Math.floor((31 - Math.clz32(size)) / 7)
    if (extra > 0) {
      this.#reserve(extra)
      this.#bytes.copyWithin(start + extra, start, start + size)
    }
    this.#length = start - 1
    this.varint(size)
    this.#length += size
  }

  /** Whether all bytes from `start` on are zero. */
  isZeroFrom(start: number): boolean {
    for (let at = start; at < this.#length; at++) if (this.#bytes[at] !== 0) return false
    return true
  }

  truncate(length: number): void {
    this.#length = length
  }

  /** Returns a copy of the written bytes. The writer must not be used afterwards. */
  finish(): Buffer {
    const bytes = this.#bytes
    const length = this.#length
    const copy = Buffer.allocUnsafe(length)
    if (length > MAX_LOOP_LENGTH) copy.set(new Uint8Array(bytes.buffer, bytes.byteOffset, length))
    else for (let at = 0; at < length; at++) copy[at] = bytes[at]!
    if (bytes.length <= MAX_SPARE_BYTES) spareBuffer = bytes
    return copy
  }

  #varint(low: number, high: number): void {
    this.#reserve(10)
    const bytes = this.#bytes
    let at = this.#length
    while (high !== 0 || (low & ~0x7f) !== 0) {
      bytes[at++] = low | 0x80
      low = (low >>> 7) | (high << 25)
      high >>>= 7
    }
    bytes[at++] = low
    this.#length = at
  }

  /** Writes a string whose length fits in one byte. Returns false if it is not ASCII. */
  #shortAscii(text: string, factor: number): boolean {
    const { length } = text
    this.#reserve(length + 1)
    const bytes = this.#bytes
    let at = this.#length
    bytes[at++] = factor * length
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i)
      if (code >= 0x80) return false
      bytes[at++] = code
    }
    this.#length = at
    return true
  }

  #reserve(more: number): void {
    if (this.#length + more > this.#bytes.length) this.#grow(2 * (this.#length + more))
  }

  /**
   * Copies the whole buffer, not just the current length, because `endSized` temporarily shortens
   * the length while it writes the size prefix.
   */
  #grow(size: number): void {
    const larger = Buffer.allocUnsafe(size)
    larger.set(this.#bytes)
    this.#bytes = larger
  }
}

function lowHalf(value: Integer): number {
  return typeof value === 'number' ? value | 0 : Number(BigInt.asIntN(32, value))
}

function highHalf(value: Integer): number {
  return typeof value === 'number' ? Math.floor(value / TWO_TO_32) | 0 : lowHalf(value >> 32n)
}

/**
 * Decodes standard or URL-safe base64, with or without padding. Returns undefined for anything
 * else.
 */
export function fromBase64(datum: Datum): Buffer | undefined {
  if (Buffer.isBuffer(datum)) return datum
  if (typeof datum !== 'string' || !/^[\w+/-]*={0,2}$/.test(datum)) return undefined
  return datum.replaceAll('=', '').length % 4 === 1 ? undefined : Buffer.from(datum, 'base64')
}
