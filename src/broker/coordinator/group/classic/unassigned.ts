// Detects whether the last generation of a classic group left partitions unassigned. The leader of
// a cooperative rebalance does this on purpose (KIP-429) and relies on the previous owner to
// rejoin. If that member is replaced instead, the coordinator has to start the next rebalance
// itself.
//
// Apache Kafka leaves such partitions unconsumed until another member joins or leaves. Samsa does
// not rebalance either if the assignor stores custom user data in the assignments.
import { MalformedFrame } from '../../../../../protocol/wire/reader.ts'
import { assignmentIn } from '../consumer/embedded-protocol.ts'
import type { ClusterView } from '../cluster-view.ts'
import type { ClassicGroup } from './classic-group.ts'

/**
 * Returns whether a partition of a subscribed topic is unassigned. Returns false if an assignment
 * is malformed or contains a custom assignor's user data.
 */
export function hasUnassignedPartitions(cluster: ClusterView, group: ClassicGroup): boolean {
  try {
    const assignments = Array.from(group.members.values(), ({ assignment }) =>
      assignmentIn(cluster, assignment),
    )
    if (!assignments.every((assignment) => assignment !== undefined)) return false
    return [...(group.subscribedTopics ?? [])].some((name) => {
      const topic = cluster.topicsByName.get(name)
      if (topic === undefined) return false
      const assigned = new Set(assignments.flatMap((one) => [...(one.get(topic.id)?.keys() ?? [])]))
      return topic.partitions.some(({ index }) => !assigned.has(index))
    })
  } catch (error) {
    if (!(error instanceof MalformedFrame)) throw error
    return false
  }
}
