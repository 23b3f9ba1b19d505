// Records of a topology, changes of tables, and keys with a window.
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

/** Origin of the current record. */
export interface RecordMetadata {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** An update of a table. `oldValue` is null unless a later operator needs it. */
export interface Change<V> {
  readonly newValue: V | null
  readonly oldValue: V | null
}

/** Start and end in milliseconds. The end of a time window is exclusive, that of a session
 * inclusive. */
export interface Window {
  readonly start: number
  readonly end: number
}

/** Key of a windowed table: the key of the records and their window. */
export interface Windowed<K> {
  readonly key: K
  readonly window: Window
}

/** Records as the topology handles them, whose types only the DSL knows. */
export type AnyRecord = StreamRecord<unknown, unknown>
export type Receive = (record: AnyRecord) => void
