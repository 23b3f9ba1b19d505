// How much a group has left to read, and in which partitions that is not known.
import { errors } from '../../protocol/errors.ts'
import { EARLIEST, type GroupOffsets, LATEST, topicOffsets } from '../client/index.ts'
import type { Around } from './around.ts'
import type { GroupLag, GroupOffset, Hold } from './contract.ts'
import type { GroupPlace, GroupPlaces } from './group-places.ts'
import { holdsIn } from './held-groups.ts'

/** What the leaders say of the partitions of some topics. */
export interface Logs {
  /** 0 for a topic that is deleted; missing where the cluster does not say. */
  readonly partitionCounts: ReadonlyMap<string, number>
  readonly starts: GroupOffsets
  readonly ends: GroupOffsets
  /** By `topic partition`. */
  readonly holds: ReadonlyMap<string, Hold>
}

export async function logsOf(around: Around, names: readonly string[]): Promise<Logs> {
  const client = await around.client()
  const topics = names.length === 0 ? [] : (await client.metadata([...new Set(names)])).topics
  const [starts, ends] = await Promise.all([
    topicOffsets(client, topics, EARLIEST),
    topicOffsets(client, topics, LATEST),
  ])
  const told = topics.filter(({ errorCode }) => {
    return errorCode === errors.NONE || errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION
  })
  const partitionCounts = new Map(told.map(({ name, partitions }) => [name!, partitions.length]))
  return { partitionCounts, starts, ends, holds: await holdsIn(around, topics, ends) }
}

export type PartitionLag = Omit<GroupOffset, 'member'>

/** Of all partitions of these topics, also of those in which the group has never been. */
export function lagsIn(topics: readonly string[], places: GroupPlaces, logs: Logs): PartitionLag[] {
  return topics.flatMap((topic) => {
    const count = logs.partitionCounts.get(topic)
    const own = places.get(topic) ?? new Map<number, GroupPlace>()
    const partitions = new Set([...Array.from({ length: count ?? 0 }).keys(), ...own.keys()])
    return [...partitions]
      .toSorted((one, other) => one - other)
      .map((partition) => {
        const place = own.get(partition)
        const start = logs.starts.get(topic)?.get(partition) ?? null
        const end = logs.ends.get(topic)?.get(partition) ?? null
        const isDeleted = count !== undefined && partition >= count
        const lag = place === undefined || end === null ? null : lagAt(place, start ?? 0, end)
        const committed = place?.offset ?? null
        const hold = logs.holds.get(`${topic} ${partition}`)
        // A group beyond the last stable offset reads uncommitted records.
        const isHeld = hold !== undefined && (committed ?? 0) <= hold.offset
        const row = { topic, partition, committed, start, end, isDeleted, lag }
        return isHeld ? { ...row, heldBy: hold } : row
      })
  })
}

/** Records before the log start cannot be read any more. */
function lagAt({ offset, lag }: GroupPlace, start: number, end: number): number | null {
  const readable = Math.max(0, end - Math.max(offset, start))
  return lag === null ? null : Math.min(readable, lag ?? readable)
}

/** Nothing is left where there are no records, whether or not the group has begun there. */
export function totalOf(rows: readonly PartitionLag[]): GroupLag {
  const all = rows
    .filter(({ isDeleted }) => !isDeleted)
    .map(({ lag, start, end }) => lag ?? (end !== null && end === start ? 0 : null))
  const known = all.filter((lag) => lag !== null)
  return {
    lag: known.length === 0 ? null : known.reduce((sum, each) => sum + each, 0),
    unknownLags: all.length - known.length,
    ...(rows.some(({ heldBy }) => heldBy !== undefined) ? { isHeld: true } : {}),
  }
}
