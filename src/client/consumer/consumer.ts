// A consumer modeled on Java's KafkaConsumer, with subscribe, assign, poll, commit and seek. A
// rebalance revokes partitions only during a poll. As long as the caller polls on time and the
// session stays alive, its processing therefore never overlaps with that of a partition's next
// owner. The consumer keeps working through broker outages.
import { errors } from '../../../protocol/errors.ts'
import type { Assignment } from './assignor.ts'
import { Notifier } from '../connection/notifier.ts'
import type { Client } from '../client.ts'
import type { PollBudget } from '../fetch/completed-fetch.ts'
import { asError, ClientError, hasCode, KafkaError } from '../errors.ts'
import type { FetchStatus, Position } from '../fetch/fetch-state.ts'
import { Fetcher, type FetcherOptions, type PolledPartition } from '../fetch/fetcher.ts'
import {
  commitOffsetsAndMetadata,
  type ConsumerGroupMetadata,
  type GroupWithCoordinator,
  NO_EPOCH,
  fetchStableOffsets,
} from '../admin/group-offsets.ts'
import {
  type MembershipEvent,
  METADATA_MAX_AGE_MS,
  Membership,
  type MembershipOptions,
  type Topics,
} from './membership.ts'
import type { StartingPoint } from '../admin/topic-offsets.ts'
import { Coordinator } from '../connection/coordinator.ts'
import {
  byTopic,
  formatTopicPartition,
  numbersByTopic,
  type TopicPartition,
} from '../topic-partition.ts'

export interface ConsumerOptions
  extends Omit<FetcherOptions, 'onRetriableError'>, MembershipOptions {
  /**
   * The client to use. It can be shared, and it stays open when the consumer is closed. The
   * consumer opens its own connections for long-running requests.
   */
  readonly client: Client
  /** The consumer group (group.id). Required for subscribing and committing. */
  readonly groupId?: string
  /**
   * Enables auto-commit at this interval, in milliseconds. The positions after the records returned
   * by earlier polls are committed during polls, before partitions are revoked, and on close.
   * Default: no auto-commit.
   */
  readonly autoCommitIntervalMs?: number | undefined
  /** Called when an auto-commit fails. No records are lost, so the consumer continues. */
  readonly uncommitted?: (error: Error) => void
}

/**
 * Rebalance callbacks, like Java's ConsumerRebalanceListener. Both run inside `poll`, which waits
 * for them and rejects if they reject.
 */
export interface RebalanceListener {
  /**
   * Called before the consumer joins or rejoins the group, even if no partitions are revoked. The
   * partitions are still assigned, but a commit may be rejected if the group has already rebalanced
   * without this member.
   */
  revoked?(partitions: readonly TopicPartition[]): Promise<void> | void
  /**
   * Called after the consumer has joined, with the newly assigned partitions. The callback may call
   * `seek` on them.
   */
  assigned?(partitions: readonly TopicPartition[]): Promise<void> | void
}

export interface PollOptions {
  /** How long to wait if no records are available, in milliseconds. */
  readonly timeoutMs: number
  /**
   * The maximum total size of the returned keys, values and headers. If the first record exceeds
   * it, that record is returned alone. Default: 256 KiB.
   */
  readonly maxBytes?: number | undefined
  readonly maxRecords?: number | undefined
  /** Return the records as RecordView objects instead of plain objects. Default: false. */
  readonly asViews?: boolean
  /** Makes the poll return early when aborted. */
  readonly signal?: AbortSignal
}

/** A partition with the offset of the next record to read. */
export interface TopicPartitionOffset extends TopicPartition {
  readonly offset: number
  readonly leaderEpoch?: number
  readonly metadata?: string
  /**
   * The id of the topic that the offset belongs to. From Apache Kafka 4.2, it keeps the offset from
   * being committed for a recreated topic of the same name.
   */
  readonly topicId?: string | undefined
}

/**
 * The records of a small poll are usually garbage before the next young-generation collection, so
 * the collector does not have to copy them.
 */
const POLL_BYTES = 256 * 1024
/**
 * How many times a commit is attempted while the member waits for its new epoch
 * (STALE_MEMBER_EPOCH).
 */
const MAX_STALE_COMMIT_ATTEMPTS = 10
const STALE_COMMIT_MS = 50

export class Consumer {
  readonly #client: Client
  readonly #options: ConsumerOptions
  readonly #group: GroupWithCoordinator | undefined
  /** The fetcher's own connections, because a Fetch that waits blocks the requests after it. */
  readonly #fetchClient: Client
  readonly #fetcher: Fetcher
  readonly #notifier: Notifier
  #membership: Membership | undefined
  #listener: RebalanceListener = {}
  /**
   * The positions of the partitions that were revoked for the current rebalance, keyed by partition
   * name.
   */
  #revokedPositions = new Map<string, Position | undefined>()
  /** The member id under which they were revoked, or undefined if the member had been removed. */
  #revokedBy: string | undefined
  #state: 'idle' | 'polling' | 'closed' = 'idle'
  /** Commits run one at a time, so that a retried commit never overwrites a later one. */
  #commitQueue: Promise<unknown> = Promise.resolve()
  #commitAt: number
  /**
   * Whether newly assigned partitions still need their first auto-commit. It happens as soon as
   * their positions are known. Otherwise a process that is killed early would reset to a later log
   * end on restart and skip records.
   */
  #hasNewPartitions = false

  constructor(options: ConsumerOptions) {
    const { client, groupId } = options
    this.#client = client
    this.#options = options
    if (groupId !== undefined) {
      this.#group = { groupId, coordinator: new Coordinator(client, 'group', groupId) }
    }
    this.#notifier = new Notifier(client.clock)
    this.#commitAt = client.clock.monotonic() + (options.autoCommitIntervalMs ?? Infinity)
    this.#fetchClient = client.fork()
    const owner = {
      client,
      fetching: this.#fetchClient,
      notifier: this.#notifier,
      committed: async (partitions: readonly TopicPartition[]) =>
        this.#group
          ? fetchStableOffsets(client, this.#group, numbersByTopic(partitions))
          : new Map(),
    }
    const { metadataMaxAgeMs = METADATA_MAX_AGE_MS } = options
    this.#fetcher = new Fetcher(owner, { ...options, metadataMaxAgeMs })
  }

  /** Replaces the subscription. The consumer joins its group with the next poll. */
  subscribe(topics: Topics, listener: RebalanceListener = {}): void {
    const { groupId } = this.#requireGroup()
    if (this.#membership === undefined && this.assignment().length > 0) throw mixedAssignmentError()
    this.#listener = listener
    this.#membership?.rejoin(topics)
    const subscription = { groupId, topics, changed: () => this.#notifier.notify() }
    this.#membership ??= new Membership(this.#client, subscription, this.#options)
    this.#notifier.notify()
  }

  /**
   * Assigns these partitions manually, without joining a group. Partitions that were already
   * assigned keep their positions.
   */
  assign(partitions: readonly TopicPartition[]): void {
    this.#ensureOpen()
    if (this.#membership !== undefined) throw mixedAssignmentError()
    this.#replaceAssignment(partitions)
    this.#notifier.notify()
  }

  /** Releases all partitions, including manually assigned ones, and leaves the group. */
  async unsubscribe(): Promise<void> {
    const membership = this.#membership
    const committing = this.#autoCommit()
    this.#membership = undefined
    this.#revokedPositions.clear()
    this.#replaceAssignment([])
    await committing
    await membership?.close()
  }

  assignment(): TopicPartition[] {
    return this.#fetcher.partitions()
  }

  /**
   * Returns false from the time a rebalance is detected until a poll has applied the new
   * assignment.
   */
  isSettled(): boolean {
    return this.#membership?.isSettled() ?? true
  }

  /** Makes the next poll revoke all partitions and rejoin the group. */
  rejoin(): void {
    this.#membership?.rejoin()
  }

  /**
   * Leaves the group as if `maxPollIntervalMs` had expired. Commits fail until the next poll has
   * rejoined.
   */
  async leaveUntilNextPoll(): Promise<void> {
    await this.#membership?.leaveUntilRejoin()
  }

  /**
   * Returns the member id and generation for committing offsets in a transaction, like
   * `groupMetadata()` in Java.
   */
  committer(): ConsumerGroupMetadata {
    return this.#membership?.committer() ?? { memberId: '', generationId: -1 }
  }

  /**
   * Returns the next records. Resolves as soon as the position of a partition has moved, or with an
   * empty array on timeout, abort or close. Only one poll may run at a time. Rejects on
   * non-retriable errors (KafkaError, ClientError, NoOffset). No records are lost in that case, and
   * the next poll tries again.
   */
  poll(options: PollOptions): Promise<PolledPartition[]> {
    return this.#pollExclusively(() => this.#poll(options))
  }

  /**
   * Returns true if records are buffered or known to be on a broker, in a partition that is not
   * paused.
   */
  hasBacklog(): boolean {
    return this.#fetcher.hasBacklog()
  }

  /** Returns the status of each assigned partition, for a caller that reports stalls. */
  statuses(): FetchStatus[] {
    return this.#fetcher.statuses()
  }

  /** Returns the offset up to which a partition is known to have records, even before a poll. */
  readableEnd(partition: TopicPartition): number {
    return this.#fetcher.readableEnd(partition)
  }

  /**
   * Like `poll`, but waits only for records that are already known to exist. It does not take part
   * in a rebalance, so the caller may call it with uncommitted work. Resolves with an empty array
   * if a rebalance or an error is pending, and leaves these to the next `poll`.
   */
  pollBacklog(options: PollOptions): Promise<PolledPartition[]> {
    const { clock } = this.#client
    const deadline = clock.monotonic() + options.timeoutMs
    return this.#pollExclusively(async () => {
      while (this.#mayPoll(options) && this.isSettled() && this.#fetcher.hasBacklog()) {
        const polled = this.#fetcher.take(budgetOf(options))
        this.#fetcher.fetch()
        if (polled.length > 0 || clock.monotonic() >= deadline) return polled
        await this.#notifier.wait(deadline, options.signal)
      }
      return []
    })
  }

  #mayPoll({ signal }: PollOptions): boolean {
    return this.#state === 'polling' && signal?.aborted !== true
  }

  async #pollExclusively(poll: () => Promise<PolledPartition[]>): Promise<PolledPartition[]> {
    this.#ensureOpen()
    if (this.#state === 'polling')
      throw new RangeError('Another poll is already in progress on this consumer')
    this.#state = 'polling'
    try {
      return await poll()
    } finally {
      if (this.#state === 'polling') this.#state = 'idle'
      this.#membership?.setPolling(false)
    }
  }

  async #poll(options: PollOptions): Promise<PolledPartition[]> {
    const { clock } = this.#client
    const deadline = clock.monotonic() + options.timeoutMs
    while (this.#mayPoll(options)) {
      this.#membership?.setPolling(true)
      const event = this.#membership?.nextEvent()
      if (event !== undefined) {
        await this.#handleEvent(this.#membership!, event)
        continue
      }
      this.#fetcher.throwIfFailed()
      this.#commitIfDue()
      const polled = this.#fetcher.take(budgetOf(options))
      if (polled.length === 0) this.#fetcher.throwIfFailed()
      this.#fetcher.startLookups()
      // Prefetch the next records while the caller processes these.
      this.#fetcher.fetch()
      if (polled.length > 0 || clock.monotonic() >= deadline) return polled
      await this.#notifier.wait(Math.min(deadline, this.#commitAt), options.signal)
    }
    return []
  }

  async #handleEvent(membership: Membership, event: MembershipEvent): Promise<void> {
    if (event.kind === 'fail') throw event.error
    if (event.kind === 'assign') {
      const added = this.#replaceAssignment(listOf(event.assignment))
      this.#revokedPositions.clear()
      await this.#listener.assigned?.(added)
      return
    }
    const isKept = ({ topic, partition }: TopicPartition): boolean =>
      event.keeps.get(topic)?.includes(partition) === true
    const revoked = this.assignment().filter((one) => !isKept(one))
    try {
      if (revoked.length > 0) await this.#autoCommit()
      await this.#listener.revoked?.(revoked)
    } finally {
      for (const partition of revoked.filter((each) => this.#fetcher.has(each))) {
        this.#revokedPositions.set(
          formatTopicPartition(partition),
          this.#fetcher.position(partition),
        )
        this.#fetcher.remove(partition)
      }
      const { memberId, generationId } = membership.committer()
      if (revoked.length > 0) this.#revokedBy = generationId > 0 ? memberId : undefined
      membership.join(numbersByTopic(this.assignment()))
    }
  }

  /** Replaces the assignment and returns the partitions that were added. */
  #replaceAssignment(partitions: readonly TopicPartition[]): TopicPartition[] {
    const names = new Set(partitions.map(formatTopicPartition))
    for (const one of this.assignment())
      if (!names.has(formatTopicPartition(one))) this.#fetcher.remove(one)
    const added = partitions.filter((one) => !this.#fetcher.has(one))
    // Pass the position that the partition had before the rebalance. That position is ahead of the
    // committed offset if the member does not commit or its commit failed.
    const isLost = this.#revokedBy !== this.committer().memberId
    for (const partition of added) {
      const earlier = this.#revokedPositions.get(formatTopicPartition(partition))
      this.#fetcher.add(partition, earlier && { ...earlier, isLost })
    }
    this.#hasNewPartitions ||= added.length > 0
    return added
  }

  /**
   * Sets the position from which the next poll reads. Throws RangeError if the partition is not
   * assigned.
   */
  seek(partition: TopicPartition, to: number | StartingPoint): void {
    if (typeof to === 'number' && !(Number.isSafeInteger(to) && to >= 0)) {
      throw new RangeError(`Invalid offset ${to}: expected a non-negative integer`)
    }
    this.#fetcher.seek(partition, to)
    this.#notifier.notify()
  }

  /**
   * Returns the offset of the next record that `poll` will return, looking it up if necessary.
   * Rejects with the same errors as `poll`, or with REQUEST_TIMED_OUT after the client's request
   * timeout.
   */
  async position(partition: TopicPartition): Promise<number> {
    const { clock, requestTimeoutMs } = this.#client
    const deadline = clock.monotonic() + requestTimeoutMs
    for (;;) {
      this.#ensureOpen()
      const place = this.#fetcher.offsetAndEpochOf(partition)
      if (place !== undefined) return place.offset
      this.#fetcher.throwIfFailed()
      if (clock.monotonic() >= deadline) {
        throw new KafkaError(
          errors.REQUEST_TIMED_OUT,
          `Failed to look up the position of ${formatTopicPartition(partition)}`,
        )
      }
      this.#fetcher.startLookups()
      await this.#notifier.wait(deadline)
    }
  }

  /**
   * Stops returning records from the partition until it is resumed, or is unassigned and then
   * assigned again.
   */
  pause(partition: TopicPartition): void {
    this.#fetcher.pause(partition, true)
  }

  resume(partition: TopicPartition): void {
    this.#fetcher.pause(partition, false)
    this.#notifier.notify()
  }

  /**
   * Commits the given offsets, or by default the current positions of all assigned partitions.
   * Rejects with KafkaError, PeerError or ClientError.
   */
  async commit(offsets: readonly TopicPartitionOffset[] = this.#positions()): Promise<void> {
    const group = this.#requireGroup()
    if (offsets.length > 0) await this.#commit(group, offsets)
  }

  /**
   * Returns the group's committed offsets, omitting partitions that have none. Rejects with the
   * same errors as `commit`.
   */
  async committed(partitions: readonly TopicPartition[]): Promise<TopicPartitionOffset[]> {
    const places = await fetchStableOffsets(
      this.#client,
      this.#requireGroup(),
      numbersByTopic(partitions),
    )
    return partitions.flatMap(({ topic, partition }) => {
      const place = places.get(topic)?.get(partition)
      return place === undefined ? [] : [{ topic, partition, ...place }]
    })
  }

  /**
   * Commits the positions if auto-commit is enabled, leaves the group and closes the consumer's own
   * connections.
   */
  async close(): Promise<void> {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    this.#notifier.notify()
    await Promise.all([this.unsubscribe(), this.#fetchClient.close()])
  }

  #positions(): TopicPartitionOffset[] {
    return this.assignment().flatMap((partition) => {
      const place = this.#fetcher.offsetAndEpochOf(partition)
      return place === undefined
        ? []
        : [{ ...partition, ...place, topicId: this.#fetcher.position(partition)?.topicId }]
    })
  }

  #commit(group: GroupWithCoordinator, offsets: readonly TopicPartitionOffset[]): Promise<void> {
    const places = new Map(
      Array.from(byTopic(offsets), ([topic, all]) => [
        topic,
        new Map(all.map((one) => [one.partition, { leaderEpoch: NO_EPOCH, ...one }])),
      ]),
    )
    const topicIds = new Map<string, string>()
    for (const { topic, topicId } of offsets)
      if (topicId !== undefined) topicIds.set(topic, topicId)
    const membership = this.#membership
    // Capture the generation now, so that a queued commit is not sent under a later generation.
    let committer = this.committer()
    const commit = this.#commitQueue.then(async () => {
      for (let attempt = 1; ; attempt++) {
        try {
          return await commitOffsetsAndMetadata(
            this.#client,
            { ...group, topicIds },
            places,
            committer,
          )
        } catch (error) {
          if (!hasCode(error, errors.STALE_MEMBER_EPOCH) || attempt === MAX_STALE_COMMIT_ATTEMPTS)
            throw error
          await this.#client.sleep(STALE_COMMIT_MS)
          const isOwner =
            membership === this.#membership && offsets.every((one) => this.#fetcher.has(one))
          if (!isOwner) throw error
          committer = this.committer()
        }
      }
    })
    this.#commitQueue = commit.catch(() => undefined)
    return commit
  }

  #commitIfDue(): void {
    const { autoCommitIntervalMs } = this.#options
    const { clock } = this.#client
    if (autoCommitIntervalMs === undefined) return
    if (this.#hasNewPartitions && this.#positions().length === this.assignment().length) {
      this.#hasNewPartitions = false
    } else if (clock.monotonic() < this.#commitAt) return
    // Do not start another auto-commit until this one has finished.
    this.#commitAt = Infinity
    void this.#autoCommit().then(() => {
      this.#commitAt = clock.monotonic() + autoCommitIntervalMs
      this.#notifier.notify()
    })
  }

  /** Commits the current positions if auto-commit is enabled. Never rejects. */
  async #autoCommit(): Promise<void> {
    const { autoCommitIntervalMs, uncommitted } = this.#options
    if (autoCommitIntervalMs === undefined || this.#group === undefined) return
    const offsets = this.#positions()
    if (offsets.length === 0) return
    await this.#commit(this.#group, offsets).catch((error: unknown) =>
      uncommitted?.(asError(error)),
    )
  }

  #ensureOpen(): void {
    if (this.#state === 'closed') throw new ClientError('CLOSED', 'The consumer is closed')
  }

  #requireGroup(): GroupWithCoordinator {
    this.#ensureOpen()
    if (this.#group === undefined)
      throw new RangeError('The consumer needs a groupId to subscribe or to use committed offsets')
    return this.#group
  }
}

function budgetOf(options: PollOptions): PollBudget {
  const { maxBytes = POLL_BYTES, maxRecords = Infinity, asViews = false } = options
  return { bytes: maxBytes, records: maxRecords, isEmpty: true, asViews }
}

function listOf(assignment: Assignment): TopicPartition[] {
  return [...assignment].flatMap(([topic, all]) => all.map((partition) => ({ topic, partition })))
}

function mixedAssignmentError(): RangeError {
  return new RangeError(
    'A consumer cannot use both subscribe() and assign(). Call unsubscribe() first',
  )
}
