// Converts the subscriptions and assignments that the classic protocol carries as opaque bytes.
// They identify topics by name, whereas the consumer protocol uses topic ids.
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
import type { ClusterView } from '../cluster-view.ts'

export interface Subscription {
  /** The topic names, sorted. */
  readonly topics: string[]
  readonly rackId: string | null
  /** The partitions that the member still owns. */
  readonly owned: Assignment
}

/** Decodes a subscription. Throws MalformedFrame if the bytes are invalid. */
export function subscriptionIn(cluster: ClusterView, metadata: Uint8Array): Subscription {
  const { topics, rackId, ownedPartitions } = decodeForward(ConsumerProtocolSubscription, metadata)
  return { topics: [...new Set(topics)].sort(), rackId, owned: withIds(cluster, ownedPartitions) }
}

/**
 * Decodes an assignment. Returns undefined if it contains an assignor's user data, which a
 * conversion would lose. Throws MalformedFrame if the bytes are invalid.
 */
export function assignmentIn(cluster: ClusterView, bytes: Uint8Array): Assignment | undefined {
  // The member has joined but has not received an assignment yet.
  if (bytes.length === 0) return new Map()
  const { assignedPartitions, userData } = decodeForward(ConsumerProtocolAssignment, bytes)
  if (userData !== null && userData.length > 0) return undefined
  return withIds(cluster, assignedPartitions)
}

/** Encodes an assignment in the version of the member's subscription. */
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

/**
 * Returns the assignment version for a subscription, or the lowest version if the subscription is
 * malformed. Only one of a member's protocols is validated when it joins. The others may contain
 * anything, and must not make a later change to the group fail.
 */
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
