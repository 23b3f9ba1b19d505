// The contract of all state stores. A store keeps serialized entries and writes each
// change to its changelog topic. After a restart `restore` replays that topic.
import { messageOf, StreamsError } from '../errors.ts'
import type { Serde } from '../serdes.ts'
import type { Entries } from './entries.ts'

/** A state store. */
export interface StateStore {
  readonly name: string
  /** Those that have a `prepare` see the records of the changelog before `restore` does. */
  readonly serdes?: Readonly<Record<'key' | 'value', Pick<Serde<unknown>, 'prepare'>>>
  /** Applies a record of the changelog. */
  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void
  /** Of a resumable store: what its serdes have to prepare for. */
  serialized?(): Iterable<Serialized>
}

export interface Serialized {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
}

/** Access of a store to its task. */
export interface StoreContext {
  log(store: string, key: Uint8Array, value: Uint8Array | null, timestamp: number): void
  /** Timestamp of the current record. */
  timestamp(): number
  /** Where a store keeps its state, which may be there already. Default: in new memory. */
  entries?(store: string): Entries
}

/** Declares a store. Each task builds its own. */
export interface StoreBuilder<S extends StateStore = StateStore> {
  readonly name: string
  /** Retention of the changelog topic. null: records are kept until their key is deleted. */
  readonly retentionMs: number | null
  build(context: StoreContext): S
}

/** Each lays out its entries and the keys of its changelog in its own way. Written to disk. */
export type StoreKind = 'key-value' | 'window' | 'session' | 'suppression' | 'outer-join'

const RESUMABLE = new WeakMap<StoreBuilder['build'], StoreKind>()

/** Marks a builder whose store keeps all in the entries of its context, and logs each change. */
export function resumable<S extends StateStore>(
  kind: StoreKind,
  builder: StoreBuilder<S>,
): StoreBuilder<S> {
  // oxlint-disable-next-line typescript/unbound-method -- it is compared, not called
  RESUMABLE.set(builder.build, kind)
  return builder
}

/** False for a builder of the user's, also for one that wraps a resumable one. */
export function isResumable(builder: StoreBuilder): boolean {
  return storeKind(builder) !== undefined
}

/** Of a resumable builder. */
export function storeKind(builder: StoreBuilder): StoreKind | undefined {
  // oxlint-disable-next-line typescript/unbound-method -- it is compared, not called
  return RESUMABLE.get(builder.build)
}

export interface StoreSerdes<K, V> {
  readonly key: Serde<K>
  readonly value: Serde<V>
}

/** A value as a store keeps it. */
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

/** As `readStored`, for a key. */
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

/** Bytes as the key of a Map; the order of these strings is the order of the bytes. */
export function keyOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
}

export function bytesOf(key: string): Uint8Array {
  return Buffer.from(key, 'latin1')
}

/** Copies the value, to pin no larger buffer: it lives long, and is a view of what was received. */
export function storedOf(value: Uint8Array | null, timestamp: number): Stored | null {
  return value === null ? null : { value: new Uint8Array(value), timestamp }
}

/** The index of the first of `sorted` that is not below `value`. */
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
