// Merges the records of several partitions by timestamp, as Kafka Streams does: the next record is
// the oldest of the partitions' first records, so each partition keeps its own order.

interface Timed {
  readonly timestamp: number
}

interface Queue<Item> {
  readonly partition: number
  /** The index of the queue's leaf in the tree. */
  readonly leaf: number
  items: readonly Item[]
  /** The timestamps of `items`. Reading them from the records would miss the CPU cache. */
  times: Float64Array
  at: number
  isEnded: boolean
}

export class TimeMerge<Item extends Timed> {
  /** The partitions whose next records must be added before `take` can continue. */
  readonly awaited: Set<number>
  readonly #byPartition = new Map<number, Queue<Item>>()
  /** Sorted by partition, because the lower partition wins a tie. */
  readonly #queues: Queue<Item>[]
  // A tournament tree, which needs half the comparisons of a heap. Node 1 is the root, and each
  // node has the oldest timestamp below it, with the index of that queue.
  readonly #times: Float64Array
  readonly #winners: Int32Array

  constructor(partitions: Iterable<number>) {
    this.awaited = new Set(partitions)
    const leaves = 2 ** Math.ceil(Math.log2(Math.max(1, this.awaited.size)))
    this.#times = new Float64Array(2 * leaves).fill(Infinity)
    this.#winners = new Int32Array(2 * leaves)
    const sorted = [...this.awaited].sort((a, b) => a - b)
    const times = new Float64Array(0)
    this.#queues = sorted.map((partition, i) => {
      const queue = { partition, leaf: leaves + i, items: [], times, at: 0, isEnded: false }
      this.#byPartition.set(partition, queue)
      this.#winners[queue.leaf] = i
      return queue
    })
  }

  /** Adds the next records of an awaited partition. `isLast` says that it has no further ones. */
  add(partition: number, items: readonly Item[], isLast: boolean): void {
    const queue = this.#byPartition.get(partition)!
    queue.isEnded ||= isLast
    if (isLast || items.length > 0) this.awaited.delete(partition)
    if (items.length === 0) return
    if (queue.times.length < items.length) queue.times = new Float64Array(items.length)
    // Infinity marks a drained queue, but a timestamp beyond 2^53 is also decoded as Infinity.
    for (let i = 0; i < items.length; i++)
      queue.times[i] = Math.min(items[i]!.timestamp, Number.MAX_VALUE)
    queue.items = items
    queue.at = 0
    this.#replay(queue.leaf, queue.times[0]!)
  }

  /** Returns the records whose order is certain. If nothing is awaited then, the merge is over. */
  take(): Item[] {
    const taken: Item[] = []
    if (this.awaited.size > 0) return taken
    while (this.#times[1]! < Infinity) {
      const queue = this.#queues[this.#winners[1]!]!
      taken.push(queue.items[queue.at++]!)
      const isDrained = queue.at === queue.items.length
      this.#replay(queue.leaf, isDrained ? Infinity : queue.times[queue.at]!)
      if (!isDrained) continue
      queue.items = []
      if (queue.isEnded) continue
      this.awaited.add(queue.partition)
      break
    }
    return taken
  }

  #replay(leaf: number, time: number): void {
    const times = this.#times
    const winners = this.#winners
    times[leaf] = time
    for (let node = leaf >> 1; node > 0; node >>= 1) {
      // The comparison is used as a number, because the CPU cannot predict it.
      const child = 2 * node + Number(times[2 * node + 1]! < times[2 * node]!)
      times[node] = times[child]!
      winners[node] = winners[child]!
    }
  }
}
