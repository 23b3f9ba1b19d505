// The feed's state in one Kafka topic: its channels, and the inbound routes of earlier runs.
//
// An edit of the routes between two runs neither loses nor invents a message:
// - A new outbound route starts at the end of the topic, or with `retain` at the beginning. If it
//   replaces another route, it only retains the earlier records, and sends them to no session.
// - A removed outbound route still delivers the records from before its removal, and continues from
//   there if it returns, unless a new route has replaced it in the meantime.
// - A record remains an MQTT message if the inbound routes of its time have written it.
import type { DecodedRecord } from '../../../../protocol/records/index.ts'
import { COPY, ERROR_HEADER, headerText, qosOf, TOPIC_HEADER } from '../headers.ts'
import { MAX_EARLIER_ROUTE_SETS } from '../limits.ts'
import { type OutwardRoute, topicOfRecord } from '../outward-routes.ts'
import { invalidTopicName, MAX_TEXT_BYTES } from '../protocol/topic-filter.ts'
import { type AnyRoute, outboundRoutes, parseStoredRoutes } from '../routes.ts'
import { BacklogOrder } from './backlog-order.ts'
import { Channel, type MappedRecord, type Offsets, type StoredChannel } from './channel.ts'
import type { FeedPartition, PartitionOffsets } from './inbox.ts'
import { type StoredRoutes, TopicMapper } from './topic-mapper.ts'

/** The saved form of a `TopicFeed`. */
export interface Progress {
  readonly topicId: string
  readonly channels: readonly StoredChannel[]
  readonly earlier?:
    | readonly (StoredRoutes & { readonly until?: Offsets | undefined })[]
    | undefined
}

export interface TopicFeedOptions {
  readonly topicMapper: TopicMapper
  readonly warnOfRoute: (route: AnyRoute, line: string) => void
}

/** Inbound routes that have been edited, and the end of the topic at that time. */
interface EarlierRoutes {
  readonly mapper: TopicMapper
  readonly isWritten: ReturnType<TopicMapper['filterTest']>
  until: Offsets | undefined
}

export class TopicFeed {
  readonly name: string
  readonly topicId: string
  readonly channels: Channel[]
  /** The partition count in the last metadata response. */
  partitionCount: number | undefined
  isFollowed = false
  /** Set while the records that existed at the start are being retained. */
  backlog: BacklogOrder | undefined
  /** The positions that are ahead of the offsets at which the topic is being read. */
  readonly ahead = new Set<FeedPartition>()
  readonly #options: TopicFeedOptions
  readonly #isRestored: boolean
  readonly #isWritten: EarlierRoutes['isWritten']
  #earlier: EarlierRoutes[] = []

  /** All channels start at the end of the topic, unless `restore` gives them a position. */
  constructor(name: string, topicId: string, isRestored: boolean, options: TopicFeedOptions) {
    this.name = name
    this.topicId = topicId
    this.#options = options
    this.#isRestored = isRestored
    this.#isWritten = options.topicMapper.filterTest(name)
    // Of two routes that differ only in `retain`, the one with that option comes last and counts.
    const routes = options.topicMapper
      .routesFrom(name)
      .toSorted((one, other) => Number(one.retain) - Number(other.retain))
    const distinct = new Map(routes.map((route) => [route.mapping, route])).values()
    this.channels = [null, ...distinct].map((route) => this.#createChannel(route))
    for (const channel of this.channels) channel.needsReread = channel.route?.retain === true
  }

  /** Continues from saved positions. `lastRoutes` are the routes of the run that saved them. */
  restore({ channels, earlier = [] }: Progress, lastRoutes: TopicMapper): void {
    for (const stored of channels) {
      if (stored.route === undefined) this.channels[0]!.restore(stored)
      for (const route of outboundRoutes(parseStoredRoutes(stored.route ? [stored.route] : [])))
        this.#restoreRoute(route, stored)
    }
    this.#startNewRoutes(lastRoutes)
    const [last, now] = [lastRoutes, this.#options.topicMapper].map((mapper) =>
      mapper.storedInto(this.name),
    )
    const isEdited = JSON.stringify(last) !== JSON.stringify(now)
    const all = isEdited ? [...earlier, { ...last!, until: undefined }] : earlier
    if (this.channels[0]!.isNew) return
    this.#earlier = all.slice(-MAX_EARLIER_ROUTE_SETS).map(({ until, ...routes }) => {
      const mapper = TopicMapper.parse(routes)
      return { mapper, isWritten: mapper.filterTest(this.name), until }
    })
  }

  #startNewRoutes(lastRoutes: TopicMapper): void {
    const lastNames = ['', ...lastRoutes.routesFrom(this.name).map(({ mapping }) => mapping)]
    const added = this.channels.filter(
      ({ name, isRemoved }) => !isRemoved && !lastNames.includes(name),
    )
    const gone = this.channels.filter(
      ({ name, isRemoved }) => isRemoved && lastNames.includes(name),
    )
    for (const channel of gone) channel.isReplaced ||= added.length > 0
    for (const channel of gone.length === 0 ? added : []) {
      if (channel.isNew && channel.route!.retain) channel.restore({ offsets: {} })
    }
  }

  #restoreRoute(route: OutwardRoute, stored: StoredChannel): void {
    let channel = this.channels.find(({ name }) => name === route.mapping)
    if (channel === undefined) {
      channel = this.#createChannel(route)
      channel.isRemoved = true
      this.channels.push(channel)
    }
    channel.restore(stored)
    channel.needsReread &&= !route.retain
  }

  /** Forgets the earlier routes whose messages no subscriber waits for. */
  forgetEarlierRoutes(lowestOwed: PartitionOffsets): void {
    const isOwed = ([partition, end]: [string, number]): boolean => {
      const source = this.channels[0]!.source(Number(partition))
      return Math.min(source.next, lowestOwed.get(source) ?? Infinity) < end
    }
    this.#earlier = this.#earlier.filter(
      ({ until }) => !until || Object.entries(until).some(isOwed),
    )
  }

  /** Returns the saved form with these channels, or undefined if none of them has a position. */
  toStored(isKept: (channel: Channel) => boolean): Progress | undefined {
    const kept = this.channels.filter((channel) => !channel.isNew && isKept(channel))
    if (kept.length === 0) return undefined
    const earlier = this.#earlier.map(({ mapper, until }) => ({ ...mapper.stored, until }))
    const channels = kept.map((channel) => channel.toStored())
    return { topicId: this.topicId, channels, earlier: earlier.length > 0 ? earlier : undefined }
  }

  /**
   * Applies the end offsets of the topic, and returns the offsets to read it from. Returns
   * undefined if no channel needs its records.
   */
  start(ends: ReadonlyMap<number, number>): Map<number, number> | undefined {
    for (const channel of this.channels) channel.start(ends)
    for (const routes of this.#earlier) routes.until ??= Object.fromEntries(ends)
    if (this.channels.some(({ route }) => route?.retain)) this.backlog = new BacklogOrder()
    const starts = new Map<number, number>()
    let isNeeded = false
    for (const [partition, end] of ends) {
      const sources = this.sourcesOf(partition)
      const offsets = sources.map(({ next, channel }) => (channel.needsReread ? 0 : next))
      const start = offsets.reduce((lowest, offset) => Math.min(lowest, offset), end)
      for (const source of sources) if (source.next > start) this.ahead.add(source)
      starts.set(partition, start)
      isNeeded ||= sources.length > 0
    }
    if (!isNeeded) this.backlog = undefined
    return isNeeded ? starts : undefined
  }

  /** Returns the positions of the channels that still take records of a partition. */
  sourcesOf(partition: number): FeedPartition[] {
    const hasMessages = this.#isWritten !== undefined || this.#earlier.length > 0
    return this.channels
      .filter(({ route }) => route !== null || hasMessages)
      .map((channel) => channel.source(partition))
      .filter(({ next, channel }) => next < channel.limit(partition))
  }

  /**
   * Notes how far the topic has been read. Returns false once there is no need to call it again.
   */
  reached(positionOf: (source: FeedPartition) => number): boolean {
    for (const source of this.ahead)
      if (positionOf(source) >= source.next) this.ahead.delete(source)
    for (const channel of this.channels)
      channel.needsReread &&= [...channel.sources.values()].some((one) => this.ahead.has(one))
    const sources = [...this.channels[0]!.sources.values()]
    if (sources.every((one) => positionOf(one) >= one.liveFrom)) this.backlog = undefined
    return this.ahead.size > 0 || this.backlog !== undefined
  }

  #createChannel(route: OutwardRoute | null): Channel {
    return new Channel({
      topic: this.name,
      route,
      isRestored: this.#isRestored,
      isWritten: (filter) =>
        this.#isWritten?.(filter) || this.#earlier.some(({ isWritten }) => isWritten?.(filter)),
      map: (record, partition) =>
        route === null
          ? this.#asMessage(record, partition)
          : this.#viaRoute(route, record, partition),
    })
  }

  #asMessage(record: DecodedRecord, partition: number): MappedRecord | undefined {
    const topic = headerText(record.headers, TOPIC_HEADER)
    if (topic === undefined || record.headers.some(({ key }) => key === COPY.key)) return undefined
    const writers = this.#writersOf(record, partition, topic)
    if (writers.length === 0) return undefined
    const isForged = writers.every((mapper) => mapper.isForged(topic, this.name))
    const isDeadLetter = writers[0]!.stored.deadLetterTopic === this.name
    const headers = isDeadLetter
      ? record.headers.filter(({ key }) => key !== ERROR_HEADER)
      : record.headers
    return { topic, qos: qosOf(headers), headers, isForged }
  }

  #viaRoute(
    route: OutwardRoute,
    record: DecodedRecord,
    partition: number,
  ): MappedRecord | undefined {
    const { topicMapper, warnOfRoute } = this.#options
    const topic = topicOfRecord(route, record)
    if (typeof topic !== 'string') {
      warnOfRoute(route, `Kafka-to-MQTT route '${route.text}' skipped a record: ${topic.reason}`)
      return undefined
    }
    const origin = headerText(record.headers, TOPIC_HEADER)
    const isMessage = origin !== undefined && this.#writersOf(record, partition, origin).length > 0
    if (isMessage && origin === topic) return undefined
    const headers = isMessage
      ? record.headers
      : topicMapper.destinations.deliveryHeaders(this.name, record.headers)
    return { topic, qos: qosOf(headers) === 2 ? 2 : 1, headers, isForged: false }
  }

  /** Returns the sets of routes that can have written a record for this MQTT topic. */
  #writersOf({ headers, offset }: DecodedRecord, partition: number, topic: string): TopicMapper[] {
    // Any Kafka client could have written the header.
    if (invalidTopicName(topic) !== undefined || Buffer.byteLength(topic) > MAX_TEXT_BYTES)
      return []
    const mappers = [this.#options.topicMapper]
    for (const { mapper, until } of this.#earlier) {
      if (until === undefined || offset < (until[partition] ?? 0)) mappers.push(mapper)
    }
    return mappers.filter((mapper) => mapper.hasWritten(this.name, topic, headers))
  }
}
