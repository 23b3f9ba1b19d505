// Lists, describes and aborts transactions.
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { DescribeTransactions } from '../../../protocol/api/65-describe-transactions.ts'
import { ListTransactions } from '../../../protocol/api/66-list-transactions.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { Client } from '../client.ts'
import { Coordinator } from '../connection/coordinator.ts'
import { KafkaError } from '../errors.ts'
import { type Completeness, sendToAllNodes } from './requests.ts'

export type DescribedTransaction = ResponseOf<
  typeof DescribeTransactions
>['transactionStates'][number]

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
    return { ...(await client.send(DescribeTransactions, { transactionalIds }, { to })), errorCode }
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
    errorOf: ({ transactionStates }) => transactionStates[0]?.errorCode,
  })
  const [found] = response.transactionStates
  if (found?.errorCode === errors.NONE) return found
  if (found?.errorCode === errors.TRANSACTIONAL_ID_NOT_FOUND) return undefined
  throw new KafkaError(found?.errorCode ?? errors.UNKNOWN_SERVER_ERROR, transactionalId)
}

/**
 * Aborts an open transaction by initializing a new producer with the same transactional id, which
 * also fences the old producer. Resolves with the Kafka error code.
 */
export async function abortTransaction(
  client: Client,
  { transactionalId, transactionTimeoutMs }: DescribedTransaction,
): Promise<number> {
  const { errorCode } = await new Coordinator(client, 'transaction', transactionalId).request({
    send: (to) => client.send(InitProducerId, { transactionalId, transactionTimeoutMs }, { to }),
    errorOf: (response) => response.errorCode,
  })
  // Apache Kafka returns CONCURRENT_TRANSACTIONS while it is still writing the abort markers.
  return errorCode === errors.CONCURRENT_TRANSACTIONS ? errors.NONE : errorCode
}
