// A store with one value for each key and session. Sessions are deleted when a later one ends more
// than the retention time after them.
import type { Window, Windowed } from '../record.ts'
import { splitTime, withTimes } from '../serdes.ts'
import {
  bytesOf,
  keyOf,
  lowerBound,
  ownBytes,
  type StateStore,
  type StoreBuilder,
  type StoreContext,
  type StoreSerdes,
} from './state-store.ts'

export interface ReadOnlySessionStore<K, V> {
  /** All sessions of a key, earliest first. */
  fetch(key: K): IterableIterator<[Windowed<K>, V]>
  all(): IterableIterator<[Windowed<K>, V]>
}

interface Session extends Window {
  readonly value: Uint8Array
}

/** A session store, from ProcessorContext.getStateStore(). */
export class SessionStore<K, V> implements StateStore, ReadOnlySessionStore<K, V> {
  readonly name: string
  readonly serdes: StoreSerdes<K, V>
  readonly #retentionMs: number
  readonly #context: StoreContext
  /** By key; those of one key by their end, then by their start. */
  #sessions = new Map<string, Session[]>()
  #newest = 0
  #sweptAt = 0

  constructor(name: string, serdes: StoreSerdes<K, V>, retentionMs: number, context: StoreContext) {
    this.name = name
    this.serdes = serdes
    this.#retentionMs = retentionMs
    this.#context = context
  }

  reader<KR, VR>(serdes: StoreSerdes<KR, VR>): ReadOnlySessionStore<KR, VR> {
    const reader = new SessionStore(this.name, serdes, this.#retentionMs, this.#context)
    reader.#sessions = this.#sessions
    return reader
  }

  fetch(key: K): IterableIterator<[Windowed<K>, V]> {
    return this.findSessions(key, 0, Infinity)
  }

  /** Sessions of a key that end at or after `earliestEnd` and start at or before `latestStart`. */
  *findSessions(
    key: K,
    earliestEnd: number,
    latestStart: number,
  ): IterableIterator<[Windowed<K>, V]> {
    const sessions = this.#sessions.get(keyOf(this.serdes.key.serialize(key))) ?? []
    for (const { start, end, value } of sessions.slice()) {
      if (end < earliestEnd || start > latestStart) continue
      yield [{ key, window: { start, end } }, this.serdes.value.deserialize(value)]
    }
  }

  *all(): IterableIterator<[Windowed<K>, V]> {
    for (const id of [...this.#sessions.keys()].sort()) {
      yield* this.fetch(this.serdes.key.deserialize(bytesOf(id)))
    }
  }

  /** Sets the value of a session; null deletes the session. */
  put({ key, window }: Windowed<K>, value: V | null): void {
    const keyBytes = this.serdes.key.serialize(key)
    const valueBytes = value === null ? null : this.serdes.value.serialize(value)
    const logged = withTimes(keyBytes, window.end, window.start)
    this.#context.log(this.name, logged, valueBytes, this.#context.timestamp())
    this.#set(keyOf(keyBytes), window, valueBytes)
  }

  restore(key: Uint8Array, value: Uint8Array | null): void {
    const [withEnd, start] = splitTime(key)
    const [id, end] = splitTime(withEnd)
    this.#set(keyOf(id), { start, end }, value)
  }

  #set(id: string, { start, end }: Window, value: Uint8Array | null): void {
    const sessions = this.#sessions.get(id) ?? []
    const isBefore = (each: Session) => each.end < end || (each.end === end && each.start < start)
    const at = lowerBound(sessions, isBefore)
    const isThere = sessions[at]?.end === end && sessions[at].start === start
    if (value === null) {
      if (isThere) sessions.splice(at, 1)
      if (sessions.length === 0) this.#sessions.delete(id)
      return
    }
    sessions.splice(at, isThere ? 1 : 0, { start, end, value: ownBytes(value) })
    this.#sessions.set(id, sessions)
    this.#newest = Math.max(this.#newest, end)
    if (this.#newest - this.#sweptAt > this.#retentionMs) this.#forgetOld()
  }

  /** Looks at every key, so it runs once for each retention time that passes. */
  #forgetOld(): void {
    this.#sweptAt = this.#newest
    const oldest = this.#newest - this.#retentionMs
    for (const [id, sessions] of this.#sessions) {
      sessions.splice(
        0,
        lowerBound(sessions, (each) => each.end < oldest),
      )
      if (sessions.length === 0) this.#sessions.delete(id)
    }
  }
}

/** Declares a session store for your own processors. */
export function sessionStoreBuilder<K, V>(
  name: string,
  serdes: StoreSerdes<K, V>,
  retentionMs: number,
): StoreBuilder<SessionStore<K, V>> {
  return {
    name,
    retentionMs,
    build: (context) => new SessionStore(name, serdes, retentionMs, context),
  }
}
