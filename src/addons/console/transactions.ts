// Lists and aborts open transactions, and finds the offsets at which they block read_committed
// consumers.
import { DescribeProducers } from '../../../protocol/api/61-describe-producers.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  abortTransaction,
  type DescribedTransaction,
  listTransactions,
} from '../../client/admin/transactions.ts'
import type { Client } from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { RecordRow, TransactionInfo } from './contract.ts'
import { ConsoleError, kafkaFailure } from './errors.ts'

export async function openTransactions(session: ClusterSession): Promise<TransactionInfo[]> {
  const client = await session.client()
  const all = await listTransactions(client, 'open', 'partial')
  const starts = await startOffsets(client, all)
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
  const starts = await startOffsets(client, [{ topics: [{ topic, partitions }] }])
  return rows.map((row) => {
    const start = starts.get(`${topic} ${row.partition} ${row.producerId}`) ?? Infinity
    const isWaiting = row.transaction === 'open' && start > row.offset
    return isWaiting ? { ...row, transaction: 'waiting' } : row
  })
}

/** Returns the first offset of each open transaction, keyed by topic, partition and producer ID. */
async function startOffsets(
  client: Client,
  open: readonly Pick<DescribedTransaction, 'topics'>[],
): Promise<ReadonlyMap<string, number>> {
  const starts = new Map<string, number>()
  const names = new Set(open.flatMap(({ topics }) => topics.map(({ topic }) => topic)))
  if (names.size === 0) return starts
  const wanted = new Set(
    open.flatMap(({ topics }) =>
      topics.flatMap(({ topic, partitions }) => partitions.map((each) => `${topic} ${each}`)),
    ),
  )
  const byLeader = new Map<number, Map<string, number[]>>()
  for (const { name, partitions } of (await client.metadata([...names])).topics) {
    for (const { partitionIndex, leaderId } of partitions) {
      if (name === null || leaderId < 0 || !wanted.has(`${name} ${partitionIndex}`)) continue
      const led = byLeader.get(leaderId) ?? new Map<string, number[]>()
      byLeader.set(leaderId, led.set(name, [...(led.get(name) ?? []), partitionIndex]))
    }
  }
  await Promise.all(
    Array.from(byLeader, async ([to, led]) => {
      const topics = Array.from(led, ([name, partitionIndexes]) => ({ name, partitionIndexes }))
      const response = await client
        .send(DescribeProducers, { topics }, { to })
        .catch(() => undefined)
      for (const { name, partitions } of response?.topics ?? []) {
        for (const { partitionIndex, activeProducers } of partitions) {
          for (const { producerId, currentTxnStartOffset } of activeProducers) {
            if (currentTxnStartOffset < 0) continue
            starts.set(`${name} ${partitionIndex} ${producerId}`, currentTxnStartOffset)
          }
        }
      }
    }),
  )
  return starts
}

export async function abortOpenTransaction(
  session: ClusterSession,
  { transactionalId }: { readonly transactionalId: string },
): Promise<void> {
  const client = await session.client()
  const open = await listTransactions(client, 'open', 'partial')
  const found = open.find((each) => each.transactionalId === transactionalId)
  if (found?.transactionState !== 'Ongoing') {
    throw new ConsoleError(`Transactional ID ${transactionalId} no longer has an open transaction.`)
  }
  const errorCode = await abortTransaction(client, found)
  if (errorCode !== errors.NONE)
    throw kafkaFailure('The transaction was not aborted', errorCode, null)
}
