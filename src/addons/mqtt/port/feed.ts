// The live feed from Kafka to the subscribers of the MQTT port. Finds the Kafka topics that the
// subscriptions need, reads their committed records, and offers each record once to each channel.
import { pushAll, replaceRange } from '../../../../base/arrays.ts'
import type { Alarm, Clock } from '../../../../base/clock.ts'
import { Backoff } from '../../../../base/retry.ts'
import { copyUnpooled } from '../../../../base/unpooled.ts'
import { errors } from '../../../../protocol/errors.ts'
import { Codecs, type DecodedRecord } from '../../../../protocol/records/index.ts'
import { type Client, TopicFollower, LAST_STABLE, listOffsets } from '../../../client/index.ts'
import type { TopicMetadata, TopicPartition } from '../../../client/index.ts'
import { topicOffsets } from '../../../client/admin/topic-offsets.ts'
import { headersOf, propertiesOf } from '../headers.ts'
import { overlap } from '../protocol/topic-filter.ts'
import type { Channel, MappedRecord, StoredChannel } from './channel.ts'
import type { FeedPartition, PartitionOffsets, Subscriber } from './inbox.ts'
import { type FanoutContext, offerRecord } from './offers.ts'
import type { RetainedMessages } from './retained.ts'
import { SubscribedChannels } from './subscribed-channels.ts'
import { type Progress, TopicFeed, type TopicFeedOptions } from './topic-feed.ts'
import { type StoredRoutes, TopicMapper } from './topic-mapper.ts'

export interface FeedOptions extends FanoutContext, TopicFeedOptions {
  readonly clock: Clock
  readonly reading: Client
  readonly metadataClient: Client
  readonly retained: RetainedMessages
  /** Called when reading from Kafka keeps failing. */
  readonly onRetriableError?: (error: Error) => void
}

const REFRESH_INTERVAL_MS = 1000
/** How the feed waits for the retained messages of outbound routes. */
const RETAIN_WAIT = { initialMs: 1, maxMs: 20, timeoutMs: 5000 }

export class Feed {
  readonly #options: FeedOptions
  readonly #follower: TopicFollower
  /** Reports topic lookups that keep failing. They are repeated at a fixed interval. */
  readonly #backoff: Backoff
  /** Topics with a retaining route. They are read even if they have no subscribers. */
  readonly #retainedTopics: ReadonlySet<string>
  /**
   * The topics being read, by name. Unsubscribing does not remove a topic from this map, unless the
   * feed is left with no subscriptions and no retaining routes.
   */
  readonly #topics = new Map<string, TopicFeed>()
  /** The topics that are being read below the position of a channel, or below their first end. */
  readonly #startingTopics = new Set<TopicFeed>()
  readonly #subscribedChannels = new SubscribedChannels()
  /** The routes of the last run, until the first refresh has applied them to all topics. */
  #lastRoutes: TopicMapper
  /**
   * The topics that existed at the last refresh. Any other topic is new and is read from its
   * beginning.
   */
  #knownTopics: ReadonlySet<string> | null = null
  /** Filters that have not yet been matched against the known topics. */
  #newFilters: string[] = []
  /** The filters of the restored sessions. Cleared after the first refresh. */
  #restoredFilters: readonly string[] = []
  /** The topic refresh in progress. It resolves to false if Kafka did not respond. */
  #refreshing: Promise<boolean> | null = null
  #alarm: Alarm | null = null
  readonly #fullSubscribers = new Set<Subscriber>()
  #roomWaiters: (() => void)[] = []
  #isClosed = false
  #isSuspended = false

  constructor(options: FeedOptions) {
    this.#options = options
    this.#lastRoutes = options.topicMapper
    this.#retainedTopics = options.topicMapper.retainedTopics()
    this.#backoff = options.metadataClient.backoff(options.onRetriableError)
    this.#follower = new TopicFollower({
      client: options.reading,
      codecs: new Codecs(),
      onRetriableError: options.onRetriableError,
      take: (partition, records) => this.#onRecords(partition, records),
      reached: (positionOf) => {
        for (const topic of this.#startingTopics)
          if (!topic.reached(positionOf)) this.#startingTopics.delete(topic)
      },
      gone: (topic) => {
        options.metadataClient.invalidateTopic(topic)
        // The next refresh finds out whether the topic was deleted.
        const reading = this.#topics.get(topic)
        if (reading !== undefined) reading.isFollowed = false
      },
    })
  }

  /** Restores the routes of the last run. Must be called before `restore`. */
  restoreRoutes(stored: StoredRoutes): void {
    if (JSON.stringify(stored) !== JSON.stringify(this.#options.topicMapper.stored))
      this.#lastRoutes = TopicMapper.parse(stored)
  }

  /** Restores the positions in a topic from before the restart. Must be called before `start`. */
  restore(name: string, progress: Progress, isRestored = true): TopicFeed {
    const topic = new TopicFeed(name, progress.topicId, isRestored, this.#options)
    topic.restore(progress, this.#lastRoutes)
    this.#topics.set(name, topic)
    return topic
  }

  /**
   * Resumes reading for the restored subscribers and for the retaining routes. After an edit of the
   * routes, it resolves when the edit has its place in each topic, and new retained messages are
   * in.
   */
  async start(restored: readonly Subscriber[]): Promise<void> {
    const lowestOwed = new Map<FeedPartition, number>()
    for (const { inbox } of restored) {
      for (const [source, offset] of inbox.unread)
        lowestOwed.set(source, Math.min(offset, lowestOwed.get(source) ?? offset))
    }
    for (const topic of this.#topics.values()) topic.forgetEarlierRoutes(lowestOwed)
    this.#restoredFilters = [...this.#options.subscriptions.filters()]
    const isEdited = this.isEdited()
    const refreshed = this.#refresh()
    if (isEdited) await refreshed
    if (this.#retainedTopics.size === 0) return
    await this.#waitWhile(() => this.#refreshing !== null || this.#startingTopics.size > 0)
  }

  /** Whether the routes differ from those of the last run. Call it before `start`. */
  isEdited(): boolean {
    return this.#lastRoutes !== this.#options.topicMapper
  }

  /** Returns a topic's channels that have a position. */
  channelsOf(topic: string): Channel[] {
    return this.#topics.get(topic)?.channels.filter(({ isNew }) => !isNew) ?? []
  }

  /** Returns the position in a partition's MQTT messages, or undefined if its topic is not read. */
  messageSource({ topic, partition }: TopicPartition): FeedPartition | undefined {
    return this.#topics.get(topic)?.channels[0]!.source(partition)
  }

  /** Returns the routes that the positions of `progress` belong to. */
  routes(): StoredRoutes {
    return this.#lastRoutes.stored
  }

  /**
   * Returns the positions to save: those of the retaining routes and of the persistent `filters`.
   */
  progress(filters: ReadonlySet<string>): [string, Progress][] {
    const subscribed = this.#subscribedChannels.among(this.#channels(), filters)
    const isKept = (channel: Channel): boolean =>
      subscribed.has(channel) || channel.route?.retain === true
    return [...this.#topics.values()].flatMap((topic) => {
      const progress = topic.toStored(isKept)
      return progress === undefined ? [] : [[topic.name, progress]]
    })
  }

  /**
   * Resolves once the feed reads every topic that these filters match, so that no later record is
   * missed.
   */
  async subscribed(filters: readonly string[]): Promise<void> {
    pushAll(this.#newFilters, filters)
    // A refresh that has already started may not include the newest subscription.
    await this.#refreshing
    while (!(await this.#refresh()) && !this.#isClosed) {
      await this.#options.metadataClient.sleep(REFRESH_INTERVAL_MS)
    }
  }

  /**
   * Returns the current end offsets for the removed routes that these filters match. If such a
   * route returns, a new subscription must not get the records from before it was made. Never
   * rejects.
   */
  async endsOfRemovedRoutes(filters: readonly string[]): Promise<PartitionOffsets> {
    const { metadataClient: client } = this.#options
    const isRemoved = (channel: Channel): boolean => channel.isRemoved && channel.isWanted(filters)
    const topics = [...this.#topics.values()].filter(({ channels }) => channels.some(isRemoved))
    const found = new Map<FeedPartition, number>()
    if (topics.length === 0) return found
    const ends = await client
      .metadata(topics.map(({ name }) => name))
      .then((response) => topicOffsets(client, response.topics, LAST_STABLE))
      .catch(() => undefined)
    for (const { name, channels } of topics) {
      for (const channel of channels.filter(isRemoved)) {
        for (const [partition, end] of ends?.get(name) ?? [])
          found.set(channel.source(partition), end)
      }
    }
    return found
  }

  /** Called after messages are written to a topic. Triggers a refresh if the topic is new. */
  written(topic: string): void {
    if (this.#knownTopics === null || this.#knownTopics.has(topic)) return
    void this.#refresh()
  }

  /** Records whether a subscriber is full. The feed pauses while any subscriber is full. */
  fullness(subscriber: Subscriber, isFull: boolean): void {
    if (isFull) this.#fullSubscribers.add(subscriber)
    else this.#fullSubscribers.delete(subscriber)
    if (this.#fullSubscribers.size === 0) for (const run of this.#roomWaiters.splice(0)) run()
  }

  /** Stops reading and forgets all positions, because a reset restarts the offsets at 0. */
  async suspend(): Promise<void> {
    this.#isSuspended = true
    await this.subscribed([])
  }

  /**
   * Continues at the end of each topic. Resolves when the routes with `retain` have read the
   * existing records, such as those of a seed.
   */
  async resume(): Promise<void> {
    this.#isSuspended = false
    await this.subscribed([])
    await this.#waitWhile(() => this.#startingTopics.size > 0)
  }

  async #waitWhile(isBehind: () => boolean): Promise<void> {
    const backoff = new Backoff(this.#options.clock, RETAIN_WAIT)
    while (isBehind() && !this.#isClosed && (await backoff.wait()));
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
    this.#follower.close()
    for (const run of this.#roomWaiters.splice(0)) run()
  }

  #channels(): Channel[] {
    return [...this.#topics.values()].flatMap(({ channels }) => channels)
  }

  #isIdle(): boolean {
    if (this.#isSuspended) return true
    if (!this.#options.subscriptions.isEmpty() || this.#retainedTopics.size > 0) return false
    // Without its position, a returning route would retain its old records again.
    return !this.#channels().some(({ route }) => route?.retain)
  }

  /**
   * Refreshes the topic list and matches it against the subscriptions. Concurrent callers share one
   * refresh. Never rejects, and resolves with false if the metadata request failed.
   */
  #refresh(): Promise<boolean> {
    // The field is cleared in a callback, because a refresh without subscribers finishes before its
    // promise is assigned.
    this.#refreshing ??= this.#refreshOnce().finally(() => (this.#refreshing = null))
    return this.#refreshing
  }

  async #refreshOnce(): Promise<boolean> {
    this.#alarm?.cancel()
    const { metadataClient, clock } = this.#options
    if (this.#isClosed) return true
    if (this.#isIdle()) {
      for (const topic of this.#topics.values()) this.#dropTopic(topic)
      this.#setKnownTopics(null)
      return true
    }
    const response = await metadataClient.metadata(null).catch((error: unknown) => {
      if (!this.#isClosed) this.#backoff.failed(error)
      return null
    })
    if (response !== null) await this.#followWanted(response.topics)
    this.#scheduleRefresh(clock)
    return response !== null
  }

  #setKnownTopics(names: ReadonlySet<string> | null): void {
    this.#knownTopics = names
    this.#restoredFilters = []
    this.#lastRoutes = this.#options.topicMapper
  }

  #scheduleRefresh(clock: Clock): void {
    if (this.#isClosed) return
    this.#alarm = clock.at(clock.monotonic() + REFRESH_INTERVAL_MS, () => void this.#refresh())
  }

  async #followWanted(all: readonly TopicMetadata[]): Promise<void> {
    const { topicMapper, subscriptions } = this.#options
    const names = new Set(all.map(({ name }) => name))
    for (const topic of this.#topics.values()) if (!names.has(topic.name)) this.#dropTopic(topic)
    const topics = all.filter((one) => one.errorCode === errors.NONE && !one.isInternal)
    const newFilters = this.#newFilters.splice(0)
    const wanted = topics.filter((topic) => {
      const name = topic.name!
      const reading = this.#reconcileTopic(topic)
      if (reading !== undefined) return !reading.isFollowed
      const filters = this.#knownTopics === null ? subscriptions.filters() : newFilters
      return this.#retainedTopics.has(name) || topicMapper.isWanted(name, filters)
    })
    this.#setKnownTopics(new Set(topics.map(({ name }) => name!)))
    const results = await Promise.allSettled(wanted.map((topic) => this.#follow(topic)))
    const failure = results.find((result) => result.status === 'rejected')
    if (failure === undefined) return void this.#backoff.succeeded()
    // Keep the new filters so that the next refresh retries them.
    replaceRange(this.#newFilters, 0, 0, newFilters)
    if (!this.#isClosed) this.#backoff.failed(failure.reason)
  }

  /**
   * Reconciles a topic's state with the cluster metadata and returns it, if the topic is being
   * read. A topic that was created since the last refresh or save is read from its first record.
   */
  #reconcileTopic({ name, topicId, partitions }: TopicMetadata): TopicFeed | undefined {
    const topic = name!
    const old = this.#topics.get(topic)
    if (old?.topicId === topicId) {
      if (partitions.length !== old.partitionCount) this.#options.reading.invalidateTopic(topic)
      old.partitionCount = partitions.length
      this.#follower.addNewPartitions(topic, partitions.length)
      return old
    }
    if (old !== undefined) this.#dropTopic(old)
    else if (this.#knownTopics?.has(topic) === true) return undefined
    const isFirstRefresh = this.#knownTopics === null
    const filters = isFirstRefresh
      ? this.#restoredFilters
      : [...this.#options.subscriptions.filters()]
    const channels = this.#channelsAtBeginning(topic, filters)
    if (channels.length === 0 && !this.#retainedTopics.has(topic)) return undefined
    return this.restore(topic, { topicId, channels }, isFirstRefresh)
  }

  /** Returns the channels that would have read a topic from its creation, had the feed seen it. */
  #channelsAtBeginning(topic: string, filters: readonly string[]): StoredChannel[] {
    const isWritten = this.#lastRoutes.filterTest(topic)
    const routes = this.#lastRoutes
      .routesFrom(topic)
      .filter(({ retain, filter }) => retain || filters.some((one) => overlap(filter, one)))
    const messages = isWritten !== undefined && filters.some(isWritten) ? [undefined] : []
    return [...messages, ...routes].map((route) => ({ route: route?.name, offsets: {} }))
  }

  /** Starts reading a topic. Rejects with KafkaError, PeerError or ClientError. */
  async #follow({ name, topicId, partitions }: TopicMetadata): Promise<void> {
    const numbers = partitions.map(({ partitionIndex }) => partitionIndex)
    const ends = await listOffsets(this.#options.metadataClient, name!, numbers, LAST_STABLE)
    const topic = this.#topics.get(name!) ?? new TopicFeed(name!, topicId, false, this.#options)
    this.#topics.set(topic.name, topic)
    topic.isFollowed = true
    const starts = topic.start(ends)
    if (starts === undefined) return
    if (topic.reached(({ partition }) => starts.get(partition) ?? Infinity))
      this.#startingTopics.add(topic)
    this.#follower.add(topic.name, starts)
  }

  #dropTopic(topic: TopicFeed): void {
    for (const { sources } of topic.channels) for (const one of sources.values()) one.isGone = true
    this.#startingTopics.delete(topic)
    this.#topics.delete(topic.name)
    this.#follower.remove(topic.name)
    this.#options.reading.invalidateTopic(topic.name)
  }

  async #onRecords(from: TopicPartition, records: readonly DecodedRecord[]): Promise<void> {
    const topic = this.#topics.get(from.topic)
    if (topic === undefined) return
    const ranges = topic.sourcesOf(from.partition).map((source) => ({
      source,
      start: topic.ahead.has(source) ? source.next : 0,
      end: source.channel.limit(from.partition),
    }))
    // Store the retained messages before offering the records, because after a restart the feed
    // resumes after the last record that it offered.
    for (const { source, start, end } of ranges) {
      const { route, needsReread } = source.channel
      if (route?.retain !== true) continue
      const unretained = records.filter(
        ({ offset }) => (needsReread || offset >= start) && offset < end,
      )
      await this.#retain(topic, source, unretained)
    }
    for (const record of records) {
      for (const { source, start, end } of ranges) {
        if (record.offset < start || record.offset >= end) continue
        if (this.#fullSubscribers.size > 0)
          await new Promise<void>((resolve) => this.#roomWaiters.push(resolve))
        if (this.#isClosed || source.isGone) return
        offerRecord(this.#options, source, record)
        source.next = record.offset + 1
      }
    }
  }

  /** Retains the last record for each MQTT topic of a route that has the `retain` option. */
  async #retain(
    { backlog }: TopicFeed,
    source: FeedPartition,
    records: readonly DecodedRecord[],
  ): Promise<void> {
    const { retained, clock } = this.#options
    const { topic: kafkaTopic, partition, channel } = source
    const last = new Map<string, MappedRecord & { record: DecodedRecord }>()
    for (const record of records) {
      const mapped = channel.map(record, partition)
      if (mapped !== undefined) last.set(mapped.topic, { ...mapped, record })
    }
    const newest = [...last].filter(
      ([topic, { record }]) => backlog?.admit(topic, source, record) ?? true,
    )
    const kept = newest.map(([topic, { record, qos, ...mapped }]) => {
      const payload = copyUnpooled(record.value ?? '')
      const headers = headersOf(propertiesOf(mapped.headers))
      const { timestamp, offset } = record
      const writtenAt = Math.max(clock.now(), timestamp)
      const position = { topic: kafkaTopic, partition, offset, writtenAt, source }
      const message = { topic, payload, qos, headers, timestamp, kafkaTopic, position }
      return new Promise<void>((resolve) => retained.keep(message, resolve))
    })
    await Promise.all(kept)
  }
}
