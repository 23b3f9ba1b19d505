// A producer that commits records and consumer group offsets atomically. It uses version 2 of the
// transaction protocol (KIP-890) if the cluster supports it, and version 1 otherwise. Batching and
// retries are delegated to Producer.
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { AddPartitionsToTxn } from '../../../protocol/api/24-add-partitions-to-txn.ts'
import { AddOffsetsToTxn } from '../../../protocol/api/25-add-offsets-to-txn.ts'
import { EndTxn } from '../../../protocol/api/26-end-txn.ts'
import { TxnOffsetCommit } from '../../../protocol/api/28-txn-offset-commit.ts'
import { errors } from '../../../protocol/errors.ts'
import type { DraftOf, Read, Shape } from '../../../protocol/schema/field.ts'
import type { Api } from '../../../protocol/schema/message.ts'
import type { Client } from '../client.ts'
import type { TopicPartitionOffset } from '../consumer/consumer.ts'
import { asError, ClientError, hasCode, isRetriableError, KafkaError } from '../errors.ts'
import { type ConsumerGroupMetadata, NO_EPOCH } from '../admin/group-offsets.ts'
import { Coordinator } from '../connection/coordinator.ts'
import {
  type DeliveryCallback,
  type ProducerIdAndEpoch,
  Producer,
  type ProducerOptions,
  type ProducerRecord,
} from './producer.ts'
import { RecordBuffer } from './record-buffer.ts'
import {
  byTopic,
  formatTopicPartition,
  numbersByTopic,
  type TopicPartition,
} from '../topic-partition.ts'

export interface TransactionalProducerOptions extends Omit<ProducerOptions, 'acks'> {
  readonly transactionalId: string
  /**
   * The coordinator aborts a transaction that stays open longer than this (transaction.timeout.ms).
   * Requests to the coordinator are also retried for this long. Default: 60,000.
   */
  readonly transactionTimeoutMs?: number | undefined
}

/**
 * The highest versions of Produce, TxnOffsetCommit and EndTxn for each transaction protocol
 * version. The broker infers the protocol from them. TxnOffsetCommit 6 is not used because it
 * identifies topics by id. AddPartitionsToTxn (below) stays at version 3, because version 4 is only
 * for brokers.
 */
const VERSIONS = {
  1: { produce: 11, offsets: 4, end: 4 },
  2: { produce: Infinity, offsets: 5, end: 5 },
} as const
const ADD_PARTITIONS_VERSION = 3
/** The last InitProducerId version without two-phase commit. */
const INIT_VERSION = 5
export const TRANSACTION_TIMEOUT_MS = 60_000
/**
 * The retry delay after CONCURRENT_TRANSACTIONS, while the previous transaction's markers are being
 * written.
 */
const CONCURRENT_TXN_RETRY_MS = 20
const NO_PRODUCER_ID: ProducerIdAndEpoch = { producerId: -1, producerEpoch: -1 }

interface Request<Q extends Shape, R extends Shape> {
  readonly api: Api<Q, R>
  readonly maxVersion: number
  readonly draft: DraftOf<Q>
  readonly codesOf: (response: Read<R>) => readonly number[]
}

export class TransactionalProducer {
  /**
   * A client with separate connections, so that a write that waits for the coordinator does not
   * block other users of the client.
   */
  readonly #client: Client
  readonly #options: TransactionalProducerOptions
  readonly #coordinator: Coordinator
  readonly #groups = new Map<string, Coordinator>()
  #protocol: 1 | 2 = 1
  #identity = NO_PRODUCER_ID
  #producer: Producer | undefined
  /** The state stays 'ending' if EndTxn fails, because the transaction's outcome may be unknown. */
  #state: 'ready' | 'open' | 'ending' | 'closed' = 'ready'
  /** The first failure in the open transaction, which can then only be aborted. */
  #failure: Error | undefined
  #pending = 0
  #flushWaiters: (() => void)[] = []
  /**
   * The partitions and groups that have been added to the transaction. Used only in protocol
   * version 1.
   */
  readonly #addedToTransaction = new Set<string>()
  #enlisting: Promise<unknown> = Promise.resolve()

  private constructor(options: TransactionalProducerOptions) {
    this.#client = options.client.fork()
    this.#options = options
    this.#coordinator = this.#coordinatorOf('transaction', options.transactionalId)
  }

  /**
   * Creates a producer and fences earlier producers with the same transactional id. Resolves when
   * their last transaction has completed. Rejects with KafkaError, PeerError or ClientError.
   */
  static async open(options: TransactionalProducerOptions): Promise<TransactionalProducer> {
    const producer = new TransactionalProducer(options)
    try {
      await producer.#initProducerId()
      return producer
    } catch (error) {
      await producer.close()
      throw error
    }
  }

  /**
   * Queues a record like `Producer.send`, and begins a transaction if none is open. If a record
   * fails, all later records in the transaction fail too and `commit` rejects.
   */
  send(topic: string, record: ProducerRecord, delivered?: DeliveryCallback): void {
    this.#begin()
    if (this.#failure !== undefined) return delivered?.(this.#failure)
    this.#producer ??= this.#newProducer()
    this.#producer.send(topic, record, this.#trackDelivery(delivered))
  }

  /** Returns an empty buffer for `sendAll`. */
  createBuffer(topic: string): RecordBuffer {
    return this.#producer?.createBuffer(topic) ?? new RecordBuffer(topic, null, { roundRobin: 0 })
  }

  /** Like `send`, for the records of a buffer. See `Producer.sendAll`. */
  sendAll(buffer: RecordBuffer, delivered: DeliveryCallback): void {
    this.#begin()
    if (this.#failure !== undefined) return delivered(this.#failure)
    this.#producer ??= this.#newProducer()
    // The first failure must stop the other records at once, not when they have been delivered.
    buffer.whenFailed((error) => this.#fail(error))
    this.#producer.sendAll(buffer, this.#trackDelivery(delivered))
  }

  /** Wraps a callback, so that the transaction waits for its call and fails if it gets an error. */
  #trackDelivery(delivered: DeliveryCallback | undefined): DeliveryCallback {
    this.#pending++
    const tracked: DeliveryCallback = (error, offset, partition) => {
      if (error !== null) this.#fail(error)
      delivered?.(error === null ? null : this.#failure!, offset, partition)
      if (--this.#pending === 0) for (const resolve of this.#flushWaiters.splice(0)) resolve()
    }
    return delivered?.retrying ? Object.assign(tracked, { retrying: delivered.retrying }) : tracked
  }

  /**
   * Adds a group's offsets to the transaction. Rejects with ILLEGAL_GENERATION or UNKNOWN_MEMBER_ID
   * if the group has rebalanced without the member given in `committer`. After
   * OFFSET_METADATA_TOO_LARGE the transaction stays usable, so the offsets can be sent again.
   */
  async sendOffsets(
    groupId: string,
    offsets: readonly TopicPartitionOffset[],
    committer: ConsumerGroupMetadata,
  ): Promise<void> {
    this.#begin()
    // Flush first, because concurrent additions to the transaction would be rejected and need a
    // retry.
    await this.#flush()
    try {
      if (this.#protocol === 1) await this.#addGroup(groupId)
      await this.#commitOffsets(groupId, offsets, committer)
    } catch (error) {
      if (!hasCode(error, errors.OFFSET_METADATA_TOO_LARGE)) this.#fail(asError(error))
      throw error
    }
  }

  /**
   * Commits the transaction. If this rejects, call `abort` or `close`. After a retriable error (see
   * `isRetriableError`), it is unknown whether the transaction was committed.
   */
  async commit(): Promise<void> {
    if (this.#state === 'ready') return
    await this.#flush()
    await this.#end(true)
  }

  /**
   * Aborts the transaction and fails any unacknowledged records. Rejects if the producer has been
   * fenced, and it must then be closed.
   */
  async abort(): Promise<void> {
    if (this.#state === 'ready') return
    const isInDoubt = this.#failure !== undefined || this.#pending > 0
    if (isInDoubt) this.#fail(new ClientError('CLOSED', 'The transaction was aborted'))
    await this.#enlisting
    await this.#end(false)
    // Writes may still be in flight and the sequence numbers are unknown. A new epoch fences those
    // writes and resets the sequences. In version 2, EndTxn has already bumped the epoch.
    if (isInDoubt && this.#protocol === 1) await this.#initProducerId()
    this.#failure = undefined
  }

  /**
   * Closes the producer. An open transaction is aborted when it times out or when the next producer
   * with the same transactional id starts.
   */
  close(): Promise<void> {
    this.#state = 'closed'
    this.#fail(new ClientError('CLOSED', 'The producer was closed'))
    return this.#client.close()
  }

  #begin(): void {
    if (this.#state === 'ending')
      throw new RangeError(
        'Cannot add records or offsets to the transaction while it is being committed or aborted',
      )
    if (this.#state === 'ready') this.#state = 'open'
  }

  #fail(error: Error): void {
    this.#failure ??= error
    const producer = this.#producer
    this.#producer = undefined
    producer?.close()
  }

  async #flush(): Promise<void> {
    if (this.#options.lingerMs) this.#producer?.sendNow()
    if (this.#pending > 0) await new Promise<void>((resolve) => this.#flushWaiters.push(resolve))
    if (this.#failure !== undefined) throw this.#failure
  }

  #newProducer(): Producer {
    const onRetriableError = (error: Error | null): void => {
      this.#options.onRetriableError?.(error)
      if (hasCode(error, errors.NOT_ENOUGH_REPLICAS)) this.#findCoordinatorAgain()
    }
    return new Producer(
      { ...this.#options, client: this.#client, acks: -1, onRetriableError },
      {
        transactionalId: this.#options.transactionalId,
        produceVersion: VERSIONS[this.#protocol].produce,
        identity: () => this.#identity,
        addToTransaction: (partitions) => {
          // Add partitions one request at a time, because the coordinator rejects concurrent
          // additions.
          const enlisted = this.#enlisting.then(() => this.#addPartitions(partitions))
          this.#enlisting = enlisted.catch(() => undefined)
          return enlisted
        },
      },
    )
  }

  /**
   * A cluster that has lost its data cannot verify writes or offsets until a lookup creates the
   * transaction coordinator. It responds with NOT_ENOUGH_REPLICAS or COORDINATOR_NOT_AVAILABLE.
   */
  #findCoordinatorAgain(): void {
    this.#coordinator.invalidate()
    this.#coordinator.find().catch(() => undefined)
  }

  #producerFields(): ProducerIdAndEpoch & { readonly transactionalId: string } {
    return { transactionalId: this.#options.transactionalId, ...this.#identity }
  }

  async #initProducerId(): Promise<void> {
    const { transactionTimeoutMs = TRANSACTION_TIMEOUT_MS } = this.#options
    const { producerId, producerEpoch } = await this.#send(this.#coordinator, {
      api: InitProducerId,
      maxVersion: INIT_VERSION,
      draft: { ...this.#producerFields(), transactionTimeoutMs },
      codesOf: ({ errorCode }) => [errorCode],
    })
    this.#identity = { producerId, producerEpoch }
    const link = await this.#client.link(await this.#coordinator.find())
    this.#protocol = link.featureLevel('transaction.version') >= 2 ? 2 : 1
  }

  async #addPartitions(partitions: readonly TopicPartition[]): Promise<void> {
    if (this.#protocol === 2 || this.#failure !== undefined) return
    const fresh = partitions.filter(
      (one) => !this.#addedToTransaction.has(formatTopicPartition(one)),
    )
    if (fresh.length === 0) return
    const { transactionalId, producerId, producerEpoch } = this.#producerFields()
    await this.#send(this.#coordinator, {
      api: AddPartitionsToTxn,
      maxVersion: ADD_PARTITIONS_VERSION,
      draft: {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: Array.from(numbersByTopic(fresh), ([name, numbers]) => {
          return { name, partitions: numbers }
        }),
      },
      codesOf: ({ resultsByTopicV3AndBelow: topics }) =>
        topics
          .flatMap(({ resultsByPartition }) => resultsByPartition)
          .map(({ partitionErrorCode }) => partitionErrorCode)
          .filter((code) => code !== errors.OPERATION_NOT_ATTEMPTED),
    })
    for (const one of fresh) this.#addedToTransaction.add(formatTopicPartition(one))
  }

  async #addGroup(groupId: string): Promise<void> {
    await this.#send(this.#coordinator, {
      api: AddOffsetsToTxn,
      maxVersion: Infinity,
      draft: { ...this.#producerFields(), groupId },
      codesOf: ({ errorCode }) => [errorCode],
    })
    this.#addedToTransaction.add(`group ${groupId}`)
  }

  async #commitOffsets(
    groupId: string,
    offsets: readonly TopicPartitionOffset[],
    { memberId, generationId }: ConsumerGroupMetadata,
  ): Promise<void> {
    const coordinator = this.#groups.get(groupId) ?? this.#coordinatorOf('group', groupId)
    this.#groups.set(groupId, coordinator)
    const topics = Array.from(byTopic(offsets), ([name, all]) => ({
      name,
      partitions: all.map(({ partition, offset, leaderEpoch = NO_EPOCH, metadata = '' }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        committedLeaderEpoch: leaderEpoch,
        committedMetadata: metadata,
      })),
    }))
    await this.#send(coordinator, {
      api: TxnOffsetCommit,
      maxVersion: VERSIONS[this.#protocol].offsets,
      draft: {
        ...this.#producerFields(),
        groupId,
        memberId,
        generationIdOrMemberEpoch: generationId,
        topics,
      },
      codesOf: (response) =>
        response.topics.flatMap((topic) => topic.partitions.map((one) => one.errorCode)),
    })
  }

  async #end(committed: boolean): Promise<void> {
    if (this.#state === 'closed') throw this.#failure!
    this.#state = 'ending'
    // With transaction version 1, the coordinator rejects EndTxn if nothing was added to the
    // transaction.
    if (this.#protocol === 2 || this.#addedToTransaction.size > 0) {
      const { producerId, producerEpoch } = await this.#send(this.#coordinator, {
        api: EndTxn,
        maxVersion: VERSIONS[this.#protocol].end,
        draft: { ...this.#producerFields(), committed },
        codesOf: ({ errorCode }) => [errorCode],
      })
      if (producerId >= 0) this.#identity = { producerId, producerEpoch }
    }
    this.#addedToTransaction.clear()
    if (this.#state === 'ending') this.#state = 'ready'
  }

  /** Creates a Coordinator that does not retry, because this class has its own retry loop. */
  #coordinatorOf(kind: 'group' | 'transaction', key: string): Coordinator {
    return new Coordinator(this.#client, kind, key, { patienceMs: 0 })
  }

  /**
   * Sends a coordinator request, with retries, and resolves with a response that has no errors. All
   * of these requests are safe to repeat.
   */
  async #send<Q extends Shape, R extends Shape>(
    coordinator: Coordinator,
    { api, maxVersion, draft, codesOf }: Request<Q, R>,
  ): Promise<Read<R>> {
    const {
      transactionalId,
      transactionTimeoutMs = TRANSACTION_TIMEOUT_MS,
      onRetriableError,
    } = this.#options
    const client = this.#client
    const deadline = client.clock.monotonic() + transactionTimeoutMs
    const backoff = client.backoff(onRetriableError)
    const errorOf = (response: Read<R>): number | undefined =>
      codesOf(response).find((code) => code !== errors.NONE)
    const send = (to: number): Promise<Read<R>> => client.send(api, draft, { to, maxVersion })
    for (;;) {
      try {
        const response = await coordinator.request({ send, errorOf })
        const errorCode = errorOf(response)
        if (errorCode === undefined) return response
        throw new KafkaError(
          errorCode,
          `${api.name} failed for transactional id ${transactionalId}`,
        )
      } catch (error) {
        if (!isRetriableError(error) || client.clock.monotonic() >= deadline) throw error
        const isConcurrent = hasCode(error, errors.CONCURRENT_TRANSACTIONS)
        if (!isConcurrent) coordinator.invalidate()
        if (coordinator !== this.#coordinator && hasCode(error, errors.COORDINATOR_NOT_AVAILABLE))
          this.#findCoordinatorAgain()
        await client.sleep(isConcurrent ? CONCURRENT_TXN_RETRY_MS : backoff.failed(error))
      }
    }
  }
}
