// What members of the classic protocol say and hear inside its opaque bytes: subscriptions and
// assignments, which name topics where the consumer protocol has their ids.
import type { Uuid } from '../../../../../base/uuid.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../../../../protocol/state/blobs.ts'
import {
  decodeForward,
  encodeVersioned,
  readPrefix,
} from '../../../../../protocol/state/prefixed.ts'
import { MalformedFrame } from '../../../../../protocol/wire/reader.ts'
import { type Assignment, assignmentOf, topicPartitionsOf } from '../modern/assignment.ts'
import type { ClusterView } from '../shard-state.ts'

export interface Subscription {
  /** Sorted. */
  readonly topics: string[]
  readonly rackId: string | null
  /** What the member has not given up. */
  readonly owned: Assignment
}

/** Throws MalformedFrame. */
export function subscriptionIn(cluster: ClusterView, metadata: Uint8Array): Subscription {
  const { topics, rackId, ownedPartitions } = decodeForward(ConsumerProtocolSubscription, metadata)
  return { topics: [...new Set(topics)].sort(), rackId, owned: withIds(cluster, ownedPartitions) }
}

/** undefined: an assignor put data of its own into it, which would be lost. Throws
 * MalformedFrame. */
export function assignmentIn(cluster: ClusterView, bytes: Uint8Array): Assignment | undefined {
  // The member has joined and never heard what it gets.
  if (bytes.length === 0) return new Map()
  const { assignedPartitions, userData } = decodeForward(ConsumerProtocolAssignment, bytes)
  if (userData !== null && userData.length > 0) return undefined
  return withIds(cluster, assignedPartitions)
}

/** In the version of the member's subscription. */
export function encodeAssignment(
  { topicsById }: ClusterView,
  assignment: Assignment,
  subscription: Uint8Array,
): Buffer {
  const version = versionFor(subscription)
  const assignedPartitions = topicPartitionsOf(assignment).flatMap(({ topicId, partitions }) => {
    const topic = topicsById.get(topicId)?.name
    return topic === undefined ? [] : [{ topic, partitions }]
  })
  return encodeVersioned(ConsumerProtocolAssignment, version, { assignedPartitions })
}

/** Only one of a member's protocols is read when it joins. The others may hold anything, and a
 * later change of the group must not fail over them. */
function versionFor(subscription: Uint8Array): number {
  const { min, max } = ConsumerProtocolAssignment.versions
  try {
    return Math.max(min, Math.min(readPrefix(ConsumerProtocolSubscription, subscription), max))
  } catch (error) {
    if (!(error instanceof MalformedFrame)) throw error
    return min
  }
}

function withIds(
  { topicsByName }: ClusterView,
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
): Assignment {
  return assignmentOf(
    topics.flatMap(({ topic, partitions }) => {
      const topicId: Uuid | undefined = topicsByName.get(topic)?.id
      return topicId === undefined ? [] : [{ topicId, partitions }]
    }),
  )
}
