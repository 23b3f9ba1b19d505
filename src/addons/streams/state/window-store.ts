// A store with one value for each key and window, or with several if duplicates are retained. A
// window is deleted when another window starts more than the retention time after it.
import type { Windowed } from '../record.ts'
import { splitTime, withTimes } from '../serdes.ts'
import { MemoryEntries } from './entries.ts'
import {
  bytesOf,
  keyOf,
  readStored,
  readStoredKey,
  resumable,
  type Serialized,
  type StateStore,
  type StoreBuilder,
  type StoreContext,
  type Stored,
  storedOf,
  type StoreSerdes,
  type ValueAndTimestamp,
} from './state-store.ts'
import { TimedEntries } from './timed-entries.ts'

/** Read access to a window store, from KafkaStreams.getWindowStore(). */
export interface ReadOnlyWindowStore<K, V> {
  /** Returns the value of the key's window that starts at `start`, or null if there is none. */
  fetch(key: K, start: number): V | null
  /**
   * Returns [start, value] for each window of the key that starts between `from` and `to`, both
   * inclusive.
   */
  fetchRange(key: K, from: number, to: number): IterableIterator<[number, V]>
  /** Returns the windows, for all keys, whose start is between `from` and `to`, both inclusive. */
  fetchAll(from: number, to: number): IterableIterator<[Windowed<K>, V]>
  all(): IterableIterator<[Windowed<K>, V]>
}

export interface WindowStoreOptions {
  readonly windowSizeMs: number
  readonly retentionMs: number
  /**
   * If true, `put` adds a value instead of replacing the one with the same key and start, and
   * `fetchRange` returns all of them. Values cannot be deleted. Default: false.
   */
  readonly retainDuplicates?: boolean
}

/**
 * Kafka Streams writes a sequence number after the window start. It is 0 unless duplicates are
 * retained.
 */
const SEQUENCE_BYTES = 4

/** A window store, from ProcessorContext.getStateStore(). */
export class WindowStore<K, V> implements StateStore, ReadOnlyWindowStore<K, V> {
  readonly name: string
  readonly serdes: StoreSerdes<K, V>
  readonly #options: WindowStoreOptions
  readonly #context: StoreContext
  #windows: TimedEntries

  constructor(
    name: string,
    serdes: StoreSerdes<K, V>,
    options: WindowStoreOptions,
    context: StoreContext,
  ) {
    this.name = name
    this.serdes = serdes
    this.#options = options
    this.#context = context
    const entries = context.entries?.(name) ?? new MemoryEntries()
    this.#windows = new TimedEntries(entries, options.retentionMs)
  }

  reader<KR, VR>(serdes: StoreSerdes<KR, VR>): ReadOnlyWindowStore<KR, VR> {
    const reader = new WindowStore(this.name, serdes, this.#options, this.#context)
    reader.#windows = this.#windows
    return reader
  }

  fetch(key: K, start: number): V | null {
    return this.fetchWithTimestamp(key, start)?.value ?? null
  }

  fetchWithTimestamp(key: K, start: number): ValueAndTimestamp<V> | null {
    const found =
      this.#options.retainDuplicates === true
        ? ([...this.storedRange(key, start, start)].at(-1)?.[1] ?? null)
        : this.#windows.get({ id: this.#idOf(key), time: start, tie: 0 })
    if (found === null) return null
    return { value: readStored(this, found.value), timestamp: found.timestamp }
  }

  *fetchRange(key: K, from: number, to: number): IterableIterator<[number, V]> {
    for (const [start, { value }] of this.storedRange(key, from, to)) {
      yield [start, readStored(this, value)]
    }
  }

  /** Like `fetchRange`, but returns the serialized bytes and the timestamp of each value. */
  *storedRange(key: K, from: number, to: number): IterableIterator<[number, Stored]> {
    for (const [{ time }, stored] of this.#windows.ofKey(this.#idOf(key), from, to)) {
      yield [time, stored]
    }
  }

  /** Returns the windows ordered by start time, then by serialized key. */
  *fetchAll(from: number, to: number): IterableIterator<[Windowed<K>, V]> {
    for (const [{ id, time }, stored] of this.#windows.byTime(from, to)) {
      const window = { start: time, end: time + this.#options.windowSizeMs }
      yield [{ key: readStoredKey(this, id), window }, readStored(this, stored.value)]
    }
  }

  all(): IterableIterator<[Windowed<K>, V]> {
    return this.fetchAll(-Infinity, Infinity)
  }

  /** Sets the value of a window; null deletes it. */
  put(key: K, value: V | null, start: number, timestamp = this.#context.timestamp()): void {
    const { retainDuplicates = false } = this.#options
    if (retainDuplicates && value === null) return
    const sequence = Buffer.alloc(SEQUENCE_BYTES)
    if (retainDuplicates) sequence.writeUInt32BE((this.#windows.lastTie + 1) >>> 0)
    const logged = Buffer.concat([withTimes(this.serdes.key.serialize(key), start), sequence])
    const valueBytes = value === null ? null : this.serdes.value.serialize(value)
    this.#context.log(this.name, logged, valueBytes, timestamp)
    this.restore(logged, valueBytes, timestamp)
  }

  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    const [id, time] = splitTime(key.subarray(0, -SEQUENCE_BYTES))
    let tie = 0
    if (this.#options.retainDuplicates === true) {
      tie = Buffer.from(key.subarray(-SEQUENCE_BYTES)).readUInt32BE()
      this.#windows.lastTie = tie
    }
    this.#windows.set({ id: keyOf(id), time, tie }, storedOf(value, timestamp))
  }

  *serialized(): IterableIterator<Serialized> {
    for (const [{ id }, { value }] of this.#windows.byKey()) yield { key: bytesOf(id), value }
  }

  #idOf(key: K): string {
    return keyOf(this.serdes.key.serialize(key))
  }
}

/** Declares a window store for your own processors. */
export function windowStoreBuilder<K, V>(
  name: string,
  serdes: StoreSerdes<K, V>,
  options: WindowStoreOptions,
): StoreBuilder<WindowStore<K, V>> {
  return resumable('window', {
    name,
    retentionMs: options.retentionMs,
    build: (context) => new WindowStore(name, serdes, options, context),
  })
}
