// Lists the offsets of many topics at once, with one request per broker.
import { getOrCreate } from '../../../base/maps.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { EARLIEST, LATEST } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { Client } from '../client.ts'
import { KafkaError, readError } from '../errors.ts'
import type { GroupOffsets } from './group-offsets.ts'
import { sendToLeaders } from '../connection/leaders.ts'
import { sendForPartitions } from './retries.ts'
import { formatTopicPartition, numbersByTopic, type TopicPartition } from '../topic-partition.ts'
import { flatPartitions } from './requests.ts'

export { EARLIEST, LATEST }
/**
 * Selects the last stable offset, which is where the log ends for read_committed consumers: the
 * start of the earliest open transaction.
 */
export const LAST_STABLE = 'last stable'

/**
 * Where to start reading: at the oldest record, at the end of the log, or at the first record at or
 * after a timestamp.
 */
export type StartingPoint = 'earliest' | 'latest' | { readonly timestamp: number }

/** The first version of ListOffsets with an isolation level. */
const ISOLATION_VERSION = 2

/** The part of a topic's metadata that identifies its partition leaders. */
interface TopicLeaders {
  readonly name: string | null
  readonly partitions: readonly { readonly partitionIndex: number; readonly leaderId: number }[]
}

/**
 * Looks up offsets by timestamp or by EARLIEST, LATEST or LAST_STABLE, and returns them by topic
 * and partition. A partition is omitted, and its offset is unknown, if it has no leader in `topics`
 * or still has an error after the retries, which `timeoutMs` limits.
 */
export async function topicOffsets(
  client: Client,
  topics: readonly TopicLeaders[],
  place: number | typeof LAST_STABLE,
  timeoutMs?: number,
): Promise<GroupOffsets> {
  const send = (to: number, own: readonly TopicPartition[]) =>
    sendOffsetLookup(client, to, own, place)
  const found: GroupOffsets = new Map()
  const results = await sendForPartitions(client, flatPartitions(topics), send, timeoutMs)
  for (const { topic, partition, errorCode, offset } of results.values()) {
    const offsets = getOrCreate(found, topic, () => new Map<number, number>())
    if (errorCode === errors.NONE) offsets.set(partition, offset)
  }
  return found
}

/** Like `topicOffsets`, but rejects with KafkaError if the offset of any partition is unknown. */
export async function allOffsets(
  client: Client,
  topics: readonly TopicLeaders[],
  place: number | typeof LAST_STABLE,
): Promise<GroupOffsets> {
  const found = await topicOffsets(client, topics, place)
  for (const { topic, partition } of flatPartitions(topics))
    if (found.get(topic)?.has(partition) !== true) throw unknownOffsetError({ topic, partition })
  return found
}

export function unknownOffsetError(place: TopicPartition): KafkaError {
  const what = `No leader returned the offsets of ${formatTopicPartition(place)}`
  return new KafkaError(errors.LEADER_NOT_AVAILABLE, what)
}

export interface OffsetsQuery {
  /** The leader of the partitions. */
  readonly to: number | 'any'
  readonly place: number | typeof LAST_STABLE
  readonly name: string
  readonly partitions: readonly number[]
}

type ListedOffsets = ResponseOf<typeof ListOffsets>['topics'][number]

/** Calls `send` for each leader, and retries during leader changes. */
export async function offsetsFromLeaders(
  client: Client,
  { name, partitions, place }: Omit<OffsetsQuery, 'to'>,
  send: (query: OffsetsQuery) => Promise<ListedOffsets | undefined>,
): Promise<Map<number, number>> {
  const offsets = new Map<number, number>()
  await sendToLeaders(client, name, partitions, async (to, group) => {
    const listed = await send({ to, place, name, partitions: group })
    for (const { partitionIndex, errorCode, offset } of listed?.partitions ?? []) {
      if (errorCode === errors.NONE) offsets.set(partitionIndex, offset)
      else throw readError(errorCode, `Failed to list offsets of ${name}-${partitionIndex}`)
    }
  })
  return offsets
}

/** Like `sendListOffsets`, for partitions of any topics that `to` leads. */
export async function sendOffsetLookup(
  client: Client,
  to: number,
  led: readonly TopicPartition[],
  place: OffsetsQuery['place'],
) {
  const queries = Array.from(numbersByTopic(led), ([name, partitions]) => {
    return { to, place, name, partitions }
  })
  return flatPartitions(queries.length === 0 ? [] : await sendListOffsets(client, queries))
}

/** Sends one request. All queries must have the same `to` and `place`. */
export async function sendListOffsets(
  client: Client,
  queries: readonly OffsetsQuery[],
): Promise<readonly ListedOffsets[]> {
  const { to, place } = queries[0]!
  const timestamp = place === LAST_STABLE ? LATEST : place
  const topics = queries.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map((partitionIndex) => ({ partitionIndex, timestamp })),
  }))
  const link = await client.link(to)
  // A broker without isolation levels has no transactions, so its whole log is stable.
  const hasIsolation = (link.version(ListOffsets) ?? 0) >= ISOLATION_VERSION
  const isolationLevel = place === LAST_STABLE && hasIsolation ? 1 : 0
  const draft = { replicaId: -1, isolationLevel, topics, timeoutMs: client.requestTimeoutMs }
  return (await link.call({ api: ListOffsets, draft })).topics
}
