// Converts between a .proto file and its FileDescriptorProto. The Python, Go and JavaScript
// serializers send and request schemas in this form, and protoc uses it in descriptor files.
import { RecordCursor } from '../cursor.ts'
import { floatOf, integerJson } from '../numbers.ts'
import { LOSSLESS } from '../representation.ts'
import { type Json, JsonNumber, type JsonObject } from '../json.ts'
import { InvalidRecord, InvalidSchema, quoted } from '../errors.ts'
import { ProtobufDecoder } from './decoder.ts'
import { ProtobufEncoder } from './encoder.ts'
import { fileOfDescriptor } from './descriptor-reader.ts'
import {
  type LinkedField,
  mapEntryOf,
  messagesIn,
  type MessageType,
  ProtoSchema,
  type TypeLookup,
} from './link.ts'
import { bytesOfLiteral, escapeLiteral, literalOfBytes } from './string-literals.ts'
import type { Container, Enum, Field, Message, Option, OptionValue, ProtoFile } from './syntax.ts'
import { integerOf, optionText, type Range, type Reserved, type Service } from './syntax.ts'
import { mergeValues, nestedValue } from './text.ts'
import { wellKnownFile } from './well-known.ts'

/**
 * Parses a descriptor. If the schema defines or imports custom options, the descriptor is read a
 * second time to decode them.
 */
export function schemaOfDescriptor(
  bytes: Uint8Array,
  references: ReadonlyMap<string, ProtoFile>,
): ProtoSchema {
  const schema = new ProtoSchema(readDescriptor(bytes), references)
  const hasOptions = [...schema.extensions.keys()].some((name) =>
    name.startsWith('google.protobuf.'),
  )
  return hasOptions ? new ProtoSchema(readDescriptor(bytes, schema), references) : schema
}

export function readDescriptor(bytes: Uint8Array, lookup: TypeLookup = descriptors()): ProtoFile {
  return fileOfDescriptor(decode(lookup, 'FileDescriptorProto', bytes))
}

/** The files of a FileDescriptorSet, by their paths. */
export function readDescriptorSet(bytes: Uint8Array): Map<string, ProtoFile> {
  const files = (decode(descriptors(), 'FileDescriptorSet', bytes).get('file') ??
    []) as JsonObject[]
  return new Map(
    files.map((file, i) => [(file.get('name') ?? `${i}`) as string, fileOfDescriptor(file)]),
  )
}

/**
 * Serializes a schema as a FileDescriptorProto. As in Confluent's registry, undeclared options are
 * omitted.
 */
export function descriptorOf(schema: ProtoSchema): Buffer {
  const encoder = new ProtobufEncoder(schema)
  return encoder.encode(descriptorType('FileDescriptorProto'), new Writer(schema, encoder).file())
}

let descriptorSchema: ProtoSchema | undefined

function descriptors(): ProtoSchema {
  return (descriptorSchema ??= new ProtoSchema(
    wellKnownFile('google/protobuf/descriptor.proto')!,
    new Map(),
  ))
}

function descriptorType(name: string): MessageType {
  return descriptors().find(`google.protobuf.${name}`) as MessageType
}

function decode(lookup: TypeLookup, name: string, bytes: Uint8Array): JsonObject {
  try {
    const decoder = new ProtobufDecoder(lookup, LOSSLESS, { isLiteral: true })
    return decoder.decode(descriptorType(name), bytes) as JsonObject
  } catch (error) {
    if (!(error instanceof InvalidRecord)) throw error
    throw new InvalidSchema(`The bytes are not a Protobuf descriptor: ${quoted(error.message)}`)
  }
}

/**
 * The maximum number of messages, fields, enum values, ranges, options and similar elements in a
 * descriptor. A map counts as five. Writing a descriptor of this size takes about half a second.
 */
const MAX_DESCRIPTOR_ELEMENTS = 60_000

class Writer {
  readonly #schema: ProtoSchema
  readonly #encoder: ProtobufEncoder
  /** Shared by all options, so that MAX_RECORD_VALUES limits their total. */
  readonly #optionsCursor = new RecordCursor('options')
  #parts = 0

  constructor(schema: ProtoSchema, encoder: ProtobufEncoder) {
    this.#schema = schema
    this.#encoder = encoder
  }

  file(): JsonObject {
    const { file } = this.#schema
    const edition = `EDITION_${file.edition}`
    const isKnown = /^EDITION_202[34]$/.test(edition)
    const imports = file.imports.filter(({ modifier }) => modifier !== 'option')
    return this.#part({
      // Confluent's registry uses this file name. Clients replace it.
      name: 'default',
      package: file.package === '' ? undefined : file.package,
      dependency: imports.map(({ path }) => path),
      public_dependency: imports.flatMap(({ modifier }, i) =>
        modifier === 'public' ? integerJson(i) : [],
      ),
      option_dependency: file.imports.flatMap(({ modifier, path }) =>
        modifier === 'option' ? path : [],
      ),
      message_type: messagesIn(file).map((message) => this.#message(message, message)),
      enum_type: file.enums.map((type) => this.#enum(type, file)),
      service: file.services.map((service) => this.#service(service)),
      extension: this.#extensions(file),
      options: this.#options('File', file.options, file),
      syntax: file.edition === undefined ? file.syntax : 'editions',
      edition: isKnown ? edition : undefined,
    })
  }

  /** `scope` is the message itself, except for a map entry, which has no scope of its own. */
  #message(message: Message, scope: Container): JsonObject {
    const isProto3 = this.#schema.file.syntax === 'proto3'
    const oneofs = [...new Set(message.fields.flatMap(({ oneof }) => oneof ?? []))]
    const indexes = new Map(oneofs.map((oneof, index) => [oneof, index]))
    const fields = message.fields.map((field) => {
      const json = this.#field(field, scope)
      if (field.oneof !== undefined) json.set('oneof_index', integerJson(indexes.get(field.oneof)!))
      else if (isProto3 && field.label === 'optional') {
        const index = oneofs.push({ name: `_${field.name}`, options: [] }) - 1
        json.set('oneof_index', integerJson(index)).set('proto3_optional', true)
      }
      return json
    })
    const maps = message.fields.filter(({ mapKey }) => mapKey !== undefined)
    return this.#part({
      name: message.name,
      visibility: visibilityOf(message),
      field: fields,
      nested_type: [
        ...messagesIn(message).map((nested) => this.#message(nested, nested)),
        ...maps.map((map) =>
          this.#message(mapEntryOf(this.#schema.fieldOf(map))!.declaration, scope),
        ),
      ],
      enum_type: message.enums.map((type) => this.#enum(type, scope)),
      extension_range: message.extensions.flatMap(({ ranges }) =>
        ranges.map((range) => this.#range(range, 1)),
      ),
      extension: this.#extensions(message),
      options: this.#options('Message', message.options, scope),
      oneof_decl: oneofs.map(({ name, options }) =>
        this.#part({ name, options: this.#options('Oneof', options, scope) }),
      ),
      ...this.#reserved(message.reserved, 1),
    })
  }

  #field(field: Field, scope: Container): JsonObject {
    const { type, isRepeated } = this.#schema.fieldOf(field)
    const kind = typeof type === 'string' ? type : field.group === undefined ? type.kind : 'group'
    const given = optionText(field.options, 'default')
    const jsonName = optionText(field.options, 'json_name')
    return this.#part({
      name: field.name,
      number: field.number,
      label: `LABEL_${(isRepeated ? 'repeated' : (field.label ?? 'optional')).toUpperCase()}`,
      type: `TYPE_${kind.toUpperCase()}`,
      type_name: typeof type === 'string' ? undefined : `.${type.fullName}`,
      default_value: given && defaultValueOf(kind, given),
      options: this.#options('Field', field.options, scope),
      json_name: jsonName && bytesOfLiteral(jsonName).toString(),
    })
  }

  #extensions(container: Container): Json[] {
    return container.extends.flatMap(({ type, fields }) => {
      const extendee = `.${this.#schema.resolve(type, container).fullName}`
      return fields.map((field) => this.#field(field, container).set('extendee', extendee))
    })
  }

  #enum(type: Enum, scope: Container): JsonObject {
    return this.#part({
      name: type.name,
      visibility: visibilityOf(type),
      value: type.values.map(({ name, number, options }) => {
        return this.#part({ name, number, options: this.#options('EnumValue', options, scope) })
      }),
      options: this.#options('Enum', type.options, scope),
      ...this.#reserved(type.reserved, 0),
    })
  }

  #service({ name, rpcs, options }: Service): JsonObject {
    const { file } = this.#schema
    const method = rpcs.map((rpc) =>
      this.#part({
        name: rpc.name,
        input_type: `.${this.#schema.resolve(rpc.request.type, file).fullName}`,
        output_type: `.${this.#schema.resolve(rpc.response.type, file).fullName}`,
        options: this.#options('Method', rpc.options, file),
        client_streaming: rpc.request.isStream || undefined,
        server_streaming: rpc.response.isStream || undefined,
      }),
    )
    return this.#part({ name, method, options: this.#options('Service', options, file) })
  }

  #options(kind: string, options: readonly Option[], scope: Container): JsonObject | undefined {
    if (options.length === 0) return undefined
    this.#count(options.length)
    const type = descriptorType(`${kind}Options`)
    const fieldOf = ({ name: [first = ''] }: Option) =>
      first.startsWith('(')
        ? this.#schema.resolveExtension(first.slice(1, -1), scope)
        : type.names.get(first)
    const json: JsonObject = new Map()
    for (const [field, same] of Map.groupBy(options, fieldOf)) {
      if (field === undefined) continue
      const value = this.#value(mergeValues(same.map(nestedValue), field), field)
      const alone = new Map([[field.name, value]])
      // An option with an invalid value is omitted, like an unknown option.
      const misfit = this.#optionsCursor.attempt(() =>
        this.#encoder.encode(type, alone, undefined, this.#optionsCursor),
      )
      if (misfit === undefined) json.set(field.name, value)
    }
    return json.size === 0 ? undefined : json
  }

  #value(value: OptionValue, field: LinkedField | undefined, isItem = false): Json {
    if (value.kind === 'list') return value.items.map((item) => this.#value(item, field, true))
    if (field?.isRepeated === true && !isItem) return [this.#value(value, field, true)]
    const type = field?.type
    if (value.kind === 'message') {
      const message = typeof type === 'object' && type.kind === 'message' ? type : undefined
      const extensions = this.#schema.extensions.get(message?.fullName ?? '')
      const member = (key: string) => message?.names.get(key) ?? extensions?.get(key)
      return new Map([...value.entries].map(([key, each]) => [key, this.#value(each, member(key))]))
    }
    const { kind, text } = value
    if (kind === 'string')
      return bytesOfLiteral(text).toString(type === 'bytes' ? 'base64' : 'utf8')
    if (type === 'bool') return /^(true|True|t|1)$/.test(text)
    const number =
      integerOf(text) ?? floatOf(text.replace(/inf$/, 'Infinity').replace(/^nan$/, 'NaN'), 8)
    return number === undefined ? text : new JsonNumber(String(number))
  }

  /** `beyond` is 1 if the descriptor stores an exclusive end for this range, and 0 otherwise. */
  #range([start, to]: Range, beyond: number): JsonObject {
    return this.#part({ start, end: Math.min(to + beyond, 2 ** 31 - 1) })
  }

  #reserved(reserved: readonly Reserved[], beyond: number): Record<string, Json> {
    const items = reserved.flat()
    return {
      reserved_range: items.flatMap((item) =>
        typeof item === 'string' ? [] : this.#range(item, beyond),
      ),
      reserved_name: items.filter((item) => typeof item === 'string'),
    }
  }

  #part(members: Readonly<Record<string, Json | number | undefined>>): JsonObject {
    this.#count(1)
    const json: JsonObject = new Map()
    for (const [key, value] of Object.entries(members)) {
      const isAbsent = value === undefined || (Array.isArray(value) && value.length === 0)
      if (!isAbsent) json.set(key, typeof value === 'number' ? integerJson(value) : value)
    }
    return json
  }

  #count(parts: number): void {
    this.#parts += parts
    if (this.#parts <= MAX_DESCRIPTOR_ELEMENTS) return
    throw new InvalidSchema(
      'Cannot convert the schema to a Protobuf descriptor: it exceeds the limit of ' +
        `${MAX_DESCRIPTOR_ELEMENTS} elements.`,
    )
  }
}

function visibilityOf({ visibility }: Message | Enum): string | undefined {
  return visibility && `VISIBILITY_${visibility.toUpperCase()}`
}

function defaultValueOf(kind: string, given: string): string {
  if (/(32|64)$/.test(kind)) return String(integerOf(given) ?? given)
  const bytes = bytesOfLiteral(given)
  return kind === 'bytes' ? escapeLiteral(literalOfBytes(bytes)) : bytes.toString()
}
