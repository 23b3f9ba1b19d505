// Compares two texts line by line, and folds long unchanged passages.
import { diffArrays } from 'diff'

export interface DiffLine {
  readonly kind: 'same' | 'added' | 'removed'
  readonly text: string
}

export interface DiffSection {
  readonly isFolded: boolean
  readonly lines: readonly DiffLine[]
}

/** The edit limit, because the search takes time quadratic in the number of edits. */
const MAX_EDITS = 2000
/** The number of unchanged lines that stay visible on each side of a change. */
const CONTEXT_LINES = 6
const MIN_FOLDED_LINES = 4

/**
 * Returns the lines of both texts with the fewest additions and removals, or all lines as replaced
 * if more than MAX_EDITS edits are needed. A trailing comma is ignored, so that appending a JSON
 * element does not also mark the element before it.
 */
export function diffLines(before: string, after: string): DiffLine[] {
  const old = before.split('\n')
  const current = after.split('\n')
  const changes = diffArrays(old, current, {
    comparator: (one, other) => withoutComma(one) === withoutComma(other),
    maxEditLength: MAX_EDITS,
  })
  if (changes === undefined) return [...linesOf('removed', old), ...linesOf('added', current)]
  return changes.flatMap(({ added, removed, value }) =>
    linesOf(added ? 'added' : removed ? 'removed' : 'same', value),
  )
}

function linesOf(kind: DiffLine['kind'], texts: readonly string[]): DiffLine[] {
  return texts.map((text) => ({ kind, text }))
}

function withoutComma(line: string): string {
  return line.endsWith(',') ? line.slice(0, -1) : line
}

/** Splits a diff into sections, and marks the unchanged ones that are far from any change. */
export function foldUnchanged(lines: readonly DiffLine[]): DiffSection[] {
  const sections: DiffSection[] = []
  let shownFrom = 0
  let sameFrom = 0
  for (let at = 0; at <= lines.length; at++) {
    if (lines[at]?.kind === 'same') continue
    const from = sameFrom === 0 ? 0 : sameFrom + CONTEXT_LINES
    const to = at === lines.length ? at : at - CONTEXT_LINES
    sameFrom = at + 1
    if (to - from < MIN_FOLDED_LINES) continue
    sections.push({ isFolded: false, lines: lines.slice(shownFrom, from) })
    sections.push({ isFolded: true, lines: lines.slice(from, to) })
    shownFrom = to
  }
  sections.push({ isFolded: false, lines: lines.slice(shownFrom) })
  return sections.filter((section) => section.lines.length > 0)
}
