// The records that tests read and produce, with keys and values as strings or as bytes.
//
// `produce` sends an ArrayBuffer as bytes, a Map as a JSON object and a Set as a JSON array.
import { isMap, tagOf } from '../../../base/built-in-types.ts'
import { parseExact } from '../../../base/exact-json.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { parseRecordSchema, type RecordSchema } from '../../client/records/record-schema.ts'
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import type { Partitioner } from '../../client/partitioner.ts'
import type { OutgoingRecord } from '../../client/producer/produce.ts'

export const PARTS = ['key', 'value'] as const
export type RecordPart = (typeof PARTS)[number]

/** A key or value that has a schema ID, as JSON text, or the reason why it cannot be decoded. */
export type Decoding = { readonly json: string } | { readonly error: string }
type DecodePart = (part: RecordPart) => Decoding | undefined

export const NO_REGISTRY =
  'No schema registry is running. Start the fixture with its schema registry option, or with a ' +
  'seed that has schemas.'

/** A record in a topic, with its key, value and headers decoded as text. */
export class KafkaRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** The timestamp set by the producer or the broker, in milliseconds since the epoch. */
  readonly timestamp: number
  /**
   * The key as text, or null if the record has none. A key with a schema is its decoded string, or
   * its JSON if it is not a string.
   */
  readonly key: string | null
  /** The value, decoded as UTF-8, or null for a tombstone. */
  readonly value: string | null
  /** The headers, decoded as UTF-8. If a name occurs several times, the last value wins. */
  readonly headers: Readonly<Record<string, string | null>>
  readonly #record: ConsumedRecord
  readonly #decode: DecodePart

  constructor(topic: string, record: ConsumedRecord, decode: DecodePart) {
    this.topic = topic
    this.partition = record.partition
    this.offset = record.offset
    this.timestamp = record.timestamp
    this.key = decodedText(decode('key')) ?? text(record.key)
    this.value = text(record.value)
    this.headers = Object.fromEntries(record.headers.map(({ key, value }) => [key, text(value)]))
    this.#record = record
    this.#decode = decode
  }

  /** For internal use. Returns -1 unless the producer was idempotent. */
  static producerIdOf(record: KafkaRecord): number {
    return record.#record.producerId
  }

  /** For internal use. Returns undefined if the key or value is null or has no schema ID. */
  static decodingOf(record: KafkaRecord, part: RecordPart): Decoding | undefined {
    return record.#decode(part)
  }

  /**
   * Decodes the value with its Avro, Protobuf or JSON schema from the fixture's registry. An
   * integer beyond 2^53 is a bigint, and bytes are base64. The type is not checked. Returns null
   * for a tombstone, and throws if the value cannot be decoded.
   */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- shorter than a cast
  decoded<Type = unknown>(): Type {
    return this.#decodePart('value') as Type
  }

  /** Like `decoded`, for the key. Returns null if the record has none. */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- shorter than a cast
  decodedKey<Type = unknown>(): Type {
    return this.#decodePart('key') as Type
  }

  #decodePart(part: RecordPart): unknown {
    if (this[part] === null) return null
    const decoding = this.#decode(part) ?? { error: 'It has no schema ID.' }
    if ('json' in decoding) return parseExact(decoding.json)
    const where = `${this.topic}-${this.partition} at offset ${this.offset}`
    throw new Error(`Cannot decode the ${part} of the record in ${where}. ${decoding.error}`)
  }

  /**
   * Parses the value as JSON, as in `record.json<Order>().total`. An integer beyond 2^53 is a
   * bigint. The type is not checked. Returns null for a tombstone, and throws if the value is not
   * valid JSON.
   */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- shorter than a cast
  json<Type = unknown>(): Type {
    if (this.value === null) return null as Type
    try {
      return parseExact(this.value) as Type
    } catch (error) {
      const where = `${this.topic}-${this.partition} at offset ${this.offset}`
      const detail = this.#decode('value') ? 'it has a schema ID. Use decoded().' : this.value
      throw new Error(`The value of the record in ${where} is not valid JSON: ${detail}`, {
        cause: error,
      })
    }
  }

  /** Returns the undecoded key, or null if the record has none. */
  keyBytes(): Uint8Array | null {
    return this.#record.key
  }

  /** Returns the undecoded value, or null for a tombstone. */
  valueBytes(): Uint8Array | null {
    return this.#record.value
  }

  /** Returns the bytes of the last header with this name, or undefined if there is none. */
  headerBytes(name: string): Uint8Array | null | undefined {
    return this.#record.headers.findLast(({ key }) => key === name)?.value
  }
}

function decodedText(decoding: Decoding | undefined): string | undefined {
  if (decoding === undefined || !('json' in decoding)) return undefined
  const { json } = decoding
  return json.startsWith('"') ? (JSON.parse(json) as string) : json
}

function text(bytes: Uint8Array | null): string | null {
  if (bytes === null) return null
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString()
}

/**
 * A key or value for `produce`. Without a schema, strings, bytes and null are sent unchanged, and
 * other values as JSON.
 */
export type Content = string | Uint8Array | null | object | number | boolean

/**
 * A subject in the fixture's schema registry, such as 'orders-value'. An object can also select a
 * version (default: the latest) and a Protobuf message (default: the first). Null means no schema.
 */
export type SchemaChoice =
  | string
  | null
  | { readonly subject: string; readonly version?: number; readonly message?: string }

/** A record for `kafka.produce()`. */
export interface RecordToSend {
  /** The key. Default: no key. */
  readonly key?: Content
  /** The value, or null for a tombstone. */
  readonly value: Content
  /** Like `valueSchema`, for the key and the subject TOPIC-key, which encodes strings too. */
  readonly keySchema?: SchemaChoice
  /**
   * Encodes the value with this schema, in Confluent's wire format. Null stays a tombstone.
   * Default: the subject TOPIC-value if it exists, unless the value is a string or bytes.
   */
  readonly valueSchema?: SchemaChoice
  /** An object, or [name, value] pairs, in which a name can occur several times. */
  readonly headers?: Readonly<Record<string, HeaderPair[1]>> | readonly HeaderPair[]
  /** The target partition. Default: chosen by the key's hash, or round-robin without a key. */
  readonly partition?: number
  /**
   * The timestamp in milliseconds since the epoch. Default: the current time, plus what
   * `clock.advance` has added since the last reset.
   */
  readonly timestamp?: number
  /** The key's hash: 'murmur2' (Java, the default), 'crc32' (librdkafka) or 'fnv1a' (Sarama). */
  readonly partitioner?: Partitioner
}

/** Returns the schema that the record names. Throws StartFailure. */
export function schemaOf(
  record: { readonly keySchema?: unknown; readonly valueSchema?: unknown },
  part: RecordPart,
): RecordSchema | null | undefined {
  return parseRecordSchema(record[`${part}Schema`], (why) => {
    throw usageFailure(`Invalid ${part}Schema. ${why}`)
  })
}

/** Returns the parts that must be encoded. As in Confluent's serializers, null is not encoded. */
export function partsWithSchema(record: RecordToSend): RecordPart[] {
  return PARTS.filter(
    (part) => (record[`${part}Schema`] ?? null) !== null && (record[part] ?? null) !== null,
  )
}

export type HeaderPair = readonly [name: string, value: string | Uint8Array | null]

export function headerPairs(headers: RecordToSend['headers'] = []): readonly HeaderPair[] {
  if (isMap(headers)) return [...headers] as HeaderPair[]
  return Array.isArray(headers) ? headers : Object.entries(headers)
}

/**
 * Converts a record for the client. `nextPartition` chooses the partition of a record without a
 * key.
 */
export function toProducerRecord(
  record: RecordToSend,
  now: number,
  nextPartition: () => number,
): OutgoingRecord {
  const { value, headers, partitioner, timestamp = now } = record
  const key = bytesOf(record.key)
  const turn = key === null ? nextPartition() : undefined
  const partition = record.partition ?? turn
  return {
    key,
    value: bytesOf(value),
    timestamp,
    partitioner,
    headers: headerPairs(headers).map(([name, text]) => ({ key: name, value: bytesOf(text) })),
    ...(partition === undefined ? {} : { partition }),
  }
}

export function bytesOf(content: Content | undefined): Uint8Array | null {
  if (content === null || content === undefined) return null
  if (ArrayBuffer.isView(content)) {
    return new Uint8Array(content.buffer, content.byteOffset, content.byteLength)
  }
  if (isArrayBuffer(content)) return new Uint8Array(content)
  return Buffer.from(typeof content === 'string' ? content : jsonOf(content))
}

export function isArrayBuffer(value: unknown): value is ArrayBufferLike {
  return tagOf(value).endsWith('ArrayBuffer]')
}

interface RawJson {
  rawJSON(text: string): unknown
}

/** For the control port, an object with only this member stands for its base64 text's bytes. */
export const BYTES_MEMBER = '$samsa.bytes'

/**
 * Like JSON.stringify, which would write each Map and Set as {}, and reject a bigint. With
 * `marksBytes`, a Buffer is written with BYTES_MEMBER.
 */
export function jsonOf(content: unknown, marksBytes = false): string {
  return JSON.stringify(content, function (this: Record<string, unknown>, name, value: unknown) {
    // `value` is the result of toJSON.
    const source = this[name]
    if (marksBytes && Buffer.isBuffer(source)) return { [BYTES_MEMBER]: source.toString('base64') }
    if (typeof value === 'bigint') return (JSON as JSON & RawJson).rawJSON(String(value))
    if (isMap(value)) return Object.fromEntries(value) as unknown
    return tagOf(value) === '[object Set]' ? [...(value as Set<unknown>)] : value
  })
}
