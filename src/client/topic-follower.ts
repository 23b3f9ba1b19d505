// Continuously reads the committed records of many topics, with one Fetch in flight per leader
// regardless of the number of topics. It uses no consumer group and commits no offsets. A slow
// `take` callback applies backpressure.
import { Fetch } from '../../protocol/api/01-fetch.ts'
import { errors } from '../../protocol/errors.ts'
import type { Codecs, DecodedRecord } from '../../protocol/records/index.ts'
import type { ResponseOf } from '../../protocol/schema/message.ts'
import { createAbortedFilter } from './aborted.ts'
import { Backoff } from './backoff.ts'
import type { Client, TopicMetadata } from './client.ts'
import { decodedParts, EARLIEST, listOffsets } from './consume.ts'
import { asError, KafkaError } from './errors.ts'
import { hasOlderEpoch } from './leader-epochs.ts'
import { nameOf, runsByTopic, type TopicPartition } from './topic-partition.ts'

export interface TopicFollowerOptions {
  /**
   * A client used only for fetching, because a Fetch that waits for records blocks the requests
   * after it.
   */
  readonly client: Client
  /** A second client for offset lookups, which must not wait behind a Fetch. */
  readonly asking: Client
  readonly codecs: Codecs
  /**
   * Called with the records of one partition. The next records are read after its promise settles.
   */
  readonly take: (from: TopicPartition, records: readonly DecodedRecord[]) => Promise<void> | void
  /** Called when a topic has been deleted or recreated. The follower stops reading that topic. */
  readonly gone: (topic: string) => void
  /** Called once for each failure that persists. The follower keeps retrying. */
  readonly trouble?: ((error: Error) => void) | undefined
}

const MAX_WAIT_MS = 200
const MAX_BYTES = 8 * 1024 * 1024
const PARTITION_BYTES = 256 * 1024
const DELETED_TOPIC_ERRORS: readonly number[] = [
  errors.UNKNOWN_TOPIC_OR_PARTITION,
  errors.UNKNOWN_TOPIC_ID,
  errors.INCONSISTENT_TOPIC_ID,
]

/** One topic entry of a Fetch request. */
interface FetchTopic {
  readonly topic: string
  readonly topicId: string
  readonly partitions: readonly {
    readonly partition: number
    readonly fetchOffset: number
    readonly partitionMaxBytes: number
  }[]
}

type PartitionResponse = ResponseOf<typeof Fetch>['responses'][number]['partitions'][number]

export class TopicFollower {
  readonly #options: TopicFollowerOptions
  /** The next offset of each partition, by topic. */
  readonly #topics = new Map<string, Map<number, number>>()
  /**
   * The newest metadata that was used for each topic. Its topic id identifies the topic that the
   * offsets belong to.
   */
  readonly #metadata = new Map<string, TopicMetadata>()
  /** Running deliveries, by partition name. */
  readonly #deliveries = new Map<string, Promise<void>>()
  /** The leaders that have a running fetch loop. */
  readonly #reading = new Set<number>()
  /** The retry backoff for each leader. */
  readonly #backoffs = new Map<number, Backoff>()
  /**
   * When each partition last returned records, as a value of the `#served` counter. The outer key
   * is the topic's map in `#topics`. A Fetch lists the least recently served partitions first.
   */
  readonly #servedAt = new WeakMap<Map<number, number>, Map<number, number>>()
  #served = 0
  #isLookingUp = false
  #isClosed = false

  constructor(options: TopicFollowerOptions) {
    this.#options = options
  }

  /**
   * Starts reading a topic. `from` maps partitions to their start offsets, and any other partition
   * is read from the beginning.
   */
  add(topic: string, from: ReadonlyMap<number, number>): void {
    if (this.#isClosed || this.#topics.has(topic)) return
    this.#topics.set(topic, new Map(from))
    this.#metadata.delete(topic)
    this.#startFetchLoops()
  }

  remove(topic: string): void {
    this.#topics.delete(topic)
    this.#metadata.delete(topic)
  }

  close(): void {
    this.#isClosed = true
    this.#topics.clear()
  }

  /** Starts a fetch loop for every leader that has none, and looks up unknown leaders. */
  #startFetchLoops(): void {
    for (const name of this.#topics.keys()) {
      for (const { leaderId } of this.#metadataOf(name)?.partitions ?? []) {
        if (leaderId < 0 || this.#reading.has(leaderId)) continue
        this.#reading.add(leaderId)
        void this.#readFrom(leaderId)
      }
    }
    if (!this.#isLookingUp && this.#leaderless().length > 0) void this.#lookUp()
  }

  /**
   * Returns a topic's cached metadata. A recreated topic is reported as gone, and stale metadata is
   * discarded.
   */
  #metadataOf(name: string): TopicMetadata | undefined {
    const { client } = this.#options
    const found = client.cachedTopic(name)
    if (found === undefined) return undefined
    const known = this.#metadata.get(name) ?? found
    if (found.topicId !== known.topicId) this.#dropTopic(name)
    else if (hasOlderEpoch(found, known)) client.forget(name)
    else {
      this.#metadata.set(name, found)
      return found
    }
    return undefined
  }

  /** Returns the topics that have a partition with an unknown leader. */
  #leaderless(): string[] {
    const { client } = this.#options
    return [...this.#topics.keys()].filter(
      (name) => client.cachedTopic(name)?.partitions.some(({ leaderId }) => leaderId < 0) ?? true,
    )
  }

  /**
   * Refreshes metadata until all leaders are known. The other partitions are read in the meantime.
   */
  async #lookUp(): Promise<void> {
    const { client, trouble } = this.#options
    const backoff = new Backoff(client, trouble)
    this.#isLookingUp = true
    for (let names = this.#leaderless(); names.length > 0; names = this.#leaderless()) {
      try {
        const { topics } = await client.metadata(names)
        for (const { name, errorCode } of topics) {
          if (errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) this.#dropTopic(name!)
        }
        this.#startFetchLoops()
        const left = new Set(this.#leaderless())
        const failed = topics.find(({ name }) => left.has(name!))
        if (failed === undefined) continue
        const code = failed.errorCode || errors.LEADER_NOT_AVAILABLE
        throw new KafkaError(code, `topic ${failed.name}`)
      } catch (error) {
        if (!this.#isClosed) await client.sleep(backoff.failed(asError(error)))
      }
    }
    this.#isLookingUp = false
    // Another user of the client may have filled its metadata cache during the backoff.
    this.#startFetchLoops()
  }

  /**
   * Fetches from a broker until it leads none of the partitions or a fetch fails. Never rejects.
   */
  async #readFrom(leader: number): Promise<void> {
    const { client, trouble } = this.#options
    const backoff = this.#backoffs.get(leader) ?? new Backoff(client, trouble)
    this.#backoffs.set(leader, backoff)
    // Topics that are added in the same tick share the first request.
    await Promise.resolve()
    for (
      let topics = this.#fetchTopicsFor(leader);
      topics.length > 0;
      topics = this.#fetchTopicsFor(leader)
    ) {
      try {
        await this.#read(leader, topics)
        backoff.succeeded()
      } catch (error) {
        if (this.#isClosed) break
        for (const { topic } of topics) client.forget(topic)
        await client.sleep(backoff.failed(asError(error)))
        break
      }
      this.#startFetchLoops()
    }
    this.#reading.delete(leader)
    this.#startFetchLoops()
  }

  /**
   * Returns the partitions to fetch from a leader. The most recently served partitions come last,
   * so that no partition starves.
   */
  #fetchTopicsFor(leader: number): FetchTopic[] {
    const led = [...this.#topics].flatMap(([topic, positions]) => {
      const { topicId = '', partitions = [] } = this.#metadataOf(topic) ?? {}
      return partitions
        .filter(({ leaderId }) => leaderId === leader)
        .map(({ partitionIndex: partition }) => {
          // A partition that was added later is read from its beginning.
          const fetchOffset = positions.get(partition) ?? 0
          const servedAt = this.#servedAt.get(positions)?.get(partition) ?? 0
          return { topic, topicId, partition, fetchOffset, servedAt }
        })
    })
    led.sort((one, other) => one.servedAt - other.servedAt)
    return runsByTopic(led).map(([topic, run]) => ({
      topic,
      topicId: run[0]!.topicId,
      partitions: run.map(({ partition, fetchOffset }) => {
        return { partition, fetchOffset, partitionMaxBytes: PARTITION_BYTES }
      }),
    }))
  }

  async #read(leader: number, topics: readonly FetchTopic[]): Promise<void> {
    const { client } = this.#options
    const asked = new Map(topics.map(({ topic }) => [topic, this.#topics.get(topic)]))
    const limits = { maxWaitMs: MAX_WAIT_MS, minBytes: 1, maxBytes: MAX_BYTES, isolationLevel: 1 }
    const reply = await client.send(
      Fetch,
      { ...limits, topics, forgottenTopicsData: [] },
      { to: leader },
    )
    if (reply.errorCode !== errors.NONE) throw new KafkaError(reply.errorCode, 'Failed to fetch')
    let failure: Error | undefined
    for (const { topic, topicId, partitions } of reply.responses) {
      // The response identifies topics by name up to version 12, and by id from version 13.
      const name = topic || (topics.find((each) => each.topicId === topicId)?.topic ?? '')
      const positions = asked.get(name)
      for (const answer of partitions) {
        // The topic may have been removed, or added again with other offsets.
        if (positions === undefined || positions !== this.#topics.get(name)) break
        const source = { topic: name, partition: answer.partitionIndex }
        try {
          if (answer.errorCode === errors.NONE)
            await this.#deliverInOrder(source, positions, answer)
          else await this.#recover(source, positions, answer.errorCode)
        } catch (error) {
          // The other partitions of the response are still delivered.
          failure ??= asError(error)
        }
      }
    }
    if (failure !== undefined) throw failure
  }

  /**
   * Delivers a partition's records after any earlier delivery has finished. After a leader change,
   * `take` may still be processing records from the former leader.
   */
  async #deliverInOrder(
    source: TopicPartition,
    positions: Map<number, number>,
    answer: PartitionResponse,
  ): Promise<void> {
    const { records } = answer
    if (records === null || records.length === 0) return
    const name = nameOf(source)
    // A failed delivery is reported by the fetch that started it.
    while (this.#deliveries.has(name)) await Promise.allSettled([this.#deliveries.get(name)!])
    if (positions !== this.#topics.get(source.topic)) return
    const delivery = this.#deliver(source, positions, { ...answer, records }).finally(() => {
      this.#deliveries.delete(name)
    })
    this.#deliveries.set(name, delivery)
    await delivery
  }

  async #deliver(
    source: TopicPartition,
    positions: Map<number, number>,
    { records, abortedTransactions }: PartitionResponse & { readonly records: Uint8Array },
  ): Promise<void> {
    const { client, codecs, take } = this.#options
    const { partition } = source
    const servedAt = this.#servedAt.get(positions) ?? new Map<number, number>()
    this.#servedAt.set(positions, servedAt.set(partition, ++this.#served))
    const isAborted = createAbortedFilter(records, abortedTransactions ?? [])
    let found: DecodedRecord[] = []
    try {
      for (const part of decodedParts(records, codecs)) {
        // After a leader change two responses can overlap, so the position must only move forward.
        const from = positions.get(partition) ?? 0
        const committed = isAborted(part.batch.baseOffset) ? [] : part.records
        for (const record of committed) if (record.offset >= from) found.push(record)
        const next = part.hasMore ? (found.at(-1)?.offset ?? -1) + 1 : part.batch.nextOffset
        positions.set(partition, Math.max(from, next))
        if (!part.hasMore) continue
        const taken = found
        found = []
        if (taken.length > 0) await take(source, taken)
        await client.pause()
      }
    } finally {
      // Deliver these records even if a later batch could not be decoded.
      if (found.length > 0) await take(source, found)
    }
  }

  async #recover(
    { topic, partition }: TopicPartition,
    positions: Map<number, number>,
    errorCode: number,
  ): Promise<void> {
    if (errorCode === errors.OFFSET_OUT_OF_RANGE) {
      const start = await listOffsets(this.#options.asking, topic, [partition], EARLIEST)
      positions.set(partition, start.get(partition) ?? 0)
    } else if (DELETED_TOPIC_ERRORS.includes(errorCode)) this.#dropTopic(topic)
    else throw new KafkaError(errorCode, `Failed to fetch ${topic}-${partition}`)
  }

  #dropTopic(topic: string): void {
    const { client, asking, gone } = this.#options
    client.forget(topic)
    asking.forget(topic)
    this.#metadata.delete(topic)
    if (this.#topics.delete(topic)) gone(topic)
  }
}
