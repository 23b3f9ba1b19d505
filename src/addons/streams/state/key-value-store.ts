// A store with one value for each key and the timestamp of its last update.
import { binaryString, bytesOf } from '../../../../protocol/records/binary.ts'
import { type Entries, MemoryEntries } from './entries.ts'
import {
  type ChangelogWriter,
  changelogOf,
  markResumable,
  type Serialized,
  type StateStore,
  type StoreBuilder,
  StoreCodec,
  type StoreContext,
  type Stored,
  storedOf,
  type StoreSerdes,
  type ValueAndTimestamp,
} from './state-store.ts'

/** Read access to a store, from KafkaStreams.getKeyValueStore(). */
export interface ReadOnlyKeyValueStore<K, V> {
  get(key: K): V | null
  /**
   * Returns the entries from `from` to `to`, both inclusive. Within each partition, they are in the
   * order of the serialized keys.
   */
  range(from: K, to: K): IterableIterator<[K, V]>
  all(): IterableIterator<[K, V]>
  readonly size: number
}

/** Values that are newer than those in the store, by the ID of their key. */
type CachedValues = ReadonlyMap<string, { readonly after: Stored | null }>

/** A key-value store, from ProcessorContext.getStateStore(). */
export class KeyValueStore<K, V> implements StateStore, ReadOnlyKeyValueStore<K, V> {
  readonly name: string
  readonly serdes: StoreSerdes<K, V>
  /** Internal: used by the DSL, like the methods that take an `id`. */
  readonly codec: StoreCodec<K, V>
  readonly #context: StoreContext
  readonly #changelog: ChangelogWriter
  #entries: Entries
  #cached: CachedValues | null = null

  constructor(name: string, serdes: StoreSerdes<K, V>, context: StoreContext) {
    this.name = name
    this.serdes = serdes
    this.codec = new StoreCodec(name, serdes)
    this.#context = context
    this.#changelog = changelogOf(context, name)
    this.#entries = context.entries?.(name) ?? new MemoryEntries()
  }

  get size(): number {
    return this.#entries.size
  }

  reader<KR, VR>(serdes: StoreSerdes<KR, VR>): ReadOnlyKeyValueStore<KR, VR> {
    const reader = new KeyValueStore(this.name, serdes, this.#context)
    reader.#entries = this.#entries
    reader.#cached = this.#cached
    return reader
  }

  get(key: K): V | null {
    return this.codec.valueOrNull(this.read(this.codec.idOf(key))) ?? null
  }

  getWithTimestamp(key: K): ValueAndTimestamp<V> | null {
    return this.codec.timestamped(this.read(this.codec.idOf(key)))
  }

  /** The result is valid only until the next update of the row, if that is in the record cache. */
  read(id: string): Stored | null {
    // Even an empty Map would compute the hash of the key.
    const cached = this.#cached?.size === 0 ? null : this.#cached?.get(id)?.after
    return cached ?? this.#entries.get(id)
  }

  /**
   * Internal: makes all reads prefer the values of the record cache. Keys must still be created and
   * deleted in the store itself.
   */
  readThrough(cached: CachedValues): void {
    this.#cached = cached
  }

  write(id: string, stored: Stored | null, timestamp: number): void {
    if (this.#changelog.isClosed) return
    this.#changelog.put(id, stored?.value ?? null, timestamp)
    this.#entries.set(id, stored)
  }

  /**
   * Sets the value of a key, or deletes the key if the value is null. The timestamp defaults to
   * that of the current record.
   */
  put(key: K, value: V | null, timestamp = this.#context.timestamp()): void {
    this.write(this.codec.idOf(key), this.codec.storedOf(value, timestamp), timestamp)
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
    const low = this.codec.idOf(from)
    const high = this.codec.idOf(to)
    return this.#decodeEntries(this.#entries.range(low, `${high}\0`))
  }

  all(): IterableIterator<[K, V]> {
    return this.#decodeEntries(this.#entries.range('', null))
  }

  /** Returns the entries whose serialized key starts with these bytes. */
  prefixScan(prefix: Uint8Array): IterableIterator<[K, V]> {
    const low = binaryString(prefix)
    // This character sorts after every byte value.
    return this.#decodeEntries(this.#entries.range(low, `${low}\u0100`))
  }

  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    this.#entries.set(binaryString(key), storedOf(value, timestamp))
  }

  *serialized(): IterableIterator<Serialized> {
    for (const [id, { value }] of this.#entries.range('', null))
      yield { key: bytesOf(id), value: bytesOf(value) }
  }

  *#decodeEntries(entries: Iterable<[string, Stored]>): IterableIterator<[K, V]> {
    for (const [id, stored] of entries) {
      const { value } = this.#cached?.get(id)?.after ?? stored
      yield [this.codec.key(id), this.codec.value(value)]
    }
  }
}

/** Declares a key-value store for your own processors. */
export function keyValueStoreBuilder<K, V>(
  name: string,
  serdes: StoreSerdes<K, V>,
): StoreBuilder<KeyValueStore<K, V>> {
  return markResumable('key-value', {
    name,
    retentionMs: null,
    valueSerde: serdes.value,
    build: (context) => new KeyValueStore(name, serdes, context),
  })
}
