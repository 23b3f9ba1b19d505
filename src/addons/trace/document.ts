// The data that a trace's HTML file embeds and its page displays.
import { truncateText, type EventFields, positionText } from './events.ts'

const MAX_QUOTED_LENGTH = 60

export interface TraceDocument {
  readonly title: string
  /** The test runner's failure message. */
  readonly failure?: string | undefined
  readonly failedAt?: FailedLine | undefined
  readonly diagnosis?: Diagnosis | undefined
  /** One timeline, or those of the calm round and a hazard round. The diagnosis is of the last. */
  readonly timelines: readonly Timeline[]
  /** Notes on omitted events and values, and other caveats. */
  readonly notices: readonly string[]
}

/** The line of the test that has failed. */
export interface FailedLine {
  readonly file: string
  readonly line: number
  readonly code?: string
}

export interface Diagnosis {
  readonly sentence: string
  /** False if the test has supplied the sentence. */
  readonly isInferred?: boolean
  readonly advice?: string | undefined
  /** The index of the event that shows the cause. */
  readonly event?: number | undefined
}

export interface Timeline {
  readonly label?: string | undefined
  /** Whether the console has recorded it. Events may then be missing at any point. */
  readonly isLive?: boolean | undefined
  /** Milliseconds since the epoch. */
  readonly startedAt: number
  /** The names of the lanes. The first is that of the test or, if live, of the broker. */
  readonly lanes: readonly string[]
  readonly events: readonly ShownEvent[]
  readonly records: readonly ShownRecord[]
}

export interface ShownEvent extends EventFields {
  /** Milliseconds since `startedAt`. */
  readonly at: number
  readonly lane: number
  /** An index into `records`. The event then has no position of its own. */
  readonly record?: number | undefined
  /** Identifies a partition's log. Offsets start over after a reset or a topic's deletion. */
  readonly log?: number | undefined
  /** From 2: how often this group has received the record, or this client has written its like. */
  readonly nth?: number | undefined
}

export type TransactionOutcome = 'open' | 'committed' | 'aborted'

export interface ShownRecord {
  readonly topic: string
  readonly partition: number
  /** Unknown if the write failed, or used acks=0 and nobody has received the record. */
  readonly offset?: number | undefined
  readonly log: number
  readonly timestamp: number
  readonly key: ShownPayload | null
  readonly value: ShownPayload | null
  readonly headers?: readonly (readonly [name: string, value: ShownPayload | null])[] | undefined
  readonly omittedHeaders?: number | undefined
  readonly transaction?: TransactionOutcome | undefined
}

/** A string stands for complete UTF-8 text. */
export type ShownPayload = string | { readonly text: string; readonly note: string }

export function textOf(payload: ShownPayload | null): string | null {
  if (payload === null) return null
  return typeof payload === 'string' ? payload : payload.text
}

/** Quotes a text key, so that spaces and quotation marks in it are visible. */
export function keyText(key: ShownPayload | null, maxLength: number): string {
  if (key === null) return 'null'
  return truncateText(typeof key === 'string' ? JSON.stringify(key) : key.text, maxLength)
}

/** Names a record in a sentence, by its position and its key or value. */
export function recordText(
  { records }: Timeline,
  index: number,
  part: 'key' | 'value' = 'key',
): string {
  const record = records[index]!
  const content =
    part === 'key' && record.key !== null
      ? `key ${keyText(record.key, MAX_QUOTED_LENGTH)}`
      : `value ${truncateText(`${textOf(record.value)}`, MAX_QUOTED_LENGTH)}`
  return `${positionText(record)} (${content})`
}
