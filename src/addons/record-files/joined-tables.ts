// Handles the header rows in the middle of CSV files that were concatenated.
//
// A repeated header is skipped. A header can also change the order of the columns, but in a table
// such a row could be a record, so there it needs a byte order mark or the option extraRows.
import { listOfNames, type Warn, warningOnce } from './entry.ts'
import { formatErrorAt, ImportFormatError } from './fields.ts'
import type { RecordForm } from './form.ts'
import { type Cell, mayBeSpace, type Row, RowRanges } from './row-ranges.ts'

export class JoinedTables {
  readonly #titles: readonly string[]
  readonly #names: readonly string[]
  readonly #known: ReadonlySet<string>
  /** Marks the length and the first byte of each title, so that most rows need not be decoded. */
  readonly #shapes = new Uint8Array(1 << 16)
  /** The columns in which a title marks a possible header. */
  readonly #watched: readonly number[]
  readonly #warn: Warn
  readonly #form: RecordForm | undefined
  /** The position of each column in the current file, if that file has a different header row. */
  #order: readonly number[] | undefined

  /** `titles` are the cells of the first header row. Only the format table has a `form`. */
  constructor(titles: readonly string[], warn: Warn, form?: RecordForm) {
    this.#form = form
    this.#titles = titles
    this.#names = namesOf(titles)
    this.#known = new Set(this.#names.filter((name) => name !== ''))
    this.#watched = [
      0,
      Math.max(
        1,
        titles.findIndex((title) => title !== ''),
      ),
    ]
    for (const title of titles) {
      for (const spelling of [title, title.toLowerCase(), title.toUpperCase()]) {
        const bytes = Buffer.from(spelling)
        this.#shapes[shapeOf(bytes, 0, bytes.length)] = 1
      }
    }
    this.#warn = warningOnce(warn)
  }

  /** Like `cellsOf`, but returns the same ranges if the order of the columns is unchanged. */
  rangesOf(ranges: RowRanges): RowRanges | undefined {
    if (this.#order === undefined && !this.#mayBeHeader(ranges)) return ranges
    const row = ranges.toRow()
    const cells = this.cellsOf(row)
    if (cells === undefined) return undefined
    return cells === row.cells ? ranges : RowRanges.of(cells, row.line)
  }

  #mayBeHeader({ bytes, starts, ends, count, startsFile }: RowRanges): boolean {
    for (const i of this.#watched) {
      if (i >= count || starts[i] === ends[i]) continue
      const start = starts[i]!
      const end = ends[i]!
      if (this.#shapes[shapeOf(bytes, start, end)] === 1) return true
      if (mayBeSpace(bytes, start) || bytes[end - 1]! <= SPACE) return true
    }
    return startsFile
  }

  /**
   * Returns the cells in the order of the first header row, or undefined if the row is another
   * header. Throws ImportFormatError.
   */
  cellsOf(row: Row): readonly Cell[] | undefined {
    if (this.#takeHeader(row)) return undefined
    const { cells, line } = row
    const order = this.#order
    if (order === undefined) return cells
    if (cells.length < order.length) {
      throw formatErrorAt(line, `the row has only ${cells.length} of ${order.length} cells`).with({
        code: 'row-width',
      })
    }
    return cells.map((_, i) => cells[order[i] ?? i]!)
  }

  #takeHeader(row: Row): boolean {
    const { cells, line, startsFile } = row
    const isRepeated =
      this.#titles.every((title, i) => title === cells[i]?.text.trim()) &&
      cells.slice(this.#titles.length).every(({ text }) => text.trim() === '')
    // In a single column, a value can equal the title.
    if (this.#titles.length === 1 && !startsFile) {
      if (isRepeated) this.#doubt(line)
      return false
    }
    if (isRepeated) {
      this.#order = undefined
      if (!startsFile) this.#reportRepeat(line)
      return true
    }
    const mayBeHeader = startsFile || this.#isTitle(cells[0]) || this.#isTitle(cells[1])
    return mayBeHeader && this.#takeChangedHeader(row)
  }

  /** A table's first row can be a record that was taken for a header, and that occurs twice. */
  #reportRepeat(line: number): void {
    if (this.#form === undefined) return
    const advice =
      this.#form.headerLine === undefined
        ? ' If the table has no header row, set the header line to 0.'
        : ''
    this.#warn(`Skipping this repeat of the header row, and any later ones.${advice}`, line)
  }

  #isTitle(cell: Cell | undefined): boolean {
    return this.#known.has(cell?.text.trim().toLowerCase() ?? '')
  }

  #takeChangedHeader({ cells, line, startsFile }: Row): boolean {
    const titles = cells.map(({ text }) => text.trim())
    const names = namesOf(titles)
    const order = orderOf(this.#titles, titles) ?? orderOf(this.#names, names)
    if (order !== undefined) {
      const choice = startsFile || this.#form === undefined ? 'skip' : this.#form.extraRows
      if (choice === 'load') return false
      if (choice === undefined) {
        throw new ImportFormatError(
          `${POSSIBLE_HEADER} Choose whether to skip it and follow its order of columns, or to ` +
            'load it as a record.',
          line,
          { extraRows: 'skip' },
          { extraRows: 'load' },
        ).with({ code: 'second-header' })
      }
      this.#order = order
      this.#warn(
        `Reading this row as a new header row, with the columns ${listOfNames(titles)}.`,
        line,
      )
      return true
    }
    const shared = new Set(names.filter((name) => this.#known.has(name))).size
    if (startsFile && shared > 0) {
      throw new ImportFormatError(
        `Another file starts here, with the columns ${listOfNames(titles)} instead of ` +
          `${listOfNames(this.#titles)}. Load the files separately.`,
        line,
      ).with({ code: 'second-header' })
    }
    const hasNumber = names.some((name) => /^-?\d/.test(name) && !this.#known.has(name))
    if (!hasNumber && (startsFile || shared >= Math.max(2, names.length / 2))) this.#doubt(line)
    return false
  }

  #doubt(line: number): void {
    const form = this.#form
    if (form?.extraRows === 'load') return
    if (form?.headerLine !== undefined)
      return this.#warn(`${POSSIBLE_HEADER} It is read as a record.`, line)
    const advice = form === undefined ? 'write the records as JSON' : 'load such rows'
    throw new ImportFormatError(
      `${POSSIBLE_HEADER} If it is, load the files separately. If it is a record, ${advice}.`,
      line,
      form && { extraRows: 'load' },
    ).with({ code: 'second-header' })
  }
}

const POSSIBLE_HEADER = 'This row may be the header row of an appended file.'
const SPACE = 0x20

function shapeOf(bytes: Buffer, start: number, end: number): number {
  return (((end - start) & 0xff) << 8) | (bytes[start] ?? 0)
}

function namesOf(titles: readonly string[]): string[] {
  const width = titles.findLastIndex((title) => title !== '') + 1
  return titles.slice(0, width).map((title) => title.toLowerCase())
}

/** Returns the position of each wanted name, or undefined unless both lists have the same names. */
function orderOf(wanted: readonly string[], given: readonly string[]): number[] | undefined {
  if (wanted.length !== given.length) return undefined
  const positions = new Map(given.map((name, i) => [name, i]))
  const order = wanted.map((name, i) => (given[i] === name ? i : (positions.get(name) ?? -1)))
  return order.includes(-1) || new Set(order).size < order.length ? undefined : order
}
