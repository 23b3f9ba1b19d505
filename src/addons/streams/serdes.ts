// Serdes convert keys and values to bytes and back, in the formats of Apache Kafka's Java serdes.
// A null key or value is null on the wire too and never reaches a serde.
import { asBuffer, binaryString, type Binary, putBinary } from '../../../protocol/records/binary.ts'
import {
  serializeChecked,
  int64In,
  int64String,
  rejectPromise,
  serdeOf,
  utf8,
} from './binary-serde.ts'
import { numberOf, wrongType } from './callback-results.ts'
import { jsonTextOf, parseJsonText } from './json-text.ts'
import type { Change, Window, Windowed } from './record.ts'

export interface Serde<T> {
  serialize(value: T): Uint8Array
  /** Throws if the bytes are not a valid value. */
  deserialize(bytes: Uint8Array): T
  /**
   * Fetches anything that the serde needs before it can deserialize these bytes, such as a schema.
   * The runtime waits for the promise, and calls this method again after a rejection.
   */
  prepare?(bytes: Uint8Array): Promise<unknown> | undefined
}

const string = serdeOf(utf8)

const bytes: Serde<Uint8Array> = {
  serialize: (value) => value,
  deserialize: (value) => value,
}

function fixedSizeSerde(
  name: string,
  size: number,
  write: (to: Buffer, value: number) => void,
  read: (from: Buffer) => number,
): Serde<number> {
  return {
    serialize(value) {
      const to = Buffer.allocUnsafe(size)
      write(to, value)
      return to
    },
    deserialize(from) {
      requireSize(name, size, from.length)
      return read(asBuffer(from))
    },
  }
}

function requireSize(name: string, size: number, found: number): void {
  if (found !== size) throw new RangeError(`expected ${size} bytes for ${name}, but got ${found}`)
}

/** Java's Long: 64 bits. Throws for numbers that JavaScript cannot represent exactly. */
const long = serdeOf<number>({
  encode: (value) => int64String(requireSafeInteger(value)),
  decode: decodeLong,
  read: (from, start, end) => decodeLong(binaryString(from, start, end)),
})

function decodeLong(binary: Binary): number {
  requireSize('a long', 8, binary.length)
  return requireSafeInteger(int64In(typeof binary === 'string' ? binary : binaryString(binary), 0))
}

const integer = fixedSizeSerde(
  'an integer',
  4,
  (to, value) => {
    const number = numberOf(value) ?? NaN
    if (!Number.isInteger(number)) throw wrongType('Serdes.integer expects an integer', value)
    to.writeInt32BE(number)
  },
  (from) => from.readInt32BE(),
)
const double = fixedSizeSerde(
  'a double',
  8,
  (to, value) => {
    const number = numberOf(value)
    if (number === null) throw wrongType('Serdes.double expects a number', value)
    to.writeDoubleBE(number)
  },
  (from) => from.readDoubleBE(),
)

/** Names a serde of binary numbers. Any such serde can misread the bytes of another. */
export function numberFormatOf(serde: unknown): string | undefined {
  return Object.entries({ long, integer, double }).find(([, known]) => known === serde)?.[0]
}

/**
 * This overload cannot be called and exists only for type inference. TypeScript resolves a call
 * last if one of its overloads is generic and returns a function. In `mapValues(mapper,
 * Serdes.json())`, the serde thus gets its type from the mapper and does not turn the result into
 * `unknown`.
 */
function json<T>(first: never, second: Serde<T>): () => T
/**
 * Returns a JSON serde. An integer that a number would change is a bigint. `check` validates each
 * parsed value. It can throw, or return a different value.
 */
function json<T = unknown>(check?: (value: unknown) => T): Serde<T>
function json<T>(check?: (value: unknown) => T): Serde<T> | (() => T) {
  const parse = (text: string): T => {
    const value = parseJsonText(text)
    return check === undefined ? (value as T) : rejectPromise(check(value))
  }
  return serdeOf({
    encode: (value) => utf8.encode(jsonTextOf(value)),
    decode: (binary) => parse(utf8.decode(binary)),
    read: (from, start, end) => parse(utf8.read(from, start, end)),
  })
}

/** A registered symbol, so that it is the same in the ES module and the CommonJS build. */
const WINDOW_BYTES = Symbol.for('samsa.streams.windowBytes')

/** Returns the size of the window at the end of a serde's keys, or 0 if they are not windowed. */
export function windowBytesOf<K>(serde: Serde<K> & { readonly [WINDOW_BYTES]?: number }): number {
  return serde[WINDOW_BYTES] ?? 0
}

/** Returns a serde for time-windowed keys. It writes the key followed by the window's start. */
function timeWindowed<K>(key: Serde<K>, sizeMs: number): Serde<Windowed<K>> {
  return {
    ...windowedSerializer(key, ['start']),
    deserialize(from) {
      const [rest, start] = splitTime(from)
      return { key: key.deserialize(rest), window: { start, end: start + sizeMs } }
    },
  }
}

/**
 * Returns a serde for session-windowed keys. It writes the key followed by the session's end and
 * start.
 */
function sessionWindowed<K>(key: Serde<K>): Serde<Windowed<K>> {
  return {
    ...windowedSerializer(key, ['end', 'start']),
    deserialize(from) {
      const [withEnd, start] = splitTime(from)
      const [rest, end] = splitTime(withEnd)
      return { key: key.deserialize(rest), window: { start, end } }
    },
  }
}

function windowedSerializer<K>(key: Serde<K>, times: readonly (keyof Window)[]) {
  return {
    ...prepareWithKeySerde(key),
    [WINDOW_BYTES]: 8 * times.length,
    serialize(windowed: Windowed<K>): Uint8Array {
      const { window } = windowed
      if (window === undefined)
        throw wrongType('A windowed serde expects { key, window }', windowed)
      return withTimes(serializeChecked(key, windowed.key), ...times.map((time) => window[time]))
    },
  }
}

/**
 * Passes a whole windowed key to the key serde's `prepare`. This works because the schema ID is at
 * the start and the window times are at the end.
 */
function prepareWithKeySerde<K>(key: Serde<K>): Pick<Serde<K>, 'prepare'> {
  return key.prepare === undefined ? {} : { prepare: (from) => key.prepare!(from) }
}

/**
 * Builds the `prepare` method of a composite serde. It calls each inner serde's `prepare` with that
 * serde's part of the bytes.
 */
export function compositePrepare(
  serdes: readonly Pick<Serde<unknown>, 'prepare'>[],
  partsOf: (bytes: Uint8Array) => Iterable<[Pick<Serde<unknown>, 'prepare'>, Uint8Array | null]>,
): Pick<Serde<unknown>, 'prepare'> {
  if (serdes.every((serde) => serde.prepare === undefined)) return {}
  return {
    prepare(bytes) {
      const pending = [...partsOf(bytes)].flatMap(
        ([serde, part]) => (part && serde.prepare?.(part)) ?? [],
      )
      return pending.length === 0 ? undefined : Promise.all(pending)
    },
  }
}

/** Concatenates fields, each preceded by its int32 length. A length of -1 means null. */
export function packFields(fields: readonly (Uint8Array | null)[]): Buffer {
  const to = Buffer.allocUnsafe(fields.reduce((sum, field) => sum + 4 + (field?.length ?? 0), 0))
  let at = 0
  for (const field of fields) {
    at = to.writeInt32BE(field?.length ?? -1, at)
    if (field !== null) to.set(field, at)
    at += field?.length ?? 0
  }
  return to
}

export function unpackFields(bytes: Uint8Array): (Uint8Array | null)[] {
  const from = asBuffer(bytes)
  const fields: (Uint8Array | null)[] = []
  for (let at = 0; at < from.length;) {
    const length = from.readInt32BE(at)
    at += 4
    fields.push(length < 0 ? null : from.subarray(at, (at += length)))
  }
  return fields
}

/** Serdes for common types. Any object with `serialize` and `deserialize` is a serde too. */
export const Serdes = {
  string,
  bytes,
  long,
  integer,
  double,
  json,
  timeWindowed,
  sessionWindowed,
} as const

/**
 * Returns the serde for table updates in a repartition topic, in the format that Kafka Streams has
 * used since 3.5.
 */
export function changeSerde<V>(of: Serde<V>): Serde<Change<V>> {
  const OLD = 0
  const NEW = 1
  const BOTH = 2
  const prepare = (from: Uint8Array) => {
    const [length, at] = from.at(-1) === BOTH ? readVarint(from) : [0, 0]
    return Promise.all([of.prepare!(from.subarray(at)), of.prepare!(from.subarray(at + length))])
  }
  return {
    ...(of.prepare !== undefined && { prepare }),
    serialize({ newValue, oldValue }) {
      const fresh = newValue === null ? null : serializeChecked(of, newValue)
      const old = oldValue === null ? null : serializeChecked(of, oldValue)
      if (fresh === null) return Buffer.concat([old!, Buffer.of(OLD)])
      if (old === null) return Buffer.concat([fresh, Buffer.of(NEW)])
      return Buffer.concat([varint(fresh.length), fresh, old, Buffer.of(BOTH)])
    },
    deserialize(from) {
      const kind = from.at(-1)
      const body = from.subarray(0, -1)
      if (kind === OLD) return { newValue: null, oldValue: of.deserialize(body) ?? null }
      if (kind === NEW) return { newValue: of.deserialize(body) ?? null, oldValue: null }
      if (kind !== BOTH)
        throw new RangeError(`unknown type byte ${kind} in a serialized table update`)
      const [length, at] = readVarint(body)
      const fresh = of.deserialize(body.subarray(at, at + length)) ?? null
      return { newValue: fresh, oldValue: of.deserialize(body.subarray(at + length)) ?? null }
    },
  }
}

/** Returns `key` followed by each time as a 64-bit integer. */
export function withTimes(key: Uint8Array, ...times: readonly number[]): Buffer {
  const to = Buffer.allocUnsafe(key.length + 8 * times.length)
  to.set(key)
  let at = key.length
  for (const time of times) at = putBinary(to, at, int64String(time))
  return to
}

/** Splits off the last 64 bits as a time. Returns the preceding bytes and the time. */
export function splitTime(from: Uint8Array): [Uint8Array, number] {
  const at = from.length - 8
  if (at < 0) throw new RangeError('the windowed key is too short to contain a window timestamp')
  return [from.subarray(0, at), int64In(binaryString(from, at), 0)]
}

function requireSafeInteger(value: number): number {
  if (typeof value !== 'number') throw wrongType('Serdes.long expects a number', value)
  if (!Number.isSafeInteger(value)) throw new RangeError(`${value} is not a safe integer`)
  return value
}

/** Encodes a non-negative integer as a zigzag varint, as in Kafka's record format. */
function varint(value: number): Buffer {
  const to: number[] = []
  let rest = value * 2
  for (; rest >= 128; rest = Math.floor(rest / 128)) to.push((rest % 128) | 128)
  return Buffer.from([...to, rest])
}

function readVarint(from: Uint8Array): [value: number, next: number] {
  let value = 0
  for (let at = 0; at < Math.min(5, from.length); at++) {
    value += (from[at]! & 127) * 2 ** (7 * at)
    if (from[at]! < 128) return [value / 2, at + 1]
  }
  throw new RangeError('a serialized table update does not start with a valid length')
}

export function hasSameBytes<K>(serde: Serde<K>, one: K, other: K): boolean {
  if (one === other) return true
  return Buffer.compare(serde.serialize(one), serde.serialize(other)) === 0
}
