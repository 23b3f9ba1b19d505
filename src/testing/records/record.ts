// The records that tests read and produce, with keys and values as strings or as bytes.
import type { ConsumedRecord } from '../../client/consume.ts'
import type { Partitioner } from '../../client/partitioner.ts'
import type { OutgoingRecord } from '../../client/produce.ts'

/** A record in a topic, with its key, value and headers decoded as text. */
export class KafkaRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** The timestamp set by the producer or the broker, in milliseconds since the epoch. */
  readonly timestamp: number
  /** The key, decoded as UTF-8, or null if the record has none. */
  readonly key: string | null
  /** The value, decoded as UTF-8, or null for a tombstone. */
  readonly value: string | null
  /** The headers, decoded as UTF-8. If a name occurs several times, the last value wins. */
  readonly headers: Readonly<Record<string, string | null>>
  readonly #record: ConsumedRecord

  constructor(topic: string, record: ConsumedRecord) {
    this.topic = topic
    this.partition = record.partition
    this.offset = record.offset
    this.timestamp = record.timestamp
    this.key = text(record.key)
    this.value = text(record.value)
    this.headers = Object.fromEntries(record.headers.map(({ key, value }) => [key, text(value)]))
    this.#record = record
  }

  /**
   * Parses the value as JSON, as in `record.json<Order>().total`. The type is not checked. Returns
   * null for a tombstone, and throws if the value is not valid JSON.
   */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- shorter than a cast
  json<Type = unknown>(): Type {
    if (this.value === null) return null as Type
    try {
      return JSON.parse(this.value) as Type
    } catch (error) {
      const where = `${this.topic}-${this.partition} at offset ${this.offset}`
      throw new Error(`The value of the record in ${where} is not valid JSON: ${this.value}`, {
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

function text(bytes: Uint8Array | null): string | null {
  if (bytes === null) return null
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString()
}

/**
 * A key or value for `produce`. Strings, bytes and null are sent unchanged, and other values as
 * JSON.
 */
export type Content = string | Uint8Array | null | object | number | boolean

/** A record for `kafka.produce()`. */
export interface RecordToSend {
  /** The key. Default: no key. */
  readonly key?: Content
  /** The value, or null for a tombstone. */
  readonly value: Content
  readonly headers?: Readonly<Record<string, string | Uint8Array>>
  /** The target partition. Default: chosen by the key's hash, or round-robin without a key. */
  readonly partition?: number
  /**
   * The timestamp in milliseconds since the epoch. Default: the current time on the broker's clock.
   */
  readonly timestamp?: number
  /** The key's hash: 'murmur2' (Java, the default), 'crc32' (librdkafka) or 'fnv1a' (Sarama). */
  readonly partitioner?: Partitioner
}

/** A record whose headers are [name, value] pairs, so that a name can occur several times. */
export interface RecordWithHeaderList extends Omit<RecordToSend, 'headers'> {
  readonly headers: readonly HeaderPair[]
}

export type HeaderPair = readonly [name: string, value: string | Uint8Array | null]

export function headerPairs(
  headers: RecordToSend['headers'] | readonly HeaderPair[] = [],
): readonly HeaderPair[] {
  return Array.isArray(headers) ? headers : Object.entries(headers)
}

/**
 * Converts a record for the client. `nextPartition` chooses the partition of a record without a
 * key.
 */
export function outgoing(
  record: RecordToSend | RecordWithHeaderList,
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
  return Buffer.from(typeof content === 'string' ? content : JSON.stringify(content))
}
