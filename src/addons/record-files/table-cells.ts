// Converts the cells of a table to JSON. A cell is text unless its column is declared otherwise,
// and a number keeps its digits.
import { compactJson } from '../../../base/exact-json.ts'
import { excerpt, isNullMarker } from './entry.ts'
import { ImportFormatError, jsonIn } from './fields.ts'
import type { RecordForm, TimestampUnit } from './form.ts'
import type { JsonBytes } from './json-bytes.ts'
import type { RowRanges } from './row-ranges.ts'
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
type CellConverter = (text: string) => string | undefined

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
const MINUS = 0x2d
const PERIOD = 0x2e
const ZERO = 0x30
const NINE = 0x39
const TRUE = Buffer.from('true')
const FALSE = Buffer.from('false')

/** Writes the cells of one column as members of JSON objects. */
export class CellWriter {
  readonly #out: JsonBytes
  /** The JSON before the value, with the comma that the first member omits. */
  readonly #label: Buffer
  readonly #kind: ColumnType['kind']
  readonly #style: CellStyle
  readonly #isEmptyText: boolean
  readonly #convert: CellConverter

  constructor(name: string, type: ColumnType, style: CellStyle, out: JsonBytes) {
    this.#out = out
    this.#label = Buffer.from(`,${JSON.stringify(name)}:`)
    this.#kind = type.kind
    this.#style = style
    this.#isEmptyText = type.empty === 'text'
    this.#convert = cellConverter(name, type, style)
  }

  /** Returns false if the member is omitted. Throws ImportFormatError. */
  write(row: RowRanges, i: number, isFirst: boolean): boolean {
    const out = this.#out
    const { bytes } = row
    const start = row.starts[i]!
    const end = row.ends[i]!
    const isString = start === end ? this.#isEmptyText : this.#kind === 'text'
    const isCopied = isString || this.#isJson(bytes, start, end)
    const json = isCopied ? '' : this.#convert(start === end ? '' : row.text(i))
    if (json === undefined) return false
    out.copy(this.#label, isFirst ? 1 : 0, this.#label.length)
    if (isString) out.string(bytes, start, end)
    else if (isCopied) out.copy(bytes, start, end)
    else out.json(json)
    return true
  }

  /** Whether a number or boolean is already written as JSON, and has no other reading. */
  #isJson(bytes: Buffer, start: number, end: number): boolean {
    if (this.#kind === 'boolean')
      return equals(bytes, start, end, TRUE) || equals(bytes, start, end, FALSE)
    if (this.#kind !== 'number' && this.#kind !== 'integer') return false
    const first = bytes[start] === MINUS ? start + 1 : start
    const point = afterDigits(bytes, first, end)
    if (point === first || end - start > MAX_NUMBER_LENGTH) return false
    if (bytes[first] === ZERO && point > first + 1) return false
    if (point === end) return true
    const { decimal, separator } = this.#style
    const mayGroup =
      decimal === undefined ? separator === ';' && end - point === 4 : decimal === ','
    return (
      !mayGroup &&
      bytes[point] === PERIOD &&
      point + 1 < end &&
      afterDigits(bytes, point + 1, end) === end
    )
  }
}

function afterDigits(bytes: Buffer, start: number, end: number): number {
  let at = start
  while (at < end && bytes[at]! >= ZERO && bytes[at]! <= NINE) at++
  return at
}

function equals(bytes: Buffer, start: number, end: number, word: Buffer): boolean {
  if (end - start !== word.length) return false
  for (let i = 0; i < word.length; i++) if (bytes[start + i] !== word[i]) return false
  return true
}

/** Returns the converter for the cells that cannot be copied. Of text, only an empty cell is. */
function cellConverter(
  name: string,
  { kind, empty, unit = 'ms', rejectsNull }: ColumnType,
  style: CellStyle,
): CellConverter {
  if (kind === 'text') return () => EMPTY[empty]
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

function numberIn(text: string, decimal: '.' | ','): string | undefined {
  if (text.length > MAX_NUMBER_LENGTH) return undefined
  if (decimal === '.' && JSON_NUMBER.test(text)) return text
  const [, sign, whole = '', fraction = '', exponent = ''] =
    NUMBERS[decimal].exec(text.replace(/^\u2212/, '-')) ?? []
  if (whole === '' && fraction === '') return undefined
  const digits = whole.replaceAll(/\D/g, '').replace(/^0+/, '') || '0'
  return `${sign === '-' ? '-' : ''}${digits}${fraction && `.${fraction}`}${exponent}`
}
