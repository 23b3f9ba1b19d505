// What a streams group knows besides its log: the coordinator of the next life asks for it again.
import type { TopicImage } from '../../../controller/image.ts'
import { isRefusal, type Refusal } from '../modern/refusal.ts'
import { topicsHash } from '../modern/topics-hash.ts'
import type { ClusterView, Turn } from '../shard-state.ts'
import { type ConfiguredTopology, configureTopology } from './internal-topics.ts'
import type { TaskId } from './tasks.ts'
import { requiredTopics, type Topology } from './topology.ts'

export interface Activity {
  /** The topology with its topics as they were last. */
  seen: SeenTopology | null
  /** Grows when a member with an endpoint for interactive queries gets other tasks. */
  endpointEpoch: number
  /** The member that wants the whole application to end. */
  shutdownBy: string | null
  /** By member id. */
  readonly offsets: Map<string, TaskOffsets>
}

export interface TaskOffsets {
  readonly offsets: ReadonlyMap<TaskId, number>
  readonly endOffsets: ReadonlyMap<TaskId, number>
}

export const NO_OFFSETS: TaskOffsets = { offsets: new Map(), endOffsets: new Map() }

interface SeenTopology {
  readonly topology: Topology
  readonly names: readonly string[]
  readonly topics: readonly (TopicImage | undefined)[]
  readonly configured: ConfiguredTopology
  readonly hash: number
}

export function activityOf({ state }: Turn, groupId: string): Activity {
  const known = state.soft.streams.get(groupId)
  if (known !== undefined) return known
  const created = { seen: null, endpointEpoch: 0, shutdownBy: null, offsets: new Map() }
  state.soft.streams.set(groupId, created)
  return created
}

/** Looks at the topics anew only when one of them changed. */
export function lookAtTopics(
  activity: Activity,
  topology: Topology,
  cluster: ClusterView,
): Pick<SeenTopology, 'configured' | 'hash'> | Refusal {
  const { seen } = activity
  const { topicsByName } = cluster
  if (
    seen?.topology === topology &&
    seen.names.every((name, at) => topicsByName.get(name) === seen.topics[at])
  ) {
    return seen
  }
  const configured = configureTopology(topology, cluster)
  if (isRefusal(configured)) return configured
  const names = [...new Set(requiredTopics(topology))]
  activity.seen = {
    topology,
    names,
    topics: names.map((name) => topicsByName.get(name)),
    configured,
    hash: topicsHash(cluster, names),
  }
  return activity.seen
}
