// A store with one value for each key and window. Windows are deleted when a later one starts more
// than the retention time after them.
import { withTimes, splitTime } from '../serdes.ts'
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
import type { Windowed } from '../record.ts'

export interface ReadOnlyWindowStore<K, V> {
  /** Value of the window that starts at `start`. */
  fetch(key: K, start: number): V | null
  /** [start, value] of all windows that start between `from` and `to`, both included. */
  fetchRange(key: K, from: number, to: number): IterableIterator<[number, V]>
  all(): IterableIterator<[Windowed<K>, V]>
}

export interface WindowStoreOptions {
  readonly windowSizeMs: number
  readonly retentionMs: number
}

/** Kafka Streams writes a counter behind the start, which is 0 where a key has one value. */
const SEQUENCE = Buffer.alloc(4)

/** A window store, from ProcessorContext.getStateStore(). */
export class WindowStore<K, V> implements StateStore, ReadOnlyWindowStore<K, V> {
  readonly name: string
  readonly serdes: StoreSerdes<K, V>
  readonly #options: WindowStoreOptions
  readonly #context: StoreContext
  #windows = new Map<number, Map<string, Stored>>()
  /** The starts of the windows, in order. */
  #starts: number[] = []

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
  }

  reader<KR, VR>(serdes: StoreSerdes<KR, VR>): ReadOnlyWindowStore<KR, VR> {
    const reader = new WindowStore(this.name, serdes, this.#options, this.#context)
    reader.#windows = this.#windows
    reader.#starts = this.#starts
    return reader
  }

  fetch(key: K, start: number): V | null {
    return this.fetchWithTimestamp(key, start)?.value ?? null
  }

  fetchWithTimestamp(key: K, start: number): ValueAndTimestamp<V> | null {
    const found = this.#windows.get(start)?.get(keyOf(this.serdes.key.serialize(key)))
    if (found === undefined) return null
    return { value: this.serdes.value.deserialize(found.value), timestamp: found.timestamp }
  }

  *fetchRange(key: K, from: number, to: number): IterableIterator<[number, V]> {
    const id = keyOf(this.serdes.key.serialize(key))
    for (const start of this.#startsBetween(from, to)) {
      const found = this.#windows.get(start)?.get(id)
      if (found !== undefined) yield [start, this.serdes.value.deserialize(found.value)]
    }
  }

  /** All entries: earliest windows first, then in the order of the serialized keys. */
  *all(): IterableIterator<[Windowed<K>, V]> {
    const { key, value } = this.serdes
    for (const start of this.#starts.slice()) {
      const window = { start, end: start + this.#options.windowSizeMs }
      for (const id of [...(this.#windows.get(start)?.keys() ?? [])].sort()) {
        const found = this.#windows.get(start)?.get(id)
        if (found === undefined) continue
        yield [{ key: key.deserialize(bytesOf(id)), window }, value.deserialize(found.value)]
      }
    }
  }

  /** Sets the value of a window; null deletes it. */
  put(key: K, value: V | null, start: number, timestamp = this.#context.timestamp()): void {
    const keyBytes = this.serdes.key.serialize(key)
    const valueBytes = value === null ? null : this.serdes.value.serialize(value)
    const logged = Buffer.concat([withTimes(keyBytes, start), SEQUENCE])
    this.#context.log(this.name, logged, valueBytes, timestamp)
    this.#set(keyBytes, start, valueBytes, timestamp)
  }

  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    const [id, start] = splitTime(key.subarray(0, -SEQUENCE.length))
    this.#set(id, start, value, timestamp)
  }

  #set(key: Uint8Array, start: number, value: Uint8Array | null, timestamp: number): void {
    const newest = this.#starts.at(-1) ?? start
    if (start < newest - this.#options.retentionMs) return
    let window = this.#windows.get(start)
    if (value === null) {
      window?.delete(keyOf(key))
      return
    }
    if (window === undefined) {
      this.#windows.set(start, (window = new Map()))
      const at = lowerBound(this.#starts, (each) => each < start)
      this.#starts.splice(at, 0, start)
      this.#forgetBefore(Math.max(newest, start) - this.#options.retentionMs)
    }
    window.set(keyOf(key), { value: ownBytes(value), timestamp })
  }

  #startsBetween(from: number, to: number): number[] {
    const first = lowerBound(this.#starts, (each) => each < from)
    const end = lowerBound(this.#starts, (each) => each <= to)
    return this.#starts.slice(first, Math.max(first, end))
  }

  #forgetBefore(time: number): void {
    const count = lowerBound(this.#starts, (each) => each < time)
    for (const start of this.#starts.splice(0, count)) this.#windows.delete(start)
  }
}

/** Declares a window store for your own processors. */
export function windowStoreBuilder<K, V>(
  name: string,
  serdes: StoreSerdes<K, V>,
  options: WindowStoreOptions,
): StoreBuilder<WindowStore<K, V>> {
  return {
    name,
    retentionMs: options.retentionMs,
    build: (context) => new WindowStore(name, serdes, options, context),
  }
}
