// Continuously reads the committed records of many topics, with one Fetch in flight per leader
// regardless of the number of topics. It uses no consumer group and commits no offsets. A slow
// `take` callback applies backpressure.
import type { Codecs, DecodedRecord } from '../../../protocol/records/index.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { asError } from '../errors.ts'
import { Fetcher } from '../fetch/fetcher.ts'
import { Notifier } from '../connection/notifier.ts'
import type { TopicPartition } from '../topic-partition.ts'
import type { TopicStatus } from '../connection/topic-tracker.ts'

export interface TopicFollowerOptions {
  /**
   * A client used only for fetching, because a Fetch that waits for records blocks the requests
   * after it.
   */
  readonly client: Client
  readonly codecs: Codecs
  /**
   * Called with the records of one partition. The next call is made after its promise settles.
   */
  readonly take: (from: TopicPartition, records: readonly DecodedRecord[]) => Promise<void> | void
  /** Called between reads. A position also passes deleted records and transaction markers. */
  readonly reached?: (positionOf: (partition: TopicPartition) => number) => void
  /** Called when a topic has been deleted or recreated. The follower stops reading that topic. */
  readonly gone: (topic: string) => void
  /** Called once for each failure that persists. The follower keeps retrying. */
  readonly onRetriableError?: ((error: Error) => void) | undefined
}

const FETCH_OPTIONS = {
  fetchMaxWaitMs: 200,
  fetchMaxBytes: 8 * 1024 * 1024,
  partitionMaxBytes: 256 * 1024,
  onlyCommitted: true,
  reset: () => 'earliest' as const,
}

export class TopicFollower {
  readonly #options: TopicFollowerOptions
  /** A client for leader and offset lookups, which must not wait behind a Fetch. */
  readonly #metadataClient: Client
  readonly #notifier: Notifier
  readonly #fetcher: Fetcher
  /** The partitions being read, by topic. A topic that is added again gets a new set. */
  readonly #topics = new Map<string, Set<number>>()
  #isClosed = false

  constructor(options: TopicFollowerOptions) {
    const { client, codecs, onRetriableError } = options
    this.#options = options
    this.#metadataClient = client.fork()
    this.#notifier = new Notifier(client.clock)
    const owner = {
      client: this.#metadataClient,
      fetching: client,
      notifier: this.#notifier,
      isFatal: () => false,
      onTopicMetadata: (topic: TopicMetadata, status: TopicStatus) => {
        const name = topic.name!
        if (status === 'unchanged' || status === 'missing') {
          return this.addNewPartitions(name, topic.partitions.length)
        }
        this.remove(name)
        options.gone(name)
      },
    }
    this.#fetcher = new Fetcher(owner, { ...FETCH_OPTIONS, codecs, onRetriableError })
    void this.#run()
  }

  /**
   * Starts reading a topic. `from` maps partitions to their start offsets, and any other partition
   * is read from the beginning.
   */
  add(topic: string, from: ReadonlyMap<number, number>): void {
    if (this.#isClosed || this.#topics.has(topic)) return
    this.#topics.set(topic, new Set())
    for (const [partition, offset] of from) this.#addPartition(topic, partition, offset)
    // Every topic has a partition 0. The lookup of its leader finds the other partitions.
    this.addNewPartitions(topic, 1)
  }

  /** Starts reading the new partitions of a topic that now has `partitionCount` partitions. */
  addNewPartitions(topic: string, partitionCount: number): void {
    for (let partition = 0; partition < partitionCount; partition++) {
      if (this.#topics.get(topic)?.has(partition) === false) this.#addPartition(topic, partition, 0)
    }
  }

  remove(topic: string): void {
    for (const partition of this.#topics.get(topic) ?? [])
      this.#fetcher.remove({ topic, partition })
    this.#topics.delete(topic)
  }

  close(): void {
    this.#isClosed = true
    this.#topics.clear()
    this.#fetcher.clear()
    this.#notifier.notify()
    void this.#metadataClient.close()
  }

  #addPartition(topic: string, partition: number, offset: number): void {
    this.#topics.get(topic)!.add(partition)
    this.#fetcher.addAt({ topic, partition }, offset)
    this.#notifier.notify()
  }

  async #run(): Promise<void> {
    const { take, reached, onRetriableError } = this.#options
    const positionOf = (one: TopicPartition): number =>
      this.#fetcher.has(one) ? (this.#fetcher.position(one)?.offset ?? -1) : -1
    while (!this.#isClosed) {
      const polled = this.#fetcher.step()
      const sets = polled.map(({ topic }) => this.#topics.get(topic))
      for (const [i, { topic, partition, records }] of polled.entries()) {
        // During an earlier `take`, the topic may have been removed, or added with other offsets.
        if (records.length === 0 || sets[i] !== this.#topics.get(topic)) continue
        try {
          await take({ topic, partition }, records)
        } catch (error) {
          onRetriableError?.(asError(error))
        }
      }
      reached?.(positionOf)
      await this.#fetcher.ready()
    }
  }
}
