// Generates records from Avro, Protobuf and JSON schemas, for `samsa produce`, seeds and the
// console. A record depends only on the options, its index and its time.
//
// `samsa produce` stops if a required field cannot be generated or if the broker rejects a record.
// The records that it has already sent stay in the topic.
import { InvalidRecord, MAX_NESTING, quoted } from '../formats/errors.ts'
import { readJson } from '../formats/json-payload.ts'
import { type Json, jsonText } from '../formats/json.ts'
import { LOSSLESS } from '../formats/representation.ts'
import { messageEncoder, payloadEncoder, type RecordType } from '../serde/record-codec.ts'
import { AvroGenerator, unusedHints } from './avro.ts'
import { Draw } from './draw.ts'
import { JsonGenerator } from './json-schema/generator.ts'
import { type FixedField, namesIn, Place, problemOf, UnmetConstraint } from './place.ts'
import { ProtobufGenerator } from './protobuf.ts'

type Part = 'key' | 'value'

export interface PartOptions {
  readonly type: RecordType
  /**
   * Fixed values by path, such as `customer.city`. A value is read as JSON if the field accepts
   * that, and otherwise as a string.
   */
  readonly fixed?: ReadonlyMap<string, string>
  /** The keys of other topics, by the path of the field that takes one of them as its value. */
  readonly keys?: ReadonlyMap<string, readonly string[]>
}

interface ValueOptions extends PartOptions {
  /**
   * Encodes a value as the caller sends it, which also validates it (default: without a schema ID).
   * Throws InvalidRecord.
   */
  readonly encode?: (value: Json) => Buffer
}

export interface GeneratorOptions {
  readonly value: ValueOptions
  readonly key?: PartOptions | undefined
  /** The path of the value's field that is copied to the key. */
  readonly keyField?: string | undefined
  /** An unsigned 32-bit integer. */
  readonly randomSeed: number
  /** Returns a sentence that says how to fix the value of a field that cannot be generated. */
  readonly advice: (part: Part, path: string) => string
  /** Called once if parts of the schemas have no effect, and once if IDs repeat as keys. */
  readonly warn?: (notice: string) => void
}

export interface GeneratedRecord {
  /** JSON if the key has a schema, and otherwise the key's text. */
  readonly key: string | null
  readonly value: Json
  readonly encodedValue: Buffer
}

/** Thrown if no valid record can be generated. The message names the field. */
export class GenerationError extends Error {
  override readonly name = 'GenerationError'
}

/** Unlucky choices can exhaust a record's limits, which should not end a long run. */
const MAX_ATTEMPTS = 6
const MAX_REMEMBERED_KEYS = 100_000

/** Returns a function that generates and validates one record. Both throw GenerationError. */
export function recordGenerator(
  options: GeneratorOptions,
): (index: number, timeMs: number) => GeneratedRecord {
  const { keyField, randomSeed } = options
  const values = new PartGenerator('value', options.value, options)
  const keys = options.key && new PartGenerator('key', options.key, options)
  const unused = [...values.unused, ...(keys?.unused ?? [])].join(', ')
  if (unused !== '') options.warn?.(`The generated records ignore ${unused}.`)
  const keyOf = (value: Json, draw: Draw): string | null => {
    if (keyField === undefined)
      return keys ? jsonText(keys.sharingFields(keys.generate(draw).value, value)) : null
    const field = fieldAt(value, keyField)
    const text = typeof field === 'string' ? field : jsonText(field)
    if (field === null || keys === undefined) return field === null ? null : text
    const key = [field, text].find((each) => keys.problemWith(each) === undefined)
    if (key !== undefined) return jsonText(key)
    throw new GenerationError(
      `The key field ${quoted(keyField)} does not match the key schema. ${keys.problemWith(field)}`,
    )
  }
  const noteKey = repeatNotice(options)
  return (index, timeMs) => {
    const draw = new Draw(randomSeed, index, timeMs)
    const { value, encoded } = values.generate(draw)
    const key = keyOf(value, draw)
    if (draw.hasNarrowedKey && key !== null) noteKey(key, index)
    return { key, value, encodedValue: encoded }
  }
}

export function textsOf({ key, value }: GeneratedRecord): { key: string | null; value: string } {
  return { key, value: jsonText(value) }
}

/** Returns a function that warns once if it gets the same key for two different records. */
function repeatNotice({ keyField, warn }: GeneratorOptions): (key: string, index: number) => void {
  const indexes = new Map<string, number>()
  let hasWarned = false
  return (key, index) => {
    if (hasWarned) return
    hasWarned = (indexes.get(key) ?? index) !== index
    if (indexes.size < MAX_REMEMBERED_KEYS) indexes.set(key, index)
    if (!hasWarned) return
    warn?.(
      `The generated keys repeat, because the schema rejects increasing IDs for ${quoted(keyField!)}, ` +
        "so it gets random numbers. For unique keys, remove the field's limits and multipleOf.",
    )
  }
}

class PartGenerator {
  readonly unused: readonly string[] = []
  #draw!: Draw
  readonly #part: Part
  readonly #advice: GeneratorOptions['advice']
  readonly #root: Place
  readonly #generate: (draw: Draw) => Json
  readonly #encode: (value: Json) => Buffer

  constructor(part: Part, options: ValueOptions, { keyField, advice }: GeneratorOptions) {
    const { type } = options
    const encode =
      options.encode ??
      (type.type === 'PROTOBUF'
        ? messageEncoder(type.model, type.message)
        : payloadEncoder(type, LOSSLESS))
    const tree = fixedTree(options, part === 'value' ? keyField : undefined, () => this.#draw.side)
    const root = Place.root(part, tree)
    this.#part = part
    this.#advice = advice
    this.#root = root
    if (type.type === 'PROTOBUF') {
      const generator = new ProtobufGenerator(type.model)
      this.#generate = (draw) => generator.message(type.message, root, draw)
      this.#encode = encode
    } else if (type.type === 'AVRO') {
      const generator = new AvroGenerator()
      this.unused = unusedHints(type.model.root)
      this.#generate = (draw) => generator.value(type.model.root, root, draw)
      this.#encode = encode
    } else {
      const generator = new JsonGenerator(type.model)
      this.unused = generator.unused()
      this.#generate = (draw) => generator.generate(root, draw)
      this.#encode = (value) => {
        checkNesting(value, 0)
        generator.validate(value)
        return encode(value)
      }
    }
  }

  generate(draw: Draw): { value: Json; encoded: Buffer } {
    this.#draw = draw
    let failure: UnmetConstraint | undefined
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      draw.restart()
      try {
        const value = this.#generate(draw)
        let encoded!: Buffer
        const problem = problemOf(() => (encoded = this.#encode(value)))
        if (problem === undefined) return { value, encoded }
        failure ??= new UnmetConstraint(this.#root, problem)
      } catch (error) {
        if (!(error instanceof UnmetConstraint)) throw error
        failure = error.or(failure)
      }
    }
    throw new GenerationError(this.#describe(failure!))
  }

  problemWith(value: Json): string | undefined {
    return problemOf(() => this.#encode(value))
  }

  /** Gives the key's fields the values of the value's fields with the same names, if valid. */
  sharingFields(key: Json, value: Json): Json {
    if (!(key instanceof Map) || !(value instanceof Map)) return key
    for (const [name, own] of key) {
      if (!value.has(name) || this.#root.fixedNames.includes(name)) continue
      if (this.problemWith(key.set(name, value.get(name)!)) !== undefined) key.set(name, own)
    }
    return key
  }

  #describe({ place: { path }, kind, message }: UnmetConstraint): string {
    const part = this.#part
    const field = `${part === 'key' ? "key's " : ''}field ${quoted(path)}`
    if (kind === 'unknown') return `The ${part} schema has no field ${quoted(path)}. ${message}`
    if (kind === 'fixed') return `Invalid value for the ${field}. ${message}`
    if (path !== '') return `Cannot generate the ${field}. ${message} ${this.#advice(part, path)}`
    return `Cannot generate the ${part}. ${message} ${this.#advice(part, 'FIELD')}`
  }
}

/** A fixed value can make a JSON document deeper than its readers accept. Throws InvalidRecord. */
function checkNesting(value: Json, depth: number): void {
  if (!(value instanceof Map) && !Array.isArray(value)) return
  if (depth === MAX_NESTING)
    throw new InvalidRecord(`The value has more than ${MAX_NESTING} levels of nesting.`)
  for (const inner of value.values()) checkNesting(inner, depth + 1)
}

/** `keyField` is added without a value, so that it is never omitted or null. */
function fixedTree(
  { fixed = new Map(), keys = new Map() }: PartOptions,
  keyField: string | undefined,
  draw: () => Draw,
): FixedField {
  const root: FixedField = { children: new Map() }
  const nodeAt = (path: string) =>
    namesIn(path).reduce(({ children }, name) => {
      if (!children.has(name)) children.set(name, { children: new Map() })
      return children.get(name)!
    }, root)
  const paths = [...fixed.keys(), ...keys.keys()]
  for (const [index, path] of paths.entries()) {
    const inner = paths.find((other, at) => at !== index && `${other}.`.startsWith(`${path}.`))
    if (inner === path) throw new GenerationError(`${quoted(path)} is set twice. Remove one.`)
    if (inner !== undefined)
      throw new GenerationError(`Cannot set both ${quoted(path)} and ${quoted(inner)}. Remove one.`)
    const readings = fixed.has(path) && readingsOf(fixed.get(path)!, false)
    nodeAt(path).readings = () => readings || readingsOf(draw().pick(keys.get(path)!), true)
  }
  if (keyField !== undefined) nodeAt(keyField).isKey = true
  return root
}

/** A key that is a record with one field also stands for the value of that field. */
function readingsOf(text: string, isKey: boolean): Json[] {
  const readings: Json[] = []
  problemOf(() => readings.push(readJson(text)))
  const [json] = readings
  if (isKey && json instanceof Map && json.size === 1) readings.push([...json.values()][0]!)
  return typeof json === 'string' ? readings : [...readings, text]
}

function fieldAt(value: Json, path: string): Json {
  return namesIn(path).reduce<Json>((outer, name) => {
    // An Avro union can wrap a record in an object that names its branch.
    const isWrapped = outer instanceof Map && outer.size === 1 && !outer.has(name)
    const record = isWrapped ? [...outer.values()][0] : outer
    if (record instanceof Map && record.has(name)) return record.get(name)!
    throw new GenerationError(
      `Cannot use ${quoted(path)} as the key: the field is missing, or is inside an array.`,
    )
  }, value)
}
