// Looks up where the leaders' logs end, including the records that are not yet replicated.
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { DEBUGGING_REPLICA, LATEST } from '../../../protocol/codes.ts'
import type { Client } from '../client.ts'
import { offsetsFromLeaders } from './topic-offsets.ts'

/** Retries during leader changes. Rejects with KafkaError, PeerError or ClientError. */
export function logEndOffsets(
  client: Client,
  name: string,
  partitions: readonly number[],
): Promise<Map<number, number>> {
  return offsetsFromLeaders(client, { name, partitions, place: LATEST }, async (query) => {
    const wanted = query.partitions.map((partitionIndex) => ({ partitionIndex, timestamp: LATEST }))
    const draft = {
      replicaId: DEBUGGING_REPLICA,
      topics: [{ name, partitions: wanted }],
      timeoutMs: client.requestTimeoutMs,
    }
    return (await client.send(ListOffsets, draft, { to: query.to })).topics[0]
  })
}
