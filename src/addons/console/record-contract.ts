// The types of the console's HTTP API for reading, searching and writing records.
import type { Partitioner } from '../../client/partitioner-names.ts'
import type { Resend } from '../dead-letters/results.ts'
import type { Content, RecordDraft } from '../record-files/content.ts'
import type { Decoded, Decoders, Encoders, WithDecoders } from './schema-contract.ts'

/** A preview of a key, value or header for the record list. */
export interface ContentPreview {
  /** The content as text, possibly truncated. If `isBinary` is set, it is hexadecimal. */
  readonly text: string
  readonly bytes: number
  readonly isBinary?: true
  /** Set if `text` is truncated. */
  readonly isCut?: true
  /** The format that `text` was decoded from, such as "Avro shop.Order, schema 3". */
  readonly format?: string
  /** The reason why decoding failed. */
  readonly problem?: string
}

type TransactionMark = 'committed' | 'aborted' | 'open' | 'waiting'

export interface RecordRow {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: ContentPreview | null
  readonly value: ContentPreview | null
  readonly headers: readonly { readonly name: string; readonly value: ContentPreview | null }[]
  /** Set if `headers` contains only the record's first headers. */
  readonly hasMoreHeaders?: true
  /** Only set for records of idempotent producers. */
  readonly producerId?: number
  readonly transaction?: TransactionMark | undefined
  readonly fingerprint: string
}

export type Offsets = Readonly<Record<number, number>>

export type StartPosition =
  | { readonly at: 'newest' | 'oldest' }
  | { readonly at: 'offset'; readonly offset: number }
  | { readonly at: 'time'; readonly time: number }

export interface RecordsRequest extends WithDecoders {
  readonly topic: string
  /** The partitions to read, or null for all. */
  readonly partitions: readonly number[] | null
  readonly place: StartPosition
  /** The `next` value of the previous page. */
  readonly next?: Offsets
  readonly count: number
}

export interface RecordsPage {
  readonly rows: readonly RecordRow[]
  readonly next: Offsets
  readonly isAll: boolean
  /** The high watermarks at the time of the read. Live mode continues from them. */
  readonly ends: Offsets
  /** Partitions that could not be read because they have no leader. */
  readonly leaderless: readonly number[]
}

export interface RecordLocation {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** If set, the call fails unless the record at this offset still has this fingerprint. */
  readonly fingerprint?: string | undefined
}

export type { Content, RecordDraft }

export interface FullRecord {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: Content
  readonly value: Content
  readonly headers: readonly (readonly [name: string, value: Content])[]
  readonly fingerprint?: string
  readonly decoded?: { readonly key?: Decoded | undefined; readonly value?: Decoded | undefined }
}

/** Asks for the current transaction state of some records in one partition. */
export interface OutcomesRequest {
  readonly topic: string
  readonly partition: number
  readonly offsets: readonly number[]
}

export interface TransactionOutcome {
  readonly offset: number
  readonly transaction: TransactionMark
}

export interface LiveRequest extends WithDecoders {
  readonly topic: string
  readonly from: Offsets
}

export interface LiveLine {
  /** The new records, in order of arrival. */
  readonly rows: readonly RecordRow[]
  /** The number of new records that were omitted from `rows` because too many arrived at once. */
  readonly skipped: number
  /** The offsets at which to resume, for the partitions that have new records. */
  readonly next: Offsets
}

export interface SearchRequest extends WithDecoders {
  readonly topic: string
  readonly partitions: readonly number[] | null
  readonly text?: string
  /** Matches the records whose whole key, after decoding, is this text. */
  readonly key?: string
  readonly expression?: string
  /** The time zone for `time` in the expression, such as America/New_York (default: UTC). */
  readonly zone?: string
  /**
   * Limits the search to timestamps from `since` (inclusive) to `until` (exclusive), in
   * milliseconds.
   */
  readonly since?: number
  readonly until?: number
  /** Limits the search to the records from this offset on, in each partition. */
  readonly fromOffset?: number
}

export interface SearchLine {
  /** The matches found since the previous line, in no particular order. */
  readonly rows: readonly RecordRow[]
  readonly found: number
  /** The number of offsets scanned so far, out of `total`. */
  readonly done: number
  readonly total: number
  readonly isDone: boolean
  /** Fields that the expression uses but that no record had. */
  readonly unknown: readonly string[]
  /** Sentences that count the records that could not be parsed or had another type. */
  readonly doubts?: readonly string[]
  /** Partitions that were not searched because they have no leader. */
  readonly leaderless: readonly number[]
  /** In a search of several topics, the error that ended the search of this topic. */
  readonly failure?: string
}

export interface SearchAllRequest extends Pick<
  SearchRequest,
  'text' | 'key' | 'expression' | 'zone'
> {
  /** Topics that are not listed are decoded through the schema registry. */
  readonly decoders?: readonly (readonly [topic: string, decoders: Decoders])[]
}

export interface TopicRow extends RecordRow {
  readonly topic: string
}

/** `rows` and `failures` contain only the entries since the previous line. */
export interface SearchAllLine extends Pick<SearchLine, 'found' | 'done' | 'total' | 'isDone'> {
  readonly rows: readonly TopicRow[]
  readonly topics: number
  readonly failures: readonly { readonly topic: string; readonly reason: string }[]
  readonly doubts?: SearchAllLine['failures']
}

export interface ProduceRequest {
  readonly topic: string
  readonly records: readonly RecordDraft[]
  /** The serializers that convert the text of keys and values to bytes. */
  readonly encoders?: Encoders
}

export interface DeadLetterRef extends Omit<RecordLocation, 'topic'> {
  /** The topic that the user has confirmed. The record's headers must name it. */
  readonly to: string
}

export interface SendBackRequest {
  /** The dead letter topic. */
  readonly topic: string
  readonly records: readonly DeadLetterRef[]
  readonly resend?: Resend | undefined
  /** Replaces the key, value and headers of the only record. */
  readonly edit?: { readonly record: RecordDraft; readonly encoders?: Encoders }
}

export interface ProducedTo {
  readonly partition: number
  readonly offset: number
  readonly count: number
}

/** The result of writing records, including a write that partly failed. */
export interface WriteResult {
  readonly written: readonly ProducedTo[]
  /** The indexes of the records that were not acknowledged. */
  readonly left: readonly number[]
  /** The failure of the first record in `left`, or null if all records were written. */
  readonly failure: WriteFailure | null
}

export interface WriteFailure {
  readonly index: number
  readonly error: string
  /** True if the broker rejected this particular record, so other records may still be accepted. */
  readonly isOfRecord: boolean
  /**
   * The number of records in `left` that were sent but not acknowledged. They may have been
   * written.
   */
  readonly unsure: number
}

export interface CopyPlan {
  readonly from: string
  /** The clone's partition count, or null for the cluster's default. */
  readonly partitions: number | null
}

export interface CopyRequest {
  readonly from: string
  readonly to: string
  /** The hash for keys that move. By default, the keys must show it. */
  readonly partitioner?: Partitioner | undefined
}

export interface CopyLine {
  readonly copied: number
  readonly isDone: boolean
}
