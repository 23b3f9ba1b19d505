// From Kafka to the subscribers of our own port: reads the committed records of the topics that
// somebody has subscribed to, and offers each of them once. Owns how far each partition is read.
import { pushAll, replaceRange } from '../../../base/arrays.ts'
import type { Alarm, Clock } from '../../../base/clock.ts'
import { errors } from '../../../protocol/errors.ts'
import { Codecs, type DecodedRecord } from '../../../protocol/records/index.ts'
import { Backoff } from '../../client/backoff.ts'
import { asError } from '../../client/errors.ts'
import { type Client, Follower, LAST_STABLE, listOffsets } from '../../client/index.ts'
import type { TopicMetadata, TopicPartition } from '../../client/index.ts'
import { headersOf, propertiesOf } from './headers.ts'
import type { Source, Subscriber } from './inbox.ts'
import { type Audience, offering } from './offers.ts'
import type { Qos } from './publish.ts'
import type { RetainedMessages } from './retained.ts'

export interface FeedOptions extends Audience {
  readonly clock: Clock
  readonly reading: Client
  readonly asking: Client
  readonly retained: RetainedMessages
  /** Called when reading from Kafka keeps failing. */
  readonly trouble?: (error: Error) => void
}

/** How far a topic has been offered: the next offset of each partition. */
export interface Progress {
  readonly topicId: string
  readonly offsets: Readonly<Record<number, number>>
}

/** A topic that is read, or is going to be. */
interface Reading {
  readonly topicId: string
  readonly sources: Map<number, Source>
  /** From the last metadata response. `sources` can have more entries: they are created on demand. */
  partitionCount?: number
  /** 'restored': it was read in an earlier run, and its end of today is not known yet. */
  state: 'restored' | 'waiting' | 'followed'
}

const LOOK_AGAIN_MS = 1000

export class Feed {
  readonly #options: FeedOptions
  readonly #follower: Follower
  /** Reports topic lookups that keep failing. They are repeated at a fixed interval. */
  readonly #backoff: Backoff
  /** Read whether somebody subscribes or not. */
  readonly #retainedTopics: ReadonlySet<string>
  /** Topics are read until nobody subscribes to anything. */
  readonly #readings = new Map<string, Reading>()
  /** Topics that were there at the last look: others are new, and read from their beginning. */
  #known: ReadonlySet<string> | null = null
  /** Filters that the known topics have not been compared with. */
  #newFilters: string[] = []
  /** Of an earlier run, until the first look. */
  #restoredFilters: readonly string[] = []
  /** The look at the topics that is under way; false when Kafka did not answer. */
  #looking: Promise<boolean> | null = null
  #alarm: Alarm | null = null
  readonly #full = new Set<Subscriber>()
  #whenFree: (() => void)[] = []
  #isClosed = false

  constructor(options: FeedOptions) {
    this.#options = options
    this.#retainedTopics = options.appearances.retainedTopics()
    this.#backoff = new Backoff(options.asking, options.trouble)
    this.#follower = new Follower({
      client: options.reading,
      asking: options.asking,
      codecs: new Codecs(),
      trouble: options.trouble,
      take: (partition, records) => this.#take(partition, records),
      gone: (topic) => {
        // The next look finds out whether it was deleted.
        const reading = this.#readings.get(topic)
        if (reading !== undefined) reading.state = 'waiting'
      },
    })
  }

  /** Takes over how far an earlier run has read a topic. Before `start`. */
  restore(topic: string, { topicId, offsets }: Progress): void {
    this.#readings.set(topic, { topicId, sources: new Map(), state: 'restored' })
    for (const [partition, next] of Object.entries(offsets)) {
      this.source({ topic, partition: Number(partition) })!.next = next
    }
  }

  /** Goes on reading for the subscriptions that are there by now, and for retained messages. */
  start(): void {
    this.#restoredFilters = [...this.#options.subscriptions.filters()]
    void this.#look()
  }

  /** undefined: its topic is not read. */
  source({ topic, partition }: TopicPartition): Source | undefined {
    const reading = this.#readings.get(topic)
    if (reading === undefined) return undefined
    let source = reading.sources.get(partition)
    if (source === undefined) {
      const liveFrom = reading.state === 'restored' ? Infinity : 0
      source = { topic, partition, next: 0, liveFrom, isGone: false }
      reading.sources.set(partition, source)
    }
    return source
  }

  /** By topic. `isForSessions`: of all that are read, not only of those that are retained. */
  progress(isForSessions: boolean): [string, Progress][] {
    return [...this.#readings]
      .filter(([topic]) => isForSessions || this.#retainedTopics.has(topic))
      .map(([topic, { topicId, sources }]) => {
        const offsets = Object.fromEntries(Array.from(sources, ([at, { next }]) => [at, next]))
        return [topic, { topicId, offsets }]
      })
  }

  /** Settles when nothing more is missed of what these filters match. */
  async subscribed(filters: readonly string[]): Promise<void> {
    pushAll(this.#newFilters, filters)
    // A look that has begun may not have seen the newest subscription.
    await this.#looking
    while (!(await this.#look()) && !this.#isClosed) {
      await this.#options.asking.sleep(LOOK_AGAIN_MS)
    }
  }

  /** Messages have been written to a topic: it may be new. */
  written(topic: string): void {
    if (this.#known === null || this.#known.has(topic)) return
    void this.#look()
  }

  /** A subscriber cannot take more for now, or can again. */
  fullness(subscriber: Subscriber, isFull: boolean): void {
    if (isFull) this.#full.add(subscriber)
    else this.#full.delete(subscriber)
    if (this.#full.size === 0) for (const run of this.#whenFree.splice(0)) run()
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
    this.#follower.close()
    for (const run of this.#whenFree.splice(0)) run()
  }

  #isIdle(): boolean {
    return this.#options.subscriptions.isEmpty() && this.#retainedTopics.size === 0
  }

  /** Compares topics and subscriptions; callers during one look share it. Never rejects. */
  #look(): Promise<boolean> {
    // Cleared by a callback: a look without subscribers is over before its promise is assigned.
    this.#looking ??= this.#lookOnce().finally(() => (this.#looking = null))
    return this.#looking
  }

  async #lookOnce(): Promise<boolean> {
    this.#alarm?.cancel()
    const { asking, clock } = this.#options
    if (this.#isClosed) return true
    if (this.#isIdle()) {
      for (const topic of this.#readings.keys()) this.#drop(topic)
      this.#known = null
      this.#restoredFilters = []
      return true
    }
    const reply = await asking.metadata(null).catch((error: unknown) => {
      if (!this.#isClosed) this.#backoff.failed(asError(error))
      return null
    })
    if (reply !== null) await this.#followWanted(reply.topics)
    this.#lookLater(clock)
    return reply !== null
  }

  #lookLater(clock: Clock): void {
    if (this.#isClosed) return
    this.#alarm = clock.at(clock.monotonic() + LOOK_AGAIN_MS, () => void this.#look())
  }

  async #followWanted(all: readonly TopicMetadata[]): Promise<void> {
    const { appearances, subscriptions } = this.#options
    const listed = new Set(all.map(({ name }) => name))
    for (const topic of this.#readings.keys()) if (!listed.has(topic)) this.#drop(topic)
    const topics = all.filter((one) => one.errorCode === errors.NONE && !one.isInternal)
    const newFilters = this.#newFilters.splice(0)
    const wanted = topics.filter((topic) => {
      const name = topic.name!
      const reading = this.#compare(topic)
      if (reading !== undefined) return reading.state !== 'followed'
      return appearances.isWanted(name, this.#known === null ? subscriptions.filters() : newFilters)
    })
    this.#known = new Set(topics.map(({ name }) => name!))
    this.#restoredFilters = []
    const results = await Promise.allSettled(wanted.map((topic) => this.#follow(topic)))
    const failure = results.find((result) => result.status === 'rejected')
    if (failure === undefined) return this.#backoff.succeeded()
    // The next look tries them again.
    replaceRange(this.#newFilters, 0, 0, newFilters)
    if (!this.#isClosed) this.#backoff.failed(asError(failure.reason))
  }

  /** The reading of a topic as the cluster has it now. A new one begins at its first record. */
  #compare({ name, topicId, partitions }: TopicMetadata): Reading | undefined {
    const { appearances, subscriptions } = this.#options
    const topic = name!
    const isFirstLook = this.#known === null
    const isWanted = (): boolean =>
      this.#retainedTopics.has(topic) ||
      appearances.isWanted(topic, isFirstLook ? this.#restoredFilters : subscriptions.filters())
    const old = this.#readings.get(topic)
    if (old?.topicId === topicId && (!isFirstLook || isWanted())) {
      if (partitions.length !== old.partitionCount) this.#options.reading.forget(topic)
      old.partitionCount = partitions.length
      for (const { partitionIndex: partition } of partitions) this.source({ topic, partition })
      return old
    }
    if (old !== undefined) this.#drop(topic)
    else if (this.#known?.has(topic) === true) return undefined
    if (!isWanted()) return undefined
    const state = isFirstLook ? 'restored' : 'waiting'
    this.#readings.set(topic, { topicId, sources: new Map(), state })
    return this.#readings.get(topic)
  }

  /** Rejects with KafkaError, PeerError, ClientError. */
  async #follow({ name, topicId, partitions }: TopicMetadata): Promise<void> {
    const topic = name!
    const numbers = partitions.map(({ partitionIndex }) => partitionIndex)
    const ends = await listOffsets(this.#options.asking, topic, numbers, LAST_STABLE)
    const known = this.#readings.get(topic)
    const reading = known ?? { topicId, sources: new Map(), state: 'waiting' }
    this.#readings.set(topic, reading)
    const positions = new Map<number, number>()
    for (const [partition, end] of ends) {
      const source = this.source({ topic, partition })!
      // A log may have lost its end, and new records have those offsets then.
      source.next = known === undefined ? end : Math.min(source.next, end)
      source.liveFrom = Math.min(source.liveFrom, end)
      positions.set(partition, source.next)
    }
    reading.state = 'followed'
    this.#follower.add(topic, positions)
  }

  #drop(topic: string): void {
    for (const source of this.#readings.get(topic)!.sources.values()) source.isGone = true
    this.#readings.delete(topic)
    this.#follower.remove(topic)
    this.#options.reading.forget(topic)
  }

  async #take(partition: TopicPartition, records: readonly DecodedRecord[]): Promise<void> {
    const source = this.source(partition)
    if (source === undefined) return
    // First, because a restart goes on behind the records that were offered.
    if (this.#retainedTopics.has(source.topic)) await this.#retain(source, records)
    const offer = offering(this.#options, source)
    for (const record of records) {
      if (this.#full.size > 0) await new Promise<void>((resolve) => this.#whenFree.push(resolve))
      if (this.#isClosed || source.isGone) return
      offer(record)
      source.next = record.offset + 1
    }
  }

  /** Keeps the last record of each MQTT topic of the routes that ask for it. */
  async #retain(source: Source, records: readonly DecodedRecord[]): Promise<void> {
    const { appearances, retained, clock } = this.#options
    const { topic: kafkaTopic, partition } = source
    const appearancesOf = appearances.of(kafkaTopic)
    const last = new Map<string, { record: DecodedRecord; qos: Qos }>()
    for (const record of records) {
      for (const { topic, qos, route } of appearancesOf(record)) {
        if (route?.retain === true) last.set(topic, { record, qos })
      }
    }
    const kept = Array.from(last, ([topic, { record, qos }]) => {
      const payload = Buffer.from(record.value ?? [])
      const headers = headersOf(propertiesOf(record.headers))
      const { timestamp, offset } = record
      const writtenAt = Math.max(clock.now(), timestamp)
      const position = { topic: kafkaTopic, partition, offset, writtenAt, source }
      const message = { topic, payload, qos, headers, timestamp, kafkaTopic, position }
      return new Promise<void>((resolve) => retained.keep(message, resolve))
    })
    await Promise.all(kept)
  }
}
