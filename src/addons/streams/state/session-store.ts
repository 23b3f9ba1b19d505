// A store with one value for each key and session. A session is deleted when another session ends
// more than the retention time after it.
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
  storedOf,
  type StoreSerdes,
} from './state-store.ts'
import { TimedEntries } from './timed-entries.ts'

/** Read access to a session store, from KafkaStreams.getSessionStore(). */
export interface ReadOnlySessionStore<K, V> {
  /** Returns all sessions of a key, earliest first. */
  fetch(key: K): IterableIterator<[Windowed<K>, V]>
  /**
   * Returns the sessions of a key that end at or after `earliestEnd` and start at or before
   * `latestStart`.
   */
  findSessions(key: K, earliestEnd: number, latestStart: number): IterableIterator<[Windowed<K>, V]>
  all(): IterableIterator<[Windowed<K>, V]>
}

/** A session store, from ProcessorContext.getStateStore(). */
export class SessionStore<K, V> implements StateStore, ReadOnlySessionStore<K, V> {
  readonly name: string
  readonly serdes: StoreSerdes<K, V>
  readonly #retentionMs: number
  readonly #context: StoreContext
  /** Each entry's time is the end of its session, and its tie-breaker is the start. */
  #sessions: TimedEntries

  constructor(name: string, serdes: StoreSerdes<K, V>, retentionMs: number, context: StoreContext) {
    this.name = name
    this.serdes = serdes
    this.#retentionMs = retentionMs
    this.#context = context
    this.#sessions = new TimedEntries(context.entries?.(name) ?? new MemoryEntries(), retentionMs)
  }

  reader<KR, VR>(serdes: StoreSerdes<KR, VR>): ReadOnlySessionStore<KR, VR> {
    const reader = new SessionStore(this.name, serdes, this.#retentionMs, this.#context)
    reader.#sessions = this.#sessions
    return reader
  }

  fetch(key: K): IterableIterator<[Windowed<K>, V]> {
    return this.findSessions(key, 0, Infinity)
  }

  *findSessions(
    key: K,
    earliestEnd: number,
    latestStart: number,
  ): IterableIterator<[Windowed<K>, V]> {
    const id = keyOf(this.serdes.key.serialize(key))
    for (const [{ time, tie }, { value }] of this.#sessions.ofKey(id, earliestEnd, Infinity)) {
      if (tie > latestStart) continue
      yield [{ key, window: { start: tie, end: time } }, readStored(this, value)]
    }
  }

  *all(): IterableIterator<[Windowed<K>, V]> {
    for (const [{ id, time, tie }, stored] of this.#sessions.byKey()) {
      const window = { start: tie, end: time }
      yield [{ key: readStoredKey(this, id), window }, readStored(this, stored.value)]
    }
  }

  /** Sets the value of a session; null deletes the session. */
  put(session: Windowed<K>, value: V | null): void {
    this.putSerialized(session, value === null ? null : this.serdes.value.serialize(value))
  }

  /** Like `put`, with a value that is already serialized. */
  putSerialized({ key, window }: Windowed<K>, valueBytes: Uint8Array | null): void {
    const keyBytes = this.serdes.key.serialize(key)
    const logged = withTimes(keyBytes, window.end, window.start)
    this.#context.log(this.name, logged, valueBytes, this.#context.timestamp())
    this.restore(logged, valueBytes)
  }

  restore(key: Uint8Array, value: Uint8Array | null): void {
    const [withEnd, start] = splitTime(key)
    const [id, end] = splitTime(withEnd)
    this.#sessions.set({ id: keyOf(id), time: end, tie: start }, storedOf(value, end))
  }

  *serialized(): IterableIterator<Serialized> {
    for (const [{ id }, { value }] of this.#sessions.byKey()) yield { key: bytesOf(id), value }
  }
}

/** Declares a session store for your own processors. */
export function sessionStoreBuilder<K, V>(
  name: string,
  serdes: StoreSerdes<K, V>,
  retentionMs: number,
): StoreBuilder<SessionStore<K, V>> {
  return resumable('session', {
    name,
    retentionMs,
    build: (context) => new SessionStore(name, serdes, retentionMs, context),
  })
}
