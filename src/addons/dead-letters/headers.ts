// Reads the headers with which frameworks describe a record that they could not process. The
// console's page uses this file too.

export interface Header {
  readonly key: string
  readonly value: Uint8Array | null
}

/** The place from which the failed record was read. */
export interface Origin {
  readonly topic: string
  readonly partition: number | null
  readonly offset: number | null
}

export interface Failure {
  readonly exception: string | undefined
  readonly message: string | undefined
  readonly stackTrace: () => string | undefined
}

/** Each list has the names of headers without the prefix, the most specific first. */
interface Convention {
  readonly prefix: string
  readonly exception: readonly string[]
  readonly message: readonly string[]
  readonly stackTrace: readonly string[]
  /** Matches the full names of all headers that describe the failure. */
  readonly added: RegExp
  /** The prefix of the headers `topic`, `partition` and `offset`, if the record has an origin. */
  readonly origin?: string
  readonly isSpring?: true
}

function spring(prefix: string, added: RegExp): Convention {
  return {
    prefix,
    exception: ['exception-cause-fqcn', 'exception-fqcn', 'key-exception-fqcn'],
    message: ['exception-message', 'key-exception-message'],
    stackTrace: ['exception-stacktrace', 'key-exception-stacktrace'],
    added,
    origin: `${prefix}original-`,
    isSpring: true,
  }
}

/** Includes the count of attempts, with which a record would skip its retries. */
const SPRING_HEADER =
  /^(kafka_(dlt|original|(key-)?exception)-|retry_topic-|springDeserializerException)/

/** Spring Cloud Stream. An application's own header, such as x-original-url, must not match. */
const CLOUD_STREAM_HEADER =
  /^x-(original-(topic|partition|offset|timestamp(-type)?)|exception-(fqcn|message|stacktrace))$/

const CONVENTIONS: readonly Convention[] = [
  spring('kafka_dlt-', SPRING_HEADER),
  // Spring's retry topics use the same names without "dlt-".
  spring('kafka_', SPRING_HEADER),
  spring('x-', CLOUD_STREAM_HEADER),
  {
    prefix: '__connect.errors.',
    exception: ['exception.class.name'],
    message: ['exception.message'],
    stackTrace: ['exception.stacktrace'],
    added: /^__connect\.errors\./,
    origin: '__connect.errors.',
  },
  {
    prefix: '__streams.errors.',
    exception: ['exception'],
    message: ['message'],
    stackTrace: ['stacktrace'],
    added: /^__streams\.errors\./,
    origin: '__streams.errors.',
  },
  // Share groups (KIP-1191)
  {
    prefix: '__dlq.errors.',
    exception: [],
    message: ['message'],
    stackTrace: [],
    added: /^__dlq\.errors\./,
    origin: '__dlq.errors.',
  },
  // An MQTT message has never been in another Kafka topic.
  { prefix: 'mqtt.', exception: [], message: ['error'], stackTrace: [], added: /^mqtt\.error$/ },
]

/** Marks an input of samsa/streams that was already aggregated. */
export const AGGREGATED_HEADER = '__samsa.errors.result.timestamp'

/** Why a dead letter cannot be sent to any topic. Each text completes "The dead letter". */
export const OBSTACLES = {
  aggregated: 'is an input that a streams job has already aggregated, so it would count twice',
  'no-copy': 'has no copy of the record that failed',
} as const

/** Frameworks append their headers, so those of an earlier failure in another one come first. */
function lastConventions(headers: readonly { readonly key: string }[]): Convention[] {
  const last = headers.findLast(({ key }) => CONVENTIONS.some(({ added }) => added.test(key)))
  return last === undefined ? [] : CONVENTIONS.filter(({ added }) => added.test(last.key))
}

/** Returns the headers that the record had before its last failure. */
export function originalHeaders<One extends { readonly key: string }>(
  headers: readonly One[],
): One[] {
  const [last] = lastConventions(headers)
  return headers.filter(({ key }) => !last?.added.test(key))
}

export function originOf(headers: readonly Header[]): Origin | undefined {
  for (const { origin: prefix, isSpring } of lastConventions(headers)) {
    if (prefix === undefined) continue
    // Spring can add an origin for each topic that the record has passed.
    const original = (name: string): Uint8Array | null | undefined => {
      const wanted = prefix + name
      return headers[isSpring ? 'find' : 'findLast'](({ key }) => key === wanted)?.value
    }
    // Some applications use Spring's names, but write the numbers as text.
    const numberOf = (bytes: Uint8Array | null | undefined, size: number): number | null =>
      decimalOf(bytes) ?? (isSpring && bytes?.length === size ? bigEndianOf(bytes) : null)
    const topic = textOf(original('topic'))
    if (!topic) continue
    const partition = numberOf(original('partition'), 4)
    return { topic, partition, offset: numberOf(original('offset'), 8) }
  }
  return undefined
}

/** Returns undefined if the headers are not those of a dead letter. */
export function failureOf(headers: readonly Header[]): Failure | undefined {
  for (const convention of lastConventions(headers)) {
    const latest = (names: readonly string[]): string | undefined =>
      names
        .map((name) =>
          textOf(headers.findLast(({ key }) => key === convention.prefix + name)?.value),
        )
        .find(Boolean)
    const exception = latest(convention.exception)
    const message = latest(convention.message)
    if ((exception ?? message) !== undefined)
      return { exception, message, stackTrace: () => latest(convention.stackTrace) }
  }
  return undefined
}

/** `isEmpty` says whether both the key and the value are null. */
export function obstacleOf(
  headers: readonly Header[],
  isEmpty: boolean,
): keyof typeof OBSTACLES | undefined {
  if (headers.some(({ key }) => key === AGGREGATED_HEADER)) return 'aggregated'
  if (!isEmpty) return undefined
  // A share group copies the record only on request. Kafka Streams has no input in a punctuator,
  // and has released it by the time that a write fails.
  const prefix = lastConventions(headers)[0]?.prefix
  return prefix === '__dlq.errors.' || prefix === '__streams.errors.' ? 'no-copy' : undefined
}

const decoder = new TextDecoder()

function textOf(bytes: Uint8Array | null | undefined): string | undefined {
  return bytes ? decoder.decode(bytes) : undefined
}

function decimalOf(bytes: Uint8Array | null | undefined): number | null {
  if (!bytes?.length || bytes.length > 15) return null
  let number = 0
  for (const byte of bytes) {
    if (byte < 0x30 || byte > 0x39) return null
    number = number * 10 + byte - 0x30
  }
  return number
}

/** Returns null for a negative number, with which Java says that there is none. */
function bigEndianOf(bytes: Uint8Array): number | null {
  return bytes[0]! >= 0x80 ? null : bytes.reduce((sum, byte) => sum * 256 + byte, 0)
}
