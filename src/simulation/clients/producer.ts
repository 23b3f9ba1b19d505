// A simulated idempotent producer with acks=all that behaves like the Java client. It keeps up to
// five batches in flight per partition, and retries failed batches in sequence order until they are
// acknowledged. Values are numbered per partition, so that a checker can verify the log.
import { Produce } from '../../../protocol/api/00-produce.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { randomBelow, type Random } from '../../../base/random.ts'
import { batchOf } from './batches.ts'
import type { SimulatedClient } from './client.ts'

const MAX_IN_FLIGHT = 5
const REQUEST_MS = 3000

interface Batch {
  readonly sequence: number
  readonly values: readonly string[]
  isRetried: boolean
}

interface PartitionQueue {
  readonly partition: number
  /** The batches waiting to be sent, oldest first. */
  queue: Batch[]
  inFlight: Batch[]
  nextSequence: number
  isWaiting: boolean
  /**
   * Whether a batch has been acknowledged. Until then only one batch is in flight. As in Apache
   * Kafka, a broker accepts any first sequence number from an unknown producer, so if it rejected
   * the first batch and accepted the second, it would never accept the first.
   */
  isKnown: boolean
}

export interface ProducerEvents {
  /**
   * Called when values are acknowledged. `baseOffset` is the offset of the first value. It may be
   * -1 if an earlier attempt had already stored them.
   */
  stored(partition: number, values: readonly string[], baseOffset: number): void
  broken(what: string): void
}

export class SimulatedProducer {
  readonly #client: SimulatedClient
  readonly #events: ProducerEvents
  readonly #random: Random
  readonly #partitionQueues: PartitionQueue[]
  #producerId = -1
  /** The last error for each partition. */
  readonly rejections = new Map<number, string>()

  constructor(
    client: SimulatedClient,
    options: {
      readonly partitions: number
      readonly random: Random
      readonly events: ProducerEvents
    },
  ) {
    this.#client = client
    this.#events = options.events
    this.#random = options.random
    this.#partitionQueues = Array.from({ length: options.partitions }, (_, partition) => ({
      partition,
      queue: [],
      inFlight: [],
      nextSequence: 0,
      isWaiting: false,
      isKnown: false,
    }))
    this.#init()
  }

  get id(): number {
    return this.#client.id
  }

  /** The number of batches that are queued or in flight. */
  get open(): number {
    return this.#partitionQueues.reduce(
      (sum, { queue, inFlight }) => sum + queue.length + inFlight.length,
      0,
    )
  }

  get sent(): readonly number[] {
    return this.#partitionQueues.map(({ nextSequence }) => nextSequence)
  }

  /** Produces a batch to a random partition. */
  produce(): void {
    this.produceTo(randomBelow(this.#random, this.#partitionQueues.length))
  }

  produceTo(partition: number): void {
    const partitionQueue = this.#partitionQueues[partition]!
    const count = 1 + randomBelow(this.#random, 3)
    const sequence = partitionQueue.nextSequence
    const values = Array.from({ length: count }, (_, i) => `${this.#client.id}:${sequence + i}`)
    partitionQueue.nextSequence += count
    partitionQueue.queue.push({ sequence, values, isRetried: false })
    this.#pump(partitionQueue)
  }

  #init(): void {
    const draft = () => ({ transactionalId: null, transactionTimeoutMs: 1000 })
    this.#client.call(this.#client.anyNode(), { api: InitProducerId, draft }, (response) => {
      if (response?.errorCode !== errors.NONE) return this.#client.later(() => this.#init())
      this.#producerId = response.producerId
      this.#client.findLeaders(() => this.#pumpAll())
    })
  }

  #pumpAll(): void {
    for (const partitionQueue of this.#partitionQueues) this.#pump(partitionQueue)
  }

  #pump(partitionQueue: PartitionQueue): void {
    if (this.#producerId < 0 || partitionQueue.isWaiting) return
    while (partitionQueue.queue.length > 0 && partitionQueue.inFlight.length < MAX_IN_FLIGHT) {
      // A retried batch is sent alone, so that no later batch overtakes it.
      const isRetrying =
        partitionQueue.queue[0]!.isRetried || partitionQueue.inFlight.some((one) => one.isRetried)
      if ((isRetrying || !partitionQueue.isKnown) && partitionQueue.inFlight.length > 0) return
      const leader = this.#client.leaderOf(partitionQueue.partition)
      if (leader < 0) return this.#retryLater(partitionQueue)
      this.#send(partitionQueue, partitionQueue.queue.shift()!, leader)
    }
  }

  #send(partitionQueue: PartitionQueue, batch: Batch, leader: number): void {
    partitionQueue.inFlight.push(batch)
    const { partition } = partitionQueue
    const producer = {
      producerId: this.#producerId,
      producerEpoch: 0,
      baseSequence: batch.sequence,
    }
    const draft = (version: number) => {
      const records = batchOf(batch.values, producer)
      const { topic, topicId } = this.#client
      const named = version >= 13 ? { topicId } : { name: topic }
      const topicData = [{ ...named, partitionData: [{ index: partition, records }] }]
      return { acks: -1, timeoutMs: REQUEST_MS, topicData }
    }
    this.#client.call(leader, { api: Produce, draft }, (response) =>
      this.#onResponse(partitionQueue, batch, response?.responses[0]?.partitionResponses[0]),
    )
  }

  #onResponse(
    partitionQueue: PartitionQueue,
    batch: Batch,
    response: PartitionResponse | undefined,
  ): void {
    partitionQueue.inFlight.splice(partitionQueue.inFlight.indexOf(batch), 1)
    const errorCode = response?.errorCode ?? errors.NETWORK_EXCEPTION
    if (errorCode === errors.NONE || errorCode === errors.DUPLICATE_SEQUENCE_NUMBER) {
      partitionQueue.isKnown = true
      this.#events.stored(partitionQueue.partition, batch.values, response!.baseOffset)
      return this.#pump(partitionQueue)
    }
    const why = `sequence ${batch.sequence}: ${errorName(errorCode)}`
    this.rejections.set(partitionQueue.partition, why)
    if (!RETRIABLE_ERRORS.has(errorCode)) {
      const what = `${this.#client.topic}-${partitionQueue.partition} rejected sequence ${batch.sequence}`
      this.#events.broken(`${what} of producer ${this.#client.id}: ${errorName(errorCode)}`)
    }
    batch.isRetried = true
    partitionQueue.queue.push(batch)
    partitionQueue.queue.sort((a, b) => a.sequence - b.sequence)
    this.#retryLater(partitionQueue)
  }

  #retryLater(partitionQueue: PartitionQueue): void {
    if (partitionQueue.isWaiting) return
    partitionQueue.isWaiting = true
    this.#client.later(() =>
      this.#client.findLeaders(() => {
        partitionQueue.isWaiting = false
        this.#pump(partitionQueue)
      }),
    )
  }
}

interface PartitionResponse {
  readonly errorCode: number
  readonly baseOffset: number
}

/**
 * Errors after which the Java client resends the same batch. OUT_OF_ORDER_SEQUENCE_NUMBER is
 * included because a former leader that does not know it was replaced may lack the previous batch.
 * If the current leader lacks it, the producer never finishes.
 */
const RETRIABLE_ERRORS = new Set<number>([
  errors.UNKNOWN_TOPIC_ID,
  errors.NETWORK_EXCEPTION,
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.UNKNOWN_TOPIC_OR_PARTITION,
  errors.REQUEST_TIMED_OUT,
  errors.NOT_ENOUGH_REPLICAS,
  errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  errors.KAFKA_STORAGE_ERROR,
  errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
])
