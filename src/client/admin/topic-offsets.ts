// Lists the offsets of many topics at once, with one request per broker.
import { append, getOrCreate } from '../../../base/maps.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { EARLIEST, LATEST } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { Client } from '../client.ts'
import { readError } from '../errors.ts'
import type { GroupOffsets } from './group-offsets.ts'
import { sendToLeaders } from '../connection/leaders.ts'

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

/** The part of a topic's metadata that identifies its partition leaders. */
interface TopicLeaders {
  readonly name: string | null
  readonly partitions: readonly { readonly partitionIndex: number; readonly leaderId: number }[]
}

/**
 * Looks up offsets by timestamp or by EARLIEST, LATEST or LAST_STABLE, and returns them by topic
 * and partition. Partitions that have no leader or return an error are omitted.
 */
export async function topicOffsets(
  client: Client,
  topics: readonly TopicLeaders[],
  place: number | typeof LAST_STABLE,
): Promise<GroupOffsets> {
  const requests = new Map<number, OffsetsQuery[]>()
  for (const { name, partitions } of topics) {
    for (const [to, led] of Map.groupBy(partitions, ({ leaderId }) => leaderId)) {
      const indexes = led.map(({ partitionIndex }) => partitionIndex)
      if (to >= 0) append(requests, to, { to, place, name: name!, partitions: indexes })
    }
  }
  const found: GroupOffsets = new Map()
  await Promise.all(
    Array.from(requests.values(), async (queries) => {
      for (const { name, partitions } of await sendListOffsets(client, queries)) {
        const offsets = getOrCreate(found, name, () => new Map<number, number>())
        for (const { partitionIndex, errorCode, offset } of partitions) {
          if (errorCode === errors.NONE) offsets.set(partitionIndex, offset)
        }
      }
    }),
  )
  return found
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
  const isolationLevel = place === LAST_STABLE ? 1 : 0
  const draft = { replicaId: -1, isolationLevel, topics, timeoutMs: client.requestTimeoutMs }
  return (await client.send(ListOffsets, draft, { to })).topics
}
