// Lists and aborts open transactions, and finds the offsets at which they block read_committed
// consumers.
import { errors } from '../../../protocol/errors.ts'
import {
  abortTransaction,
  describeTransaction,
  listTransactions,
  transactionStarts,
} from '../../client/admin/transactions.ts'
import type { Client } from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { RecordRow, TransactionInfo, Seen } from './contract.ts'
import { ConsoleError, kafkaFailure, requireSeen } from './errors.ts'
import { transactionVersion } from './versions.ts'
import { formatTopicPartition } from '../../client/topic-partition.ts'

export async function openTransactions(session: ClusterSession): Promise<TransactionInfo[]> {
  const client = await session.client()
  const all = await listTransactions(client, 'open', 'partial')
  const starts = await transactionStarts(
    client,
    all.flatMap(({ topics }) => topics),
  )
  return all
    .map((transaction): TransactionInfo => ({
      transactionalId: transaction.transactionalId,
      state: transaction.transactionState,
      producerId: transaction.producerId,
      startedAt: transaction.transactionStartTimeMs,
      timeoutMs: transaction.transactionTimeoutMs,
      places: transaction.topics.flatMap(({ topic, partitions }) =>
        partitions.map((partition) => {
          const startOffset =
            starts.get(formatTopicPartition({ topic, partition }))?.get(transaction.producerId) ??
            null
          return { topic, partition, startOffset }
        }),
      ),
    }))
    .toSorted((one, other) => one.startedAt - other.startedAt)
}

/** Marks rows as 'waiting' if their own transaction has ended but an earlier one is still open. */
export async function withOutcomes(
  client: Client,
  topic: string,
  rows: readonly RecordRow[],
): Promise<readonly RecordRow[]> {
  const partitions = rows.filter((row) => row.transaction === 'open').map((row) => row.partition)
  if (partitions.length === 0) return rows
  const starts = await transactionStarts(client, [{ topic, partitions }])
  return rows.map((row) => {
    const known = starts.get(formatTopicPartition({ topic, partition: row.partition }))
    if (known === undefined) return row
    const start = known.get(row.producerId ?? -1) ?? Infinity
    const isWaiting = row.transaction === 'open' && start > row.offset
    return isWaiting ? { ...row, transaction: 'waiting' } : row
  })
}

export async function abortOpenTransaction(
  session: ClusterSession,
  { transactionalId, seen }: { readonly transactionalId: string } & Seen,
): Promise<void> {
  const client = await session.client()
  const found = await describeTransaction(client, transactionalId)
  if (found?.transactionState !== 'Ongoing') {
    throw new ConsoleError(`Transactional ID ${transactionalId} no longer has an open transaction.`)
  }
  await requireSeen(`The transaction of ${transactionalId}`, seen, () =>
    transactionVersion({ producerId: found.producerId, startedAt: found.transactionStartTimeMs }),
  )
  const errorCode = await abortTransaction(client, found)
  if (errorCode !== errors.NONE)
    throw kafkaFailure('The transaction was not aborted', errorCode, null)
}
