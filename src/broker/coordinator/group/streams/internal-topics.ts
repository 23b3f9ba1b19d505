// Determines which internal topics a topology needs and their partition counts, and checks the
// existing topics against them. The rules run in the same order as in Apache Kafka, so that both
// brokers create the same topics.
import { maxOf } from '../../../../../base/arrays.ts'
import { joinShortened } from '../../../../../base/number-text.ts'
import type { CreateTopicsRequest } from '../../../controller/messages.ts'
import { isGroupError, type GroupError } from '../modern/group-error.ts'
import type { ClusterView } from '../cluster-view.ts'
import { copartition } from './copartition.ts'
import { type GroupStatus, STATUS, status } from './status.ts'
import {
  type InternalTopic,
  sortSubtopologies,
  internalTopicsOf,
  invalidTopology,
  sourceTopicsOf,
  type Topology,
} from './topology.ts'

export type NewTopic = CreateTopicsRequest['topics'][number]

export interface ConfiguredSubtopology {
  /** The number of tasks, which is the highest partition count of the source topics. */
  readonly tasks: number
  /**
   * Whether the subtopology has state stores with changelogs, and can therefore use standby tasks.
   */
  readonly isStateful: boolean
  readonly sourceTopics: readonly string[]
}

export interface ConfiguredTopology {
  /**
   * The subtopologies, keyed and sorted by id. Null while source topics are missing or partition
   * counts do not match.
   */
  readonly subtopologies: ReadonlyMap<string, ConfiguredSubtopology> | null
  /** The partition count of each internal topic, by name. */
  readonly partitions: ReadonlyMap<string, number>
  readonly missingTopics: readonly NewTopic[]
  /** The reason why the group cannot be assigned tasks yet, or null if it can. */
  readonly notReadyStatus: GroupStatus | null
}

/**
 * Checks a topology against the existing topics. Problems with those topics give a not-ready
 * status. An error is returned only if the topology itself is invalid.
 */
export function configureTopology(
  topology: Topology,
  { topicsByName }: Pick<ClusterView, 'topicsByName'>,
): ConfiguredTopology | GroupError {
  const missingSources = topology.subtopologies
    .flatMap(({ sourceTopics }) => sourceTopics)
    .filter((name) => !topicsByName.has(name))
  if (missingSources.length > 0) {
    const detail = `Source topics are missing: ${summarizeNames(missingSources)}.`
    return notReady(status(STATUS.MISSING_SOURCE_TOPICS, detail))
  }
  const repartitions = repartitionCounts(topology, topicsByName)
  if (isGroupError(repartitions)) return repartitions
  const partitions = new Map(repartitions)
  const countOf = (name: string): number =>
    topicsByName.get(name)?.partitions.length ?? partitions.get(name) ?? 0
  const notReadyStatus = copartition(topology, partitions, countOf)
  if (notReadyStatus !== null)
    return 'errorCode' in notReadyStatus ? notReadyStatus : notReady(notReadyStatus)
  const subtopologies = new Map<string, ConfiguredSubtopology>()
  for (const subtopology of sortSubtopologies(topology.subtopologies)) {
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
    // A partition count that the application fixed takes precedence over co-partitioning.
    const expected = topic.partitions || (configured.partitions.get(topic.name) ?? 0)
    const found = topicsByName.get(topic.name)?.partitions.length
    if (found === undefined) missing.set(topic.name, newTopic(topic, expected))
    else if (found !== expected) {
      const detail =
        `Internal topic ${topic.name} has ${found} partitions, but the topology requires ` +
        `${expected}.`
      return notReady(status(STATUS.INCORRECTLY_PARTITIONED_TOPICS, detail))
    }
  }
  const missingTopics = [...missing.values()]
  const detail = `Internal topics are missing: ${summarizeNames([...missing.keys()])}`
  const notReadyStatus = missing.size === 0 ? null : status(STATUS.MISSING_INTERNAL_TOPICS, detail)
  return { ...configured, missingTopics, notReadyStatus }
}

function notReady(notReadyStatus: GroupStatus): ConfiguredTopology {
  return { subtopologies: null, partitions: new Map(), missingTopics: [], notReadyStatus }
}

function newTopic(topic: InternalTopic, numPartitions: number): NewTopic {
  return {
    name: topic.name,
    numPartitions,
    // -1 selects the broker's default if the application sets no replication factor.
    replicationFactor: topic.replicationFactor || -1,
    assignments: [],
    configs: topic.topicConfigs.map(({ key, value }) => ({ name: key, value })),
  }
}

/**
 * Computes the partition count of each repartition topic. Unless the application fixes it, it is
 * the highest count among the topics that the writing subtopology reads, which may be repartition
 * topics themselves.
 */
function repartitionCounts(
  topology: Topology,
  topicsByName: ClusterView['topicsByName'],
): ReadonlyMap<string, number> | GroupError {
  const subtopologies = sortSubtopologies(topology.subtopologies)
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
        'Cannot determine the partition counts of the repartition topics, because they ' +
          'depend on each other in a cycle.',
      )
    }
  }
  for (const subtopology of subtopologies) {
    if (sourceTopicsOf(subtopology).length === 0) {
      return invalidTopology(`Subtopology ${subtopology.subtopologyId} has no source topics.`)
    }
    const unwritten = subtopology.repartitionSourceTopics.find(({ name }) => !counts.has(name))
    if (unwritten !== undefined) {
      return invalidTopology(`No subtopology writes to the repartition topic ${unwritten.name}.`)
    }
  }
  return counts
}

const MAX_LISTED_NAMES = 3

function summarizeNames(names: readonly string[]): string {
  return joinShortened([...new Set(names)].sort(), MAX_LISTED_NAMES)
}
