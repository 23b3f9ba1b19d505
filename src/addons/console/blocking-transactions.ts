// Finds the open transactions that block read_committed consumers, so that the page can explain a
// group's lag.
import {
  type GroupOffsets,
  LAST_STABLE,
  type TopicMetadata,
  topicOffsets,
} from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { BlockingTransaction } from './contract.ts'
import { openTransactions } from './transactions.ts'

/**
 * Transactions younger than this are not reported, because a busy transactional producer always has
 * one open.
 */
const MIN_BLOCKING_AGE_MS = 3000

/**
 * Returns the blocking transactions, keyed by `topic partition`. `ends` holds the high watermarks,
 * which must be read before this call.
 */
export async function findBlockingTransactions(
  session: ClusterSession,
  topics: readonly TopicMetadata[],
  ends: GroupOffsets,
): Promise<ReadonlyMap<string, BlockingTransaction>> {
  const client = await session.client()
  const stable = await topicOffsets(client, topics, LAST_STABLE)
  const behind = [...stable].flatMap(([topic, partitions]) =>
    [...partitions]
      .filter(([partition, offset]) => offset < (ends.get(topic)?.get(partition) ?? 0))
      .map(([partition, offset]) => ({ topic, partition, offset })),
  )
  const holds = new Map<string, BlockingTransaction>()
  if (behind.length === 0) return holds
  const open = await openTransactions(session)
  const later = await topicOffsets(client, topics, LAST_STABLE)
  for (const { topic, partition, offset } of behind) {
    // The transaction has ended in the meantime.
    if (later.get(topic)?.get(partition) !== offset) continue
    const transaction = open.find(({ places }) =>
      places.some((place) => {
        const isHere = place.topic === topic && place.partition === partition
        return isHere && place.startOffset === offset
      }),
    )
    if (
      transaction !== undefined &&
      client.clock.now() - transaction.startedAt < MIN_BLOCKING_AGE_MS
    )
      continue
    const { transactionalId = null, startedAt = null } = transaction ?? {}
    holds.set(`${topic} ${partition}`, { offset, transactionalId, startedAt })
  }
  return holds
}
