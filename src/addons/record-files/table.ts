// Reads a CSV or TSV table whose layout is known. Below the header, each row is a record or an
// error, except for empty rows, a line of dashes under the header and a repeat of the header.
import type { ColumnProfile } from './column-profile.ts'
import { type CsvDialect, CsvRows, mayLackQuoting } from './csv-rows.ts'
import { type Warn, warningOnce } from './entry.ts'
import {
  categoryOf,
  type ExtraKind,
  extraRowError,
  isComment,
  isNote,
  isTotals,
  skipNotice,
} from './extra-rows.ts'
import { errorAtLine, ImportFormatError } from './fields.ts'
import type { FileRecord } from './file-record.ts'
import type { DateOrder } from './form.ts'
import { JoinedTables } from './joined-tables.ts'
import { type Row, RowRanges } from './row-ranges.ts'
import { RowWidth } from './row-width.ts'
import { fromLine, isRule } from './table-head.ts'
import { type RecordOptions, TableRecords } from './table-records.ts'

/** Everything that the reader must know about a table. `detectTable` fills in the undeclared. */
export interface TableLayout extends CsvDialect {
  /** The column names. A column without a title has an empty name. */
  readonly names: readonly string[]
  /** The cells of the header row, if the table has one. */
  readonly titles: readonly string[] | undefined
  /** The line of the header row, or else of the first row. */
  readonly line: number
  /** Whether the first row has spaces after its separators, so that cells must be trimmed. */
  readonly isPadded: boolean
  readonly profiles: () => readonly ColumnProfile[]
  readonly dateOrderOf: (column: number) => DateOrder | undefined
}

export interface TableOptions extends RecordOptions {
  readonly maxCharacters: number
  readonly warn: Warn
}

type Result = FileRecord | ImportFormatError

/** If this many totals or notes follow a row of the same kind, it counts as part of the end. */
const MAX_HELD_ROWS = 1000
const MAX_CATEGORIES = 1000

export class TableReader {
  readonly #layout: TableLayout
  readonly #options: TableOptions
  readonly #rows: CsvRows
  readonly #records: TableRecords
  readonly #width: RowWidth
  readonly #joined: JoinedTables | undefined
  readonly #warnOnce: Warn
  readonly #mayLackQuoting: boolean
  /** Totals and notes wait here until a later record shows that they are records too. */
  readonly #held: { readonly kind: ExtraKind; readonly row: Row }[] = []
  /** The categories of the held rows that have turned out to be records. */
  readonly #categories = new Set<string>()
  #isFirstChunk = true
  #hasRecord = false
  #isBelowHeader = false
  #isAfterGap = false
  #hasInnerGaps = false
  #isAfterExtraRow = false

  /** Throws ImportFormatError. */
  constructor(layout: TableLayout, options: TableOptions) {
    const { form, warn } = options
    this.#layout = layout
    this.#options = options
    this.#rows = new CsvRows(layout, layout.line, options.maxCharacters)
    this.#records = new TableRecords(layout, options)
    this.#width = new RowWidth(layout, warn)
    this.#joined = layout.titles && new JoinedTables(layout.titles, warn, form)
    this.#warnOnce = warningOnce(warn)
    this.#mayLackQuoting = mayLackQuoting(layout)
  }

  /**
   * Takes whole UTF-8 characters, of which the first chunk must reach the layout's line. Throws
   * ImportFormatError if the rest cannot be read.
   */
  *read(chunk: Buffer, isLast: boolean): Generator<Result> {
    const rows = this.#rows
    const { row } = rows
    const rest = this.#isFirstChunk ? fromLine(chunk.toString('latin1'), this.#layout.line) : chunk
    this.#isFirstChunk = false
    rows.push(chunk.subarray(chunk.length - rest.length), isLast)
    while (rows.next()) {
      const result = this.#resultOf(row)
      if (result === undefined) continue
      if (this.#held.length > 0 && !this.#isAfterExtraRow) yield* this.#releaseHeld()
      yield result
    }
    for (const held of isLast ? this.#held : []) {
      const result = this.#extraResultOf(held.kind, held.row)
      if (result !== undefined) yield result
    }
  }

  *#releaseHeld(): Generator<Result> {
    for (const { kind, row } of this.#held.splice(0)) {
      const category = categoryOf(kind, row)
      if (category && this.#categories.size < MAX_CATEGORIES) this.#categories.add(category)
      yield this.#fittedRecordOf(row)
    }
  }

  /** Returns undefined for a row that is skipped or held. */
  #resultOf(ranges: RowRanges): Result | undefined {
    const { names, isPadded, line } = this.#layout
    const followsGap = this.#isAfterGap
    this.#isAfterGap = ranges.isBlankFrom(0)
    if (this.#isAfterGap) return undefined
    const isUnderline = this.#isBelowHeader && isRule(ranges.toRow())
    this.#isBelowHeader = this.#joined !== undefined && ranges.line === line
    if (this.#mayLackQuoting && (ranges.lastLine > ranges.line || ranges.count < names.length)) {
      const doubt = this.#doubtAboutQuotes(ranges.toRow())
      if (doubt !== undefined) return doubt
    }
    if (this.#isBelowHeader || isUnderline) return undefined
    if (isPadded) for (let i = 0; i < ranges.count; i++) ranges.trim(i)
    // A comment without all cells has no columns to put in order.
    const isRemark = ranges.count < names.length && isComment(ranges, names.length, isPadded)
    const row = this.#joined === undefined || isRemark ? ranges : this.#joined.rangesOf(ranges)
    if (row === undefined) return undefined
    // A label or a # comes first as the row is written, whatever the order of its columns.
    if (isComment(ranges, names.length, isPadded))
      return this.#extraResultOf('comment', row.toRow())
    const kind = this.#endKindOf(ranges, followsGap)
    this.#isAfterExtraRow = kind !== undefined
    if (kind === undefined) {
      this.#hasRecord = true
      this.#hasInnerGaps ||= followsGap
      return row.count === names.length ? this.#recordOf(row) : this.#fittedRecordOf(row.toRow())
    }
    if (this.#options.form.extraRows === 'load') return this.#extraResultOf(kind, row.toRow())
    if (this.#held.push({ kind, row: row.toRow() }) <= MAX_HELD_ROWS) return undefined
    const oldest = this.#held.shift()!
    return this.#extraResultOf(oldest.kind, oldest.row)
  }

  /** Returns what the row would be if no record followed it. */
  #endKindOf(row: RowRanges, followsGap: boolean): ExtraKind | undefined {
    const width = this.#layout.names.length
    if (width < 2 || !this.#hasRecord) return undefined
    if (isTotals(row)) return 'totals'
    const isApart =
      this.#isAfterExtraRow || (followsGap && (row.count < width || !this.#hasInnerGaps))
    return isNote(row, width, isApart) ? 'note' : undefined
  }

  #extraResultOf(kind: ExtraKind, row: Row): Result | undefined {
    const { extraRows } = this.#options.form
    const isCategory = this.#categories.has(categoryOf(kind, row) ?? '')
    if (extraRows === undefined && isCategory) return this.#fittedRecordOf(row)
    if (extraRows === undefined) return extraRowError(kind, row, this.#layout.names.length)
    if (extraRows === 'load') return this.#fittedRecordOf({ ...row, cells: this.#width.pad(row) })
    this.#warnOnce(skipNotice(kind, row), row.line)
    return undefined
  }

  /** Returns an error if each of the row's lines would fit the table without quoting. */
  #doubtAboutQuotes({ cells, line }: Row): ImportFormatError | undefined {
    const { separator, names } = this.#layout
    const written = cells.map(({ text, isQuoted }) => (isQuoted ? `"${text}"` : text))
    const lines = written.join(separator).split(/[\r\n]+/)
    if (lines.some((text) => text.split(separator).length !== names.length)) return undefined
    return new ImportFormatError(
      'The quotes in this row may be part of the text, or may enclose one cell that contains ' +
        'separators or line breaks.',
      line,
      { quoting: 'none' },
      { quoting: 'csv' },
    ).with({ code: 'quotes' })
  }

  #fittedRecordOf(row: Row): Result {
    const cells = this.#width.cellsOf(row)
    return cells instanceof ImportFormatError
      ? errorAtLine(row.line, cells)
      : this.#recordOf(RowRanges.of(cells, row.line))
  }

  #recordOf(row: RowRanges): Result {
    try {
      return this.#records.recordOf(row)
    } catch (error) {
      if (!(error instanceof ImportFormatError)) throw error
      return errorAtLine(row.line, error).with({ code: 'cell' })
    }
  }
}
