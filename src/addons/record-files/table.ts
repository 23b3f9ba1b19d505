// Reads a CSV or TSV table in which each row becomes a JSON object.
//
// An unnamed column is called column1, column2 and so on, by its position. Empty rows are skipped,
// and numbers keep their digits. Unless the header line is given, titles above the header are
// skipped with a notice, as are totals and notes at the end.
import { type ColumnProfile, columnProfilesOf } from './column-profile.ts'
import { type Cell, CsvRows, trimmedCell } from './csv-rows.ts'
import {
  type Entry,
  excerpt,
  listOfNames,
  nameLike,
  orError,
  type Parser,
  type Part,
  type Warn,
  warningOnce,
} from './entry.ts'
import { ImportFormatError } from './fields.ts'
import type { FormOption, RecordForm } from './form.ts'
import { JoinedTables } from './joined-tables.ts'
import { RowWidth } from './row-width.ts'
import { type CellConverter, cellConverter, checkedDigits, type ColumnType } from './table-cells.ts'
import { TableEnd, type TableRow } from './table-end.ts'
import { fromLine, isRule, type TableHead } from './table-head.ts'
import { TimeColumn } from './time-column.ts'

export interface TableOptions {
  readonly form: RecordForm
  /** The types of the fields of the topic's schema, if it has one. */
  readonly schemaTypes: ReadonlyMap<string, ColumnType> | undefined
  readonly maxCharacters: number
  readonly warn: Warn
  /**
   * For a caller that only checks the table: a value that is certainly within this size is null.
   * Building the values takes much of the time.
   */
  readonly maxOmittedBytes?: number | undefined
  /** Receives the names of the fields, before the first record. */
  readonly onColumns?: (names: readonly string[]) => void
}

/**
 * Creates a parser for the whole text, whose first chunk must contain the header row. Throws
 * ImportFormatError.
 */
export function tableRows(head: TableHead, options: TableOptions): Parser {
  const { separator, titles, names } = head
  const { form, warn } = options
  const convert = rowConverter(head, options)
  let cached: readonly ColumnProfile[] | undefined
  const profiles = () => (cached ??= columnProfilesOf(head))
  const width = new RowWidth(head, profiles, warn)
  const entryOf = (row: TableRow) => orError(row.line, () => convert(width.cellsOf(row), row.line))
  const rows = new CsvRows(separator, head.line, options.maxCharacters)
  const headerLine = form.headerLine === undefined ? head.line : 'declared'
  const joined = titles && new JoinedTables(titles, warn, headerLine)
  const end = new TableEnd(names.length, profiles)
  const warnOnce = warningOnce(warn)
  let isFirst = true
  let isAfterGap = false
  let isBelowHeader = false
  return function* (piece, isLast) {
    const text = isFirst ? fromLine(piece, head.line) : piece
    isFirst = false
    for (const row of rows.push(text, isLast)) {
      const { line } = row
      const followsGap = isAfterGap
      isAfterGap = row.cells.every(({ text }) => text.trim() === '')
      if (isAfterGap) continue
      const isUnderline = isBelowHeader && isRule(row)
      isBelowHeader = joined !== undefined && line === head.line
      if (isBelowHeader || isUnderline) continue
      if (row.cells.length !== names.length && /^#(\s|$)/.test(row.cells[0]!.text)) {
        warnOnce('Skipping this comment line, and any later ones.', line)
        continue
      }
      const written = joined === undefined ? row.cells : joined.cellsOf(row)
      if (written === undefined) continue
      const cells = head.isPadded ? written.map(trimmedCell) : written
      const current = { cells, line, followsGap, hasLineEnd: row.hasLineEnd }
      if (end.hold(current)) continue
      for (const held of end.release()) yield entryOf(held)
      yield entryOf(current)
    }
    if (isLast) yield* end.finish(warn)
  }
}

function rowConverter(
  head: TableHead,
  options: TableOptions,
): (cells: readonly Cell[], line: number) => Entry {
  const { form } = options
  const { names, separator } = head
  const [keyAt] = indexesOf(head, 'keyField', form)
  const [timeAt] = indexesOf(head, 'timestampField', form)
  const numbers = indexesOf(head, 'numbers', form)
  const booleans = indexesOf(head, 'booleans', form)
  const timesAt = (i: number): TimeColumn =>
    new TimeColumn(
      form,
      head.sample().map(({ cells }) => cells[i]?.text ?? ''),
    )
  const times = timeAt === undefined ? undefined : timesAt(timeAt)
  const fields = fieldNamesOf(head, [...(options.schemaTypes?.keys() ?? [])])
  options.onColumns?.(fields)
  const columns = names.map((title, i) => {
    const name = fields[i]!
    const kind = numbers.includes(i) ? 'number' : booleans.includes(i) ? 'boolean' : undefined
    const inferred = options.schemaTypes?.get(name)
    const empty = title === '' ? 'omitted' : (inferred?.empty ?? (kind ? 'null' : 'text'))
    // An integer or an instant of the schema is a number too, but has its own checks.
    const isNarrower = kind === 'number' && ['integer', 'instant'].includes(inferred?.kind ?? '')
    const own = isNarrower ? undefined : kind
    const type: ColumnType = { ...inferred, kind: own ?? inferred?.kind ?? 'text', empty }
    const style = { decimal: form.decimal, separator, times: () => timesAt(i) }
    const convert = cellConverter(name, type, style)
    // `join` returns flat strings, which are cheaper to copy into each record.
    const [opening, following] = ['{', ','].map((mark) =>
      [mark, JSON.stringify(name), ':'].join(''),
    )
    return { opening: opening!, following: following!, convert, isText: type.kind === 'text' }
  })
  const valueOf = valueBuilder(columns, options.maxOmittedBytes)
  return (cells, line) => {
    const value = valueOf(cells)
    const key =
      keyAt === undefined ? '' : checkedDigits(trimmedCell(cells[keyAt]!).text, fields[keyAt]!)
    const timestamp = times?.recordTime(cells[timeAt!]!.text)
    return { line, key: key === '' ? null : { text: key }, value, timestamp }
  }
}

interface Column {
  /** The JSON before the column's value, as the first member and as a later one. */
  readonly opening: string
  readonly following: string
  readonly convert: CellConverter
  readonly isText: boolean
}

function valueBuilder(
  columns: readonly Column[],
  maxOmittedBytes = 0,
): (cells: readonly Cell[]) => Part {
  // An empty cell can become null, and a character can become an escape of six bytes.
  const fixedBytes = columns.reduce((sum, { opening }) => sum + Buffer.byteLength(opening) + 5, 0)
  const isOmitted = (cells: readonly Cell[]): boolean =>
    cells.reduce((sum, { text }) => sum + 6 * text.length, fixedBytes) < maxOmittedBytes
  const checked = [...columns.keys()].filter((i) => !columns[i]!.isText)
  return (cells) => {
    if (maxOmittedBytes > 0 && isOmitted(cells)) {
      for (const i of checked) columns[i]!.convert(cells[i]!.text)
      return null
    }
    let members = ''
    for (let i = 0; i < columns.length; i++) {
      const { opening, following, convert } = columns[i]!
      const json = convert(cells[i]!.text)
      if (json !== undefined) members = (members === '' ? opening : members + following) + json
    }
    return { json: `${members || '{'}}` }
  }
}

/** A column gets the name of the schema's field that differs from its title just in case. */
function fieldNamesOf(head: TableHead, schemaFields: readonly string[]): string[] {
  const { names } = head
  return names.map((title, i) => {
    if (title === '' && names.includes(`column${i + 1}`)) checkNamed(head, `column${i + 1}`)
    const field = nameLike(title, schemaFields)
    return field !== undefined && nameLike(field, names) === title
      ? field
      : title || `column${i + 1}`
  })
}

function checkNamed({ line }: TableHead, name: string): never {
  throw new ImportFormatError(`A column has no name, and ${name} is taken. Give it a name.`, line)
}

/** Returns the positions of the columns that an option names. */
function indexesOf(
  head: TableHead,
  option: FormOption & ('keyField' | 'timestampField' | 'numbers' | 'booleans'),
  form: RecordForm,
): number[] {
  const { line } = head
  const names = fieldNamesOf(head, [])
  return [form[option] ?? []].flat().map((name) => {
    const found = nameLike(name, names)
    if (found !== undefined) return names.indexOf(found)
    const known = listOfNames(names)
    throw new ImportFormatError(`The table has no column ${excerpt(name)}. It has ${known}.`, line)
  })
}
