// Reads the headers with which frameworks describe a record that they could not process. Both the
// page and the server use this file.
import type { Content, FullRecord } from './record-contract.ts'

/** The limit for one call, which has all its records in memory. */
export const MAX_SENT_BACK = 100

export interface DeadLetter {
  readonly exception: string | undefined
  readonly message: string | undefined
  readonly stackTrace: string | undefined
  /** Undefined if the record cannot be sent back. */
  readonly origin: { readonly topic: string; readonly partition: number | null } | undefined
}

/** Each list has the names of headers without the prefix, the most specific first. */
interface Convention {
  readonly prefix: string
  readonly exception: readonly string[]
  readonly message: readonly string[]
  readonly stackTrace: readonly string[]
  /** Matches the full names of all headers that describe the failure. */
  readonly added: RegExp
  readonly isSpring?: true
}

const SPRING = {
  exception: ['exception-cause-fqcn', 'exception-fqcn', 'key-exception-fqcn'],
  message: ['exception-message', 'key-exception-message'],
  stackTrace: ['exception-stacktrace', 'key-exception-stacktrace'],
  // Includes the count of attempts, with which a record would skip its retries.
  added: /^(kafka_(dlt|original|(key-)?exception)-|retry_topic-|springDeserializerException)/,
  isSpring: true,
} as const

/** Spring Cloud Stream. An application's own header, such as x-original-url, must not match. */
const CLOUD_STREAM_HEADER =
  /^x-(original-(topic|partition|offset|timestamp(-type)?)|exception-(fqcn|message|stacktrace))$/

const CONVENTIONS: readonly Convention[] = [
  { prefix: 'kafka_dlt-', ...SPRING },
  // Spring's retry topics use the same names without "dlt-".
  { prefix: 'kafka_', ...SPRING },
  { prefix: 'x-', ...SPRING, added: CLOUD_STREAM_HEADER },
  {
    prefix: '__connect.errors.',
    exception: ['exception.class.name'],
    message: ['exception.message'],
    stackTrace: ['exception.stacktrace'],
    added: /^__connect\.errors\./,
  },
  {
    prefix: '__streams.errors.',
    exception: ['exception'],
    message: ['message'],
    stackTrace: ['stacktrace'],
    added: /^__streams\.errors\./,
  },
]

/** Marks an input of samsa/streams that was already aggregated, and would be counted twice. */
const HELD_RESULT_HEADER = '__samsa.errors.result.timestamp'

/** Frameworks append their headers, so those of an earlier failure in another one come first. */
function lastConventions(headers: FullRecord['headers']): Convention[] {
  const matching = (name: string): Convention[] =>
    CONVENTIONS.filter(({ added }) => added.test(name))
  return headers.map(([name]) => matching(name)).findLast(({ length }) => length > 0) ?? []
}

/** Returns the headers that the record had before its last failure. */
export function originalHeaders(headers: FullRecord['headers']): FullRecord['headers'] {
  const [last] = lastConventions(headers)
  return headers.filter(([name]) => !last?.added.test(name))
}

/** Returns undefined if the headers are not those of a dead letter. */
export function deadLetterOf(headers: FullRecord['headers']): DeadLetter | undefined {
  const valuesOf = (name: string): Content[] =>
    headers.filter(([key]) => key === name).map(([, value]) => value)
  for (const { prefix, isSpring, exception, message, stackTrace } of lastConventions(headers)) {
    const latest = (names: readonly string[]): string | undefined =>
      names.map((name) => textOf(valuesOf(prefix + name).at(-1))).find(Boolean)
    // Spring can add an origin for each topic that the record has passed.
    const original = (name: string): Content | undefined =>
      isSpring ? valuesOf(`${prefix}original-${name}`)[0] : valuesOf(prefix + name).at(-1)
    const topic = textOf(original('topic'))
    if (!topic && !latest(exception)) continue
    // Some applications use Spring's names, but write the number as text.
    const number = original('partition')
    const partition = decimalOf(number) ?? (isSpring ? int32Of(number) : null)
    const canReturn = topic && valuesOf(HELD_RESULT_HEADER).length === 0
    const origin = canReturn ? { topic, partition } : undefined
    return {
      exception: latest(exception),
      message: latest(message),
      stackTrace: latest(stackTrace),
      origin,
    }
  }
  // An MQTT message has never been in another Kafka topic.
  const message = textOf(valuesOf('mqtt.error').at(-1))
  return message
    ? { exception: undefined, message, stackTrace: undefined, origin: undefined }
    : undefined
}

function textOf(content: Content | undefined): string | undefined {
  return content && 'text' in content ? content.text : undefined
}

function decimalOf(content: Content | undefined): number | null {
  const text = textOf(content) ?? ''
  return /^\d{1,9}$/.test(text) ? Number(text) : null
}

function int32Of(content: Content | undefined): number | null {
  if (!content) return null
  const bytes =
    'text' in content
      ? new TextEncoder().encode(content.text)
      : Uint8Array.from(atob(content.base64), (char) => char.charCodeAt(0))
  return bytes.length === 4 ? new DataView(bytes.buffer).getUint32(0) : null
}
