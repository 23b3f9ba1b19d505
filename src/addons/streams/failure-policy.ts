// Implements the `unreadableRecords` and `failedRecords` error policies, and builds dead letters.
import { BrokenInvariant } from '../../../base/assert.ts'
import { isError } from '../../../base/built-in-types.ts'
import { isoTime } from '../../../base/clock.ts'
import { invalid, kindOf } from './arguments.ts'
import { messageOf, StreamsError, type StreamsErrorCode } from './errors.ts'
import type { HeldResult } from './processor.ts'
import type { Headers, RecordMetadata } from './record.ts'
import type { DecodeStep, RawRecord } from './record-queue.ts'

/**
 * What to do with a record that cannot be deserialized or processed: 'fail' stops the application,
 * 'skip' drops the record, and `{ deadLetterTopic }` sends it to that topic.
 */
export type ErrorPolicy = 'fail' | 'skip' | { readonly deadLetterTopic: string }

/**
 * A placeholder for the input record when a punctuator fails. It has the same values as in Kafka
 * Streams.
 */
interface NoRecord extends Omit<RawRecord, 'topic'> {
  readonly topic: null
}

/** The input that was being processed when something failed. */
export type Origin = RawRecord | NoRecord

export interface DeadLetter extends Pick<RawRecord, 'key' | 'value' | 'timestamp' | 'headers'> {
  readonly topic: string
  readonly partition: null
}

/** These errors are not about one record, so no policy applies to them. */
const FATAL: readonly StreamsErrorCode[] = [
  'INVALID_TOPOLOGY',
  'BUFFER_FULL',
  'CHANGELOG',
  'STATE',
  'CLOSED',
]

export function isFatal(error: unknown): boolean {
  if (error instanceof BrokenInvariant) return true
  return error instanceof StreamsError && FATAL.includes(error.code)
}

export function punctuatorOrigin(timestamp: number): Origin {
  return { topic: null, partition: -1, offset: -1, timestamp, key: null, value: null, headers: [] }
}

const SERDE_REMEDY =
  'Check that the serde matches the format of the topic. The option unreadableRecords sets how ' +
  'such records are handled'

const DECODE_FAILURES: Readonly<Record<DecodeStep, readonly [problem: string, remedy: string]>> = {
  key: ['the key serde failed', SERDE_REMEDY],
  value: ['the value serde failed', SERDE_REMEDY],
  timestamp: ['its timestamp is not usable', "Pass an extractor in the source's timestamp option"],
  extractor: [
    'the timestamp extractor failed',
    "The source's timestamp option must return a number or a Date. Convert text with Date.parse()",
  ],
}

export function unreadableError(raw: RawRecord, cause: unknown, step: DecodeStep): StreamsError {
  const [problem, remedy] = DECODE_FAILURES[step]
  const reason = messageOf(cause).replace(/\.$/, '')
  const hint = (step === 'extractor' && tombstoneHint(raw)) || `. ${remedy}`
  const what = `${describeRecord(raw)} cannot be read: ${problem}: ${reason}${hint}`
  return new StreamsError('UNREADABLE_RECORD', what, cause)
}

/** Creates a PROCESSING_FAILED error. `raw` is null for a punctuator. */
export function processingError(task: string, raw: RawRecord | null, cause: unknown): StreamsError {
  const what =
    raw === null
      ? `a punctuator of task ${task}, or an operator after it, failed`
      : `${describeRecord(raw)} could not be processed`
  const message = `${what}: ${messageOf(cause)}${tombstoneHint(raw)}`
  return new StreamsError('PROCESSING_FAILED', message, cause)
}

/** The record cache passes this as the value of an input record whose content it did not keep. */
export const UNKNOWN_VALUE = new Uint8Array(0)

function tombstoneHint(raw: RawRecord | null): string {
  if (raw === null || raw.value !== null) return ''
  return '. The record is a tombstone: its value is null. Handle null, or filter such records out'
}

/**
 * Builds a dead letter: the input record as received, plus the error headers that Kafka Streams
 * uses (KIP-1034). If the failure was in a buffered result that the input record merely released,
 * two more headers identify that result.
 */
export function deadLetter(
  topic: string,
  origin: Origin,
  error: Error,
  held?: HeldResult,
): DeadLetter {
  const { key, value, timestamp } = origin
  const cause = isError(error.cause) ? error.cause : error
  const texts = {
    exception: cause.name,
    message: cause.message,
    stacktrace: cause.stack ?? '',
    topic: origin.topic,
    partition: String(origin.partition),
    offset: String(origin.offset),
  }
  const added: Headers = Object.entries(texts).map(([name, text]) => ({
    key: `__streams.errors.${name}`,
    value: text === null ? null : Buffer.from(text),
  }))
  const headers = [...origin.headers, ...added, ...(held === undefined ? [] : headersOf(held))]
  return { topic, partition: null, key, value, timestamp, headers }
}

/** The default of message.timestamp.after.max.ms. */
const MAX_AHEAD_MS = 3_600_000

/** Replaces a future timestamp for which the broker would reject the dead letter. */
export function deadLetterTime(timestamp: number, now: number): number {
  return timestamp > now + MAX_AHEAD_MS ? now : timestamp
}

function headersOf({ serializeKey, timestamp }: HeldResult): Headers {
  return [
    { key: '__samsa.errors.result.key', value: serializeKey() },
    { key: '__samsa.errors.result.timestamp', value: Buffer.from(String(timestamp)) },
  ]
}

export function describeRecord({ topic, partition, offset }: RecordMetadata): string {
  return `the record at offset ${offset} of ${topic}-${partition}`
}

const MAX_DESCRIBED_KEY_BYTES = 60

/** Returns the start of a key as quoted text, or in hexadecimal if it is not text. */
export function describeKey(key: Uint8Array): string {
  const bytes = Buffer.from(key.subarray(0, MAX_DESCRIBED_KEY_BYTES))
  const text = bytes.toString()
  const rest = bytes.length < key.length ? '...' : ''
  return /[\p{C}\uFFFD]/u.test(text) ? `0x${bytes.toString('hex')}${rest}` : `'${text}${rest}'`
}

/** The highest time that a Date can hold. */
const MAX_DATE_MS = 8.64e15

export function describeTime(timestamp: number): string {
  return Math.abs(timestamp) <= MAX_DATE_MS ? isoTime(timestamp) : String(timestamp)
}

/** Throws on an unknown error policy, which would otherwise be treated as a dead-letter topic. */
export function requirePolicies(options: {
  readonly unreadableRecords?: ErrorPolicy
  readonly failedRecords?: ErrorPolicy
}): void {
  for (const name of ['unreadableRecords', 'failedRecords'] as const) {
    const policy = options[name] ?? 'fail'
    if (policy === 'fail' || policy === 'skip') continue
    if (typeof policy === 'object' && typeof policy.deadLetterTopic === 'string') continue
    const found =
      typeof policy === 'object' ? 'an object without a string deadLetterTopic' : kindOf(policy)
    throw invalid(
      `Invalid value for ${name}: expected 'fail', 'skip' or { deadLetterTopic: 'TOPIC' }, ` +
        `but got ${found}`,
    )
  }
}

export function deadLetterTopicsOf(...policies: readonly (ErrorPolicy | undefined)[]): string[] {
  return policies.flatMap((policy) =>
    typeof policy === 'object' && policy !== null ? policy.deadLetterTopic : [],
  )
}
