// A store with one value for each key and the timestamp of its last update.
import {
  bytesOf,
  keyOf,
  lowerBound,
  ownBytes,
  type StateStore,
  type StoreBuilder,
  type StoreContext,
  type Stored,
  type StoreSerdes,
  type ValueAndTimestamp,
} from './state-store.ts'

/** Read access to a store, from KafkaStreams.getKeyValueStore(). */
export interface ReadOnlyKeyValueStore<K, V> {
  get(key: K): V | null
  /** Entries from `from` to `to`, both included, in the order of the serialized keys. */
  range(from: K, to: K): IterableIterator<[K, V]>
  all(): IterableIterator<[K, V]>
  readonly size: number
}

class SortedEntries {
  readonly map = new Map<string, Stored>()
  /** The keys in order, as long as none came or went. */
  #sorted: string[] | null = null

  set(key: string, entry: Stored | null): void {
    if (this.map.has(key) !== (entry !== null)) this.#sorted = null
    if (entry === null) this.map.delete(key)
    else this.map.set(key, entry)
  }

  keys(): readonly string[] {
    this.#sorted ??= [...this.map.keys()].sort()
    return this.#sorted
  }
}

/** A key-value store, from ProcessorContext.getStateStore(). */
export class KeyValueStore<K, V> implements StateStore, ReadOnlyKeyValueStore<K, V> {
  readonly name: string
  readonly serdes: StoreSerdes<K, V>
  readonly #context: StoreContext
  #entries = new SortedEntries()

  constructor(name: string, serdes: StoreSerdes<K, V>, context: StoreContext) {
    this.name = name
    this.serdes = serdes
    this.#context = context
  }

  get size(): number {
    return this.#entries.map.size
  }

  reader<KR, VR>(serdes: StoreSerdes<KR, VR>): ReadOnlyKeyValueStore<KR, VR> {
    const reader = new KeyValueStore(this.name, serdes, this.#context)
    reader.#entries = this.#entries
    return reader
  }

  get(key: K): V | null {
    return this.getWithTimestamp(key)?.value ?? null
  }

  getWithTimestamp(key: K): ValueAndTimestamp<V> | null {
    const found = this.#entries.map.get(keyOf(this.serdes.key.serialize(key)))
    if (found === undefined) return null
    return { value: this.serdes.value.deserialize(found.value), timestamp: found.timestamp }
  }

  /** Sets the value of a key; null deletes it. Default timestamp: that of the current record. */
  put(key: K, value: V | null, timestamp = this.#context.timestamp()): void {
    const keyBytes = this.serdes.key.serialize(key)
    const valueBytes = value === null ? null : this.serdes.value.serialize(value)
    this.#context.log(this.name, keyBytes, valueBytes, timestamp)
    this.restore(keyBytes, valueBytes, timestamp)
  }

  /** Sets the value of a key that has none. Returns the existing value, or null. */
  putIfAbsent(key: K, value: V): V | null {
    const found = this.get(key)
    if (found === null) this.put(key, value)
    return found
  }

  delete(key: K): V | null {
    const found = this.get(key)
    if (found !== null) this.put(key, null)
    return found
  }

  range(from: K, to: K): IterableIterator<[K, V]> {
    const low = keyOf(this.serdes.key.serialize(from))
    const high = keyOf(this.serdes.key.serialize(to))
    const keys = this.#entries.keys()
    const first = lowerBound(keys, (key) => key < low)
    const end = lowerBound(keys, (key) => key <= high)
    return this.#entriesOf(keys.slice(first, Math.max(first, end)))
  }

  all(): IterableIterator<[K, V]> {
    return this.#entriesOf(this.#entries.keys())
  }

  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    this.#entries.set(keyOf(key), value === null ? null : { value: ownBytes(value), timestamp })
  }

  /** Entries deleted during the iteration are skipped, new ones are not returned. */
  *#entriesOf(keys: readonly string[]): IterableIterator<[K, V]> {
    const { key, value } = this.serdes
    for (const id of keys) {
      const found = this.#entries.map.get(id)
      if (found !== undefined) yield [key.deserialize(bytesOf(id)), value.deserialize(found.value)]
    }
  }
}

/** Declares a key-value store for your own processors. */
export function keyValueStoreBuilder<K, V>(
  name: string,
  serdes: StoreSerdes<K, V>,
): StoreBuilder<KeyValueStore<K, V>> {
  return {
    name,
    retentionMs: null,
    build: (context) => new KeyValueStore(name, serdes, context),
  }
}

/** Reads several partitions of a store as one. */
export function mergedReader<K, V>(
  parts: readonly ReadOnlyKeyValueStore<K, V>[],
): ReadOnlyKeyValueStore<K, V> {
  function* each(
    read: (part: ReadOnlyKeyValueStore<K, V>) => Iterable<[K, V]>,
  ): IterableIterator<[K, V]> {
    for (const part of parts) yield* read(part)
  }
  return {
    get: (key) => parts.map((part) => part.get(key)).find((value) => value !== null) ?? null,
    range: (from, to) => each((part) => part.range(from, to)),
    all: () => each((part) => part.all()),
    get size() {
      return parts.reduce((sum, { size }) => sum + size, 0)
    },
  }
}
