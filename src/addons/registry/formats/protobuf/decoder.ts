// Decodes Protobuf's binary encoding to its JSON mapping. By default, the output differs from
// Google's printers in two ways that every parser accepts: fields use their declared names, and
// 64-bit integers are numbers. Fields without presence are printed with their default value. Each
// message type is prepared once, on first use, as a list of closures.
import { ByteReader } from '../bytes.ts'
import { type LossListener, RecordCursor } from '../cursor.ts'
import { type Json, JsonNumber, type JsonObject } from '../json.ts'
import { type Integer, wrapInteger } from '../numbers.ts'
import { LOSSLESS, type RecordBuilder, recordOf, type Representation } from '../representation.ts'
import { builtInType, typeNameIn } from './any.ts'
import type { EnumType, LinkedField, MessageType, TypeLookup } from './link.ts'
import { literalOfBytes } from './string-literals.ts'
import { Occurrences } from './occurrences.ts'
import { type UnknownFields, unknownFieldsOf, withUnknownFields } from './unknown-fields.ts'
import { ANY, hasOwnForm, NULL_VALUE, ownForm } from './well-known-json.ts'
import { FieldScanner, GROUP, integerRange, isVarint32, LENGTH, wireTypeOf } from './wire.ts'

export interface ProtobufJsonOptions {
  /** If true, a well-known type whose JSON form changes its value is reported as a loss. */
  readonly checksForms?: boolean
  /** Use JSON names (`firstName`) and print 64-bit integers as strings, as Google's printers do. */
  readonly isStandard?: boolean | undefined
  /** Attach the fields that the schema lacks to each message, so that the encoder writes them. */
  readonly keepsUnknown?: boolean
  /** Rejects a varint that does not fit its 32-bit field. Default: it is truncated. */
  readonly rejectsOverflow?: boolean
}

interface DecoderOptions extends ProtobufJsonOptions {
  /**
   * Follow the conventions of the text format, for descriptors. Only fields that are set are
   * included, well-known types get no special form, a map is a list of entries, and bytes are a
   * string literal. An enum value is an unquoted word, stored in a JsonNumber.
   */
  readonly isLiteral?: boolean
}

/** Reads one value. A message extends to the end of the input's range. */
type Read = (input: ByteReader) => unknown
/**
 * Reads a field from its occurrences. `first` identifies the first occurrence, and is 0 if there is
 * none.
 */
type ReadOccurrences = (input: ByteReader, first: number) => unknown

/** A singular scalar field has `readScalar`, and any other field has `readOccurrences`. */
interface FieldPlan {
  readonly name: string
  /** The index among the declared fields, or -1 for an extension. */
  readonly position: number
  /** A bit for each wire type that the field accepts. */
  readonly wires: number
  /** The index of the field's oneof, or -1. */
  readonly oneof: number
  readonly readScalar: Read | undefined
  readonly readOccurrences: ReadOccurrences | undefined
  /**
   * The field's entry in `values` before a message is scanned: the default of a scalar, or 0 for an
   * empty list of occurrences. It is undefined if the field is omitted when unset.
   */
  readonly initial: unknown
}

interface MessagePlan {
  readonly fullName: string
  readonly fields: readonly FieldPlan[]
  /** The declared fields with small numbers, indexed by number. */
  readonly numbered: readonly (FieldPlan | undefined)[]
  /** All declared fields by number, and the extensions that have occurred. */
  readonly known: Map<number, FieldPlan>
  readonly extensions: ReadonlyMap<number | string, LinkedField> | undefined
  readonly initial: readonly unknown[]
  readonly names: readonly string[]
  readonly builder: RecordBuilder
}

/** What a message has besides its declared fields. */
interface Extras {
  /** The extensions, with their positions after the declared fields. */
  readonly extensions: Map<FieldPlan, number>
  readonly unknown: UnknownFields['fields']
}

export class ProtobufDecoder<Value> {
  readonly #schema: TypeLookup
  readonly #representation: Representation
  readonly #isLiteral: boolean
  readonly #isStandard: boolean
  readonly #keepsUnknown: boolean
  readonly #rejectsOverflow: boolean
  readonly #checksForms: boolean
  readonly #readers = new Map<MessageType, Read>()
  readonly #plans = new Map<MessageType, MessagePlan>()
  readonly #scanner = new FieldScanner()
  readonly #occurrences = new Occurrences()
  /** Decodes well-known types, whose special forms are defined on `Json`. */
  #lossless: ProtobufDecoder<Json> | undefined

  constructor(
    schema: TypeLookup,
    representation: Representation<Value>,
    options: DecoderOptions = {},
  ) {
    const { isStandard = false, isLiteral = false, keepsUnknown = false } = options
    this.#rejectsOverflow = options.rejectsOverflow ?? false
    this.#checksForms = options.checksForms ?? false
    this.#schema = schema
    this.#representation = representation
    this.#isLiteral = isLiteral
    this.#isStandard = isStandard
    this.#keepsUnknown = keepsUnknown
  }

  /** Decodes the bytes from `start` on. Throws InvalidRecord. */
  decode(type: MessageType, bytes: Uint8Array, start = 0, onLoss?: LossListener): Value {
    const input = new ByteReader(bytes, new RecordCursor(type.declaration.name, onLoss), start)
    try {
      return this.#readerOf(type)(input) as Value
    } finally {
      this.#occurrences.reset()
      if (this.#lossless !== undefined) this.#lossless.#occurrences.reset()
    }
  }

  #readerOf(type: MessageType): Read {
    let read = this.#readers.get(type)
    if (read === undefined) this.#readers.set(type, (read = this.#messageReader(type)))
    return read
  }

  #messageReader(type: MessageType): Read {
    const { fullName } = type
    let plan: MessagePlan | undefined
    const read: Read = (input) => this.#message((plan ??= this.#planOf(type)), input)
    if (this.#isLiteral || !hasOwnForm(fullName)) return read
    if (this.#representation !== LOSSLESS) {
      const options = {
        isStandard: this.#isStandard,
        keepsUnknown: this.#keepsUnknown,
        checksForms: this.#checksForms,
      }
      this.#lossless ??= new ProtobufDecoder(this.#schema, LOSSLESS, options)
      const readJson = this.#lossless.#readerOf(type)
      return (input) => this.#representation.json(readJson(input) as Json)
    }
    if (fullName === ANY) return (input) => this.#any(read(input) as JsonObject, input.cursor)
    return (input) =>
      ownForm(fullName, read(input) as JsonObject, this.#checksForms ? input.cursor : undefined)
  }

  #message(plan: MessagePlan, input: ByteReader): unknown {
    const values = plan.initial.slice()
    const extras = this.#readFields(plan, input, values)
    if (extras === undefined) return recordOf(plan.builder, values)
    const names = Array.from(extras.extensions.keys(), ({ name }) => name)
    const message = this.#representation.object([...plan.names, ...names], values) as object
    if (extras.unknown.length === 0) return message
    return withUnknownFields(message, { owner: plan.fullName, fields: extras.unknown })
  }

  /** Reads a message's fields into `values`, which starts as a copy of `plan.initial`. */
  #readFields(plan: MessagePlan, input: ByteReader, values: unknown[]): Extras | undefined {
    const { fields } = plan
    const { top } = this.#occurrences
    const extras = this.#scan(plan, input, values)
    input.cursor.count(fields.length)
    for (let i = 0; i < fields.length; i++) decodeOccurrences(fields[i]!, input, values, i)
    if (extras !== undefined)
      for (const [field, position] of extras.extensions)
        decodeOccurrences(field, input, values, position)
    this.#occurrences.top = top
    return extras
  }

  /**
   * Stores the value of each singular scalar field in `values`, and the first occurrence of each
   * other field. Within a oneof, only the last field is kept.
   */
  #scan(plan: MessagePlan, input: ByteReader, values: unknown[]): Extras | undefined {
    const scanner = this.#scanner
    let extras: Extras | undefined
    let chosen: number[] | undefined
    while (input.at < input.end) {
      const start = input.at
      scanner.readTag(input)
      const { number } = scanner
      const field = plan.numbered[number] ?? this.#otherField(plan, number)
      if (field === undefined || (field.wires & (1 << scanner.wire)) === 0) {
        scanner.skipContent(input)
        if (field !== undefined) {
          input.cursor.fail(
            `has a wire type for the field ${field.name} that does not match the schema`,
          )
        }
        if (this.#keepsUnknown) {
          input.cursor.count()
          extras ??= { extensions: new Map(), unknown: [] }
          extras.unknown.push({ number, bytes: Buffer.from(input.bytes.subarray(start, input.at)) })
        } else input.cursor.reportLoss("has a field that the record's schema lacks")
        continue
      }
      let { position } = field
      if (position === -1) {
        extras ??= { extensions: new Map(), unknown: [] }
        const { extensions } = extras
        position = extensions.get(field) ?? values.push(undefined) - 1
        extensions.set(field, position)
      } else if (field.oneof !== -1) {
        const before = (chosen ??= [])[field.oneof] ?? position
        if (before !== position) values[before] = plan.initial[before]
        chosen[field.oneof] = position
      }
      if (field.readScalar !== undefined) {
        values[position] = field.readScalar(input)
        if (scanner.wire !== LENGTH) input.cursor.count()
      } else {
        scanner.skipContent(input)
        const first = (values[position] ?? 0) as number
        values[position] = this.#occurrences.add(first, scanner.start, scanner.end)
      }
    }
    return extras
  }

  #planOf(type: MessageType): MessagePlan {
    if (this.#plans.has(type)) return this.#plans.get(type)!
    const declared = [...type.fields.values()]
    // Map entries and well-known types are converted afterwards, by their declared names.
    const hasJsonNames = this.#isStandard && !type.isMapEntry && !hasOwnForm(type.fullName)
    // Two fields of a proto2 message can have the same JSON name.
    const names = declared.map((field) =>
      hasJsonNames && type.names.get(field.jsonName) === field ? field.jsonName : field.name,
    )
    const oneofs = new Map<unknown, number>()
    const fields = declared.map((field, position) => {
      const { oneof } = field.declaration
      if (oneof !== undefined && !oneofs.has(oneof)) oneofs.set(oneof, oneofs.size)
      const place = { position, oneof: oneofs.get(oneof) ?? -1 }
      return this.#fieldPlan(field, place, type.isMapEntry)
    })
    const known = new Map(declared.map(({ number }, i) => [number, fields[i]!]))
    const plan: MessagePlan = {
      fullName: type.fullName,
      fields,
      numbered: Array.from({ length: 2 * fields.length + 16 }, (_, number) => known.get(number)),
      known,
      extensions: this.#schema.extensions.get(type.fullName),
      initial: fields.map(({ initial }) => initial),
      names,
      builder: this.#representation.record(names),
    }
    this.#plans.set(type, plan)
    return plan
  }

  #otherField({ known, extensions }: MessagePlan, number: number): FieldPlan | undefined {
    const extension = known.has(number) ? undefined : extensions?.get(number)
    if (extension !== undefined)
      known.set(number, this.#fieldPlan(extension, { position: -1, oneof: -1 }, false))
    return known.get(number)
  }

  #fieldPlan(
    field: LinkedField,
    { position, oneof }: Pick<FieldPlan, 'position' | 'oneof'>,
    isInMapEntry: boolean,
  ): FieldPlan {
    const { name, type, isRepeated } = field
    let wires = (1 << wireTypeOf(field)) | (isRepeated ? 1 << LENGTH : 0)
    let readScalar: Read | undefined
    let readOccurrences: ReadOccurrences | undefined
    if (typeof type !== 'string' && type.kind === 'message') {
      // Accept a message as length-prefixed or as a group, because earlier releases wrote the wrong
      // encoding for some schemas that use editions.
      wires = (1 << LENGTH) | (1 << GROUP)
      readOccurrences = isRepeated
        ? this.#messages(type)
        : this.#mergingReader(this.#readerOf(type))
    } else if (type === 'string' || type === 'bytes') {
      const read = type === 'string' ? readString : this.#isLiteral ? readLiteral : readBase64
      if (isRepeated) readOccurrences = this.#texts(read)
      else if (type === 'string') readScalar = (input) => input.text(input.size())
      else readScalar = (input) => read(input, input.size())
    } else if (isRepeated) readOccurrences = this.#numbers(this.#numberReader(type))
    else readScalar = this.#numberReader(type)
    let initial: unknown
    if (!this.#isLiteral && (!field.hasPresence || isInMapEntry)) {
      // Decoding bytes that are all 0 gives the default value of any scalar type.
      initial = readScalar ? readScalar(new ByteReader(ZEROS, new RecordCursor(name))) : 0
    }
    return { name, position, wires, oneof, readScalar, readOccurrences, initial }
  }

  /**
   * Multiple occurrences of a singular message field are merged, which is the same as parsing their
   * concatenation.
   */
  #mergingReader(read: Read): ReadOccurrences {
    const occurrences = this.#occurrences
    return (input, first) => {
      if (first !== 0 && occurrences.next(first) === 0) return read(occurrences.seek(input, first))
      const parts: Buffer[] = []
      for (let each = first; each !== 0; each = occurrences.next(each))
        parts.push(occurrences.seek(input, each).take(input.left))
      return read(new ByteReader(Buffer.concat(parts), input.cursor))
    }
  }

  #messages(type: MessageType): ReadOccurrences {
    if (!type.isMapEntry || this.#isLiteral) return this.#items(this.#readerOf(type))
    const numbers = [...type.fields.keys()]
    const key = numbers.indexOf(1)
    const value = numbers.indexOf(2)
    const occurrences = this.#occurrences
    let plan: MessagePlan | undefined
    return (input, first) => {
      plan ??= this.#planOf(type)
      const keys: string[] = []
      const values: unknown[] = []
      for (let occurrence = first; occurrence !== 0; occurrence = occurrences.next(occurrence)) {
        const entry = plan.initial.slice()
        input.cursor.enter(keys.length)
        this.#readFields(plan, occurrences.seek(input, occurrence), entry)
        input.cursor.leave()
        keys.push(keyText(entry[key]))
        values.push(entry[value])
      }
      return this.#representation.object(keys, values)
    }
  }

  #items(read: Read): ReadOccurrences {
    const occurrences = this.#occurrences
    return (input, first) => {
      const items: unknown[] = []
      for (let occurrence = first; occurrence !== 0; occurrence = occurrences.next(occurrence)) {
        input.cursor.enter(items.length)
        items.push(read(occurrences.seek(input, occurrence)))
        input.cursor.leave()
      }
      return items
    }
  }

  #texts(read: (input: ByteReader, length: number) => string): ReadOccurrences {
    const occurrences = this.#occurrences
    return (input, first) => {
      const texts: string[] = []
      for (let each = first; each !== 0; each = occurrences.next(each))
        texts.push(read(occurrences.seek(input, each), input.left))
      return texts
    }
  }

  /** An occurrence is either one number or a packed list. */
  #numbers(read: Read): ReadOccurrences {
    const occurrences = this.#occurrences
    return (input, first) => {
      const values: unknown[] = []
      for (let occurrence = first; occurrence !== 0; occurrence = occurrences.next(occurrence)) {
        occurrences.seek(input, occurrence)
        for (; input.left > 0; input.cursor.count()) values.push(read(input))
      }
      return values
    }
  }

  #numberReader(type: string | EnumType): Read {
    if (this.#rejectsOverflow && isVarint32(type))
      return exactVarintReader(type, this.#representation)
    const read = numberReader(type, this.#representation, this.#isStandard)
    if (!this.#isLiteral) return read
    return (input) => {
      const value = read(input)
      return typeof value === 'string' ? new JsonNumber(value) : value
    }
  }

  /**
   * Converts an Any to JSON, with the fields of its content if the type is known and with base64
   * otherwise.
   */
  #any(plain: JsonObject, cursor: RecordCursor): Json {
    const url = plain.get('type_url')
    const value = plain.get('value')
    if (typeof url !== 'string' || typeof value !== 'string') return plain
    if (url === '' && value === '') return new Map()
    const own = this.#schema.find(typeNameIn(url))
    const type = own ?? builtInType(typeNameIn(url))
    let members: JsonObject = new Map([['value', value]])
    if (type?.kind === 'message') {
      const error = cursor.attempt(() => {
        cursor.enter('value')
        const input = new ByteReader(Buffer.from(value, 'base64'), cursor)
        const content = this.#readerOf(type)(input) as Json
        cursor.leave()
        members = hasOwnForm(type.fullName)
          ? new Map([['value', content]])
          : (content as JsonObject)
      })
      // Invalid content of a type that the schema neither defines nor imports does not make the
      // record unreadable.
      if (error !== undefined && own !== undefined) throw error
    }
    return withUnknownFields(new Map([['@type', url], ...members]), unknownFieldsOf(members))
  }
}

const ZEROS = new Uint8Array(8)

const readString = (input: ByteReader, length: number) => input.text(length)
const readBase64 = (input: ByteReader, length: number) => input.take(length).toString('base64')
const readLiteral = (input: ByteReader, length: number) => literalOfBytes(input.take(length))

/**
 * Replaces the occurrences that `#scan` stored for a field with the decoded value. Singular scalar
 * fields are already decoded.
 */
function decodeOccurrences(
  field: FieldPlan,
  input: ByteReader,
  values: unknown[],
  position: number,
): void {
  const stored = values[position]
  if (stored === undefined) return
  if (field.readOccurrences === undefined) return input.cursor.countChild()
  input.cursor.enter(field.name)
  values[position] = field.readOccurrences(input, stored as number)
  input.cursor.leave()
}

function keyText(key: unknown): string {
  if (typeof key === 'string') return key
  if (key instanceof JsonNumber) return key.text
  return String(typeof key === 'number' || typeof key === 'bigint' ? key : key === true)
}

function exactVarintReader(type: string, representation: Representation): Read {
  const { isSigned } = integerRange(type)
  return (input) => {
    const value = type === 'sint32' ? input.zigzag() : input.varint(true)
    if (wrapInteger(value, 32, isSigned) !== value)
      input.cursor.fail(`has the integer ${value}, which is out of range for ${type}`)
    return representation.integer(value)
  }
}

function numberReader(
  type: string | EnumType,
  representation: Representation,
  isStandard: boolean,
): Read {
  if (typeof type !== 'string') {
    const isNull = type.fullName === NULL_VALUE
    return (input) => {
      const number = input.varint32()
      return isNull ? null : (type.names.get(number) ?? representation.integer(number))
    }
  }
  if (type === 'bool') return (input) => input.varint() !== 0
  if (type === 'float') return (input) => representation.float(input.float(4), 4)
  if (type === 'double') return (input) => representation.float(input.float(8), 8)
  const { bits, isSigned } = integerRange(type)
  const isQuoted = isStandard && bits === 64
  const build = (value: Integer) => (isQuoted ? String(value) : representation.integer(value))
  if (type.includes('fixed')) return (input) => build(input.fixed(bits === 32 ? 4 : 8, isSigned))
  if (type.startsWith('sint')) return (input) => build(wrapInteger(input.zigzag(), bits, true))
  if (bits === 64) return (input) => build(input.varint(isSigned))
  return (input) => build(isSigned ? input.varint32() : input.varint32() >>> 0)
}
