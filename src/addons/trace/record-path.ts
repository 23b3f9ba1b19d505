// Finds the events of one record: its write, its deliveries and the commits that cover it.
import type { ShownEvent, ShownRecord, Timeline } from './document.ts'

/**
 * Returns event indexes in order. For each group, these include the commits that cover the record,
 * up to the first one that succeeded after each delivery.
 */
export function pathOf({ events, records }: Timeline, index: number): number[] {
  const record = records[index]!
  const path: number[] = []
  const settled = new Set<string | undefined>()
  let transaction: string | undefined
  for (const [i, event] of events.entries()) {
    if (event.kind === 'gap') transaction = undefined
    if (event.record === index) {
      path.push(i)
      if (event.kind === 'write' && event.error === undefined) transaction = event.transaction
      if (event.kind === 'delivery') settled.delete(event.group)
    } else if (event.kind === 'transaction' && event.transaction === transaction) {
      path.push(i)
      transaction = undefined
    } else if (covers(event, record) && !settled.has(event.group)) {
      path.push(i)
      if (hasTakenEffect(event)) settled.add(event.group)
    }
  }
  return path
}

/** Whether the event is a commit past the record or an acknowledgement of it, successful or not. */
export function covers(event: ShownEvent, { log, offset }: ShownRecord): boolean {
  if (event.log !== log || offset === undefined || event.offset === undefined) return false
  if (event.kind === 'commit') return event.offset > offset
  return event.offset <= offset && offset <= (event.lastOffset ?? -1)
}

export function hasTakenEffect({ error, outcome }: ShownEvent): boolean {
  return error === undefined && (outcome === undefined || outcome === 'committed')
}
