// Calculates a group's lag, and counts the partitions whose lag is unknown.
import { errors } from '../../../protocol/errors.ts'
import { logBounds, type LogBounds, retainedLag, totalLag } from '../../client/admin/lag.ts'
import type { GroupPosition, GroupPositions } from '../../client/admin/positions.ts'
import type { TopicMetadata } from '../../client/index.ts'
import { countReadable } from '../../client/admin/readable-records.ts'
import { MAX_COUNTED_BYTES, MAX_COUNTED_LAG } from '../../telemetry/lag.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { GroupLag, GroupOffset, BlockingTransaction } from './contract.ts'
import { findBlockingTransactions } from './blocking-transactions.ts'
import { liveMetadata } from './leaders.ts'

/** The metadata and offsets that the leaders report for a set of topics. */
export interface Logs extends LogBounds {
  readonly topics: readonly TopicMetadata[]
  /**
   * The partition count of each topic. It is 0 for a deleted topic, and absent if the cluster
   * returned another error.
   */
  readonly partitionCounts: ReadonlyMap<string, number>
  /** The blocking transactions, keyed by `topic partition`. */
  readonly holds: ReadonlyMap<string, BlockingTransaction>
}

export async function logsOf(session: ClusterSession, names: readonly string[]): Promise<Logs> {
  const client = await session.client()
  const topics = names.length === 0 ? [] : (await liveMetadata(client, [...new Set(names)])).topics
  const { starts, ends } = await logBounds(client, topics)
  const told = topics.filter(({ errorCode }) => {
    return errorCode === errors.NONE || errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION
  })
  const partitionCounts = new Map(told.map(({ name, partitions }) => [name!, partitions.length]))
  return {
    topics,
    partitionCounts,
    starts,
    ends,
    holds: await findBlockingTransactions(session, topics, ends),
  }
}

export type PartitionLag = Omit<GroupOffset, 'member'>

/**
 * Returns a row for every partition of the topics. A row's lag is null if the group has no position
 * in that partition, or if the lag is unknown.
 */
export async function lagsIn(
  session: ClusterSession,
  topics: readonly string[],
  places: GroupPositions,
  logs: Logs,
): Promise<PartitionLag[]> {
  const lags = topics.map(async (topic) => {
    const rows = offsetLagsIn(topic, places, logs)
    const counts = await smallLagsOf(session, rows, places, logs)
    return rows.map((row) => {
      const count = counts?.get(row.partition)
      return count === undefined ? row : { ...row, lag: Math.min(count, row.lag!) }
    })
  })
  return (await Promise.all(lags)).flat()
}

/** Counts the readable records in the partitions of one topic that have a small lag. */
async function smallLagsOf(
  session: ClusterSession,
  rows: readonly PartitionLag[],
  places: GroupPositions,
  logs: Logs,
): Promise<Map<number, number> | undefined> {
  const ranges = rows.filter(hasSmallLag).map(({ topic, partition, committed, start, end }) => {
    const from = Math.max(committed ?? 0, start ?? 0)
    // Share groups read aborted records by default, so those records count as lag. Kafka does not
    // report the isolation level of a consumer group. It is assumed to be read_committed, because
    // only such consumers can stay behind aborted records permanently.
    const readsAborted = places.get(topic)?.get(partition)?.lag !== undefined
    return { partition, from, end: end!, readsAborted }
  })
  const topic = logs.topics.find(({ name }) => name === rows[0]?.topic)
  if (topic === undefined || ranges.length === 0) return undefined
  const counting = countReadable(await session.client(), topic, ranges, {
    codecs: session.codecs,
    fetchBytes: MAX_COUNTED_BYTES,
    isEnough: ({ bytes }) => bytes >= MAX_COUNTED_BYTES,
  })
  // If the records cannot be read, fall back to the offset difference.
  return counting.catch(() => undefined)
}

/** Returns whether a partition's lag is small enough for `lagsIn` to count its records. */
export function hasSmallLag({ committed, start, end, lag }: PartitionLag): boolean {
  if (lag === null || lag === 0 || end === null) return false
  return end - Math.max(committed ?? 0, start ?? 0) <= MAX_COUNTED_LAG
}

/** Returns the lag in each partition of a topic as a difference of offsets. It sends no request. */
export function offsetLagsIn(topic: string, places: GroupPositions, logs: Logs): PartitionLag[] {
  const count = logs.partitionCounts.get(topic)
  const own = places.get(topic) ?? new Map<number, GroupPosition>()
  const partitions = new Set([...Array.from({ length: count ?? 0 }).keys(), ...own.keys()])
  return [...partitions]
    .toSorted((one, other) => one - other)
    .map((partition) => {
      const place = own.get(partition)
      const start = logs.starts.get(topic)?.get(partition) ?? null
      const end = logs.ends.get(topic)?.get(partition) ?? null
      const isDeleted = count !== undefined && partition >= count
      const retained =
        place && start !== null && end !== null ? retainedLag(place, start, end) : null
      const lag = retained && Math.max(0, retained)
      const committed = place?.offset ?? null
      const hold = logs.holds.get(`${topic} ${partition}`)
      // A group that is past the last stable offset uses read_uncommitted, so it is not blocked.
      const isHeld = hold !== undefined && (committed ?? 0) <= hold.offset
      const row = { topic, partition, committed, start, end, isDeleted, lag }
      return isHeld ? { ...row, heldBy: hold } : row
    })
}

/**
 * Sums the known lags of the partitions that still exist, and counts the unknown ones. An empty
 * partition has a lag of 0 even if the group has no offset for it.
 */
export function totalOf(rows: readonly PartitionLag[]): GroupLag {
  const all = rows
    .filter(({ isDeleted }) => !isDeleted)
    .map(({ lag, start, end }) => lag ?? (end !== null && end === start ? 0 : null))
  return {
    lag: totalLag(all),
    unknownLags: all.filter((lag) => lag === null).length,
    ...(rows.some(({ heldBy }) => heldBy !== undefined) ? { isHeld: true } : {}),
  }
}
