// Whether the last generation of a classic group left partitions without a reader. A cooperative
// leader does so on purpose (KIP-429), and counts on the old owner to join again; where that member
// is replaced instead, the coordinator has to ask for the next generation.
import { MalformedFrame } from '../../../../../protocol/wire/reader.ts'
import { assignmentIn } from '../consumer/embedded-protocol.ts'
import type { ClusterView } from '../shard-state.ts'
import type { ClassicGroup } from './classic-group.ts'

/** False where the assignments are not those of a client library's assignor. */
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
