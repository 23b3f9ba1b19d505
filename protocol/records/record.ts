// Reads the decompressed records of a batch in place, with one reused cursor and no object per
// record. It rejects the same input as Apache Kafka, and reports errors in `fault` instead of
// throwing.
//
//   varint length of what follows; int8 attributes; varlong timestampDelta; varint offsetDelta;
//   varint keyLength, key; varint valueLength, value; varint headerCount;
//   per header: varint keyLength, key (UTF-8); varint valueLength, value.        length -1: null

/** Why the records of a batch are invalid. The corresponding Kafka error is INVALID_RECORD. */
export type RecordFault =
  | 'The number of records is negative.'
  | 'The records are truncated.'
  | 'A varint is too long.'
  | 'A record has a negative size.'
  | 'The declared size of a record exceeds the bytes left in its batch.'
  | 'The fields of a record do not match its declared size.'
  | 'A record has an invalid number of headers.'
  | 'A header has a negative key size.'
  | 'There are extra bytes after the last record.'

/** The fields of a large record whose value was skipped. */
export interface LongFields {
  readonly key: Uint8Array
  readonly sizeInBytes: number
  readonly timestampDelta: number
  readonly offsetDelta: number
  readonly keyLength: number
  readonly valueLength: number
  readonly headerCount: number
}

const NO_BYTES = new Uint8Array(0)

/**
 * Reads records one by one. Call `at`, then `next` until it returns false, then check `fault`. The
 * fields describe the current record; positions are indexes in the bytes given to `at`.
 */
export class RecordCursor {
  bytes: Uint8Array = NO_BYTES
  /** Index of the record in the batch; -1 before the first `next`. */
  index = -1
  start = 0
  sizeInBytes = 0
  attributes = 0
  timestampDelta = 0
  offsetDelta = 0
  keyStart = 0
  /** The key length, or -1 for a null key. */
  keyLength = 0
  valueStart = 0
  /** The value length, or -1 for a null value. */
  valueLength = 0
  headersStart = 0
  headerCount = 0
  /** The size of the keys and values of the headers. Outdated if `headerCount` is 0. */
  headerBytes = 0
  fault: RecordFault | undefined
  #at = 0
  #end = 0
  #count = 0
  /** True if more input will follow, so that an incomplete record is not an error. */
  #isPartialInput = false
  #hasTaken = false
  #takenKey: Uint8Array = NO_BYTES
  /**
   * The input buffer, saved while `bytes` points to the separately stored key of a large record.
   */
  #savedInput: Uint8Array | undefined

  /**
   * Positions the cursor before the first of the `count` records in `bytes` from `start` to `end`.
   */
  at(bytes: Uint8Array, start: number, end: number, count: number): this {
    this.bytes = bytes
    this.index = -1
    this.#at = start
    this.#end = end
    this.#count = count
    this.#isPartialInput = this.#hasTaken = false
    this.fault = count < 0 ? 'The number of records is negative.' : undefined
    if (count === 0 && start !== end) this.fault = 'There are extra bytes after the last record.'
    return this
  }

  /**
   * Continues with new input from `start`, the first unread byte, to `end`. If `isPart` is true,
   * more input may follow, and `next` returns false at an incomplete record without reporting an
   * error.
   */
  resume(bytes: Uint8Array, start: number, end: number, isPart: boolean): void {
    this.bytes = bytes
    this.#savedInput = undefined
    this.#at = start
    this.#end = end
    this.#isPartialInput = isPart
    const isDone = this.index + 1 === this.#count && !this.#hasTaken
    if (isDone && start !== end) this.#fail('There are extra bytes after the last record.')
  }

  /** The start of the next record, even if that record is incomplete. */
  get position(): number {
    return this.#at
  }

  /**
   * Returns the size of the next record including its length prefix, or undefined if the prefix is
   * missing, incomplete or longer than 5 bytes.
   */
  nextSize(): number | undefined {
    const start = this.#at
    for (let at = start; at < this.#end && at < start + 5; at++) {
      if (this.bytes[at]! >= 0x80) continue
      const size = this.#varint()
      this.#at = start
      return at + 1 - start + size
    }
    return undefined
  }

  /**
   * Supplies a large record that was read separately, without its value. The next call to `next`
   * moves to it.
   */
  take(record: LongFields): void {
    this.sizeInBytes = record.sizeInBytes
    this.timestampDelta = record.timestampDelta
    this.offsetDelta = record.offsetDelta
    this.keyLength = record.keyLength
    this.valueLength = record.valueLength
    this.headerCount = record.headerCount
    this.#takenKey = record.key
    this.#hasTaken = true
  }

  /**
   * Moves to the next record. Returns false after the last record, if the input is invalid, or if
   * the next record is incomplete and more input will follow (see `resume`).
   */
  next(): boolean {
    if (this.fault !== undefined || this.index + 1 >= this.#count) {
      this.#leaveTaken()
      return false
    }
    if (this.#isPartialInput) {
      if (this.#hasTaken) {
        this.#hasTaken = false
        this.index++
        this.#savedInput = this.bytes
        this.bytes = this.#takenKey
        this.keyStart = 0
        return true
      }
      this.#leaveTaken()
    }
    const isShort = this.#stepShort()
    if (!isShort && this.#isPartialInput) {
      const size = this.nextSize()
      if (size === undefined ? this.#end - this.#at < 5 : size > this.#end - this.#at) return false
    }
    this.index++
    if (!isShort && !this.#step()) return false
    if (this.index + 1 === this.#count && this.#at !== this.#end) {
      return this.#fail('There are extra bytes after the last record.')
    }
    return true
  }

  #leaveTaken(): void {
    if (this.#savedInput === undefined) return
    this.bytes = this.#savedInput
    this.#savedInput = undefined
  }

  /**
   * A fast path, several times faster than #step, for a valid record with no headers and no varint
   * longer than three bytes. For any other record it returns false and changes nothing.
   */
  #stepShort(): boolean {
    const bytes = this.bytes
    const start = this.#at
    if (this.#end - start < FAST_PATH_MIN_BYTES) return false
    const size = shortVarint(bytes, start)
    const body = start + shortWidth(size)
    const end = body + (size >> 1)
    if (size < 0 || (size & 1) === 1 || end > this.#end) return false
    let at = body + 1
    const time = shortVarint(bytes, at)
    at += shortWidth(time)
    const offset = shortVarint(bytes, at)
    at += shortWidth(offset)
    const key = shortVarint(bytes, at)
    const keyStart = at + shortWidth(key)
    at = keyStart + ((key & 1) === 1 ? 0 : key >> 1)
    // Do not read past the end of the record.
    if (at >= end) return false
    const value = shortVarint(bytes, at)
    const valueStart = at + shortWidth(value)
    at = valueStart + ((value & 1) === 1 ? 0 : value >> 1)
    if (at + 1 !== end || bytes[at] !== 0 || (time | offset | key | value) < 0) return false
    this.start = start
    this.sizeInBytes = end - start
    this.attributes = bytes[body]!
    this.timestampDelta = (time >> 1) ^ -(time & 1)
    this.offsetDelta = (offset >> 1) ^ -(offset & 1)
    this.keyStart = keyStart
    this.keyLength = (key & 1) === 1 ? -1 : key >> 1
    this.valueStart = valueStart
    this.valueLength = (value & 1) === 1 ? -1 : value >> 1
    this.headerCount = 0
    this.headersStart = this.#at = end
    return true
  }

  /** Reads any record, with full validation. */
  #step(): boolean {
    const start = (this.start = this.#at)
    const size = this.#varint()
    const body = this.#at
    if (this.fault !== undefined) return false
    if (size < 0) return this.#fail('A record has a negative size.')
    const end = body + size
    if (end > this.#end)
      return this.#fail('The declared size of a record exceeds the bytes left in its batch.')
    // Limit all further reads to this record.
    const records = this.#end
    this.#end = end
    this.attributes = this.bytes[body]!
    this.#at = body + 1
    this.timestampDelta = this.#varlong()
    this.offsetDelta = this.#varint()
    this.keyLength = this.#length()
    this.keyStart = this.#skip(this.keyLength)
    this.valueLength = this.#length()
    this.valueStart = this.#skip(this.valueLength)
    const headers = (this.headerCount = this.#varint())
    this.headersStart = this.#at
    if (headers !== 0) this.#walkHeaders(headers)
    this.#end = records
    if (this.fault !== undefined) return false
    if (this.#at !== end)
      return this.#fail('The fields of a record do not match its declared size.')
    this.sizeInBytes = end - start
    return true
  }

  #walkHeaders(count: number): void {
    if (count < 0 || count > this.#end - this.#at) {
      this.#fail('A record has an invalid number of headers.')
      return
    }
    const bytes = this.bytes
    const end = this.#end
    let at = this.#at
    let total = 0
    // Keys and values alternate. Most have a length of one byte that is not negative.
    for (let i = 0; i < 2 * count; i++) {
      const byte = at < end ? bytes[at]! : 0x80
      if ((byte & 0x81) === 0 && byte >> 1 < end - at) {
        at += 1 + (byte >> 1)
        total += byte >> 1
        continue
      }
      this.#at = at
      const length = this.#varint()
      if (length < 0 && i % 2 === 0) this.#fail('A header has a negative key size.')
      this.#skip(length)
      if (this.fault !== undefined) return
      at = this.#at
      total += Math.max(0, length)
    }
    this.#at = at
    this.headerBytes = total
  }

  #skip(length: number): number {
    const start = this.#at
    if (length > this.#end - start)
      this.#fail('The fields of a record do not match its declared size.')
    else if (length > 0) this.#at = start + length
    return start
  }

  /** Reads a key or value length. As in Apache Kafka, any negative length means null. */
  #length(): number {
    const length = this.#varint()
    return length < 0 ? -1 : length
  }

  #varint(): number {
    const bytes = this.bytes
    let at = this.#at
    let byte = at < this.#end ? bytes[at++]! : 0x80
    let value = byte & 0x7f
    for (let shift = 7; byte >= 0x80; shift += 7) {
      if (at >= this.#end || shift > 28) {
        this.#fail(shift > 28 ? 'A varint is too long.' : 'The records are truncated.')
        return 0
      }
      byte = bytes[at++]!
      value |= (byte & 0x7f) << shift
    }
    this.#at = at
    return (value >>> 1) ^ -(value & 1)
  }

  /**
   * Reads an int64 varint. Values below -2^53 become -Infinity, and values of 2^53 or more become
   * Infinity.
   */
  #varlong(): number {
    const bytes = this.bytes
    let at = this.#at
    let low = 0
    let middle = 0
    let high = 0
    for (let shift = 0; ; shift += 7) {
      if (at >= this.#end || shift > 63) {
        this.#fail(shift > 63 ? 'A varint is too long.' : 'The records are truncated.')
        return 0
      }
      const byte = bytes[at++]!
      if (shift < 28) low |= (byte & 0x7f) << shift
      else if (shift < 56) middle |= (byte & 0x7f) << (shift - 28)
      else high |= (byte & (shift === 63 ? 1 : 0x7f)) << (shift - 56)
      if (byte < 0x80) break
    }
    this.#at = at
    if (middle === 0 && high === 0) return (low >>> 1) ^ -(low & 1)
    const half = high * 2 ** 55 + middle * 2 ** 27 + (low >>> 1)
    if (half >= 2 ** 53) return low & 1 ? -Infinity : Infinity
    return low & 1 ? -half - 1 : half
  }

  #fail(fault: RecordFault): false {
    this.fault ??= fault
    return false
  }
}

/**
 * The fast path needs this many bytes, so that it can read the fields before the key without bounds
 * checks.
 */
const FAST_PATH_MIN_BYTES = 16

/**
 * Returns the zigzag-encoded value of a varint of one to three bytes. Returns -1 if the varint is
 * longer or not minimally encoded.
 */
function shortVarint(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!
  if (first < 0x80) return first
  const second = bytes[at + 1]!
  if (second < 0x80) return second === 0 ? -1 : (first & 0x7f) | (second << 7)
  const third = bytes[at + 2]!
  if (third >= 0x80 || third === 0) return -1
  return (first & 0x7f) | ((second & 0x7f) << 7) | (third << 14)
}

function shortWidth(value: number): number {
  if (value < 0x80) return 1
  return value < 0x4000 ? 2 : 3
}

/**
 * Adds a record's timestamp delta to the batch's base timestamp. An infinite base is returned
 * unchanged.
 */
export function addTimestamp(base: number, delta: number): number {
  // With a sum in both cases, V8 does not allocate the result.
  return base + (Number.isFinite(base) ? delta : 0)
}
