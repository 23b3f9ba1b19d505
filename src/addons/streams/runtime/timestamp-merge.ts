// Finds the source with the lowest next timestamp, using a binary heap.

interface Entry<T> {
  readonly source: T
  timestamp: number
}

export class TimestampMerge<T> {
  readonly #heap: Entry<T>[]
  readonly #timestampOf: (source: T) => number

  /** `sources` must not be empty. */
  constructor(sources: readonly T[], timestampOf: (source: T) => number) {
    this.#timestampOf = timestampOf
    // A sorted array is a heap.
    this.#heap = sources
      .map((source) => ({ source, timestamp: timestampOf(source) }))
      .sort((one, other) => one.timestamp - other.timestamp)
  }

  get first(): Readonly<Entry<T>> {
    return this.#heap[0]!
  }

  /** Reads the next timestamp of the first source, after the caller has taken a record from it. */
  advance(): void {
    const heap = this.#heap
    const moved = heap[0]!
    moved.timestamp = this.#timestampOf(moved.source)
    let at = 0
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1]!.timestamp < heap[child]!.timestamp) child++
      if (heap[child]!.timestamp >= moved.timestamp) break
      heap[at] = heap[child]!
      at = child
    }
    heap[at] = moved
  }
}
