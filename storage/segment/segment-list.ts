// The segments of a log, ordered by base offset. There is always at least one, and the last is the
// active segment. Provides lookup by offset and iteration over all written batches.
import { binarySearch, replaceRange } from '../../base/arrays.ts'
import { assert } from '../../base/assert.ts'
import type { BatchView } from '../../protocol/records/batch.ts'
import type { Segment } from './segment.ts'
import { TimeMaxima } from './time-maxima.ts'

const WINDOW_BYTES = 256 * 1024

export class SegmentList {
  readonly #segments: Segment[]
  /** Size of the sealed segments; undefined until it is needed. */
  #sealedBytes: number | undefined
  /** All segments before this index are synced, including their directory entries. */
  #syncCandidatesFrom = 0
  /** Created by the first timestamp search. */
  #times: TimeMaxima | undefined

  constructor(segments: Segment[]) {
    assert(segments.length > 0, 'a log has a segment')
    this.#segments = segments
  }

  get length(): number {
    return this.#segments.length
  }

  active(): Segment {
    return this.#segments[this.#segments.length - 1]!
  }

  first(): Segment {
    return this.#segments[0]!
  }

  at(index: number): Segment | undefined {
    return this.#segments[index]
  }

  push(segment: Segment): void {
    const sealed = this.active()
    assert(segment.baseOffset > sealed.baseOffset, 'the base offsets of segments increase')
    if (this.#sealedBytes !== undefined) this.#sealedBytes += sealed.size
    this.#segments.push(segment)
  }

  /** Returns the running maxima that timestamp searches use. */
  times(): TimeMaxima {
    this.#times ??= new TimeMaxima(this)
    return this.#times
  }

  /** Index of the last segment with a base offset of at most `offset`, or 0. */
  floor(offset: number): number {
    const index = binarySearch(
      this.#segments.length,
      (i) => this.#segments[i]!.baseOffset <= offset,
    )
    return Math.max(0, index - 1)
  }

  /** Removes and returns the first `count` segments. */
  removeFirst(count: number): Segment[] {
    assert(count < this.#segments.length, 'the active segment is never removed from the front')
    this.#clearCaches()
    return this.#segments.splice(0, count)
  }

  /** Removes and returns the segments after `index`. */
  removeAfter(index: number): Segment[] {
    assert(index >= 0, 'a log has a segment')
    this.#clearCaches()
    return this.#segments.splice(index + 1)
  }

  /** Replaces all segments with one, and returns the old ones. */
  replaceAll(segment: Segment): Segment[] {
    this.#clearCaches()
    return this.#segments.splice(0, this.#segments.length, segment)
  }

  /** Replaces adjacent sealed segments. */
  replace(old: readonly Segment[], by: readonly Segment[]): void {
    const at = this.#segments.indexOf(old[0]!)
    const isThere = at >= 0 && old.every((one, i) => this.#segments[at + i] === one)
    assert(
      isThere && at + old.length < this.#segments.length,
      'only adjacent sealed segments are replaced',
    )
    assert(by[0]!.baseOffset === old[0]!.baseOffset, 'a replacement keeps the base offset')
    this.#clearCaches()
    replaceRange(this.#segments, at, old.length, by)
  }

  /** Returns the total size. The size of the sealed segments is cached. */
  sizeInBytes(): number {
    this.#sealedBytes ??= this.#segments.slice(0, -1).reduce((sum, { size }) => sum + size, 0)
    return this.#sealedBytes + this.active().size
  }

  /** Segments with unsynced bytes. */
  unsynced(): Segment[] {
    return this.#syncCandidates().filter((segment) => segment.hasUnsyncedBytes)
  }

  /** Returns the segments whose file's directory entry is not synced yet. */
  unnamed(): Segment[] {
    return this.#syncCandidates().filter((segment) => segment.hasFile && !segment.nameSynced)
  }

  /**
   * Returns the segments that may need a sync. Leading segments that are sealed and synced are
   * skipped, because they no longer change.
   */
  #syncCandidates(): Segment[] {
    const last = this.#segments.length - 1
    while (this.#syncCandidatesFrom < last) {
      const segment = this.#segments[this.#syncCandidatesFrom]!
      const isWritten = segment.writtenSize === segment.size && !segment.isPreallocated
      if (!isWritten || segment.hasUnsyncedBytes || !segment.nameSynced) break
      this.#syncCandidatesFrom++
    }
    return this.#segments.slice(this.#syncCandidatesFrom)
  }

  /** Clears the caches after segments were replaced or removed, or a sealed one became active. */
  #clearCaches(): void {
    this.#sealedBytes = undefined
    this.#syncCandidatesFrom = 0
    this.#times?.forget()
  }

  [Symbol.iterator](): IterableIterator<Segment> {
    return this.#segments[Symbol.iterator]()
  }

  /**
   * Visits whole written batches, starting with the one that contains `from`, until `maxBytes` is
   * reached or `visit` returns false. Returns the offset after the last visited batch (at least
   * `from`), and the position of any corruption that stopped the scan.
   */
  walk(
    from: number,
    maxBytes: number,
    visit: (batch: BatchView) => boolean | void,
  ): { next: number; stopped: boolean; damage?: { segment: Segment; position: number } } {
    const window = Buffer.allocUnsafe(Math.min(WINDOW_BYTES, Math.max(4096, this.sizeInBytes())))
    let next = from
    let bytes = 0
    let stopped = false
    for (let i = this.floor(from); i < this.#segments.length; i++) {
      const segment = this.#segments[i]!
      if (segment.writtenSize === 0) continue
      const reached = segment.scanWhole(segment.positionOf(next), window, (batch) => {
        stopped = bytes >= maxBytes || visit(batch) === false
        if (stopped) return false
        bytes += batch.sizeInBytes
        next = batch.nextOffset
        return true
      })
      if (stopped) break
      if (reached < segment.writtenSize) {
        return { next, stopped: true, damage: { segment, position: reached } }
      }
    }
    return { next, stopped }
  }
}
