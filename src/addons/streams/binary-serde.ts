// The form in which the runtime uses a serde. The built-in serdes read directly from a fetched
// batch and write binary strings (see protocol/records/binary.ts), so a record can pass from a
// source through stores to a sink without a Buffer being created. Other serdes are adapted.
import { Buffer } from 'node:buffer'
import { isBytes, isPromise } from '../../../base/built-in-types.ts'
import {
  asBuffer,
  type Binary,
  binaryString,
  bytesOf,
  MAX_SHORT_STRING,
} from '../../../protocol/records/binary.ts'
import { invalid } from './arguments.ts'
import { wrongType } from './callback-results.ts'
import type { Serde } from './serdes.ts'

export interface BinarySerde<T> {
  encode(value: T): Binary
  /** Deserializes stored bytes. The result does not share memory with them. */
  decode(binary: Binary): T
  /** Deserializes bytes[start, end). */
  read(bytes: Uint8Array, start: number, end: number): T
}

const BINARY_FORMS = new WeakMap<object, BinarySerde<unknown>>()

/** Returns a serde that is implemented by `binary`. */
export function serdeOf<T>(binary: BinarySerde<T>): Serde<T> {
  const serde: Serde<T> = {
    serialize: (value) => bytesOf(binary.encode(value)),
    deserialize: (bytes) => binary.read(bytes, 0, bytes.length),
  }
  BINARY_FORMS.set(serde, binary)
  return serde
}

export function binarySerdeOf<T>(serde: Serde<T>): BinarySerde<T> {
  const known = BINARY_FORMS.get(serde) as BinarySerde<T> | undefined
  return (
    known ?? {
      encode: (value) => serializeChecked(serde, value),
      // The serde gets a copy, because its result may share the bytes, and the user may modify it.
      decode: (binary) =>
        deserializeChecked(
          serde,
          typeof binary === 'string' ? bytesOf(binary) : Buffer.from(binary),
        ),
      read: (bytes, start, end) => deserializeChecked(serde, bytes.subarray(start, end)),
    }
  )
}

/**
 * Serializes with a user's serde and checks that the result is bytes. A serde that calls a schema
 * registry might wrongly return a promise.
 */
export function serializeChecked<T>(serde: Serde<T>, value: T): Uint8Array {
  const bytes: unknown = serde.serialize(value)
  if (isBytes(bytes)) return bytes
  throw failure('serialize', isPromise(bytes) ? 'a promise' : typeof bytes)
}

function deserializeChecked<T>(serde: Serde<T>, bytes: Uint8Array): T {
  return rejectPromise(serde.deserialize(bytes))
}

/** Returns a deserialized value unchanged. Throws if it is a promise. */
export function rejectPromise<T>(value: T): T {
  if (isPromise(value)) throw failure('deserialize', 'a promise')
  return value
}

function failure(method: string, result: string): Error {
  return invalid(
    `${method}() of a serde returned ${result}: serdes must be synchronous, and serialize() ` +
      'must return a Uint8Array',
  )
}

const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const REPLACEMENT_CHARACTER = /\ufffd/

/** UTF-8 text. Reading throws if the bytes are not valid UTF-8. */
export const utf8: BinarySerde<string> = {
  encode(text: unknown) {
    if (typeof text === 'string') return isAscii(text) ? text : Buffer.from(text, 'utf8')
    if (isBytes(text)) return text
    throw wrongType('Serdes.string expects a string', text)
  },
  decode(binary) {
    if (typeof binary === 'string' && isAscii(binary)) return binary
    return utf8.read(bytesOf(binary), 0, binary.length)
  },
  read(bytes, start, end) {
    if (end - start <= MAX_SHORT_STRING) {
      let bits = 0
      for (let at = start; at < end; at++) bits |= bytes[at]!
      if (bits < 0x80) return binaryString(bytes, start, end)
    }
    // The strict decoder is slow, so it runs only if the lenient one may have replaced bytes.
    // Naming the default encoding would cost a lookup.
    const text = asBuffer(bytes).toString(undefined, start, end)
    return REPLACEMENT_CHARACTER.test(text) ? strictUtf8.decode(bytes.subarray(start, end)) : text
  },
}

function isAscii(text: string): boolean {
  return Buffer.byteLength(text) === text.length
}

/** Returns the low 32 bits of an integer as a big-endian binary string. */
export function int32String(value: number): string {
  return String.fromCharCode(value >>> 24, (value >>> 16) & 255, (value >>> 8) & 255, value & 255)
}

/** Returns an integer as a big-endian binary string of 8 bytes. */
export function int64String(value: number): string {
  if (!Number.isInteger(value)) throw new RangeError(`${value} is not an integer`)
  const high = Math.floor(value / 2 ** 32)
  // One call is several times faster than joining two halves.
  return String.fromCharCode(
    high >>> 24,
    (high >>> 16) & 255,
    (high >>> 8) & 255,
    high & 255,
    value >>> 24,
    (value >>> 16) & 255,
    (value >>> 8) & 255,
    value & 255,
  )
}

/** Reads a signed big-endian integer of 4 bytes from a binary string. */
export function int32In(text: string, at: number): number {
  const high = (text.charCodeAt(at) << 24) | (text.charCodeAt(at + 1) << 16)
  return high | (text.charCodeAt(at + 2) << 8) | text.charCodeAt(at + 3)
}

/** Like `int32In`, for 8 bytes. Values beyond 2^53 are rounded. */
export function int64In(text: string, at: number): number {
  return int32In(text, at) * 2 ** 32 + (int32In(text, at + 4) >>> 0)
}

/** Returns a function that serializes a key to a binary string. */
export function idEncoderOf<K>(serde: Serde<K>): (key: K) => string {
  const keys = binarySerdeOf(serde)
  return (key) => {
    const binary = keys.encode(key)
    return typeof binary === 'string' ? binary : binaryString(binary)
  }
}
