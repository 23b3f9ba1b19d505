// Incrementally reads a record that is too large to buffer. It keeps the numeric fields and the
// key, and skips the value and headers as they arrive. It rejects the same input as RecordCursor.
import type { LongFields, RecordFault } from './record.ts'

/** The next field to read. For keys and values, this is the length that precedes the bytes. */
type Field =
  | 'size'
  | 'attributes'
  | 'timestamp'
  | 'offset'
  | 'key'
  | 'value'
  | 'headers'
  | 'header key'
  | 'header value'

const MAX_VARINT_BYTES = 5
const MAX_VARLONG_BYTES = 10
const SIZE_MISMATCH = 'The fields of a record do not match its declared size.'

export class LongRecord implements LongFields {
  sizeInBytes = 0
  timestampDelta = 0
  offsetDelta = 0
  keyLength = 0
  valueLength = 0
  headerCount = 0
  /** The key, which is empty if the key is null. */
  key: Uint8Array = new Uint8Array(0)
  fault: RecordFault | undefined
  #keyBytes = 0
  #field: Field = 'size'
  /** The number of bytes of the record that have not been read yet. */
  #left = Infinity
  #skipped = 0
  #headersLeft = 0
  #isLastField = false

  get isDone(): boolean {
    return this.#isLastField && this.#skipped === 0
  }

  /** Reads from `at` up to `end`, and returns the first position that it did not consume. */
  read(bytes: Uint8Array, at: number, end: number): number {
    for (;;) {
      const skipped = Math.min(this.#skipped, end - at)
      if (this.#field === 'value' && skipped > 0) this.#keepKey(bytes.subarray(at, at + skipped))
      this.#skipped -= skipped
      this.#left -= skipped
      at += skipped
      if (this.#skipped > 0 || this.isDone || this.fault !== undefined) return at
      const width = varintWidth(bytes, at, end)
      const longest = this.#field === 'timestamp' ? MAX_VARLONG_BYTES : MAX_VARINT_BYTES
      if (width > longest) this.fault = 'A varint is too long.'
      else if (this.#field === 'attributes' ? at === end : width === 0) return at
      else {
        const size = this.#field === 'attributes' ? 1 : width
        this.#left -= size
        this.#take(this.#field === 'attributes' ? 0 : varint(bytes, at, width))
        at += size
      }
      if (this.#left < this.#skipped) this.fault ??= SIZE_MISMATCH
    }
  }

  #take(value: number): void {
    switch (this.#field) {
      case 'size':
        this.#left = value
        this.sizeInBytes = value + widthOf(value)
        this.#field = 'attributes'
        return
      case 'attributes':
        this.#field = 'timestamp'
        return
      case 'timestamp':
        this.timestampDelta = value
        this.#field = 'offset'
        return
      case 'offset':
        this.offsetDelta = value
        this.#field = 'key'
        return
      case 'key':
        this.keyLength = Math.max(-1, value)
        this.#skipped = Math.max(0, value)
        this.#field = 'value'
        return
      case 'value':
        this.valueLength = Math.max(-1, value)
        this.#skipped = Math.max(0, value)
        this.#field = 'headers'
        return
      case 'headers':
        if (value < 0) this.fault = 'A record has an invalid number of headers.'
        this.headerCount = this.#headersLeft = value
        return this.#nextHeader()
      case 'header key':
        if (value < 0) this.fault = 'A header has a negative key size.'
        this.#skipped = Math.max(0, value)
        this.#field = 'header value'
        return
      case 'header value':
        this.#skipped = Math.max(0, value)
        this.#headersLeft--
        this.#nextHeader()
    }
  }

  /**
   * Appends to the key. The buffer grows as bytes arrive, because the declared length cannot be
   * trusted.
   */
  #keepKey(part: Uint8Array): void {
    const needed = this.#keyBytes + part.length
    if (needed > this.key.length) {
      const larger = Buffer.allocUnsafe(Math.min(this.keyLength, 2 * needed))
      larger.set(this.key.subarray(0, this.#keyBytes))
      this.key = larger
    }
    this.key.set(part, this.#keyBytes)
    this.#keyBytes = needed
  }

  #nextHeader(): void {
    this.#field = 'header key'
    if (this.#headersLeft > 0) return
    this.#isLastField = true
    if (this.#left !== this.#skipped) this.fault ??= SIZE_MISMATCH
  }
}

/** Returns the size of the varint at `at`: 0 if it is incomplete, or 11 if it is too long. */
function varintWidth(bytes: Uint8Array, at: number, end: number): number {
  for (let width = 1; width <= MAX_VARLONG_BYTES; width++) {
    if (at + width > end) return 0
    if (bytes[at + width - 1]! < 0x80) return width
  }
  return MAX_VARLONG_BYTES + 1
}

/** Decodes a varint as RecordCursor does, so a value beyond +-2^53 becomes +-Infinity. */
function varint(bytes: Uint8Array, at: number, width: number): number {
  if (width <= 4) {
    let bits = 0
    for (let i = 0; i < width; i++) bits |= (bytes[at + i]! & 0x7f) << (7 * i)
    return (bits >>> 1) ^ -(bits & 1)
  }
  let bits = 0n
  for (let i = 0; i < width; i++) bits |= BigInt(bytes[at + i]! & 0x7f) << BigInt(7 * i)
  const value = Number(BigInt.asIntN(64, (bits >> 1n) ^ -(bits & 1n)))
  if (Number.isSafeInteger(value)) return value
  return value < 0 ? -Infinity : Infinity
}

function widthOf(value: number): number {
  let width = 1
  for (let rest = value * 2; rest >= 0x80; rest /= 0x80) width++
  return width
}
