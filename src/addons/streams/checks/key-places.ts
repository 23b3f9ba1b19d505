// Remembers in which tasks the keys of one meeting were seen, and finds two records that must meet
// but are in different tasks.
//
// A key outside its murmur2 partition is a stray. A stray proves nothing, because any partitioner
// is right if all producers use it. But of two split records at least one is a stray, so strays
// have their own share of the memory, and other keys cost only a hash once their share is full.
import { partitionOfKey } from '../../../client/index.ts'
import type { Meeting } from '../meetings.ts'
import { detachString } from '../state/state-store.ts'

/** The number of places of strays, and of other keys, beyond which no further key is admitted. */
export const MAX_PLACES = 10_000
const MAX_KEY_BYTES = 1024
/** A place remembers this many of its latest windows or timestamps. */
const MAX_TIMES = 16
/** The most splits that wait for their confirmation. */
const MAX_SPLITS = 100

export interface Location {
  readonly partition: number
  /** The index of the meeting's side. */
  readonly side: number
  /** True if a changelog has shown the key, and false if a task of this instance has. */
  readonly isStored: boolean
}

export interface Place extends Location {
  readonly isStray: boolean
  /** A ring, in which `last` is the index of the latest entry. */
  readonly times: number[]
  last: number
  /** The wall-clock time at which a lookup has last missed the key here. */
  missedAt: number
}

/** Two places of a key whose records must meet, ordered by their sides. */
export interface Split {
  readonly id: string
  readonly places: readonly [Place, Place]
}

export class KeyPlaces {
  /** True once a stray or a missed lookup was seen. Until then, this instance can prove nothing. */
  hasSuspects = false
  /** Set if a task has reported a suspect whose partner may have been forgotten. */
  needsHistory = false
  /**
   * True if the changelogs have a split key, so that its next record counts even if its task knows
   * it. Stored keys alone stop nothing, because releases up to 0.11.0 allowed copies of a key, of
   * which compaction and retention can leave any subset.
   */
  hasStoredSplits = false
  /** Called when a row of a looked-up table is written, and another task has the same key. */
  onCopy: (id: string) => void = () => {}
  readonly #meeting: Meeting
  readonly #now: () => number
  readonly #places = new Map<string, Place[]>()
  readonly #splits = new Map<string, Split>()
  #partitionCount = 1
  #strays = 0
  #others = 0
  #lacksKeys = false
  #lacksTimes = false

  constructor(meeting: Meeting, now: () => number) {
    this.#meeting = meeting
    this.#now = now
  }

  /** Forgets everything. */
  reset(partitionCount: number): void {
    this.#partitionCount = partitionCount
    this.#places.clear()
    this.#splits.clear()
    this.#strays = this.#others = 0
    this.#lacksKeys = this.#lacksTimes = false
    this.hasSuspects = this.needsHistory = this.hasStoredSplits = false
  }

  /** Empties each share that is full, so that the memory follows keys that come and go. */
  renew(): void {
    const hasFullStrays = this.#strays >= MAX_PLACES
    const hasFullOthers = this.#others >= MAX_PLACES
    if (!hasFullStrays && !hasFullOthers) return
    this.#lacksKeys = true
    for (const id of this.#places.keys())
      this.#forget(id, ({ isStray }) => (isStray ? hasFullStrays : hasFullOthers))
  }

  add(id: string, time: number, at: Location): void {
    const isMiss = this.#meeting.rule === 'lookup' && at.side === 0
    const isIdle = this.#others >= MAX_PLACES && !this.hasSuspects && !isMiss
    if ((isIdle && !this.#isStray(id, at)) || id.length > MAX_KEY_BYTES) {
      this.#lacksKeys = true
      return
    }
    const places = this.#places.get(id)
    const place = placeAt(places, at) ?? this.#admit(id, at, places)
    if (place === undefined) return
    if (place.times[place.last] !== time) {
      this.#lacksTimes ||= place.times.length === MAX_TIMES
      place.last = (place.last + 1) % MAX_TIMES
      place.times[place.last] = time
    }
    if (isMiss) place.missedAt = this.#now()
    if (isMiss || place.isStray) {
      this.hasSuspects = true
      this.needsHistory ||= !at.isStored && (this.#lacksKeys || this.#lacksTimes)
    }
    if (!this.hasSuspects || places === undefined) return
    if (at.side === 1 && places.some((one) => one.side === 1 && one.partition !== at.partition))
      this.onCopy(id)
    for (const other of places) {
      if (!this.#isSplit(place, time, other)) continue
      if (place.isStored && other.isStored) this.hasStoredSplits = true
      else this.#note(id, place, other)
    }
  }

  remove(id: string, { partition, side }: Location): void {
    this.#forget(id, (place) => place.partition === partition && place.side === side)
  }

  /** Returns the places in which a looked-up table has a row with this key. */
  rowsOf(id: string): Place[] {
    return this.#places.get(id)?.filter(({ side }) => side === 1) ?? []
  }

  get hasSplits(): boolean {
    return this.#splits.size > 0
  }

  /** Removes the splits that were found, and returns those that later records have not undone. */
  takeSplits(): Split[] {
    const splits = [...this.#splits.values()].filter(({ id, places }) => {
      const known = this.#places.get(id) ?? []
      const isCopy = ({ side, partition }: Place) => side === 1 && partition === places[0].partition
      if (this.#meeting.rule === 'lookup' && known.some(isCopy)) return false
      return places.every((place) => known.includes(place))
    })
    this.#splits.clear()
    return splits
  }

  #isStray(id: string, { partition }: Location): boolean {
    return partitionOfKey(id, this.#partitionCount) !== partition
  }

  #admit(id: string, at: Location, places: Place[] | undefined): Place | undefined {
    const isStray = this.#isStray(id, at)
    // A known key gets further places, because they may be the proof.
    const limit = places === undefined ? MAX_PLACES : 2 * MAX_PLACES
    if ((isStray ? this.#strays : this.#others) >= limit) {
      this.#lacksKeys = true
      return undefined
    }
    if (isStray) this.#strays++
    else this.#others++
    const { partition, side, isStored } = at
    const place = { partition, side, isStored, isStray, times: [], last: -1, missedAt: 0 }
    if (places === undefined) this.#places.set(detachString(id), [place])
    else places.push(place)
    return place
  }

  #forget(id: string, isGone: (place: Place) => boolean): void {
    const places = this.#places.get(id)
    if (places === undefined) return
    const kept = places.filter((place) => !isGone(place))
    for (const { isStray } of places.filter(isGone)) {
      if (isStray) this.#strays--
      else this.#others--
    }
    if (kept.length === 0) this.#places.delete(id)
    else this.#places.set(id, kept)
  }

  /** Returns true if the record of `place` at `time` must meet one that another task has. */
  #isSplit(place: Place, time: number, other: Place): boolean {
    if (other.partition === place.partition) return false
    const { rule, beforeMs, afterMs } = this.#meeting
    if ((rule === 'pair' || rule === 'lookup') && other.side === place.side) return false
    const [back, ahead] = place.side === 0 ? [beforeMs, afterMs] : [afterMs, beforeMs]
    return other.times.some((ms) => ms >= time - back && ms <= time + ahead)
  }

  #note(id: string, one: Place, other: Place): void {
    if (this.#splits.size >= MAX_SPLITS) return
    this.#splits.set(id, { id, places: one.side < other.side ? [one, other] : [other, one] })
  }
}

function placeAt(places: readonly Place[] | undefined, at: Location): Place | undefined {
  if (places === undefined) return undefined
  for (const place of places) {
    if (place.partition === at.partition && place.side === at.side)
      if (place.isStored === at.isStored) return place
  }
  return undefined
}
