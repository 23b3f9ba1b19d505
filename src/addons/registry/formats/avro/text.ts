// Formats an Avro schema as text, with attributes in the order that Apache Avro's Java library
// uses. Confluent's registry stores this text and uses it to look up known schemas.
import { type Json, JsonNumber, type JsonObject, jsonText } from '../json.ts'
import { InvalidSchema, MAX_NESTING } from '../errors.ts'
import type { AvroField, AvroNamed, AvroSchema, AvroType } from './schema.ts'
import { isNamed, isPrimitive } from './schema.ts'

/**
 * Returns the schema text. The `resolved` form inlines referenced types, so that the text is
 * self-contained.
 */
export function avroText(
  schema: AvroSchema,
  form: 'canonical' | 'normalized' | 'resolved',
): string {
  const writer = new Writer(form === 'resolved' ? [] : schema.imported, form === 'normalized')
  return jsonText(writer.type(schema.root, '', 0), { number: javaNumberText })
}

const FIRST_PROPERTIES = ['logicalType', 'precision', 'scale']

class Writer {
  readonly #written: Set<string>
  readonly #isNormalized: boolean

  constructor(known: Iterable<string>, isNormalized: boolean) {
    this.#written = new Set(known)
    this.#isNormalized = isNormalized
  }

  type(type: AvroType, namespace: string, depth: number): Json {
    if (depth > MAX_NESTING) {
      throw new InvalidSchema(
        `The schema exceeds the limit of ${MAX_NESTING} levels of nested types.`,
      )
    }
    if (type.kind === 'union') return type.branches.map((of) => this.type(of, namespace, depth + 1))
    if (isNamed(type)) return this.#named(type, namespace, depth)
    const json: JsonObject = new Map([['type', type.kind]])
    if (type.kind === 'array') json.set('items', this.type(type.items, namespace, depth + 1))
    else if (type.kind === 'map') json.set('values', this.type(type.values, namespace, depth + 1))
    else if (type.properties.size === 0) return type.kind
    this.#addProperties(json, type.properties)
    return json
  }

  #named(type: AvroNamed, namespace: string, depth: number): Json {
    if (this.#written.has(type.fullName)) return relativeName(type.fullName, namespace)
    this.#written.add(type.fullName)
    const json: JsonObject = new Map()
    json.set('type', type.kind === 'record' && type.isError ? 'error' : type.kind)
    json.set('name', type.name)
    if (type.namespace !== namespace) json.set('namespace', type.namespace)
    if (type.doc !== undefined && !(this.#isNormalized && type.doc === ''))
      json.set('doc', type.doc)
    if (type.kind === 'record') {
      const field = (each: AvroField) => this.#field(each, type.namespace, depth + 1)
      json.set('fields', [...type.fields.values()].map(field))
    } else if (type.kind === 'enum') {
      json.set('symbols', [...type.symbols])
      if (type.default !== undefined) json.set('default', type.default)
    } else json.set('size', new JsonNumber(String(type.size)))
    this.#addProperties(json, type.properties)
    const aliases = this.#sortIfNormalized(type.aliases).map((alias) =>
      relativeName(alias, type.namespace, '.'),
    )
    if (aliases.length > 0) json.set('aliases', aliases)
    return json
  }

  #field(field: AvroField, namespace: string, depth: number): Json {
    const json: JsonObject = new Map([['name', field.name]])
    json.set('type', this.type(field.type, namespace, depth))
    if (field.doc !== undefined) json.set('doc', field.doc)
    if (field.default !== undefined) json.set('default', this.#value(field.default))
    if (field.order !== 'ascending') json.set('order', field.order)
    if (field.aliases.length > 0) json.set('aliases', this.#sortIfNormalized(field.aliases))
    for (const key of this.#sortIfNormalized(field.properties.keys())) {
      json.set(key, this.#value(field.properties.get(key)!))
    }
    return json
  }

  #addProperties(json: JsonObject, properties: JsonObject): void {
    const first = this.#isNormalized && properties.has('logicalType') ? FIRST_PROPERTIES : []
    for (const key of [...first, ...this.#sortIfNormalized(properties.keys())]) {
      if (properties.has(key)) json.set(key, this.#value(properties.get(key)!))
    }
  }

  #value(value: Json): Json {
    if (!this.#isNormalized) return value
    if (Array.isArray(value)) return value.map((each) => this.#value(each))
    if (!(value instanceof Map)) return value
    return new Map(
      this.#sortIfNormalized(value.keys()).map((key) => [key, this.#value(value.get(key)!)]),
    )
  }

  #sortIfNormalized(names: Iterable<string>): string[] {
    return this.#isNormalized ? [...names].sort() : [...names]
  }
}

/**
 * Shortens a full name relative to `namespace`. `outside` is prefixed to a name without a namespace
 * that would otherwise be read as part of `namespace`.
 */
function relativeName(fullName: string, namespace: string, outside = ''): string {
  const dot = fullName.lastIndexOf('.')
  if (dot === -1) return namespace === '' ? fullName : outside + fullName
  const name = fullName.slice(dot + 1)
  return fullName.slice(0, dot) === namespace && !isPrimitive(name) ? name : fullName
}

/**
 * Formats a number as Java does after reading it as a double: 1.50 becomes 1.5, and 1e7 becomes
 * 1.0E7. Integers are unchanged.
 */
function javaNumberText(number: JsonNumber): string {
  const value = Number(number.text)
  if (number.isWrittenAsInteger || !Number.isFinite(value)) return number.text
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0'
  const isPlain = Math.abs(value) >= 1e-3 && Math.abs(value) < 1e7
  const [digits = '', exponent] = (isPlain ? String(value) : value.toExponential()).split('e')
  const fraction = digits.includes('.') ? digits : `${digits}.0`
  return exponent === undefined ? fraction : `${fraction}E${Number(exponent)}`
}
