// JavaScript's values to and from Confluent's wire format, without waiting: `prepare` fetches the
// schema of a record beforehand. A value is what its JSON would be, but an integer beyond 2^53 is
// a bigint, and a decimal with more digits than a number holds is a string.
import { isMap } from '../../../../base/built-in-types.ts'
import { InvalidRecord } from '../formats/bytes.ts'
import { type Json, JsonNumber } from '../formats/json.ts'
import { identityOf } from '../formats/json-schema/values.ts'
import { MAX_NESTING } from '../formats/refusal.ts'
import type { RegisteredSchema, RegistryClient, SchemaToRegister } from './registry-client.ts'
import { MAX_CACHED_SCHEMAS, RegistryError } from './registry-client.ts'
import { decodeFramed, framedEncoder } from './schema-records.ts'
import { type SchemaKey, schemaKeyOf } from './wire.ts'

export interface ValueSerde {
  serialize(value: unknown): Uint8Array
  deserialize(bytes: Uint8Array): unknown
  /** Rejects while the registry may yet answer. If it has no such schema, `deserialize` throws. */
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
  // Unlike the client's cache this forgets nothing: a store may hold a record of any of them.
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
        throw new InvalidRecord('The record does not begin with the id of a schema.')
      const writer = fetched.get(key)
      if (writer !== undefined)
        return valueOf(decodeFramed(writer, bytes, { reader, avroLengthPrefix }).value)
      // Throws the registry's answer, if there was one lately.
      registry.known(key)
      throw new InvalidRecord(
        fetched.size < MAX_CACHED_SCHEMAS
          ? `The schema ${key} is not in the registry, or prepare() has not fetched it.`
          : `The records have more than ${MAX_CACHED_SCHEMAS} schemas.`,
      )
    },
  }
}

function valueOf(json: Json): unknown {
  if (Array.isArray(json)) return json.map(valueOf)
  // Defines its members, so `__proto__` is one like any other.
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
    throw new InvalidRecord('The value holds itself, or is nested too deeply.')
  if (value === null || value === undefined) return null
  if (typeof value === 'string' || typeof value === 'boolean') return value
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  if (typeof value === 'number' || typeof value === 'bigint') return new JsonNumber(String(value))
  if (typeof value !== 'object')
    throw new InvalidRecord(`A ${typeof value} has no form in a record.`)
  if (ArrayBuffer.isView(value))
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64')
  if (Array.isArray(value)) return Array.from(value, (each) => jsonOf(each, depth + 1))
  if ('toJSON' in value && typeof value.toJSON === 'function')
    return jsonOf(value.toJSON(), depth + 1)
  const entries: [unknown, unknown][] = isMap(value) ? [...value] : Object.entries(value)
  const given = entries.filter(([, each]) => each !== undefined)
  return new Map(given.map(([key, each]) => [String(key), jsonOf(each, depth + 1)]))
}
