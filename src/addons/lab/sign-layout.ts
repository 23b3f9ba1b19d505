// Arranges the labels of consumers and committed offsets under a row of records. A label may be
// wider than its record, so labels that would overlap go into different lanes.

export interface Label {
  /** The index of its record in the row. */
  readonly column: number
  readonly text: string
}

export interface LabelPosition {
  /** 0 is directly under the records. */
  readonly lane: number
  /** Whether the text is left of its marker, because it would otherwise overflow the row. */
  readonly isFlipped: boolean
}

/**
 * The width of the narrowest record with its gap. The next two constants are generous estimates of
 * the widths of a marker and of a character in lab.css.
 */
const COLUMN_PX = 48
const SIGN_PX = 12
const CHARACTER_PX = 6.5

/** Returns a place for each label. The row has room for `columns` records. */
export function placeLabels(labels: readonly Label[], columns: number): LabelPosition[] {
  const taken: { readonly lane: number; readonly first: number; readonly last: number }[] = []
  return labels.map(({ column, text }) => {
    const span = Math.ceil((SIGN_PX + CHARACTER_PX * text.length) / COLUMN_PX)
    const isFlipped = column + span > columns && column > columns - column
    const [first, last] = isFlipped ? [column - span, column] : [column, column + span - 1]
    const overlapping = taken.filter((other) => other.first <= last && first <= other.last)
    const used = new Set(overlapping.map((other) => other.lane))
    let lane = 0
    while (used.has(lane)) lane++
    taken.push({ lane, first, last })
    return { lane, isFlipped }
  })
}
