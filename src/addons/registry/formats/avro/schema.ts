// Parses an Avro schema according to the specification, as strictly as Apache Avro's Java parser,
// which Confluent's registry uses. Named types are shared objects, so types can be cyclic.
import { describeJson, type Json, JsonNumber, type JsonObject, parseJson } from '../json.ts'
import { InvalidSchema, quoted, UnresolvedName } from '../errors.ts'
import { checkDefaults } from './defaults.ts'

const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const
export type Primitive = (typeof PRIMITIVES)[number]

interface Annotated {
  /** Attributes that the specification does not define, and those of logical types. */
  readonly properties: JsonObject
}
interface Named extends Annotated {
  readonly name: string
  /** The namespace, or an empty string if there is none. */
  readonly namespace: string
  readonly fullName: string
  readonly doc: string | undefined
  /** The aliases, as full names. */
  readonly aliases: readonly string[]
}
export interface AvroField extends Annotated {
  readonly name: string
  readonly type: AvroType
  readonly doc: string | undefined
  readonly default: Json | undefined
  readonly order: string
  readonly aliases: readonly string[]
}
export interface AvroRecord extends Named {
  readonly kind: 'record'
  readonly isError: boolean
  readonly fields: Map<string, AvroField>
}
export interface AvroEnum extends Named {
  readonly kind: 'enum'
  readonly symbols: readonly string[]
  readonly indexes: ReadonlyMap<string, number>
  readonly default: string | undefined
}
interface AvroFixed extends Named {
  readonly kind: 'fixed'
  readonly size: number
}
export interface AvroUnion extends Annotated {
  readonly kind: 'union'
  readonly branches: readonly AvroType[]
}
export type AvroNamed = AvroRecord | AvroEnum | AvroFixed
export type AvroType =
  | (Annotated & { readonly kind: Primitive })
  | (Annotated & { readonly kind: 'array'; readonly items: AvroType })
  | (Annotated & { readonly kind: 'map'; readonly values: AvroType })
  | AvroUnion
  | AvroNamed

export interface AvroSchema {
  readonly root: AvroType
  /** Full names of the types that the references define. */
  readonly imported: ReadonlySet<string>
}

/**
 * Parses a schema. Each entry of `references` must come after the entries that it uses. With
 * `isNew`, default values and namespaces are also validated.
 */
export function parseAvro(text: string, references: readonly string[], isNew: boolean): AvroSchema {
  const names = new Map<string, AvroNamed>()
  for (const reference of new Set(references)) {
    new Parser(names, false).type(readJson(reference), '')
  }
  const imported = new Set(names.keys())
  const root = new Parser(names, isNew).type(readJson(text), '')
  if (isNew) checkDefaults([...names.values()].slice(imported.size))
  return { root, imported }
}

export function isNamed(type: AvroType): type is AvroNamed {
  return type.kind === 'record' || type.kind === 'enum' || type.kind === 'fixed'
}

/** Returns the name that identifies a type among the branches of a union. */
export function branchName(type: AvroType): string {
  return isNamed(type) ? type.fullName : type.kind
}

export function isPrimitive(name: string): name is Primitive {
  return (PRIMITIVES as readonly string[]).includes(name)
}

function readJson(text: string): Json {
  try {
    return parseJson(text, { hasComments: true })
  } catch (error) {
    throw new InvalidSchema(`The schema is not valid JSON: ${(error as Error).message}.`)
  }
}

const TYPE_KEYS = new Set(
  'doc fields items name namespace size symbols values type aliases'.split(' '),
)
const ENUM_KEYS = new Set([...TYPE_KEYS, 'default'])
const FIELD_KEYS = new Set(['default', 'doc', 'name', 'order', 'type', 'aliases'])
const ORDERS = ['ascending', 'descending', 'ignore']
const NO_PROPERTIES: JsonObject = new Map()
const PLAIN = new Map<string, AvroType>(
  PRIMITIVES.map((kind) => [kind, { kind, properties: NO_PROPERTIES }]),
)
const NAME = /^[A-Za-z_]\w*$/
/** Java's parser accepted any Unicode letter for years, so stored schemas can have such names. */
const STORED_NAME = /^[\p{L}_][\p{L}\p{Nd}_]*$/u
/**
 * The length of a full name is limited, because every type in a namespace repeats the namespace in
 * its full name.
 */
const MAX_NAME_LENGTH = 1000

class Parser {
  readonly #names: Map<string, AvroNamed>
  readonly #isNew: boolean
  /** The field being parsed, for error messages. */
  #place = ''

  constructor(names: Map<string, AvroNamed>, isNew: boolean) {
    this.#names = names
    this.#isNew = isNew
  }

  type(json: Json | undefined, namespace: string): AvroType {
    if (typeof json === 'string') return this.#find(json, namespace)
    if (Array.isArray(json)) return this.#union(json, namespace)
    if (!(json instanceof Map)) this.#fail(`Expected a type but found ${describeJson(json)}`)
    const kind = json.get('type')
    if (typeof kind !== 'string')
      this.#fail(`Expected a type name as the value of "type" but found ${describeJson(kind)}`)
    const properties = otherProperties(json, kind === 'enum' ? ENUM_KEYS : TYPE_KEYS)
    if (isPrimitive(kind)) return { kind, properties }
    const part = (key: string) =>
      json.has(key)
        ? this.type(json.get(key), namespace)
        : this.#fail(`The ${kind} type has no "${key}" attribute`)
    switch (kind) {
      case 'array':
        return { kind, properties, items: part('items') }
      case 'map':
        return { kind, properties, values: part('values') }
      case 'record':
      case 'error':
        return this.#record(json, this.#named(json, namespace, properties))
      case 'enum':
        return this.#enum(json, this.#named(json, namespace, properties))
      case 'fixed':
        return this.#fixed(json, this.#named(json, namespace, properties))
      default:
        return this.#find(kind, namespace)
    }
  }

  #find(name: string, namespace: string): AvroType {
    const found =
      PLAIN.get(name) ?? this.#names.get(qualifyName(name, namespace)) ?? this.#names.get(name)
    return found ?? this.#fail(`The type ${quoted(name)} is not defined`, UnresolvedName)
  }

  #union(json: readonly Json[], namespace: string): AvroUnion {
    const branches = json.map((each) => this.type(each, namespace))
    if (branches.some(({ kind }) => kind === 'union'))
      this.#fail('A union cannot directly contain another union')
    const twice = firstDuplicate(branches.map(branchName))
    if (twice !== undefined) this.#fail(`The union contains ${quoted(twice)} more than once`)
    return { kind: 'union', branches, properties: NO_PROPERTIES }
  }

  #named(json: JsonObject, enclosing: string, properties: JsonObject): Named {
    const given =
      textOf(json, 'name') ?? this.#fail(`The ${textOf(json, 'type')} type has no "name" attribute`)
    const fullName = qualifyName(given, textOf(json, 'namespace') ?? enclosing)
    if (fullName.length > MAX_NAME_LENGTH) {
      this.#fail(`The name ${quoted(fullName)} exceeds the limit of ${MAX_NAME_LENGTH} characters`)
    }
    const dot = fullName.lastIndexOf('.')
    const namespace = fullName.slice(0, Math.max(dot, 0))
    const name = fullName.slice(dot + 1)
    this.#checkName(name)
    if (this.#isNew && namespace !== '')
      for (const each of namespace.split('.')) this.#checkName(each)
    if (isPrimitive(fullName))
      this.#fail(`The name ${quoted(fullName)} is reserved for a primitive type`)
    if (this.#names.has(fullName)) this.#fail(`The type ${quoted(fullName)} is defined twice`)
    const aliases = [...new Set(this.#aliases(json).map((alias) => qualifyName(alias, namespace)))]
    return { name, namespace, fullName, doc: textOf(json, 'doc'), aliases, properties }
  }

  #record(json: JsonObject, named: Named): AvroRecord {
    const isError = json.get('type') === 'error'
    const record: AvroRecord = { kind: 'record', ...named, isError, fields: new Map() }
    this.#names.set(record.fullName, record)
    const fields = json.get('fields')
    if (!Array.isArray(fields)) this.#fail(`The record ${record.name} must have a "fields" array`)
    const outer = this.#place
    for (const declaration of fields) {
      const name = declaration instanceof Map ? textOf(declaration, 'name') : undefined
      if (name === undefined) this.#fail(`A field of ${record.name} has no "name"`)
      this.#checkName(name)
      if (record.fields.has(name))
        this.#fail(`The record ${record.name} has a duplicate field ${quoted(name)}`)
      this.#place = `${record.name}.${name}`
      record.fields.set(name, this.#field(declaration as JsonObject, name, record.namespace))
      this.#place = outer
    }
    return record
  }

  #field(json: JsonObject, name: string, namespace: string): AvroField {
    const order = (textOf(json, 'order') ?? 'ascending').toLowerCase()
    if (!ORDERS.includes(order)) this.#fail(`"order" must be one of ${ORDERS.join(', ')}`)
    return {
      name,
      type: this.type(json.get('type'), namespace),
      doc: textOf(json, 'doc'),
      default: json.get('default'),
      order,
      aliases: [...new Set(this.#aliases(json))],
      properties: otherProperties(json, FIELD_KEYS),
    }
  }

  #enum(json: JsonObject, named: Named): AvroEnum {
    const symbols = json.get('symbols')
    if (!isTexts(symbols))
      this.#fail(`The enum ${named.name} must have a "symbols" array of strings`)
    for (const symbol of symbols) this.#checkName(symbol)
    const twice = firstDuplicate(symbols)
    if (twice !== undefined)
      this.#fail(`The enum ${named.name} has a duplicate symbol ${quoted(twice)}`)
    const indexes = new Map(symbols.map((symbol, index) => [symbol, index]))
    const fallback = textOf(json, 'default')
    if (fallback !== undefined && !indexes.has(fallback)) {
      this.#fail(`The default ${quoted(fallback)} is not a symbol of ${named.name}`)
    }
    const type: AvroEnum = { kind: 'enum', ...named, symbols, indexes, default: fallback }
    this.#names.set(type.fullName, type)
    return type
  }

  #fixed(json: JsonObject, named: Named): AvroFixed {
    const size = json.get('size')
    if (!(size instanceof JsonNumber) || !/^\d{1,9}$/.test(size.text)) {
      this.#fail(`The "size" of ${named.name} must be a number of bytes`)
    }
    const type: AvroFixed = { kind: 'fixed', ...named, size: Number(size.text) }
    this.#names.set(type.fullName, type)
    return type
  }

  #aliases(json: JsonObject): string[] {
    const aliases = json.get('aliases') ?? []
    return isTexts(aliases) ? aliases : this.#fail('"aliases" must be an array of names')
  }

  #checkName(name: string): void {
    if (name.length <= MAX_NAME_LENGTH && (this.#isNew ? NAME : STORED_NAME).test(name)) return
    this.#fail(
      `Invalid name ${quoted(name)}: expected letters, digits and "_", not starting with a digit`,
    )
  }

  #fail(problem: string, Failure: new (message: string) => Error = InvalidSchema): never {
    throw new Failure(this.#place === '' ? `${problem}.` : `${problem} (in ${this.#place}).`)
  }
}

function qualifyName(name: string, namespace: string): string {
  if (name.includes('.')) return name.lastIndexOf('.') === 0 ? name.slice(1) : name
  return namespace === '' ? name : `${namespace}.${name}`
}

function textOf(json: JsonObject, key: string): string | undefined {
  const value = json.get(key)
  return typeof value === 'string' ? value : undefined
}

function isTexts(json: Json | undefined): json is string[] {
  return Array.isArray(json) && json.every((each) => typeof each === 'string')
}

function otherProperties(json: JsonObject, known: ReadonlySet<string>): JsonObject {
  let found: JsonObject | undefined
  for (const [key, value] of json) if (!known.has(key)) (found ??= new Map()).set(key, value)
  return found ?? NO_PROPERTIES
}

function firstDuplicate(names: readonly string[]): string | undefined {
  const seen = new Set<string>()
  return names.find((name) => seen.size === seen.add(name).size)
}
