// Chooses the replica that a consumer reads from (KIP-392). With Apache Kafka's
// RackAwareReplicaSelector, the leader redirects a consumer to a follower in the consumer's rack,
// if that follower is in sync and has the offset.
import { selectsByRack } from '../../../config/load.ts'
import type { Partition } from '../../partition/partition.ts'
import { nodeEndpoint } from '../metadata/endpoints.ts'
import type { RequestContext } from '../dispatch/handler.ts'

/**
 * Returns the follower that the consumer should read from, or undefined if the leader serves it.
 */
export function nearestFollower(
  context: RequestContext<unknown>,
  partition: Partition,
  { rackId, offset }: { readonly rackId: string; readonly offset: number },
): number | undefined {
  const { node } = context
  if (partition.replicas === undefined) return undefined
  if (!selectsByRack(node.config.get('replica.selector.class'))) return undefined
  const rackOf = (id: number): string | null => nodeEndpoint(context, id)?.rack ?? null
  if (rackOf(node.id) === rackId) return undefined
  return partition.replicas.mostCompleteWith(offset, (id) => rackOf(id) === rackId)
}
