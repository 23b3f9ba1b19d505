// The types for records, table updates and windowed keys.
import type { RecordHeader } from '../../../protocol/records/index.ts'

export type Headers = readonly RecordHeader[]

/** A record with deserialized key and value. */
export interface StreamRecord<K, V> {
  readonly key: K
  readonly value: V
  /** Milliseconds since the epoch. */
  readonly timestamp: number
  readonly headers: Headers
}

/** Milliseconds since the epoch, also as a `bigint` or a numeric string, or a `Date`. */
export type Timestamp = number | bigint | string | Date

/** A record that a custom processor forwards. */
export interface ForwardedRecord<K, V> {
  readonly key: K
  readonly value: V
  /** Default: the timestamp of the current input record, or the time of the punctuation. */
  readonly timestamp?: Timestamp | null | undefined
  /** Default: none. */
  readonly headers?: Headers | undefined
}

/** The position of the current record in its input topic. */
export interface RecordMetadata {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/**
 * An update of a table. `oldValue` may be null for an existing row if no later operator needs it.
 */
export interface Change<V> {
  readonly newValue: V | null
  readonly oldValue: V | null
}

/**
 * The start and end of a window, in milliseconds since the epoch. The end is exclusive for time
 * windows, and inclusive for sliding windows and sessions.
 */
export interface Window {
  readonly start: number
  readonly end: number
}

/** The key of a windowed table, which combines the record key with a window. */
export interface Windowed<K> {
  readonly key: K
  readonly window: Window
}

/** A record as the runtime sees it. Only the DSL knows the actual key and value types. */
export type AnyRecord = StreamRecord<unknown, unknown>
export type Receive = (record: AnyRecord) => void

/** Returns a copy of a record with another value. It is several times faster than a spread. */
export function withValue<K, V>(record: StreamRecord<K, unknown>, value: V): StreamRecord<K, V> {
  return { key: record.key, value, timestamp: record.timestamp, headers: record.headers }
}

/** Like `withValue`, with another key too. */
export function withKeyValue<K, V>(record: AnyRecord, key: K, value: V): StreamRecord<K, V> {
  return { key, value, timestamp: record.timestamp, headers: record.headers }
}
