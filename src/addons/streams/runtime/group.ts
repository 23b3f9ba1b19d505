// Configures an instance's group membership. With the classic protocol, the group leader assigns
// the tasks. With the streams protocol (KIP-1071), each member describes the topology to the
// broker, which assigns them.
import { systemRandom } from '../../../../base/random.ts'
import { randomUuid } from '../../../../base/uuid.ts'
import {
  type Client,
  coordinatorOf,
  type GroupProtocol,
  type StreamsTask,
  type StreamsTopology,
} from '../../../client/index.ts'
import type { StoreBuilder } from '../state/state-store.ts'
import type { Topology } from '../topology.ts'
import { removeMember } from '../../../client/admin/group-members.ts'
import { type LocalState, taskAssignor } from './assignor.ts'
import { ADDITIONAL_RETENTION_MS } from './changelog-cleanup.ts'
import type { Names, Plan } from './plan.ts'
import type { Planner } from './planner.ts'
import type { Replicas } from './replicas.ts'
import type { StallMonitor } from './stall-monitor.ts'
import type { Membership } from './state-directory.ts'

export interface Group {
  readonly protocol: GroupProtocol
  /** Returns the standby tasks of the latest assignment. */
  readonly standbyTasks: () => readonly string[]
}

export interface GroupOptions {
  readonly groupProtocol?: 'classic' | 'streams'
  readonly sessionTimeoutMs?: number
  readonly standbyReplicas?: number
}

interface Instance {
  readonly topology: Topology
  readonly names: Names
  readonly planner: Planner
  readonly replicas: Replicas
  readonly owned: () => readonly string[]
  readonly warn: (message: string, error: unknown) => void
  readonly monitor: StallMonitor
}

const SESSION_TIMEOUT_MS = 30_000

export function groupOf(options: GroupOptions, instance: Instance): Group {
  const { groupProtocol, sessionTimeoutMs = SESSION_TIMEOUT_MS, standbyReplicas = 0 } = options
  const { planner, replicas, owned, warn } = instance
  let standbys: readonly string[] = []
  const standbyTasks = () => standbys
  if (groupProtocol === 'streams') {
    const idOf = ({ subtopologyId, partition }: StreamsTask) => `${subtopologyId}_${partition}`
    const protocol: GroupProtocol = {
      name: 'streams',
      memberId: randomUuid(systemRandom()),
      processId: randomUuid(systemRandom()),
      topology: toStreamsTopology(instance, planner.plan()),
      async topicsOf(tasks) {
        const plan = await planner.refresh()
        return tasks.map((task) => plan.tasks.get(idOf(task))?.topics ?? [])
      },
      standby: (tasks) => (standbys = tasks.map(idOf)),
      status(detail) {
        const message = `The group coordinator reports: ${detail}`
        // Delay the warning about missing internal topics. This instance has created them, but the
        // coordinator may not know about them yet.
        if (!detail.startsWith('Internal topics are missing')) return warn(message, null)
        instance.monitor.noteError(message, 'open')
      },
    }
    return { protocol, standbyTasks }
  }
  const copies: LocalState = {
    standbys: standbyReplicas,
    warm: () =>
      [...planner.plan().tasks.values()]
        .filter((task) => replicas.has(task) && !owned().includes(task.id))
        .map(({ id }) => id),
    assigned: (tasks) => (standbys = tasks),
  }
  const assignor = taskAssignor(() => planner.refresh(), owned, copies, instance)
  return { protocol: { name: 'classic', assignor, sessionTimeoutMs }, standbyTasks }
}

function toStreamsTopology({ topology, names }: Instance, plan: Plan): StreamsTopology {
  const internal = (name: string, hasCount: boolean, more: Record<string, string> = {}) => {
    const { partitions, configs } = plan.internalTopics.find((topic) => topic.name === name)!
    const topicConfigs = Object.entries({ ...configs, ...more }).map(([key, value]) => ({
      key,
      value,
    }))
    return { name, partitions: hasCount ? partitions : 0, replicationFactor: 0, topicConfigs }
  }
  const isOwn = (topic: unknown): topic is string => topology.repartitionTopics.has(topic as string)
  const subtopologies = topology.subTopologies().map(({ id, nodes, stores, topics }) => {
    const given = topics.filter((topic) => !isOwn(topic))
    const own = topics.filter(isOwn)
    const written = nodes.map((node) => node.kind === 'sink' && node.topic).filter(isOwn)
    const copartitionGroups = topology.copartitions.flatMap(({ sources }) => {
      const joined = nodes.flatMap((node) =>
        node.kind === 'source' && sources.has(node.name) ? node.topics : [],
      )
      const among = (all: string[]) => all.flatMap((topic, i) => (joined.includes(topic) ? i : []))
      const group = { sourceTopics: among(given), repartitionSourceTopics: among(own) }
      return joined.length === 0 ? [] : { ...group, sourceTopicRegex: [] }
    })
    return {
      subtopologyId: `${id}`,
      sourceTopics: given,
      sourceTopicRegex: [],
      stateChangelogTopics: stores.map((store) =>
        internal(names.changelog(store.name), false, declaredRetention(store)),
      ),
      repartitionSinkTopics: [...new Set(written)].map((topic) => names.topic(topic)),
      repartitionSourceTopics: own.map((topic) => internal(names.topic(topic), true)),
      copartitionGroups,
    }
  })
  return { epoch: 0, subtopologies }
}

/**
 * Groups have stored their topology with these settings, and reject one that differs. They have no
 * effect, because an instance creates its changelogs before it joins.
 */
function declaredRetention({ retentionMs }: StoreBuilder): Record<string, string> {
  if (retentionMs === null) return {}
  const keptMs = retentionMs + ADDITIONAL_RETENTION_MS
  return { 'cleanup.policy': 'compact,delete', 'retention.ms': String(keptMs) }
}

/**
 * Removes a crashed member from the group, so that the group does not wait for its session to time
 * out. It is not an error if the member has already left.
 */
export async function removeCrashedMember(
  client: Client,
  groupId: string,
  member: Membership | null,
): Promise<void> {
  if (member === null) return
  const { protocol, memberId } = member
  const type = protocol === 'streams' ? protocol : 'classic'
  await removeMember(client, await coordinatorOf(client, groupId), { groupId, type, memberId })
}
