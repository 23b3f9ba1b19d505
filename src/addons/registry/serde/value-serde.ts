// Synchronously converts JavaScript values to and from Confluent's wire format. `prepare` fetches a
// record's schema in advance. Values are the same as parsed JSON, except that an integer beyond
// 2^53 is a bigint and a decimal too precise for a number is an ExactDecimal. A record whose value
// would lose data is unreadable.
import type { LossListener } from '../formats/cursor.ts'
import { jsonOf } from '../formats/datum.ts'
import { InvalidRecord } from '../formats/errors.ts'
import type { Schema } from '../formats/format.ts'
import type { OtherFields } from '../formats/protobuf/encoder.ts'
import type { LinkedField } from '../formats/protobuf/link.ts'
import { PLAIN } from '../formats/representation.ts'
import { recordTypeOf } from './record-codec.ts'
import type { RegisteredSchema, RegistryClient, SchemaToRegister } from './registry-client.ts'
import { MAX_CACHED_SCHEMAS, RegistryError } from './registry-client.ts'
import { narrowsInteger, protobufFields, textChange } from './schema-changes.ts'
import { type FramedDecoder, framedDecoder, framedEncoder } from './schema-records.ts'
import { type SchemaKey, schemaKeyOf } from './wire.ts'

export interface ValueSerde {
  serialize(value: unknown): Uint8Array
  deserialize(bytes: Uint8Array): unknown
  /**
   * Fetches the record's schema if needed. Rejects on any registry error except 404. If the schema
   * does not exist, `deserialize` throws instead.
   */
  prepare(bytes: Uint8Array): Promise<unknown> | undefined
}

export interface ValueSerdeOptions {
  readonly subject: string
  readonly schema: SchemaToRegister | undefined
  readonly isLookUp: boolean
  readonly message: string | undefined
  readonly avroLengthPrefix?: boolean | undefined
}

/**
 * The Protobuf fields that serdes have read, by full name. All serdes share them, because a job
 * usually reads with one serde and writes with another. They distinguish a field of another schema
 * version from a misspelled one. MAX_CACHED_SCHEMAS limits what each serde adds.
 */
const readableFields = new Map<string, LinkedField>()

/** A field of another version is written under its number, unless this version has used that. */
const otherFields: OtherFields = ({ fullName, fields }, name) => {
  const field = readableFields.get(`${fullName}.${name}`)
  return field === undefined || fields.has(field.number) ? undefined : field
}

const onLoss: LossListener = (detail, cursor) => cursor.fail(detail)

export async function openValueSerde(
  registry: RegistryClient,
  options: ValueSerdeOptions,
): Promise<ValueSerde> {
  const { subject, schema, message, avroLengthPrefix } = options
  const own = await (schema === undefined
    ? registry.version(subject)
    : registry.register(subject, schema, options))
  const encode = framedEncoder(own, message, { avroLengthPrefix, otherFields }, PLAIN)
  const type = recordTypeOf(own.schema, message)
  const reading = {
    reader: schema === undefined ? undefined : own.schema,
    message: type.type === 'PROTOBUF' ? type.message : undefined,
    avroLengthPrefix,
    onLoss,
  }
  const decoderOf = ({ schema: writer }: RegisteredSchema): FramedDecoder<unknown> => {
    const isConverted = reading.reader?.type === writer.type
    const change = isConverted ? undefined : textChange(writer, own.schema)
    if (change === undefined) {
      const rejectsOverflow = isConverted && narrowsInteger(writer, own.schema)
      const protobuf = { keepsUnknown: true, rejectsOverflow }
      const decode = framedDecoder(writer, PLAIN, { ...reading, protobuf })
      return notingFields(isConverted ? own.schema : writer, decode)
    }
    return () => {
      throw new InvalidRecord(`${change}. Pass the option schema, so that the serde converts it.`)
    }
  }
  // Unlike the client's cache, this map never evicts, because a state store may hold records with
  // any of these schemas.
  const fetched = new Map<SchemaKey, FramedDecoder<unknown>>([[own.id, decoderOf(own)]])
  const fetch = async (key: SchemaKey): Promise<void> => {
    try {
      if (fetched.size < MAX_CACHED_SCHEMAS)
        fetched.set(key, decoderOf(await registry.schema(key, subject)))
    } catch (error) {
      if (error instanceof RegistryError && error.status !== 404) throw error
    }
  }
  return {
    serialize(value) {
      try {
        return encode(value)
      } catch (error) {
        if (!(error instanceof InvalidRecord)) throw error
        // If the value is not JSON at all, such as a circular one, this throws a clearer error.
        jsonOf(value)
        throw error
      }
    },
    prepare(bytes) {
      const key = schemaKeyOf(bytes)
      return key === undefined || fetched.has(key) ? undefined : fetch(key)
    },
    deserialize(bytes) {
      const key = schemaKeyOf(bytes)
      if (key === undefined)
        throw new InvalidRecord(
          'The record does not start with a schema ID (Confluent wire format).',
        )
      const decode = fetched.get(key)
      if (decode !== undefined) return decode(bytes).value
      // This throws the registry's error if a recent lookup failed.
      registry.known(key, subject)
      throw missingSchema(key, fetched.size)
    },
  }
}

function missingSchema(key: SchemaKey, fetchedCount: number): InvalidRecord {
  return new InvalidRecord(
    fetchedCount < MAX_CACHED_SCHEMAS
      ? `The schema ${key} is not in the registry, or has not been fetched yet. Call the ` +
          "serde's prepare() before deserializing."
      : `Cannot deserialize the record: it needs schema ${key}, but this serde has already ` +
          `loaded its limit of ${MAX_CACHED_SCHEMAS} different schemas.`,
  )
}

/** Adds the schema's fields to `readableFields` at its first record. */
function notingFields(schema: Schema, decode: FramedDecoder<unknown>): FramedDecoder<unknown> {
  let hasRead = false
  return (bytes) => {
    if (!hasRead)
      for (const [name, field] of protobufFields(schema)) readableFields.set(name, field)
    hasRead = true
    return decode(bytes)
  }
}
