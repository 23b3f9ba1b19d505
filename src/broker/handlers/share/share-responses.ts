// Helpers shared by the responses of ShareFetch and ShareAcknowledge.
import { append } from '../../../../base/maps.ts'
import type { Uuid } from '../../../../base/uuid.ts'
import { errors } from '../../../../protocol/errors.ts'
import { type BrokerEndpoint, nodeEndpoint } from '../metadata/endpoints.ts'
import type { RequestContext } from '../dispatch/handler.ts'

/** Returns the group's current acquisition lock duration in milliseconds. */
export function lockDurationOf({ node }: RequestContext<never>, groupId: string): number {
  return node.groupConfig(groupId)['share.record.lock.duration.ms']
}

/** Groups partitions into one entry per topic, in order of first appearance. */
export function byTopic<Partition>(
  partitions: readonly { readonly topicId: Uuid; readonly partition: Partition }[],
): { readonly topicId: Uuid; readonly partitions: Partition[] }[] {
  const topics = new Map<Uuid, Partition[]>()
  for (const { topicId, partition } of partitions) {
    append(topics, topicId, partition)
  }
  return Array.from(topics, ([topicId, found]) => ({ topicId, partitions: found }))
}

interface Outcome {
  readonly topicId: Uuid
  readonly partitionIndex: number
  readonly errorCode: number
}

interface Leader {
  readonly leaderId: number
  readonly leaderEpoch: number
}

const NO_LEADER: Leader = { leaderId: 0, leaderEpoch: 0 }

const LEADER_CHANGE_ERRORS: ReadonlySet<number> = new Set([
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.FENCED_LEADER_EPOCH,
])

/**
 * Looks up the current leaders and their endpoints for partitions whose error sends the client to
 * another broker (KIP-951).
 */
export function leadersOf(
  context: RequestContext<never>,
  outcomes: readonly Outcome[],
): {
  readonly leaderOf: (outcome: Outcome) => Leader
  readonly nodeEndpoints: readonly BrokerEndpoint[]
} {
  const leaderOf = ({ topicId, partitionIndex, errorCode }: Outcome): Leader => {
    if (!LEADER_CHANGE_ERRORS.has(errorCode)) return NO_LEADER
    const topic = context.node.metadata.image().topicsById.get(topicId)
    const partition = topic?.partitions[partitionIndex]
    if (partition === undefined) return NO_LEADER
    return { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch }
  }
  const redirected = outcomes.filter(({ errorCode }) => LEADER_CHANGE_ERRORS.has(errorCode))
  const ids = new Set(redirected.map((outcome) => leaderOf(outcome).leaderId))
  return { leaderOf, nodeEndpoints: [...ids].flatMap((id) => nodeEndpoint(context, id) ?? []) }
}
