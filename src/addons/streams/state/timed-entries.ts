// The on-disk layout of window and session stores. Entries are looked up by key and time. Each
// entry is stored twice: with its value in a key index, and without it in a time index.
// RecentEntries is in front of this class, and decides which entries have expired.
import { type Entries, numberEntry, TIME_KEY_LENGTH, timeAt, timeKey } from './entries.ts'
import type { Stored } from './state-store.ts'

export interface TimedKey {
  /** The serialized key, as a binary string. */
  readonly id: string
  readonly time: number
  /** A tie-breaker that distinguishes entries with the same key and time. */
  readonly tie: number
}

export interface TimedEntry extends TimedKey {
  readonly stored: Stored
}

const BY_KEY = 'k'
const BY_KEY_END = 'l'
const NEWEST = 'n'
const LAST_TIE = 's'
const BY_TIME = 't'
const MARK = numberEntry(0)
/**
 * The maximum number of expired entries that one write deletes, so that a large window is removed
 * in steps.
 */
const SWEEP_ENTRIES = 256
const SWEEPS_PER_RETENTION = 8

export class TimedEntries {
  readonly #entries: Entries
  readonly #retentionMs: number
  #newest: number
  /** The time index has no entries before this key. */
  #sweptUpTo = BY_TIME
  /** The time up to which the last sweep was to remove entries. */
  #sweptTime = -Infinity
  /** The next sweep is due when the oldest retained time passes this value. */
  #sweepAt = -Infinity

  constructor(entries: Entries, retentionMs: number) {
    this.#entries = entries
    this.#retentionMs = retentionMs
    this.#newest = entries.get(NEWEST)?.timestamp ?? -Infinity
  }

  /** The highest time that an entry has had, or -Infinity. */
  get newest(): number {
    return this.#newest
  }

  /** The tie-breaker of the latest entry, for a store that numbers its entries. */
  get lastTie(): number {
    return this.#entries.get(LAST_TIE)?.timestamp ?? 0
  }

  set lastTie(tie: number) {
    this.#entries.set(LAST_TIE, numberEntry(tie))
  }

  get(key: TimedKey): Stored | null {
    return this.#entries.get(keyIndexKey(key))
  }

  set(key: TimedKey, stored: Stored | null): void {
    if (stored !== null) this.#noteTime(key.time)
    const { size } = this.#entries
    this.#entries.set(keyIndexKey(key), stored)
    if (this.#entries.size !== size) this.#entries.set(timeIndexKey(key), stored && MARK)
  }

  /** A faster alternative to `set` for a key that is known to have no entry. */
  add(key: TimedKey, stored: Stored): void {
    this.#noteTime(key.time)
    this.#entries.add(keyIndexKey(key), stored)
    this.#entries.add(timeIndexKey(key), MARK)
  }

  #noteTime(time: number): void {
    this.advanceTo(time)
    if (time < this.#sweptTime) this.#sweptUpTo = BY_TIME
  }

  /** Raises the newest time. */
  advanceTo(time: number): void {
    if (time <= this.#newest) return
    this.#newest = time
    this.#entries.set(NEWEST, numberEntry(time))
  }

  /** Returns the entries of a key between two times, both inclusive, earliest first. */
  *ofKey(id: string, from: number, to: number): IterableIterator<TimedEntry> {
    const prefix = BY_KEY + escapeKey(id)
    const [low, high] = this.#timeKeyRange(from, to)
    for (const [key, stored] of this.#entries.range(prefix + low, prefix + high)) {
      const time = timeAt(key, prefix.length)
      yield { id, time, tie: timeAt(key, prefix.length + TIME_KEY_LENGTH), stored }
    }
  }

  /** Returns the entries, ordered by key and then by time. */
  *byKey(): IterableIterator<TimedEntry> {
    for (const [key, stored] of this.#entries.range(BY_KEY, BY_KEY_END)) {
      const at = key.length - 2 * TIME_KEY_LENGTH
      const time = timeAt(key, at)
      yield {
        id: unescapeKey(key.slice(1, at)),
        time,
        tie: timeAt(key, at + TIME_KEY_LENGTH),
        stored,
      }
    }
  }

  /** Returns the entries between two times, both inclusive, ordered by time and then by key. */
  *byTime(from: number, to: number): IterableIterator<TimedEntry> {
    const [low, high] = this.#timeKeyRange(from, to)
    for (const [text] of this.#entries.range(BY_TIME + low, BY_TIME + high)) {
      const key = parseTimeIndexKey(text)
      const stored = this.get(key)
      if (stored !== null) yield { ...key, stored }
    }
  }

  #timeKeyRange(from: number, to: number): [low: string, high: string] {
    return [timeKey(Math.ceil(from)), timeKey(Math.floor(to) + 1)]
  }

  /** Removes some entries before `oldest`, if a sweep is due, and calls `removed` for each. */
  removeBefore(oldest: number, removed: (key: TimedKey) => void): void {
    if (oldest <= this.#sweepAt) return
    this.#sweptTime = oldest
    let left = SWEEP_ENTRIES
    for (const [text] of this.#entries.range(
      this.#sweptUpTo,
      BY_TIME + timeKey(Math.ceil(oldest)),
    )) {
      const key = parseTimeIndexKey(text)
      this.#entries.set(keyIndexKey(key), null)
      this.#entries.set(text, null)
      removed(key)
      this.#sweptUpTo = text
      if (--left === 0) return
    }
    this.#sweepAt = oldest + this.#retentionMs / SWEEPS_PER_RETENTION
  }
}

function keyIndexKey({ id, time, tie }: TimedKey): string {
  return BY_KEY + escapeKey(id) + timeKey(time) + timeKey(tie)
}

function timeIndexKey({ id, time, tie }: TimedKey): string {
  return BY_TIME + timeKey(time) + escapeKey(id) + timeKey(tie)
}

function parseTimeIndexKey(key: string): TimedKey {
  const at = key.length - TIME_KEY_LENGTH
  const id = unescapeKey(key.slice(1 + TIME_KEY_LENGTH, at))
  return { id, time: timeAt(key, 1), tie: timeAt(key, at) }
}

/**
 * Escapes a key and appends a terminator, so that more fields can follow it without changing the
 * sort order.
 */
function escapeKey(id: string): string {
  return `${id.includes('\0') ? id.replaceAll('\0', '\0\x01') : id}\0\0`
}

function unescapeKey(text: string): string {
  return text.slice(0, -2).replaceAll('\0\x01', '\0')
}
