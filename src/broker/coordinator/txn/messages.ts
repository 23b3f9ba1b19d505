// What a transaction shard is asked, what it answers, and what it has written elsewhere.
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
  /** What the producer had before an error; null for a new one. */
  readonly expected: ProducerIdAndEpoch | null
}

export interface PartitionsRequest extends ProducerIdAndEpoch {
  readonly transactionalId: string
  readonly partitions: readonly TopicPartitions[]
  /** Of the producer: 2 where its partitions are added by producing (KIP-890). */
  readonly clientVersion: number
}

export interface EndRequest extends ProducerIdAndEpoch {
  readonly transactionalId: string
  readonly isCommit: boolean
  readonly clientVersion: number
}

/** An error, or the id and epoch with which the producer goes on. */
export interface ProducerReply extends ProducerIdAndEpoch {
  readonly errorCode: number
}

export function refused(errorCode: number): ProducerReply {
  return { errorCode, producerId: NO_PRODUCER_ID, producerEpoch: NO_EPOCH }
}

/** Machines cannot wait: the same question comes again with a fresh producer id. */
export type OrProducerId<Reply> = Reply | 'needs a producer id'

export type ListRequest = RequestOf<typeof ListTransactions>
export type ListedTransaction = ResponseOf<typeof ListTransactions>['transactionStates'][number]

/** Every question that a shard answers, with its answer. */
export interface TxnExchange {
  init: {
    request: InitRequest & { readonly freshProducerId: number | undefined }
    reply: OrProducerId<ProducerReply>
  }
  end: {
    request: EndRequest & { readonly freshProducerId: number | undefined }
    reply: OrProducerId<ProducerReply>
  }
  /** An error code for all of them. */
  add: { request: PartitionsRequest; reply: number }
  /** An error code for each partition. */
  verify: { request: PartitionsRequest; reply: (topic: string, partition: number) => number }
  describe: { request: { readonly transactionalId: string }; reply: Transaction | null }
  list: { request: ListRequest; reply: ListedTransaction[] }
}

export type TxnRequest = {
  [Kind in keyof TxnExchange]: {
    readonly kind: Kind
    readonly token: number
    readonly request: TxnExchange[Kind]['request']
  }
}[keyof TxnExchange]

export type TxnReply = TxnExchange[keyof TxnExchange]['reply']

/** The outcome of a transaction, for the partitions that it wrote to. */
export interface EndedTransaction extends ProducerIdAndEpoch {
  readonly transactionalId: string
  readonly isCommit: boolean
  readonly clientVersion: number
  readonly partitions: readonly TopicPartitions[]
}
