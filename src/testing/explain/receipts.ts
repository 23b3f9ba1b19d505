// Matches each record of a topic with the responses that have delivered it to one consumer.
import { minOf } from '../../../base/arrays.ts'
import { formatTopicPartition } from '../../client/topic-partition.ts'
import { commitKey, type Delivery, type Write } from '../clients/journal.ts'
import type { Consumer } from './consumers.ts'
import type { Survey } from './survey.ts'
import { SET_UP } from './wording.ts'
import { obstacleOf } from './write-stops.ts'

/** One record, and its deliveries to the consumer. */
export interface Receipt {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly write: Write
  /** How often the consumer has tried the record. 0 if it has not received it. */
  readonly times: number
  readonly isCommitted: boolean
  /** The last delivery, unless `times` is 0. */
  readonly last: Delivery | undefined
}

interface Subscriber {
  readonly consumer: Consumer
  readonly topic: string
  readonly isReadCommitted: boolean
  readonly deliveries: readonly Delivery[]
}

/** Returns a receipt for each record that the consumer may read, in the order of the writes. */
export function receiptsOf(survey: Survey, subscriber: Subscriber): Receipt[] {
  const { consumer, topic, isReadCommitted } = subscriber
  const deliveries = Map.groupBy(subscriber.deliveries, ({ reader }) => reader.partition.index)
  const setUp = Array.from(deliveries.keys(), (partition) => setUpWrite(survey, topic, partition))
  const readable = [...setUp, ...(survey.writes.get(topic) ?? [])]
    .filter(({ error }) => error === undefined)
    .filter((write) => !(isReadCommitted && obstacleOf(survey, write)?.isInTransaction))

  const receipts: Receipt[] = []
  for (const [partition, writes] of Map.groupBy(readable, (write) => write.partition)) {
    const committed = committedOffsetOf(survey, consumer, topic, partition)
    const sweep = new DeliverySweep(deliveries.get(partition) ?? [])
    for (const write of writes.toSorted((a, b) => a.offset - b.offset)) {
      for (let offset = write.offset; offset < write.offset + write.count; offset++) {
        const { times, last } = sweep.advanceTo(offset)
        const isCommitted = offset < committed
        receipts.push({ topic, partition, offset, write, times, last, isCommitted })
      }
    }
  }
  return receipts.sort((a, b) => a.write.at - b.write.at)
}

/** Stands in for the seeded and restored records. A survey of some keys has none of them. */
function setUpWrite({ source, isPartial }: Survey, topic: string, partition: number): Write {
  const end = source.initialEnds.get(formatTopicPartition({ topic, partition })) ?? 0
  const count = isPartial ? 0 : end
  return { at: -Infinity, clientId: SET_UP, topic, partition, count, offset: 0 }
}

function committedOffsetOf(
  { source, journal }: Survey,
  { group = '' }: Consumer,
  topic: string,
  partition: number,
): number {
  const commit = journal.commits.get(commitKey(group, topic, partition))
  return source.shareStartOf(group, topic, partition) ?? commit?.offset ?? 0
}

/** Finds the deliveries of ascending offsets in one pass over those of the partition. */
class DeliverySweep {
  /** The deliveries that start after the current offset. The next to start is the last. */
  readonly #ahead: Delivery[]
  /** The deliveries that contain the current offset, oldest first. */
  #current: Delivery[] = []
  /** The offset at which the next delivery starts or ends. */
  #nextChange = -Infinity
  #times = 0

  constructor(deliveries: readonly Delivery[]) {
    this.#ahead = deliveries.toSorted((a, b) => b.from - a.from || b.at - a.at)
  }

  advanceTo(offset: number): Pick<Receipt, 'times' | 'last'> {
    if (offset >= this.#nextChange) {
      while (this.#nextStart() <= offset) this.#current.push(this.#ahead.pop()!)
      this.#current = this.#current.filter(({ to }) => to > offset).sort((a, b) => a.at - b.at)
      const nextEnd = minOf(this.#current.map(({ to }) => to))
      this.#nextChange = Math.min(this.#nextStart(), nextEnd)
      this.#times = countAttempts(this.#current)
    }
    return { times: this.#times, last: this.#current.at(-1) }
  }

  #nextStart(): number {
    return this.#ahead.at(-1)?.from ?? Infinity
  }
}

/**
 * A consumer that fetches again from ever later offsets is not retrying the record. All deliveries
 * from other offsets than the last therefore count as one attempt.
 */
function countAttempts(deliveries: readonly Delivery[]): number {
  const lastFrom = deliveries.at(-1)?.from
  const repeats = deliveries.filter(({ from }) => from === lastFrom).length
  return repeats < deliveries.length ? repeats + 1 : repeats
}
