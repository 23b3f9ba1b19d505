// The fields of an imported record, as JSON and CSV both have them. What could mean two things is
// refused, not guessed.
import type { Content, RecordDraft } from '../contract.ts'
import { parseExact, textOfExact } from '../exact-json.ts'

/** A file or one of its records has not the form; the message says why. */
export class WrongLine extends Error {}

export interface ReadRecord {
  readonly draft: RecordDraft
  /** Names of its fields that a record has no place for. */
  readonly ignored: readonly string[]
}

/** Takes text in pieces, and gives the records that each piece completes. */
export type Cut = (piece: string, isLast: boolean) => Iterable<ReadRecord>

/** Of one record: an unclosed quote or bracket would otherwise fill the memory. */
export const MOST_RECORD_CHARACTERS = 200_000_000

/** Also those that exports have and that the topic gives anew. */
export const FIELDS: ReadonlySet<string> = new Set([
  'key',
  'value',
  'headers',
  'partition',
  'timestamp',
  'offset',
  'topic',
])

/** Adds the line to what `read` throws. */
export function inLine<Result>(line: number, read: () => Result): Result {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof WrongLine)) throw error
    throw wrongIn(line, error.message)
  }
}

export function wrongIn(line: number, why: string): WrongLine {
  return new WrongLine(`Invalid record on line ${line}: ${why}.`)
}

export function onlyValue(value: Content): RecordDraft {
  return { key: null, value, headers: [], partition: null, timestamp: null }
}

export function jsonIn(text: string, what: string): unknown {
  try {
    return parseExact(text)
  } catch (error) {
    throw new WrongLine(
      `${what} not valid JSON (${(error as Error).message.replaceAll(/\s+/g, ' ')})`,
    )
  }
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

const HEADER_FORMS = 'headers must have the form [["name", "value"]] or {"name": "value"}'

export function headersIn(headers: unknown): RecordDraft['headers'] {
  if (headers === undefined || headers === null || headers === '') return []
  if (!Array.isArray(headers) && !isObject(headers)) throw new WrongLine(HEADER_FORMS)
  const all: readonly unknown[] = Array.isArray(headers) ? headers : Object.entries(headers)
  return all.map((header) => {
    const pair = isObject(header) ? [header['key'] ?? header['name'], header['value']] : header
    if (!Array.isArray(pair) || typeof pair[0] !== 'string') throw new WrongLine(HEADER_FORMS)
    return [pair[0], contentIn(pair[1])]
  })
}

/** What is neither text, bytes nor null becomes the JSON that it is: `written`, if that is known. */
export function contentIn(value: unknown, written?: () => string): Content {
  if (value === null || value === undefined) return null
  if (typeof value === 'string') return { text: value }
  if (isObject(value) && typeof value['base64'] === 'string' && Object.keys(value).length === 1) {
    return bytesIn(value['base64'])
  }
  return { text: written?.() ?? textOfExact(value)! }
}

export function bytesIn(base64: string): Content {
  if (/[^\w\s+/=-]/.test(base64))
    throw new WrongLine('a field that is marked as base64 is not valid base64')
  return { base64 }
}

/** Spreadsheets group digits, and add decimal places that are zero. */
function wholeNumberIn(text: string): number | undefined {
  const digits = /^\d{1,3}([,.'’\s]\d{3}){2,}$/.test(text) ? text.replaceAll(/\D/g, '') : text
  const number = Number(/^(\d+)([.,]0{1,2})?$/.exec(digits)?.[1])
  return Number.isSafeInteger(number) ? number : undefined
}

function textIn(value: unknown): string {
  if (value === undefined || value === null) return ''
  return typeof value === 'string' ? value.trim() : textOfExact(value)!
}

export function partitionIn(value: unknown): number | null {
  const text = textIn(value)
  if (text === '') return null
  const partition = wholeNumberIn(text)
  if (partition !== undefined) return partition
  throw new WrongLine(`the partition is ${text}, but must be a non-negative integer`)
}

const CLOCK = String.raw`(?:[T,\s]+(\d\d?)(:\d\d(?::\d\d(?:[.,]\d+)?)?)\s*(Z|UTC|[+-]\d\d(?::?\d\d)?)?)?$`
const YEAR_FIRST = new RegExp(String.raw`^(\d{4})[-/.](\d\d?)[-/.](\d\d?)${CLOCK}`, 'i')
const DAY_FIRST = new RegExp(String.raw`^(\d\d?)\.(\d\d?)\.(\d{4})${CLOCK}`, 'i')

/** Milliseconds, or a date. Without a zone it is in the browser's, as all times of the page. */
export function timeIn(value: unknown): number | null {
  const text = textIn(value)
  // -1 is Kafka's for none.
  if (text === '' || text === '-1') return null
  const time = wholeNumberIn(text) ?? dateIn(text)
  if (time >= 0) return time
  const hint = /^[\d.,]+E\+?\d+$/i.test(text)
    ? 'A spreadsheet has rounded the number, so export the column with all its digits'
    : 'Use epoch milliseconds, or a date that starts with the year, such as 2026-12-24 18:00'
  throw new WrongLine(`${text} is not a valid timestamp. ${hint}`)
}

/** NaN where day and month could be taken for each other, or there is no such day. */
function dateIn(text: string): number {
  const [, day, month, year, ...clock] = DAY_FIRST.exec(text) ?? []
  const parts = day === undefined ? YEAR_FIRST.exec(text)?.slice(1) : [year, month, day, ...clock]
  if (parts === undefined) {
    const hasMonth = /\b(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)/i.test(text)
    return hasMonth && /\b\d{4}\b/.test(text) ? Date.parse(text) : NaN
  }
  const [y, m, d, hours = '0', rest = ':00', zone = ''] = parts
  const date = `${y}-${m!.padStart(2, '0')}-${d!.padStart(2, '0')}`
  if (new Date(date).getUTCDate() !== Number(d)) return NaN
  const offset = /^[zu]/i.test(zone) ? 'Z' : zone.length === 3 ? `${zone}:00` : zone
  return Date.parse(`${date}T${hours.padStart(2, '0')}${rest.replace(',', '.')}${offset}`)
}
