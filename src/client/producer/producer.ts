// A long-lived producer that accepts records one at a time and reports each delivery through a
// callback. With acks=-1 it is idempotent, so retries create no duplicates, unless the client is
// not authorized to get a producer id. Retriable errors are retried until `isFatal`. Each partition
// has at most one batch in flight, and records that arrive in the meantime form the next batch, so
// batches grow with the load and stay in order.
//
// Before Apache Kafka 4.1, a batch for a deleted topic can reach a new topic of that name. It is
// resent to the same partition, so that the broker can deduplicate it. A quota's throttle time does
// not count toward the request timeout, and waits of five seconds or more are reported.
import { pushAll } from '../../../base/arrays.ts'
import type { Alarm } from '../../../base/clock.ts'
import { append } from '../../../base/maps.ts'
import { retry } from '../../../base/retry.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { errors } from '../../../protocol/errors.ts'
import { RECORD_BATCH_OVERHEAD } from '../../../protocol/records/batch.ts'
import { maxSizeOf } from '../../../protocol/records/builder.ts'
import { addSequence } from '../../../protocol/records/index.ts'
import type { Codecs, CompressionType } from '../../../protocol/records/index.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { Client, TopicMetadata } from '../client.ts'
import {
  asError,
  ClientError,
  hasCode,
  isClientUnusable,
  KafkaError,
  noLeaderError,
  noPartitionError,
} from '../errors.ts'
import type { Link } from '../connection/link.ts'
import { partitionFor } from '../partitioner.ts'
import { appendTo, BATCH_BYTES, fail } from './producer-batch.ts'
import type {
  DeliveryCallback,
  ProducerBatch,
  ProducerRecord,
  QueuedRecord,
} from './producer-batch.ts'
import { memoryOf, NO_PRODUCER_ID, pendingBytesOf, takeUnpartitioned } from './producer-queues.ts'
import { assertInSequence, nextBatch, queueOf, recordsOf, requeueBatch } from './producer-queues.ts'
import type { ProducerIdAndEpoch, PartitionQueue, TopicState } from './producer-queues.ts'
import { needsRepartitioning, ProducerTopics, type TopicLookupOptions } from './producer-topics.ts'
import { RecordBuffer } from './record-buffer.ts'
import { recordsField, splitIntoRequests } from './request-size.ts'
import type { TopicPartition } from '../topic-partition.ts'

export type { DeliveryCallback, ProducerIdAndEpoch, ProducerRecord }

export interface ProducerOptions extends TopicLookupOptions {
  /**
   * Which replicas must acknowledge a write: -1 for all in-sync replicas, 1 for the leader only, or
   * 0 for no acknowledgement. The producer is idempotent only with -1. Default: -1.
   */
  readonly acks?: -1 | 0 | 1
  /** The value of enable.idempotence. Default: true. */
  readonly isIdempotent?: boolean
  /** Lets an invalid record fail its whole batch. A batch that is too large is still split. */
  readonly failsWholeBatch?: boolean
  /** How long a batch that is not full waits for more records (linger.ms). Default: 0. */
  readonly lingerMs?: number | undefined
  /** A larger record fails without being sent (max.request.size). Default: no limit. */
  readonly maxRecordBytes?: number | undefined
  /** The producer fails if a batch needs more retries than this. Default: no limit. */
  readonly retries?: number | undefined
  /** Returns true to close the producer, and to fail its records with this retriable error. */
  readonly isFatal?: (error: Error, failingMs: number) => boolean
  /** Awaited right before each Produce request. A rejection closes the producer. */
  readonly beforeWrite?: () => Promise<void>
  /** Returns true to retry a batch after an error that Kafka does not define as retriable. */
  readonly isTemporary?: (error: KafkaError) => boolean
  /** The compression type (compression.type). Default: 'none'. */
  readonly compression?: CompressionType
  /** The compression codecs. Required unless `compression` is 'none'. */
  readonly codecs?: Codecs
  /**
   * Called with the error of each attempt that will be retried, and with null when producing
   * recovers. Without `isFatal`, retries have no deadline, so the caller has to report this. A
   * long throttle is reported as THROTTLING_QUOTA_EXCEEDED.
   */
  readonly onRetriableError?: (error: Error | null) => void
  /** `send` fails while records of this total size are pending (buffer.memory). Default: 256 MB. */
  readonly maxPendingBytes?: number
}

/** The hooks that a Producer needs to write transactionally. See transactional-producer.ts. */
export interface Transactions {
  readonly transactionalId: string
  /**
   * The highest Produce version to use. From version 12, the broker adds partitions to the
   * transaction automatically.
   */
  readonly produceVersion: number
  /**
   * Returns the current producer id and epoch. Returning a different object resets the sequence
   * numbers.
   */
  identity(): ProducerIdAndEpoch
  /**
   * Adds the partitions to the transaction and resolves when they can be written to. If it rejects,
   * their batches fail.
   */
  addToTransaction(partitions: readonly TopicPartition[]): Promise<void>
}

/** Far above the limits at which the commands and add-ons stop reading their input. */
const MAX_PENDING_BYTES = 256 * 1024 * 1024
/** The first version of Produce that addresses topics by id. */
const TOPIC_ID_VERSION = 13
/** A throttle of at least this duration is reported to the `onRetriableError` callback. */
const LONG_THROTTLE_MS = 5000
/**
 * A batch gets its own request once the broker has dropped the connection this many times for it.
 */
const ISOLATE_AFTER_DISCONNECTS = 2
/**
 * After this many closed connections, a batch with a single large record fails with
 * MESSAGE_TOO_LARGE.
 */
const MAX_DISCONNECTS = 10
const THROTTLE_STEP_MS = 1000

type PartitionResponse = { readonly errorCode: number } & Partial<
  ResponseOf<typeof Produce>['responses'][number]['partitionResponses'][number]
>

/** Errors that may be caused by a single record in a batch. */
const RECORD_ERRORS: readonly number[] = [
  errors.MESSAGE_TOO_LARGE,
  errors.RECORD_LIST_TOO_LARGE,
  errors.INVALID_RECORD,
  errors.INVALID_TIMESTAMP,
]
/** Errors that a broker only returns before it appends the batch. */
const PRE_APPEND_ERRORS: readonly number[] = [
  ...RECORD_ERRORS,
  errors.INVALID_TOPIC_EXCEPTION,
  errors.TOPIC_AUTHORIZATION_FAILED,
]
/**
 * Returns whether the error is specific to one record (too large or invalid), so that other records
 * may still succeed.
 */
export function isRecordError(error: Error): boolean {
  return error instanceof KafkaError && RECORD_ERRORS.includes(error.errorCode)
}

/**
 * Errors that mean the broker has lost the producer's state or some of its records. A
 * non-transactional producer recovers by getting a new producer id and restarting its sequence
 * numbers.
 */
const PRODUCER_STATE_ERRORS: readonly number[] = [
  errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  errors.UNKNOWN_PRODUCER_ID,
  errors.INVALID_PRODUCER_EPOCH,
  errors.INVALID_PRODUCER_ID_MAPPING,
]

export class Producer {
  readonly #client: Client
  readonly #options: ProducerOptions
  readonly #transactions: Transactions | undefined
  readonly #acks: -1 | 0 | 1
  readonly #topics: ProducerTopics
  /** Partitions that have records to send and no request in flight. */
  readonly #readyQueues = new Set<PartitionQueue>()
  /** Partitions whose last attempt failed. */
  readonly #failingQueues = new Set<PartitionQueue>()
  /** An upper bound for the size of the pending records. It is corrected only at the limit. */
  #pendingBytes = 0
  /** Whether records have completed since that correction. */
  #hasShrunk = false
  #identity: ProducerIdAndEpoch | null
  #isIdentityRequested = false
  #isScheduled = false
  #isClosed = false
  /** The error that closed the producer. */
  #fatalError: Error | undefined
  #hasReportedError = false
  #failingSince: number | undefined
  #linger: Alarm | undefined

  constructor(options: ProducerOptions, transactions?: Transactions) {
    this.#transactions = transactions
    this.#client = options.client
    this.#options = options
    this.#acks = options.acks ?? -1
    this.#identity = this.#acks === -1 && options.isIdempotent !== false ? null : NO_PRODUCER_ID
    this.#topics = new ProducerTopics(options, {
      found: (topic, found) => this.#partitionRecords(topic, found),
      retrying: (error) => this.#reportError(error),
      failed: (topic, error) => this.#failTopic(topic, error),
    })
  }

  /**
   * Queues a record. Its bytes must not be modified until `delivered` is called. Order is preserved
   * among records sent to the same explicit `partition`, and among records with the same key as
   * long as the partition count does not change. Fails with BUFFER_FULL at `maxPendingBytes`.
   */
  send(topic: string, record: ProducerRecord, delivered: DeliveryCallback): void {
    if (this.#isClosed) return fail({ record, delivered }, this.#closedError())
    if (this.#isFull()) return fail({ record, delivered }, this.#fullError(topic))
    const { maxRecordBytes: max } = this.#options
    if (max !== undefined && RECORD_BATCH_OVERHEAD + maxSizeOf(record) > max) {
      const what = `A record for ${topic} is larger than max.request.size (${max} bytes)`
      return fail({ record, delivered }, new ClientError('BAD_BATCH', what))
    }
    const bytes = memoryOf(record)
    this.#pendingBytes += bytes
    const known = this.#topics.get(topic)
    const found = this.#topics.current(known, record.partition ?? 0)
    if (found !== null) return this.#enqueue(known, found, record, delivered)
    known.unplaced.push({ record, delivered })
    known.unplacedBytes += bytes
    void this.#topics.lookUp(known)
  }

  /** Returns false if `send` would fail with BUFFER_FULL until earlier records are delivered. */
  hasRoom(): boolean {
    return !this.#isFull()
  }

  /** Returns an empty buffer for `sendAll`. */
  createBuffer(topic: string): RecordBuffer {
    const known = this.#topics.get(topic)
    return new RecordBuffer(topic, known.found, known)
  }

  /**
   * Queues the records of a buffer that is not empty, as if each had been passed to `send`. The
   * buffer must not be used afterwards. `delivered` is called once, as `whenDelivered` describes.
   * `maxPendingBytes` does not apply, because the records are in memory already. The caller must
   * wait for `delivered` before it fills more buffers.
   */
  sendAll(buffer: RecordBuffer, delivered: DeliveryCallback): void {
    if (this.#isClosed) return delivered(this.#closedError())
    buffer.whenDelivered(delivered)
    const known = this.#topics.get(buffer.topic)
    const found = this.#topics.current(known, buffer.highestPartition)
    if (found !== null) return this.#enqueueAll(known, found, buffer)
    known.unplaced.push(buffer)
    void this.#topics.lookUp(known)
  }

  /**
   * Closes the producer. Unacknowledged records fail with `cause` or CLOSED, although the broker
   * may still append them.
   */
  close(cause?: Error): void {
    this.#fatalError ??= cause
    this.#isClosed = true
    this.#topics.close()
    const error = this.#closedError('The producer was closed before the record was acknowledged')
    for (const topic of this.#topics.all()) this.#failTopic(topic, error)
    this.#readyQueues.clear()
  }

  #closedError(message = 'The producer is closed'): Error {
    return this.#fatalError ?? new ClientError('CLOSED', message)
  }

  #isFull(): boolean {
    const { maxPendingBytes = MAX_PENDING_BYTES } = this.#options
    if (this.#pendingBytes >= maxPendingBytes && this.#hasShrunk) {
      this.#hasShrunk = false
      this.#pendingBytes = pendingBytesOf(this.#topics.all())
    }
    return this.#pendingBytes >= maxPendingBytes
  }

  #fullError(topic: string): ClientError {
    return new ClientError(
      'BUFFER_FULL',
      `Cannot produce to ${topic}, because ${this.#pendingBytes} bytes of earlier records are ` +
        'still waiting for the broker. Check that the broker is reachable',
    )
  }

  #enqueue(
    topic: TopicState,
    found: TopicMetadata,
    record: ProducerRecord,
    delivered: DeliveryCallback,
  ): void {
    // The callback of a preceding record may have closed the producer.
    if (this.#isClosed) return fail({ record, delivered }, this.#closedError())
    if ((record.partition ?? 0) >= found.partitions.length) {
      return fail({ record, delivered }, noPartitionError(topic.name, record.partition!))
    }
    const partitionQueue = queueOf(topic, partitionFor(record, found, topic), this.#client.clock)
    const { queue } = partitionQueue
    const { length } = queue
    appendTo(queue, record, delivered, partitionQueue)
    // The first record of a batch has scheduled the sending, unless a retry or a response will.
    if (queue.length > length && partitionQueue.batch === null) this.#markReady(partitionQueue)
  }

  #enqueueAll(topic: TopicState, found: TopicMetadata, buffer: RecordBuffer): void {
    if (this.#isClosed || !buffer.fits(found)) {
      for (const { record, delivered } of buffer.records()) {
        this.#enqueue(topic, found, record, delivered)
      }
      return
    }
    for (const [partition, batches] of buffer.queues) {
      const partitionQueue = queueOf(topic, partition, this.#client.clock)
      for (const batch of batches) batch.partitioningEpoch = topic.partitioningEpoch
      pushAll(partitionQueue.queue, batches)
      if (partitionQueue.batch === null) this.#markReady(partitionQueue)
    }
  }

  #markReady(partitionQueue: PartitionQueue): void {
    if (
      partitionQueue.isSent ||
      (partitionQueue.batch === null && partitionQueue.queue.length === 0)
    )
      return
    this.#readyQueues.add(partitionQueue)
    const { lingerMs } = this.#options
    if (!lingerMs || partitionQueue.batch !== null || partitionQueue.queue.length > 1)
      return this.sendNow()
    const { clock } = this.#client
    this.#linger ??= clock.at(clock.monotonic() + lingerMs, () => this.sendNow())
  }

  /** Sends the queued records at the end of this tick, regardless of `lingerMs`. */
  sendNow(): void {
    if (this.#isScheduled || this.#isClosed) return
    this.#isScheduled = true
    this.#client.clock.endOfTurn(() => {
      this.#isScheduled = false
      this.#linger?.cancel()
      this.#linger = undefined
      this.#flush()
    })
  }

  /**
   * Sends one batch for every ready partition, using as few requests per leader as the size limit
   * allows.
   */
  #flush(): void {
    const identity = this.#transactions?.identity() ?? this.#identity
    if (identity === null) {
      if (this.#readyQueues.size > 0) void this.#initProducerId()
      return
    }
    const groups = new Map<number, PartitionQueue[]>()
    for (const partitionQueue of this.#readyQueues) {
      // With acks=0, a closed connection is the only sign that the leader has moved.
      if (partitionQueue.link?.isOpen() === false) {
        partitionQueue.link = null
        this.#topics.forget(partitionQueue.topic)
      }
      const { found } = partitionQueue.topic
      if (found === null) {
        void this.#topics.lookUp(partitionQueue.topic)
        continue
      }
      this.#readyQueues.delete(partitionQueue)
      partitionQueue.batch ??= nextBatch(
        partitionQueue,
        identity,
        this.#options,
        this.#transactions !== undefined,
      )
      partitionQueue.isSent = true
      const leader = found.partitions.find(
        (each) => each.partitionIndex === partitionQueue.partition,
      )
      const leaderId = leader?.leaderId ?? -1
      append(groups, leaderId, partitionQueue)
    }
    const sizeOf = ({ batch, topic }: PartitionQueue): number =>
      batch!.drops >= ISOLATE_AFTER_DISCONNECTS ? Infinity : batch!.bytes.length + topic.name.length
    const requests = Array.from(groups, ([leaderId, partitionQueues]) => {
      return { leaderId, parts: splitIntoRequests(partitionQueues, sizeOf) }
    })
    for (const { leaderId, parts } of requests) {
      for (const partitionQueues of parts) void this.#sendTo(leaderId, partitionQueues)
    }
  }

  /**
   * Sends one Produce request. Never rejects, because each batch is either completed or scheduled
   * for a retry.
   */
  async #sendTo(leaderId: number, all: readonly PartitionQueue[]): Promise<void> {
    // A large batch whose connection was dropped repeatedly may exceed the broker's
    // socket.request.max.bytes. It gets its own connection, so that the broker does not close the
    // shared one.
    const { drops, bytes } = all[0]!.batch!
    const isIsolated = drops >= ISOLATE_AFTER_DISCONNECTS && bytes.length > BATCH_BYTES
    if (
      this.#transactions !== undefined &&
      !(await this.#addToTransaction(this.#transactions, all))
    )
      return
    const client = isIsolated ? this.#client.fork() : this.#client
    let partitionQueues = all
    let link: Link | undefined
    try {
      if (leaderId < 0) throw noLeaderError(all[0]!.topic.name, all[0]!.partition)
      link = await client.link(leaderId)
      if (this.#isThrottled(link)) await this.#waitForThrottle(link)
      const { beforeWrite } = this.#options
      if (beforeWrite) await beforeWrite().catch((error: unknown) => this.close(asError(error)))
      // Some batches may have been failed while this request was waiting.
      partitionQueues = all.filter(({ batch }) => batch !== null)
      for (const partitionQueue of all)
        if (partitionQueue.batch === null) this.#release(partitionQueue)
      if (partitionQueues.length > 0) await this.#request(link, partitionQueues)
    } catch (error) {
      if (asError(error).name === 'BrokenInvariant') this.close(asError(error))
      for (const partitionQueue of partitionQueues)
        this.#handleNoResponse(partitionQueue, asError(error), link !== undefined)
    } finally {
      if (isIsolated) void client.close()
    }
  }

  #isThrottled(link: Link): boolean {
    return link.throttledMs() > 0 && link.isOpen() && !this.#isClosed
  }

  /**
   * Waits until the throttle time is over, because a throttled client is expected to send nothing
   * (KIP-219).
   */
  async #waitForThrottle(link: Link): Promise<void> {
    const ms = Math.ceil(link.throttledMs())
    if (ms >= LONG_THROTTLE_MS) {
      const what = `The broker is throttling this client for ${Math.ceil(ms / 1000)} s`
      this.#reportError(new KafkaError(errors.THROTTLING_QUOTA_EXCEEDED, what))
    }
    // Sleeps in steps, because the throttle ends early if the connection is closed.
    while (this.#isThrottled(link)) {
      await this.#client.sleep(Math.min(Math.ceil(link.throttledMs()), THROTTLE_STEP_MS))
    }
  }

  async #request(link: Link, partitionQueues: readonly PartitionQueue[]): Promise<void> {
    const requested = new Map<TopicState, PartitionQueue[]>()
    for (const partitionQueue of partitionQueues) {
      assertInSequence(partitionQueue)
      partitionQueue.batch!.attempts++
      append(requested, partitionQueue.topic, partitionQueue)
    }
    const topicData = Array.from(requested, ([{ name, placedBy }, group]) => ({
      name,
      topicId: placedBy!.topicId,
      partitionData: group.map(({ partition, batch }) => ({
        index: partition,
        records: recordsField(batch!.bytes),
      })),
    }))
    const { transactionalId = null, produceVersion = Infinity } = this.#transactions ?? {}
    const timeoutMs = this.#client.requestTimeoutMs
    const draft = { transactionalId, acks: this.#acks, timeoutMs, topicData }
    if (this.#acks === 0) {
      for (const partitionQueue of partitionQueues) partitionQueue.link = link
      await link.send(Produce, draft)
      for (const partitionQueue of partitionQueues)
        this.#handleResponse(partitionQueue, { errorCode: errors.NONE })
      return
    }
    const isByName = (link.version(Produce, produceVersion) ?? 0) < TOPIC_ID_VERSION
    for (const { batch } of partitionQueues) batch!.wasSentByName ||= isByName
    const { responses } = await link.call({ api: Produce, draft, maxVersion: produceVersion })
    for (const [{ name, placedBy }, group] of requested) {
      // The response identifies topics by name up to version 12, and by id from version 13.
      const results = responses.find((each) =>
        each.name === '' ? each.topicId === placedBy!.topicId : each.name === name,
      )
      for (const partitionQueue of group) {
        const response = results?.partitionResponses.find(
          ({ index }) => index === partitionQueue.partition,
        )
        this.#handleResponse(partitionQueue, response ?? { errorCode: errors.UNKNOWN_SERVER_ERROR })
      }
    }
  }

  /** Ends an attempt whose records were failed while it was in progress. */
  #release(partitionQueue: PartitionQueue): void {
    partitionQueue.isSent = false
    this.#markReady(partitionQueue)
  }

  /** Handles an attempt without a response. `wasSent` is false if there was no connection. */
  #handleNoResponse(partitionQueue: PartitionQueue, error: Error, wasSent: boolean): void {
    const { batch } = partitionQueue
    if (batch === null) return this.#release(partitionQueue)
    partitionQueue.isSent = false
    batch.isInDoubt ||= wasSent
    const isDropped = wasSent && (error as { code?: unknown }).code === 'CONNECTION_LOST'
    batch.drops = isDropped ? batch.drops + 1 : 0
    if (isClientUnusable(error)) return this.#failTopic(partitionQueue.topic, error)
    if (batch.drops <= ISOLATE_AFTER_DISCONNECTS) return this.#scheduleRetry(partitionQueue, error)
    const what =
      `The broker closed the connection ${batch.drops} times while the producer was sending ` +
      `a batch of ${batch.bytes.length} bytes for ` +
      `${partitionQueue.topic.name}-${partitionQueue.partition}. Check ` +
      'socket.request.max.bytes on the broker'
    // A batch of several records is retried unchanged. An earlier attempt may have been appended,
    // so splitting the batch could duplicate its records.
    if (
      batch.drops < MAX_DISCONNECTS ||
      batch.records.count > 1 ||
      batch.bytes.length <= BATCH_BYTES
    ) {
      return this.#scheduleRetry(partitionQueue, new KafkaError(errors.NETWORK_EXCEPTION, what))
    }
    this.#resetProducerId(partitionQueue)
    this.#finish(partitionQueue, new KafkaError(errors.MESSAGE_TOO_LARGE, what))
  }

  /** Adds the partitions to the transaction. Returns false if the batches must not be sent. */
  async #addToTransaction(
    transactions: Transactions,
    partitionQueues: readonly PartitionQueue[],
  ): Promise<boolean> {
    try {
      await transactions.addToTransaction(
        partitionQueues.map(({ topic, partition }) => ({ topic: topic.name, partition })),
      )
      return !this.#isClosed
    } catch (error) {
      for (const partitionQueue of partitionQueues) {
        partitionQueue.isSent = false
        if (partitionQueue.batch === null) this.#release(partitionQueue)
        else this.#finish(partitionQueue, asError(error))
      }
      return false
    }
  }

  #handleResponse(
    partitionQueue: PartitionQueue,
    { errorCode, errorMessage, baseOffset = -1, recordErrors = [] }: PartitionResponse,
  ): void {
    if (partitionQueue.batch === null) return this.#release(partitionQueue)
    partitionQueue.isSent = false
    partitionQueue.batch.drops = 0
    // Most retriable errors can also occur after the append, so the batch may be in the log.
    partitionQueue.batch.isInDoubt ||= errorCode !== errors.UNKNOWN_TOPIC_ID
    const { records } = partitionQueue.batch
    // DUPLICATE_SEQUENCE_NUMBER means that an earlier attempt was appended but its response was
    // lost.
    if (errorCode === errors.NONE || errorCode === errors.DUPLICATE_SEQUENCE_NUMBER) {
      assertInSequence(partitionQueue)
      partitionQueue.sequence = addSequence(partitionQueue.sequence, records.count)
      partitionQueue.backoff.succeeded()
      partitionQueue.most = Infinity
      this.#finish(partitionQueue, null, baseOffset)
      return
    }
    const what = `Failed to produce to ${partitionQueue.topic.name}-${partitionQueue.partition}`
    const errorOf = (reason: string | null | undefined): KafkaError =>
      new KafkaError(errorCode, reason ? `${what} (${reason})` : what)
    const error = errorOf(recordErrors[0]?.batchIndexErrorMessage ?? errorMessage)
    // A transaction cannot change its producer id, so it must be aborted after such an error.
    if (PRODUCER_STATE_ERRORS.includes(errorCode) && this.#transactions === undefined) {
      this.#resetProducerId(partitionQueue)
      requeueBatch(partitionQueue)
      this.#scheduleRetry(partitionQueue, error)
      return
    }
    if (error.isRetriable || this.#options.isTemporary?.(error)) {
      this.#scheduleRetry(partitionQueue, error)
      return
    }
    const isNeverAppended =
      partitionQueue.backoff.failures === 0 && PRE_APPEND_ERRORS.includes(errorCode)
    if (!isNeverAppended) this.#resetProducerId(partitionQueue)
    const isTooLarge =
      errorCode === errors.MESSAGE_TOO_LARGE || errorCode === errors.RECORD_LIST_TOO_LARGE
    const splits = this.#options.failsWholeBatch ? isTooLarge : RECORD_ERRORS.includes(errorCode)
    if (!splits) return this.#finish(partitionQueue, error)
    if (records.isTagged && !isNeverAppended && this.#transactions !== undefined) {
      // The transaction cannot continue without the record, whose sequence number is in doubt.
      const why = `${error.message}, after an attempt with an unknown outcome`
      return this.#finish(partitionQueue, new KafkaError(errors.TRANSACTION_ABORTABLE, why))
    }
    const named = new Map<number, Error>(records.count === 1 ? [[0, error]] : [])
    for (const { batchIndex: i, batchIndexErrorMessage: reason } of recordErrors)
      if (i >= 0 && i < records.count) named.set(i, errorOf(reason ?? errorMessage))
    this.#isolateBadRecords(partitionQueue, error, named)
  }

  /** Fails the `named` records of a rejected batch, by index, or halves the batch to find them. */
  #isolateBadRecords(
    partitionQueue: PartitionQueue,
    error: Error,
    named: ReadonlyMap<number, Error>,
  ): void {
    const { records } = partitionQueue.batch!
    if (records.isTagged && named.size > 0) {
      const { removed, rest } = records.without(named)
      if (rest.count > 0) partitionQueue.queue.unshift(rest)
      this.#endBatch(partitionQueue, error)
      for (const [index, queued] of removed)
        fail(queued, named.get(index)!, partitionQueue.partition, queued.record.tag)
    } else if (records.count > 1) {
      partitionQueue.most = Math.ceil(records.count / 2)
      requeueBatch(partitionQueue)
      this.#markReady(partitionQueue)
    } else this.#finish(partitionQueue, error)
  }

  /**
   * Discards the producer id so that the next batch gets a new one. An earlier attempt may have
   * been appended without a response, and the broker would drop different records with the same
   * sequence numbers as duplicates.
   */
  #resetProducerId(partitionQueue: PartitionQueue): void {
    if (partitionQueue.identity === this.#identity && partitionQueue.identity !== NO_PRODUCER_ID)
      this.#identity = null
  }

  #finish(partitionQueue: PartitionQueue, error: Error | null, baseOffset = -1): void {
    const { records } = partitionQueue.batch!
    this.#endBatch(partitionQueue, error)
    const { partition } = partitionQueue
    if (error === null) records.complete(baseOffset, partition)
    else for (const queued of records.records()) fail(queued, error, partition)
  }

  #endBatch(partitionQueue: PartitionQueue, error: Error | null): void {
    partitionQueue.batch = null
    this.#hasShrunk = true
    this.#failingQueues.delete(partitionQueue)
    const isFinal = error === null || isRecordError(error)
    if (isFinal && this.#failingQueues.size === 0 && !this.#topics.isFailing) this.#reportRecovery()
    if (partitionQueue.queue.length > 0) this.#markReady(partitionQueue)
  }

  /** Schedules a retry after a backoff, to whichever broker leads the partition by then. */
  #scheduleRetry(partitionQueue: PartitionQueue, error: Error): void {
    if (this.#isClosed || (partitionQueue.batch === null && partitionQueue.queue.length === 0))
      return
    const { retries = Infinity } = this.#options
    if ((partitionQueue.batch?.attempts ?? 0) > retries) return this.close(error)
    this.#failingQueues.add(partitionQueue)
    const { batch, queue } = partitionQueue
    for (const [i, { runs }] of (batch === null ? queue : [batch.records, ...queue]).entries())
      for (const { delivered } of runs) delivered.retrying?.(error, i > 0)
    this.#reportError(error)
    this.#topics.forget(partitionQueue.topic)
    const { clock } = this.#client
    clock.at(clock.monotonic() + partitionQueue.backoff.failed(), () =>
      this.#markReady(partitionQueue),
    )
  }

  /** Queues the records that were waiting for the topic's metadata. */
  #partitionRecords(topic: TopicState, found: TopicMetadata): void {
    const displaced = needsRepartitioning(topic, found)
      ? this.#takeForRepartitioning(topic, found)
      : []
    if (found.partitions.length !== topic.placedBy?.count) topic.partitioningEpoch++
    topic.placedBy = { topicId: found.topicId, count: found.partitions.length }
    for (const item of [...displaced, ...takeUnpartitioned(topic)]) {
      if ('record' in item) this.#enqueue(topic, found, item.record, item.delivered)
      else this.#enqueueAll(topic, found, item)
    }
    this.#hasShrunk = true
    this.sendNow()
  }

  /** Removes and returns the records that have to be partitioned again. */
  #takeForRepartitioning(
    topic: TopicState,
    { topicId, partitions }: TopicMetadata,
  ): QueuedRecord[] {
    const placedId = topic.placedBy!.topicId
    const wasUsed = topicId === topic.formerId || topicId === placedId
    if (placedId !== ZERO_UUID && placedId !== topicId) topic.formerId = placedId
    const batches: ProducerBatch[] = []
    for (const partitionQueue of topic.partitionQueues.values()) {
      const { batch } = partitionQueue
      // A batch that may already be in the new topic's log is resent unchanged, so that the broker
      // can deduplicate it.
      const mayBeThere = batch !== null && batch.isInDoubt && (batch.wasSentByName || wasUsed)
      const isKept = mayBeThere && partitionQueue.partition < partitions.length
      if (batch !== null && !isKept) {
        if (batch.isInDoubt) this.#resetProducerId(partitionQueue)
        requeueBatch(partitionQueue)
      }
      pushAll(batches, partitionQueue.queue.splice(0))
      if (isKept) continue
      partitionQueue.backoff.succeeded()
      this.#readyQueues.delete(partitionQueue)
      this.#failingQueues.delete(partitionQueue)
    }
    return recordsOf(batches.sort((a, b) => a.partitioningEpoch - b.partitioningEpoch))
  }

  async #initProducerId(): Promise<void> {
    if (this.#isIdentityRequested) return
    this.#isIdentityRequested = true
    const draft = { transactionalId: null, transactionTimeoutMs: this.#client.requestTimeoutMs }
    const attempt = async (): Promise<ProducerIdAndEpoch> => {
      const response = await this.#client.send(InitProducerId, draft)
      if (response.errorCode === errors.NONE) return response
      throw new KafkaError(response.errorCode, 'Failed to get a producer id')
    }
    // Continue without idempotence if the broker is too old, the client was closed, or it is not
    // authorized to get a producer id. In the last case, the Produce responses show which topics it
    // may write to.
    this.#identity = await retry(this.#client.clock, attempt, {
      isRetriable: (error) =>
        !this.#isClosed &&
        !isClientUnusable(error) &&
        !hasCode(error, errors.CLUSTER_AUTHORIZATION_FAILED),
      onRetry: (error) => this.#reportError(error),
    }).catch(() => NO_PRODUCER_ID)
    this.#isIdentityRequested = false
    this.sendNow()
  }

  /** Fails all pending records of a topic. */
  #failTopic(topic: TopicState, error: Error): void {
    const lost: (QueuedRecord | ProducerBatch | RecordBuffer)[] = takeUnpartitioned(topic)
    for (const partitionQueue of topic.partitionQueues.values()) {
      if (partitionQueue.batch !== null) {
        this.#resetProducerId(partitionQueue)
        lost.push(partitionQueue.batch.records)
      }
      pushAll(lost, partitionQueue.queue)
      partitionQueue.batch = null
      partitionQueue.queue = []
      this.#readyQueues.delete(partitionQueue)
      this.#failingQueues.delete(partitionQueue)
    }
    this.#hasShrunk = true
    for (const queued of recordsOf(lost)) fail(queued, error)
  }

  #reportError(error: Error): void {
    if (this.#isClosed) return
    const now = this.#client.clock.monotonic()
    // The broker announces the end of a throttle, so it is no reason to give up.
    if (hasCode(error, errors.THROTTLING_QUOTA_EXCEEDED)) this.#failingSince = undefined
    else if (this.#options.isFatal?.(error, now - (this.#failingSince ??= now)))
      return this.close(error)
    this.#hasReportedError = true
    this.#options.onRetriableError?.(error)
  }

  #reportRecovery(): void {
    if (!this.#hasReportedError) return
    this.#hasReportedError = false
    this.#failingSince = undefined
    this.#options.onRetriableError?.(null)
  }
}
