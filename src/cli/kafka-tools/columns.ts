// Formats tables as Apache Kafka's tools do. Unlike shared/table.ts, it keeps trailing spaces, and
// a cell that is wider than its column shifts the rest of its row.
import { maxOf } from '../../../base/arrays.ts'

export interface Column {
  readonly name: string
  readonly width: number
  readonly grows: boolean
}

type Row = readonly (string | number)[]

/** A column whose cells are padded to `width`. Without a width, they are not padded. */
export function column(name: string, width = 0): Column {
  return { name, width, grows: false }
}

/** A column that widens to fit its longest cell, but not to fit its name. */
export function autoWidthColumn(name: string, minWidth = 15): Column {
  return { name, width: minWidth, grows: true }
}

/** Returns the header and the rows, each followed by a line break. */
export function tableText(columns: readonly Column[], rows: readonly Row[]): string {
  return `${tableLines(columns, rows).join('\n')}\n`
}

export function tableLines(columns: readonly Column[], rows: readonly Row[]): string[] {
  const cells = rows.map((row) => row.map(String))
  const widths = columns.map(({ width, grows }, i) =>
    grows
      ? maxTextWidth(
          cells.map((row) => row[i]!),
          width,
        )
      : width,
  )
  return [columns.map(({ name }) => name), ...cells].map((row) =>
    row.map((cell, i) => cell.padEnd(widths[i]!)).join(' '),
  )
}

/** Returns the length of the longest text, or `minWidth` if that is larger. */
export function maxTextWidth(texts: readonly string[], minWidth = 15): number {
  return maxOf(
    texts.map(({ length }) => length),
    minWidth,
  )
}
