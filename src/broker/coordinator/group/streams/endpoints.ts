// Lists the partitions for which each member's endpoint serves interactive queries.
import type { StreamsHeartbeatResponse } from '../messages.ts'
import type { ClusterView } from '../cluster-view.ts'
import type { ConfiguredTopology } from './internal-topics.ts'
import type { StreamsMember } from './streams-group.ts'
import { taskIdsOf, type TaskSet } from './tasks.ts'

type Endpoint = NonNullable<StreamsHeartbeatResponse['partitionsByUserEndpoint']>[number]

export function partitionsByEndpoint(
  members: Iterable<StreamsMember>,
  configured: ConfiguredTopology,
  cluster: ClusterView,
): Endpoint[] {
  const partitionsOf = (tasks: TaskSet): Endpoint['activePartitions'] =>
    taskIdsOf(tasks).flatMap(({ subtopologyId, partitions }) => {
      const topics = configured.subtopologies?.get(subtopologyId)?.sourceTopics ?? []
      return topics.flatMap((topic) => {
        const count = cluster.topicsByName.get(topic)?.partitions.length ?? 0
        const found = partitions.filter((partition) => partition < count)
        return found.length === 0 ? [] : [{ topic, partitions: found }]
      })
    })
  return Array.from(members).flatMap(({ metadata, assigned }) => {
    const { userEndpoint } = metadata
    if (userEndpoint === null) return []
    const copies = new Set([...assigned.standby.keys(), ...assigned.warmup.keys()])
    const activePartitions = partitionsOf(assigned.active)
    return [{ userEndpoint, activePartitions, standbyPartitions: partitionsOf(copies) }]
  })
}
