// Formats rows of text as aligned columns.
import { maxOf } from '../../../base/arrays.ts'

/** Returns one line per row. All rows must have the same number of cells. */
export function table(rows: readonly (readonly string[])[]): string[] {
  const widths = rows[0]!.map((_, column) => maxOf(rows.map((row) => row[column]!.length)))
  return rows.map((row) =>
    row
      .map((cell, i) => cell.padEnd(widths[i]!))
      .join('  ')
      .trimEnd(),
  )
}
