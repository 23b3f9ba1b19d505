// How kafka-console-producer makes a record of a line, by the rules of Apache Kafka's
// LineMessageReader: HEADERS, KEY and VALUE with separators between them. Bytes stay as they are.
import { JavaPattern, MatchTooCostly, PatternError } from '../../../base/java-pattern.ts'
import type { OutgoingRecord } from '../../client/index.ts'
import { ToolRefusal } from './options.ts'

/** `number` counts from 1. Throws ToolRefusal. */
export type LineReader = (line: Buffer, number: number) => OutgoingRecord

type Header = NonNullable<OutgoingRecord['headers']>[number]

const DEFAULTS = {
  'key.separator': '\t',
  'headers.delimiter': '\t',
  'headers.separator': ',',
  'headers.key.separator': ':',
  'null.marker': undefined,
} as const

type Mark = keyof typeof DEFAULTS

/** Pairs that could not be told apart in a line. */
const DISTINCT: readonly (readonly [Mark, Mark])[] = [
  ['headers.delimiter', 'headers.separator'],
  ['headers.delimiter', 'headers.key.separator'],
  ['headers.separator', 'headers.key.separator'],
  ['null.marker', 'key.separator'],
  ['null.marker', 'headers.separator'],
  ['null.marker', 'headers.delimiter'],
  ['null.marker', 'headers.key.separator'],
]

/** Throws ToolRefusal. */
export function lineReader(properties: ReadonlyMap<string, string>): LineReader {
  const isOn = (name: string): boolean => properties.get(name)?.trim().toLowerCase() === 'true'
  const mark = <Name extends Mark>(name: Name): string | (typeof DEFAULTS)[Name] =>
    properties.get(name) ?? DEFAULTS[name]
  const same = DISTINCT.find(([one, other]) => mark(one) === mark(other))
  if (same !== undefined) throw refusal(`${same.join(' and ')} may not be equal`)
  const [hasHeaders, hasKey] = [isOn('parse.headers'), isOn('parse.key')]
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
      throw refusal(`No header key separator found in pair '${pair}' on line number ${number}`)
    }
    const key = pair.slice(0, at)
    if (key !== marker)
      return { key, value: orNull(Buffer.from(pair.slice(at + separator.length))) }
    throw refusal(
      `Header keys should not be equal to the null marker '${marker}' as they can't be null`,
    )
  }
  return (line, number) => {
    let from = 0
    const upTo = (separator: string, what: string): Buffer | null => {
      const at = line.indexOf(separator, from)
      if (at < 0 && isLenient) return null
      if (at < 0) throw refusal(`No ${what} found on line number ${number}: '${line.toString()}'`)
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

function refusal(sentence: string): ToolRefusal {
  return new ToolRefusal(`org.apache.kafka.common.KafkaException: ${sentence}`)
}

/** As Java's Pattern.split: empty parts at the end are dropped, but an empty text is one part. */
function splitter(separator: string): (text: string) => string[] {
  const pattern = patternOf(separator)
  return (text) => {
    if (text === '') return ['']
    const parts = pattern === undefined ? text.split(separator) : partsBetween(text, pattern)
    return parts.slice(0, parts.findLastIndex((part) => part !== '') + 1)
  }
}

/** undefined: the separator stands for itself. As a pattern `|` or `.` would split nothing useful. */
function patternOf(separator: string): JavaPattern | undefined {
  if (separator.length < 2 || !/[\\^$.|?*+()[{]/.test(separator)) return undefined
  try {
    const pattern = new JavaPattern(separator)
    return pattern.matches('') ? undefined : pattern
  } catch (error) {
    // Such as `++`, which is no pattern.
    if (error instanceof PatternError || error instanceof MatchTooCostly) return undefined
    throw error
  }
}

function partsBetween(text: string, pattern: JavaPattern): string[] {
  try {
    return pattern.split(text)
  } catch (error) {
    if (!(error instanceof MatchTooCostly)) throw error
    throw refusal(`headers.separator cannot split the headers of a line: ${error.message}`)
  }
}

const RETURN = 0x0d

/** For Java a carriage return alone ends a line too. */
export function splitAtReturns(bytes: Uint8Array): Buffer[] {
  const line = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const lines: Buffer[] = []
  let from = 0
  for (let at = line.indexOf(RETURN); at >= 0; at = line.indexOf(RETURN, from)) {
    lines.push(line.subarray(from, at))
    from = at + 1
  }
  lines.push(line.subarray(from))
  return lines
}
