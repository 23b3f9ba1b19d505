// The requests and replies of a transaction coordinator shard, and the message with which it
// requests markers.
import type { ListTransactions } from '../../../../protocol/api/66-list-transactions.ts'
import type { RequestOf, ResponseOf } from '../../../../protocol/schema/message.ts'
import { NO_EPOCH, NO_PRODUCER_ID, type TopicPartitions, type Transaction } from './transaction.ts'

export interface ProducerIdAndEpoch {
  readonly producerId: number
  readonly producerEpoch: number
}

export interface InitRequest {
  readonly transactionalId: string
  readonly timeoutMs: number
  /** The producer's id and epoch if it is recovering from an error, or null for a new producer. */
  readonly expected: ProducerIdAndEpoch | null
}

export interface PartitionsRequest extends ProducerIdAndEpoch {
  readonly transactionalId: string
  readonly partitions: readonly TopicPartitions[]
  /**
   * The producer's transaction version. With version 2, Produce requests add partitions implicitly
   * (KIP-890).
   */
  readonly clientVersion: number
}

export interface EndRequest extends ProducerIdAndEpoch {
  readonly transactionalId: string
  readonly isCommit: boolean
  readonly clientVersion: number
}

/** An error code, or the producer id and epoch that the producer must use next. */
export interface ProducerResponse extends ProducerIdAndEpoch {
  readonly errorCode: number
  /** Set if a rejected commit had succeeded earlier. It is for diagnostics, and is never sent. */
  readonly isRepeatedCommit?: true
}

export function errorResponse(errorCode: number): ProducerResponse {
  return { errorCode, producerId: NO_PRODUCER_ID, producerEpoch: NO_EPOCH }
}

/**
 * The state machine cannot wait for a new producer id. If it needs one, it replies with 'needs a
 * producer id', and the caller repeats the request with a fresh id.
 */
export type OrProducerId<Response> = Response | 'needs a producer id'

export type ListRequest = RequestOf<typeof ListTransactions>
export type ListedTransaction = ResponseOf<typeof ListTransactions>['transactionStates'][number]

/** Maps each kind of request that a shard handles to its request and reply types. */
export interface TxnExchange {
  init: {
    request: InitRequest & { readonly freshProducerId: number | undefined }
    response: OrProducerId<ProducerResponse>
  }
  end: {
    request: EndRequest & { readonly freshProducerId: number | undefined }
    response: OrProducerId<ProducerResponse>
  }
  /** The reply is one error code for all partitions. */
  add: { request: PartitionsRequest; response: number }
  /** The reply gives an error code for each partition. */
  verify: { request: PartitionsRequest; response: (topic: string, partition: number) => number }
  describe: { request: { readonly transactionalId: string }; response: Transaction | null }
  list: { request: ListRequest; response: ListedTransaction[] }
}

export type TxnRequest = {
  [Kind in keyof TxnExchange]: {
    readonly kind: Kind
    readonly token: number
    readonly request: TxnExchange[Kind]['request']
  }
}[keyof TxnExchange]

export type TxnResponse = TxnExchange[keyof TxnExchange]['response']

/** The outcome of a transaction, which must be written as a marker to each of its partitions. */
export interface EndedTransaction extends ProducerIdAndEpoch {
  readonly transactionalId: string
  readonly isCommit: boolean
  readonly clientVersion: number
  readonly partitions: readonly TopicPartitions[]
  /** The transaction's timeout, if it was aborted for that reason. */
  readonly exceededTimeoutMs?: number
}
