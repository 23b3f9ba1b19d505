// The entries of windows and sessions: found by key and time, and deleted when a later one is more
// than the retention time ahead. Each is there twice: with its value in the order of the keys, and
// without in the order of the times.
import { type Entries, numberEntry, TIME_KEY_LENGTH, timeAt, timeKey } from './entries.ts'
import type { Stored } from './state-store.ts'

export interface TimedKey {
  /** The serialized key, as `keyOf` gives it. */
  readonly id: string
  readonly time: number
  /** Tells entries of one key and time apart. */
  readonly tie: number
}

const BY_KEY = 'k'
const BEHIND_BY_KEY = 'l'
const NEWEST = 'n'
const LAST_TIE = 's'
const BY_TIME = 't'
const MARK = numberEntry(0)
/** One change deletes so many old entries at most, so that a large window goes in steps. */
const SWEEP_ENTRIES = 256
const SWEEPS_PER_RETENTION = 8

export class TimedEntries {
  readonly #entries: Entries
  readonly #retentionMs: number
  #newest: number
  /** No entry is left before this key of the order of the times. */
  #swept = BY_TIME
  /** The next sweep is due when the oldest time that is kept has passed this one. */
  #sweepAt = -Infinity

  constructor(entries: Entries, retentionMs: number) {
    this.#entries = entries
    this.#retentionMs = retentionMs
    this.#newest = entries.get(NEWEST)?.timestamp ?? -Infinity
  }

  /** For a store that numbers its entries: the tie of the latest. */
  get lastTie(): number {
    return this.#entries.get(LAST_TIE)?.timestamp ?? 0
  }

  set lastTie(tie: number) {
    this.#entries.set(LAST_TIE, numberEntry(tie))
  }

  get(key: TimedKey): Stored | null {
    return key.time < this.#oldest() ? null : this.#entries.get(keyFirst(key))
  }

  set(key: TimedKey, stored: Stored | null): void {
    if (key.time < this.#oldest()) return
    if (stored !== null && key.time > this.#newest) {
      this.#newest = key.time
      this.#entries.set(NEWEST, numberEntry(key.time))
    }
    const { size } = this.#entries
    this.#entries.set(keyFirst(key), stored)
    if (this.#entries.size !== size) this.#entries.set(timeFirst(key), stored && MARK)
    if (this.#oldest() > this.#sweepAt) this.#sweep()
  }

  /** The entries of a key from one time to another, both included, earliest first. */
  *ofKey(id: string, from: number, to: number): IterableIterator<[TimedKey, Stored]> {
    const prefix = BY_KEY + closed(id)
    const [low, high] = this.#span(from, to)
    for (const [key, stored] of this.#entries.range(prefix + low, prefix + high)) {
      const time = timeAt(key, prefix.length)
      yield [{ id, time, tie: timeAt(key, prefix.length + TIME_KEY_LENGTH) }, stored]
    }
  }

  /** All entries in the order of their keys, then of their times. */
  *byKey(): IterableIterator<[TimedKey, Stored]> {
    for (const [key, stored] of this.#entries.range(BY_KEY, BEHIND_BY_KEY)) {
      const at = key.length - 2 * TIME_KEY_LENGTH
      const time = timeAt(key, at)
      if (time < this.#oldest()) continue
      yield [{ id: opened(key.slice(1, at)), time, tie: timeAt(key, at + TIME_KEY_LENGTH) }, stored]
    }
  }

  /** The entries from one time to another, both included, in the order of times, then of keys. */
  *byTime(from: number, to: number): IterableIterator<[TimedKey, Stored]> {
    const [low, high] = this.#span(from, to)
    for (const [text] of this.#entries.range(BY_TIME + low, BY_TIME + high)) {
      const key = ofTimeFirst(text)
      const stored = this.get(key)
      if (stored !== null) yield [key, stored]
    }
  }

  #oldest(): number {
    return this.#newest - this.#retentionMs
  }

  #span(from: number, to: number): [low: string, high: string] {
    return [timeKey(Math.ceil(Math.max(from, this.#oldest()))), timeKey(Math.floor(to) + 1)]
  }

  #sweep(): void {
    const oldest = this.#oldest()
    let left = SWEEP_ENTRIES
    for (const [text] of this.#entries.range(this.#swept, BY_TIME + timeKey(Math.ceil(oldest)))) {
      this.#entries.set(keyFirst(ofTimeFirst(text)), null)
      this.#entries.set(text, null)
      this.#swept = text
      if (--left === 0) return
    }
    this.#sweepAt = oldest + this.#retentionMs / SWEEPS_PER_RETENTION
  }
}

function keyFirst({ id, time, tie }: TimedKey): string {
  return BY_KEY + closed(id) + timeKey(time) + timeKey(tie)
}

function timeFirst({ id, time, tie }: TimedKey): string {
  return BY_TIME + timeKey(time) + closed(id) + timeKey(tie)
}

function ofTimeFirst(key: string): TimedKey {
  const at = key.length - TIME_KEY_LENGTH
  const id = opened(key.slice(1 + TIME_KEY_LENGTH, at))
  return { id, time: timeAt(key, 1), tie: timeAt(key, at) }
}

/** A key with an end mark, so that something can follow it. The order of keys stays. */
function closed(id: string): string {
  return `${id.replaceAll('\0', '\0\x01')}\0\0`
}

function opened(text: string): string {
  return text.slice(0, -2).replaceAll('\0\x01', '\0')
}
