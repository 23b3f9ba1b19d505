// The order in which the console lists records, the same on the server and in the page.
import type { RecordRow } from './contract.ts'

type Placed = Pick<RecordRow, 'timestamp' | 'partition' | 'offset'>

/** Found records that a search keeps: the newest. */
export const MOST_FOUND = 1000

/** Newest first; of the same time the lower partition, and within it the higher offset. */
export function newestFirst(one: Placed, other: Placed): number {
  return (
    other.timestamp - one.timestamp || one.partition - other.partition || other.offset - one.offset
  )
}

/** Puts rows into `into`, which is sorted and keeps at most so many. Returns those that stayed. */
export function insertNewest<Row extends Placed>(
  into: Row[],
  rows: readonly Row[],
  most: number,
): Row[] {
  const stayed: Row[] = []
  for (const row of rows) {
    if (into.length === most && newestFirst(into.at(-1)!, row) <= 0) continue
    let [low, high] = [0, into.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (newestFirst(into[middle]!, row) <= 0) low = middle + 1
      else high = middle
    }
    into.splice(low, 0, row)
    if (into.length > most) into.pop()
    stayed.push(row)
  }
  return stayed
}
