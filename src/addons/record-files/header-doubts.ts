// Rejects a table whose first row may not be its header. A wrong header would misname every field,
// and lose or invent a record. Each error offers the options for both readings, the likelier first.
import { maxOf } from '../../../base/arrays.ts'
import { excerpt, isNullMarker, listOfNames } from './entry.ts'
import { ImportFormatError, isoDateIn } from './fields.ts'
import type { RecordForm } from './form.ts'
import { relativeMsIn } from './record-time.ts'
import type { Cell, Row } from './row-ranges.ts'

/** The first rows of a table, without empty ones. */
export interface TableSample {
  /** The titles above the first row. */
  readonly skipped: readonly Row[]
  /** The header row, or the first row of a table without one. */
  readonly first: Row
  readonly rest: readonly Row[]
  /** The smallest distance between two rows, in lines. It is 2 if the lines end with CR CR LF. */
  readonly lineStep: number
}

export const SEPARATED_BY_SPACES = 'The columns seem to be separated by spaces.'

const NUMBER_OR_DATE = /^[-+]?[$\u20AC\u00A3]?\.?\d[\d.,:/T Z+-]*(e[-+]?\d+|[%\u20AC]|[ap]m|UTC)?$/i
const OTHER_DATA = /^(true|false|[\da-f]{8}-[\da-f-]{27}|\w+:\/\/\S+|[\w.+-]+@[\w-]+\.[\w.-]+)$/i
const YEAR = /^(1[89]|2[01])\d\d($|[-/])|^\d\d?[./-]\d\d?[./-]\d+$/
/** A word for a missing value is neither a title nor a unit. */
const MISSING = /^(unknown|missing|n\.a\.)$/i
const MAX_TITLES = 10
const MAX_DATA_LENGTH = 200

/** Checks a header row that was detected. Throws ImportFormatError. */
export function checkDetectedHeader(sample: TableSample): void {
  checkTitles(sample)
  checkLaterHeader({ ...sample, rest: withoutInnerComments(sample) })
  checkIsNotData(sample)
}

/** Checks that a table whose columns the user has named has no header. Throws ImportFormatError. */
export function checkHasNoHeader({ first, rest }: TableSample): void {
  const columns = dataColumnsOf(rest)
  if (columns.length === 0 || hasData(first) || !columns.every((i) => isWord(first.cells[i])))
    return
  throw new ImportFormatError(
    `The columns are named, but this row looks like a header row: ${listOfNames(titlesOf(first))}.`,
    first.line,
    { headerLine: first.line },
    { headerLine: 0 },
  )
}

/** If all rows have too few or too many cells, only the user knows which columns they are. */
export function checkSameWidth(names: readonly string[], { first, rest }: TableSample): void {
  const width = rest[0]?.cells.length ?? 0
  if (rest.length < 2 || width < 2 || rest.some(({ cells }) => cells.length !== width)) return
  const filled = maxOf(rest.map(({ cells }) => filledWidth(cells)))
  if (width >= names.length && filled <= names.length) return
  const named = (all: readonly string[]) => ({ headerLine: first.line, columns: usableNames(all) })
  const unnamed = Array.from({ length: filled - names.length }, () => '')
  // R writes no title for the first column, which has the names of the rows.
  const fixes =
    width < names.length
      ? [named(names.slice(0, width))]
      : [named([...unnamed, ...names]), named([...names, ...unnamed])]
  throw new ImportFormatError(
    `The header row has ${names.length} columns, but the rows below it have ${width} cells. Name ` +
      'the columns that they have.',
    first.line,
    ...fixes,
  )
}

export function checkUnique(names: readonly string[], line: number): void {
  const seen = new Set<string>()
  const twice = names.filter((name) => name !== '' && seen.size === seen.add(name).size)
  if (twice.length === 0) return
  throw new ImportFormatError(
    `Several columns are named ${listOfNames(twice)}. Rename them.`,
    line,
    {
      headerLine: line,
      columns: usableNames(names),
    },
  )
}

/** Appends _2, _3 and so on to repeated titles, and reports each new name. */
export function numberedTitles(
  titles: readonly string[],
  notify: (notice: string) => void,
): string[] {
  const taken = new Set(titles)
  const counts = new Map<string, number>()
  return titles.map((title) => {
    let count = (counts.get(title) ?? 0) + 1
    while (count > 1 && taken.has(`${title}_${count}`)) count++
    counts.set(title, count)
    if (title === '' || count === 1) return title
    const name = `${title}_${count}`
    taken.add(name)
    notify(`Another column is named ${excerpt(title)}, so this one is ${excerpt(name)}.`)
    return name
  })
}

/** Rejects a single column whose lines all have the same number of words, some of them data. */
export function checkIsOneColumn({ first, rest }: TableSample): void {
  const lines = [first, ...rest].map(({ cells }) => cells[0]!.text.trim())
  const words = lines.map((line) => line.split(/ +/))
  const width = words.at(-1)!.length
  if (lines.length < 3 || width < 2 || words.slice(1).some((row) => row.length !== width)) return
  if (words[0]!.length < Math.max(2, width - 1) || !words.at(-1)!.some(isData)) return
  if (isoDateIn(lines.at(-1)!) !== undefined) return
  const isAligned = lines.some((line) => line.includes('  '))
  throw new ImportFormatError(
    isAligned
      ? 'The columns seem to be aligned with spaces. Convert the file to CSV, unless it has one column.'
      : SEPARATED_BY_SPACES,
    first.line,
    isAligned ? undefined : { separator: ' ' },
    { separator: '\t' },
  )
}

export function hasData({ cells }: Pick<Row, 'cells'>): boolean {
  return cells.some(({ text }) => isData(text.trim()))
}

/** In a sentence, a space follows each comma. */
export function isProse({ cells }: Row): boolean {
  return cells.length > 1 && cells.slice(1).every(({ text }) => text.startsWith(' '))
}

export function titlesOf({ cells }: Row): string[] {
  return cells.map(({ text }) => text.trim())
}

export function filledWidth(cells: readonly Cell[]): number {
  return cells.findLastIndex(({ text }) => text.trim() !== '') + 1
}

export function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0
}

/** So many titles can also be the records of a single column, of which later ones have commas. */
function checkTitles({ skipped, first, rest }: TableSample): void {
  if (skipped.length <= Math.min(MAX_TITLES, rest.length + 1)) return
  const top = skipped[0]!
  throw new ImportFormatError(
    `This row may be the header row, below ${skipped.length} lines of text. The table may also ` +
      `start on line ${top.line} and have one column.`,
    first.line,
    { headerLine: first.line },
    { headerLine: top.line, columns: usableNames(titlesOf(top).slice(0, 1)) },
  )
}

/** A comment between two records says nothing about the header. */
function withoutInnerComments({ first, rest }: TableSample): Row[] {
  const isRecord = (row: Row | undefined): boolean =>
    row?.cells.length === first.cells.length && hasData(row)
  return rest.filter(
    ({ cells }, i) =>
      !(
        /^#+\s/.test(cells[0]!.text) &&
        cells.length !== first.cells.length &&
        isRecord(rest[i - 1]) &&
        isRecord(rest[i + 1])
      ),
  )
}

/** Finds a title of several cells above the header, and a row of units below it. */
function checkLaterHeader(sample: TableSample): void {
  const { first, rest } = sample
  const later = laterHeadersIn(sample)
  const last = later.at(-1)
  if (last === undefined) return
  const at = rest.indexOf(last)
  if (hasData(last) && !isLikelyHeader(last, rest.slice(at + 1))) {
    throw new ImportFormatError(
      `The table seems to start on line ${last.line}, perhaps without a header row. The records ` +
        'start below the header line.',
      first.line,
      { headerLine: (rest[at - 1] ?? first).line, columns: usableNames(last.cells.map(() => '')) },
      { headerLine: last.line },
    )
  }
  // The names are in the header row with the most titles, not in a description further above.
  const above = [first, ...rest].slice(0, at + 1)
  const headers = [...above.slice(above.findLastIndex(hasData) + 1), last]
  const fullest = headers.reduce((a, b) => (filledCount(b) > filledCount(a) ? b : a))
  const names = titlesOf(fullest).slice(0, filledWidth(fullest.cells))
  const titles = names.filter((name) => name !== '')
  const needsNames = fullest !== last || new Set(titles).size < titles.length
  const fix: RecordForm = {
    headerLine: last.line,
    ...(needsNames && { columns: usableNames(names) }),
  }
  const columns = dataColumnsOf(rest.slice(at + 1))
  // A row of units has no text for the other columns. A single word is more often a value.
  const isLikelyRecord =
    at === 0 &&
    !hasData(first) &&
    (columns.length === 1 || (columns.length > 0 && columns.length < first.cells.length)) &&
    new Set(titlesOf(first)).size === first.cells.length &&
    last.cells.length === first.cells.length &&
    [first, last].every((row) => filledCount(row) === row.cells.length)
  const fixes = [fix, { headerLine: first.line }]
  // Without a column of data, only its width makes a row look like a header.
  const mayHaveNone = columns.length === 0
  const isOutgrown = rest.some(({ cells }) => filledWidth(cells) > names.length)
  throw new ImportFormatError(
    `Both this row and line ${last.line} may be header rows. The records start below the header ` +
      `line${mayHaveNone ? ', which is 0 if the table has no header row' : ''}. ` +
      `Line ${last.line} has ${listOfNames(titlesOf(last))}.`,
    first.line,
    ...(mayHaveNone && isOutgrown
      ? [{ headerLine: 0 }, fix]
      : isLikelyRecord
        ? fixes.toReversed()
        : fixes),
  )
}

function laterHeadersIn({ first, rest, lineStep }: TableSample): Row[] {
  const body = rest.slice(Math.max(1, rest.length >> 1))
  const columns = dataColumnsOf(body)
  const width = median(body.map(({ cells }) => cells.length))
  const isRecord = ({ cells }: Row): boolean =>
    cells.length === width &&
    columns.filter((i) => isData(cells[i]?.text.trim() ?? '')).length > columns.length / 2
  const own = new Set(titlesOf(first).map((title) => title.toLowerCase()))
  // The header of an appended file is handled where it occurs.
  const isRepeated = (row: Row) => titlesOf(row).every((title) => own.has(title.toLowerCase()))
  const aboveRecords = rest.slice(0, Math.max(0, rest.findIndex(isRecord)))
  const worded = aboveRecords.filter(
    (row) => !hasData(row) && columns.some((i) => isWord(row.cells[i])) && !isRepeated(row),
  )
  if (worded.length > 0) return worded
  // An empty line below a narrower row suggests a title.
  const [next] = rest
  const isApart = next !== undefined && next.line > first.line + lineStep
  if (isApart && filledWidth(next.cells) > filledWidth(first.cells)) return [next]
  // A header has a title for each column, except perhaps the first.
  const typical = median(body.map(filledCount))
  const count = filledCount(first) + Number(first.cells[0]!.text.trim() === '')
  const fuller = count < typical ? rest.find((row) => filledCount(row) >= typical) : undefined
  return fuller !== undefined && (!hasData(fuller) || count <= typical / 2) ? [fuller] : []
}

/** Whether the row's only data are evenly spaced years, above values that are not years. */
function hasYearTitles(row: Row, below: readonly Row[]): boolean {
  const titles = titlesOf(row)
  const columns = [...titles.keys()].filter((i) => isData(titles[i]!))
  const years = columns.map((i) => Number(titles[i]))
  const step = years[1]! - years[0]!
  return (
    (years.length > 2 ? step !== 0 : Math.abs(step) === 1) &&
    years.every((year, i) => YEAR.test(`${year}`) && year === years[0]! + i * step) &&
    below.length > 0 &&
    !columns.every((i) => YEAR.test(below[0]!.cells[i]?.text.trim() ?? ''))
  )
}

function checkIsNotData({ first, rest }: TableSample): void {
  if (hasYearTitles(first, rest)) return
  const data = titlesOf(first).find(isData)
  if (data === undefined && !recursBelow(first, rest)) return
  const sign =
    data === undefined ? 'values that recur in their columns' : `the cell ${excerpt(data)}`
  const fixes = [{ headerLine: first.line }, { headerLine: 0 }]
  throw new ImportFormatError(
    `This row has ${sign}, so it may be data and not a header row. If it is ` +
      `the header, set the header line to ${first.line}. If not, name the columns, or set the ` +
      'header line to 0 to number them.',
    first.line,
    ...(data !== undefined && isLikelyHeader(first, rest) ? fixes : fixes.toReversed()),
  )
}

/** Whether most cells are categories that several other rows have too, and not repeated titles. */
function recursBelow(first: Row, rest: readonly Row[]): boolean {
  const titles = titlesOf(first)
  const own = new Set(titles)
  const others = rest.map(titlesOf).filter((row) => row.some((text) => !own.has(text)))
  const recurring = titles.filter(
    (title, i) => title !== '' && others.filter((row) => row[i] === title).length > 1,
  )
  return recurring.length > titles.length / 2
}

/** Whether a row with data has a word above a column of data, or years above other values. */
function isLikelyHeader(row: Row, below: readonly Row[]): boolean {
  if (dataColumnsOf(below).some((i) => isWord(row.cells[i]))) return true
  return titlesOf(row).every(
    (title, i) =>
      !isData(title) || (YEAR.test(title) && !YEAR.test(below[0]?.cells[i]?.text ?? '')),
  )
}

/** Returns the positions of the columns that have data in these rows, and no words. */
function dataColumnsOf(rows: readonly Row[]): number[] {
  return Array.from({ length: median(rows.map(({ cells }) => cells.length)) }, (_, i) => i).filter(
    (i) =>
      rows.some(({ cells }) => isData(cells[i]?.text.trim() ?? '')) &&
      // A row of totals or a note can follow the records.
      rows.filter(({ cells }) => isWord(cells[i])).length <= rows.length / 10,
  )
}

export function isData(text: string): boolean {
  if (text.length > MAX_DATA_LENGTH) return false
  return NUMBER_OR_DATE.test(text) || OTHER_DATA.test(text) || isoDateIn(text) !== undefined
}

export function isWord(cell: Cell | undefined): boolean {
  const text = cell?.text.trim() ?? ''
  if (isData(text) || isNullMarker(text) || MISSING.test(text) || relativeMsIn(text) !== undefined)
    return false
  return /[\p{L}\p{Sc}%\u00B0]/u.test(text)
}

function filledCount({ cells }: Row): number {
  return cells.filter(({ text }) => text.trim() !== '').length
}

/** Returns distinct names that can be written in a list with commas. */
function usableNames(titles: readonly string[]): string[] {
  const taken = new Set<string>()
  return titles.map((title, i) => {
    let name = title.replaceAll(/[,\s]+/g, ' ').trim() || `column${i + 1}`
    while (taken.has(name)) name += i + 1
    taken.add(name)
    return name
  })
}
