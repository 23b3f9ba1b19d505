// Converts records in Confluent's wire format to and from JSON, using schemas from a registry. In a
// Protobuf record, the schema ID is followed by indexes that identify the message type.
import { ByteReader, ByteWriter } from '../formats/bytes.ts'
import { RecordCursor } from '../formats/cursor.ts'
import { InvalidRecord } from '../formats/errors.ts'
import type { Schema, SchemaType } from '../formats/format.ts'
import { readJson } from '../formats/json-payload.ts'
import { type Json, jsonText } from '../formats/json.ts'
import { ProtobufDecoder } from '../formats/protobuf/decoder.ts'
import type { OtherFields } from '../formats/protobuf/encoder.ts'
import type { MessageType, ProtoSchema } from '../formats/protobuf/link.ts'
import type { Container, Message } from '../formats/protobuf/syntax.ts'
import { LOSSLESS, PLAIN, type Representation } from '../formats/representation.ts'
import { type CheckingDecoder, checkingDecoder } from './checking-decoder.ts'
import { chooseMessage, type CodecOptions, messageEncoder, messagesOf } from './record-codec.ts'
import { payloadDecoder, payloadEncoder } from './record-codec.ts'
import { type RegisteredSchema, type RegistryClient, ifNotFound } from './registry-client.ts'
import type { SchemaSelector } from './schema-choice.ts'
import { idPrefix, prefixLength, schemaKeyOf } from './wire.ts'

export interface DecodedRecord {
  /** 0 if the record has a GUID for which the registry returns no ID. */
  readonly id: number
  readonly type: SchemaType
  /** The name of the Avro type or Protobuf message, or the JSON Schema title. */
  readonly name: string | undefined
  readonly json: string
  /**
   * Whether `json` would be encoded as the same data, and for a key as the same bytes. It is set
   * only by `decodeChecked`.
   */
  readonly isFaithful?: boolean
}

export interface RecordWriter {
  /**
   * Encodes JSON text and prepends the schema ID. Throws InvalidRecord with a message that names
   * the invalid field, if there is one.
   */
  encode(json: string): Buffer
  readonly encodeParsed: (value: Json) => Buffer
  /** Like `encode`, for an application's value, which can hold bytes, a bigint or a Date. */
  encodeNative(value: unknown): Buffer
}

export interface SelectedWriter extends RecordWriter {
  readonly registered: RegisteredSchema
  readonly hasOtherVersions?: boolean | undefined
}

export interface RecordOptions extends CodecOptions {
  readonly otherFields?: OtherFields
  /** The only Protobuf message type to decode. With `reader`, it is a type of that schema. */
  readonly message?: MessageType | undefined
  /**
   * If true, the value of a top-level Avro "bytes" schema is preceded by its length, as earlier
   * releases wrote it. This is never guessed, because a correct value can start with the same
   * bytes.
   */
  readonly avroLengthPrefix?: boolean | undefined
  /** If true, `decodeChecked` writes no number as a string, because no program will round it. */
  readonly keepsNumbers?: boolean
}

export class SchemaRecords {
  readonly registry: RegistryClient
  readonly #options: RecordOptions
  readonly #decoders = new WeakMap<Schema, FramedDecoder<Json>>()
  readonly #checkers = new WeakMap<RegisteredSchema, CheckingDecoder>()

  constructor(registry: RegistryClient, options: RecordOptions = {}) {
    this.registry = registry
    this.#options = options
  }

  /**
   * Decodes a key or value, or returns undefined if it has no schema ID. `header` is the record's
   * `__value_schema_id` or `__key_schema_id` header. `subject`, such as `orders-value`, tells the
   * registry which context the ID belongs to. Rejects with RegistryError, InvalidSchema or
   * InvalidRecord.
   */
  async decode(
    bytes: Uint8Array,
    header?: Uint8Array | null,
    subject = '',
  ): Promise<DecodedRecord | undefined> {
    const key = schemaKeyOf(bytes, header)
    return key === undefined
      ? undefined
      : this.decodeWith(await this.registry.schema(key, subject), bytes, header)
  }

  /**
   * Returns an encoder for a schema. `message` selects the Protobuf message (default: the first).
   * Throws InvalidSchema.
   */
  writer(registered: RegisteredSchema, message?: string): RecordWriter {
    const encode = framedEncoder(registered, message, this.#options)
    let encodeNative: ((value: unknown) => Buffer) | undefined
    return {
      encode: (json) => encode(readJson(json)),
      encodeParsed: encode,
      encodeNative: (value) =>
        (encodeNative ??= framedEncoder(registered, message, this.#options, PLAIN))(value),
    }
  }

  /**
   * Fetches a schema and returns its encoder. A dump can come from another registry, in which its
   * ID has another meaning. An ID therefore counts only if its schema has the described type and
   * name. Rejects with RegistryError or InvalidSchema.
   */
  async select({
    subject,
    version,
    message,
    decodedWith,
    isEncoded,
  }: SchemaSelector): Promise<SelectedWriter> {
    const own =
      decodedWith && (await this.registry.currentSchema(decodedWith.id, subject).catch(ifNotFound))
    const fits = own && own.schema.type === decodedWith.type && hasName(own, decodedWith.name)
    const registered = fits ? own : await this.registry.version(subject, version)
    const hasOtherVersions =
      isEncoded && (await this.registry.versions(subject, { withDeleted: true })).length > 1
    return { ...this.writer(registered, message), registered, hasOtherVersions }
  }

  /** Decodes a key or value that has the ID of this schema. Throws InvalidRecord. */
  decodeWith(
    { id, schema }: RegisteredSchema,
    bytes: Uint8Array,
    header?: Uint8Array | null,
  ): DecodedRecord {
    let decode = this.#decoders.get(schema)
    if (decode === undefined)
      this.#decoders.set(schema, (decode = framedDecoder(schema, LOSSLESS, this.#options)))
    const { name, value } = decode(bytes, header)
    return { id, type: schema.type, name, json: jsonText(value) }
  }

  /** Like `decodeWith`, for JSON that may be loaded again, possibly after jq has edited it. */
  decodeChecked(registered: RegisteredSchema, ...part: Parameters<CheckingDecoder>): DecodedRecord {
    const { id, schema } = registered
    const options = this.#options
    let decode = this.#checkers.get(registered)
    if (decode === undefined) {
      decode = checkingDecoder({
        type: schema.type,
        keepsNumbers: options.keepsNumbers,
        decoder: (representation, checks) =>
          framedDecoder(schema, representation, { ...options, ...checks }),
        encoder: (name) => framedEncoder(registered, name, options),
      })
      this.#checkers.set(registered, decode)
    }
    const { name, json, isFaithful } = decode(...part)
    return { id, type: schema.type, name, json, isFaithful }
  }
}

function hasName({ schema }: RegisteredSchema, name: unknown): boolean {
  if (schema.type !== 'PROTOBUF') return schema.name === name
  return messagesOf(schema.model).some(({ type }) => type.fullName === name)
}

/** Decodes a record that has a schema ID, in its first bytes or in `header`. */
export type FramedDecoder<Value> = (
  bytes: Uint8Array,
  header?: Uint8Array | null,
) => { name: string | undefined; value: Value }

const PREFIX = "The record's schema ID prefix"

export function framedDecoder<Value>(
  schema: Schema,
  representation: Representation<Value>,
  options: RecordOptions,
): FramedDecoder<Value> {
  if (schema.type === 'PROTOBUF') {
    const { model } = schema
    const { onLoss, message } = options
    const reader = options.reader?.type === 'PROTOBUF' ? options.reader.model : undefined
    const decoder = new ProtobufDecoder(reader ?? model, representation, options.protobuf)
    const decode = (type: MessageType, bytes: Uint8Array, start: number) => {
      const name = type.fullName
      if (message !== undefined && name !== message.fullName) {
        throw new InvalidRecord(
          `The record has the type ${name}, but this serde is for ${message.fullName}. ` +
            `To read such records, pass message: '${name}'.`,
        )
      }
      return { name, value: decoder.decode((reader && message) ?? type, bytes, start, onLoss) }
    }
    const [first] = model.file.messages.map((declared) => model.typeOf(declared))
    return (bytes, header) => {
      const start = prefixLength(schemaKeyOf(bytes, header)!)
      // Most records are of the first message, whose indexes are a single zero byte.
      if (!header && bytes[start] === 0 && first !== undefined)
        return decode(first, bytes, start + 1)
      const prefix = new ByteReader(header ?? bytes, new RecordCursor(PREFIX), start)
      const type = indexedMessage(model, prefix)
      return decode(type, bytes, header ? 0 : prefix.at)
    }
  }
  const { name } = schema
  const decode = payloadDecoder(schema, representation, options)
  const omitsLength = isBareBytes(schema, options)
  return (bytes, header) => {
    const start = header ? 0 : prefixLength(schemaKeyOf(bytes)!)
    if (!omitsLength) return { name, value: decode(bytes, start) }
    const output = new ByteWriter(new RecordCursor('The value'))
    output.zigzag(bytes.length - start)
    output.put(bytes.subarray(start))
    return { name, value: decode(output.finish()) }
  }
}

/** Decodes a record whose schema ID is still a placeholder. Throws InvalidRecord. */
export function framedJson(schema: Schema, framed: Uint8Array): string {
  const bytes = Buffer.concat([idPrefix(1), framed.subarray(prefixLength(1))])
  return jsonText(framedDecoder(schema, LOSSLESS, {})(bytes).value)
}

/** Prepares an encoder for values of the given representation. Throws InvalidSchema. */
export function framedEncoder(
  { id, schema, transform }: RegisteredSchema,
  message: string | undefined,
  options: RecordOptions,
  representation: Representation = LOSSLESS,
): (value: unknown) => Buffer {
  if (transform !== undefined) {
    return () => {
      throw new InvalidRecord(transformRefusal(transform))
    }
  }
  const prefix = idPrefix(id)
  if (schema.type === 'PROTOBUF') {
    const { type, indexes } = chooseMessage(messagesOf(schema.model), message)
    const isFirst = indexes.length === 1 && indexes[0] === 0
    const output = new ByteWriter(new RecordCursor(PREFIX), prefix)
    for (const number of isFirst ? [0] : [indexes.length, ...indexes]) output.zigzag(number)
    const encode = messageEncoder(schema.model, type, options.otherFields)
    const indexed = output.finish()
    return (value) => encode(value, indexed)
  }
  const encode = payloadEncoder(schema, representation, options)
  if (!isBareBytes(schema, options)) return (value) => encode(value, prefix)
  return (value) => {
    const input = new ByteReader(encode(value), new RecordCursor('The value'))
    return Buffer.concat([prefix, input.take(Number(input.zigzag()))])
  }
}

export function transformRefusal(rule: string): string {
  return (
    `The schema's rule ${rule} must encrypt or change each record, and Samsa cannot run it. ` +
    "Write the records with one of Confluent's serializers, or disable the rule."
  )
}

/** Confluent's serializers write a top-level Avro "bytes" value without its length. */
function isBareBytes(schema: Schema, { avroLengthPrefix }: RecordOptions): boolean {
  return schema.type === 'AVRO' && schema.model.root.kind === 'bytes' && avroLengthPrefix !== true
}

/**
 * Reads the message indexes (a count followed by that many indexes) and returns that message. A
 * count of 0 means the first message.
 */
function indexedMessage(schema: ProtoSchema, prefix: ByteReader): MessageType {
  const count = Number(prefix.zigzag())
  let container: Container | undefined = count === 0 ? schema.file.messages[0] : schema.file
  for (let i = 0; i < count && container !== undefined; i++) {
    container = container.messages[Number(prefix.zigzag())]
  }
  if (container === undefined || count < 0) {
    throw new InvalidRecord(
      "The record's Protobuf message indexes name no message type of its schema. They may be " +
        'missing, as in the records of @kafkajs/confluent-schema-registry.',
    )
  }
  return schema.typeOf(container as Message)
}
