// Converts a record's payload, without Confluent's wire format prefix, to and from JSON. The schema
// comes from a registry or from a user's file.
import { bufferOf } from '../../../../base/buffer-view.ts'
import { avroDecoder } from '../formats/avro/decoder.ts'
import { avroEncoder, type AvroJsonOptions } from '../formats/avro/encoder.ts'
import { ByteReader } from '../formats/bytes.ts'
import { type LossListener, RecordCursor } from '../formats/cursor.ts'
import { InvalidSchema, MAX_TOTAL_LENGTH, parseSchema, type Schema } from '../formats/format.ts'
import { readJson, readPlainJson, validatedJsonText } from '../formats/json-payload.ts'
import type { JsonSchema } from '../formats/json-schema/document.ts'
import { jsonValidator } from '../formats/json-schema/validation.ts'
import { type Json, jsonText } from '../formats/json.ts'
import { ProtobufDecoder, type ProtobufJsonOptions } from '../formats/protobuf/decoder.ts'
import { type OtherFields, ProtobufEncoder } from '../formats/protobuf/encoder.ts'
import { readDescriptorSet } from '../formats/protobuf/descriptor.ts'
import { type MessageType, ProtoSchema } from '../formats/protobuf/link.ts'
import type { Container } from '../formats/protobuf/syntax.ts'
import { LOSSLESS, PLAIN, type Representation } from '../formats/representation.ts'
import { quoted, truncateText } from '../formats/errors.ts'
import { type CheckingDecoder, checkingDecoder } from './checking-decoder.ts'

/**
 * Converts between payload bytes and JSON text. The methods throw InvalidRecord. If the problem is
 * in a field, the message names it.
 */
export interface RecordCodec {
  decode(bytes: Uint8Array): string
  readonly decodeChecked: CheckingDecoder
  encode(json: string): Buffer
  readonly encodeParsed: (value: Json) => Buffer
}

/** Encodes a value after `prefix`, if that is given. Throws InvalidRecord. */
export type PayloadEncoder = (value: unknown, prefix?: Uint8Array) => Buffer
/** Decodes the bytes from the position `start` on. Throws InvalidRecord. */
export type PayloadDecoder<Value> = (bytes: Uint8Array, start?: number) => Value

/**
 * A schema that has a single root type. Protobuf is excluded, because a Protobuf schema can define
 * several messages, one of which must be chosen.
 */
export type RootedSchema = Exclude<Schema, { type: 'PROTOBUF' }>

export interface SchemaFile {
  readonly type: Schema['type']
  /**
   * The schema text. For Protobuf, the output of `protoc --include_imports -o FILE` is also
   * accepted.
   */
  readonly bytes: Uint8Array
  /**
   * The Protobuf message, as its full name or a suffix of it (default: the first message of the
   * last file).
   */
  readonly message?: string | undefined
}

/** The type of a key or value: a schema and, for Protobuf, one of its messages. */
export type RecordType =
  | RootedSchema
  | { readonly type: 'PROTOBUF'; readonly model: ProtoSchema; readonly message: MessageType }

/** Throws InvalidSchema. */
export function recordTypeOf(schema: Schema, message: string | undefined): RecordType {
  if (schema.type !== 'PROTOBUF') return schema
  const { type, model } = schema
  return { type, model, message: chooseMessage(messagesOf(model), message).type }
}

/** Throws InvalidSchema. */
export function recordTypeOfFile({ type, bytes, message }: SchemaFile): RecordType {
  if (type !== 'PROTOBUF')
    return parseSchema({ type, text: bufferOf(bytes).toString() }) as RootedSchema
  const { schema, messages } = protobufOf(bytes)
  return { type, model: schema, message: chooseMessage(messages, message).type }
}

/** Returns a codec for records that have no schema ID prefix. Throws InvalidSchema. */
export function codecOfFile(file: SchemaFile): RecordCodec {
  const type = recordTypeOfFile(file)
  const decoder = (representation: Representation<Json>, options: CodecOptions) => {
    if (type.type !== 'PROTOBUF') {
      const decode = payloadDecoder(type, representation, options)
      return (bytes: Uint8Array) => ({ value: decode(bytes) })
    }
    const messages = new ProtobufDecoder(type.model, representation, options.protobuf)
    return (bytes: Uint8Array) => ({
      value: messages.decode(type.message, bytes, 0, options.onLoss),
    })
  }
  const decode = decoder(LOSSLESS, {})
  const encode =
    type.type === 'PROTOBUF'
      ? messageEncoder(type.model, type.message)
      : payloadEncoder(type, LOSSLESS)
  return {
    decode: (bytes) => jsonText(decode(bytes).value),
    decodeChecked: checkingDecoder({ type: type.type, decoder, encoder: () => encode }),
    encode: (json) => encode(readJson(json)),
    encodeParsed: encode,
  }
}

/** Returns the full names of the messages in a Protobuf file. Throws InvalidSchema. */
export function messagesOfFile(bytes: Uint8Array): string[] {
  return protobufOf(bytes).messages.map(({ type }) => type.fullName)
}

export interface CodecOptions extends AvroJsonOptions {
  /** The Avro or Protobuf reader schema. Decoded records have the fields of this schema. */
  readonly reader?: Schema | undefined
  readonly onLoss?: LossListener
  readonly protobuf?: ProtobufJsonOptions
}

/** Prepares an encoder for values of the given representation. */
export function payloadEncoder(
  schema: RootedSchema,
  representation: Representation,
  options: AvroJsonOptions = {},
): PayloadEncoder {
  return schema.type === 'AVRO'
    ? avroEncoder(schema.model.root, options)
    : jsonEncoder(schema.model, representation)
}

export function payloadDecoder<Value>(
  schema: RootedSchema,
  representation: Representation<Value>,
  options: CodecOptions = {},
): PayloadDecoder<Value> {
  if (schema.type === 'AVRO') {
    const reader = options.reader?.type === 'AVRO' ? options.reader.model.root : undefined
    return avroDecoder(schema.model.root, representation, { ...options, reader })
  }
  // A JSON document keeps its numbers, because with a string it would be another document.
  const read = representation === PLAIN ? readPlainJson : readJson
  return (bytes, start) => {
    const input = new ByteReader(bytes, new RecordCursor('The value', options.onLoss), start)
    return read(input.text(input.left)) as Value
  }
}

// Encoders and validators are cached per schema, because some callers request an encoder for every
// record.
const protobufEncoders = new WeakMap<ProtoSchema, ProtobufEncoder>()
const validators = new WeakMap<JsonSchema, (value: unknown) => void>()

export function messageEncoder(
  schema: ProtoSchema,
  type: MessageType,
  otherFields?: OtherFields,
): PayloadEncoder {
  if (!protobufEncoders.has(schema)) protobufEncoders.set(schema, new ProtobufEncoder(schema))
  const encoder = otherFields
    ? new ProtobufEncoder(schema, otherFields)
    : protobufEncoders.get(schema)!
  return (value, prefix) => encoder.encode(type, value, prefix)
}

function jsonEncoder(schema: JsonSchema, representation: Representation): PayloadEncoder {
  const validate = validators.get(schema) ?? jsonValidator(schema)
  validators.set(schema, validate)
  const textOf = (value: unknown) => {
    if (representation !== LOSSLESS) return validatedJsonText(value, validate)
    validate(value)
    return jsonText(value as Json)
  }
  return (value, prefix) => {
    const text = textOf(value)
    const start = prefix?.length ?? 0
    const bytes = Buffer.allocUnsafe(start + Buffer.byteLength(text))
    if (prefix !== undefined) bytes.set(prefix)
    bytes.write(text, start)
    return bytes
  }
}

export interface IndexedMessage {
  readonly type: MessageType
  /**
   * The message indexes of Confluent's wire format: the message's position at each nesting level,
   * starting from the file.
   */
  readonly indexes: readonly number[]
}

/** Returns the messages in declaration order, including nested messages but not map entries. */
export function messagesOf(
  schema: ProtoSchema,
  container: Container = schema.file,
  above: number[] = [],
): IndexedMessage[] {
  return container.messages.flatMap((message, index) => {
    const placed = { type: schema.typeOf(message), indexes: [...above, index] }
    return placed.type.isMapEntry ? [] : [placed, ...messagesOf(schema, message, placed.indexes)]
  })
}

export function chooseMessage(
  all: readonly IndexedMessage[],
  name: string | undefined,
): IndexedMessage {
  if (all.length === 0)
    throw new InvalidSchema('The Protobuf schema does not define a message type.')
  if (name === undefined) return all[0]!
  const exact = all.find(({ type }) => type.fullName === name.replace(/^\./, ''))
  const ending = all.filter(({ type }) => type.fullName.endsWith(`.${name}`))
  if (exact !== undefined || ending.length === 1) return exact ?? ending[0]!
  const names = truncateText(
    (ending.length > 0 ? ending : all).map(({ type }) => type.fullName).join(', '),
  )
  const problem = ending.length > 0 ? 'several messages' : 'no message'
  throw new InvalidSchema(
    `The schema has ${problem} named ${quoted(name)}. Choose one of: ${names}.`,
  )
}

function protobufOf(bytes: Uint8Array): { schema: ProtoSchema; messages: IndexedMessage[] } {
  if (bytes.length > MAX_TOTAL_LENGTH)
    throw new InvalidSchema(`The file exceeds the limit of ${MAX_TOTAL_LENGTH} bytes.`)
  // A descriptor has control characters in its tags and lengths, and a text has none.
  if (!bytes.some((byte) => byte < 0x09 || (byte > 0x0d && byte < 0x20))) {
    const schema = parseSchema({ type: 'PROTOBUF', text: bufferOf(bytes).toString() })
      .model as ProtoSchema
    return { schema, messages: messagesOf(schema) }
  }
  const byPath = readDescriptorSet(bytes)
  // protoc writes each file after the files that it imports.
  const files = [...byPath.values()].reverse()
  if (files.length === 0) throw new InvalidSchema('The Protobuf descriptor set contains no files.')
  const schema = new ProtoSchema(files[0]!, byPath)
  return { schema, messages: files.flatMap((file) => messagesOf(schema, file)) }
}
