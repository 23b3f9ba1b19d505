// Converts records in Confluent's wire format to and from JSON, using schemas from a registry. In a
// Protobuf record, the schema ID is followed by indexes that identify the message type.
import type { AvroJsonOptions } from '../formats/avro/encoder.ts'
import { ByteReader, ByteWriter, InvalidRecord, RecordCursor } from '../formats/bytes.ts'
import type { Schema, SchemaType } from '../formats/format.ts'
import { type Json, jsonText } from '../formats/json.ts'
import type { ProtobufJsonOptions } from '../formats/protobuf/codec.ts'
import type { ProtoSchema } from '../formats/protobuf/link.ts'
import type { Container, Message } from '../formats/protobuf/syntax.ts'
import type { CodecOptions, ValueCodec } from './record-codec.ts'
import { chooseMessage, messageCodec, messagesOf, readJson, valueCodec } from './record-codec.ts'
import type { RegisteredSchema, RegistryClient } from './registry-client.ts'
import { idPrefix, prefixLength, schemaKeyOf } from './wire.ts'

export interface DecodedRecord {
  readonly id: number
  readonly type: SchemaType
  /** The name of the Avro type or Protobuf message, or the JSON Schema title. */
  readonly name: string | undefined
  readonly json: string
}

export interface RecordWriter {
  /**
   * Encodes JSON text, including the schema ID prefix. Throws InvalidRecord with a message that
   * names the field.
   */
  encode(json: string): Buffer
}

export interface RecordOptions extends AvroJsonOptions {
  readonly protobuf?: ProtobufJsonOptions
  /**
   * If true, the value of a top-level Avro "bytes" schema is preceded by its length, as earlier
   * releases wrote it. This is never guessed, because a correct value can start with the same
   * bytes.
   */
  readonly avroLengthPrefix?: boolean | undefined
}

export class SchemaRecords {
  readonly registry: RegistryClient
  readonly #options: RecordOptions

  constructor(registry: RegistryClient, options: RecordOptions = {}) {
    this.registry = registry
    this.#options = options
  }

  /**
   * Decodes a key or value, or returns undefined if it has no schema ID. `header` is the record's
   * `__value_schema_id` or `__key_schema_id` header. Rejects with RegistryError, InvalidSchema or
   * InvalidRecord.
   */
  async decode(bytes: Uint8Array, header?: Uint8Array | null): Promise<DecodedRecord | undefined> {
    const key = schemaKeyOf(bytes, header)
    return key === undefined
      ? undefined
      : this.#decode(await this.registry.schema(key), bytes, header)
  }

  /**
   * The synchronous form of `decode`. It also returns undefined if `registry.schema` has not
   * fetched the schema yet.
   */
  decodeKnown(bytes: Uint8Array, header?: Uint8Array | null): DecodedRecord | undefined {
    const key = schemaKeyOf(bytes, header)
    const known = key === undefined ? undefined : this.registry.known(key)
    return known === undefined ? undefined : this.#decode(known, bytes, header)
  }

  /**
   * Returns an encoder for a schema. `message` selects the Protobuf message (default: the first).
   * Throws InvalidSchema.
   */
  writer(registered: RegisteredSchema, message?: string): RecordWriter {
    const encode = framedEncoder(registered, message, this.#options)
    return { encode: (json) => encode(readJson(json)) }
  }

  #decode(
    registered: RegisteredSchema,
    bytes: Uint8Array,
    header?: Uint8Array | null,
  ): DecodedRecord {
    const { name, value } = decodeFramed(registered, bytes, { ...this.#options, header })
    return { id: registered.id, type: registered.schema.type, name, json: jsonText(value) }
  }
}

export function decodeFramed(
  { schema }: RegisteredSchema,
  bytes: Uint8Array,
  options: CodecOptions & RecordOptions & { readonly header?: Uint8Array | null | undefined },
): { name: string | undefined; value: Json } {
  const prefix = new ByteReader(
    options.header ?? bytes,
    new RecordCursor("The record's schema ID prefix"),
  )
  prefix.take(prefixLength(schemaKeyOf(bytes, options.header)!))
  const codec =
    schema.type === 'PROTOBUF'
      ? indexedCodec(schema.model, prefix, options.protobuf)
      : payloadCodec(schema, options)
  return {
    name: codec.name,
    value: codec.decode(options.header ? bytes : bytes.subarray(prefix.at)),
  }
}

export function framedEncoder(
  { id, schema }: RegisteredSchema,
  message: string | undefined,
  options: RecordOptions,
): (json: Json) => Buffer {
  const prefix = new ByteWriter()
  prefix.put(idPrefix(id))
  let codec: ValueCodec
  if (schema.type === 'PROTOBUF') {
    const { type, indexes } = chooseMessage(messagesOf(schema.model), message)
    const isFirst = indexes.length === 1 && indexes[0] === 0
    for (const number of isFirst ? [0] : [indexes.length, ...indexes]) prefix.zigzag(number)
    codec = messageCodec(schema.model, type)
  } else codec = payloadCodec(schema, options)
  return (json) => Buffer.concat([prefix.finish(), codec.encode(json)])
}

/** Confluent's serializers write a top-level Avro "bytes" value without its length. */
function payloadCodec(schema: Schema, options: CodecOptions & RecordOptions): ValueCodec {
  const codec = valueCodec(schema, options)
  const isBytes = schema.type === 'AVRO' && schema.model.root.kind === 'bytes'
  if (!isBytes || options.avroLengthPrefix === true) return codec
  return {
    name: codec.name,
    decode(bytes) {
      const writer = new ByteWriter()
      writer.zigzag(bytes.length)
      writer.put(bytes)
      return codec.decode(writer.finish())
    },
    encode(json) {
      const reader = new ByteReader(codec.encode(json), new RecordCursor('The value'))
      return reader.take(Number(reader.zigzag()))
    },
  }
}

/**
 * Reads the message indexes (a count followed by that many indexes) and returns the codec for that
 * message. A count of 0 means the first message.
 */
function indexedCodec(
  schema: ProtoSchema,
  prefix: ByteReader,
  spelling?: ProtobufJsonOptions,
): ValueCodec {
  const count = Number(prefix.zigzag())
  let container: Container | undefined = count === 0 ? schema.file.messages[0] : schema.file
  for (let i = 0; i < count && container !== undefined; i++) {
    container = container.messages[Number(prefix.zigzag())]
  }
  if (container === undefined || count < 0) {
    throw new InvalidRecord(
      'The record refers to a Protobuf message type that its schema does not define.',
    )
  }
  return messageCodec(schema, schema.typeOf(container as Message), spelling)
}
