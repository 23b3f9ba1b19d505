// Lists and aborts open transactions, and finds the offsets at which they block read_committed
// consumers.
import { errors } from '../../../protocol/errors.ts'
import {
  abortTransaction,
  listTransactions,
  transactionStarts,
} from '../../client/admin/transactions.ts'
import type { Client } from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { RecordRow, TransactionInfo, Seen } from './contract.ts'
import { ConsoleError, kafkaFailure, requireSeen } from './errors.ts'
import { transactionVersion } from './versions.ts'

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
          const startOffset = starts.get(`${topic} ${partition} ${transaction.producerId}`) ?? null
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
    const start = starts.get(`${topic} ${row.partition} ${row.producerId}`) ?? Infinity
    const isWaiting = row.transaction === 'open' && start > row.offset
    return isWaiting ? { ...row, transaction: 'waiting' } : row
  })
}

export async function abortOpenTransaction(
  session: ClusterSession,
  { transactionalId, seen }: { readonly transactionalId: string } & Seen,
): Promise<void> {
  const client = await session.client()
  const open = await listTransactions(client, 'open', 'partial')
  const found = open.find((each) => each.transactionalId === transactionalId)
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
