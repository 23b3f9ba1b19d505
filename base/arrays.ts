// Array operations for arrays of any length. Spreading an array into a call, as in `push(...items)`
// or `Math.max(...values)`, overflows the stack at about 120,000 elements.

export function pushAll<Item>(target: Item[], items: Iterable<NoInfer<Item>>): void {
  for (const item of items) target.push(item)
}

/** Replaces `count` elements of `target`, from index `start` on, with `items`. */
export function replaceRange<Item>(
  target: Item[],
  start: number,
  count: number,
  items: readonly NoInfer<Item>[],
): void {
  if (items.length <= MAX_SPREAD_LENGTH) {
    target.splice(start, count, ...items)
    return
  }
  const tail = target.slice(start + count)
  target.length = start
  pushAll(target, items)
  pushAll(target, tail)
}

/**
 * The maximum number of items to spread into `splice`. It is faster than the fallback, but too many
 * arguments overflow the stack.
 */
const MAX_SPREAD_LENGTH = 1000

/** Returns the largest of `values` and `floor`. */
export function maxOf(values: Iterable<number>, floor = -Infinity): number {
  let max = floor
  for (const value of values) max = Math.max(max, value)
  return max
}

/** Returns the smallest of `values` and `ceiling`. */
export function minOf(values: Iterable<number>, ceiling = Infinity): number {
  let min = ceiling
  for (const value of values) min = Math.min(min, value)
  return min
}

/**
 * Returns the first index below `count` for which `isBelow` is false, or `count` if there is none.
 * `isBelow` must also be false for all later indexes.
 */
export function binarySearch(count: number, isBelow: (index: number) => boolean): number {
  let low = 0
  let high = count
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isBelow(middle)) low = middle + 1
    else high = middle
  }
  return low
}

/** Orders strings by UTF-16 code units, regardless of the locale. */
export function compareTexts(a: string, b: string): number {
  return a < b ? -1 : Number(a > b)
}
