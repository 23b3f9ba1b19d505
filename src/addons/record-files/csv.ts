// Parses records from CSV, whether it was exported by the console, saved by a spreadsheet or
// written by hand.
import { BASE64, type Content, FORMULA, type RecordDraft } from './content.ts'
import { CsvRows, declaredSeparator, SEPARATORS } from './csv-rows.ts'
import { checkIsComplete, downloadedHeadersIn, isDownload } from './downloads.ts'
import { type Warn, warningOnce } from './entry.ts'
import {
  bytesIn,
  type DateParser,
  FIELDS,
  headersIn,
  withLineNumber,
  jsonIn,
  partitionIn,
  timeIn,
  ImportFormatError,
} from './fields.ts'
import { JoinedTables } from './joined-tables.ts'
import { type Cell, isEmptyCell, trimmedCell } from './row-ranges.ts'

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

/** The maximum number of lines before the header row, such as a title, notes or empty rows. */
const MAX_LINES_ABOVE = 20

/** Finds the header row. Returns undefined if none of the first rows has a column named "value". */
export function csvHeadIn(beginning: string): CsvHead | undefined {
  const lines = beginning.split(/(?<=\n|\r(?!\n))/, MAX_LINES_ABOVE + 1)
  const named = declaredSeparator(lines[0] ?? '')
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

/** Creates a parser for the text after the header row. */
export function csvRecords(
  head: CsvHead,
  parseDate: DateParser,
  warn: Warn,
): (
  piece: string,
  isLast: boolean,
) => Iterable<{ readonly draft: RecordDraft; readonly line: number }> {
  const { names } = head
  const twice = names.find((name, i) => FIELDS.has(name) && names.indexOf(name) !== i)
  if (twice !== undefined) throw new ImportFormatError(`The file has two columns named ${twice}.`)
  const joined = new JoinedTables(head.titles, warn)
  const rows = new CsvRows(head, head.line + 1)
  const isDownloaded = isDownload(head.titles)
  const warnOnce = warningOnce(warn)
  return function* (piece, isLast) {
    for (const row of rows.rowsIn(piece, isLast)) {
      if (row.cells.every(isEmptyCell)) continue
      const cells = joined.cellsOf({ ...row, cells: trimPadding(row.cells, head) })
      if (cells === undefined) continue
      const { line } = row
      const parseHeaders: HeaderParser = isDownloaded
        ? (headers) => downloadedHeadersIn(headers, (message) => warnOnce(message, line))
        : headersIn
      yield {
        draft: withLineNumber(line, () => draftOf(head, cells, parseDate, parseHeaders)),
        line,
      }
    }
  }
}

type HeaderParser = (headers: unknown) => RecordDraft['headers']

function draftOf(
  { names, separator }: CsvHead,
  cells: readonly Cell[],
  parseDate: DateParser,
  parseHeaders: HeaderParser,
): RecordDraft {
  if (!cells.slice(names.length).every(isEmptyCell)) {
    const count = `the row has ${cells.length} cells, but the header has ${names.length} columns`
    throw new ImportFormatError(
      `${count}. Put quotes around any cell that contains ${JSON.stringify(separator)}`,
    )
  }
  // A missing value would become a tombstone, which can delete data.
  if (cells.length <= names.indexOf('value'))
    throw new ImportFormatError('the row ends before the "value" column')
  const cell = (name: string): Cell => cells[names.indexOf(name)] ?? { text: '', isQuoted: false }
  checkIsComplete((name) => cell(name.toLowerCase()).text.trim())
  const headers = cell('headers').text.trim()
  return {
    key: contentOf(cell('key')),
    value: contentOf(cell('value')),
    headers: headers === '' ? [] : parseHeaders(jsonIn(headers, 'the headers are')),
    partition: partitionIn(cell('partition').text),
    timestamp: timeIn(cell('timestamp').text, parseDate),
  }
}

function contentOf({ text, isQuoted }: Cell): Content {
  if (text === '' && !isQuoted) return null
  if (text.startsWith(BASE64)) return bytesIn(text.slice(BASE64.length))
  return { text: text.startsWith("'") && FORMULA.test(text) ? text.slice(1) : text }
}

/** Trims the cells if the header or the row has spaces after its separators. */
function trimPadding(cells: readonly Cell[], head: CsvHead): readonly Cell[] {
  const later = cells.filter(({ text, isQuoted }, i) => i > 0 && !isQuoted && text !== '')
  const isPadded =
    head.isPadded || (later.length > 0 && later.every(({ text }) => text.startsWith(' ')))
  return isPadded ? cells.map(trimmedCell) : cells
}
