// Parses a line of kafka-console-producer input into a record, like Apache Kafka's
// LineMessageReader. A line consists of headers, key and value, with separators between them. Keys
// and values are passed on as raw bytes.
//
// headers.separator is a Java regular expression, as in Apache Kafka. Samsa treats it as literal
// text if it is a single character such as |, is not a valid expression, or matches the empty
// string.
import { JavaPattern, MatchTooCostly, PatternError } from '../../../base/java-pattern.ts'
import type { OutgoingRecord } from '../../client/index.ts'
import { ToolError } from './options.ts'

/** Parses one line. `number` is the line number, starting at 1. Throws if the line is malformed. */
export type LineReader = (line: Buffer, number: number) => OutgoingRecord

type Header = NonNullable<OutgoingRecord['headers']>[number]

const DEFAULTS = {
  'key.separator': '\t',
  'headers.delimiter': '\t',
  'headers.separator': ',',
  'headers.key.separator': ':',
  'null.marker': undefined,
} as const

export const READER_PROPERTIES = new RegExp(
  `^(topic|parse.key|parse.headers|ignore.error|${Object.keys(DEFAULTS).join('|')})$`,
)

type MarkerProperty = keyof typeof DEFAULTS

/** Pairs of properties that must differ, because a line would otherwise be ambiguous. */
const DISTINCT_PROPERTIES: readonly (readonly [MarkerProperty, MarkerProperty])[] = [
  ['headers.delimiter', 'headers.separator'],
  ['headers.delimiter', 'headers.key.separator'],
  ['headers.separator', 'headers.key.separator'],
  ['null.marker', 'key.separator'],
  ['null.marker', 'headers.separator'],
  ['null.marker', 'headers.delimiter'],
  ['null.marker', 'headers.key.separator'],
]

/** Creates a line reader from the reader properties. Throws if two separators conflict. */
export function lineReader(properties: ReadonlyMap<string, string>): LineReader {
  const isOn = (name: string): boolean => properties.get(name)?.trim().toLowerCase() === 'true'
  const mark = <Name extends MarkerProperty>(name: Name): string | (typeof DEFAULTS)[Name] =>
    properties.get(name) ?? DEFAULTS[name]
  const same = DISTINCT_PROPERTIES.find(([one, other]) => mark(one) === mark(other))
  if (same !== undefined) throw kafkaException(`${same.join(' and ')} may not be equal`)
  const hasHeaders = isOn('parse.headers')
  const hasKey = isOn('parse.key')
  const isLenient = isOn('ignore.error')
  const marker = mark('null.marker')
  const nullBytes = marker === undefined ? undefined : Buffer.from(marker)
  const orNull = (bytes: Buffer | null): Buffer | null =>
    bytes !== null && nullBytes?.equals(bytes) === true ? null : bytes
  const split = splitter(mark('headers.separator'))
  const headerOf = (pair: string, number: number): Header => {
    const separator = mark('headers.key.separator')
    const at = pair.indexOf(separator)
    if (at < 0 && isLenient) return { key: pair, value: null }
    if (at < 0) {
      throw kafkaException(
        `No header key separator found in pair '${pair}' on line number ${number}`,
      )
    }
    const key = pair.slice(0, at)
    if (key !== marker)
      return { key, value: orNull(Buffer.from(pair.slice(at + separator.length))) }
    throw kafkaException(
      `Header keys should not be equal to the null marker '${marker}' as they can't be null`,
    )
  }
  return (line, number) => {
    let from = 0
    const upTo = (separator: string, what: string): Buffer | null => {
      const at = line.indexOf(separator, from)
      if (at < 0 && isLenient) return null
      if (at < 0)
        throw kafkaException(`No ${what} found on line number ${number}: '${line.toString()}'`)
      const part = line.subarray(from, at)
      from = at + Buffer.byteLength(separator)
      return orNull(part)
    }
    const pairs = hasHeaders ? upTo(mark('headers.delimiter'), 'headers delimiter') : null
    const key = hasKey ? upTo(mark('key.separator'), 'key separator') : null
    const headers = pairs === null ? [] : split(pairs.toString())
    return {
      key,
      value: orNull(line.subarray(from)),
      headers: headers.map((pair) => headerOf(pair, number)),
    }
  }
}

function kafkaException(message: string): ToolError {
  return new ToolError(`org.apache.kafka.common.KafkaException: ${message}`)
}

/**
 * Returns a function that splits like Java's Pattern.split. Trailing empty parts are dropped, but
 * an empty string gives one part.
 */
export function splitter(separator: string): (text: string) => string[] {
  const pattern = patternOf(separator)
  return (text) => {
    if (text === '') return ['']
    const parts = pattern === undefined ? text.split(separator) : partsBetween(text, pattern)
    return parts.slice(0, parts.findLastIndex((part) => part !== '') + 1)
  }
}

/**
 * Compiles the separator as a regular expression, or returns undefined to use it literally. A
 * single character is always literal, because `|` or `.` would be useless as a pattern.
 */
function patternOf(separator: string): JavaPattern | undefined {
  if (separator.length < 2 || !/[\\^$.|?*+()[{]/.test(separator)) return undefined
  try {
    const pattern = new JavaPattern(separator)
    return pattern.matches('') ? undefined : pattern
  } catch (error) {
    // The separator is not a usable pattern (`++`, for example), so use it literally.
    if (error instanceof PatternError || error instanceof MatchTooCostly) return undefined
    throw error
  }
}

function partsBetween(text: string, pattern: JavaPattern): string[] {
  try {
    return pattern.split(text)
  } catch (error) {
    if (!(error instanceof MatchTooCostly)) throw error
    throw kafkaException(`headers.separator cannot split the headers of a line: ${error.message}`)
  }
}

const CARRIAGE_RETURN = 0x0d

/** Splits at carriage returns, because Java treats a lone carriage return as a line ending too. */
export function splitAtReturns(bytes: Uint8Array): Buffer[] {
  const line = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const lines: Buffer[] = []
  let from = 0
  for (let at = line.indexOf(CARRIAGE_RETURN); at >= 0; at = line.indexOf(CARRIAGE_RETURN, from)) {
    lines.push(line.subarray(from, at))
    from = at + 1
  }
  lines.push(line.subarray(from))
  return lines
}
