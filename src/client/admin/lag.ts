// Reads how far a group has come in its partitions, and defines lag. There are three definitions:
//
//   offsetLag       end offset minus position, for the tools that imitate Apache's and Confluent's
//   retainedLag     the same without the records that retention has deleted, for `samsa groups`
//   countReadable   also without markers, aborted records and compacted gaps, for the fixture and
//                   for small lags in the console. It fetches records: see readable-records.ts.
import { getOrCreate } from '../../../base/maps.ts'
import { EARLIEST, LATEST } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { Client, type TopicMetadata } from '../client.ts'
import { eachPartition, type TopicPartition } from '../topic-partition.ts'
import type { TopicPartitions, TypedGroup } from './describe-groups.ts'
import type { GroupOffsets } from './group-offsets.ts'
import { type GroupPosition, groupPositions } from './positions.ts'
import { LAST_STABLE, topicOffsets } from './topic-offsets.ts'
import { fetchMetadata } from './retries.ts'

/** The start and end offsets of partitions. Unknown offsets are omitted. */
export interface LogBounds {
  readonly starts: GroupOffsets
  readonly ends: GroupOffsets
}

export interface PartitionProgress extends TopicPartition {
  /** Undefined if the group has no offset, or a negative one. */
  readonly position: GroupPosition | undefined
  /** An offset is undefined if it is unknown, for example because there is no leader. */
  readonly start: number | undefined
  readonly end: number | undefined
  /** Whether the partition is known not to exist. */
  readonly isDeleted: boolean
}

type End = typeof LATEST | typeof LAST_STABLE

/** The result is negative if the position is after the end, as in a recreated topic. */
export function offsetLag(offset: number, end: number): number {
  return end - offset
}

/** Returns null for a share group whose broker reports no lag, because only the broker knows it. */
export function retainedLag(
  { offset, lag }: GroupPosition,
  start: number,
  end: number,
): number | null {
  const retained = offsetLag(Math.max(offset, start), end)
  if (lag === undefined) return retained
  return lag === null ? null : Math.min(lag, Math.max(0, retained))
}

/** Returns the sum of the known lags, or null if none is known. */
export function totalLag(lags: readonly (number | null)[]): number | null {
  const known = lags.filter((lag) => lag !== null)
  return known.length === 0 ? null : known.reduce((sum, lag) => sum + lag)
}

export async function logBounds(
  client: Client,
  topics: readonly TopicMetadata[],
  end: End = LATEST,
): Promise<LogBounds> {
  const [starts, ends] = await Promise.all([
    topicOffsets(client, topics, EARLIEST),
    topicOffsets(client, topics, end),
  ])
  return { starts, ends }
}

/**
 * Returns a row for each partition in which the group has committed or which is `assigned`, sorted
 * by topic and partition. Rejects with KafkaError, PeerError or ClientError.
 */
export async function groupProgress(
  client: Client,
  group: TypedGroup,
  assigned: readonly TopicPartitions[],
  end: End = LATEST,
): Promise<PartitionProgress[]> {
  const positions = await groupPositions(client, group)
  const wanted = new Map(Array.from(positions, ([topic, all]) => [topic, new Set(all.keys())]))
  for (const { topic, partition } of eachPartition(assigned))
    getOrCreate(wanted, topic, () => new Set()).add(partition)
  if (wanted.size === 0) return []
  // The end offsets are fetched last, so that a running consumer never appears to be past the end.
  const names = [...wanted.keys()].sort()
  const lookUp = async () => {
    const { topics } = await fetchMetadata(client, names)
    return { topics, ...(await logBounds(client, topics, end)) }
  }
  const { topics, starts, ends } = await client.retry(lookUp, {
    isRetriable: (error) => client.isTransient(error),
  })
  const counts = new Map(
    topics
      .filter(
        ({ errorCode }) =>
          errorCode === errors.NONE || errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION,
      )
      .map(({ name, partitions }) => [name, partitions.length]),
  )
  const sorted = names.map((topic) => ({
    topic,
    partitions: [...wanted.get(topic)!].sort((a, b) => a - b),
  }))
  return eachPartition(sorted).map(({ topic, partition }) => {
    const found = positions.get(topic)?.get(partition)
    const position = found && found.offset >= 0 ? found : undefined
    const start = starts.get(topic)?.get(partition)
    const isDeleted = partition >= (counts.get(topic) ?? Infinity)
    return { topic, partition, position, start, end: ends.get(topic)?.get(partition), isDeleted }
  })
}
