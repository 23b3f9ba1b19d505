// The time at which a record takes its turn when partitions are merged. A partition keeps the order
// of its offsets, so a record with a wrong clock would hold back all that come after it in the
// list: it takes the time of a neighbour instead.
import { ListOffsets } from '../../protocol/api/02-list-offsets.ts'
import { errors } from '../../protocol/errors.ts'
import type { Client } from './client.ts'
import { byLeader } from './consume.ts'

export interface Stamped {
  readonly offset: number
  readonly timestamp: number
}

/** Records after the next one that are looked at. */
export const NEIGHBOURS = 8
/** Clocks that differ by less are not called wrong. */
const SKEW_MS = 60_000

/** Towards older records. `older`: its neighbours, the nearest first. `latest`: the record with the
 * largest timestamp of the partition, which speaks for any number of records written after it. */
export function turnTowardsOlder(
  record: Stamped,
  older: readonly Stamped[],
  latest: Stamped | undefined,
  now: number,
): number {
  const before = latest !== undefined && latest.offset < record.offset ? [latest, ...older] : older
  const witness = before.find(({ timestamp }) => {
    return timestamp > record.timestamp + SKEW_MS && timestamp <= now + SKEW_MS
  })
  return (witness ?? record).timestamp
}

/** Towards newer records. `newer`: its neighbours, the nearest first. */
export function turnTowardsNewer(record: Stamped, newer: readonly Stamped[]): number {
  return (newer.find(({ timestamp }) => timestamp < record.timestamp - SKEW_MS) ?? record).timestamp
}

/** KIP-734, from version 7 of ListOffsets on. */
const MAX_TIMESTAMP = -3
const WITH_MAX_TIMESTAMP = 7

/** The record with the largest timestamp of each partition, where its leader tells. */
export async function latestRecords(
  client: Client,
  topic: string,
  partitions: readonly number[],
): Promise<Map<number, Stamped>> {
  const latest = new Map<number, Stamped>()
  for (const [to, group] of byLeader(await client.topic(topic), partitions)) {
    const link = await client.link(to)
    if ((link.version(ListOffsets) ?? 0) < WITH_MAX_TIMESTAMP) continue
    const asked = group.map((partitionIndex) => ({ partitionIndex, timestamp: MAX_TIMESTAMP }))
    const topics = [{ name: topic, partitions: asked }]
    const draft = { replicaId: -1, isolationLevel: 0, topics, timeoutMs: client.requestTimeoutMs }
    const reply = await link.call({ api: ListOffsets, draft })
    for (const { partitionIndex, errorCode, offset, timestamp } of reply.topics[0]?.partitions ??
      []) {
      if (errorCode === errors.NONE && offset >= 0)
        latest.set(partitionIndex, { offset, timestamp })
    }
  }
  return latest
}
