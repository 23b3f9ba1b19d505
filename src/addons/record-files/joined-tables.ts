// Handles the header rows in the middle of CSV files that were concatenated.
//
// A repeated header is skipped, and may change the order of the columns.
import type { Cell, Row } from './csv-rows.ts'
import { listOfNames, type Warn, warningOnce } from './entry.ts'
import { formatErrorAt, ImportFormatError } from './fields.ts'

export class JoinedTables {
  readonly #titles: readonly string[]
  readonly #names: readonly string[]
  readonly #known: ReadonlySet<string>
  /** The lengths of the titles, which are faster to look up for each row. */
  readonly #lengths: ReadonlySet<number>
  readonly #warn: Warn
  readonly #headerLine: number | 'declared' | undefined
  /** The position of each column in the current file, if that file has a different header row. */
  #order: readonly number[] | undefined

  /**
   * `titles` are the cells of the first header row. `headerLine` is its line, if the user can declare
   * it. After that, a row that only resembles a header is a record.
   */
  constructor(titles: readonly string[], warn: Warn, headerLine?: number | 'declared') {
    this.#headerLine = headerLine
    this.#titles = titles
    this.#names = namesOf(titles)
    this.#known = new Set(this.#names.filter((name) => name !== ''))
    this.#lengths = new Set(titles.map(({ length }) => length))
    this.#warn = warningOnce(warn)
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
      throw formatErrorAt(line, `the row has only ${cells.length} of ${order.length} cells`)
    }
    return cells.map((_, i) => cells[order[i] ?? i]!)
  }

  #takeHeader(row: Row): boolean {
    const { cells, line, startsFile } = row
    const isRepeated = this.#titles.every((title, i) => title === cells[i]?.text.trim())
    // In a single column, a value can equal the title.
    if (this.#titles.length === 1 && !startsFile) {
      if (isRepeated) this.#doubt(line)
      return false
    }
    if (isRepeated) this.#order = undefined
    const mayBeHeader = startsFile || this.#isTitle(cells[0]) || this.#isTitle(cells[1])
    return isRepeated || (mayBeHeader && this.#takeChangedHeader(row))
  }

  #isTitle(cell: Cell | undefined): boolean {
    const text = cell?.text.trim() ?? ''
    return this.#lengths.has(text.length) && this.#known.has(text.toLowerCase())
  }

  #takeChangedHeader({ cells, line, startsFile }: Row): boolean {
    const titles = cells.map(({ text }) => text.trim())
    const names = namesOf(titles)
    const order = orderOf(this.#titles, titles) ?? orderOf(this.#names, names)
    if (order !== undefined) {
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
      )
    }
    const hasNumber = names.some((name) => /^-?\d/.test(name) && !this.#known.has(name))
    if (!hasNumber && (startsFile || shared >= Math.max(2, names.length / 2))) this.#doubt(line)
    return false
  }

  #doubt(line: number): void {
    const headerLine = this.#headerLine
    if (headerLine === 'declared')
      return this.#warn(`${POSSIBLE_HEADER} It is read as a record.`, line)
    const fix = headerLine === undefined ? undefined : { headerLine }
    const advice = fix === undefined ? 'write the records as JSON' : 'set the header line'
    throw new ImportFormatError(
      `${POSSIBLE_HEADER} If it is, load the files separately. If it is a record, ${advice}.`,
      line,
      fix,
    )
  }
}

const POSSIBLE_HEADER = 'This row may be the header row of an appended file.'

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
