// Remembers the records that waits have returned, so that a wait without a predicate or count can
// return the next one.
import { usageFailure } from '../../../base/start-failure.ts'
import type { Uuid } from '../../../base/uuid.ts'

const MAX_ENTRIES = 1_000_000

export interface RecordPlace {
  readonly partition: number
  readonly offset: number
}

/** Follows a returned record. With `withEarlier`, all records before it have been returned. */
export interface ReturnedPosition extends RecordPlace {
  readonly topic: string
  readonly withEarlier: boolean
}

interface ReturnedOffsets {
  /** All records before this offset have been returned. */
  before: number
  readonly others: Set<number>
}

interface ReturnedOfTopic {
  readonly id: Uuid | undefined
  readonly partitions: Map<number, ReturnedOffsets>
}

export class ReturnedRecords {
  readonly #topics = new Map<string, ReturnedOfTopic>()
  readonly #idOf: (topic: string) => Uuid | undefined
  #entries = 0

  /** `idOf` returns undefined while the topic's ID is unknown, as during an outage. */
  constructor(idOf: (topic: string) => Uuid | undefined) {
    this.#idOf = idOf
  }

  has(topic: string, { partition, offset }: RecordPlace): boolean {
    const offsets = this.#ofTopic(topic)?.partitions.get(partition)
    return offsets !== undefined && (offset < offsets.before || offsets.others.has(offset))
  }

  /** With `withEarlier`, it also adds the records that precede this one in its partition. */
  add(topic: string, place: RecordPlace, withEarlier = false): void {
    if (!withEarlier && this.has(topic, place)) return
    const ofTopic = this.#ofTopic(topic) ?? { id: this.#idOf(topic), partitions: new Map() }
    this.#topics.set(topic, ofTopic)
    const offsets = ofTopic.partitions.get(place.partition) ?? { before: 0, others: new Set() }
    ofTopic.partitions.set(place.partition, offsets)
    if (withEarlier) offsets.before = Math.max(offsets.before, place.offset + 1)
    else if (place.offset === offsets.before) offsets.before++
    else if (++this.#entries <= MAX_ENTRIES) offsets.others.add(place.offset)
    else throw usageFailure(`Waits have matched more than ${MAX_ENTRIES} records. Call reset().`)
  }

  *positions(): Generator<ReturnedPosition> {
    for (const topic of this.#topics.keys()) {
      for (const [partition, { before, others }] of this.#ofTopic(topic)?.partitions ?? []) {
        yield { topic, partition, offset: before, withEarlier: true }
        for (const other of others)
          yield { topic, partition, offset: other + 1, withEarlier: false }
      }
    }
  }

  /** Empties this object, and returns a new one with these positions. */
  replace(positions: Iterable<ReturnedPosition>): ReturnedRecords {
    const next = new ReturnedRecords(this.#idOf)
    for (const { topic, partition, offset, withEarlier } of positions)
      next.add(topic, { partition, offset: offset - 1 }, withEarlier)
    this.#topics.clear()
    this.#entries = 0
    return next
  }

  /** A topic that was deleted and created again has other records at the same offsets. */
  #ofTopic(topic: string): ReturnedOfTopic | undefined {
    const known = this.#topics.get(topic)
    if (known?.id === undefined) return known
    return (this.#idOf(topic) ?? known.id) === known.id ? known : undefined
  }
}
