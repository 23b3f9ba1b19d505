// A serde for Confluent's wire format, with Avro, Protobuf or JSON Schema. The format libraries are
// loaded on first use.
import { keepProcessAlive, systemClock } from '../../../base/clock.ts'
import { tcpNetwork } from '../../net/tcp-network.ts'
import { invalid } from './arguments.ts'
import { FIND_OUTDATED } from './schema-watch.ts'
import type { Serde } from './serdes.ts'

export interface SchemaSerdeOptions<T> {
  /** The URL of the schema registry. Include `user:password@` if it requires authentication. */
  readonly url: string
  /** The subject name, such as `orders-value`. */
  readonly subject: string
  /**
   * The schema for writing values. With Avro and Protobuf it is also the reader schema. Default:
   * the subject's latest schema for writing, and each record's own schema for reading.
   */
  readonly schema?: string
  /** The format of `schema`. Default: 'AVRO'. */
  readonly schemaType?: 'AVRO' | 'PROTOBUF' | 'JSON'
  readonly references?: readonly { name: string; subject: string; version: number }[]
  /**
   * Whether to register `schema`. If false, it must already be registered under the subject.
   * Default: true.
   */
  readonly autoRegister?: boolean
  /** The Protobuf message type to read and write. Default: the first message in the schema. */
  readonly message?: string
  /**
   * Read and write top-level Avro "bytes" values with a length prefix, as earlier releases did.
   * Default: false.
   */
  readonly avroLengthPrefix?: boolean
  /** The CA certificates for an https URL, in PEM format. Default: the CAs that Node.js trusts. */
  readonly ca?: string
  /** Validates each deserialized value. It can throw, or return a different value. */
  readonly check?: (value: unknown) => T
}

export interface SchemaSerde<T> extends Serde<T> {
  /** Fetches the schema of a record. Await it before `deserialize` outside a topology. */
  prepare(bytes: Uint8Array): Promise<unknown> | undefined
}

/**
 * Creates a serde that uses a schema registry. Rejects if the registry is unreachable or rejects
 * the schema. An error response from the registry carries its HTTP `status`.
 */
export async function schemaSerde<T = unknown>(
  options: SchemaSerdeOptions<T>,
): Promise<SchemaSerde<T>> {
  const { url, subject, schema, schemaType = 'AVRO', references, ca, check } = options
  if (typeof url !== 'string' || typeof subject !== 'string')
    throw invalid('schemaSerde requires the options url and subject, as strings')
  if (schema !== undefined && typeof schema !== 'string')
    throw invalid('the schema option of schemaSerde must be a string')
  const { openValueSerde, RegistryClient } = await import('../registry/bundled-formats.ts')
  const tls = { checksHost: true, trusted: ca === undefined ? undefined : [ca] }
  const registry = new RegistryClient({ url, tls, network: tcpNetwork(), clock: systemClock() })
  const opening = openValueSerde(registry, {
    subject,
    schema: schema === undefined ? undefined : { type: schemaType, text: schema, references },
    isLookUp: options.autoRegister === false,
    message: options.message,
    avroLengthPrefix: options.avroLengthPrefix,
  })
  // Between two attempts, the client has no open socket that would keep the process alive.
  const serde = await keepProcessAlive(() => opening)
  const prepare = (bytes: Uint8Array) => {
    const pending = serde.prepare(bytes)
    return pending && keepProcessAlive(() => pending)
  }
  const deserialize = (bytes: Uint8Array) => {
    const value = serde.deserialize(bytes)
    return check === undefined ? (value as T) : check(value)
  }
  const watched = { [FIND_OUTDATED]: () => registry.findOutdated() }
  return { ...serde, ...watched, prepare, deserialize }
}
