// Computes the annotations on a leader's log: consumer positions, committed offsets, and processing
// problems.
import type { Concepts } from '../concepts.ts'
import { processingStatusOf } from '../group-facts.ts'
import { t } from '../language.ts'
import { type LabelPosition, placeLabels } from '../sign-layout.ts'
import { matchesWrite } from '../loss.ts'
import type { View, RecordRow } from '../tables.ts'

export interface Sign {
  readonly kind: 'reads' | 'committed'
  /** The name of the consumer or the group. */
  readonly name: string
  readonly offset: number
}

export function signsOf(view: View, partition: string, concepts: Concepts): Sign[] {
  const signs: Sign[] = []
  for (const { name, reads } of view.clients.values()) {
    const offset = reads[partition]
    if (offset !== undefined) signs.push({ kind: 'reads', name, offset })
  }
  for (const [key, offset] of view.offsets) {
    const [name = '', own] = key.split('/')
    if (own === partition && concepts.has('commits'))
      signs.push({ kind: 'committed', name, offset })
  }
  return signs
}

export interface PlacedSign extends Sign, LabelPosition {
  readonly text: string
}

interface Row {
  readonly from: number
  readonly to: number
  readonly hasOlder: boolean
  readonly pinned?: number
  readonly fitting: number
}

/**
 * Positions the labels for consumer positions and committed offsets. Labels before `from` share the
 * cell of the older records, so their text includes the offset.
 */
export function placeSigns(signs: readonly Sign[], row: Row): PlacedSign[] {
  const { from, to, hasOlder, fitting } = row
  const labels = signs
    .filter(({ offset }) => hasOlder || offset >= from)
    .map((sign) => {
      const name = sign.kind === 'reads' ? shortName(sign.name) : sign.name
      if (sign.offset < from) return { ...sign, column: 0, text: `${name} @${sign.offset}` }
      const column =
        Math.min(sign.offset, to - 1) - from + Number(hasOlder) + Number(row.pinned !== undefined)
      return { ...sign, column, text: name }
    })
  const places = placeLabels(labels, fitting)
  return labels.map((label, i) => ({ ...label, ...places[i]! }))
}

/** Shortens consumer-2 to c2. */
function shortName(name: string): string {
  return name.replace(/^(\w)\w*-(?=\d+$)/, '$1')
}

/** Returns a label for the most serious processing problem that any group had with a record. */
export function problemLabelOf(
  view: View,
  groups: readonly string[],
  place: string,
  record: RecordRow | undefined,
): string | undefined {
  const rows = groups.flatMap((group) => {
    const row = view.work.get(`${group}/${place}`)
    return row === undefined || (record !== undefined && !matchesWrite(row, record))
      ? []
      : [{ ...row, fate: processingStatusOf(view, `${group}/${place}`, row) }]
  })
  if (rows.some(({ fate }) => fate === 'missed')) return t`skipped`
  if (rows.some(({ isOvertaken }) => isOvertaken)) return t`late`
  const times = Math.max(0, ...rows.map((row) => row.times))
  return times > 1 ? `${times}×` : undefined
}
