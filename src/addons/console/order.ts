// The sort order of records, shared by the server and the page.
import { binarySearch } from '../../../base/arrays.ts'
import type { RecordRow } from './contract.ts'

type RecordPosition = Pick<RecordRow, 'timestamp' | 'partition' | 'offset'>

/** The maximum number of matches that a search keeps. It keeps the newest ones. */
export const MAX_SEARCH_RESULTS = 1000

/** Sorts by descending timestamp, then by ascending partition, then by descending offset. */
export function newestFirst(one: RecordPosition, other: RecordPosition): number {
  return (
    other.timestamp - one.timestamp || one.partition - other.partition || other.offset - one.offset
  )
}

/**
 * Inserts rows into the sorted array `into`, dropping the oldest rows when it is full. Returns the
 * rows that were inserted.
 */
export function insertNewest<Row extends RecordPosition>(
  into: Row[],
  rows: readonly Row[],
  max: number,
): Row[] {
  const stayed: Row[] = []
  for (const row of rows) {
    if (into.length === max && newestFirst(into.at(-1)!, row) <= 0) continue
    const index = binarySearch(into.length, (i) => newestFirst(into[i]!, row) <= 0)
    into.splice(index, 0, row)
    if (into.length > max) into.pop()
    stayed.push(row)
  }
  return stayed
}
