// Detects the parts of a table's layout that the user has not declared. If the first rows allow
// several readings, the result is a doubt that names the option which decides.
import { maxOf, minOf } from '../../../base/arrays.ts'
import { type ColumnProfile, columnProfilesOf } from './column-profile.ts'
import { CsvRows, declaredSeparator, SEPARATORS } from './csv-rows.ts'
import { excerpt, isNullMarker, type Warn, warningOnce } from './entry.ts'
import { ImportFormatError } from './fields.ts'
import type { RecordForm } from './form.ts'
import {
  checkDetectedHeader,
  checkHasNoHeader,
  checkIsOneColumn,
  checkSameWidth,
  checkUnique,
  filledWidth,
  hasData,
  isProse,
  median,
  numberedTitles,
  SEPARATED_BY_SPACES,
  type TableSample,
  titlesOf,
} from './header-doubts.ts'
import { isEmptyCell, type Row } from './row-ranges.ts'
import type { TableLayout } from './table.ts'
import { orderOf } from './time-column.ts'

interface TableHead extends TableLayout {
  /** Returns all rows from `line` on that are within the beginning of the file. */
  readonly sample: () => readonly Row[]
}

interface SeparatorCandidate extends TableSample, Pick<SampledRows, 'isBroken'> {
  readonly separator: string
  /** The share of the sampled rows that have as many cells as the first. */
  readonly agreement: number
}

interface TableStart {
  /** The start of the file, or all of it if `isWhole` is set. */
  readonly beginning: string
  readonly isWhole: boolean
  readonly quoting?: RecordForm['quoting']
}

interface SampledRows {
  readonly rows: readonly Row[]
  /** Whether misplaced quotes ended the sample. */
  readonly isBroken: boolean
}

const SAMPLE_ROWS = 200
/** A slow program's table is read after this many rows, whatever they show. */
const MAX_AWAITED_ROWS = 50
/** A header can also start with #, as in `#id`. A spreadsheet quotes a comment that has commas. */
const COMMENT = /^"?#(\s|#|$)/

/** Returns the layout, a doubt, or undefined if the table is empty. */
export function detectTable(
  start: TableStart,
  form: RecordForm,
  warn: Warn,
): TableHead | ImportFormatError | undefined {
  if (start.isWhole && start.beginning.trim() === '') return undefined
  if (form.separator === undefined && /^\s*(\{\s*"|\[\s*\{)/.test(start.beginning))
    return new ImportFormatError('The file is JSON, not a table.', 1, { format: 'values' })
  try {
    return headOf({ ...start, quoting: form.quoting }, form, warn)
  } catch (error) {
    if (error instanceof ImportFormatError) return error
    throw error
  }
}

function headOf(start: TableStart, form: RecordForm, warn: Warn): TableHead {
  const { beginning, quoting } = start
  const named = declaredSeparator(/^.*/.exec(beginning)![0])
  const topLine = named === undefined ? 1 : 2
  const declared = form.separator ?? named ?? (form.columns?.length === 1 ? '' : undefined)
  const { commentLine, below } = belowComments(start, topLine, declared, form)
  const isDetected = form.headerLine === undefined && form.columns === undefined
  const reading =
    (isDetected && commentLine !== undefined && withCommentHeader(start, commentLine, below)) ||
    below
  const { separator, first, skipped, rest } = reading
  if (isDetected && separator === '' && declared === undefined) checkIsOneColumn(reading)
  if (isDetected) checkDetectedHeader(reading)
  const titles = hasHeader(reading, form) ? titlesOf(first) : undefined
  // Columns at the end that have neither a title nor content are dropped.
  const filled = maxOf([first, ...rest].map(({ cells }) => filledWidth(cells)))
  const notify = warningOnce(warn)
  const names =
    form.columns ??
    (titles && numberedTitles(titles.slice(0, filled), (notice) => notify(notice, first.line))) ??
    first.cells.map((_, i) => `column${i + 1}`)
  checkUnique(names, first.line)
  if (form.columns === undefined) checkSameWidth(names, reading)
  if (commentLine !== undefined && first.line > topLine)
    warn(`Skipping the comment lines above line ${first.line}.`, topLine)
  for (const { cells, line } of skipped) {
    warn(`Skipping ${excerpt(cells[0]!.text)} as a title above line ${first.line}.`, line)
  }
  const later = first.cells.slice(1).filter((cell) => !cell.isQuoted && cell.text !== '')
  const isPadded = later.length > 0 && later.every(({ text }) => text.startsWith(' '))
  let all: readonly Row[] | undefined
  let profiles: readonly ColumnProfile[] | undefined
  const sample = () => (all ??= rowsOf(start, separator, first.line, Infinity).rows)
  return {
    separator,
    quoting,
    names,
    titles,
    line: first.line,
    isPadded,
    sample,
    profiles: () => (profiles ??= columnProfilesOf(names, sample().slice(titles ? 1 : 0))),
    dateOrderOf: (i) =>
      sample()
        .map(({ cells }) => orderOf(cells[i]?.text.trim() ?? ''))
        .find(Boolean),
  }
}

/** Returns the line of the last comment at the top, and the table below it. */
function belowComments(
  start: TableStart,
  topLine: number,
  declared: string | undefined,
  form: RecordForm,
): { commentLine?: number; below: SeparatorCandidate } {
  const from = (line: number) => readingOf(start, line, declared, form)
  const commentLine = form.headerLine ? undefined : lastCommentLine(start.beginning, topLine)
  if (commentLine === undefined) return { below: from(form.headerLine || topLine) }
  const below = from(commentLine + 1)
  const hasNoHeader = form.headerLine === 0 || form.columns !== undefined
  // Without a header, a comment that has all columns can be a record, so the reader gets it.
  const record = rowsOf(start, below.separator, topLine, commentLine).rows.find(
    ({ cells, line }) =>
      hasNoHeader && line <= commentLine && cells.length === below.first.cells.length,
  )
  if (record === undefined) return { commentLine, below }
  return { commentLine, below: { ...below, first: record, skipped: [] } }
}

function readingOf(
  start: TableStart,
  line: number,
  declared: string | undefined,
  form: RecordForm,
): SeparatorCandidate {
  const read = (separator: string) => candidateOf(separator, rowsOf(start, separator, line), form)
  const readStrictly = (separator: string) =>
    candidateOf(separator, wellQuotedRows(rowsOf(start, separator, line)), form)
  const detect = () => {
    const strict = SEPARATORS.map(readStrictly)
    return (
      byNamedColumns(strict, form) ??
      bestOf(strict, form) ??
      bestOf(SEPARATORS.map(read), form) ??
      read('')
    )
  }
  const reading = declared === undefined ? detect() : read(declared)
  if (reading !== undefined) return reading
  if (declared === undefined && read(' ') !== undefined)
    throw new ImportFormatError(SEPARATED_BY_SPACES, line, { separator: ' ' })
  throw new ImportFormatError(
    'Cannot find the first row of the table. Check that its quotes are closed, and that it is ' +
      'within the first 64 KiB.',
  )
}

/** Returns the line of the last comment among the lines with # at the top. */
function lastCommentLine(beginning: string, topLine: number): number | undefined {
  const lines = fromLine(beginning, topLine).split(/\r\n?|\n/)
  const end = lines.findIndex((line) => !/^"?#|^[\s,;]*$/.test(line))
  const at = lines
    .slice(0, end === -1 ? undefined : end)
    .findLastIndex((line) => COMMENT.test(line))
  return at === -1 ? undefined : topLine + at
}

/** Returns the reading in which the last comment is the header, as in NumPy's files, if any. */
function withCommentHeader(
  start: TableStart,
  line: number,
  below: SeparatorCandidate,
): SeparatorCandidate | undefined {
  const { first, rest } = below
  const comment = commentWithColumns(start, line, below)
  if (comment === undefined) return undefined
  if (first.line > line + below.lineStep || filledWidth(first.cells) < 2) {
    if (!hasData(first) || isProse(comment)) return undefined
    const message = 'This comment may be the header row, or the table may have none.'
    throw new ImportFormatError(
      message,
      line,
      { headerLine: line },
      { headerLine: 0, extraRows: 'skip' },
    )
  }
  if (hasData(first)) return { ...below, first: comment, rest: [first, ...rest] }
  if (isProse(comment) && rest.filter(hasData).length > rest.length / 2) return undefined
  const fixes = [{ headerLine: first.line }, { headerLine: line }]
  throw new ImportFormatError(
    `The header row may be this comment or line ${first.line}.`,
    line,
    ...(titlesOf(first).some(isNullMarker) ? fixes.toReversed() : fixes),
  )
}

/** Returns the comment on a line as a row, if it has a cell for each column of the table. */
function commentWithColumns(
  start: TableStart,
  line: number,
  { separator, first }: SeparatorCandidate,
): Row | undefined {
  const [comment] = rowsOf(start, separator, line, 1).rows
  if (comment?.line !== line || comment.cells.length !== first.cells.length) return undefined
  return filledWidth(comment.cells) < filledWidth(first.cells) ? undefined : comment
}

function hasHeader(sample: TableSample, { headerLine, columns }: RecordForm): boolean {
  if (headerLine !== undefined) return headerLine > 0
  if (columns === undefined) return true
  const titles = titlesOf(sample.first)
  if (columns.every((name, i) => name.toLowerCase() === titles[i]?.toLowerCase())) return true
  checkHasNoHeader(sample)
  return false
}

/** Whether the row is a line of dashes, which database clients print below the header. */
export function isRule({ cells }: Row): boolean {
  return (
    cells.every(({ text }) => /^[-=+:\s]*$/.test(text)) &&
    cells.some(({ text }) => /---|===/.test(text))
  )
}

/**
 * Whether the first rows of an unfinished table show its layout: the header and most rows below it
 * have the same columns, or the sample is complete. Lines with one cell could still be a title.
 */
export function hasClearHead(beginning: string, form: RecordForm): boolean {
  const head = detectTable({ beginning, isWhole: false }, form, () => undefined)!
  if (head instanceof ImportFormatError) {
    return fromLine(beginning, (form.headerLine ?? 1) + MAX_AWAITED_ROWS + 1) !== ''
  }
  const { names, titles: columnNames } = head
  const rows = head.sample()
  const isPlaced = form.headerLine !== undefined || form.columns !== undefined
  if (rows.length >= MAX_AWAITED_ROWS || (isPlaced && form.separator !== undefined)) return true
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

function rowsOf(
  { beginning, isWhole, quoting }: TableStart,
  separator: string,
  line: number,
  limit = SAMPLE_ROWS,
): SampledRows {
  const rows: Row[] = []
  const reader = new CsvRows({ separator, quoting }, line)
  try {
    for (const row of reader.rowsIn(fromLine(beginning, line), isWhole)) {
      // A first row of `""` is the header of one untitled column.
      const isFiller = rows.length > 0 && (filledWidth(row.cells) === 0 || isRule(row))
      const isBlank = isFiller || row.cells.every(isEmptyCell)
      if (!isBlank && rows.push(row) === limit) break
    }
  } catch (error) {
    // Quotes are misplaced if this is the wrong separator. If not, reading the row reports it.
    if (!(error instanceof ImportFormatError)) throw error
    return { rows, isBroken: true }
  }
  return { rows, isBroken: false }
}

/** Returns the rows before the first with misplaced quotes, which suggest a wrong separator. */
function wellQuotedRows(sample: SampledRows): SampledRows {
  const { rows } = sample
  const end = rows.findIndex((row) => row.hasLiteralQuotes)
  return end === -1 ? sample : { rows: rows.slice(0, end), isBroken: true }
}

function candidateOf(
  separator: string,
  { rows, isBroken }: SampledRows,
  { headerLine, columns }: RecordForm,
): SeparatorCandidate | undefined {
  const widths = rows.map(({ cells }) => filledWidth(cells))
  // The first half can be mostly titles, and the second half mostly notes.
  const width = Math.max(median(widths), median(widths.slice(rows.length >> 1)))
  const steps = rows.slice(1).map(({ line }, i) => line - rows[i]!.line)
  const lineStep = steps.length > 0 ? minOf(steps) : 1
  // A row that has all cells can be a header with untitled columns, unless a header follows it.
  const isAboveHeader = (i: number): boolean => {
    const next = rows.findIndex((_, at) => at > i && widths[at]! >= width)
    return next !== -1 && !hasData(rows[next]!) && rows.slice(next + 1, next + 3).some(hasData)
  }
  // A title fills only the first cell, is a comment, or is a short row above an empty line.
  const isTitle = ({ cells, line }: Row, i: number): boolean =>
    filledWidth(cells) === 1 ||
    (cells.length !== rows.at(-1)!.cells.length && cells[0]!.text.startsWith('#')) ||
    (filledWidth(cells) < width &&
      (rows[i + 1]?.line ?? 0) > line + lineStep &&
      (cells.length < width || isAboveHeader(i)))
  // Without a header, a row that has a cell for each column is a record.
  const hasNoHeader = headerLine === 0 || columns !== undefined
  const isSkipped = (row: Row, i: number): boolean =>
    isTitle(row, i) &&
    !(hasNoHeader && (row.cells.length === rows.at(-1)!.cells.length || hasData(row)))
  const at = headerLine || width < 2 ? 0 : rows.findIndex((row, i) => !isSkipped(row, i))
  const first = rows[at]
  if (first === undefined) return undefined
  const matching = rows.slice(at).filter(({ cells }) => cells.length === first.cells.length)
  return {
    separator,
    first,
    skipped: rows.slice(0, at),
    rest: rows.slice(at + 1),
    agreement: matching.length / (rows.length - at),
    lineStep,
    isBroken,
  }
}

/**
 * If the columns are named, the header line can be any text above the records. Returns the only
 * reading in which the records have these columns, unless that line has them in some reading.
 */
function byNamedColumns(
  all: readonly (SeparatorCandidate | undefined)[],
  { headerLine, columns }: RecordForm,
): SeparatorCandidate | undefined {
  if (!headerLine || columns === undefined) return undefined
  const readings = all.filter((each) => each !== undefined)
  if (readings.some(({ first }) => first.cells.length === columns.length)) return undefined
  const fitting = readings.filter(
    ({ rest }) => median(rest.map(({ cells }) => cells.length)) === columns.length,
  )
  return fitting.length === 1 ? fitting[0] : undefined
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
    Number(a.isBroken) - Number(b.isBroken) ||
    b.agreement - a.agreement
  const [best, second] = readings.sort(compare)
  if (second === undefined || compare(best!, second) !== 0) return best
  throw new ImportFormatError(
    `The columns could be separated by ${excerpt(best!.separator)} or by ${excerpt(second.separator)}.`,
    best!.first.line,
    { separator: second.separator },
    { separator: best!.separator },
  )
}
