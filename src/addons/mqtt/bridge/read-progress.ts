// Follows how far the bridge has read the topics of its outbound routes. It registers a wait for
// each partition, and warns about records that a route will never publish.
import type { FetchStatus } from '../../../client/fetch-state.ts'
import type {
  Client,
  Consumer,
  PolledPartition,
  TopicMetadata,
  TopicPartition,
  TopicPartitionOffset,
} from '../../../client/index.ts'
import { printedCommand } from '../../../client/printed-command.ts'
import { formatTopicPartition } from '../../../client/topic-partition.ts'
import { type Cause, causeOf } from '../stall-causes.ts'
import type { Stalls, Wait } from '../stalls.ts'
import { murmur2 } from '../../../client/partitioner.ts'
import { TopicTracker } from '../../../client/topic-tracker.ts'
import type { OutwardRoute } from '../outward-routes.ts'

export interface ReadProgressOptions {
  readonly topics: readonly string[]
  readonly routes: readonly OutwardRoute[]
  readonly groupId: string
  readonly client: Client
  readonly consumer: Consumer
  readonly stalls: Stalls
  readonly warn: (message: string) => void
}

interface WatchedPartition {
  readonly wait: Wait
  readonly responses: number
  readonly offset: number | undefined
}

/** A poll that keeps failing does so within this many checks. */
const FAILING_CHECKS = 3
/** The longest time that the check for a reset may delay a commit. */
const RESET_CHECK_MS = 500
/** Keeps the commit metadata below the default of offset.metadata.max.bytes. */
const MAX_NAMED_ROUTES = 400

export class ReadProgress {
  readonly #options: ReadProgressOptions
  /** The next offset to read, by topic and partition. */
  readonly #offsets = new Map<string, Map<number, number>>()
  /** The last known committed offsets, by partition name. */
  readonly #committed = new Map<string, number>()
  readonly #tracker: TopicTracker
  readonly #newRoutes = new Set<OutwardRoute>()
  #partitions = new Map<string, WatchedPartition>()
  /** The waits of the topics that have no assigned partition. */
  readonly #unassigned = new Map<string, Wait>()
  #checksSinceFailure = Infinity

  constructor(options: ReadProgressOptions) {
    this.#options = options
    this.#tracker = new TopicTracker(options.client.clock)
  }

  described(topic: TopicMetadata): void {
    if (this.#tracker.observe(topic, this.#options.client) !== 'recreated') return
    this.#tracker.track(topic.name!, topic.topicId)
    this.#options.warn(
      `Kafka topic ${topic.name} was deleted and created again, and is published from its ` +
        'beginning. Produce any unpublished records of the old topic again',
    )
  }

  /** Commits, and warns if that overwrites a reset. Kafka allows one in an empty group. */
  async commit(places: readonly TopicPartitionOffset[]): Promise<void> {
    const { client, consumer, groupId, warn } = this.#options
    const found = places.length === 0 ? [] : consumer.committed(places).catch(() => [])
    const before = await Promise.race([found, client.sleep(RESET_CHECK_MS).then(() => [])])
    const reset = before.find(
      (one) =>
        !isBridgeCommit(one) && one.offset !== this.#committed.get(formatTopicPartition(one)),
    )
    await consumer.commit(places.map((one) => this.#named(one)))
    for (const one of places) this.#committed.set(formatTopicPartition(one), one.offset)
    if (reset === undefined) return
    warn(
      `The offsets of group ${groupId} for ${reset.topic} were reset, but a running bridge ` +
        'overwrites them. Stop the bridge, then reset them again',
    )
  }

  /** Adds the routes that have published the records before an offset, as its commit metadata. */
  #named(place: TopicPartitionOffset): TopicPartitionOffset {
    const routes = this.#options.routes.filter((one) => one.kafkaTopic === place.topic)
    const hashes = routes.length > MAX_NAMED_ROUTES ? [] : ['routes', ...routes.map(hashOf)]
    return { ...place, metadata: hashes.join(' ') }
  }

  /** An offset that a tool or an earlier release has committed applies to all routes. */
  resumeAt(committed: TopicPartitionOffset): void {
    const { client, routes, groupId, warn } = this.#options
    const { topic, offset, metadata } = committed
    this.#moveTo(committed)
    this.#committed.set(formatTopicPartition(committed), offset)
    if (offset === 0 || !isBridgeCommit(committed)) return
    for (const route of routes.filter((one) => one.kafkaTopic === topic)) {
      if (metadata!.split(' ').includes(hashOf(route)) || this.#newRoutes.has(route)) continue
      this.#newRoutes.add(route)
      const reset = ['groups', 'reset', groupId, '--topic', topic, '--to-earliest']
      warn(
        `Route '${route.text}' is new, and skips the records that earlier routes have published. ` +
          'To repeat them on all routes, stop the bridge and run ' +
          `'${printedCommand(client.target, ...reset)}'`,
      )
    }
  }

  #moveTo({ topic, partition, offset }: TopicPartitionOffset): void {
    const offsets = this.#offsets.get(topic) ?? new Map<number, number>()
    this.#offsets.set(topic, offsets.set(partition, offset))
  }

  /** Notes where the partitions without a committed offset start. Never rejects. */
  async findStarts(partitions: readonly TopicPartition[]): Promise<void> {
    try {
      for (const partition of partitions) {
        this.#moveTo({ ...partition, offset: await this.#options.consumer.position(partition) })
      }
    } catch {
      // Polls fail for the same reason, and the wait of the partition reports it.
    }
  }

  polled(polled: PolledPartition): void {
    const { topic, partition, fromOffset, nextOffset } = polled
    const expected = this.#offsets.get(topic)?.get(partition) ?? fromOffset
    this.#moveTo({ topic, partition, offset: nextOffset })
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
      last.wait.cause = isOpen ? openTransaction(this.#options.client) : error && causeOf(error)
      return { ...last, responses }
    }
    stalls.end(last?.wait, hasMoved)
    const input =
      formatTopicPartition(status) + (offset === undefined ? '' : ` from offset ${offset}`)
    return { wait: stalls.begin('read', topic, input), responses, offset }
  }
}

export function isBridgeCommit({ metadata }: Pick<TopicPartitionOffset, 'metadata'>): boolean {
  return metadata?.startsWith('routes ') === true
}

function hashOf({ name }: OutwardRoute): string {
  return (murmur2(Buffer.from(name)) >>> 0).toString(16)
}

function openTransaction({ target }: Client): Cause {
  const command = printedCommand(target, 'transactions')
  return {
    key: 'transaction',
    text: `A transaction is still open. Find its producer with '${command}'`,
  }
}
