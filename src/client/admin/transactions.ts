// Lists, describes and aborts transactions.
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { DescribeProducers } from '../../../protocol/api/61-describe-producers.ts'
import { DescribeTransactions } from '../../../protocol/api/65-describe-transactions.ts'
import { ListTransactions } from '../../../protocol/api/66-list-transactions.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { Client } from '../client.ts'
import { Coordinator } from '../connection/coordinator.ts'
import { KafkaError } from '../errors.ts'
import {
  eachPartition,
  formatTopicPartition,
  numbersByTopic,
  type TopicPartition,
} from '../topic-partition.ts'
import { type Completeness, flatPartitions, sendToAllNodes } from './requests.ts'
import { fetchMetadata, sendAdmin, sendForPartitions, UNKNOWN_OUTCOME } from './retries.ts'
import { hasUnknownOutcome, temporaryErrorIn } from '../temporary-errors.ts'

export type DescribedTransaction = ResponseOf<
  typeof DescribeTransactions
>['transactionStates'][number]

type Producers = TopicPartition &
  Pick<
    ResponseOf<typeof DescribeProducers>['topics'][number]['partitions'][number],
    'errorCode' | 'activeProducers'
  >

const OPEN_STATES = ['Ongoing', 'PrepareCommit', 'PrepareAbort']

/**
 * Describes the open transactions on all brokers. With 'all', also includes transactional ids that
 * have no open transaction.
 */
export async function listTransactions(
  client: Client,
  which: 'open' | 'all',
  completeness: Completeness = 'whole',
): Promise<DescribedTransaction[]> {
  const draft = { stateFilters: which === 'all' ? [] : OPEN_STATES, producerIdFilters: [] }
  const what = 'Failed to list transactions'
  const responses = await sendToAllNodes(client, completeness, what, async (to) => {
    const { errorCode, transactionStates } = await client.send(ListTransactions, draft, { to })
    const transactionalIds = transactionStates.map(({ transactionalId }) => transactionalId)
    if (transactionalIds.length === 0) return { errorCode, transactionStates: [] }
    const described = await client.send(DescribeTransactions, { transactionalIds }, { to })
    return { ...described, errorCode: errorCode || temporaryErrorIn(described) }
  })
  return responses
    .flatMap(({ response }): readonly DescribedTransaction[] => response.transactionStates)
    .filter(({ errorCode }) => errorCode === errors.NONE)
}

/**
 * Describes the transaction of a transactional id, or returns undefined if the id is unknown.
 * Rejects with KafkaError, PeerError or ClientError.
 */
export async function describeTransaction(
  client: Client,
  transactionalId: string,
): Promise<DescribedTransaction | undefined> {
  const draft = { transactionalIds: [transactionalId] }
  const response = await new Coordinator(client, 'transaction', transactionalId).request({
    send: (to) => client.send(DescribeTransactions, draft, { to }),
  })
  const [found] = response.transactionStates
  if (found?.errorCode === errors.NONE) return found
  if (found?.errorCode === errors.TRANSACTIONAL_ID_NOT_FOUND) return undefined
  throw new KafkaError(found?.errorCode ?? errors.UNKNOWN_SERVER_ERROR, transactionalId)
}

/**
 * Aborts an open transaction by initializing a new producer with the same transactional id, which
 * also fences the old producer. A repeat could fence its successor, so an unknown outcome rejects.
 * Otherwise resolves with the Kafka error code.
 */
export async function abortTransaction(
  client: Client,
  { transactionalId, transactionTimeoutMs }: DescribedTransaction,
): Promise<number> {
  const to = await new Coordinator(client, 'transaction', transactionalId).find()
  const draft = { transactionalId, transactionTimeoutMs }
  const { errorCode } = await sendAdmin(client, InitProducerId, draft, { to, isOnce: true })
  if (hasUnknownOutcome(errorCode))
    throw new KafkaError(errorCode, `${UNKNOWN_OUTCOME} for transactional id ${transactionalId}`)
  // Apache Kafka returns CONCURRENT_TRANSACTIONS while it is still writing the abort markers.
  return errorCode === errors.CONCURRENT_TRANSACTIONS ? errors.NONE : errorCode
}

/** Fences the producer with this id, and waits until its open transaction is aborted. */
export async function fenceProducer(
  client: Client,
  transactionalId: string,
  transactionTimeoutMs: number,
): Promise<void> {
  const { errorCode } = await new Coordinator(client, 'transaction', transactionalId).request({
    send: (to) => client.send(InitProducerId, { transactionalId, transactionTimeoutMs }, { to }),
    errorOf: (response) => response.errorCode,
    retries: [errors.CONCURRENT_TRANSACTIONS],
  })
  if (errorCode === errors.NONE) return
  throw new KafkaError(errorCode, `InitProducerId failed for transactional id ${transactionalId}`)
}

/**
 * Returns the first offset of each open transaction in these partitions, by `formatTopicPartition`
 * and producer ID. A partition is omitted if its leader has not described it.
 */
export async function transactionStarts(
  client: Client,
  wanted: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
): Promise<ReadonlyMap<string, ReadonlyMap<number, number>>> {
  const starts = new Map<string, Map<number, number>>()
  if (wanted.length === 0) return starts
  const keys = new Set(eachPartition(wanted).map(formatTopicPartition))
  const metadata = await fetchMetadata(client, [...new Set(wanted.map(({ topic }) => topic))])
  const led = flatPartitions(metadata.topics).filter(
    (one) => one.leaderId >= 0 && keys.has(formatTopicPartition(one)),
  )
  const results = await sendForPartitions(
    client,
    led,
    async (to, own): Promise<readonly Producers[]> => {
      const topics = Array.from(numbersByTopic(own), ([name, partitionIndexes]) => ({
        name,
        partitionIndexes,
      }))
      const response: ResponseOf<typeof DescribeProducers> | undefined = await sendAdmin(
        client,
        DescribeProducers,
        { topics },
        { to, errorOf: () => errors.NONE },
      ).catch(() => undefined)
      if (response !== undefined) return flatPartitions(response.topics)
      return own.map((one) => ({
        ...one,
        errorCode: errors.UNKNOWN_SERVER_ERROR,
        activeProducers: [],
      }))
    },
  )
  for (const [key, { errorCode, activeProducers }] of results) {
    if (errorCode !== errors.NONE) continue
    const open = activeProducers.filter(({ currentTxnStartOffset }) => currentTxnStartOffset >= 0)
    starts.set(key, new Map(open.map((one) => [one.producerId, one.currentTxnStartOffset])))
  }
  return starts
}
