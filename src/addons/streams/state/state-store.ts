// The interfaces that all state stores implement. A store keeps serialized entries and writes each
// change to its changelog topic. After a restart, `restore` replays that topic.
//
// A store with a custom `build` function stays in memory, and is restored from its full changelog.
import {
  type Binary,
  binaryString,
  bytesOf,
  putBinary,
} from '../../../../protocol/records/binary.ts'
import { type BinarySerde, binarySerdeOf } from '../binary-serde.ts'
import { isMissing } from '../callback-results.ts'
import { messageOf, StreamsError } from '../errors.ts'
import type { Serde } from '../serdes.ts'
import type { Entries } from './entries.ts'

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
   * Returns the serialized entries of a resumable store, so that its serdes can fetch the schemas
   * that the entries use.
   */
  serialized?(): Iterable<Serialized>
  /** Internal: set for window and session stores. */
  readonly expiry?: Expiry
}

/** Remembers across restarts which entries of a store have expired, even if its retention grows. */
export interface Expiry {
  /** Entries before this time have expired. */
  readonly expiredBefore: number
  /** Entries before this time may have been removed, in this run or an earlier one. */
  readonly removedBefore: number
  noteRemoved(time: number): void
  /** The highest time that an entry has had. */
  readonly newest: number
  /** Lets entries expire as if none were later than `time`. */
  limitTime(time: number): void
}

export interface Serialized {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
}

/** The interface through which a store accesses its task. */
export interface StoreContext {
  log(store: string, key: Uint8Array, value: Uint8Array | null, timestamp: number): void
  /**
   * Returns the timestamp of the current record, or a fallback such as the stream time if there is
   * no current record.
   */
  timestamp(): number
  /**
   * Returns the storage for a store's entries, which may already contain state. If omitted, the
   * store starts empty in memory.
   */
  entries?(store: string): Entries
  /** Internal: a faster alternative to `log` for the built-in stores. */
  changelog?(store: string): ChangelogWriter
}

/** Writes the changes of one store to its changelog. */
export interface ChangelogWriter {
  /**
   * True after the task was closed. The store must then ignore writes, because a timer in the
   * user's code can outlive the task, and by then the entries may belong to its successor.
   */
  readonly isClosed: boolean
  /**
   * Logs a change. The changelog gets all changes, in this order. The bytes of the key must stay
   * unchanged until the next call.
   */
  put(key: Binary, value: Binary | null, timestamp: number): void
}

export function changelogOf(context: StoreContext, store: string): ChangelogWriter {
  const put: ChangelogWriter['put'] = (key, value, timestamp) =>
    context.log(
      store,
      bytesOf(typeof key === 'string' ? key : binaryString(key)),
      value === null ? null : bytesOf(value),
      timestamp,
    )
  return context.changelog?.(store) ?? { isClosed: false, put }
}

/** Declares a store. Each task builds its own instance from the declaration. */
export interface StoreBuilder<S extends StateStore = StateStore> {
  readonly name: string
  /**
   * The retention of a window or session store in milliseconds, and otherwise null. A changelog
   * record is kept until the store deletes its key.
   */
  readonly retentionMs: number | null
  /** Internal: describes an operator's windows. Commits store this text, so it must not change. */
  readonly windows?: string
  /** Internal: the serde of a built-in store's values. */
  readonly valueSerde?: unknown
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
export function markResumable<S extends StateStore>(
  kind: StoreKind,
  builder: StoreBuilder<S>,
): StoreBuilder<S> {
  // oxlint-disable-next-line typescript/unbound-method -- it is compared, not called
  RESUMABLE.set(builder.build, kind)
  return builder
}

/**
 * Returns whether the builder was marked as resumable. A custom builder is not, even if it wraps a
 * resumable one.
 */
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
  readonly value: Binary
  readonly timestamp: number
}

export interface ValueAndTimestamp<V> {
  readonly value: V
  readonly timestamp: number
}

/** Converts the keys and values of one store to their stored form and back. */
export class StoreCodec<K, V> {
  readonly store: string
  readonly #key: BinarySerde<K>
  readonly #value: BinarySerde<V>

  constructor(store: string, { key, value }: StoreSerdes<K, V>) {
    this.store = store
    this.#key = binarySerdeOf(key)
    this.#value = binarySerdeOf(value)
  }

  /** Returns the ID of a key, which is the serialized key as a binary string. */
  idOf(key: K): string {
    const binary = this.#key.encode(key)
    return typeof binary === 'string' ? binary : binaryString(binary)
  }

  storedOf(value: V | null, timestamp: number): Stored | null {
    return isMissing(value) ? null : storedOf(this.#value.encode(value), timestamp)
  }

  /**
   * Deserializes a value. Throws StreamsError with the code UNREADABLE_RECORD, which names the
   * store, because the record that is being processed is not the cause.
   */
  value(binary: Binary): V {
    try {
      return this.#value.decode(binary)
    } catch (error) {
      throw unreadableEntry(this.store, 'value', error)
    }
  }

  /** Like `value`, for an entry that may be missing. */
  valueOrNull(stored: Stored | null): V | null {
    return stored === null ? null : (this.value(stored.value) ?? null)
  }

  /** Like `valueOrNull`, together with the timestamp. */
  timestamped(stored: Stored | null): ValueAndTimestamp<V> | null {
    return stored && { value: this.value(stored.value), timestamp: stored.timestamp }
  }

  /** Deserializes a key from its ID (see `idOf`). Throws the same error as `value`. */
  key(id: string): K {
    try {
      return this.#key.decode(id)
    } catch (error) {
      throw unreadableEntry(this.store, 'key', error)
    }
  }
}

function unreadableEntry(store: string, part: 'key' | 'value', cause: unknown): StreamsError {
  if (cause instanceof StreamsError) return cause
  const what = `the ${part} serde of store ${store} cannot read an entry: ${messageOf(cause)}`
  const hint = 'use a serde that reads the stored format, or rename the store to start it empty'
  return new StreamsError('UNREADABLE_RECORD', `${what}; ${hint}`, cause)
}

/** Longer values are kept as arrays, whose bytes do not count towards the limit of V8's heap. */
export const MAX_STRING_BYTES = 256
/**
 * V8 always copies a substring shorter than this, instead of storing it as a slice that keeps the
 * original string in memory.
 */
const MIN_SLICED_LENGTH = 13
const scratch = Buffer.alloc(MAX_STRING_BYTES)

/**
 * Creates a stored entry. The value is copied, because a long-lived view would keep the whole
 * receive buffer in memory.
 */
export function storedOf(value: Binary | null, timestamp: number): Stored | null {
  if (value === null) return null
  if (value.length > MAX_STRING_BYTES) return { value: new Uint8Array(bytesOf(value)), timestamp }
  return { value: typeof value === 'string' ? detachString(value) : binaryString(value), timestamp }
}

/**
 * Returns a binary string that is safe to keep. A string from the user's code may be a slice of a
 * much longer one, which it would keep in memory.
 */
export function detachString(text: string): string {
  if (text.length < MIN_SLICED_LENGTH) return text
  if (text.length > scratch.length) return binaryString(bytesOf(text))
  return binaryString(scratch, 0, putBinary(scratch, 0, text))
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
