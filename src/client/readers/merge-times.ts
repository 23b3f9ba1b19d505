// Computes the timestamp by which a record is sorted when partitions are merged. Each partition
// stays in offset order, so a record with a skewed timestamp would hold back all the records that
// follow it. Such a record is sorted by the timestamp of a nearby record instead.
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../client.ts'
import { sendToLeaders } from '../connection/leaders.ts'

export interface OffsetAndTimestamp {
  readonly offset: number
  readonly timestamp: number
}

/** How many neighboring records are examined to detect a skewed timestamp. */
export const NEIGHBORS = 8
/** Timestamps that are out of order by no more than this are not treated as skewed. */
const SKEW_MS = 60_000

/**
 * Returns a record's sort timestamp when reading backwards. `older` holds the preceding records,
 * nearest first. `latest` is the record with the partition's largest timestamp. It is compared too,
 * so that skew is detected even in a run of more than NEIGHBORS skewed records after it.
 */
export function backwardSortTimestamp(
  record: OffsetAndTimestamp,
  older: readonly OffsetAndTimestamp[],
  latest: OffsetAndTimestamp | undefined,
  now: number,
): number {
  const before = latest !== undefined && latest.offset < record.offset ? [latest, ...older] : older
  const witness = before.find(({ timestamp }) => {
    return timestamp > record.timestamp + SKEW_MS && timestamp <= now + SKEW_MS
  })
  return (witness ?? record).timestamp
}

/**
 * Returns a record's sort timestamp when reading forwards. `newer` holds the following records,
 * nearest first.
 */
export function forwardSortTimestamp(
  record: OffsetAndTimestamp,
  newer: readonly OffsetAndTimestamp[],
): number {
  return (newer.find(({ timestamp }) => timestamp < record.timestamp - SKEW_MS) ?? record).timestamp
}

/** Asks ListOffsets for the record with the largest timestamp (KIP-734). Requires version 7. */
const MAX_TIMESTAMP = -3
const MAX_TIMESTAMP_VERSION = 7

/**
 * Returns the offset and timestamp of the record with the largest timestamp in each partition.
 * Partitions whose leader cannot report it are omitted.
 */
export async function latestRecords(
  client: Client,
  topic: string,
  partitions: readonly number[],
): Promise<Map<number, OffsetAndTimestamp>> {
  const latest = new Map<number, OffsetAndTimestamp>()
  await sendToLeaders(client, topic, partitions, async (to, group) => {
    const link = await client.link(to)
    if ((link.version(ListOffsets) ?? 0) < MAX_TIMESTAMP_VERSION) return
    const requested = group.map((partitionIndex) => ({ partitionIndex, timestamp: MAX_TIMESTAMP }))
    const topics = [{ name: topic, partitions: requested }]
    const draft = { replicaId: -1, isolationLevel: 0, topics, timeoutMs: client.requestTimeoutMs }
    const response = await link.call({ api: ListOffsets, draft })
    for (const { partitionIndex, errorCode, offset, timestamp } of response.topics[0]?.partitions ??
      []) {
      if (errorCode === errors.NONE && offset >= 0)
        latest.set(partitionIndex, { offset, timestamp })
    }
  })
  return latest
}
