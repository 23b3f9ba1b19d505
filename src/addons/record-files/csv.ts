// Parses records from CSV, whether it was exported by the console, saved by a spreadsheet or
// written by hand.
import { BASE64, type Content, FORMULA } from './content.ts'
import {
  bytesIn,
  type RecordParser,
  FIELDS,
  headersIn,
  inLine,
  jsonIn,
  MAX_RECORD_CHARACTERS,
  onlyValue,
  type ParserOptions,
  partitionIn,
  type ReadRecord,
  timeIn,
  formatErrorAt,
  ImportFormatError,
} from './fields.ts'

/** The file's format, as detected from its header row. */
export interface CsvHead {
  /** The column names as written. `names` has the same names in lowercase. */
  readonly titles: readonly string[]
  readonly names: readonly string[]
  /** The separator, or '' if there is only one column, in which case each line is one cell. */
  readonly separator: string
  /**
   * True if the header has spaces after its separators. Spaces around unquoted cells are then
   * trimmed.
   */
  readonly isPadded: boolean
  /**
   * The line number of the header row. `end` is the index in the text at which the next line
   * starts.
   */
  readonly line: number
  readonly end: number
}

/**
 * Spreadsheets use semicolons in locales with a decimal comma, and tabs when saving as Unicode
 * text.
 */
const SEPARATORS = [',', ';', '\t', '|']
/** The maximum number of lines before the header row, such as a title, notes or empty rows. */
const MAX_LINES_ABOVE = 20

/** Finds the header row. Returns undefined if none of the first rows has a column named "value". */
export function csvHeadIn(beginning: string): CsvHead | undefined {
  const lines = beginning.split(/(?<=\n|\r(?!\n))/, MAX_LINES_ABOVE + 1)
  const named = /^"?sep=(.)"?\s*$/i.exec(lines[0] ?? '')?.[1]
  let end = 0
  for (const [i, text] of lines.entries()) {
    end += text.length
    for (const separator of named === undefined ? SEPARATORS : [named]) {
      const cells = text.replace(/[\r\n]+$/, '').split(separator)
      const titles = cells.map(titleIn)
      const names = titles.map((title) => title.toLowerCase())
      if (!names.includes('value')) continue
      const isPadded = cells.slice(1).some((cell) => cell.startsWith(' '))
      return {
        titles,
        names,
        separator: cells.length > 1 ? separator : '',
        isPadded,
        line: i + 1,
        end,
      }
    }
  }
  return undefined
}

function titleIn(text: string): string {
  return text.trim().replaceAll('"', '').trim()
}

/**
 * Creates a parser for the text after the header row. If `isWhole` is set, each row becomes a JSON
 * object that is used as the record's value.
 */
export function csvRecords(head: CsvHead, options: ParserOptions): RecordParser {
  const { names } = head
  const twice = names.find((name, i) => FIELDS.has(name) && names.indexOf(name) !== i)
  if (twice !== undefined) throw new ImportFormatError(`The file has two columns named ${twice}.`)
  const ignored = head.titles.filter(
    (_, i) => !options.isWhole && names[i] !== '' && !FIELDS.has(names[i]!),
  )
  const rows = new CsvRows(head)
  return function* (piece, isLast) {
    for (const { cells, line } of rows.push(piece, isLast)) {
      if (cells.every(isEmpty)) continue
      // Skip repeated header rows, which occur in concatenated files.
      if (
        names.length > 1 &&
        head.titles.every((title, i) => title === titleIn(cells[i]?.text ?? ''))
      )
        continue
      yield { draft: inLine(line, () => draftOf(head, cells, options)), ignored, line }
    }
  }
}

interface Cell {
  readonly text: string
  readonly isQuoted: boolean
}

function isEmpty({ text, isQuoted }: Cell): boolean {
  return !isQuoted && text.trim() === ''
}

function draftOf(
  { names, titles, separator }: CsvHead,
  cells: readonly Cell[],
  { isWhole, parseDate }: ParserOptions,
): ReadRecord['draft'] {
  if (!cells.slice(names.length).every(isEmpty)) {
    const count = `the row has ${cells.length} cells, but the header has ${names.length} columns`
    throw new ImportFormatError(
      `${count}. Put quotes around any cell that contains ${JSON.stringify(separator)}`,
    )
  }
  if (isWhole) {
    const fields = titles.map((title, i) => [title, cells[i]?.text ?? ''] as const)
    return onlyValue({ text: JSON.stringify(Object.fromEntries(fields)) })
  }
  // A missing value would become a tombstone, which can delete data.
  if (cells.length <= names.indexOf('value'))
    throw new ImportFormatError('the row ends before the "value" column')
  const cell = (name: string): Cell => cells[names.indexOf(name)] ?? { text: '', isQuoted: false }
  const headers = cell('headers').text.trim()
  return {
    key: contentOf(cell('key')),
    value: contentOf(cell('value')),
    headers: headers === '' ? [] : headersIn(jsonIn(headers, 'the headers are')),
    partition: partitionIn(cell('partition').text),
    timestamp: timeIn(cell('timestamp').text, parseDate),
  }
}

function contentOf({ text, isQuoted }: Cell): Content {
  if (text === '' && !isQuoted) return null
  if (text.startsWith(BASE64)) return bytesIn(text.slice(BASE64.length))
  return { text: text.startsWith("'") && FORMULA.test(text) ? text.slice(1) : text }
}

interface Row {
  readonly cells: readonly Cell[]
  /** The line on which the row starts. */
  readonly line: number
}

/** Splits streamed text into rows. A quoted cell can span several lines. */
class CsvRows {
  readonly #head: CsvHead
  #cells: Cell[] = []
  #text = ''
  /**
   * The parser state. 'quote' follows a quote that either closes the cell or is the first half of
   * an escaped quote.
   */
  #state: 'plain' | 'quoted' | 'quote' | 'closed' = 'plain'
  #line: number
  #firstLine: number
  #previous = ''

  constructor(head: CsvHead) {
    this.#head = head
    this.#line = this.#firstLine = head.line + 1
  }

  *push(piece: string, isLast: boolean): Generator<Row> {
    for (const char of piece) {
      const isLineEnd = char === '\r' || (char === '\n' && this.#previous !== '\r')
      this.#previous = char
      if (isLineEnd) this.#line++
      if (this.#state === 'quoted') {
        if (char === '"') this.#state = 'quote'
        else this.#text += char
      } else if (isLineEnd) yield this.#endRow()
      else if (char !== '\n') this.#outsideQuotes(char)
    }
    if (this.#state === 'quoted' && (isLast || this.#text.length > MAX_RECORD_CHARACTERS)) {
      throw formatErrorAt(this.#firstLine, 'a quoted cell has no closing quote')
    }
    if (isLast) yield this.#endRow()
  }

  #outsideQuotes(char: string): void {
    if (char === this.#head.separator) this.#endCell()
    else if (this.#state === 'plain') {
      if (char === '"' && /^ *$/.test(this.#text)) [this.#state, this.#text] = ['quoted', '']
      else this.#text += char
    } else if (char === '"' && this.#state === 'quote') {
      this.#text += char
      this.#state = 'quoted'
    } else if (char === ' ' || char === '\t') this.#state = 'closed'
    else
      throw formatErrorAt(
        this.#firstLine,
        'a cell that contains quotes must be enclosed in quotes, with each inner quote doubled',
      )
  }

  #endCell(): void {
    this.#cells.push({ text: this.#text, isQuoted: this.#state !== 'plain' })
    this.#text = ''
    this.#state = 'plain'
  }

  #endRow(): Row {
    this.#endCell()
    const behind = this.#cells.slice(1).filter(({ text, isQuoted }) => !isQuoted && text !== '')
    const isPadded =
      this.#head.isPadded || (behind.length > 0 && behind.every(({ text }) => text.startsWith(' ')))
    const cells = this.#cells.map((cell) => {
      return isPadded && !cell.isQuoted ? { ...cell, text: cell.text.trim() } : cell
    })
    const row = { cells, line: this.#firstLine }
    this.#cells = []
    this.#firstLine = this.#line
    return row
  }
}
