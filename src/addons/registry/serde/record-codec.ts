// Converts a record's payload, without Confluent's wire format prefix, to and from JSON. The schema
// comes from a registry or from a user's file.
import { decodeAvro } from '../formats/avro/decoder.ts'
import { type AvroJsonOptions, encodeAvro } from '../formats/avro/encoder.ts'
import { asBuffer, InvalidRecord } from '../formats/bytes.ts'
import { InvalidSchema, MAX_TOTAL_LENGTH, parseSchema, type Schema } from '../formats/format.ts'
import { validateJson } from '../formats/json-schema/validation.ts'
import { type Json, jsonText, parseJson } from '../formats/json.ts'
import {
  decodeProtobuf,
  encodeProtobuf,
  type ProtobufJsonOptions,
} from '../formats/protobuf/codec.ts'
import { readDescriptorSet } from '../formats/protobuf/descriptor.ts'
import { type MessageType, ProtoSchema } from '../formats/protobuf/link.ts'
import type { Container } from '../formats/protobuf/syntax.ts'
import { quoted, shortened } from '../formats/errors.ts'

/**
 * Converts between payload bytes and JSON text. Both methods throw InvalidRecord with a message
 * that names the field.
 */
export interface RecordCodec {
  decode(bytes: Uint8Array): string
  encode(json: string): Buffer
}

export interface ValueCodec {
  /** The name of the Avro type or Protobuf message, or the JSON Schema title. */
  readonly name: string | undefined
  decode(bytes: Uint8Array): Json
  encode(json: Json): Buffer
}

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

/** Returns a codec for records that have no schema ID prefix. Throws InvalidSchema. */
export function codecOfFile(file: SchemaFile): RecordCodec {
  if (file.type !== 'PROTOBUF') {
    return textCodec(
      valueCodec(parseSchema({ type: file.type, text: asBuffer(file.bytes).toString() })),
    )
  }
  const { schema, messages } = protobufOf(file.bytes)
  return textCodec(messageCodec(schema, chooseMessage(messages, file.message).type))
}

/** Returns the full names of the messages in a Protobuf file. Throws InvalidSchema. */
export function messagesOfFile(bytes: Uint8Array): string[] {
  return protobufOf(bytes).messages.map(({ type }) => type.fullName)
}

export interface CodecOptions extends AvroJsonOptions {
  /** The Avro reader schema. Decoded records have the fields of this schema. */
  readonly reader?: Schema | undefined
}

export function valueCodec(schema: Schema, options: CodecOptions = {}): ValueCodec {
  const { name } = schema
  if (schema.type === 'PROTOBUF') {
    return messageCodec(schema.model, chooseMessage(messagesOf(schema.model), undefined).type)
  }
  if (schema.type === 'AVRO') {
    const reader = options.reader?.type === 'AVRO' ? options.reader.model.root : undefined
    return {
      name,
      decode: (bytes) => decodeAvro(schema.model.root, bytes, { ...options, reader }),
      encode: (json) => encodeAvro(schema.model.root, json, options),
    }
  }
  return {
    name,
    decode: (bytes) => readJson(asBuffer(bytes).toString()),
    encode(json) {
      validateJson(schema.model, json)
      return Buffer.from(jsonText(json))
    },
  }
}

export function messageCodec(
  schema: ProtoSchema,
  type: MessageType,
  spelling: ProtobufJsonOptions = {},
): ValueCodec {
  return {
    name: type.fullName,
    decode: (bytes) => decodeProtobuf(schema, type, bytes, spelling),
    encode: (json) => encodeProtobuf(schema, type, json),
  }
}

export function readJson(text: string): Json {
  try {
    return parseJson(text)
  } catch (error) {
    throw new InvalidRecord(`The text is not valid JSON: ${(error as Error).message}.`)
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
  const names = shortened(
    (ending.length > 0 ? ending : all).map(({ type }) => type.fullName).join(', '),
  )
  const problem = ending.length > 0 ? 'several messages' : 'no message'
  throw new InvalidSchema(
    `The schema has ${problem} named ${quoted(name)}. Choose one of: ${names}.`,
  )
}

function textCodec(codec: ValueCodec): RecordCodec {
  return {
    decode: (bytes) => jsonText(codec.decode(bytes)),
    encode: (json) => codec.encode(readJson(json)),
  }
}

function protobufOf(bytes: Uint8Array): { schema: ProtoSchema; messages: IndexedMessage[] } {
  if (bytes.length > MAX_TOTAL_LENGTH)
    throw new InvalidSchema(`The file exceeds the limit of ${MAX_TOTAL_LENGTH} bytes.`)
  // A descriptor has control characters in its tags and lengths, and a text has none.
  if (!bytes.some((byte) => byte < 0x09 || (byte > 0x0d && byte < 0x20))) {
    const schema = parseSchema({ type: 'PROTOBUF', text: asBuffer(bytes).toString() })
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
