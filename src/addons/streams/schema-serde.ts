// A serde for records in Confluent's wire format, with Avro, Protobuf or JSON Schema. The formats
// are loaded by the first call.
import { systemClock } from '../../../base/clock.ts'
import { tcpNetwork } from '../../net/tcp-network.ts'
import { invalid } from './arguments.ts'
import type { Serde } from './serdes.ts'

export interface SchemaSerdeOptions<T> {
  /** Of the registry, with `user:password@` if it asks for a login. */
  readonly url: string
  /** Such as `orders-value`. */
  readonly subject: string
  /**
   * Values are written with it, and Avro's are read into its fields. Default: the subject's latest
   * schema for writing, and each record's own for reading.
   */
  readonly schema?: string
  /** Default: AVRO. */
  readonly schemaType?: 'AVRO' | 'PROTOBUF' | 'JSON'
  readonly references?: readonly { name: string; subject: string; version: number }[]
  /** false: `schema` has to be in the subject already. */
  readonly autoRegister?: boolean
  /** The Protobuf message that is written. Default: the first. */
  readonly message?: string
  /** Read and write top-level Avro "bytes" values with their length, as earlier releases did. */
  readonly avroLengthPrefix?: boolean
  /** For https: certificates of authorities (PEM), in place of those that Node trusts. */
  readonly ca?: string
  /** Receives each value that was read. It may throw, or return another value. */
  readonly check?: (value: unknown) => T
}

export interface SchemaSerde<T> extends Serde<T> {
  /** Fetches the schema of a record. Await it before `deserialize` outside a topology. */
  prepare(bytes: Uint8Array): Promise<unknown> | undefined
}

/** Rejects if the registry is not there or refuses the schema; the error has its `status`. */
export async function schemaSerde<T = unknown>(
  options: SchemaSerdeOptions<T>,
): Promise<SchemaSerde<T>> {
  const { url, subject, schema, schemaType = 'AVRO', references, ca, check } = options
  if (typeof url !== 'string' || typeof subject !== 'string')
    throw invalid('schemaSerde needs a url and a subject')
  if (schema !== undefined && typeof schema !== 'string')
    throw invalid('the schema of schemaSerde is a text')
  const { openValueSerde, RegistryClient } = await import('../registry/bundled-formats.ts')
  const tls = { checksHost: true, trusted: ca === undefined ? undefined : [ca] }
  const registry = new RegistryClient({ url, tls, network: tcpNetwork(), clock: systemClock() })
  const serde = await openValueSerde(registry, {
    subject,
    schema: schema === undefined ? undefined : { type: schemaType, text: schema, references },
    isLookUp: options.autoRegister === false,
    message: options.message,
    avroLengthPrefix: options.avroLengthPrefix,
  })
  const deserialize = (bytes: Uint8Array) => {
    const value = serde.deserialize(bytes)
    return check === undefined ? (value as T) : check(value)
  }
  return { ...serde, deserialize }
}
