// The two kinds of values that the decoders can build: lossless `Json`, and the plain JavaScript
// values that applications use.
import { internedName } from './datum.ts'
import { type Json, JsonNumber, type JsonObject } from './json.ts'
import { identityOf } from './json-schema/values.ts'
import { floatJson, type Integer, integerJson, shortestFloat } from './numbers.ts'

/** Builds numbers and objects. Strings, booleans, null and arrays are the same in both kinds. */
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
  build(values: readonly (Value | undefined)[]): Value
}

export const LOSSLESS: Representation<Json> = {
  integer: integerJson,
  float: floatJson,
  json: (value) => value,
  object: mapOf,
  record: (names) => ({ build: (values) => mapOf(names, values) }),
}

/**
 * The same values as from JSON.parse, except that an integer beyond 2^53 is a bigint and a decimal
 * too precise for a number is a string.
 */
export const PLAIN: Representation = {
  integer: (value) => value,
  float(value, size) {
    if (!Number.isFinite(value)) return String(value)
    return size === 4 ? shortestFloat(value) : value
  },
  json: plainOf,
  object: objectOf,
  record(given) {
    const names = given.map(internedName)
    if (names.some((name) => name in Object.prototype))
      return { build: (values) => objectOf(names, values) }
    return {
      build(values) {
        const object: Record<string, unknown> = {}
        for (let i = 0; i < names.length; i++) {
          const value = values[i]
          if (value !== undefined) object[names[i]!] = value
        }
        return object
      },
    }
  },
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
  const object: Record<string, unknown> = {}
  for (let i = 0; i < names.length; i++) {
    const name = names[i]!
    const value = values[i]
    if (value === undefined) continue
    // Assigning to an inherited name could run a setter, such as that of `__proto__`.
    if (Object.hasOwn(Object.prototype, name))
      Object.defineProperty(object, name, { ...ORDINARY_PROPERTY, value })
    else object[name] = value
  }
  return object
}

const ORDINARY_PROPERTY = { writable: true, enumerable: true, configurable: true }

function plainOf(json: Json): unknown {
  if (Array.isArray(json)) return json.map(plainOf)
  if (json instanceof Map) return objectOf([...json.keys()], [...json.values()].map(plainOf))
  if (!(json instanceof JsonNumber)) return json
  const number = Number(json.text)
  if (json.isWrittenAsInteger) return Number.isSafeInteger(number) ? number : BigInt(json.text)
  const isExact =
    Number.isFinite(number) &&
    (json.text.length < 16 ||
      json.text === String(number) ||
      identityOf(json) === identityOf(new JsonNumber(String(number))))
  return isExact ? number : json.text
}
