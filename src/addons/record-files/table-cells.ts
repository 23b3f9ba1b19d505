// Converts the cells of a table to JSON. A cell is text unless its column is declared otherwise,
// and a number keeps its digits.
import { compactJson } from '../../../base/exact-json.ts'
import { excerpt, isNullMarker } from './entry.ts'
import { ImportFormatError, jsonIn } from './fields.ts'
import type { RecordForm, TimestampUnit } from './form.ts'
import type { TimeColumn } from './time-column.ts'

export interface ColumnType {
  /** 'json' is an array or an object that is written as JSON in the cell. */
  readonly kind: 'text' | 'number' | 'integer' | 'boolean' | 'json' | 'instant' | 'day'
  /** The unit of an instant that is written as a number. Default: ms. */
  readonly unit?: TimestampUnit
  /** The value of an empty cell. An omitted field gets the default of its schema. */
  readonly empty: 'text' | 'null' | 'omitted'
  /** Whether the field always has a value, so that a null marker would become its default. */
  readonly rejectsNull?: boolean
}

/** Returns the cell as JSON, or undefined if the field is omitted. Throws ImportFormatError. */
export type CellConverter = (text: string) => string | undefined

interface CellStyle {
  readonly decimal: RecordForm['decimal']
  readonly separator: string
  readonly times: () => TimeColumn
}

const ROUNDED = /^\s*-?\d(?:[.,](\d+))?E\+(\d+)\s*$/
/** Excel shows a number of 12 or more digits with an exponent. */
const MIN_ROUNDED_EXPONENT = 11
const EMPTY = { text: '""', null: 'null', omitted: undefined } as const
const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/
const NUMBERS = {
  '.': /^([+-]?)(\d*|[1-9]\d{0,2}(?:[,'\u2019\s]\d{3})+)(?:\.(\d*))?([eE][+-]?\d+)?$/,
  ',': /^([+-]?)(\d*|[1-9]\d{0,2}(?:[.'\u2019\s]\d{3})+)(?:,(\d*))?([eE][+-]?\d+)?$/,
} as const
/** Longer text is not a number, and could overflow the stack of a regular expression. */
const MAX_NUMBER_LENGTH = 1000

export function cellConverter(
  name: string,
  { kind, empty, unit = 'ms', rejectsNull }: ColumnType,
  style: CellStyle,
): CellConverter {
  if (kind === 'text') return (text) => (text === '' ? EMPTY[empty] : quoted(text))
  const reject = (text: string, why: string, ...fixes: RecordForm[]): never => {
    const message = `${excerpt(text)} in the column ${excerpt(name)} ${why}`
    throw new ImportFormatError(message, undefined, ...fixes)
  }
  const number = (text: string): string => {
    const { decimal, separator } = style
    // Files with semicolons usually come from locales that group digits with a period.
    const isOpen = text.includes(',') || (separator === ';' && /^-?[1-9]\d{0,2}\.\d{3}$/.test(text))
    if (decimal !== undefined || !isOpen)
      return numberIn(text, decimal ?? '.') ?? reject(text, 'is not a number')
    const marks = (['.', ','] as const).filter((mark) => numberIn(text, mark) !== undefined)
    if (marks.length === 0) reject(text, 'is not a number')
    const readings = marks.map((mark) => `${numberIn(text, mark)} with "${mark}"`).join(', and ')
    const fixes = marks.map((mark) => ({ decimal: mark }))
    return reject(text, `depends on the decimal separator. It is ${readings}`, ...fixes)
  }
  const times = kind === 'instant' || kind === 'day' ? style.times() : undefined
  const convert = {
    number,
    integer: (text: string): string => number(checkedDigits(text, name)),
    instant: (text: string): string => `"${times!.instant(text, unit)}"`,
    day: (text: string): string => `"${times!.day(text)}"`,
    boolean: (text: string): string => {
      if (text === 'true' || text === 'false') return text
      if (/^(true|t|yes|y|1)$/i.test(text)) return 'true'
      return /^(false|f|no|n|0)$/i.test(text) ? 'false' : reject(text, 'is not true or false')
    },
    json: (text: string): string => {
      // Some Protobuf messages, such as Duration, are written as strings.
      if (!/^[[{]/.test(text)) return JSON.stringify(text)
      jsonIn(text, `the column ${excerpt(name)} is`)
      return compactJson(text)
    },
  }[kind]
  return (written) => {
    const text = written.trim()
    if (text === '') return EMPTY[empty]
    if (!isNullMarker(text)) return convert(text)
    return rejectsNull === true
      ? reject(
          text,
          'marks a missing value, but its field cannot be null. Make the field optional, or fill in the cell',
        )
      : EMPTY[empty]
  }
}

/** Returns a key or an integer, unless a spreadsheet has rounded it. Throws ImportFormatError. */
export function checkedDigits(text: string, column: string): string {
  const [, fraction = '', exponent] = (text.includes('E+') && ROUNDED.exec(text)) || []
  if (!(Number(exponent) >= MIN_ROUNDED_EXPONENT && fraction.length < Number(exponent))) return text
  throw new ImportFormatError(
    `${excerpt(text)} in the column ${excerpt(column)} is a number that a spreadsheet has ` +
      'rounded. Format the column as text, and export the file again with all digits',
  )
}

/** Equal to JSON.stringify, which takes much longer for a short text without escapes. */
function quoted(text: string): string {
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code < 0x20 || code === 0x22 || code === 0x5c || code >= 0xd800) return JSON.stringify(text)
  }
  return `"${text}"`
}

function numberIn(text: string, decimal: '.' | ','): string | undefined {
  if (text.length > MAX_NUMBER_LENGTH) return undefined
  if (decimal === '.' && JSON_NUMBER.test(text)) return text
  const [, sign, whole = '', fraction = '', exponent = ''] =
    NUMBERS[decimal].exec(text.replace(/^\u2212/, '-')) ?? []
  if (whole === '' && fraction === '') return undefined
  const digits = whole.replaceAll(/\D/g, '').replace(/^0+/, '') || '0'
  return `${sign === '-' ? '-' : ''}${digits}${fraction && `.${fraction}`}${exponent}`
}
