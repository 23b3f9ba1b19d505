// Operations on maps.

/** Adds an item to the list of a key, and creates the list if necessary. */
export function append<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: NoInfer<Item>): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}

/** Returns the value of a key. If there is none, stores and returns the result of `make`. */
export function getOrCreate<Key, Value>(
  map: { get(key: Key): Value | undefined; set(key: Key, value: Value): unknown },
  key: Key,
  make: () => NoInfer<Value>,
): Value {
  let value = map.get(key)
  if (value === undefined) map.set(key, (value = make()))
  return value
}

/** Stores a value as the newest entry. Past `max` entries, drops the least recently stored one. */
export function setRecent<Key, Value>(
  map: Map<Key, Value>,
  key: Key,
  value: Value,
  max: number,
): void {
  map.delete(key)
  if (map.set(key, value).size > max) map.delete(map.keys().next().value!)
}

const EVICTION_CANDIDATES = 16

/**
 * Picks the entry to evict from a collection that is not empty: the least valuable of its first
 * few. Valuable entries thus stay longer, but cannot crowd out new ones.
 */
export function pickEvicted<Item>(
  oldestFirst: Iterable<Item>,
  valueOf: (item: Item) => number,
): Item {
  const oldest: Item[] = []
  for (const item of oldestFirst) if (oldest.push(item) === EVICTION_CANDIDATES) break
  return oldest.reduce((least, item) => (valueOf(item) < valueOf(least) ? item : least))
}
