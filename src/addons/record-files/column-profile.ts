// Describes the contents of a table's columns, to tell an unusual record from a row whose cells
// have shifted.
import { isTotalLabel } from './extra-rows.ts'
import { filledWidth, isData, isWord } from './header-doubts.ts'
import type { Row } from './row-ranges.ts'

export interface ColumnProfile {
  /** The share of the records that have a number, a date or similar data in this column. */
  readonly data: number
  /** The share of the records that have other text in this column. */
  readonly words: number
  /** Whether a cell starts with a digit, as in "6.06 LTS". */
  readonly hasNumeral: boolean
}

const MAX_PROFILED_ROWS = 1000

/** Profiles the complete rows at the start of the table. Returns no columns if there is none. */
export function columnProfilesOf(
  names: readonly string[],
  sample: readonly Row[],
): ColumnProfile[] {
  const rows = sample
    .slice(0, MAX_PROFILED_ROWS)
    .filter(({ cells }) => cells.length >= names.length && !isTotalLabel(cells[0]!.text))
    // A row that fills only its first cell may be a note.
    .filter(({ cells }) => filledWidth(cells) > 1)
  if (rows.length === 0) return []
  return names.map((_, i) => ({
    data: rows.filter(({ cells }) => isData(cells[i]!.text.trim())).length / rows.length,
    words: rows.filter(({ cells }) => isWord(cells[i])).length / rows.length,
    hasNumeral: rows.some(({ cells }) => /^\s*\d/.test(cells[i]!.text)),
  }))
}
