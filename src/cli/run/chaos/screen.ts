// Fits the results of a chaos run on one screen, by leaving out details that the report has.
import { TERMINAL_COLUMNS } from '../../../../base/wrap.ts'

export interface Detail {
  /** The maximum length of each list, such as the failed tests of a round. */
  readonly items: number
  /** The maximum number of causes that are explained for each round. */
  readonly causes: number
  /** The maximum number of lines that are quoted from an error. */
  readonly quotedLines: number
  /** Whether to show findings in full, each attempt, and further reading. */
  readonly hasBackground: boolean
  readonly hasAdvice: boolean
}

const SCREEN_ROWS = 40

export const FULL_DETAIL: Detail = {
  items: 20,
  causes: 3,
  quotedLines: 3,
  hasBackground: true,
  hasAdvice: true,
}

const REDUCED_DETAILS: readonly Detail[] = [
  { items: 20, causes: 2, quotedLines: 2, hasBackground: false, hasAdvice: true },
  { items: 10, causes: 2, quotedLines: 1, hasBackground: false, hasAdvice: true },
  { items: 5, causes: 1, quotedLines: 1, hasBackground: false, hasAdvice: true },
  { items: 5, causes: 1, quotedLines: 1, hasBackground: false, hasAdvice: false },
  { items: 2, causes: 1, quotedLines: 1, hasBackground: false, hasAdvice: false },
  { items: 3, causes: 0, quotedLines: 1, hasBackground: false, hasAdvice: false },
  { items: 1, causes: 0, quotedLines: 1, hasBackground: false, hasAdvice: false },
]

/** Returns the most detailed text that fits, or else the shortest. */
export function fitToScreen(format: (detail: Detail) => string): string {
  let text = format(FULL_DETAIL)
  for (const detail of REDUCED_DETAILS) if (rowsOf(text) > SCREEN_ROWS) text = format(detail)
  return text
}

/** A command to copy is not split, so the terminal may wrap it. */
function rowsOf(text: string): number {
  const lines = text.trim().split('\n')
  return lines.reduce((sum, { length }) => sum + (Math.ceil(length / TERMINAL_COLUMNS) || 1), 0)
}
