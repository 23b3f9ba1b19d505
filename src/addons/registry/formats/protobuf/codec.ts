// Converts between Protobuf's binary encoding and its JSON mapping. By default, the output differs
// from Google's printers in two ways that every parser accepts: fields use their declared names,
// and 64-bit integers are numbers. Fields without presence are printed with their default value.
import { ByteReader, ByteWriter, floatJson, floatOf, fromBase64 } from '../bytes.ts'
import { integerJson, scaledInteger, RecordCursor } from '../bytes.ts'
import { type Json, JsonNumber, type JsonObject } from '../json.ts'
import { quoted } from '../errors.ts'
import { builtInType, serializedIn, typeNameIn } from './any.ts'
import type { EnumType, LinkedField, MessageType, ProtoSchema } from './link.ts'
import { mapEntryOf } from './link.ts'
import { literalOfBytes } from './string-literals.ts'
import { hasOwnForm, ownForm, plainForm } from './well-known-json.ts'
import { FIXED32, FIXED64, GROUP, GROUP_END, LENGTH, readField, VARINT } from './wire.ts'

/**
 * Looks up extensions and the types inside an Any, which the codec needs in addition to the message
 * type.
 */
export type TypeLookup = Pick<ProtoSchema, 'extensions' | 'find'>

export interface ProtobufJsonOptions {
  /** Use JSON names (`firstName`) and print 64-bit integers as strings, as Google's printers do. */
  readonly isStandard?: boolean | undefined
}

/** Decodes a message to JSON, omitting unknown fields. Throws InvalidRecord. */
export function decodeProtobuf(
  schema: TypeLookup,
  type: MessageType,
  bytes: Uint8Array,
  { isStandard = false }: ProtobufJsonOptions = {},
): Json {
  return new Decoder(
    schema,
    new RecordCursor(type.declaration.name),
    isStandard ? 'standard' : 'declared',
  ).message(type, bytes)
}

/**
 * Decodes a message for descriptors, following the conventions of the text format. Only fields that
 * are set are included, well-known types get no special form, a map is a list of entries, and bytes
 * are a string literal. An enum value is an unquoted word, stored in a JsonNumber.
 */
export function decodeLiterally(
  schema: TypeLookup,
  type: MessageType,
  bytes: Uint8Array,
): JsonObject {
  return new Decoder(schema, new RecordCursor(type.declaration.name), 'literal').message(
    type,
    bytes,
  ) as JsonObject
}

/** Encodes JSON as a message. Throws InvalidRecord if it does not match the type. */
export function encodeProtobuf(
  schema: TypeLookup,
  type: MessageType,
  json: Json,
  cursor = new RecordCursor(type.declaration.name),
): Buffer {
  return new Encoder(schema, cursor).message(type, json)
}

const ANY = 'google.protobuf.Any'
const NULL_VALUE = 'google.protobuf.NullValue'

class Decoder {
  readonly #schema: TypeLookup
  readonly #cursor: RecordCursor
  readonly #isLiteral: boolean
  readonly #isStandard: boolean

  constructor(schema: TypeLookup, cursor: RecordCursor, form: 'declared' | 'standard' | 'literal') {
    this.#schema = schema
    this.#cursor = cursor
    this.#isLiteral = form === 'literal'
    this.#isStandard = form === 'standard'
  }

  message(type: MessageType, bytes: Uint8Array): Json {
    const found = this.#scan(type, new ByteReader(bytes, this.#cursor))
    const json: JsonObject = new Map()
    // Map entries and well-known types are converted afterwards, by their declared names.
    const hasJsonNames = this.#isStandard && !type.isMapEntry && !hasOwnForm(type.fullName)
    this.#cursor.count(type.fields.size)
    for (const field of new Set([...type.fields.values(), ...found.keys()])) {
      const parts = found.get(field)
      if (parts === undefined && (this.#isLiteral || (field.hasPresence && !type.isMapEntry)))
        continue
      this.#cursor.enter(field.name)
      // Two fields of a proto2 message can have the same JSON name.
      const isJsonName = hasJsonNames && type.names.get(field.jsonName) === field
      json.set(isJsonName ? field.jsonName : field.name, this.#field(field, parts ?? []))
      this.#cursor.leave()
    }
    if (this.#isLiteral) return json
    return type.fullName === ANY ? this.#any(json) : ownForm(type.fullName, json)
  }

  /**
   * Collects the bytes of each occurrence of each known field. Within a oneof, only the last field
   * is kept.
   */
  #scan(type: MessageType, reader: ByteReader): Map<LinkedField, Buffer[]> {
    const found = new Map<LinkedField, Buffer[]>()
    const chosen = new Map<unknown, LinkedField>()
    const extensions = this.#schema.extensions.get(type.fullName)
    while (reader.left > 0) {
      const { number, wire, bytes } = readField(reader, this.#cursor)
      const field = type.fields.get(number) ?? extensions?.get(number)
      if (field === undefined) continue
      if (!isReadable(field, wire)) {
        this.#cursor.fail(
          `has a wire type for the field ${field.name} that does not match the schema`,
        )
      }
      const { oneof } = field.declaration
      if (oneof !== undefined) {
        const before = chosen.get(oneof)
        if (before !== undefined && before !== field) found.delete(before)
        chosen.set(oneof, field)
      }
      if (found.get(field)?.push(bytes) === undefined) found.set(field, [bytes])
    }
    return found
  }

  #field(field: LinkedField, parts: readonly Buffer[]): Json {
    const { type } = field
    if (typeof type !== 'string' && type.kind === 'message') {
      // Multiple occurrences of a singular message field are merged, which is the same as parsing
      // their concatenation.
      if (!field.isRepeated)
        return this.message(type, parts.length === 1 ? parts[0]! : Buffer.concat(parts))
      const items = parts.map((bytes, index) => {
        this.#cursor.enter(index)
        const item = this.message(type, bytes)
        this.#cursor.leave()
        return item
      })
      if (!type.isMapEntry || this.#isLiteral) return items
      return new Map(items.map((entry) => pairOf(type, entry as JsonObject)))
    }
    if (type === 'string' || type === 'bytes') {
      const texts = parts.map((bytes) => {
        if (type === 'string') return bytes.toString()
        return this.#isLiteral ? literalOfBytes(bytes) : bytes.toString('base64')
      })
      return field.isRepeated ? texts : (texts.at(-1) ?? '')
    }
    const values: Json[] = []
    for (const bytes of parts) {
      for (
        const reader = new ByteReader(bytes, this.#cursor);
        reader.left > 0;
        this.#cursor.count()
      ) {
        values.push(this.#number(type, reader))
      }
    }
    if (field.isRepeated) return values
    return values.length > 0
      ? values.at(-1)!
      : this.#number(type, new ByteReader(ZEROS, this.#cursor))
  }

  #number(type: string | EnumType, reader: ByteReader): Json {
    const value = readNumber(type, reader)
    if (this.#isLiteral && typeof value === 'string') return new JsonNumber(value)
    const isQuoted = this.#isStandard && typeof type === 'string' && type.endsWith('64')
    return isQuoted && value instanceof JsonNumber ? value.text : value
  }

  /**
   * Converts an Any to JSON, with the fields of its content if the type is known and with base64
   * otherwise.
   */
  #any(plain: JsonObject): Json {
    const [url, value] = [plain.get('type_url'), plain.get('value')]
    if (typeof url !== 'string' || typeof value !== 'string') return plain
    if (url === '' && value === '') return new Map()
    const own = this.#schema.find(typeNameIn(url))
    const type = own ?? builtInType(typeNameIn(url))
    let members: JsonObject = new Map([['value', value]])
    if (type?.kind === 'message') {
      const error = this.#cursor.attempt(() => {
        this.#cursor.enter('value')
        const content = this.message(type, Buffer.from(value, 'base64'))
        this.#cursor.leave()
        members = hasOwnForm(type.fullName)
          ? new Map([['value', content]])
          : (content as JsonObject)
      })
      // Invalid content of a type that the schema neither defines nor imports does not make the
      // record unreadable.
      if (error !== undefined && own !== undefined) throw error
    }
    return new Map([['@type', url], ...members])
  }
}

const ZEROS = new Uint8Array(8)

function pairOf(type: MessageType, entry: JsonObject): [string, Json] {
  const [key, value] = [1, 2].map((number) => entry.get(type.fields.get(number)!.name) ?? null)
  if (key instanceof JsonNumber) return [key.text, value!]
  return [typeof key === 'string' ? key : String(key === true), value!]
}

function readNumber(type: string | EnumType, reader: ByteReader): Json {
  if (typeof type !== 'string') {
    const number = Number(BigInt.asIntN(32, reader.varint()))
    return type.fullName === NULL_VALUE ? null : (type.names.get(number) ?? integerJson(number))
  }
  if (type === 'bool') return reader.varint() !== 0n
  if (type === 'float') return floatJson(reader.take(4).readFloatLE(), 4)
  if (type === 'double') return floatJson(reader.take(8).readDoubleLE(), 8)
  if (type.endsWith('fixed32'))
    return integerJson(narrowed(type, BigInt(reader.take(4).readUInt32LE())))
  if (type.endsWith('fixed64')) return integerJson(narrowed(type, reader.take(8).readBigUInt64LE()))
  return integerJson(narrowed(type, type.startsWith('sint') ? reader.zigzag() : reader.varint()))
}

function narrowed(type: string, value: bigint): bigint {
  const bits = type.endsWith('32') ? 32 : 64
  return type[0] === 'u' || type[0] === 'f'
    ? BigInt.asUintN(bits, value)
    : BigInt.asIntN(bits, value)
}

function isReadable(field: LinkedField, wire: number): boolean {
  const { type, isRepeated } = field
  // Accept a message as length-prefixed or as a group, because earlier releases wrote the wrong
  // encoding for some schemas that use editions.
  if (typeof type !== 'string' && type.kind === 'message') return wire === LENGTH || wire === GROUP
  return wire === wireTypeOf(field) || (wire === LENGTH && isRepeated)
}

function wireTypeOf({ type, isGroup }: LinkedField): number {
  if (typeof type !== 'string') return type.kind === 'enum' ? VARINT : isGroup ? GROUP : LENGTH
  if (type === 'string' || type === 'bytes') return LENGTH
  if (type === 'float' || type.endsWith('fixed32')) return FIXED32
  return type === 'double' || type.endsWith('fixed64') ? FIXED64 : VARINT
}

class Encoder {
  readonly #schema: TypeLookup
  readonly #cursor: RecordCursor

  constructor(schema: TypeLookup, cursor: RecordCursor) {
    this.#schema = schema
    this.#cursor = cursor
  }

  message(type: MessageType, given: Json): Buffer {
    const json =
      type.fullName === ANY ? this.#any(given) : plainForm(type.fullName, given, this.#cursor)
    if (!(json instanceof Map)) this.#cursor.expected('an object', json)
    const values = this.#valuesOf(type, json)
    const writer = new ByteWriter()
    for (const field of [...values.keys()].sort((a, b) => a.number - b.number)) {
      this.#cursor.enter(field.name)
      this.#field(field, values.get(field)!, writer, field.hasPresence || type.isMapEntry)
      this.#cursor.leave()
    }
    return writer.finish()
  }

  #valuesOf(type: MessageType, json: JsonObject): Map<LinkedField, Json> {
    const values = new Map<LinkedField, Json>()
    const taken = new Map<unknown, string>()
    for (const [name, value] of json) {
      const field = type.names.get(name) ?? this.#schema.extensions.get(type.fullName)?.get(name)
      if (field === undefined) this.#cursor.fail(`has no field ${quoted(name)}`)
      if (value === null && !holdsNull(field)) continue
      const place = field.declaration.oneof ?? field
      if (taken.has(place))
        this.#cursor.fail(`can set only one of the fields ${taken.get(place)} and ${name}`)
      taken.set(place, name)
      values.set(field, value)
    }
    this.#cursor.count(type.fields.size)
    for (const field of type.fields.values()) {
      if (!field.isRequired || values.has(field)) continue
      this.#cursor.fail(`lacks the required field ${field.name}`)
    }
    return values
  }

  #field(field: LinkedField, json: Json, writer: ByteWriter, keepsDefault: boolean): void {
    if (!field.isRepeated) {
      const bytes = this.#value(field, json)
      const isDefault =
        wireTypeOf(field) === LENGTH ? bytes.length === 0 : bytes.every((byte) => byte === 0)
      if (keepsDefault || !isDefault) put(writer, field.number, wireTypeOf(field), bytes)
      return
    }
    const entry = mapEntryOf(field)
    const items = entry === undefined ? json : this.#entries(entry, json)
    if (!Array.isArray(items)) this.#cursor.expected('an array', json)
    const parts = items.map((item, index) => {
      this.#cursor.enter(index)
      const bytes = this.#value(field, item)
      this.#cursor.leave()
      return bytes
    })
    if (field.isPacked && parts.length > 0) put(writer, field.number, LENGTH, Buffer.concat(parts))
    else for (const bytes of parts) put(writer, field.number, wireTypeOf(field), bytes)
  }

  #entries(entry: MessageType, json: Json): Json[] {
    // Options in a .proto file write a map as a list of entries.
    if (Array.isArray(json)) return json
    if (!(json instanceof Map)) this.#cursor.expected('an object', json)
    const [key, value] = [entry.fields.get(1)!, entry.fields.get(2)!]
    return [...json].map(([name, each]) => {
      const isTruth = key.type === 'bool' && (name === 'true' || name === 'false')
      return new Map<string, Json>()
        .set(key.name, isTruth ? name === 'true' : name)
        .set(value.name, each)
    })
  }

  #value({ type }: LinkedField, json: Json): Buffer {
    const cursor: RecordCursor = this.#cursor
    if (typeof type !== 'string' && type.kind === 'message') return this.message(type, json)
    if (type === 'string')
      return typeof json === 'string' ? Buffer.from(json) : cursor.expected('a string', json)
    if (type === 'bytes') return fromBase64(json) ?? cursor.expected('bytes in base64', json)
    const writer = new ByteWriter()
    if (typeof type !== 'string') {
      const named = typeof json === 'string' ? type.numbers.get(json) : undefined
      const number =
        json === null && type.fullName === NULL_VALUE ? 0 : (named ?? integerIn('int32', json))
      writer.varint(number ?? cursor.expected(`a value of the enum ${type.fullName}`, json))
    } else if (type === 'bool') {
      writer.varint(
        typeof json === 'boolean' ? Number(json) : cursor.expected('true or false', json),
      )
    } else if (type === 'float' || type === 'double') {
      const size = type === 'float' ? 4 : 8
      writer.float(floatOf(json, size) ?? cursor.expected(`a ${type}`, json), size)
    } else {
      const value = integerIn(type, json) ?? cursor.expected(`an integer (${type})`, json)
      if (type.includes('fixed')) writer.fixed(value, type.endsWith('32') ? 4 : 8)
      else if (type.startsWith('sint')) writer.zigzag(value)
      else writer.varint(value)
    }
    return writer.finish()
  }

  #any(json: Json): Json {
    const url = json instanceof Map ? json.get('@type') : undefined
    if (!(json instanceof Map) || typeof url !== 'string') return json
    const members = new Map([...json].filter(([name]) => name !== '@type'))
    const bytes = this.#anyContent(typeNameIn(url), members)
    return new Map<string, Json>().set('type_url', url).set('value', bytes.toString('base64'))
  }

  /** The content of a type that the schema does not have may also be given already serialized. */
  #anyContent(name: string, members: JsonObject): Buffer {
    const own = this.#schema.find(name)
    const type = own ?? builtInType(name)
    let bytes = own?.kind === 'message' ? undefined : serializedIn(members)
    if (type?.kind !== 'message') {
      const advice =
        'Import the .proto file that defines this type, or put the serialized message in ' +
        'the "value" field as base64'
      return (
        bytes ??
        this.#cursor.fail(
          `has the type ${quoted(name)}, which the schema does not define or import. ${advice}`,
        )
      )
    }
    const error = this.#cursor.attempt(() => {
      this.#cursor.enter('value')
      bytes = this.message(
        type,
        hasOwnForm(type.fullName) ? (members.get('value') ?? null) : members,
      )
      this.#cursor.leave()
    })
    if (bytes === undefined) throw error!
    return bytes
  }
}

function holdsNull({ type, isRepeated }: LinkedField): boolean {
  return (
    !isRepeated &&
    typeof type !== 'string' &&
    [NULL_VALUE, 'google.protobuf.Value'].includes(type.fullName)
  )
}

function integerIn(type: string, json: Json): bigint | undefined {
  const value = scaledInteger(json)
  return value !== undefined && narrowed(type, value) === value ? value : undefined
}

function put(writer: ByteWriter, number: number, wire: number, bytes: Buffer): void {
  writer.varint(number * 8 + wire)
  if (wire === LENGTH) writer.varint(bytes.length)
  writer.put(bytes)
  if (wire === GROUP) writer.varint(number * 8 + GROUP_END)
}
