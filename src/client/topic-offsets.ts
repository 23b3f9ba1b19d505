// Lists the offsets of many topics at once, with one request per broker.
import { ListOffsets } from '../../protocol/api/02-list-offsets.ts'
import { EARLIEST, LATEST } from '../../protocol/codes.ts'
import { errors } from '../../protocol/errors.ts'
import type { Client } from './client.ts'
import type { GroupOffsets } from './group-offsets.ts'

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
  const timestamp = place === LAST_STABLE ? LATEST : place
  const requested = new Map<number, { name: string; partitions: RequestedOffsets[] }[]>()
  for (const { name, partitions } of topics) {
    for (const { partitionIndex, leaderId } of partitions) {
      if (leaderId < 0) continue
      let ofLeader = requested.get(leaderId)
      if (ofLeader === undefined) requested.set(leaderId, (ofLeader = []))
      if (ofLeader.at(-1)?.name !== name) ofLeader.push({ name: name!, partitions: [] })
      ofLeader.at(-1)!.partitions.push({ partitionIndex, timestamp })
    }
  }
  const found: GroupOffsets = new Map()
  const isolationLevel = place === LAST_STABLE ? 1 : 0
  await Promise.all(
    Array.from(requested, async ([to, ofLeader]) => {
      const draft = { replicaId: -1, isolationLevel, topics: ofLeader, timeoutMs: TIMEOUT_MS }
      const response = await client.send(ListOffsets, draft, { to })
      for (const { name, partitions } of response.topics) {
        let offsets = found.get(name)
        if (offsets === undefined) found.set(name, (offsets = new Map()))
        for (const { partitionIndex, errorCode, offset } of partitions) {
          if (errorCode === errors.NONE) offsets.set(partitionIndex, offset)
        }
      }
    }),
  )
  return found
}

interface RequestedOffsets {
  readonly partitionIndex: number
  readonly timestamp: number
}

const TIMEOUT_MS = 30_000
