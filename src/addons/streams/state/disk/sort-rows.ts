// Sorts the rows of an EntryTable by key, without creating strings. This is a radix sort that
// starts with the most significant digit: a group of rows is ordered by the next three bytes of
// their keys, and each group that still has equal bytes is then ordered in the same way.
import type { Binary } from '../../../../../protocol/records/binary.ts'
import type { EntryTable } from '../entry-table.ts'

const DIGIT_BYTES = 3
/** A digit has 26 bits and is combined with a row's index, in the 53 bits of a float64. */
const INDEXES = 2 ** 27

/** Sorts the rows in place. */
export function sortRows(table: EntryTable<Binary>, rows: Int32Array): void {
  const order = new Float64Array(rows.length)
  const unsorted = new Int32Array(rows.length)
  const groups = rows.length > 1 ? [{ start: 0, end: rows.length, depth: 0 }] : []
  for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
    const { start, end } = group
    const depth = commonLength(table, rows, group)
    for (let i = start; i < end; i++) {
      unsorted[i] = rows[i]!
      order[i] = digitOf(table, rows[i]!, depth) * INDEXES + i
    }
    order.subarray(start, end).sort()
    for (let first = start, i = start; first < end; first = i) {
      const base = Math.floor(order[first]! / INDEXES) * INDEXES
      for (; i < end && order[i]! < base + INDEXES; i++) rows[i] = unsorted[order[i]! - base]!
      if (i - first > 1) groups.push({ start: first, end: i, depth: depth + DIGIT_BYTES })
    }
  }
}

/** Returns the length of the prefix that the keys of a group share, which is at least `depth`. */
function commonLength(
  table: EntryTable<Binary>,
  rows: Int32Array,
  { start, end, depth }: Readonly<Record<'start' | 'end' | 'depth', number>>,
): number {
  const { bytes } = table
  const first = table.keyStart(rows[start]!)
  let common = table.keyLength(rows[start]!)
  for (let i = start + 1; i < end && common > depth; i++) {
    const other = table.keyStart(rows[i]!)
    const limit = Math.min(common, table.keyLength(rows[i]!))
    for (common = depth; common < limit && bytes[first + common] === bytes[other + common];)
      common++
  }
  return common
}

/** Returns up to three bytes of a key and their number, so that a key sorts after its prefixes. */
function digitOf(table: EntryTable<Binary>, row: number, depth: number): number {
  const { bytes } = table
  const at = table.keyStart(row) + depth
  const length = Math.min(DIGIT_BYTES, table.keyLength(row) - depth)
  let digit = 0
  for (let i = 0; i < DIGIT_BYTES; i++) digit = (digit << 8) | (i < length ? bytes[at + i]! : 0)
  return (digit << 2) | length
}
