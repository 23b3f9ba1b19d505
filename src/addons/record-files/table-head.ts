// Finds the separator and the header row of a CSV or TSV table. If the first rows allow several
// readings, it names the option that decides.
import {
  type Cell,
  CsvRows,
  declaredSeparator,
  isEmptyCell,
  type Row,
  SEPARATORS,
} from './csv-rows.ts'
import { excerpt, listOfNames, orError, type Warn } from './entry.ts'
import { ImportFormatError } from './fields.ts'
import type { RecordForm } from './form.ts'

export interface TableHead {
  /** The separator, or '' if there is only one column, in which case each line is one cell. */
  readonly separator: string
  /** The column names. A column without a title has an empty name. */
  readonly names: readonly string[]
  /** The cells of the header row, if the table has one. */
  readonly titles: readonly string[] | undefined
  /** The line of the header row, or else of the first row. */
  readonly line: number
  /** Whether the first row has spaces after its separators, so that cells must be trimmed. */
  readonly isPadded: boolean
}

interface SeparatorCandidate {
  readonly separator: string
  /** The header row, or the first row of a table without one. */
  readonly first: Row
  readonly skipped: readonly Row[]
  /** The sampled rows after the first. */
  readonly rest: readonly Row[]
  /** The share of the sampled rows that have as many cells as the first. */
  readonly agreement: number
}

const SAMPLE_ROWS = 50
const NUMBER_OR_DATE = /^[-+]?\d[\d.,:/T Z+-]*$/

/**
 * Returns undefined if the table is empty. `beginning` is the start of the file, or all of it if
 * `isEntireFile` is set. Throws ImportFormatError.
 */
export function tableHeadIn(
  { beginning, isWhole: isEntireFile }: { readonly beginning: string; readonly isWhole: boolean },
  form: RecordForm,
  warn: Warn,
): TableHead | undefined {
  if (isEntireFile && beginning.trim() === '') return undefined
  const named = declaredSeparator(/^.*/.exec(beginning)![0])
  const firstLine = form.headerLine ?? (named === undefined ? 1 : 2)
  const sample = (separator: string): Row[] => {
    return rowsOf(fromLine(beginning, firstLine), isEntireFile, new CsvRows(separator, firstLine))
  }
  const isPlaced = form.headerLine !== undefined || form.columns !== undefined
  const read = (separator: string) => candidateOf(separator, sample(separator), isPlaced)
  const readStrictly = (separator: string) =>
    candidateOf(separator, wellQuotedRows(sample(separator)), isPlaced)
  const detect = () =>
    bestOf(SEPARATORS.map(readStrictly), form) ?? bestOf(SEPARATORS.map(read), form) ?? read('')
  const declared = form.separator ?? named ?? (form.columns?.length === 1 ? '' : undefined)
  const reading = declared === undefined ? detect() : read(declared)
  if (reading === undefined) {
    throw new ImportFormatError(
      'Cannot find the first row of the table. Check that its quotes are closed, and that it is ' +
        'within the first 64 KiB.',
    )
  }
  const { separator, first, skipped } = reading
  const hasHeader = form.columns === undefined || form.headerLine !== undefined
  const columnNames = hasHeader ? first.cells.map(({ text }) => text.trim()) : undefined
  if (!isPlaced) checkHeader(columnNames!, first.line)
  const names =
    form.columns ?? columnNames!.slice(0, columnNames!.findLastIndex((title) => title !== '') + 1)
  checkUnique(names, first.line)
  if (form.columns === undefined) checkFilled(names, reading)
  for (const { cells, line } of skipped) {
    warn(
      `Skipping ${excerpt(cells[0]!.text)} as a title above the header row on line ` +
        `${first.line}. To choose the header row yourself, set the header line.`,
      line,
    )
  }
  const later = first.cells.slice(1).filter((cell) => !cell.isQuoted && cell.text !== '')
  const isPadded = later.length > 0 && later.every(({ text }) => text.startsWith(' '))
  return { separator, names, titles: columnNames, line: first.line, isPadded }
}

/**
 * Whether the first rows of an unfinished table show its layout: the header and most rows below it
 * have the same columns, or the sample is complete. Lines with one cell could still be a title.
 */
export function hasClearHead(beginning: string, form: RecordForm): boolean {
  const head = orError(0, () => tableHeadIn({ beginning, isWhole: false }, form, () => undefined)!)
  if (head instanceof ImportFormatError) {
    return fromLine(beginning, (form.headerLine ?? 1) + SAMPLE_ROWS + 1) !== ''
  }
  const { separator, line, names, titles: columnNames } = head
  const rows = rowsOf(fromLine(beginning, line), false, new CsvRows(separator, line))
  const isPlaced = form.headerLine !== undefined || form.columns !== undefined
  if (rows.length === SAMPLE_ROWS || (isPlaced && form.separator !== undefined)) return true
  if (!isPlaced && (names.length < 2 || names[0]!.startsWith('#'))) return false
  const complete = rows.filter(
    ({ cells }) => cells.length >= names.length && filledWidth(cells) <= names.length,
  )
  return complete.length > Math.max(columnNames === undefined ? 0 : 1, rows.length / 2)
}

/** Returns the text from the start of a line on. */
export function fromLine(text: string, line: number): string {
  const ends = /\r\n?|\n/g
  for (let i = 1; i < line; i++) if (ends.exec(text) === null) return ''
  return text.slice(ends.lastIndex)
}

function rowsOf(text: string, isEntireFile: boolean, parser: CsvRows): Row[] {
  const rows: Row[] = []
  try {
    for (const row of parser.push(text, isEntireFile)) {
      if (!row.cells.every(isEmptyCell) && rows.push(row) === SAMPLE_ROWS) break
    }
  } catch (error) {
    // Quotes are misplaced if this is the wrong separator. If not, reading the row reports it.
    if (!(error instanceof ImportFormatError)) throw error
  }
  return rows
}

/** Returns the rows before the first with misplaced quotes, which suggest a wrong separator. */
function wellQuotedRows(rows: readonly Row[]): readonly Row[] {
  const end = rows.findIndex((row) => row.hasLiteralQuotes)
  return end === -1 ? rows : rows.slice(0, end)
}

function candidateOf(
  separator: string,
  rows: readonly Row[],
  isPlaced: boolean,
): SeparatorCandidate | undefined {
  const width = Math.max(
    0,
    rows.map(({ cells }) => filledWidth(cells)).sort((a, b) => a - b)[rows.length >> 1] ?? 0,
  )
  // A title fills only the first cell, is a comment, or is a short row above an empty line.
  const isTitle = ({ cells, line }: Row, i: number): boolean =>
    filledWidth(cells) === 1 ||
    (cells.length !== rows.at(-1)!.cells.length && cells[0]!.text.startsWith('#')) ||
    (filledWidth(cells) < width && (rows[i + 1]?.line ?? 0) > line + 1)
  const at = isPlaced || width < 2 ? 0 : rows.findIndex((row, i) => !isTitle(row, i))
  const first = rows[at]
  if (first === undefined) return undefined
  const matching = rows.slice(at).filter(({ cells }) => cells.length === first.cells.length)
  return {
    separator,
    first,
    skipped: rows.slice(0, at),
    rest: rows.slice(at + 1),
    agreement: matching.length / (rows.length - at),
  }
}

function filledWidth(cells: readonly Cell[]): number {
  return cells.findLastIndex(({ text }) => text.trim() !== '') + 1
}

/** Returns the reading with the earliest header row that most rows agree with. */
function bestOf(
  all: readonly (SeparatorCandidate | undefined)[],
  { columns }: RecordForm,
): SeparatorCandidate | undefined {
  const readings = all
    .filter((each) => each !== undefined)
    .filter(({ first }) => first.cells.length > 1)
  const fits = ({ first }: SeparatorCandidate): number =>
    Number(first.cells.length === columns?.length)
  const isRegular = ({ agreement }: SeparatorCandidate): number => Number(agreement > 0.5)
  const compare = (a: SeparatorCandidate, b: SeparatorCandidate): number =>
    fits(b) - fits(a) ||
    isRegular(b) - isRegular(a) ||
    a.first.line - b.first.line ||
    b.agreement - a.agreement
  const [best, second] = readings.sort(compare)
  if (second === undefined || compare(best!, second) !== 0) return best
  throw new ImportFormatError(
    `The columns could be separated by ${excerpt(best!.separator)} or by ${excerpt(second.separator)}.`,
    best!.first.line,
    { separator: second.separator },
  )
}

/** A first row of data that was taken for the header would be lost. */
function checkHeader(columnNames: readonly string[], line: number): void {
  const data = columnNames.find((title) => NUMBER_OR_DATE.test(title))
  if (data === undefined) return
  throw new ImportFormatError(
    `This row has the cell ${excerpt(data)}, so it may be data and not a header row. If it is the ` +
      `header, set the header line to ${line}. If not, name the columns.`,
    line,
    { columns: columnNames.slice(0, 20).map((_, i) => `column${i + 1}`) },
  )
}

/** If all rows lack the same number of cells, only the user knows which columns they omit. */
function checkFilled(names: readonly string[], { first, rest }: SeparatorCandidate): void {
  const width = rest[0]?.cells.length ?? 0
  if (rest.length < 2 || width < 2 || width >= names.length) return
  if (rest.some(({ cells }) => cells.length !== width)) return
  throw new ImportFormatError(
    `The header row has ${names.length} columns, but the rows below it have ${width} cells. Name ` +
      'the columns that they have.',
    first.line,
    { headerLine: first.line, columns: names.slice(0, width) },
  )
}

function checkUnique(names: readonly string[], line: number): void {
  const seen = new Set<string>()
  const twice = names.filter((name) => name !== '' && seen.size === seen.add(name).size)
  if (twice.length === 0) return
  throw new ImportFormatError(
    `Several columns are named ${listOfNames(twice)}. Rename them.`,
    line,
    {
      headerLine: line,
      columns: names.map((name, i) => (names.indexOf(name) === i ? name : `${name}${i + 1}`)),
    },
  )
}
