// A store with one value for each key and session. A session is deleted when another session ends
// more than the retention time after it.
import { binaryString, bytesOf } from '../../../../protocol/records/binary.ts'
import { int64String } from '../binary-serde.ts'
import type { Window, Windowed } from '../record.ts'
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
} from './state-store.ts'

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
  /** Internal: used by the DSL, like the methods that take an `id`. */
  readonly codec: StoreCodec<K, V>
  readonly #retentionMs: number
  readonly #context: StoreContext
  readonly #changelog: ChangelogWriter
  /** Each entry's time is the end of its session, and its tie-breaker is the start. */
  #sessions: RecentEntries

  constructor(name: string, serdes: StoreSerdes<K, V>, retentionMs: number, context: StoreContext) {
    this.name = name
    this.serdes = serdes
    this.#retentionMs = retentionMs
    this.codec = new StoreCodec(name, serdes)
    this.#context = context
    this.#changelog = changelogOf(context, name)
    this.#sessions = (context.entries?.(name) ?? new MemoryEntries()).timed(retentionMs)
  }

  /** Internal: its times are the ends of sessions. */
  get expiry(): Expiry {
    return this.#sessions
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
    const id = this.codec.idOf(key)
    for (const { time, tie, stored } of this.#sessions.ofKey(id, earliestEnd, Infinity)) {
      if (tie > latestStart) continue
      yield [{ key, window: { start: tie, end: time } }, this.codec.value(stored.value)]
    }
  }

  *all(): IterableIterator<[Windowed<K>, V]> {
    for (const { id, time, tie, stored } of this.#sessions.byKey()) {
      const window = { start: tie, end: time }
      yield [{ key: this.codec.key(id), window }, this.codec.value(stored.value)]
    }
  }

  /** Sets the value of a session; null deletes the session. */
  put({ key, window }: Windowed<K>, value: V | null): void {
    this.write(this.codec.idOf(key), window, this.codec.storedOf(value, window.end))
  }

  read(id: string, { start, end }: Window): Stored | null {
    return this.#sessions.get({ id, time: end, tie: start })
  }

  write(id: string, window: Window, stored: Stored | null): void {
    this.log(id, window, stored)
    this.apply(id, window, stored)
  }

  /** Writes a change only to the changelog, after the tombstones of expired sessions. */
  log(id: string, { start, end }: Window, stored: Stored | null): void {
    if (this.#changelog.isClosed) return
    const timestamp = this.#context.timestamp()
    this.#sessions.removeExpired((old) =>
      this.#changelog.put(changelogKey(old.id, old.time, old.tie), null, timestamp),
    )
    this.#changelog.put(changelogKey(id, end, start), stored?.value ?? null, timestamp)
    if (stored !== null) this.#sessions.noteLogged(end)
  }

  /** Writes a change only to the entries. */
  apply(id: string, { start, end }: Window, stored: Stored | null): void {
    if (!this.#changelog.isClosed) this.#sessions.set({ id, time: end, tie: start }, stored)
  }

  restore(key: Uint8Array, value: Uint8Array | null): void {
    const [withEnd, start] = splitTime(key)
    const [id, end] = splitTime(withEnd)
    this.#sessions.restore({ id: binaryString(id), time: end, tie: start }, storedOf(value, end))
  }

  *serialized(): IterableIterator<Serialized> {
    for (const { id, stored } of this.#sessions.byKey()) {
      yield { key: bytesOf(id), value: bytesOf(stored.value) }
    }
  }
}

function changelogKey(id: string, end: number, start: number): string {
  return id + int64String(end) + int64String(start)
}

/** Declares a session store for your own processors. */
export function sessionStoreBuilder<K, V>(
  name: string,
  serdes: StoreSerdes<K, V>,
  retentionMs: number,
): StoreBuilder<SessionStore<K, V>> {
  return markResumable('session', {
    name,
    retentionMs,
    valueSerde: serdes.value,
    build: (context) => new SessionStore(name, serdes, retentionMs, context),
  })
}
