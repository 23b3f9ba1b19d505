// The interfaces that all state stores implement. A store keeps serialized entries and writes each
// change to its changelog topic. After a restart, `restore` replays that topic.
import { messageOf, StreamsError } from '../errors.ts'
import type { Serde } from '../serdes.ts'
import type { Entries } from './entries.ts'

/** A state store. */
export interface StateStore {
  readonly name: string
  /**
   * The store's serdes. If they have a `prepare` method, it is called for each changelog record
   * before `restore`.
   */
  readonly serdes?: Readonly<Record<'key' | 'value', Pick<Serde<unknown>, 'prepare'>>>
  /** Applies a record of the changelog. */
  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void
  /**
   * Returns the serialized entries of a resumable store, so that its serdes can prepare for them.
   */
  serialized?(): Iterable<Serialized>
}

export interface Serialized {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
}

/** The interface through which a store accesses its task. */
export interface StoreContext {
  log(store: string, key: Uint8Array, value: Uint8Array | null, timestamp: number): void
  /** Returns the timestamp of the current record. */
  timestamp(): number
  /**
   * Returns the storage for a store's entries, which may already contain state. If omitted, the
   * store starts empty in memory.
   */
  entries?(store: string): Entries
}

/** Declares a state store. Each task builds its own instance. */
export interface StoreBuilder<S extends StateStore = StateStore> {
  readonly name: string
  /**
   * The retention of the store's changelog records in milliseconds. If null, a record is kept until
   * its key is deleted.
   */
  readonly retentionMs: number | null
  build(context: StoreContext): S
}

/**
 * The kinds of built-in store. Each has its own layout of entries and changelog keys. These names
 * are written to disk.
 */
export type StoreKind = 'key-value' | 'window' | 'session' | 'suppression' | 'outer-join'

const RESUMABLE = new WeakMap<StoreBuilder['build'], StoreKind>()

/**
 * Marks a builder as resumable. Its store keeps all state in the entries from its context and logs
 * every change, so saved entries can be reused after a restart.
 */
export function resumable<S extends StateStore>(
  kind: StoreKind,
  builder: StoreBuilder<S>,
): StoreBuilder<S> {
  // oxlint-disable-next-line typescript/unbound-method -- it is compared, not called
  RESUMABLE.set(builder.build, kind)
  return builder
}

/** Returns false for a custom builder, even if it wraps a resumable one. */
export function isResumable(builder: StoreBuilder): boolean {
  return storeKind(builder) !== undefined
}

/** Returns the kind of a resumable builder, or undefined for a custom builder. */
export function storeKind(builder: StoreBuilder): StoreKind | undefined {
  // oxlint-disable-next-line typescript/unbound-method -- it is compared, not called
  return RESUMABLE.get(builder.build)
}

export interface StoreSerdes<K, V> {
  readonly key: Serde<K>
  readonly value: Serde<V>
}

/** A serialized value and its timestamp, as a store keeps them. */
export interface Stored {
  readonly value: Uint8Array
  readonly timestamp: number
}

export interface ValueAndTimestamp<V> {
  readonly value: V
  readonly timestamp: number
}

/** Deserializes a value of a store. Throws StreamsError with the code UNREADABLE_RECORD, which
 * names the store, because the record that is being processed is not the cause. */
export function readStored<V>(
  store: { readonly name: string; readonly serdes: { readonly value: Serde<V> } },
  bytes: Uint8Array,
): V {
  try {
    return store.serdes.value.deserialize(bytes)
  } catch (error) {
    throw unreadableEntry(store.name, 'value', error)
  }
}

/** Like `readStored`, for a key. */
export function readStoredKey<K>(
  store: { readonly name: string; readonly serdes: { readonly key: Serde<K> } },
  id: string,
): K {
  try {
    return store.serdes.key.deserialize(bytesOf(id))
  } catch (error) {
    throw unreadableEntry(store.name, 'key', error)
  }
}

function unreadableEntry(store: string, part: 'key' | 'value', cause: unknown): StreamsError {
  if (cause instanceof StreamsError) return cause
  const what = `the ${part} serde of store ${store} cannot read an entry: ${messageOf(cause)}`
  const hint = 'use a serde that reads the stored format, or rename the store to start it empty'
  return new StreamsError('UNREADABLE_RECORD', `${what}; ${hint}`, cause)
}

/**
 * Encodes bytes as a string that can be a Map key. The strings sort in the same order as the bytes.
 */
export function keyOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
}

export function bytesOf(key: string): Uint8Array {
  return Buffer.from(key, 'latin1')
}

/**
 * Creates a stored entry. The value is copied, because a long-lived view would keep the whole
 * receive buffer in memory.
 */
export function storedOf(value: Uint8Array | null, timestamp: number): Stored | null {
  return value === null ? null : { value: new Uint8Array(value), timestamp }
}

/** Returns the index of the first element for which `isBelow` is false, using binary search. */
export function lowerBound<T>(sorted: readonly T[], isBelow: (each: T) => boolean): number {
  let low = 0
  let high = sorted.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isBelow(sorted[middle]!)) low = middle + 1
    else high = middle
  }
  return low
}
