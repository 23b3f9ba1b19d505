// Follows how far the bridge has read the topics of its outbound routes. It registers a wait for
// each partition, and warns about records that were deleted before they could be published.
import type { FetchStatus } from '../../client/fetch-state.ts'
import type {
  Consumer,
  PolledPartition,
  TopicPartition,
  TopicPartitionOffset,
} from '../../client/index.ts'
import { formatTopicPartition } from '../../client/topic-partition.ts'
import { type Cause, causeOf } from './stall-causes.ts'
import type { Stalls, Wait } from './stalls.ts'

export interface ReadProgressOptions {
  readonly topics: readonly string[]
  readonly consumer: Consumer
  readonly stalls: Stalls
  readonly warn: (message: string) => void
}

interface WatchedPartition {
  readonly wait: Wait
  readonly responses: number
  readonly offset: number | undefined
}

const OPEN_TRANSACTION: Cause = {
  key: 'transaction',
  text: "A transaction is still open. Find its producer with 'samsa transactions'",
}
/** A poll that keeps failing does so within this many checks. */
const FAILING_CHECKS = 3

export class ReadProgress {
  readonly #options: ReadProgressOptions
  /** The next offset to read, by topic and partition. */
  readonly #offsets = new Map<string, Map<number, number>>()
  readonly #topicIds = new Map<string, string>()
  #partitions = new Map<string, WatchedPartition>()
  /** The waits of the topics that have no assigned partition. */
  readonly #unassigned = new Map<string, Wait>()
  #checksSinceFailure = Infinity

  constructor(options: ReadProgressOptions) {
    this.#options = options
  }

  /** Called with a topic's ID from each metadata response. */
  described(topic: string, topicId: string): void {
    const known = this.#topicIds.get(topic) ?? topicId
    this.#topicIds.set(topic, topicId)
    if (known === topicId) return
    this.#options.warn(
      `Kafka topic ${topic} was deleted and created again, and is published from its beginning. ` +
        'Produce any unpublished records of the old topic again',
    )
  }

  moveTo({ topic, partition, offset }: TopicPartitionOffset): void {
    const offsets = this.#offsets.get(topic) ?? new Map<number, number>()
    this.#offsets.set(topic, offsets.set(partition, offset))
  }

  /** Notes where the partitions without a committed offset start. Never rejects. */
  async findStarts(partitions: readonly TopicPartition[]): Promise<void> {
    try {
      for (const one of partitions) {
        this.moveTo({ ...one, offset: await this.#options.consumer.position(one) })
      }
    } catch {
      // Polls fail for the same reason, and the wait of the partition reports it.
    }
  }

  polled(polled: PolledPartition): void {
    const { topic, partition, fromOffset, nextOffset } = polled
    const expected = this.#offsets.get(topic)?.get(partition) ?? fromOffset
    this.moveTo({ topic, partition, offset: nextOffset })
    if (fromOffset <= expected) return
    this.#options.warn(
      `The records at offsets ${expected} to ${fromOffset - 1} of ${formatTopicPartition(polled)} were deleted ` +
        "before they could be published. Raise the topic's retention.ms or retention.bytes",
    )
  }

  pollFailed(): void {
    this.#checksSinceFailure = 0
  }

  /** Renews the waits of the partitions that are being read. A full publisher reads none. */
  check(hasRoom: boolean): void {
    const { topics, consumer, stalls } = this.#options
    const statuses = consumer.statuses()
    const current = new Map(
      statuses.map((one) => [formatTopicPartition(one), this.#watch(one, hasRoom)]),
    )
    for (const [name, { wait }] of this.#partitions) if (!current.has(name)) stalls.end(wait, false)
    this.#partitions = current
    this.#checksSinceFailure++
    for (const topic of topics) {
      const wait = this.#unassigned.get(topic)
      if (statuses.some((one) => one.topic === topic)) {
        stalls.end(wait, false)
        this.#unassigned.delete(topic)
      } else this.#unassigned.set(topic, wait ?? stalls.begin('read', topic, 'it'))
    }
  }

  #watch(status: FetchStatus, hasRoom: boolean): WatchedPartition {
    const { consumer, stalls } = this.#options
    const { topic, partition, responses, error, blockedAt, isPending } = status
    const last = this.#partitions.get(formatTopicPartition(status))
    const offset = this.#offsets.get(topic)?.get(partition)
    const isFailing = this.#checksSinceFailure < FAILING_CHECKS
    // Fetches succeed for a batch that cannot be decoded, and behind an open transaction.
    const isBlocked =
      blockedAt !== undefined || (isFailing && consumer.readableEnd(status) > (offset ?? 0))
    const hasResponse = responses !== last?.responses
    const hasMoved = offset !== last?.offset || (hasResponse && !isBlocked)
    const isExcused = !hasRoom || !(isPending || isFailing || isBlocked)
    if (last !== undefined && !hasMoved && !isExcused) {
      const isOpen = hasResponse && blockedAt !== undefined
      last.wait.cause = isOpen ? OPEN_TRANSACTION : error && causeOf(error)
      return { ...last, responses }
    }
    stalls.end(last?.wait, hasMoved)
    const input =
      formatTopicPartition(status) + (offset === undefined ? '' : ` from offset ${offset}`)
    return { wait: stalls.begin('read', topic, input), responses, offset }
  }
}
