// The storage for window and session stores. Entries are looked up by key and time, and expire when
// a later entry is more than the retention time ahead. An in-memory store keeps all its entries
// here. An on-disk store keeps only the latest ones here, because most records use only those, and
// the older ones in TimedEntries. An entry that expires before the next save never reaches the
// disk.
//
// An expired entry is hidden at once, but stays until `removeExpired` hands it to the store, which
// writes its tombstone. A restore therefore keeps the expired entries that have no tombstone yet.
import { SortedList } from './sorted-list.ts'
import { detachString, type Expiry, type Stored } from './state-store.ts'
import type { TimedEntries, TimedEntry, TimedKey } from './timed-entries.ts'

interface RecentEntry extends TimedEntry {
  stored: Stored
  /** The entries with the same ID. Null if this is the only one and `#byId` has no list for it. */
  siblings: EntryList | null
  /** Numbers the entries in the order in which they were added. */
  readonly serial: number
  /**
   * 'new' and 'changed' entries have to be written to disk. 'changed' ones have an older value
   * there.
   */
  state: 'new' | 'changed' | 'saved'
}

type EntryList = SortedList<TimedKey, RecentEntry>

/** The estimated memory overhead of an entry, in addition to its key and value. */
const ENTRY_BYTES = 150
/** After a save, an on-disk store keeps at most this many bytes in memory. */
const RECENT_BYTES = 4 * 1024 * 1024
/**
 * The maximum number of expired entries that one write removes, so that a large window is removed
 * in steps.
 */
const SWEEP_ENTRIES = 256
/**
 * Changelogs of releases up to 0.10.0 have no tombstones for expired entries. After this many
 * records without one, a restore into memory discards expired entries, which then get none.
 */
const MAX_RECORDS_WITHOUT_TOMBSTONE = 250_000

export class RecentEntries implements Expiry {
  /**
   * The sequence number of the latest entry in a window store with `retainDuplicates`. Sequence
   * numbers distinguish entries with the same key and time.
   */
  lastTie: number
  readonly #retentionMs: number
  readonly #olderEntries: TimedEntries | null
  /** Most keys have a single entry at a time, which needs no list. */
  #byId = new Map<string, RecentEntry | EntryList>()
  #byTime = newList()
  /** Entries from this time on are in memory. Earlier ones are only in `#olderEntries`. */
  #inMemorySince: number
  #newest: number
  /** The highest time of an entry that the changelog has. An operator may log a change later. */
  #newestLogged: number
  /** Undefined in a standby, which does not know the stream time. */
  #timeLimit: number | undefined
  #removedBefore = -Infinity
  #restoredWithoutTombstone = 0
  #serial = 0
  #bytes = 0
  #unsavedBytes = 0

  constructor(retentionMs: number, older: TimedEntries | null) {
    this.#retentionMs = retentionMs
    this.#olderEntries = older
    this.#newest = older?.newest ?? -Infinity
    this.#newestLogged = this.#newest
    this.#inMemorySince = this.#newest + 1
    this.lastTie = older?.lastTie ?? 0
  }

  /** The estimated size of the entries that `writeBack` would write. */
  get unsavedBytes(): number {
    return this.#unsavedBytes
  }

  /** Entries before this time have expired. */
  get expiredBefore(): number {
    return Math.min(this.#newest, this.#timeLimit ?? Infinity) - this.#retentionMs
  }

  get newest(): number {
    return this.#newest
  }

  limitTime(time: number): void {
    this.#timeLimit = time
  }

  get removedBefore(): number {
    return Math.max(this.#removedBefore, this.expiredBefore)
  }

  noteRemoved(time: number): void {
    this.#removedBefore = Math.max(this.#removedBefore, time)
  }

  get(key: TimedKey): Stored | null {
    if (key.time < this.expiredBefore) return null
    return key.time < this.#inMemorySince
      ? this.#olderEntries!.get(key)
      : (this.#find(key)?.stored ?? null)
  }

  /** Sets an entry, or deletes it if `stored` is null. Times and tie-breakers are integers. */
  set(key: TimedKey, stored: Stored | null): void {
    if (stored !== null && key.time > this.#newest) this.#newest = key.time
    if (key.time < this.#inMemorySince) return this.#olderEntries!.set(key, stored)
    const sameId = this.#byId.get(key.id)
    const known = sameId && findExact(sameId, key)
    if (known === undefined) {
      if (stored !== null) this.#add(key, stored, sameId)
    } else if (stored === null) {
      this.#remove(known)
      if (known.state !== 'new') this.#olderEntries!.set(key, null)
    } else {
      this.#count(known, -1)
      known.stored = stored
      if (known.state === 'saved') known.state = 'changed'
      this.#count(known, 1)
    }
  }

  /** Like `set`, for a record of the changelog. */
  restore(key: TimedKey, stored: Stored | null): void {
    this.set(key, stored)
    if (stored !== null) this.noteLogged(key.time)
    if (stored === null && key.time < this.expiredBefore) this.#restoredWithoutTombstone = 0
    const isOverdue = ++this.#restoredWithoutTombstone > MAX_RECORDS_WITHOUT_TOMBSTONE
    if (isOverdue && this.#olderEntries === null && this.#timeLimit !== undefined)
      this.removeExpired(() => undefined)
  }

  noteLogged(time: number): void {
    if (time > this.#newestLogged) this.#newestLogged = time
  }

  /** Removes some entries that logged ones have expired, and calls `removed` with each key. */
  removeExpired(removed: (key: TimedKey) => void): void {
    const expiredBefore = Math.min(this.expiredBefore, this.#newestLogged - this.#retentionMs)
    for (let left = SWEEP_ENTRIES; left > 0; left--) {
      const first = this.#byTime.first()
      if (first === undefined || first.time >= expiredBefore)
        return this.#olderEntries?.removeBefore(expiredBefore, removed)
      this.#remove(first)
      if (first.state !== 'new') this.#olderEntries!.set(first, null)
      removed(first)
    }
  }

  /** Returns the entries of a key between two times, both inclusive, earliest first. */
  listOfKey(id: string, from: number, to: number): TimedEntry[] {
    const time = Math.max(from, this.expiredBefore)
    const found =
      time < this.#inMemorySince
        ? [...this.#olderEntries!.ofKey(id, time, Math.min(to, this.#inMemorySince - 1))]
        : []
    const sameId = this.#byId.get(id)
    if (sameId instanceof SortedList)
      sameId.collect({ id, time, tie: -Infinity }, { id, time: to, tie: Infinity }, found)
    else if (sameId !== undefined && sameId.time >= time && sameId.time <= to) found.push(sameId)
    return found
  }

  /** Like `listOfKey`, but lazily. Entries that are deleted in the meantime are skipped. */
  ofKey(id: string, from: number, to: number): IterableIterator<TimedEntry> {
    return this.#iterate({ id, time: from, tie: -Infinity }, to, {
      older: (low, high) => this.#olderEntries!.ofKey(id, low, high),
      recent: () => {
        const sameId = this.#byId.get(id)
        return sameId && this.#asList(sameId)
      },
    })
  }

  /** Returns the entries between two times, both inclusive, ordered by time and then by key. */
  byTime(from: number, to: number): IterableIterator<TimedEntry> {
    return this.#iterate({ id: '', time: from, tie: -Infinity }, to, {
      older: (low, high) => this.#olderEntries!.byTime(low, high),
      recent: () => this.#byTime,
    })
  }

  /** Returns all entries, ordered by key and then by time. */
  *byKey(): IterableIterator<TimedEntry> {
    if (this.#olderEntries === null) {
      for (const id of [...this.#byId.keys()].sort()) yield* this.ofKey(id, -Infinity, Infinity)
      return
    }
    this.writeBack()
    for (const entry of this.#olderEntries.byKey()) {
      const stored =
        entry.time < this.#inMemorySince && entry.time >= this.expiredBefore
          ? entry.stored
          : this.get(entry)
      if (stored !== null) yield { ...entry, stored }
    }
  }

  /**
   * Writes the changes to the entries of an on-disk store, then removes the oldest entries from
   * memory until the rest fit into RECENT_BYTES.
   */
  writeBack(): void {
    const older = this.#olderEntries!
    older.advanceTo(this.#newest)
    if (older.lastTie !== this.lastTie) older.lastTie = this.lastTie
    const all: RecentEntry[] = []
    if (this.#unsavedBytes > 0) this.#byTime.collect(FIRST_KEY, LAST_KEY, all)
    for (const entry of all) {
      if (entry.state === 'new') older.add(entry, entry.stored)
      else if (entry.state === 'changed') older.set(entry, entry.stored)
      entry.state = 'saved'
    }
    this.#unsavedBytes = 0
    while (this.#bytes > RECENT_BYTES) {
      this.#inMemorySince = this.#byTime.first()!.time + 1
      this.#evictBefore(this.#inMemorySince)
    }
  }

  /** Discards the entries in memory, so that all further calls go to the closed on-disk store. */
  close(): void {
    this.#inMemorySince = Infinity
    this.#byId = new Map()
    this.#byTime = newList()
    this.#bytes = this.#unsavedBytes = 0
  }

  /**
   * Iterates from `start` up to the time `to`. It keeps only its position, because the caller may
   * change the entries between two steps, and a save may move them to disk. Entries that are added
   * in memory in the meantime are skipped, so that the iteration ends.
   */
  *#iterate(start: TimedKey, to: number, from: Sources): IterableIterator<TimedEntry> {
    const serial = this.#serial
    let next = { ...start, time: Math.max(start.time, this.expiredBefore) }
    while (next.time <= to) {
      const since = this.#inMemorySince
      if (next.time < since) {
        for (const entry of from.older(next.time, Math.min(to, since - 1))) {
          if (compareKeys(entry, next) >= 0) yield entry
        }
        if (since === Infinity) return
        next = { ...start, time: since }
        continue
      }
      const entry = from.recent()?.ceiling(next)
      if (entry === undefined || entry.time > to) return
      next = { id: entry.id, time: entry.time, tie: entry.tie + 1 }
      if (entry.serial < serial) yield entry
    }
  }

  #find(key: TimedKey): RecentEntry | undefined {
    const sameId = this.#byId.get(key.id)
    return sameId && findExact(sameId, key)
  }

  /** Gives a single entry a list, which stays until its key has no entries. */
  #asList(sameId: RecentEntry | EntryList): EntryList {
    if (sameId instanceof SortedList) return sameId
    const list = newList()
    list.add(sameId)
    this.#byId.set(sameId.id, list)
    return (sameId.siblings = list)
  }

  #add({ id: given, time, tie }: TimedKey, stored: Stored, sameId?: RecentEntry | EntryList): void {
    const siblings = sameId === undefined ? null : this.#asList(sameId)
    // The entries of a key share one string.
    const id = siblings?.first()!.id ?? detachString(given)
    const entry: RecentEntry = {
      id,
      time,
      tie,
      stored,
      siblings,
      serial: this.#serial++,
      state: 'new',
    }
    if (siblings === null) this.#byId.set(id, entry)
    else siblings.add(entry)
    this.#byTime.add(entry)
    this.#count(entry, 1)
  }

  #remove(entry: RecentEntry): void {
    this.#byTime.delete(entry)
    entry.siblings?.delete(entry)
    if (entry.siblings?.first() === undefined) this.#byId.delete(entry.id)
    this.#count(entry, -1)
  }

  /** Removes the entries before `time` from memory. */
  #evictBefore(time: number): void {
    for (;;) {
      const first = this.#byTime.first()
      if (first === undefined || first.time >= time) return
      this.#remove(first)
    }
  }

  #count({ id, stored, state }: RecentEntry, sign: 1 | -1): void {
    const bytes = sign * (id.length + stored.value.length + ENTRY_BYTES)
    this.#bytes += bytes
    if (state !== 'saved') this.#unsavedBytes += bytes
  }
}

/**
 * The sources of an iteration: `older` reads a time range from the on-disk store, and `recent`
 * returns the entries in memory.
 */
interface Sources {
  older(from: number, to: number): Iterable<TimedEntry>
  recent(): EntryList | undefined
}

const FIRST_KEY: TimedKey = { id: '', time: -Infinity, tie: 0 }
const LAST_KEY: TimedKey = { id: '', time: Infinity, tie: 0 }

function newList(): EntryList {
  return new SortedList(compareKeys)
}

function findExact(sameId: RecentEntry | EntryList, key: TimedKey): RecentEntry | undefined {
  const found = sameId instanceof SortedList ? sameId.ceiling(key) : sameId
  return found?.time === key.time && found.tie === key.tie ? found : undefined
}

/** Orders keys by time, then by ID, then by tie-breaker. */
function compareKeys(one: TimedKey, other: TimedKey): number {
  if (one.time !== other.time) return one.time < other.time ? -1 : 1
  if (one.id !== other.id) return one.id < other.id ? -1 : 1
  if (one.tie !== other.tie) return one.tie < other.tie ? -1 : 1
  return 0
}
