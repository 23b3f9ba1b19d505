// Writes the primitive types of Kafka's protocol into a reused, growing buffer. `take` returns the
// bytes written so far, which stay valid; the writer continues after them. Record parts (memory
// slices, file regions) are referenced, never copied.
import { pushAll } from '../../base/arrays.ts'
import { assert } from '../../base/assert.ts'
import { isBytes } from '../../base/built-in-types.ts'
import { asBuffer, MAX_LOOPED_COPY, type Binary, putBinary } from '../records/binary.ts'
import { EncodedItems, type Part, type RecordParts } from './part.ts'
import { MAX_STRING_BYTES } from './reader.ts'

/**
 * Thrown if a message cannot be encoded, for example because a value does not fit its field's type
 * or a field does not exist in the chosen version.
 */
export class Unencodable extends Error {
  override readonly name = 'Unencodable'
  readonly code = 'UNENCODABLE'
}

interface Reference {
  /** The position in the message at which the referenced parts are inserted. */
  readonly at: number
  readonly record: RecordParts
}

const SLAB_BYTES = 64 * 1024

export class Writer {
  /** Public so that the compiled codecs can keep the buffer and position in local variables. */
  buffer: Buffer
  position = 0
  /** The buffer position at which the current message starts. Marks are relative to it. */
  start = 0
  /**
   * The bitwise OR of all error codes written, so 0 if all were NONE. The code that reads it must
   * reset it.
   */
  errorCodes = 0
  #slabBytes: number
  #references: Reference[] = []
  #referenced = 0

  constructor(slabBytes = SLAB_BYTES) {
    this.#slabBytes = slabBytes
    this.buffer = Buffer.allocUnsafeSlow(slabBytes)
  }

  /** Number of bytes written since the last `take`, including referenced parts. */
  byteLength(): number {
    return this.position - this.start + this.#referenced
  }

  /** Returns everything written since the last `take`. */
  take(): Part[] {
    let from = this.start
    if (this.#references.length === 0 && this.position > from) {
      // This is the case for nearly every response. An array literal is used because pushing onto
      // an empty array would allocate room for 17 elements.
      this.start = this.position
      return [this.buffer.subarray(from, this.position)]
    }
    const parts: Part[] = []
    for (const reference of this.#references) {
      const to = this.start + reference.at
      if (to > from) parts.push(this.buffer.subarray(from, to))
      pushAll(parts, reference.record.parts)
      from = to
    }
    if (this.position > from) parts.push(this.buffer.subarray(from, this.position))
    this.start = this.position
    this.#clearReferences()
    return parts
  }

  /**
   * Like take(), but allocates no view. Returns `from`, where the message is buffer[from,
   * position). Returns -1 if the message is empty or references parts; call take() in that case.
   */
  takeRange(): number {
    const from = this.start
    if (this.#references.length > 0 || this.position === from) return -1
    this.start = this.position
    return from
  }

  /** Like take(), for bytes without referenced parts. */
  takeBytes(): Buffer {
    assert(this.#references.length === 0, 'takeBytes() cannot return referenced parts')
    const from = this.start
    this.start = this.position
    return this.buffer.subarray(from, this.position)
  }

  /** Copies the bytes written since the last `take` into a new buffer. Throws for file regions. */
  toBuffer(): Buffer {
    const bytes: Uint8Array[] = []
    for (const part of this.take()) {
      if ('kind' in part)
        throw new Unencodable(
          'Cannot encode the message into a buffer, because part of its data is stored in a file',
        )
      bytes.push(part)
    }
    return Buffer.concat(bytes)
  }

  /** Discards everything written since the last `take`. */
  reset(): void {
    this.position = this.start
    this.#clearReferences()
  }

  /** Ensures capacity for `bytes` more bytes. This may change `buffer`, `position` and `start`. */
  room(bytes: number): void {
    if (this.position + bytes <= this.buffer.length) return
    const written = this.position - this.start
    const size = Math.max(this.#slabBytes, (written + bytes) * 2)
    const slab = Buffer.allocUnsafeSlow(size)
    this.buffer.copy(slab, 0, this.start, this.position)
    this.buffer = slab
    this.start = 0
    this.position = written
  }

  bool(value: boolean, what: string): void {
    if (typeof value !== 'boolean') this.bad(what, value)
    this.room(1)
    this.buffer[this.position++] = value ? 1 : 0
  }

  int8(value: number, what: string): void {
    if ((value << 24) >> 24 !== value) this.bad(what, value)
    this.room(1)
    this.position = this.buffer.writeInt8(value, this.position)
  }

  int16(value: number, what: string): void {
    if ((value << 16) >> 16 !== value) this.bad(what, value)
    this.room(2)
    this.position = this.buffer.writeInt16BE(value, this.position)
  }

  uint16(value: number, what: string): void {
    if ((value & 0xffff) !== value) this.bad(what, value)
    this.room(2)
    this.position = this.buffer.writeUInt16BE(value, this.position)
  }

  int32(value: number, what: string): void {
    if ((value | 0) !== value) this.bad(what, value)
    this.room(4)
    this.position = this.buffer.writeInt32BE(value, this.position)
  }

  uint32(value: number, what: string): void {
    if (value >>> 0 !== value) this.bad(what, value)
    this.room(4)
    this.position = this.buffer.writeUInt32BE(value, this.position)
  }

  /**
   * Values of 2^53 or more, and values below -2^53, are written as the int64 maximum and minimum.
   */
  int64(value: number, what: string): void {
    if (Math.floor(value) !== value) this.bad(what, value)
    this.room(8)
    if (value >= 2 ** 53) this.#longs(0x7fffffff, 0xffffffff)
    else if (value < -(2 ** 53)) this.#longs(-0x80000000, 0)
    else this.#longs(Math.floor(value / 2 ** 32), value >>> 0)
  }

  float64(value: number, what: string): void {
    if (typeof value !== 'number') this.bad(what, value)
    this.room(8)
    this.position = this.buffer.writeDoubleBE(value, this.position)
  }

  uuid(value: string, what: string): void {
    if (typeof value !== 'string' || value.length !== 22) this.bad(what, value)
    this.room(16)
    if (this.buffer.write(value, this.position, 16, 'base64url') !== 16) this.bad(what, value)
    this.position += 16
  }

  uvarint(value: number): void {
    this.room(5)
    this.position = putUvarint(this.buffer, this.position, value)
  }

  /** Writes uvarint(length + 1), followed by the UTF-8 bytes. */
  compactString(value: string, what: string): void {
    if (typeof value !== 'string' || value.length > MAX_STRING_BYTES) this.bad(what, value)
    const chars = value.length
    this.room(chars * 3 + 3)
    const at = this.position
    const prefix = uvarintBytes(chars + 1)
    const length = putUtf8(this.buffer, at + prefix, value)
    if (length > MAX_STRING_BYTES) this.bad(what, value)
    const actual = uvarintBytes(length + 1)
    if (actual !== prefix) {
      this.buffer.copyWithin(at + actual, at + prefix, at + prefix + length)
    }
    this.position = putUvarint(this.buffer, at, length + 1) + length
  }

  /** Writes an int16 length, followed by the UTF-8 bytes. */
  classicString(value: string, what: string): void {
    if (typeof value !== 'string' || value.length > MAX_STRING_BYTES) this.bad(what, value)
    this.room(value.length * 3 + 2)
    const length = putUtf8(this.buffer, this.position + 2, value)
    if (length > MAX_STRING_BYTES) this.bad(what, value)
    this.position = this.buffer.writeInt16BE(length, this.position) + length
  }

  /** Copies the bytes without a length prefix. */
  raw(value: Binary): void {
    this.room(value.length)
    this.position = putBinary(this.buffer, this.position, value)
  }

  rawRange(bytes: Uint8Array, start: number, length: number): void {
    this.room(length)
    const { buffer, position } = this
    if (length > MAX_LOOPED_COPY) asBuffer(bytes).copy(buffer, position, start, start + length)
    else for (let i = 0; i < length; i++) buffer[position + i] = bytes[start + i]!
    this.position += length
  }

  /**
   * Writes uvarint(length + 1), followed by the bytes. A Uint8Array is copied, and record parts are
   * referenced.
   */
  compactBytes(value: Uint8Array | RecordParts, what: string): void {
    if (!isBytesOrParts(value)) this.bad(what, value)
    this.uvarint(value.byteLength + 1)
    this.#content(value)
  }

  /**
   * Writes an int32 length, followed by the bytes. A Uint8Array is copied, and record parts are
   * referenced.
   */
  classicBytes(value: Uint8Array | RecordParts, what: string): void {
    if (!isBytesOrParts(value)) this.bad(what, value)
    this.int32(value.byteLength, what)
    this.#content(value)
  }

  /** Writes an array of pre-encoded items: the count, followed by a reference to the items. */
  encodedItems(value: unknown, isCompact: boolean, what: string): void {
    if (!(value instanceof EncodedItems)) this.bad(what, value)
    if (isCompact) this.uvarint(value.count + 1)
    else this.int32(value.count, what)
    this.reference(value.parts)
  }

  /** Reserves one byte for a size prefix, and returns the mark to pass to closeSized. */
  openSized(): number {
    this.room(1)
    return this.position++ - this.start
  }

  /**
   * Fills in the size prefix at `mark`. Shifts the content if the prefix needs more than one byte.
   */
  closeSized(mark: number): void {
    const lastReference = this.#references.at(-1)
    assert(
      lastReference === undefined || lastReference.at <= mark,
      'a tagged field must not contain record parts',
    )
    const size = this.position - this.start - mark - 1
    const prefix = uvarintBytes(size)
    this.room(prefix)
    const at = this.start + mark
    if (prefix > 1) this.buffer.copyWithin(at + prefix, at + 1, this.position)
    putUvarint(this.buffer, at, size)
    this.position += prefix - 1
  }

  bad(what: string, value: unknown): never {
    const shown = typeof value === 'string' ? JSON.stringify(value.slice(0, 80)) : String(value)
    throw new Unencodable(`${what}: cannot encode the value ${shown}`)
  }

  /** Throws because a field has a non-default value but does not exist in this version. */
  unsupported(what: string, version: number): never {
    throw new Unencodable(`${what}: the field does not exist in version ${version}`)
  }

  #longs(high: number, low: number): void {
    this.buffer.writeInt32BE(high, this.position)
    this.position = this.buffer.writeUInt32BE(low, this.position + 4)
  }

  #content(value: Uint8Array | RecordParts): void {
    if (!('kind' in value)) this.raw(value)
    else this.reference(value)
  }

  /** Appends parts by reference, without copying them. */
  reference(record: RecordParts): void {
    if (record.byteLength === 0) return
    this.#references.push({ at: this.position - this.start, record })
    this.#referenced += record.byteLength
  }

  #clearReferences(): void {
    if (this.#references.length === 0) return
    this.#references = []
    this.#referenced = 0
  }
}

function isBytesOrParts(value: Uint8Array | RecordParts | undefined): boolean {
  return isBytes(value) || (value !== undefined && 'kind' in value)
}

function uvarintBytes(value: number): number {
  if (value < 0x80) return 1
  if (value < 0x4000) return 2
  if (value < 0x200000) return 3
  return value < 0x10000000 ? 4 : 5
}

function putUvarint(buffer: Buffer, at: number, value: number): number {
  let rest = value
  while (rest > 0x7f) {
    buffer[at++] = (rest & 0x7f) | 0x80
    rest >>>= 7
  }
  buffer[at++] = rest
  return at
}

/**
 * Writes a string as UTF-8 and returns its byte length. For short ASCII strings, which nearly all
 * protocol strings are, a loop is faster than a native call.
 */
function putUtf8(buffer: Buffer, at: number, value: string): number {
  const chars = value.length
  if (chars > 40) return buffer.write(value, at, 'utf8')
  for (let i = 0; i < chars; i++) {
    const code = value.charCodeAt(i)
    if (code > 0x7f) return buffer.write(value, at, 'utf8')
    buffer[at + i] = code
  }
  return chars
}
