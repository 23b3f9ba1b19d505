// The soft state of a streams group. It is not in the log, so a new coordinator rebuilds it from
// heartbeats.
import type { TopicImage } from '../../../controller/image.ts'
import { isGroupError, type GroupError } from '../modern/group-error.ts'
import { topicsHash } from '../modern/topics-hash.ts'
import type { GroupContext } from '../shard-state.ts'
import { type ConfiguredTopology, configureTopology } from './internal-topics.ts'
import type { TaskId } from './tasks.ts'
import { requiredTopics, type Topology } from './topology.ts'
import type { ClusterView } from '../cluster-view.ts'

export interface StreamsSoftState {
  /** The cached result of the last check of the topology against the existing topics. */
  seen: CheckedTopology | null
  /**
   * Incremented when a member's interactive query endpoint changes, or when the tasks of a member
   * with an endpoint change.
   */
  endpointEpoch: number
  /** The member that requested a shutdown of the whole application, if any. */
  shutdownBy: string | null
  /** The task offsets that each member reported, by member id. */
  readonly offsets: Map<string, TaskOffsets>
}

export interface TaskOffsets {
  readonly offsets: ReadonlyMap<TaskId, number>
  readonly endOffsets: ReadonlyMap<TaskId, number>
}

export const NO_OFFSETS: TaskOffsets = { offsets: new Map(), endOffsets: new Map() }

interface CheckedTopology {
  readonly topology: Topology
  readonly names: readonly string[]
  readonly topics: readonly (TopicImage | undefined)[]
  readonly configured: ConfiguredTopology
  readonly hash: number
}

export function softStateOf({ state }: GroupContext, groupId: string): StreamsSoftState {
  const known = state.soft.streams.get(groupId)
  if (known !== undefined) return known
  const created = { seen: null, endpointEpoch: 0, shutdownBy: null, offsets: new Map() }
  state.soft.streams.set(groupId, created)
  return created
}

/**
 * Checks the topology against the existing topics. The result is cached until the topology or one
 * of its topics changes.
 */
export function checkTopics(
  softState: StreamsSoftState,
  topology: Topology,
  cluster: ClusterView,
): Pick<CheckedTopology, 'configured' | 'hash'> | GroupError {
  const { seen } = softState
  const { topicsByName } = cluster
  if (
    seen?.topology === topology &&
    seen.names.every((name, at) => topicsByName.get(name) === seen.topics[at])
  ) {
    return seen
  }
  const configured = configureTopology(topology, cluster)
  if (isGroupError(configured)) return configured
  const names = [...new Set(requiredTopics(topology))]
  softState.seen = {
    topology,
    names,
    topics: names.map((name) => topicsByName.get(name)),
    configured,
    hash: topicsHash(cluster, names),
  }
  return softState.seen
}
