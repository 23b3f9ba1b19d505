// Synchronously converts JavaScript values to and from Confluent's wire format. `prepare` fetches a
// record's schema in advance. Values are the same as parsed JSON, except that an integer beyond
// 2^53 is a bigint and a decimal too precise for a number is a string.
import { isMap } from '../../../../base/built-in-types.ts'
import { InvalidRecord } from '../formats/bytes.ts'
import { type Json, JsonNumber } from '../formats/json.ts'
import { identityOf } from '../formats/json-schema/values.ts'
import { MAX_NESTING } from '../formats/errors.ts'
import type { RegisteredSchema, RegistryClient, SchemaToRegister } from './registry-client.ts'
import { MAX_CACHED_SCHEMAS, RegistryError } from './registry-client.ts'
import { decodeFramed, framedEncoder } from './schema-records.ts'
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
  const encode = framedEncoder(own, message, { avroLengthPrefix })
  const reader = schema === undefined ? undefined : own.schema
  // Unlike the client's cache, this map never evicts, because a state store may hold records with
  // any of these schemas.
  const fetched = new Map<SchemaKey, RegisteredSchema>([[own.id, own]])
  const fetch = async (key: SchemaKey): Promise<void> => {
    try {
      if (fetched.size < MAX_CACHED_SCHEMAS) fetched.set(key, await registry.schema(key))
    } catch (error) {
      if (error instanceof RegistryError && error.status !== 404) throw error
    }
  }
  return {
    serialize: (value) => encode(jsonOf(value, 0)),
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
      const writer = fetched.get(key)
      if (writer !== undefined)
        return valueOf(decodeFramed(writer, bytes, { reader, avroLengthPrefix }).value)
      // This throws the registry's error if a recent lookup failed.
      registry.known(key)
      throw new InvalidRecord(
        fetched.size < MAX_CACHED_SCHEMAS
          ? `The schema ${key} is not in the registry, or has not been fetched yet. Call the ` +
              "serde's prepare() before deserializing."
          : `The records use more than ${MAX_CACHED_SCHEMAS} different schemas, which is the ` +
              'limit per serde.',
      )
    },
  }
}

function valueOf(json: Json): unknown {
  if (Array.isArray(json)) return json.map(valueOf)
  // Object.fromEntries defines own properties, so `__proto__` is an ordinary key.
  if (json instanceof Map)
    return Object.fromEntries([...json].map(([key, each]) => [key, valueOf(each)]))
  if (!(json instanceof JsonNumber)) return json
  const number = Number(json.text)
  if (json.isWrittenAsInteger) return Number.isSafeInteger(number) ? number : BigInt(json.text)
  const isExact =
    Number.isFinite(number) &&
    (json.text.length < 16 || identityOf(json) === identityOf(new JsonNumber(String(number))))
  return isExact ? number : json.text
}

function jsonOf(value: unknown, depth: number): Json {
  if (depth > MAX_NESTING)
    throw new InvalidRecord('The value has a circular reference or is nested too deeply.')
  if (value === null || value === undefined) return null
  if (typeof value === 'string' || typeof value === 'boolean') return value
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  if (typeof value === 'number' || typeof value === 'bigint') return new JsonNumber(String(value))
  if (typeof value !== 'object')
    throw new InvalidRecord(`Cannot serialize a value of type ${typeof value}.`)
  if (ArrayBuffer.isView(value))
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64')
  if (Array.isArray(value)) return Array.from(value, (each) => jsonOf(each, depth + 1))
  if ('toJSON' in value && typeof value.toJSON === 'function')
    return jsonOf(value.toJSON(), depth + 1)
  const entries: [unknown, unknown][] = isMap(value) ? [...value] : Object.entries(value)
  const given = entries.filter(([, each]) => each !== undefined)
  return new Map(given.map(([key, each]) => [String(key), jsonOf(each, depth + 1)]))
}
