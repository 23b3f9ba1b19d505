// The events of a trace, and its limits. These fields are all that a trace can contain: requests
// are never copied, so credentials and configuration values cannot reach a trace.
import { startOf } from '../../../base/printable.ts'

/** A trace keeps its latest events, up to this number and up to MAX_TRACE_BYTES. */
export const MAX_EVENTS = 100_000
export const MAX_TRACE_BYTES = 32 * 1024 * 1024
/** Applies to each key, value and header value. Truncated data is not decoded with a schema. */
export const MAX_PAYLOAD_BYTES = 16 * 1024
/** A trace omits a record's further headers. */
export const MAX_HEADERS = 32
export const MAX_TEXT_LENGTH = 4000

/** The name of the note that has the fixture's explanation of a failed wait. */
export const EXPLANATION = 'explanation'

export type EventKind =
  | 'write'
  /** A write that the broker recognized as a retry, and did not append again. */
  | 'retry'
  | 'delivery'
  | 'commit'
  | 'acknowledge'
  | 'poll'
  | 'position'
  | 'join'
  | 'assign'
  | 'rebalance'
  | 'leave'
  | 'eviction'
  | 'disconnect'
  | 'transaction'
  | 'admin'
  | 'error'
  | 'fault'
  | 'hazard'
  | 'finding'
  | 'clock'
  | 'reset'
  /** The recording was paused. */
  | 'gap'
  /** The test read a topic without waiting. */
  | 'read'
  | 'wait'
  | 'wait-end'
  | 'timeout'
  | 'note'

export interface EventFields {
  readonly kind: EventKind
  /** The client ID. Absent if the test itself caused the event. */
  readonly client?: string | undefined
  readonly text?: string | undefined
  readonly detail?: string | undefined
  readonly advice?: string | undefined
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  readonly offset?: number | undefined
  /** The end of the range that a share consumer has acknowledged. */
  readonly lastOffset?: number | undefined
  /** The topics of an event that can concern several. */
  readonly topics?: readonly string[] | undefined
  readonly group?: string | undefined
  /** The transactional ID. */
  readonly transaction?: string | undefined
  /** The name of a Kafka error. */
  readonly error?: string | undefined
  /** The API of a request, the kind of a hazard or finding, or the call that a wait stands for. */
  readonly name?: string | undefined
  /** The outcome of a hazard or transaction, or 'deleted' for topics. */
  readonly outcome?: string | undefined
  /** For folded repetitions: their number, if it is more than one. */
  readonly count?: number | undefined
  readonly heartbeats?: number | undefined
  /** The time from the first repetition to the last, or the length of a wait that has ended. */
  readonly durationMs?: number | undefined
  /** For a read: the offset of the last record that it returned, by partition. */
  readonly lastOffsets?: Readonly<Record<number, number>> | undefined
  /** For a read or a timeout: the connected consumers, which may have joined before the trace. */
  readonly members?: readonly TracedMember[] | undefined
  /** For a timeout: the record that almost matched. */
  readonly nearMiss?: NearMiss | undefined
  /** For a transaction that the broker aborted: the reason, such as "it timed out". */
  readonly cause?: string | undefined
}

export interface TracedMember {
  readonly client: string
  readonly group: string
  /** The subscription with which the member joined. */
  readonly topics: readonly string[]
}

export interface NearMiss {
  readonly partition: number
  readonly offset: number
  /** A clause such as `its key is "7 ", not "7"`. */
  readonly difference: string
}

export interface TraceEvent extends EventFields {
  /** Milliseconds since the epoch. The fraction only orders the events of one millisecond. */
  readonly time: number
  readonly content?: RecordContent | undefined
}

export interface RecordContent {
  readonly timestamp: number
  readonly key: Payload | null
  readonly value: Payload | null
  readonly headers: readonly (readonly [name: string, value: Payload | null])[]
  readonly headerCount: number
}

export interface Payload {
  /** The first MAX_PAYLOAD_BYTES bytes, as a Latin-1 string, which JSON can carry. */
  readonly bytes: string
  readonly size: number
  /** Set once the schema registry has been asked. */
  decoded?: { readonly json: string; readonly format: string } | { readonly problem: string }
}

export interface Position {
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  readonly offset?: number | undefined
}

/** Formats a position as `orders-0@7`, without the parts that are unknown. */
export function positionText({ topic = '', partition, offset }: Position): string {
  if (partition === undefined) return topic
  return `${topic}-${partition}${offset === undefined ? '' : `@${offset}`}`
}

/** Tells the failures with one title apart, such as retries or the rows of a parameterized test. */
export function numberedTitle(title: string, nth = 1): string {
  return nth > 1 ? `${title} (failure ${nth})` : title
}

export function durationText(ms: number): string {
  if (ms < 1000) return `${Math.round(ms)} ms`
  const units = [
    ['d', 86_400_000],
    ['h', 3_600_000],
    ['min', 60_000],
  ] as const
  const [unit, size] = units.find(([, length]) => ms >= 2 * length) ?? ['s', 1000]
  return `${Number((ms / size).toFixed(1))} ${unit}`
}

export function truncateText(text: string, maxLength = MAX_TEXT_LENGTH): string {
  return text.length > maxLength ? `${startOf(text, maxLength - 3)}...` : text
}
