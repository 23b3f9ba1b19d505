// Raises the replication factor of existing topics after a single broker has grown into a cluster,
// so that they survive the loss of that broker. Partitions that already have enough replicas are
// not changed.
import type { Clock } from '../../../base/clock.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { alterReassignments, type Reassignment } from '../../client/admin/partitions.ts'
import { firstFailure, flatPartitions } from '../../client/admin/requests.ts'
import { type ClusterMetadata, connectClient } from '../../client/index.ts'
import type { Address, Network } from '../../net/network.ts'

type Topics = ClusterMetadata['topics']

/**
 * Returns the reassignments that make `nodes` the replicas of each partition that has fewer
 * replicas. The preferred leaders rotate by partition index.
 */
export function replicationIncreases(topics: Topics, nodes: readonly number[]): Reassignment[] {
  return flatPartitions(topics)
    .filter(({ replicaNodes }) => replicaNodes.length < nodes.length)
    .map(({ topic, partition }) => {
      const first = partition % nodes.length
      return { topic, partition, replicas: [...nodes.slice(first), ...nodes.slice(0, first)] }
    })
}

/** Whether every partition has at least `copies` in-sync replicas. */
export function areFullyReplicated(topics: Topics, copies: number): boolean {
  return topics.every(({ partitions }) =>
    partitions.every(({ isrNodes }) => isrNodes.length >= copies),
  )
}

const POLL_INTERVAL_MS = 500

/**
 * Reassigns the partitions and waits until all replicas are in sync. Resolves with the number of
 * reassigned partitions.
 */
export async function increaseReplication(
  environment: {
    readonly network: Network
    readonly clock: Clock
    pause(ms: number): Promise<void>
  },
  bootstrap: readonly Address[],
  nodes: readonly number[],
): Promise<number> {
  const client = await connectClient({ ...environment, bootstrap, clientId: 'samsa-cluster' })
  try {
    const { topics: before } = await client.metadata(null)
    const moves = replicationIncreases(before, nodes)
    const response = await alterReassignments(client, moves)
    const { errorCode } = firstFailure(response.partitions) ?? response
    if (errorCode !== errors.NONE) throw new Error(errorName(errorCode))
    while (!areFullyReplicated((await client.metadata(null)).topics, nodes.length))
      await environment.pause(POLL_INTERVAL_MS)
    return moves.length
  } finally {
    await client.close()
  }
}
