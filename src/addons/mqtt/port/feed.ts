// The live feed from Kafka to the subscribers of the MQTT port. Reads the committed records of the
// subscribed topics, offers each record to the subscribers once, and tracks the position in each
// partition.
//
// If a route is removed between two runs, its retained messages stay, and its queued messages wait
// for it to return. Unread records are skipped if a persistent session subscribes to their Kafka
// topic in the meantime. A client that gets that topic through another route gets only that route's
// messages, with a warning only if an inbound route was edited.
import { pushAll, replaceRange } from '../../../../base/arrays.ts'
import type { Alarm, Clock } from '../../../../base/clock.ts'
import { Backoff } from '../../../../base/retry.ts'
import { errors } from '../../../../protocol/errors.ts'
import { Codecs, type DecodedRecord } from '../../../../protocol/records/index.ts'
import { type Client, TopicFollower, LAST_STABLE, listOffsets } from '../../../client/index.ts'
import type { TopicMetadata, TopicPartition } from '../../../client/index.ts'
import { headersOf, propertiesOf } from '../headers.ts'
import { BacklogOrder } from './backlog-order.ts'
import type { FeedPartition, Subscriber } from './inbox.ts'
import { type FanoutContext, createRecordFanout } from './offers.ts'
import type { RetainedMessages } from './retained.ts'
import { SubscribedTopics } from './subscribed-topics.ts'
import type { MappedTopic } from './topic-mapper.ts'

export interface FeedOptions extends FanoutContext {
  readonly clock: Clock
  readonly reading: Client
  readonly metadataClient: Client
  readonly retained: RetainedMessages
  readonly warn: (line: string) => void
  /** Called when reading from Kafka keeps failing. */
  readonly onRetriableError?: (error: Error) => void
}

/** The feed's position in a topic: the next offset to offer in each partition. */
export interface Progress {
  readonly topicId: string
  readonly offsets: Readonly<Record<number, number>>
  /** The routes that have retained the records before these offsets. Missing up to 0.3.0. */
  readonly routes?: readonly string[] | undefined
  /** Missing up to 0.8.0, and once the topic's routes have changed under this position. */
  readonly routesHash?: string | undefined
}

/** The state of a topic that the feed is reading or is about to read. */
interface TopicState {
  readonly topicId: string
  readonly sources: Map<number, FeedPartition>
  /**
   * The partition count in the last metadata response. `sources` can have more entries, because
   * they are created on demand.
   */
  partitionCount?: number
  /**
   * 'restored' means that the topic has been wanted since startup, so reading resumes from the
   * saved positions (or from the beginning), and its current end offsets are not known yet.
   */
  state: 'restored' | 'waiting' | 'followed'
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
  readonly #topics = new Map<string, TopicState>()
  /**
   * The saved positions that no restored subscription reads with the current routes. They are saved
   * unchanged for a run with other routes, even if a temporary subscriber reads the topic.
   */
  readonly #parked = new Map<string, TopicState>()
  /** The topics that had a saved position at startup. */
  readonly #restoredTopics = new Set<string>()
  /** Those of the restored topics that a subscription may have read through other routes. */
  readonly #reroutedTopics = new Set<string>()
  readonly #subscribedTopics: SubscribedTopics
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
  /** The partitions that are read again from the beginning, with the new routes that need it. */
  readonly #rereads = new Map<FeedPartition, readonly string[]>()
  /** The retained topics whose records from before the start are still being read. */
  readonly #backlogs = new Map<TopicState, BacklogOrder>()
  #roomWaiters: (() => void)[] = []
  #isClosed = false
  #isSuspended = false

  constructor(options: FeedOptions) {
    this.#options = options
    this.#retainedTopics = options.topicMapper.retainedTopics()
    this.#subscribedTopics = new SubscribedTopics(options.topicMapper)
    this.#backoff = options.metadataClient.backoff(options.onRetriableError)
    this.#follower = new TopicFollower({
      client: options.reading,
      codecs: new Codecs(),
      onRetriableError: options.onRetriableError,
      take: (partition, records) => this.#onRecords(partition, records),
      reached: (positionOf) => {
        for (const [one] of this.#rereads)
          if (positionOf(one) >= one.next) this.#rereads.delete(one)
        for (const [state] of this.#backlogs) {
          const sources = [...state.sources.values()]
          if (sources.every((one) => positionOf(one) >= one.liveFrom)) this.#backlogs.delete(state)
        }
      },
      gone: (topic) => {
        options.metadataClient.invalidateTopic(topic)
        // The next refresh finds out whether the topic was deleted.
        const reading = this.#topics.get(topic)
        if (reading !== undefined) reading.state = 'waiting'
      },
    })
  }

  /** Restores the position in a topic from before the restart. Must be called before `start`. */
  restore(topic: string, { topicId, offsets, routes, routesHash }: Progress): void {
    const current = this.#options.topicMapper.retainingRoutes(topic)
    for (const route of routes?.filter((one) => !current.includes(one)) ?? []) {
      const advice = 'Publish an empty retained message to clear each of them'
      this.#options.warn(`Route '${route}' was removed, but its retained messages stay. ${advice}`)
    }
    const added = current.filter((route) => routes?.includes(route) === false)
    this.#topics.set(topic, { topicId, sources: new Map(), state: 'restored' })
    this.#restoredTopics.add(topic)
    if (routesHash !== this.#options.topicMapper.routesHash(topic)) this.#reroutedTopics.add(topic)
    for (const [partition, next] of Object.entries(offsets)) {
      const source = this.source({ topic, partition: Number(partition) })!
      source.next = next
      if (next > 0 && added.length > 0) this.#rereads.set(source, added)
    }
  }

  /** Resumes reading for the restored subscriptions and for the retaining routes. */
  async start(): Promise<void> {
    const { subscriptions, topicMapper } = this.#options
    const filters = (this.#restoredFilters = [...subscriptions.filters()])
    for (const [topic, state] of this.#topics) {
      if (this.#retainedTopics.has(topic) || topicMapper.isWanted(topic, filters)) continue
      this.#parked.set(topic, state)
      this.#topics.delete(topic)
    }
    await this.#refresh()
  }

  /** Saves the live position from now on in the topics of a new persistent subscription. */
  unpark(isSubscribed: (topic: string) => boolean): void {
    for (const [topic, { sources }] of this.#parked) {
      if (!isSubscribed(topic)) continue
      this.#parked.delete(topic)
      // With unchanged routes, the position has only outlived its subscriptions.
      if (!this.#reroutedTopics.has(topic)) continue
      const live = [...(this.#topics.get(topic)?.sources ?? [])]
      if (live.every(([at, { next }]) => next <= (sources.get(at)?.next ?? 0))) continue
      this.#options.warn(
        `A new persistent subscription moves the saved position in Kafka topic ${topic} past unread ` +
          'records. If a removed route was to deliver them, produce them again after restoring it',
      )
    }
  }

  /** Resolves when the new routes with `retain` have read the earlier records. */
  reread(): Promise<void> {
    return this.#waitWhile(() => this.#rereads.size > 0)
  }

  /** Returns the state of a partition, or undefined if its topic is not being read. */
  source({ topic, partition }: TopicPartition): FeedPartition | undefined {
    const reading = this.#topics.get(topic)
    if (reading === undefined) return undefined
    let source = reading.sources.get(partition)
    if (source === undefined) {
      const liveFrom = reading.state === 'restored' ? Infinity : 0
      source = { topic, partition, next: 0, liveFrom, isGone: false }
      reading.sources.set(partition, source)
    }
    return source
  }

  /**
   * Returns the positions to save: those of the retaining routes and of the persistent `filters`.
   * A restored position stays while there is any such filter, because that filter may have read the
   * topic through an earlier route.
   */
  progress(filters: ReadonlySet<string>): [string, Progress][] {
    const { topicMapper } = this.#options
    const all = new Map([...this.#topics, ...this.#parked])
    const isKept = (topic: string): boolean =>
      this.#retainedTopics.has(topic) || (filters.size > 0 && this.#restoredTopics.has(topic))
    const others = [...all.keys()].filter((topic) => !isKept(topic))
    const subscribed = this.#subscribedTopics.among(others, filters)
    return [...all]
      .filter(([topic]) => isKept(topic) || subscribed.has(topic))
      .map(([topic, { topicId, sources }]) => {
        const offsets = Object.fromEntries(Array.from(sources, ([at, { next }]) => [at, next]))
        const unread = [...sources.values()].flatMap((one) => this.#rereads.get(one) ?? [])
        const routes = topicMapper.retainingRoutes(topic).filter((one) => !unread.includes(one))
        const routesHash = this.#reroutedTopics.has(topic)
          ? undefined
          : topicMapper.routesHash(topic)
        return [topic, { topicId, offsets, routes, routesHash }]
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
    this.#parked.clear()
    await this.subscribed([])
  }

  /**
   * Continues at the end of each topic. Resolves when the routes with `retain` have read the
   * existing records, such as those of a seed.
   */
  async resume(): Promise<void> {
    this.#isSuspended = false
    await this.subscribed([])
    const sources = [...this.#topics.values()].flatMap((topic) => [...topic.sources.values()])
    const isBehind = ({ next, liveFrom, isGone }: FeedPartition) => next < liveFrom && !isGone
    await this.#waitWhile(() => sources.some(isBehind))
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

  #isIdle(): boolean {
    if (this.#isSuspended) return true
    return this.#options.subscriptions.isEmpty() && this.#retainedTopics.size === 0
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
      for (const topic of this.#topics.keys()) this.#dropTopic(topic)
      this.#knownTopics = null
      this.#restoredFilters = []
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

  #scheduleRefresh(clock: Clock): void {
    if (this.#isClosed) return
    this.#alarm = clock.at(clock.monotonic() + REFRESH_INTERVAL_MS, () => void this.#refresh())
  }

  async #followWanted(all: readonly TopicMetadata[]): Promise<void> {
    const { topicMapper, subscriptions } = this.#options
    const ids = new Map(all.map(({ name, topicId }) => [name, topicId]))
    for (const topic of this.#topics.keys()) if (!ids.has(topic)) this.#dropTopic(topic)
    for (const [topic, { topicId, sources }] of this.#parked) {
      if (ids.get(topic) === topicId) continue
      for (const source of sources.values()) source.isGone = true
      this.#parked.delete(topic)
    }
    const topics = all.filter((one) => one.errorCode === errors.NONE && !one.isInternal)
    const newFilters = this.#newFilters.splice(0)
    const wanted = topics.filter((topic) => {
      const name = topic.name!
      const reading = this.#reconcileTopic(topic)
      if (reading !== undefined) return reading.state !== 'followed'
      return topicMapper.isWanted(
        name,
        this.#knownTopics === null ? subscriptions.filters() : newFilters,
      )
    })
    this.#knownTopics = new Set(topics.map(({ name }) => name!))
    this.#restoredFilters = []
    const results = await Promise.allSettled(wanted.map((topic) => this.#follow(topic)))
    const failure = results.find((result) => result.status === 'rejected')
    if (failure === undefined) return void this.#backoff.succeeded()
    // Keep the new filters so that the next refresh retries them.
    replaceRange(this.#newFilters, 0, 0, newFilters)
    if (!this.#isClosed) this.#backoff.failed(failure.reason)
  }

  /**
   * Reconciles a topic's state with the cluster metadata and returns it, if the topic is being
   * read. A newly created topic is read from its first record.
   */
  #reconcileTopic({ name, topicId, partitions }: TopicMetadata): TopicState | undefined {
    const { topicMapper, subscriptions } = this.#options
    const topic = name!
    const isFirstRefresh = this.#knownTopics === null
    const old = this.#topics.get(topic)
    if (old?.topicId === topicId) {
      if (partitions.length !== old.partitionCount) this.#options.reading.invalidateTopic(topic)
      old.partitionCount = partitions.length
      this.#follower.addNewPartitions(topic, partitions.length)
      for (const { partitionIndex: partition } of partitions) this.source({ topic, partition })
      return old
    }
    if (old !== undefined) this.#dropTopic(topic)
    else if (this.#knownTopics?.has(topic) === true) return undefined
    const filters = isFirstRefresh ? this.#restoredFilters : subscriptions.filters()
    if (!this.#retainedTopics.has(topic) && !topicMapper.isWanted(topic, filters)) return undefined
    const state = isFirstRefresh ? 'restored' : 'waiting'
    this.#topics.set(topic, { topicId, sources: new Map(), state })
    return this.#topics.get(topic)
  }

  /** Starts reading a topic. Rejects with KafkaError, PeerError or ClientError. */
  async #follow({ name, topicId, partitions }: TopicMetadata): Promise<void> {
    const topic = name!
    const numbers = partitions.map(({ partitionIndex }) => partitionIndex)
    const ends = await listOffsets(this.#options.metadataClient, topic, numbers, LAST_STABLE)
    const known = this.#topics.get(topic)
    const reading = known ?? { topicId, sources: new Map(), state: 'waiting' }
    this.#topics.set(topic, reading)
    const positions = new Map<number, number>()
    for (const [partition, end] of ends) {
      const source = this.source({ topic, partition })!
      // If the log was truncated, new records reuse the lost offsets, so do not start after its
      // end.
      source.next = known === undefined ? end : Math.min(source.next, end)
      source.liveFrom = Math.min(source.liveFrom, end)
      positions.set(partition, this.#rereads.has(source) ? 0 : source.next)
    }
    if (this.#retainedTopics.has(topic)) this.#backlogs.set(reading, new BacklogOrder())
    reading.state = 'followed'
    this.#follower.add(topic, positions)
  }

  #dropTopic(topic: string): void {
    for (const source of this.#topics.get(topic)!.sources.values()) {
      source.isGone = true
      this.#rereads.delete(source)
    }
    this.#backlogs.delete(this.#topics.get(topic)!)
    this.#topics.delete(topic)
    this.#follower.remove(topic)
    this.#options.reading.invalidateTopic(topic)
  }

  async #onRecords(partition: TopicPartition, records: readonly DecodedRecord[]): Promise<void> {
    const source = this.source(partition)
    if (source === undefined) return
    // Store the retained messages before offering the records, because after a restart the feed
    // resumes after the last record that it offered.
    if (this.#retainedTopics.has(source.topic)) await this.#retain(source, records)
    const offer = createRecordFanout(this.#options, source)
    const from = this.#rereads.has(source) ? source.next : 0
    for (const record of records) {
      if (record.offset < from) continue
      if (this.#fullSubscribers.size > 0)
        await new Promise<void>((resolve) => this.#roomWaiters.push(resolve))
      if (this.#isClosed || source.isGone) return
      offer(record)
      source.next = record.offset + 1
    }
  }

  /** Retains the last record for each MQTT topic of the routes that have the `retain` option. */
  async #retain(source: FeedPartition, records: readonly DecodedRecord[]): Promise<void> {
    const { topicMapper, retained, clock } = this.#options
    const { topic: kafkaTopic, partition } = source
    const mappedTopicsOf = topicMapper.of(kafkaTopic)
    const last = new Map<string, MappedTopic & { record: DecodedRecord }>()
    for (const record of records) {
      const only = record.offset < source.next ? this.#rereads.get(source) : undefined
      for (const mapped of mappedTopicsOf(record)) {
        const { topic, route } = mapped
        if (route?.retain && only?.includes(route.name) !== false)
          last.set(topic, { ...mapped, record })
      }
    }
    const backlog = this.#backlogs.get(this.#topics.get(kafkaTopic)!)
    const newest = [...last].filter(
      ([topic, { record }]) => backlog?.admit(topic, source, record) ?? true,
    )
    const kept = newest.map(([topic, { record, qos, ...mapped }]) => {
      const payload = Buffer.from(record.value ?? [])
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
