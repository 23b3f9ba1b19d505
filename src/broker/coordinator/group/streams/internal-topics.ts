// Which internal topics a topology needs, with how many partitions each, and whether the topics
// that exist fit it. Rules and their order are Apache Kafka's, so that both brokers make the same
// topics.
import { maxOf } from '../../../../../base/arrays.ts'
import type { CreateTopicsRequest } from '../../../controller/messages.ts'
import { isRefusal, type Refusal } from '../modern/refusal.ts'
import type { ClusterView } from '../shard-state.ts'
import { copartition } from './copartition.ts'
import { type GroupStatus, STATUS, status } from './status.ts'
import {
  type InternalTopic,
  inOrder,
  internalTopicsOf,
  invalidTopology,
  sourceTopicsOf,
  type Topology,
} from './topology.ts'

export type NewTopic = CreateTopicsRequest['topics'][number]

export interface ConfiguredSubtopology {
  /** Tasks 0 to tasks - 1: as many as the largest source topic has partitions. */
  readonly tasks: number
  /** It has state stores with changelogs, so standby tasks make sense. */
  readonly isStateful: boolean
  readonly sourceTopics: readonly string[]
}

export interface ConfiguredTopology {
  /** By subtopology id, in the order of the ids; null while topics do not fit the topology. */
  readonly subtopologies: ReadonlyMap<string, ConfiguredSubtopology> | null
  /** Partitions of internal topics by name. */
  readonly partitions: ReadonlyMap<string, number>
  readonly missingTopics: readonly NewTopic[]
  /** Why the group gets no tasks yet; null: it does. */
  readonly fault: GroupStatus | null
}

/** Refused is a topology that no topics could ever fit. */
export function configureTopology(
  topology: Topology,
  { topicsByName }: Pick<ClusterView, 'topicsByName'>,
): ConfiguredTopology | Refusal {
  const missingSources = topology.subtopologies
    .flatMap(({ sourceTopics }) => sourceTopics)
    .filter((name) => !topicsByName.has(name))
  if (missingSources.length > 0) {
    const detail = `Source topics are missing: ${someOf(missingSources)}.`
    return unfit(status(STATUS.MISSING_SOURCE_TOPICS, detail))
  }
  const repartitions = repartitionCounts(topology, topicsByName)
  if (isRefusal(repartitions)) return repartitions
  const partitions = new Map(repartitions)
  const countOf = (name: string): number =>
    topicsByName.get(name)?.partitions.length ?? partitions.get(name) ?? 0
  const fault = copartition(topology, partitions, countOf)
  if (fault !== null) return 'errorCode' in fault ? fault : unfit(fault)
  const subtopologies = new Map<string, ConfiguredSubtopology>()
  for (const subtopology of inOrder(topology.subtopologies)) {
    const sourceTopics = sourceTopicsOf(subtopology)
    const tasks = maxOf(sourceTopics.map(countOf))
    for (const { name } of subtopology.stateChangelogTopics) partitions.set(name, tasks)
    const isStateful = subtopology.stateChangelogTopics.length > 0
    subtopologies.set(subtopology.subtopologyId, { tasks, isStateful, sourceTopics })
  }
  return compareWithExisting(topology, topicsByName, { subtopologies, partitions })
}

function compareWithExisting(
  topology: Topology,
  topicsByName: ClusterView['topicsByName'],
  configured: Pick<ConfiguredTopology, 'partitions' | 'subtopologies'>,
): ConfiguredTopology {
  const missing = new Map<string, NewTopic>()
  for (const topic of topology.subtopologies.flatMap(internalTopicsOf)) {
    // A fixed number of partitions stays, whatever topics it is joined with.
    const expected = topic.partitions || (configured.partitions.get(topic.name) ?? 0)
    const found = topicsByName.get(topic.name)?.partitions.length
    if (found === undefined) missing.set(topic.name, newTopic(topic, expected))
    else if (found !== expected) {
      const detail = `Topic ${topic.name} has ${found} partitions where ${expected} are needed.`
      return unfit(status(STATUS.INCORRECTLY_PARTITIONED_TOPICS, detail))
    }
  }
  const missingTopics = [...missing.values()]
  const detail = `Internal topics are missing: ${someOf([...missing.keys()])}`
  const fault = missing.size === 0 ? null : status(STATUS.MISSING_INTERNAL_TOPICS, detail)
  return { ...configured, missingTopics, fault }
}

function unfit(fault: GroupStatus): ConfiguredTopology {
  return { subtopologies: null, partitions: new Map(), missingTopics: [], fault }
}

function newTopic(topic: InternalTopic, numPartitions: number): NewTopic {
  return {
    name: topic.name,
    numPartitions,
    // The broker's default where the application names none.
    replicationFactor: topic.replicationFactor || -1,
    assignments: [],
    configs: topic.topicConfigs.map(({ key, value }) => ({ name: key, value })),
  }
}

/** A repartition topic has as many partitions as the application says, otherwise as many as the
 * largest topic that the writing subtopology reads; that one may be a repartition topic as well. */
function repartitionCounts(
  topology: Topology,
  topicsByName: ClusterView['topicsByName'],
): ReadonlyMap<string, number> | Refusal {
  const subtopologies = inOrder(topology.subtopologies)
  const counts = new Map<string, number>()
  for (const { name, partitions } of subtopologies.flatMap((one) => one.repartitionSourceTopics)) {
    if (partitions !== 0) counts.set(name, partitions)
  }
  const countOf = (name: string): number =>
    counts.get(name) ?? topicsByName.get(name)?.partitions.length ?? 0
  let isOpen = true
  while (isOpen) {
    const before = counts.size
    isOpen = false
    for (const subtopology of subtopologies) {
      for (const sink of subtopology.repartitionSinkTopics) {
        if (counts.has(sink)) continue
        const known = subtopology.repartitionSourceTopics.map(({ name }) => counts.get(name) ?? 0)
        const count = maxOf([...known, ...subtopology.sourceTopics.map(countOf)], 0)
        if (count > 0) counts.set(sink, count)
        else isOpen = true
      }
    }
    if (isOpen && counts.size === before) {
      return invalidTopology(
        'Repartition topics that depend on each other have no number of partitions.',
      )
    }
  }
  for (const subtopology of subtopologies) {
    if (sourceTopicsOf(subtopology).length === 0) {
      return invalidTopology(`Subtopology ${subtopology.subtopologyId} reads no topic.`)
    }
    const unwritten = subtopology.repartitionSourceTopics.find(({ name }) => !counts.has(name))
    if (unwritten !== undefined) {
      return invalidTopology(`No subtopology writes to the repartition topic ${unwritten.name}.`)
    }
  }
  return counts
}

const NAMED = 3

function someOf(names: readonly string[]): string {
  const distinct = [...new Set(names)].sort()
  const rest = distinct.length - NAMED
  return distinct.slice(0, NAMED).join(', ') + (rest > 0 ? ` and ${rest} more` : '')
}
