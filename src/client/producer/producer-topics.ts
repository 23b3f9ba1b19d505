// Looks up the topics of a producer, and detects topics that were deleted and recreated. The
// counterpart in the Java client is ProducerMetadata.
import { Backoff } from '../../../base/retry.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { asError, hasCode, isClientUnusable, KafkaError } from '../errors.ts'
import { type Partitioner, type Partitioning } from '../partitioner.ts'
import { BATCH_BYTES } from './producer-batch.ts'
import { mayCreateCallbacksOf, mayBeCreated, type TopicState } from './producer-queues.ts'
import { MAX_STALE_METADATA_MS, Staleness } from '../connection/stale-metadata.ts'

export interface TopicLookupOptions extends Pick<Partitioning, 'ignoresKeys' | 'stickyBytes'> {
  readonly client: Client
  /** The hash that maps keys to partitions. Default: 'murmur2'. */
  readonly partitioner?: Partitioner | undefined
  /**
   * New partitions are discovered within this many milliseconds (metadata.max.age.ms). Default:
   * 60,000.
   */
  readonly metadataMaxAgeMs?: number | undefined
  /** Selects the first partition for records without a key. A short-lived producer must vary it. */
  readonly roundRobinStart?: number
  /** The maximum size of a batch before compression (batch.size). Default: 512 KiB. */
  readonly batchBytes?: number | undefined
  /**
   * Called after each lookup, before any record is sent to the topic with this ID. A rejection is
   * reported to `onRetriableError`, and the lookup is retried.
   */
  readonly checkTopic?: ((name: string, topicId: string) => Promise<void>) | undefined
}

export interface LookupEvents {
  /** A lookup has set `topic.found`. */
  found(topic: TopicState, found: TopicMetadata): void
  /** An attempt has failed and will be retried. */
  retrying(error: Error): void
  /** A lookup has failed permanently, so the topic's pending records must fail. */
  failed(topic: TopicState, error: Error): void
}

const METADATA_MAX_AGE_MS = 60_000

export class ProducerTopics {
  readonly #client: Client
  readonly #options: TopicLookupOptions
  readonly #events: LookupEvents
  readonly #topics = new Map<string, TopicState>()
  readonly #failing = new Set<TopicState>()
  #isClosed = false
  /** The clock is read once per tick, because that costs a tenth as much as sending a record. */
  #tickTime: number | undefined

  constructor(options: TopicLookupOptions, events: LookupEvents) {
    this.#client = options.client
    this.#options = options
    this.#events = events
  }

  /** Whether a lookup is being retried. */
  get isFailing(): boolean {
    return this.#failing.size > 0
  }

  all(): Iterable<TopicState> {
    return this.#topics.values()
  }

  /** Returns the state of a topic, and creates it if necessary. */
  get(name: string): TopicState {
    return this.#topics.get(name) ?? this.#add(name)
  }

  /** Returns the topic's metadata, or null if it is unknown, too old or lacks `partition`. */
  current(topic: TopicState, partition: number): TopicMetadata | null {
    const { found, foundAt } = topic
    if (found === null) return null
    const { metadataMaxAgeMs = METADATA_MAX_AGE_MS } = this.#options
    const isOld = (this.#tickTime ?? this.#readClock()) - foundAt >= metadataMaxAgeMs
    if (isOld || partition >= found.partitions.length) this.forget(topic)
    return topic.found
  }

  #readClock(): number {
    const { clock } = this.#client
    clock.endOfTurn(() => (this.#tickTime = undefined))
    return (this.#tickTime = clock.monotonic())
  }

  forget(topic: TopicState): void {
    topic.found = null
    this.#client.invalidateTopic(topic.name)
  }

  /** Fetches the topic's metadata, retrying until it succeeds or fails permanently. */
  async lookUp(topic: TopicState): Promise<void> {
    if (topic.isRequested) return
    topic.isRequested = true
    // A broker that keeps returning the same failing leader may be cut off from the controller.
    if ([...topic.partitionQueues.values()].some(({ backoff }) => backoff.failures > 1))
      this.#client.rotateBroker()
    const { clock } = this.#client
    const backoff = new Backoff(clock)
    const staleness = new Staleness(clock)
    // Nothing may be awaited between setting `topic.found` and the `found` event, or new records
    // would overtake those that are waiting.
    while (topic.found === null && !this.#isClosed) {
      try {
        const found = await this.#findOrCreate(topic)
        const isFormer = found.topicId === topic.formerId
        if (staleness.observe(isFormer) < MAX_STALE_METADATA_MS && isFormer) {
          this.forget(topic)
          throw outdatedIdError(topic.name)
        }
        const { checkTopic } = this.#options
        if (checkTopic !== undefined) await checkTopic(topic.name, found.topicId)
        topic.hasLostPartitions =
          topic.missingPartitions.observe(lacksUsedPartition(topic, found)) >= MAX_STALE_METADATA_MS
        // Records are repartitioned only when none is in flight, which preserves the order for each
        // key.
        if (needsRepartitioning(topic, found) && isInFlight(topic)) await backoff.wait()
        else topic.found = found
      } catch (error) {
        if (isPermanentFailure(error)) {
          this.#events.failed(topic, asError(error))
          // The callbacks of the failed records may have sent new ones.
          if (topic.unplaced.length === 0) break
        } else {
          this.#failing.add(topic)
          this.#events.retrying(asError(error))
          this.#client.rotateBroker()
        }
        await backoff.wait()
      }
    }
    topic.isRequested = false
    this.#failing.delete(topic)
    if (topic.found === null || this.#isClosed) return
    topic.foundAt = clock.monotonic()
    this.#events.found(topic, topic.found)
  }

  /** Ends all lookups after their current attempt. */
  close(): void {
    this.#isClosed = true
  }

  #add(name: string): TopicState {
    const topic: TopicState = {
      name,
      found: null,
      placedBy: null,
      formerId: null,
      foundAt: 0,
      isRequested: false,
      partitioner: this.#options.partitioner,
      missingPartitions: new Staleness(this.#client.clock),
      hasLostPartitions: false,
      ignoresKeys: this.#options.ignoresKeys,
      stickyBytes: this.#options.stickyBytes,
      batchBytes: this.#options.batchBytes ?? BATCH_BYTES,
      roundRobin: this.#options.roundRobinStart ?? 0,
      partitioningEpoch: 0,
      unplaced: [],
      unplacedBytes: 0,
      partitionQueues: new Map(),
    }
    this.#topics.set(name, topic)
    return topic
  }

  /**
   * Fetches a topic's metadata. A missing topic is created only if one of its pending records
   * allows that.
   */
  async #findOrCreate(topic: TopicState): Promise<TopicMetadata> {
    const { name } = topic
    if (mayCreateCallbacksOf(topic).has(undefined)) return this.#client.topic(name, true)
    try {
      return await this.#client.topic(name)
    } catch (error) {
      if (!hasCode(error, errors.UNKNOWN_TOPIC_OR_PARTITION)) throw error
    }
    if (await mayBeCreated(topic)) return this.#client.topic(name, true)
    throw new KafkaError(
      errors.TOPIC_AUTHORIZATION_FAILED,
      `The producer is not allowed to create topic ${name}`,
    )
  }
}

/**
 * Returns whether the queued records were partitioned for an earlier topic of the same name, or for
 * partitions that the topic has lost.
 */
export function needsRepartitioning(
  { placedBy, hasLostPartitions }: TopicState,
  found: TopicMetadata,
): boolean {
  if (placedBy === null) return false
  // Before Apache Kafka 2.8 topics have no ids, so a recreated topic is detected by a lower
  // partition count. If the id is unchanged, a lower count usually means that this broker's
  // metadata is stale.
  if (found.topicId === ZERO_UUID) return found.partitions.length < placedBy.count
  return found.topicId !== placedBy.topicId || hasLostPartitions
}

function lacksUsedPartition({ partitionQueues }: TopicState, found: TopicMetadata): boolean {
  return [...partitionQueues.values()].some(
    ({ partition, batch }) => batch !== null && partition >= found.partitions.length,
  )
}

function isInFlight({ partitionQueues }: TopicState): boolean {
  return [...partitionQueues.values()].some(({ isSent }) => isSent)
}

function outdatedIdError(topic: string): KafkaError {
  return new KafkaError(
    errors.INCONSISTENT_TOPIC_ID,
    `Topic ${topic} was deleted or recreated, but the broker's metadata still has the old topic ID`,
  )
}

/**
 * Returns whether a topic lookup has failed permanently, because the error is not retriable, the
 * client is unusable or the topic is still missing.
 */
function isPermanentFailure(error: unknown): boolean {
  if (!(error instanceof KafkaError)) return isClientUnusable(error)
  return !error.isRetriable || error.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION
}
