// Keeps a running maximum of the largest timestamps of a log's sealed segments. Timestamps need not
// increase from segment to segment, but the running maximum never decreases, so a binary search can
// find the first segment that reaches a given time. Each segment is queried once. The cache is
// cleared on any change other than a new segment at the end.
import { binarySearch } from '../../base/arrays.ts'

/** The parts of a segment used here. The first `maxTimestamp` call may read its time index. */
interface TimedSegment {
  readonly writtenSize: number
  maxTimestamp(): number
}

interface Segments {
  readonly length: number
  at(index: number): TimedSegment | undefined
}

export class TimeMaxima {
  readonly #segments: Segments
  /** The index of the segment at which the running maximum starts. */
  #from = 0
  /** Entry i is the largest timestamp in the sealed segments from `#from` to `#from` + i. */
  #maxima: number[] = []

  constructor(segments: Segments) {
    this.#segments = segments
  }

  forget(): void {
    this.#maxima = []
  }

  /**
   * Returns the index of the first segment, starting at `from`, whose largest timestamp is at least
   * `target`, or -1. The active segment is queried each time, because it grows.
   */
  firstReaching(from: number, target: number): number {
    const last = this.#segments.length - 1
    if (from !== this.#from) this.forget()
    this.#from = from
    const found = this.#searchSealed(target, last)
    if (found >= 0) return found
    return this.#activeMaxTimestamp(from) >= target ? last : -1
  }

  /**
   * Returns the index of the first segment, starting at `from`, that holds the largest timestamp,
   * or -1.
   */
  latest(from: number): number {
    // Searching for Infinity fills the cache for all sealed segments.
    this.firstReaching(from, Infinity)
    const largest = this.#maxima.at(-1) ?? -Infinity
    if (this.#activeMaxTimestamp(from) > largest) return this.#segments.length - 1
    return this.#maxima.length === 0 ? -1 : this.#search(largest)
  }

  /**
   * Returns the active segment's largest timestamp, or -Infinity if nothing is written to it or its
   * index is below `from`.
   */
  #activeMaxTimestamp(from: number): number {
    const last = this.#segments.length - 1
    const segment = last < from ? undefined : this.#segments.at(last)
    if (segment === undefined || segment.writtenSize === 0) return -Infinity
    return segment.maxTimestamp()
  }

  #searchSealed(target: number, last: number): number {
    const maxima = this.#maxima
    let largest = maxima.at(-1) ?? -Infinity
    if (largest >= target) return this.#search(target)
    for (let i = this.#from + maxima.length; i < last; i++) {
      largest = Math.max(largest, this.#segments.at(i)!.maxTimestamp())
      maxima.push(largest)
      if (largest >= target) return i
    }
    return -1
  }

  /** Binary search in the cache. The last cached maximum must be at least `target`. */
  #search(target: number): number {
    return this.#from + binarySearch(this.#maxima.length - 1, (i) => this.#maxima[i]! < target)
  }
}
