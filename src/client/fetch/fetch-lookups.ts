// Looks up the leaders and starting positions of the fetcher's partitions, like OffsetFetcher in
// the Java client. The fetcher decides when a lookup runs and how it is retried.
import { EARLIEST, LATEST } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { NoOffset } from '../errors.ts'
import { type Leader, moveTo, PartitionErrors, type PartitionState } from './fetch-state.ts'
import { NO_EPOCH, type OffsetAndMetadata } from '../admin/group-offsets.ts'
import { KnownTopics } from './known-topics.ts'
import { LAST_STABLE, type StartingPoint, topicOffsets } from '../admin/topic-offsets.ts'
import { byTopic, formatTopicPartition, type TopicPartition } from '../topic-partition.ts'
import { type TopicStatus, TopicTracker } from '../connection/topic-tracker.ts'

/** The fetcher repeats a lookup itself, and reads the other partitions in the meantime. */
const NO_RETRIES = 0

export interface LookupOptions {
  /**
   * Returns the auto.offset.reset policy whenever a partition needs one. Returning undefined means
   * `none`. Default: 'latest'.
   */
  readonly reset?: (partition: TopicPartition) => StartingPoint | undefined
  /** Read only committed records (isolation.level=read_committed). Default: false. */
  readonly onlyCommitted?: boolean | undefined
  /**
   * Called once for each outage that lasts about a second or longer, and again if stale metadata
   * prolongs it.
   */
  readonly onRetriableError?: ((error: Error) => void) | undefined
}

export interface LookupOwner {
  /** The client for leader and offset lookups. */
  readonly client: Client
  /** Returns the group's committed offsets by topic and partition. */
  committed?(
    partitions: readonly TopicPartition[],
  ): Promise<Map<string, Map<number, OffsetAndMetadata>>>
  /**
   * Called with a topic's newest metadata or its error code, before the fetcher applies it. The
   * owner may add and remove partitions.
   */
  onTopicMetadata?(topic: TopicMetadata, status: TopicStatus): void
}

/** The parts of the fetcher that lookups use. */
interface FetcherAccess {
  readonly states: ReadonlyMap<string, PartitionState>
  /** Returns false after the partition was removed or a seek replaced its state. */
  isCurrent(state: PartitionState): boolean
  fail(states: readonly PartitionState[], cause: unknown): void
}

export class FetchLookups {
  readonly #client: Client
  readonly #owner: LookupOwner
  readonly #options: LookupOptions
  readonly #fetcher: FetcherAccess
  readonly #topics: KnownTopics
  readonly #tracker: TopicTracker

  constructor(owner: LookupOwner, options: LookupOptions, fetcher: FetcherAccess) {
    this.#client = owner.client
    this.#owner = owner
    this.#options = options
    this.#fetcher = fetcher
    this.#topics = new KnownTopics(owner.client.clock, options.onRetriableError)
    this.#tracker = new TopicTracker(owner.client.clock)
  }

  /** Discards the metadata of a topic that is no longer read. */
  forget(topic: string): void {
    this.#topics.delete(topic)
    this.#tracker.forget(topic)
  }

  async findLeaders(states: readonly PartitionState[]): Promise<void> {
    let topics: readonly TopicMetadata[]
    try {
      topics = (await this.#client.metadata([...byTopic(states).keys()])).topics
    } catch (error) {
      // A partition that has a leader continues. Its next Fetch detects any outage.
      return this.#fetcher.fail(
        states.filter(({ hasLeader }) => !hasLeader),
        error,
      )
    }
    const codes = new Map(topics.map(({ name, errorCode }) => [name, errorCode]))
    this.setMetadata(topics)
    const failures = new PartitionErrors()
    for (const state of states.filter((one) => !one.hasLeader && this.#fetcher.isCurrent(one))) {
      const isListed = this.#topics
        .get(state.topic)
        ?.partitions.some((one) => one.partitionIndex === state.partition)
      const missing = isListed ? errors.LEADER_NOT_AVAILABLE : errors.UNKNOWN_TOPIC_OR_PARTITION
      const what = `Failed to find the leader of ${formatTopicPartition(state)}`
      failures.add(state, codes.get(state.topic) || missing, what)
    }
    this.#fetcher.fail(failures.states, failures.worst)
  }

  /** Updates the leaders of all partitions of these topics. Stale metadata is ignored. */
  setMetadata(topics: readonly TopicMetadata[]): void {
    const failingMs = new Map<string, number>()
    for (const { topic, backoff } of this.#fetcher.states.values()) {
      failingMs.set(topic, Math.max(failingMs.get(topic) ?? 0, backoff?.failingMs ?? 0))
    }
    const leaders = new Map<string, Map<number, Leader>>()
    for (const found of topics.filter(({ name }) => failingMs.has(name!))) {
      const name = found.name!
      const isFound = found.errorCode === errors.NONE
      const topic = isFound ? this.#topics.update(found, failingMs.get(name)!) : found
      const { topicId, partitions } = topic
      const led = isFound ? partitions.filter(({ leaderId }) => leaderId >= 0) : []
      // Other users of the client expect a cached topic to be current and to have all its leaders.
      if (topic !== found || led.length < partitions.length) this.#client.invalidateTopic(name)
      const entries = led.map(({ partitionIndex, leaderId: nodeId, leaderEpoch: epoch }) => {
        return [partitionIndex, { nodeId, epoch, topicId }] as const
      })
      leaders.set(name, new Map(entries))
      const status = this.#tracker.observe(topic, this.#client)
      if (status === 'recreated') this.#tracker.track(name, topicId)
      this.#owner.onTopicMetadata?.(topic, status)
      // If the owner removed the topic and added it again, the new partitions need a new lookup.
      if (isFound && this.#topics.get(name) === undefined) leaders.delete(name)
    }
    for (const state of this.#fetcher.states.values()) {
      const ofTopic = leaders.get(state.topic)
      if (ofTopic !== undefined) this.#follow(state, ofTopic.get(state.partition))
    }
  }

  #follow(state: PartitionState, leader: Leader | undefined): void {
    state.hasLeader = leader !== undefined
    if (leader === undefined) return
    const { place, leader: known = leader } = state
    state.leader = leader
    if (leader.epoch !== known.epoch) {
      const isRestored = leader.epoch >= 0 && leader.epoch < known.epoch
      if (isRestored) moveTo(state, place)
      state.nextAtRestore = isRestored ? place : undefined
    }
    if (known.topicId === leader.topicId || place === undefined) return
    // The topic was recreated, so the old offsets and leader epochs do not apply to its log.
    state.readableEnd = state.highWatermark = 0
    if (this.reset(state)) state.hasJumped = true
    else moveTo(state, { offset: place.offset, leaderEpoch: NO_EPOCH })
  }

  async findCommitted(states: readonly PartitionState[]): Promise<void> {
    const committed = await this.#owner.committed?.(states)
    const withoutOffset: string[] = []
    for (const state of states.filter((one) => this.#fetcher.isCurrent(one))) {
      const { earlier, leader } = state
      const isSameTopic = earlier?.topicId === undefined || earlier.topicId === leader?.topicId
      const offset = earlier !== undefined && isSameTopic ? earlier.offset : -1
      const found = committed?.get(state.topic)?.get(state.partition)
      // Before Apache Kafka 4.2, this member's last commit for the old topic reaches the new one.
      const place = !isSameTopic && found?.offset === earlier.offset ? undefined : found
      const isOverruled =
        place !== undefined && (earlier?.isLost === true || offset <= place.offset)
      if (offset >= 0 && !isOverruled) moveTo(state, { offset, leaderEpoch: NO_EPOCH })
      else if (place !== undefined) moveTo(state, place)
      else if (!this.reset(state)) withoutOffset.push(formatTopicPartition(state))
    }
    if (withoutOffset.length > 0) throw new NoOffset(withoutOffset)
  }

  /** Applies the auto.offset.reset policy. Returns false if the policy is `none`. */
  reset(state: PartitionState): boolean {
    const start = this.resetOf(state)
    if (start === undefined) return false
    state.start = start
    moveTo(state, undefined)
    return true
  }

  resetOf({ topic, partition }: TopicPartition): StartingPoint | undefined {
    const { reset = () => 'latest' } = this.#options
    return reset({ topic, partition })
  }

  /**
   * Looks up the start offsets of the partitions that have the same starting point as the first
   * one.
   */
  async findStartOffsets(all: readonly PartitionState[]): Promise<void> {
    const start = all[0]!.start as StartingPoint
    const states = all.filter((one) => timeOf(one.start) === timeOf(start))
    const topics = Array.from(byTopic(states), ([name, group]) => {
      const partitions = group.map((state) => ({
        partitionIndex: state.partition,
        leaderId: state.leader!.nodeId,
      }))
      return { name, partitions }
    })
    // A read_committed consumer must not skip the records of a transaction that is still open.
    const end = this.#options.onlyCommitted === true ? LAST_STABLE : LATEST
    try {
      // Look up the end offset first, so that the timestamp lookup finds any record that arrives in
      // between.
      const edges = await topicOffsets(
        this.#client,
        topics,
        start === 'earliest' ? EARLIEST : end,
        NO_RETRIES,
      )
      const byTime =
        typeof start === 'string'
          ? edges
          : await topicOffsets(this.#client, topics, start.timestamp, NO_RETRIES)
      for (const state of states) {
        const found = byTime.get(state.topic)?.get(state.partition)
        const offset = found === -1 ? edges.get(state.topic)?.get(state.partition) : found
        if (offset !== undefined) moveTo(state, { offset, leaderEpoch: NO_EPOCH })
      }
    } finally {
      for (const state of states) if (state.place === undefined) state.hasLeader = false
    }
    const failures = new PartitionErrors()
    for (const state of states.filter(({ place }) => place === undefined)) {
      failures.add(
        state,
        errors.OFFSET_NOT_AVAILABLE,
        `Failed to list offsets of ${formatTopicPartition(state)}`,
      )
    }
    this.#fetcher.fail(failures.states, failures.worst)
  }
}

function timeOf(start: PartitionState['start']): string | number {
  return typeof start === 'string' ? start : start.timestamp
}
