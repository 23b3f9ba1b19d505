// Merges state batches, which record the delivery state of offset ranges in a share partition. If
// two batches overlap, the one with the higher delivery count wins. With equal counts, the higher
// state wins.
import { binarySearch, replaceRange } from '../../../../base/arrays.ts'
export interface StateBatch {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly deliveryState: number
  readonly deliveryCount: number
}

/**
 * Merges `added` into `batches` and drops the offsets below `startOffset`. `batches` must be sorted
 * and must not overlap, like the result of this function. `added` may be in any order. Adjacent
 * batches with the same state and delivery count are joined.
 */
export function combineBatches(
  batches: readonly StateBatch[],
  added: readonly StateBatch[],
  startOffset: number,
): readonly StateBatch[] {
  const combined = [...batches]
  for (const batch of added) if (batch.firstOffset <= batch.lastOffset) mergeBatch(combined, batch)
  const first = combined.findIndex(({ lastOffset }) => lastOffset >= startOffset)
  if (first < 0) return []
  const rest = first === 0 ? combined : combined.slice(first)
  if (rest[0]!.firstOffset < startOffset) rest[0] = { ...rest[0]!, firstOffset: startOffset }
  return rest
}

function mergeBatch(batches: StateBatch[], added: StateBatch): void {
  // Include batches that are only adjacent to the added one, because they may be joined with it.
  const from = binarySearch(batches.length, (i) => batches[i]!.lastOffset < added.firstOffset - 1)
  const to = binarySearch(batches.length, (i) => batches[i]!.firstOffset <= added.lastOffset + 1)
  const pieces: StateBatch[] = []
  let next = added.firstOffset
  for (const old of batches.slice(from, to)) {
    append(pieces, added, next, Math.min(old.firstOffset - 1, added.lastOffset))
    append(pieces, old, old.firstOffset, Math.min(old.lastOffset, added.firstOffset - 1))
    const shared = Math.max(old.firstOffset, added.firstOffset)
    const sharedEnd = Math.min(old.lastOffset, added.lastOffset)
    append(pieces, isLater(added, old) ? added : old, shared, sharedEnd)
    append(pieces, old, Math.max(old.firstOffset, added.lastOffset + 1), old.lastOffset)
    next = Math.max(next, old.lastOffset + 1)
  }
  append(pieces, added, next, added.lastOffset)
  replaceRange(batches, from, to - from, pieces)
}

function append(pieces: StateBatch[], like: StateBatch, first: number, last: number): void {
  if (first > last) return
  const before = pieces.at(-1)
  const isSame =
    before?.deliveryState === like.deliveryState && before.deliveryCount === like.deliveryCount
  if (isSame && before.lastOffset + 1 === first) {
    pieces[pieces.length - 1] = { ...before, lastOffset: last }
  } else pieces.push({ ...like, firstOffset: first, lastOffset: last })
}

function isLater(one: StateBatch, other: StateBatch): boolean {
  if (one.deliveryCount !== other.deliveryCount) return one.deliveryCount > other.deliveryCount
  return one.deliveryState > other.deliveryState
}
