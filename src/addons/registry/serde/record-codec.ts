// The data of a record, without Confluent's prefix, to and from JSON by one schema: of a registry,
// or of a file that a user has.
import { decodeAvro } from '../formats/avro/decoder.ts'
import { type AvroSpelling, encodeAvro } from '../formats/avro/encoder.ts'
import { asBuffer, InvalidRecord } from '../formats/bytes.ts'
import { InvalidSchema, MAX_TOTAL_LENGTH, parseSchema, type Schema } from '../formats/format.ts'
import { validateJson } from '../formats/json-schema/validation.ts'
import { type Json, jsonText, parseJson } from '../formats/json.ts'
import { decodeProtobuf, encodeProtobuf, type ProtobufSpelling } from '../formats/protobuf/codec.ts'
import { readDescriptorSet } from '../formats/protobuf/descriptor.ts'
import { type MessageType, ProtoSchema } from '../formats/protobuf/link.ts'
import type { Container } from '../formats/protobuf/syntax.ts'
import { quoted, shortened } from '../formats/refusal.ts'

/** Both throw InvalidRecord, with a sentence that names the field. */
export interface RecordCodec {
  decode(bytes: Uint8Array): string
  encode(json: string): Buffer
}

export interface ValueCodec {
  /** Of the record, the message, or the title. */
  readonly name: string | undefined
  decode(bytes: Uint8Array): Json
  encode(json: Json): Buffer
}

export interface SchemaFile {
  readonly type: Schema['type']
  /** A schema as text. For Protobuf also what `protoc --include_imports -o FILE` writes. */
  readonly bytes: Uint8Array
  /** Protobuf's message, by its full name or the end of it. Default: the first of the last file. */
  readonly message?: string | undefined
}

/** For records without a prefix. Throws InvalidSchema. */
export function codecOfFile(file: SchemaFile): RecordCodec {
  if (file.type !== 'PROTOBUF') {
    return textCodec(
      valueCodec(parseSchema({ type: file.type, text: asBuffer(file.bytes).toString() })),
    )
  }
  const { schema, messages } = protobufOf(file.bytes)
  return textCodec(messageCodec(schema, chooseMessage(messages, file.message).type))
}

/** The full names of the messages of a Protobuf file, to choose from. Throws InvalidSchema. */
export function messagesOfFile(bytes: Uint8Array): string[] {
  return protobufOf(bytes).messages.map(({ type }) => type.fullName)
}

export interface CodecOptions extends AvroSpelling {
  /** Avro's records get the fields of this schema. */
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
  spelling: ProtobufSpelling = {},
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
    throw new InvalidRecord(`The text is not JSON: ${(error as Error).message}.`)
  }
}

export interface PlacedMessage {
  readonly type: MessageType
  /** Its position among the messages of the file, and among those of each message around it. */
  readonly indexes: readonly number[]
}

/** In the order of their declaration. */
export function messagesOf(
  schema: ProtoSchema,
  container: Container = schema.file,
  above: number[] = [],
): PlacedMessage[] {
  return container.messages.flatMap((message, index) => {
    const placed = { type: schema.typeOf(message), indexes: [...above, index] }
    return placed.type.isMapEntry ? [] : [placed, ...messagesOf(schema, message, placed.indexes)]
  })
}

export function chooseMessage(
  all: readonly PlacedMessage[],
  name: string | undefined,
): PlacedMessage {
  if (all.length === 0) throw new InvalidSchema('The schema has no message.')
  if (name === undefined) return all[0]!
  const exact = all.find(({ type }) => type.fullName === name.replace(/^\./, ''))
  const ending = all.filter(({ type }) => type.fullName.endsWith(`.${name}`))
  if (exact !== undefined || ending.length === 1) return exact ?? ending[0]!
  const names = shortened(
    (ending.length > 0 ? ending : all).map(({ type }) => type.fullName).join(', '),
  )
  const problem = ending.length > 0 ? 'several messages' : 'no message'
  throw new InvalidSchema(`The schema has ${problem} ${quoted(name)}: there are ${names}.`)
}

function textCodec(codec: ValueCodec): RecordCodec {
  return {
    decode: (bytes) => jsonText(codec.decode(bytes)),
    encode: (json) => codec.encode(readJson(json)),
  }
}

function protobufOf(bytes: Uint8Array): { schema: ProtoSchema; messages: PlacedMessage[] } {
  if (bytes.length > MAX_TOTAL_LENGTH)
    throw new InvalidSchema(`The file has more than ${MAX_TOTAL_LENGTH} bytes.`)
  // A descriptor has control characters in its tags and lengths, and a text has none.
  if (!bytes.some((byte) => byte < 0x09 || (byte > 0x0d && byte < 0x20))) {
    const schema = parseSchema({ type: 'PROTOBUF', text: asBuffer(bytes).toString() })
      .model as ProtoSchema
    return { schema, messages: messagesOf(schema) }
  }
  const byPath = readDescriptorSet(bytes)
  // protoc writes a file behind those that it imports.
  const files = [...byPath.values()].reverse()
  if (files.length === 0) throw new InvalidSchema('The descriptor has no file.')
  const schema = new ProtoSchema(files[0]!, byPath)
  return { schema, messages: files.flatMap((file) => messagesOf(schema, file)) }
}
