// Empties a topic. New records continue from its current end offsets.
import { DeleteRecords } from '../../protocol/api/21-delete-records.ts'
import { errors } from '../../protocol/errors.ts'
import type { Client } from './client.ts'

/** In DeleteRecords, this offset stands for the high watermark. */
const TO_HIGH_WATERMARK = -1

/**
 * Returns the first partition that failed. Nothing is deleted if a partition has no leader. Rejects
 * with KafkaError if the topic does not exist.
 */
export async function deleteAllRecords(
  client: Client,
  name: string,
): Promise<{ readonly partition: number; readonly errorCode: number } | undefined> {
  const { partitions } = await client.topic(name)
  const leaderless = partitions.find(({ leaderId }) => leaderId < 0)
  if (leaderless)
    return { partition: leaderless.partitionIndex, errorCode: errors.LEADER_NOT_AVAILABLE }
  for (const to of new Set(partitions.map(({ leaderId }) => leaderId))) {
    const requested = partitions
      .filter(({ leaderId }) => leaderId === to)
      .map(({ partitionIndex }) => ({ partitionIndex, offset: TO_HIGH_WATERMARK }))
    const draft = { topics: [{ name, partitions: requested }], timeoutMs: client.requestTimeoutMs }
    const response = await client.send(DeleteRecords, draft, { to })
    const failed = response.topics[0]?.partitions.find(({ errorCode }) => errorCode !== errors.NONE)
    if (failed) return { partition: failed.partitionIndex, errorCode: failed.errorCode }
  }
  return undefined
}
