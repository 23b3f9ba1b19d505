// Synchronously converts JavaScript values to and from Confluent's wire format. `prepare` fetches a
// record's schema in advance. Values are the same as parsed JSON, except that an integer beyond
// 2^53 is a bigint and a decimal too precise for a number is a string.
import { jsonOf } from '../formats/datum.ts'
import { InvalidRecord } from '../formats/errors.ts'
import { PLAIN } from '../formats/representation.ts'
import type { RegisteredSchema, RegistryClient, SchemaToRegister } from './registry-client.ts'
import { MAX_CACHED_SCHEMAS, RegistryError } from './registry-client.ts'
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

export async function openValueSerde(
  registry: RegistryClient,
  options: ValueSerdeOptions,
): Promise<ValueSerde> {
  const { subject, schema, message, avroLengthPrefix } = options
  const own = await (schema === undefined
    ? registry.version(subject)
    : registry.register(subject, schema, options))
  const encode = framedEncoder(own, message, { avroLengthPrefix }, PLAIN)
  const reader = schema === undefined ? undefined : own.schema
  const decoderOf = (writer: RegisteredSchema) =>
    framedDecoder(writer.schema, PLAIN, { reader, avroLengthPrefix })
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
        // If the value is not JSON at all, such as a circular one, this throws a clearer error.
        if (error instanceof InvalidRecord) jsonOf(value)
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
      throw new InvalidRecord(
        fetched.size < MAX_CACHED_SCHEMAS
          ? `The schema ${key} is not in the registry, or has not been fetched yet. Call the ` +
              "serde's prepare() before deserializing."
          : `Cannot deserialize the record: it needs schema ${key}, but this serde has already ` +
              `loaded its limit of ${MAX_CACHED_SCHEMAS} different schemas.`,
      )
    },
  }
}
