// Handles the rows that have fewer or more cells than their table has columns. Some programs omit
// the empty cells at the end of a row, but a short row can also be a note or a damaged record.
import { excerpt, type Warn, warningOnce } from './entry.ts'
import { ImportFormatError } from './fields.ts'
import { filledWidth, isData, isWord } from './header-doubts.ts'
import { type Cell, isEmptyCell, type Row } from './row-ranges.ts'
import type { TableLayout } from './table.ts'

const TRUNCATED = 'The file may be truncated.'
const EMPTY_CELL: Cell = { text: '', isQuoted: false }

export class RowWidth {
  readonly #layout: TableLayout
  readonly #warn: Warn
  #lastShortRow: Row | undefined

  constructor(layout: TableLayout, warn: Warn) {
    this.#layout = layout
    this.#warn = warningOnce(warn)
  }

  /** Adds an empty cell for each column that the row lacks. */
  pad({ cells }: Row): readonly Cell[] {
    return [...cells, ...this.#layout.names.slice(cells.length).map(() => EMPTY_CELL)]
  }

  /** Returns a cell for each column, or an error without its line. */
  cellsOf(row: Row): readonly Cell[] | ImportFormatError {
    const { cells, line } = row
    const { names, separator } = this.#layout
    if (cells.length === names.length) return cells
    if (cells.length > names.length) {
      if (cells.slice(names.length).every((cell) => isEmptyCell(cell) || cell.text === ''))
        return cells
      return this.#error(
        Math.max(filledWidth(cells), names.length + 1),
        `Put quotes around any cell that contains ${excerpt(separator)}, or set the header line`,
      )
    }
    const doubt = this.#doubtAbout(row)
    this.#lastShortRow = row
    if (doubt !== undefined) return this.#error(cells.length, doubt)
    this.#warn(
      'Reading the cells that this row and any later ones lack at their end as empty.',
      line,
    )
    return this.pad(row)
  }

  /** Returns the advice for a short row, unless it is a record that only lacks its last cells. */
  #doubtAbout({ cells, line, hasLineEnd }: Row): string | undefined {
    const isProse = cells.length === 1 || cells.every(isWord)
    if (isProse || !this.#fits(cells, 0))
      return `${hasLineEnd ? '' : `${TRUNCATED} `}Add the missing cells, or remove the row if it is a note`
    if (!hasLineEnd) return `${TRUNCATED} If it is complete, add a line break at its end`
    const above = this.#lastShortRow
    const isSecondHalf =
      above?.line === line - 1 &&
      above.cells.length + cells.length - 1 === this.#layout.names.length &&
      this.#layout.profiles()[above.cells.length - 1]!.words > 0 &&
      this.#fits(cells.slice(1), above.cells.length)
    return isSecondHalf
      ? `If it continues line ${above.line}, put quotes around the cell with the line break. If not, add the missing cells`
      : undefined
  }

  /** Whether no cell is text in a column of data, or data in a column of text. */
  #fits(cells: readonly Cell[], firstColumn: number): boolean {
    return cells.every((cell, i) => {
      const column = this.#layout.profiles()[firstColumn + i]
      if (column === undefined) return false
      if (isWord(cell)) return column.words > 0 || column.data === 0
      return !isData(cell.text.trim()) || column.data > 0 || column.hasNumeral || column.words === 0
    })
  }

  #error(count: number, advice: string): ImportFormatError {
    const { names, titles, line } = this.#layout
    const table = titles === undefined ? 'the table' : `the header row on line ${line}`
    return new ImportFormatError(
      `the row has ${count} ${count === 1 ? 'cell' : 'cells'}, but ${table} has ${names.length}. ${advice}`,
    ).with({ code: 'row-width' })
  }
}
