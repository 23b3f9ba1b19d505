// The kinds of values that the decoders can build: lossless `Json`, and the plain JavaScript
// values that applications use.
import { ExactDecimal } from '../../../../base/exact-decimal.ts'
import { internedName } from './datum.ts'
import { type Json, JsonNumber, type JsonObject } from './json.ts'
import { identityOf } from './json-schema/values.ts'
import { floatJson, type Integer, integerJson, shortestFloat } from './numbers.ts'
import { unknownFieldsOf, withUnknownFields } from './protobuf/unknown-fields.ts'
import { type Plain, siteOf, storeAt } from './store-sites.ts'

/** Builds numbers and objects. Strings, booleans, null and arrays are the same in all kinds. */
export interface Representation<Value = unknown> {
  integer(value: Integer): Value
  float(value: number, size: 4 | 8): Value
  json(value: Json): Value
  /** Builds an object. A repeated name gets its last value, and undefined values are omitted. */
  object(names: readonly string[], values: readonly (Value | undefined)[]): Value
  /** Prepares to build many objects with the same names. */
  record(names: readonly string[]): RecordBuilder<Value>
}

export interface RecordBuilder<Value = unknown> {
  /** Returns an empty object. */
  create(): Value
  /** Adds the member that has the name at `index`. */
  set(record: Value, index: number, value: Value): void
}

export const LOSSLESS: Representation<Json> = {
  integer: integerJson,
  float: floatJson,
  json: (value) => value,
  object: mapOf,
  record: (names) => ({
    create: () => new Map(),
    set: (record, i, value) => void (record as JsonObject).set(names[i]!, value),
  }),
}

/** Like LOSSLESS, but a number that a double would round is a string, which jq leaves intact. */
export const QUOTED: Representation<Json> = {
  ...LOSSLESS,
  integer: (value) => (typeof value === 'bigint' ? String(value) : integerJson(value)),
  json: (value) => withQuotes(value, isRounded),
}

/** Whether a double would round the number. */
export function isRounded(number: JsonNumber): boolean {
  return typeof plainOf(number) !== 'number'
}

export function hasNumber(json: Json, matches: (number: JsonNumber) => boolean): boolean {
  if (Array.isArray(json) || json instanceof Map)
    return [...json.values()].some((each) => hasNumber(each, matches))
  return json instanceof JsonNumber && matches(json)
}

export function withQuotes(json: Json, isQuoted: (number: JsonNumber) => boolean): Json {
  if (Array.isArray(json)) return json.map((item) => withQuotes(item, isQuoted))
  if (json instanceof Map)
    return new Map([...json].map(([name, member]) => [name, withQuotes(member, isQuoted)]))
  return json instanceof JsonNumber && isQuoted(json) ? json.text : json
}

/**
 * The same values as from JSON.parse, except that an integer beyond 2^53 is a bigint and a decimal
 * too precise for a number is an ExactDecimal.
 */
export const PLAIN: Representation = {
  integer: (value) => value,
  float(value, size) {
    if (!Number.isFinite(value)) return String(value)
    return size === 4 ? shortestFloat(value) : value
  },
  json: plainOf,
  object: objectOf,
  record: (names) =>
    names.some((name) => name in Object.prototype)
      ? { create: () => ({}), set: (record, i, value) => define(record as Plain, names[i]!, value) }
      : new PlainBuilder(names),
}

/** No name may be that of an inherited property. */
class PlainBuilder implements RecordBuilder {
  readonly #names: readonly string[]
  readonly #sites: readonly number[]

  constructor(names: readonly string[]) {
    this.#names = names.map(internedName)
    this.#sites = this.#names.map(siteOf)
  }

  create(): Plain {
    return {}
  }

  set(record: unknown, index: number, value: unknown): void {
    storeAt(this.#sites[index]!, record as Plain, this.#names[index]!, value)
  }
}

/** Builds a record from one value for each of the builder's names. Omits undefined values. */
export function recordOf(builder: RecordBuilder, values: readonly unknown[]): unknown {
  const record = builder.create()
  for (let i = 0; i < values.length; i++) {
    const value = values[i]
    if (value !== undefined) builder.set(record, i, value)
  }
  return record
}

function mapOf(names: readonly string[], values: readonly (Json | undefined)[]): JsonObject {
  const members: JsonObject = new Map()
  for (let i = 0; i < names.length; i++) {
    const value = values[i]
    if (value !== undefined) members.set(names[i]!, value)
  }
  return members
}

function objectOf(names: readonly string[], values: readonly unknown[]): object {
  const object: Plain = {}
  for (let i = 0; i < names.length; i++) {
    const value = values[i]
    if (value !== undefined) define(object, names[i]!, value)
  }
  return object
}

function define(object: Plain, name: string, value: unknown): void {
  // Assigning to an inherited name could run a setter, such as that of `__proto__`.
  if (Object.hasOwn(Object.prototype, name))
    Object.defineProperty(object, name, { ...ORDINARY_PROPERTY, value })
  else object[name] = value
}

const ORDINARY_PROPERTY = { writable: true, enumerable: true, configurable: true }

export function plainOf(json: Json): unknown {
  if (Array.isArray(json)) return json.map(plainOf)
  if (json instanceof Map) {
    const object = objectOf([...json.keys()], Array.from(json.values(), plainOf))
    return withUnknownFields(object, unknownFieldsOf(json))
  }
  if (!(json instanceof JsonNumber)) return json
  const number = Number(json.text)
  if (json.isWrittenAsInteger) return Number.isSafeInteger(number) ? number : BigInt(json.text)
  if (!Number.isFinite(number)) return new ExactDecimal(json.text)
  // A short number is exact unless it underflows.
  const isShort = json.text.length < 16 && Math.abs(number) > 1e-307
  if (isShort || json.text === String(number)) return number
  const isExact = identityOf(json) === identityOf(new JsonNumber(String(number)))
  return isExact ? number : new ExactDecimal(json.text)
}
