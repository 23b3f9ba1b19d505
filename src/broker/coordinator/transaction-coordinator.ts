// This broker's transaction coordinator. It runs one shard for each partition of
// __transaction_state that the broker leads. Shards cannot wait, so this class waits on their
// behalf: for a new producer id, for markers to be written, and for a previous transaction to
// complete.
import type { Deadline } from '../../../base/deadlines.ts'
import { errors } from '../../../protocol/errors.ts'
import { partitionFor } from './partition-for.ts'
import type { ShardLog } from './shard-log.ts'
import { type Outcome, type ShardDependencies, CoordinatorShards } from './shards.ts'
import type { TransactionMarkerChannelManager } from './txn/marker-channel-manager.ts'
import {
  type EndedTransaction,
  type EndRequest,
  type InitRequest,
  type ListedTransaction,
  type ListRequest,
  type OrProducerId,
  type PartitionsRequest,
  type ProducerResponse,
  errorResponse,
  type TxnExchange,
  type TxnRequest,
} from './txn/messages.ts'
import { txnCodec } from './txn/record-codec.ts'
import type { TxnImage } from './txn/shard-state.ts'
import { type TxnInput, txnMachine, type TxnTypes } from './txn/shard.ts'
import { isEnding, type Transaction } from './txn/transaction.ts'

export interface TransactionCoordinatorOptions extends ShardDependencies {
  /**
   * Called each time a shard handles a request or event, so that configuration changes take effect
   * immediately.
   */
  image(): TxnImage
  /**
   * Returns the partition count of __transaction_state, or the count that it would be created with.
   */
  partitionCount(): number
  readonly markers: Pick<TransactionMarkerChannelManager, 'send' | 'resigned'>
  newProducerId(give: (id: number | { readonly errorCode: number }) => void): void
  /**
   * How long a request waits for the previous transaction to complete before it fails with
   * CONCURRENT_TRANSACTIONS.
   */
  readonly maxWaitMs: number
  /**
   * Whether an InitProducerId request that aborts an open transaction waits for the abort. If not,
   * it fails with CONCURRENT_TRANSACTIONS as in Apache Kafka, and the client must retry.
   */
  readonly initWaitsForAbort: boolean
  /** If false, a client always gets CONCURRENT_TRANSACTIONS and retries, as with Apache Kafka. */
  readonly retriesWhileEnding?: boolean
  /** Called when the abort of a transaction that has timed out is final. */
  readonly onTimedOut?: ((transaction: EndedTransaction, timeoutMs: number) => void) | undefined
}

export class TransactionCoordinator {
  readonly #options: TransactionCoordinatorOptions
  readonly #shards: CoordinatorShards<TxnTypes>
  /**
   * The callbacks that are waiting for a transaction's markers to be written, by transactional id.
   */
  readonly #markerWaiters = new Map<string, Set<() => void>>()

  constructor(options: TransactionCoordinatorOptions) {
    this.#options = options
    this.#shards = new CoordinatorShards({
      ...options,
      machine: txnMachine,
      codec: txnCodec,
      send: (ended, coordinator) => {
        const { exceededTimeoutMs } = ended
        if (exceededTimeoutMs !== undefined) options.onTimedOut?.(ended, exceededTimeoutMs)
        options.markers.send(ended, coordinator, () => this.#onMarkersWritten(ended))
      },
    })
  }

  elect(partition: number, log: ShardLog): void {
    this.#options.markers.resigned(partition)
    this.#shards.elect(partition, log)
  }

  onNewLeaderEpoch(partition: number): void {
    this.#shards.onNewLeaderEpoch(partition)
  }

  resign(partition: number): void {
    this.#options.markers.resigned(partition)
    this.#shards.resign(partition)
  }

  stop(): void {
    for (const partition of this.#shards.partitions()) this.resign(partition)
    // No more markers are written. Without a shard, each retry fails with NOT_COORDINATOR.
    for (const transactionalId of this.#markerWaiters.keys()) this.#retryWaiting(transactionalId)
  }

  committed(): void {
    this.#shards.committed()
  }

  /** Aborts transactions that have timed out, and removes expired transactional ids. */
  expire(): void {
    this.#shards.fireTimer('timeouts')
    this.#shards.fireTimer('expiry')
  }

  /** Returns the partition of __transaction_state that stores the transactional id. */
  partitionOf(transactionalId: string): number {
    return partitionFor(transactionalId, this.#options.partitionCount())
  }

  /**
   * Handles InitProducerId. In this method and the following ones, the callback is called once,
   * possibly before the method returns.
   */
  initProducerId(request: InitRequest, onResponse: (response: ProducerResponse) => void): void {
    const submit = (done: (response: ProducerResponse) => void): void =>
      this.#withProducerId('init', request, done)
    const aborts = this.#transaction(request.transactionalId)?.state === 'Ongoing'
    if (aborts && !this.#options.initWaitsForAbort) submit(onResponse)
    else this.#retryWhileEnding(request.transactionalId, submit, onResponse)
  }

  end(request: EndRequest, onResponse: (response: ProducerResponse) => void): void {
    const submit = (done: (response: ProducerResponse) => void): void =>
      this.#withProducerId('end', request, done)
    this.#retryWhileEnding(request.transactionalId, submit, onResponse)
  }

  /** Adds partitions to a transaction. The result is one error code for all of them. */
  addPartitions(request: PartitionsRequest, onResponse: (errorCode: number) => void): void {
    const submit = (done: (response: { readonly errorCode: number }) => void): void =>
      this.#submit('add', request, ({ errorCode, response }) =>
        done({ errorCode: response ?? errorCode }),
      )
    this.#retryWhileEnding(request.transactionalId, submit, ({ errorCode }) =>
      onResponse(errorCode),
    )
  }

  /**
   * Checks that partitions belong to the transaction. The result is an error code for each
   * partition.
   */
  verifyPartitions(
    request: PartitionsRequest,
    onResponse: (outcome: (topic: string, partition: number) => number) => void,
  ): void {
    this.#submit('verify', request, ({ errorCode, response }) =>
      onResponse(response ?? (() => errorCode)),
    )
  }

  describe(transactionalId: string, onResponse: (outcome: Outcome<Transaction | null>) => void) {
    this.#submit('describe', { transactionalId }, onResponse)
  }

  /**
   * Lists the transactions of all shards. Fails with COORDINATOR_LOAD_IN_PROGRESS while any shard
   * is loading.
   */
  list(request: ListRequest, onResponse: (outcome: Outcome<ListedTransaction[]>) => void): void {
    this.#shards.list((token) => ({ kind: 'list', token, request }), onResponse)
  }

  #submit<Kind extends keyof TxnExchange>(
    kind: Kind,
    request: TxnExchange[Kind]['request'] & { readonly transactionalId: string },
    onResponse: (outcome: Outcome<TxnExchange[Kind]['response']>) => void,
  ): void {
    const input = (token: number): TxnInput => ({ kind, token, request }) as TxnRequest
    this.#shards.submit(this.partitionOf(request.transactionalId), input, onResponse)
  }

  #withProducerId(
    ...[kind, request, onResponse, freshProducerId]:
      | [
          kind: 'init',
          request: InitRequest,
          onResponse: (response: ProducerResponse) => void,
          id?: number,
        ]
      | [
          kind: 'end',
          request: EndRequest,
          onResponse: (response: ProducerResponse) => void,
          id?: number,
        ]
  ): void {
    const settle = ({ errorCode, response }: Outcome<OrProducerId<ProducerResponse>>): void => {
      if (response === null) return onResponse(errorResponse(errorCode))
      if (response !== 'needs a producer id') return onResponse(response)
      this.#options.newProducerId((id) => {
        if (typeof id !== 'number') onResponse(errorResponse(id.errorCode))
        else if (kind === 'init') this.#withProducerId(kind, request, onResponse, id)
        else this.#withProducerId(kind, request, onResponse, id)
      })
    }
    if (kind === 'init') this.#submit(kind, { ...request, freshProducerId }, settle)
    else this.#submit(kind, { ...request, freshProducerId }, settle)
  }

  /**
   * Retries a request that failed with CONCURRENT_TRANSACTIONS as soon as the previous transaction
   * completes. Clients would also retry, but only after a backoff.
   */
  #retryWhileEnding<Response extends { readonly errorCode: number }>(
    transactionalId: string,
    submit: (done: (response: Response) => void) => void,
    onResponse: (response: Response) => void,
  ): void {
    const { clock, deadlines, maxWaitMs, retriesWhileEnding = true } = this.#options
    if (!retriesWhileEnding) return submit(onResponse)
    const end = clock.monotonic() + maxWaitMs
    const attempt = (): void =>
      submit((response) => {
        const isConcurrent = response.errorCode === errors.CONCURRENT_TRANSACTIONS
        if (!isConcurrent || clock.monotonic() >= end) return onResponse(response)
        // The transaction may have completed while the reply was waiting to be committed.
        if (!this.#isEnding(transactionalId)) return attempt()
        const waiting = this.#markerWaiters.get(transactionalId) ?? new Set()
        this.#markerWaiters.set(transactionalId, waiting)
        const again = (): void => {
          deadlines.cancel(timeout)
          attempt()
        }
        const timeout: Deadline = deadlines.set(end, () => {
          waiting.delete(again)
          if (waiting.size === 0) this.#markerWaiters.delete(transactionalId)
          onResponse(response)
        })
        waiting.add(again)
      })
    attempt()
  }

  #transaction(transactionalId: string): Transaction | undefined {
    const state = this.#shards.stateOf(this.partitionOf(transactionalId))
    return state?.hard.transactions.get(transactionalId)
  }

  #isEnding(transactionalId: string): boolean {
    const transaction = this.#transaction(transactionalId)
    return transaction !== undefined && isEnding(transaction)
  }

  #onMarkersWritten(ended: EndedTransaction): void {
    const { transactionalId } = ended
    this.#shards.notify(this.partitionOf(transactionalId), { kind: 'marked', ended })
    this.#retryWaiting(transactionalId)
  }

  #retryWaiting(transactionalId: string): void {
    const waiting = this.#markerWaiters.get(transactionalId)
    if (waiting === undefined) return
    this.#markerWaiters.delete(transactionalId)
    for (const again of waiting) again()
  }
}
