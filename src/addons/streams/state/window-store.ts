// A store with one value for each key and window, or with several if duplicates are retained. A
// window is deleted when another window starts more than the retention time after it.
import { binaryString, bytesOf, putBinary } from '../../../../protocol/records/binary.ts'
import { putInt64 } from '../../../../protocol/records/int.ts'
import { int32In } from '../binary-serde.ts'
import type { Windowed } from '../record.ts'
import { ScratchBytes } from '../scratch-bytes.ts'
import { splitTime } from '../serdes.ts'
import { MemoryEntries } from './entries.ts'
import type { RecentEntries } from './recent-entries.ts'
import {
  type ChangelogWriter,
  changelogOf,
  type Expiry,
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
import type { TimedEntry, TimedKey } from './timed-entries.ts'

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
export const SEQUENCE_BYTES = 4
const TIME_BYTES = 8

/** A window store, from ProcessorContext.getStateStore(). */
export class WindowStore<K, V> implements StateStore, ReadOnlyWindowStore<K, V> {
  readonly name: string
  readonly serdes: StoreSerdes<K, V>
  /** Internal API for the DSL. The methods that take an `id` are internal too. */
  readonly codec: StoreCodec<K, V>
  readonly #options: WindowStoreOptions
  readonly #context: StoreContext
  readonly #changelog: ChangelogWriter
  readonly #keyBytes = new ScratchBytes()
  #windows: RecentEntries

  constructor(
    name: string,
    serdes: StoreSerdes<K, V>,
    options: WindowStoreOptions,
    context: StoreContext,
  ) {
    this.name = name
    this.serdes = serdes
    this.#options = options
    this.codec = new StoreCodec(name, serdes)
    this.#context = context
    this.#changelog = changelogOf(context, name)
    const entries = context.entries?.(name) ?? new MemoryEntries()
    this.#windows = entries.timed(options.retentionMs)
  }

  /** Internal: its times are the starts of windows. */
  get expiry(): Expiry {
    return this.#windows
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
    return this.codec.timestamped(this.read(this.codec.idOf(key), start))
  }

  read(id: string, start: number): Stored | null {
    if (this.#options.retainDuplicates !== true)
      return this.#windows.get({ id, time: start, tie: 0 })
    return this.readRange(id, start, start).at(-1)?.stored ?? null
  }

  /** Returns the entries of a key that start between `from` and `to`, both inclusive. */
  readRange(id: string, from: number, to: number): TimedEntry[] {
    return this.#windows.listOfKey(id, from, to)
  }

  *fetchRange(key: K, from: number, to: number): IterableIterator<[number, V]> {
    for (const { time, stored } of this.#windows.ofKey(this.codec.idOf(key), from, to)) {
      yield [time, this.codec.value(stored.value)]
    }
  }

  /** Like `fetchRange`, but returns the serialized bytes and the timestamp of each value. */
  *storedRange(
    key: K,
    from: number,
    to: number,
  ): IterableIterator<[number, ValueAndTimestamp<Uint8Array>]> {
    for (const { time, stored } of this.#windows.ofKey(this.codec.idOf(key), from, to)) {
      yield [time, { value: bytesOf(stored.value), timestamp: stored.timestamp }]
    }
  }

  /** Returns the windows ordered by start time, then by serialized key. */
  *fetchAll(from: number, to: number): IterableIterator<[Windowed<K>, V]> {
    for (const { id, time, stored } of this.#windows.byTime(from, to)) {
      const window = { start: time, end: time + this.#options.windowSizeMs }
      yield [{ key: this.codec.key(id), window }, this.codec.value(stored.value)]
    }
  }

  all(): IterableIterator<[Windowed<K>, V]> {
    return this.fetchAll(-Infinity, Infinity)
  }

  /**
   * Sets the value of a window; null deletes it. With `retainDuplicates`, the value is added to the
   * earlier ones, and null is ignored.
   */
  put(key: K, value: V | null, start: number, timestamp = this.#context.timestamp()): void {
    this.write(this.codec.idOf(key), start, this.codec.storedOf(value, timestamp), timestamp)
  }

  write(id: string, start: number, stored: Stored | null, timestamp: number): void {
    const { retainDuplicates = false } = this.#options
    if (this.#changelog.isClosed || (retainDuplicates && stored === null)) return
    const tie = retainDuplicates ? (this.#windows.lastTie + 1) >>> 0 : 0
    this.#put({ id, time: start, tie }, stored, timestamp)
    if (retainDuplicates) this.#windows.lastTie = tie
    this.#windows.set({ id, time: start, tie }, stored)
  }

  /** Writes a change only to the changelog, in a store without duplicates. */
  log(id: string, start: number, stored: Stored | null, timestamp: number): void {
    if (this.#changelog.isClosed) return
    this.#put({ id, time: start, tie: 0 }, stored, timestamp)
  }

  /**
   * Logs the tombstones of windows that earlier changes have expired, and then this change. In that
   * order, a changelog that a crash has cut short shows why a window is gone, and its last record
   * has the latest sequence number.
   */
  #put(key: TimedKey, stored: Stored | null, timestamp: number): void {
    this.#windows.removeExpired((old) =>
      this.#changelog.put(this.#changelogKey(old), null, timestamp),
    )
    this.#changelog.put(this.#changelogKey(key), stored?.value ?? null, timestamp)
    if (stored !== null) this.#windows.noteLogged(key.time)
  }

  /** Fills reused bytes, because a joined string would have to be flattened and copied again. */
  #changelogKey({ id, time: start, tie: sequence }: TimedKey): Uint8Array {
    if (!Number.isInteger(start)) throw new RangeError(`${start} is not an integer`)
    const bytes = this.#keyBytes.reserve(id.length + TIME_BYTES + SEQUENCE_BYTES)
    const at = putBinary(bytes, 0, id)
    putInt64(bytes, at, start)
    bytes.writeUInt32BE(sequence, at + TIME_BYTES)
    return bytes
  }

  /** Writes a change only to the entries, in a store without duplicates. */
  apply(id: string, start: number, stored: Stored | null): void {
    if (!this.#changelog.isClosed) this.#windows.set({ id, time: start, tie: 0 }, stored)
  }

  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    const [id, time] = splitTime(key.subarray(0, -SEQUENCE_BYTES))
    let tie = 0
    if (this.#options.retainDuplicates === true) {
      tie = int32In(binaryString(key, key.length - SEQUENCE_BYTES), 0) >>> 0
      if (value !== null) this.#windows.lastTie = tie
    }
    this.#windows.restore({ id: binaryString(id), time, tie }, storedOf(value, timestamp))
  }

  *serialized(): IterableIterator<Serialized> {
    for (const { id, stored } of this.#windows.byKey()) {
      yield { key: bytesOf(id), value: bytesOf(stored.value) }
    }
  }
}

/** Declares a window store for your own processors. */
export function windowStoreBuilder<K, V>(
  name: string,
  serdes: StoreSerdes<K, V>,
  options: WindowStoreOptions,
): StoreBuilder<WindowStore<K, V>> {
  return markResumable('window', {
    name,
    retentionMs: options.retentionMs,
    valueSerde: serdes.value,
    build: (context) => new WindowStore(name, serdes, options, context),
  })
}
