// Parses the record fields that JSON and CSV imports have in common. Ambiguous values are rejected
// instead of guessed.
import { isObject } from '../../../base/built-in-types.ts'
import type { RecordProblem } from '../../client/records/record-problem.ts'
import type { Content, RecordDraft } from './content.ts'
import type { RecordForm } from './form.ts'
import { parseExact, textOfExact } from '../../../base/exact-json.ts'
import { isTooDeep, TOO_DEEP } from '../../../base/json-nesting.ts'

/** Why a row of a table is not a record. */
export type RowErrorCode =
  | 'cell'
  | 'comment'
  | 'note'
  | 'quotes'
  | 'row-size'
  | 'row-width'
  | 'second-header'
  | 'totals'

/** Thrown if a file or one of its records has an invalid format. */
export class ImportFormatError extends Error {
  /** The line of the invalid record, if the error concerns one. */
  readonly line: number | undefined
  /** The options with which the file could probably be read. */
  readonly fix: RecordForm | undefined
  /** The options for the second reading of an ambiguous file. */
  readonly otherFix: RecordForm | undefined
  /** Why a JSON item is not a record. */
  readonly problem: RecordProblem | undefined = undefined
  readonly code: RowErrorCode | undefined = undefined
  /** The message without its line number, for callers that print the line in front. */
  readonly withoutLine: string = this.message

  constructor(message: string, line?: number, fix?: RecordForm, otherFix?: RecordForm) {
    super(message)
    this.otherFix = otherFix
    this.fix = fix
    this.line = line
  }

  /** Returns a copy with the given fields replaced. */
  with(fields: Partial<Pick<this, 'code' | 'fix' | 'problem' | 'withoutLine'>>): ImportFormatError {
    return Object.assign(new ImportFormatError(this.message), this, fields)
  }
}

/** The keys of a dump do not show their hash, so the console's import asks for it. */
export class UndeclaredHashError extends ImportFormatError {}

/** Parses a timestamp that is not an integer. Returns NaN if the text is invalid. */
export type DateParser = (text: string) => number

/** The size limit for one record. Without it, an unclosed quote or bracket could exhaust memory. */
export const MAX_RECORD_CHARACTERS = 200_000_000

/**
 * The recognized field names. `offset` and `topic` appear in exports and are ignored without a
 * warning.
 */
export const FIELDS: ReadonlySet<string> = new Set([
  'key',
  'value',
  'headers',
  'partition',
  'timestamp',
  'offset',
  'topic',
])

/** Runs `read`, and adds the line number to any format error that it throws. */
export function withLineNumber<Result>(line: number, read: () => Result): Result {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof ImportFormatError)) throw error
    throw errorAtLine(line, error)
  }
}

export function errorAtLine(line: number, error: ImportFormatError): ImportFormatError {
  const { message, fix, otherFix, problem, code } = error
  return formatErrorAt(line, message, fix, otherFix).with({ problem, code })
}

export function formatErrorAt(
  line: number,
  why: string,
  fix?: RecordForm,
  otherFix?: RecordForm,
): ImportFormatError {
  const message = `Invalid record on line ${line}: ${why}.`
  const withoutLine = `Invalid record: ${why}.`
  return new ImportFormatError(message, line, fix, otherFix).with({ withoutLine })
}

export function jsonIn(text: string, what: string): unknown {
  if (isTooDeep(text)) throw new ImportFormatError(TOO_DEEP)
  try {
    return parseExact(text)
  } catch (error) {
    throw new ImportFormatError(
      `${what} not valid JSON (${(error as Error).message.replaceAll(/\s+/g, ' ')})`,
    )
  }
}

const HEADER_FORMS = 'headers must have the form [["name", "value"]] or {"name": "value"}'

export function headersIn(headers: unknown): RecordDraft['headers'] {
  if (headers === undefined || headers === null || headers === '') return []
  if (!Array.isArray(headers) && !isObject(headers)) throw new ImportFormatError(HEADER_FORMS)
  const all: readonly unknown[] = Array.isArray(headers) ? headers : Object.entries(headers)
  return all.map((header) => {
    const pair = isObject(header) ? [header['key'] ?? header['name'], header['value']] : header
    if (!Array.isArray(pair) || typeof pair[0] !== 'string')
      throw new ImportFormatError(HEADER_FORMS)
    return [pair[0], contentIn(pair[1])]
  })
}

/**
 * Converts a JSON value to record content. A value that is not a string, base64 bytes or null
 * becomes JSON text.
 */
function contentIn(value: unknown): Content {
  if (value === null || value === undefined) return null
  if (typeof value === 'string') return { text: value }
  if (isObject(value) && typeof value['base64'] === 'string' && Object.keys(value).length === 1) {
    return bytesIn(value['base64'])
  }
  return { text: textOfExact(value)! }
}

export function bytesIn(base64: string): { readonly base64: string } {
  if (/[^\w\s+/=-]/.test(base64))
    throw new ImportFormatError('a field that is marked as base64 is not valid base64')
  return { base64 }
}

/**
 * Parses a non-negative integer. Accepts the formats that spreadsheets produce, such as 1,234,567
 * and 12.00.
 */
function parseInteger(text: string): number | undefined {
  const digits = /^\d{1,3}([,.'\u2019\s]\d{3}){2,}$/.test(text) ? text.replaceAll(/\D/g, '') : text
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
  const partition = parseInteger(text)
  if (partition !== undefined) return partition
  throw new ImportFormatError(`the partition is ${text}, but must be a non-negative integer`)
}

const TIME_OF_DAY = String.raw`(?:[T,:\s]+(\d\d?)(:\d\d(?::\d\d(?:[.,]\d+)?)?)\s*(?:([AP])M\s*)?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?)?$`
const YEAR_FIRST = new RegExp(String.raw`^(\d{4})[-/.](\d\d?)[-/.](\d\d?)${TIME_OF_DAY}`, 'i')
const DAY_FIRST = new RegExp(String.raw`^(\d\d?)\.(\d\d?)\.(\d{4})${TIME_OF_DAY}`, 'i')

/** Parses epoch milliseconds or a date. Returns null if the value is empty or -1. */
export function timeIn(value: unknown, parseDate: DateParser): number | null {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value
  const text = textIn(value)
  // Kafka uses -1 for no timestamp.
  if (text === '' || text === '-1') return null
  if (/^-\d+([.,]\d+)?$/.test(text)) throw new ImportFormatError(negativeTimeMessage(text))
  const time = parseInteger(text) ?? parseDate(text)
  if (time >= 0) return time
  if (time < 0) throw new ImportFormatError(negativeTimeMessage(text))
  const hint = /^[\d.,]+E\+?\d+$/i.test(text)
    ? 'A spreadsheet seems to have rounded the number. Export the file again with all digits ' +
      'in that column'
    : 'Use epoch milliseconds, or a date that starts with the year, such as 2026-12-24 18:00'
  throw new ImportFormatError(`${text} is not a valid timestamp. ${hint}`)
}

export function negativeTimeMessage(time: string): string {
  return `${time} is before 1970, and a record's timestamp cannot be negative`
}

/**
 * Rewrites a date that starts with the year, names its month in English or has the form DD.MM.YYYY
 * as ISO 8601, with a zone only if the text has one. Returns undefined for other text, including
 * forms such as 01/02/2026, whose order of day and month is ambiguous.
 */
export function isoDateIn(text: string): string | undefined {
  const parts = YEAR_FIRST.exec(text)?.slice(1) ?? dayFirstParts(text)
  if (parts === undefined) return undefined
  const [y, m, d, written = '0', rest = ':00', half, zone = ''] = parts
  if (half !== undefined && Number(written) > 12) return undefined
  const hours =
    half === undefined ? written : `${(Number(written) % 12) + (/p/i.test(half) ? 12 : 0)}`
  const date = `${y}-${m!.padStart(2, '0')}-${d!.padStart(2, '0')}`
  const offset = /^[zug]/i.test(zone) ? 'Z' : zone.length === 3 ? `${zone}:00` : zone
  return `${date}T${hours.padStart(2, '0')}${rest.replace(',', '.')}${offset}`
}

function dayFirstParts(text: string): (string | undefined)[] | undefined {
  const [, day, month, year, ...clock] = DAY_FIRST.exec(withMonthNumber(text)) ?? []
  return day === undefined ? undefined : [year, month, day, ...clock]
}

const MONTHS = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ')
const NAMED_MONTH =
  /^(?:[a-z]{3,9},? )?(\d\d?[ /-][a-z]{3,9}|[a-z]{3,9}\.? +\d\d?),?[ /-](?=\d{4})/i
/** The form of C's ctime and of `date`, whose year follows the time. */
const YEAR_AFTER_TIME = /^([a-z]{3} [a-z]{3} +\d\d?) (\d\d:.+) (\d{4})$/i

/** Rewrites "Tue, 5 Mar 2024" and "March 5, 2024" as 5.3.2024. */
function withMonthNumber(text: string): string {
  return text.replace(YEAR_AFTER_TIME, '$1 $3 $2').replace(NAMED_MONTH, (whole, date: string) => {
    const month = MONTHS.indexOf(/[a-z]{3}/.exec(date.toLowerCase())![0]) + 1
    return month === 0 ? whole : `${date.replaceAll(/\D/g, '')}.${month}.`
  })
}

/**
 * Returns a warning if epoch milliseconds were probably meant as seconds or as a date such as
 * 20261224. They are not converted, because a copied record must keep its timestamp exactly.
 */
export function timestampWarning(timestamp: number): string | undefined {
  if (timestamp < 19_000_101 || timestamp >= 1e10) return undefined
  // As seconds, these are the years 2001 to 2286.
  const isSeconds = timestamp >= 1e9
  if (!isSeconds && !/^(19|20)\d\d(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])$/.test(`${timestamp}`)) {
    return undefined
  }
  return (
    `The timestamp ${timestamp} looks like ${isSeconds ? 'seconds' : 'a date'}, but is read as ` +
    'milliseconds. That is a time in 1970, so retention may soon delete the record. ' +
    (isSeconds ? 'Multiply timestamps in seconds by 1000.' : 'Write dates as "2026-12-24".')
  )
}
