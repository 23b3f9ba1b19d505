// Helpers shared by the Avro and Protobuf binary encodings: varints, lossless conversion of numbers
// to and from JSON, and the error for a record that does not match its schema.
import { describeJson, type Json, JsonNumber } from './json.ts'
import { MAX_NESTING, shortened } from './errors.ts'

/**
 * The maximum number of values in one record. Without a limit, a few bytes could expand to billions
 * of nulls or defaults.
 */
const MAX_RECORD_VALUES = 2_000_000

/** Thrown for a record that does not match its schema. The message names the field. */
export class InvalidRecord extends Error {
  override readonly name = 'InvalidRecord'
}

/**
 * Tracks the current field path while a record is read or written, and limits the nesting depth and
 * number of values.
 */
export class RecordCursor {
  readonly #path: (string | number)[]
  #values = 0

  constructor(root: string) {
    this.#path = [root]
  }

  enter(step: string | number): void {
    this.#path.push(step)
    if (this.#path.length > MAX_NESTING) this.#giveUp(`more than ${MAX_NESTING} levels of nesting`)
    this.count()
  }

  leave(): void {
    this.#path.pop()
  }

  /** Runs `work`. If it throws InvalidRecord, restores the path and returns the error. */
  attempt(work: () => void): InvalidRecord | undefined {
    const depth = this.#path.length
    try {
      work()
      return undefined
    } catch (error) {
      if (!(error instanceof InvalidRecord)) throw error
      this.#path.length = depth
      // Creating an error with its stack trace costs about as much as processing a hundred values.
      this.count(100)
      return error
    }
  }

  count(values = 1): void {
    this.#values += values
    if (this.#values > MAX_RECORD_VALUES) this.#giveUp(`more than ${MAX_RECORD_VALUES} values`)
  }

  /** Returns an error message that consists of the current path followed by the given text. */
  describe(detail: string): string {
    const [root, ...steps] = this.#path
    const step = (each: string | number) =>
      typeof each === 'number' ? `[${each}]` : `.${shortened(each)}`
    return `${root}${steps.map(step).join('')} ${detail}.`
  }

  fail(detail: string): never {
    throw new InvalidRecord(this.describe(detail))
  }

  expected(what: string, found: Json | undefined): never {
    this.fail(`must be ${what}, but is ${describeJson(found)}`)
  }

  #giveUp(what: string): never {
    throw new InvalidRecord(`The record has ${what}.`)
  }
}

export class ByteReader {
  readonly bytes: Buffer
  at = 0
  readonly #cursor: RecordCursor

  constructor(bytes: Uint8Array, cursor: RecordCursor) {
    this.bytes = asBuffer(bytes)
    this.#cursor = cursor
  }

  get left(): number {
    return this.bytes.length - this.at
  }

  /** Reads an unsigned 64-bit varint. */
  varint(): bigint {
    let value = 0n
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.bytes[this.at++] ?? this.#cursor.fail('is truncated')
      if (byte < 0x80 && shift === 0n) return BigInt(byte)
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) return BigInt.asUintN(64, value)
    }
    this.#cursor.fail('contains a varint longer than 10 bytes')
  }

  zigzag(): bigint {
    const value = this.varint()
    return (value >> 1n) ^ -(value & 1n)
  }

  /** Reads `length` bytes and returns a view of them without copying. */
  take(length: number): Buffer {
    if (length < 0 || length > this.left) this.#cursor.fail('is truncated')
    this.at += length
    return this.bytes.subarray(this.at - length, this.at)
  }
}

export class ByteWriter {
  #bytes = Buffer.allocUnsafe(64)
  #length = 0

  /** Writes a varint. A negative number takes ten bytes. */
  varint(value: bigint | number): void {
    this.#reserve(10)
    if (value >= 0 && value < 0x80) {
      this.#bytes[this.#length++] = Number(value)
      return
    }
    let rest = BigInt.asUintN(64, BigInt(value))
    for (; rest > 0x7fn; rest >>= 7n) this.#bytes[this.#length++] = Number(rest & 0x7fn) | 0x80
    this.#bytes[this.#length++] = Number(rest)
  }

  zigzag(value: bigint | number): void {
    this.varint((BigInt(value) << 1n) ^ (BigInt(value) >> 63n))
  }

  put(bytes: Uint8Array): void {
    this.#reserve(bytes.length)
    this.#bytes.set(bytes, this.#length)
    this.#length += bytes.length
  }

  /** Writes a little-endian integer of `size` bytes. */
  fixed(value: bigint, size: 4 | 8): void {
    this.#reserve(8)
    this.#bytes.writeBigUInt64LE(BigInt.asUintN(64, value), this.#length)
    this.#length += size
  }

  float(value: number, size: 4 | 8): void {
    this.#reserve(size)
    if (size === 4) this.#bytes.writeFloatLE(value, this.#length)
    else this.#bytes.writeDoubleLE(value, this.#length)
    this.#length += size
  }

  get length(): number {
    return this.#length
  }

  truncate(length: number): void {
    this.#length = length
  }

  finish(): Buffer {
    return this.#bytes.subarray(0, this.#length)
  }

  #reserve(more: number): void {
    if (this.#length + more <= this.#bytes.length) return
    const larger = Buffer.allocUnsafe(2 * (this.#length + more))
    this.#bytes.copy(larger, 0, 0, this.#length)
    this.#bytes = larger
  }
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

export function integerJson(value: bigint | number): JsonNumber {
  return new JsonNumber(String(value))
}

/**
 * Returns the shortest decimal that round-trips as a float of `size` bytes. NaN and the infinities
 * become strings, because JSON has no such numbers.
 */
export function floatJson(value: number, size: 4 | 8): Json {
  if (!Number.isFinite(value)) return String(value)
  if (Object.is(value, -0)) return new JsonNumber('-0.0')
  // Large values use exponent notation, so that they are not mistaken for exact integers.
  const spelled = (number: number) =>
    new JsonNumber(Math.abs(number) < 2 ** 53 ? String(number) : number.toExponential())
  if (size === 8) return spelled(value)
  for (let digits = 1; digits <= 9; digits++) {
    const short = Number(value.toPrecision(digits))
    if (Math.fround(short) === value) return spelled(short)
  }
  return spelled(value)
}

/**
 * Reads a float from a JSON number or a string. Other tools use strings for values such as NaN that
 * JSON numbers cannot express.
 */
export function floatOf(json: Json | undefined, size: 4 | 8): number | undefined {
  const text = json instanceof JsonNumber ? json.text : json
  if (typeof text !== 'string') return undefined
  if (/^(NaN|-?Infinity)$/.test(text)) return Number(text)
  const value = DECIMAL.test(text) ? Number(text) : NaN
  return Number.isFinite(size === 4 ? Math.fround(value) : value) ? value : undefined
}

const DECIMAL = /^(-?\d{1,1000})(?:\.(\d{1,1000}))?(?:[eE]([+-]?\d{1,3}))?$/

/**
 * Returns a JSON number or numeric string multiplied by 10 to the power of `scale`, or undefined if
 * the result is not an integer.
 */
export function scaledInteger(json: Json | undefined, scale = 0): bigint | undefined {
  const text = json instanceof JsonNumber ? json.text : json
  const [, whole, fraction = '', exponent = '0'] =
    (typeof text === 'string' ? DECIMAL.exec(text) : null) ?? []
  if (whole === undefined) return undefined
  const digits = BigInt(whole + fraction)
  const shift = scale + Number(exponent) - fraction.length
  if (shift === 0) return digits
  const power = 10n ** BigInt(Math.abs(shift))
  if (shift > 0) return digits * power
  return digits % power === 0n ? digits / power : undefined
}

/** The inverse of `scaledInteger`: 1250 with scale 2 becomes 12.50. */
export function scaledText(value: bigint, scale: number): string {
  if (scale === 0) return String(value)
  const digits = String(value < 0n ? -value : value).padStart(scale + 1, '0')
  return `${value < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`
}

/**
 * Decodes standard or URL-safe base64, with or without padding. Returns undefined for anything
 * else.
 */
export function fromBase64(json: Json | undefined): Buffer | undefined {
  if (typeof json !== 'string' || !/^[\w+/-]*={0,2}$/.test(json)) return undefined
  return json.replaceAll('=', '').length % 4 === 1 ? undefined : Buffer.from(json, 'base64')
}
