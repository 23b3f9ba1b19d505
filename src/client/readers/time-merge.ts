// Merges the records of several partitions by timestamp, as Kafka Streams does: the next record is
// the oldest of the partitions' first records, so each partition keeps its own order.

interface Timed {
  readonly timestamp: number
}

interface Queue<Item> {
  readonly partition: number
  readonly items: readonly Item[]
  at: number
  /** The timestamp of `items[at]`. Reading it from the record would miss the CPU cache. */
  time: number
}

export class TimeMerge<Item extends Timed> {
  /** The partitions whose next records must be added before `take` can continue. */
  readonly awaited: Set<number>
  readonly #ended = new Set<number>()
  /** A binary min-heap of the queues that have records. */
  readonly #queues: Queue<Item>[] = []

  constructor(partitions: Iterable<number>) {
    this.awaited = new Set(partitions)
  }

  /** Adds the next records of an awaited partition. `isLast` says that it has no further ones. */
  add(partition: number, items: readonly Item[], isLast: boolean): void {
    if (isLast) this.#ended.add(partition)
    if (isLast || items.length > 0) this.awaited.delete(partition)
    if (items.length > 0) this.#insert({ partition, items, at: 0, time: items[0]!.timestamp })
  }

  /** Returns the records whose order is certain. If nothing is awaited then, the merge is over. */
  take(): Item[] {
    const taken: Item[] = []
    const queues = this.#queues
    while (this.awaited.size === 0 && queues.length > 0) {
      const queue = queues[0]!
      taken.push(queue.items[queue.at++]!)
      if (queue.at < queue.items.length) {
        queue.time = queue.items[queue.at]!.timestamp
        this.#replaceFirst(queue)
        continue
      }
      const last = queues.pop()!
      if (last !== queue) this.#replaceFirst(last)
      if (!this.#ended.has(queue.partition)) this.awaited.add(queue.partition)
    }
    return taken
  }

  #insert(queue: Queue<Item>): void {
    const queues = this.#queues
    let at = queues.length
    for (; at > 0 && precedes(queue, queues[(at - 1) >> 1]!); at = (at - 1) >> 1)
      queues[at] = queues[(at - 1) >> 1]!
    queues[at] = queue
  }

  #replaceFirst(queue: Queue<Item>): void {
    const queues = this.#queues
    let at = 0
    for (let child = 1; child < queues.length; child = 2 * at + 1) {
      if (child + 1 < queues.length && precedes(queues[child + 1]!, queues[child]!)) child++
      if (precedes(queue, queues[child]!)) break
      queues[at] = queues[child]!
      at = child
    }
    queues[at] = queue
  }
}

function precedes(one: Queue<Timed>, other: Queue<Timed>): boolean {
  return one.time === other.time ? one.partition < other.partition : one.time < other.time
}
