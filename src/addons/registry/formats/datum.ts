// The input of the encoders and the validator. They accept both parsed `Json` and an application's
// JavaScript values, and inspect them one level at a time, so that no converted copy is needed.
import { isMap } from '../../../../base/built-in-types.ts'
import { isExactDecimal } from '../../../../base/exact-decimal.ts'
import { InvalidRecord, MAX_NESTING } from './errors.ts'
import { describeJson, type Json, JsonNumber } from './json.ts'
import { type UnknownFields, unknownFieldsOf } from './protobuf/unknown-fields.ts'

/**
 * The outermost level of a JSON value. A number is finite. Array items and member values are not
 * converted yet: pass each to `datumOf`.
 */
export type Datum = null | boolean | string | number | JsonNumber | Buffer | unknown[] | Members

/** Up to this many names, a linear search is faster than building an index. */
const MAX_SEARCHED_NAMES = 32

/** The members of an object or a Map, in order. No value is undefined. */
export class Members {
  readonly names: readonly string[]
  readonly values: readonly unknown[]
  readonly unknownFields: UnknownFields | undefined
  #index: ReadonlySet<string> | undefined

  constructor(names: readonly string[], values: readonly unknown[], unknownFields?: UnknownFields) {
    this.names = names
    this.values = values
    this.unknownFields = unknownFields
  }

  has(name: string): boolean {
    if (this.names.length <= MAX_SEARCHED_NAMES) return this.names.includes(name)
    return (this.#index ??= new Set(this.names)).has(name)
  }

  get(name: string): unknown {
    const index = this.names.indexOf(name)
    return index === -1 ? undefined : this.values[index]
  }
}

export type JsonKind = 'null' | 'boolean' | 'number' | 'string' | 'array' | 'object'

/**
 * Converts the outermost level of a value much as JSON.stringify would. In addition, a bigint or an
 * ExactDecimal is a number, a Map is an object, bytes stay bytes, and NaN and the infinities are
 * strings. Throws InvalidRecord for a function or a symbol.
 */
export function datumOf(value: unknown): Datum {
  if (typeof value === 'string' || typeof value === 'boolean') return value
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value)
  return otherDatumOf(value, 0)
}

/**
 * Converts all levels of a value. Bytes become base64, in an object with the one member
 * `bytesMember` if that is given. Throws InvalidRecord.
 */
export function jsonOf(value: unknown, bytesMember?: string, depth = 0): Json {
  checkDepth(depth)
  const datum = datumOf(value)
  const inner = (item: unknown) => jsonOf(item, bytesMember, depth + 1)
  if (typeof datum === 'number') return new JsonNumber(String(datum))
  if (Array.isArray(datum)) return Array.from(datum, inner)
  if (Buffer.isBuffer(datum)) {
    const base64 = datum.toString('base64')
    return bytesMember === undefined ? base64 : new Map([[bytesMember, base64]])
  }
  if (!(datum instanceof Members)) return datum
  return new Map(datum.names.map((name, i) => [name, inner(datum.values[i])]))
}

export function kindOf(datum: Datum): JsonKind {
  if (typeof datum === 'string') return 'string'
  if (typeof datum === 'number') return 'number'
  if (typeof datum === 'boolean') return 'boolean'
  if (datum === null) return 'null'
  if (datum instanceof Members) return 'object'
  if (datum instanceof JsonNumber) return 'number'
  return Array.isArray(datum) ? 'array' : 'string'
}

/** Describes a value briefly, for an error message about a wrong type. */
export function describeDatum(datum: Datum): string {
  if (datum instanceof Members) return 'an object'
  if (Buffer.isBuffer(datum)) return 'bytes'
  return Array.isArray(datum) ? 'an array' : describeJson(jsonOf(datum))
}

/**
 * Returns the JavaScript engine's interned copy of a name. Property keys are interned too, so
 * comparing a key with the result only compares two pointers.
 */
export function internedName(name: string): string {
  return Object.keys({ [name]: true })[0]!
}

function otherDatumOf(value: unknown, depth: number): Datum {
  if (value === null || value === undefined) return null
  if (typeof value !== 'object') {
    if (typeof value === 'bigint') return new JsonNumber(String(value))
    throw new InvalidRecord(`Cannot serialize a value of type ${typeof value}.`)
  }
  if (Array.isArray(value) || value instanceof JsonNumber || value instanceof Members) return value
  if (ArrayBuffer.isView(value))
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  const custom: { toJSON?: unknown } = value
  if (typeof custom.toJSON === 'function') {
    if (isExactDecimal(value)) return new JsonNumber(value.text)
    checkDepth(depth)
    const json: unknown = custom.toJSON()
    return typeof json === 'object' ? otherDatumOf(json, depth + 1) : datumOf(json)
  }
  if (value.constructor !== Object && (value instanceof Map || isMap(value)))
    return membersOfMap(value)
  const names = Object.keys(value)
  const values: unknown[] = Object.values(value)
  if (!values.includes(undefined)) return new Members(names, values, unknownFieldsOf(value))
  return new Members(
    names.filter((_, i) => values[i] !== undefined),
    values.filter((each) => each !== undefined),
    unknownFieldsOf(value),
  )
}

function membersOfMap(map: ReadonlyMap<unknown, unknown>): Members {
  const names = [...map.keys()]
  const values = [...map.values()]
  if (names.every((name) => typeof name === 'string') && !values.includes(undefined))
    return new Members(names, values)
  // Keys such as 1 and "1" become one member.
  const given = [...map].filter(([, value]) => value !== undefined)
  return membersOfMap(new Map(given.map(([name, value]) => [String(name), value])))
}

function checkDepth(depth: number): void {
  if (depth > MAX_NESTING)
    throw new InvalidRecord('The value has a circular reference or is nested too deeply.')
}
