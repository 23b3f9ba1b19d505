// Recognizes the totals and notes below a table's records. Such a row is held back until a later
// record shows that it is a record too, or until the table ends.
import type { ColumnProfile } from './column-profile.ts'
import type { Cell } from './csv-rows.ts'
import { excerpt, isTotalLabel, mentionsTotal, type Warn } from './entry.ts'
import { ImportFormatError } from './fields.ts'
import { hasData } from './header-doubts.ts'

export interface TableRow {
  readonly cells: readonly Cell[]
  readonly line: number
  /** Whether the row before this one is empty. */
  readonly followsGap: boolean
  readonly hasLineEnd: boolean
}

interface HeldRow extends TableRow {
  /** A subtotal has the label of a total, but it may also be a record. */
  readonly kind: 'total' | 'subtotal' | 'note'
}

const MAX_HELD_ROWS = 100
const NOTE_START = /^\s*(# |\* |\u00A9|(source|note|quelle)s? ?:|\(\d+ rows?\b|[-=_]{5})/i
const LABEL = /^\p{L}+ ?: /u
const FILLED = /[\p{L}\d]/u
const NO_ROWS: readonly TableRow[] = []
const [PERIOD, COMMA, MINUS, ZERO] = Buffer.from('.,-0')
const IGNORED_IN_NUMBERS = new Set(
  Array.from(" '+%$\u20AC\u00A3\u00A0\u202F\u2019", (char) => char.charCodeAt(0)),
)
const POWERS_OF_TEN = Array.from({ length: 40 }, (_, i) => 10 ** i)

export class TableEnd {
  readonly #width: number
  /** Two sums for each column: with a decimal point, and with a decimal comma. */
  readonly #sums: Float64Array
  readonly #profiles: () => readonly ColumnProfile[]
  #count = 0
  #hasInnerTotals = false
  #hasInnerGaps = false
  #held: HeldRow[] = []

  constructor(width: number, profiles: () => readonly ColumnProfile[]) {
    this.#profiles = profiles
    this.#width = width
    this.#sums = new Float64Array(2 * width)
  }

  /** Returns true if the row may be no record. If it is one, call `release` before using it. */
  hold(row: TableRow): boolean {
    const kind = this.#held.length < MAX_HELD_ROWS ? this.#kindOf(row) : undefined
    if (kind !== undefined) this.#held.push({ ...row, kind })
    else {
      this.#count++
      this.#hasInnerGaps ||= row.followsGap
      addNumbers(row.cells, this.#sums)
    }
    return kind !== undefined
  }

  /** Returns the held rows, which have turned out to be records. */
  release(): readonly TableRow[] {
    if (this.#held.length === 0) return NO_ROWS
    this.#hasInnerTotals ||= this.#held[0]!.kind !== 'note'
    return this.#held.splice(0)
  }

  /** Reports the rows that are skipped. Yields an error for one that may be a record. */
  *finish(warn: Warn): Generator<ImportFormatError> {
    const held = this.#held
    // Notes can have a short heading, so most of the rows decide for all.
    const isUnclear =
      held[0]?.kind === 'note' &&
      held.filter((row) => this.#mayBeRecord(row)).length > held.length / 2
    for (const { kind, cells, line } of held) {
      if (kind === 'total') warn('Skipping the last row, which has the totals.', line)
      else if (isUnclear) {
        yield new ImportFormatError(
          `${excerpt(cells[0]!.text)} may start a note or a record. Remove the notes at the end, ` +
            'or move a row with more values below the records.',
          line,
        )
      } else if (kind === 'note') warn(`Skipping ${excerpt(cells[0]!.text)} as a note.`, line)
      else {
        yield new ImportFormatError(
          'The last row looks like a total, but not all of its numbers are sums. ' +
            'Remove the row, or move it up if it is a record.',
          line,
        )
      }
    }
  }

  /** Whether a row that is placed like a note has all cells, and its text suits its column. */
  #mayBeRecord({ cells }: TableRow): boolean {
    const { text } = cells[0]!
    if (cells.length < this.#width || NOTE_START.test(text)) return false
    const [column] = this.#profiles()
    return column === undefined || (column.words > 0 && text.length <= 2 * column.maxLength)
  }

  #kindOf({ cells, followsGap }: TableRow): HeldRow['kind'] | undefined {
    if (this.#width < 2 || this.#count === 0) return undefined
    const total = this.#held.length === 0 ? this.#totalKindOf(cells) : undefined
    if (total !== undefined) return total
    // A row that lacks cells cannot be a record, so a note may have separators in its text.
    const isShort = cells.length < this.#width
    if (!isShort && cells.some(({ text }, i) => i > 0 && text.trim() !== '')) return undefined
    const { text } = cells[0]!
    if (NOTE_START.test(text) || (isShort && LABEL.test(text) && !hasData({ cells }))) return 'note'
    const isApart = this.#held.length > 0 || (followsGap && (isShort || !this.#hasInnerGaps))
    return isApart && /\p{L}/u.test(text) ? 'note' : undefined
  }

  #totalKindOf(cells: readonly Cell[]): HeldRow['kind'] | undefined {
    const labelAt = cells.findIndex(({ text }) => text !== '' && text !== ' ')
    const label = cells[labelAt]?.text ?? ''
    if (!mentionsTotal(label)) return undefined
    const filled = cells.flatMap(({ text }, i) => (i > labelAt && FILLED.test(text) ? i : []))
    // If rows with such labels are among the records, only its sums set the last one apart.
    const columns = this.#hasInnerTotals ? [] : this.#profiles()
    const isAmongData = (columns[labelAt]?.data ?? 0) > 0.5
    if (isAmongData && filled.every((i) => /\d/.test(cells[i]!.text))) return 'total'
    if (filled.length === 0) return undefined
    const own = new Float64Array(2 * cells.length)
    if (!filled.every((i) => addNumber(cells[i]!.text, own, 2 * i))) return undefined
    const sums = filled.filter((i) =>
      ['.', ','].some((mark, reading) => {
        const digits = cells[i]!.text.split(mark)[1]?.replaceAll(/\D/g, '').length ?? 0
        const sum = this.#sums[2 * i + reading] ?? NaN
        // A spreadsheet rounds the sum to the digits that it shows.
        const tolerance = 0.5 / 10 ** digits + Math.abs(sum) * 1e-12
        return Math.abs(own[2 * i + reading]! - sum) <= tolerance
      }),
    )
    const hasSum = this.#count > 1 && sums.some((i) => own[2 * i] !== 0)
    // A longer label can be a name, such as "Total Recall".
    if (sums.length === filled.length && (hasSum || isTotalLabel(label))) return 'total'
    const lacksText = columns.some(
      ({ words }, i) => words > 0.5 && !FILLED.test(cells[i]?.text ?? ''),
    )
    return hasSum || lacksText ? 'subtotal' : undefined
  }
}

function addNumbers(cells: readonly Cell[], sums: Float64Array): void {
  const count = Math.min(cells.length, sums.length / 2)
  for (let i = 0; i < count; i++) addNumber(cells[i]!.text, sums, 2 * i)
}

/**
 * Adds a number to `sums[at]` as read with a decimal point, and to the next sum as read with a
 * comma. Returns false for other text. This runs for every cell, so it avoids regular expressions.
 */
function addNumber(text: string, sums: Float64Array, at: number): boolean {
  if (text.length >= POWERS_OF_TEN.length) return false
  let value = 0
  let sign = 1
  let digits = 0
  let beforePeriod = -1
  let beforeComma = -1
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    const digit = code - ZERO!
    if (digit >= 0 && digit <= 9) {
      value = value * 10 + digit
      digits++
    } else if (code === PERIOD) beforePeriod = digits
    else if (code === COMMA) beforeComma = digits
    else if (code === MINUS && digits === 0) sign = -1
    else if (!IGNORED_IN_NUMBERS.has(code)) return false
  }
  sums[at]! += (sign * value) / POWERS_OF_TEN[beforePeriod < 0 ? 0 : digits - beforePeriod]!
  sums[at + 1]! += (sign * value) / POWERS_OF_TEN[beforeComma < 0 ? 0 : digits - beforeComma]!
  return true
}
