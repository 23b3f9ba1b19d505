// Follows how far the bridge has read the topics of its outbound routes. It registers a wait for
// each partition, and warns about records that a route will never publish.
import type { FetchStatus } from '../../../client/fetch/fetch-state.ts'
import type {
  Client,
  Consumer,
  PolledPartition,
  TopicMetadata,
  TopicPartitionOffset,
} from '../../../client/index.ts'
import { printedCommand } from '../../../client/printed-command.ts'
import { formatTopicPartition } from '../../../client/topic-partition.ts'
import { type Cause, causeOf } from '../stall-causes.ts'
import type { Stalls, Wait } from '../stalls.ts'
import { TopicTracker } from '../../../client/connection/topic-tracker.ts'
import { type BridgeRun, readCommit } from './commit-metadata.ts'
import type { GroupGuard } from './group-guard.ts'
import type { RoutePositions } from './route-positions.ts'

export interface ReadProgressOptions {
  readonly topics: readonly string[]
  readonly positions: RoutePositions
  readonly run: BridgeRun
  readonly guard: GroupGuard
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

export class ReadProgress {
  readonly #options: ReadProgressOptions
  /** The next offset to read, by topic and partition. */
  readonly #offsets = new Map<string, Map<number, number>>()
  /** The last known committed offsets, by partition name. */
  readonly #committed = new Map<string, number>()
  readonly #tracker: TopicTracker
  /** The names of the partitions in which this run has committed. */
  readonly #ownCommits = new Set<string>()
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
    for (const { partitionIndex: partition } of topic.partitions)
      this.#options.positions.forget({ topic: topic.name!, partition })
    this.#options.warn(
      `Kafka topic ${topic.name} was deleted and created again, and is published from its ` +
        'beginning. Produce any unpublished records of the old topic again',
    )
  }

  /** Commits, and warns if that overwrites a reset. Kafka allows one in an empty group. */
  async commit(places: readonly TopicPartitionOffset[], connectedMs: number): Promise<void> {
    const { client, consumer, groupId, positions, run, guard, warn } = this.#options
    const found = places.length === 0 ? [] : consumer.committed(places).catch(() => [])
    const before = await Promise.race([found, client.sleep(RESET_CHECK_MS).then(() => [])])
    const own = before.filter((one) => this.#ownCommits.has(formatTopicPartition(one)))
    guard.checkRunning(own, connectedMs)
    if (guard.hasFailed) return
    const reset = before.find(
      (one) => !readCommit(one) && one.offset !== this.#committed.get(formatTopicPartition(one)),
    )
    await consumer.commit(places.map((one) => positions.toCommit(one, run)))
    for (const one of places) {
      this.#committed.set(formatTopicPartition(one), one.offset)
      this.#ownCommits.add(formatTopicPartition(one))
    }
    if (reset === undefined) return
    warn(
      `The offsets of group ${groupId} for ${reset.topic} were reset, but a running bridge ` +
        'overwrites them. Stop the bridge, then reset them again',
    )
  }

  /** Notes where a partition starts, and the offset that the group has for it. */
  resumeAt(start: TopicPartitionOffset, committed: number | undefined): void {
    this.#moveTo(start)
    if (committed !== undefined) this.#committed.set(formatTopicPartition(start), committed)
  }

  #moveTo({ topic, partition, offset }: TopicPartitionOffset): void {
    const offsets = this.#offsets.get(topic) ?? new Map<number, number>()
    this.#offsets.set(topic, offsets.set(partition, offset))
  }

  polled(polled: PolledPartition): void {
    const { topic, partition, fromOffset, nextOffset } = polled
    const expected = this.#offsets.get(topic)?.get(partition) ?? fromOffset
    this.#moveTo({ topic, partition, offset: nextOffset })
    if (fromOffset < expected) this.#options.positions.forget(polled)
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

function openTransaction({ target }: Client): Cause {
  const command = printedCommand(target, 'transactions')
  return {
    key: 'transaction',
    text: `A transaction is still open. Find its producer with '${command}'`,
  }
}
