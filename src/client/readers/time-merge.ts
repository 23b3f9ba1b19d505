// Merges the records of several partitions by timestamp, as Kafka Streams does: the next record is
// the oldest of the partitions' first records, so each partition keeps its own order.
import { binarySearch } from '../../../base/arrays.ts'

interface Timed {
  readonly timestamp: number
}

interface Queue<Item> {
  readonly partition: number
  readonly items: readonly Item[]
  at: number
}

export class TimeMerge<Item extends Timed> {
  /** The partitions whose next records must be added before `take` can continue. */
  readonly awaited: Set<number>
  readonly #ended = new Set<number>()
  /** The queues that have records. The last one has the next record. */
  readonly #queues: Queue<Item>[] = []

  constructor(partitions: Iterable<number>) {
    this.awaited = new Set(partitions)
  }

  /** Adds the next records of an awaited partition. `isLast` says that it has no further ones. */
  add(partition: number, items: readonly Item[], isLast: boolean): void {
    if (isLast) this.#ended.add(partition)
    if (isLast || items.length > 0) this.awaited.delete(partition)
    if (items.length > 0) this.#insert({ partition, items, at: 0 })
  }

  /** Returns the records whose order is certain. If nothing is awaited then, the merge is over. */
  take(): Item[] {
    const taken: Item[] = []
    while (this.awaited.size === 0 && this.#queues.length > 0) {
      const queue = this.#queues.pop()!
      const rival = this.#queues.at(-1)
      do taken.push(queue.items[queue.at++]!)
      while (queue.at < queue.items.length && precedes(queue, rival))
      if (queue.at < queue.items.length) this.#insert(queue)
      else if (!this.#ended.has(queue.partition)) this.awaited.add(queue.partition)
    }
    return taken
  }

  #insert(queue: Queue<Item>): void {
    const queues = this.#queues
    queues.splice(
      binarySearch(queues.length, (i) => precedes(queue, queues[i])),
      0,
      queue,
    )
  }
}

function precedes(one: Queue<Timed>, other: Queue<Timed> | undefined): boolean {
  if (other === undefined) return true
  const earlierBy = other.items[other.at]!.timestamp - one.items[one.at]!.timestamp
  return earlierBy === 0 ? one.partition < other.partition : earlierBy > 0
}
