// Collects records for one topic that must not be sent yet. It encodes them in advance, and
// partitions them if the topic's metadata is known, so that `Producer.sendAll` normally only has to
// take over the finished batches.
import type { BinaryRecord } from '../../../protocol/records/builder.ts'
import type { TopicMetadata } from '../client.ts'
import {
  appendTo,
  type DeliveryCallback,
  type ProducerBatch,
  type QueuedRecord,
  type Routing,
} from './producer-batch.ts'
import { partitionFor, type Partitioning } from '../partitioner.ts'

export class RecordBuffer {
  readonly topic: string
  /** The batches, by partition. */
  readonly queues = new Map<number, ProducerBatch[]>()
  /** The same queues, indexed by partition, which is faster to look up for each record. */
  readonly #queuesByPartition: (ProducerBatch[] | undefined)[] = []
  readonly #metadata: TopicMetadata | null
  readonly #partitioning: Partitioning
  /** The offset of the last acknowledged record, indexed by partition. */
  readonly #lastOffsets: (number | undefined)[] = []
  #highestPartition = 0
  #pending = 0
  #failure: Error | null = null
  #onDelivered: DeliveryCallback = () => undefined
  #onFailed: (error: Error) => void = () => undefined
  #onRejected: (error: Error, tag: number) => Error | null = (error) => error

  /** Internal: use `createBuffer` of a producer. `metadata` is null if it is not known yet. */
  constructor(topic: string, metadata: TopicMetadata | null, partitioning: Partitioning) {
    this.topic = topic
    this.#metadata = metadata
    this.#partitioning = partitioning
  }

  get isEmpty(): boolean {
    return this.queues.size === 0
  }

  /** True when all records are delivered, without a failure. */
  get isWritten(): boolean {
    return this.#pending === 0 && this.#failure === null
  }

  /** The highest partition number that a record has specified explicitly, or 0. */
  get highestPartition(): number {
    return this.#highestPartition
  }

  /**
   * False if the topic's partitions were unknown when the buffer was created. The producer then has
   * to decode and partition each record, which is several times slower.
   */
  get isPartitioned(): boolean {
    return this.#metadata !== null
  }

  /** Copies a record into the buffer. */
  add(record: BinaryRecord & Routing): void {
    const metadata = this.#metadata
    const partition = metadata === null ? 0 : partitionFor(record, metadata, this.#partitioning)
    const known = this.#queuesByPartition[partition]
    const queue = known ?? []
    appendTo(queue, record, this.#delivered)
    if (known === undefined)
      this.queues.set(partition, (this.#queuesByPartition[partition] = queue))
    this.#highestPartition = Math.max(this.#highestPartition, record.partition ?? 0)
    this.#pending++
  }

  /** Returns true if the records are partitioned correctly for a topic with this metadata. */
  fits({ partitions }: TopicMetadata): boolean {
    const count = partitions.length
    return this.#metadata?.partitions.length === count && this.#highestPartition < count
  }

  /** Returns the highest timestamp for each partition of a topic with this metadata. */
  maxTimestamps(metadata: TopicMetadata): Map<number, number> {
    const highest = new Map<number, number>()
    const note = (partition: number, timestamp: number) =>
      highest.set(partition, Math.max(timestamp, highest.get(partition) ?? -Infinity))
    if (this.fits(metadata)) {
      for (const [partition, queue] of this.queues)
        for (const batch of queue) note(partition, batch.builder.maxTimestamp)
    } else {
      // A copy, because partitioning records without a key changes it.
      const partitioning = { ...this.#partitioning }
      for (const { record } of this.records())
        note(partitionFor(record, metadata, partitioning), record.timestamp ?? Infinity)
    }
    return highest
  }

  /** Decodes the records. Those with the same key or explicit partition stay in order. */
  *records(): IterableIterator<QueuedRecord> {
    for (const queue of this.queues.values()) for (const batch of queue) yield* batch.records()
  }

  /**
   * Sets the function to call when every record has been delivered or has failed. It receives the
   * first error, and the offset of the record that was acknowledged last.
   */
  whenDelivered(done: DeliveryCallback): void {
    this.#onDelivered = done
  }

  /** Sets a function to call as soon as the first record has failed. */
  whenFailed(failed: (error: Error) => void): void {
    this.#onFailed = failed
  }

  /**
   * Sets a function to call when the broker rejects a record with a `tag` for its size, timestamp or
   * validity. It returns the error that the buffer fails with, or null to continue without the
   * record. A transaction then stays open.
   */
  whenRejected(rejected: (error: Error, tag: number) => Error | null): void {
    this.#onRejected = rejected
  }

  /** Returns the offset after a partition's last acknowledged record, or NaN if it is unknown. */
  endOffset(partition: number): number {
    const offset = this.#lastOffsets[partition] ?? -1
    return offset < 0 ? NaN : offset + 1
  }

  readonly #delivered: DeliveryCallback = Object.assign(this.#completeOne.bind(this), {
    accepted: this.#accept.bind(this),
  })

  #accept(count: number, lastOffset?: number, partition?: number): void {
    if (partition !== undefined) this.#lastOffsets[partition] = lastOffset
    if ((this.#pending -= count) === 0) this.#onDelivered(this.#failure, lastOffset)
  }

  #completeOne(cause: Error | null, offset?: number, partition?: number, tag?: number): void {
    if (cause === null) return this.#accept(1, offset, partition)
    const error = tag === undefined ? cause : this.#onRejected(cause, tag)
    if (error !== null && this.#failure === null) this.#onFailed((this.#failure = error))
    if (--this.#pending === 0) this.#onDelivered(this.#failure, offset)
  }
}
