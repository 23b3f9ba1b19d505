// Maps a topology onto a cluster: the full names of its topics, their partition counts, and the
// resulting tasks. It does no I/O. runtime/topics.ts queries the cluster and creates missing
// topics.
import { maxOf } from '../../../../base/arrays.ts'
import { changelogTopic } from '../../../../protocol/streams-topics.ts'
import { copartitionProblem } from '../checks/partition-counts.ts'
import { StreamsError, throwIfAny } from '../errors.ts'
import type { SourceNode, SubTopology, Topology, TopologyNode } from '../topology.ts'

export interface InternalTopic {
  readonly name: string
  readonly partitions: number
  readonly configs: Readonly<Record<string, string>>
}

export interface PlannedTask {
  /** The task ID in the form '<sub-topology>_<partition>'. */
  readonly id: string
  readonly part: SubTopology
  readonly partition: number
  /** The full names of the input topics that have this partition. */
  readonly topics: readonly string[]
}

export interface Plan {
  readonly tasks: ReadonlyMap<string, PlannedTask>
  readonly internalTopics: readonly InternalTopic[]
}

const CREATE_TIME = { 'message.timestamp.type': 'CreateTime' }
const CHANGELOG_CONFIGS = { ...CREATE_TIME, 'cleanup.policy': 'compact' }
const REPARTITION_CONFIGS = {
  ...CREATE_TIME,
  'cleanup.policy': 'delete',
  'segment.bytes': String(50 * 1024 * 1024),
  // Records are deleted once they are processed, not by age.
  'retention.ms': '-1',
}

export class Names {
  readonly #topology: Topology
  readonly applicationId: string
  readonly deadLetterTopics: readonly string[]

  constructor(topology: Topology, applicationId: string, deadLetterTopics: readonly string[] = []) {
    this.deadLetterTopics = deadLetterTopics
    this.#topology = topology
    this.applicationId = applicationId
  }

  /** Returns the name on the cluster for a topic name in the topology. */
  topic(name: string): string {
    const isOwn = this.#topology.repartitionTopics.has(name)
    return isOwn ? `${this.applicationId}-${name}` : name
  }

  /** Returns the name in the topology for a topic name on the cluster. */
  inTopology(topic: string): string {
    const name = topic.slice(this.applicationId.length + 1)
    return name !== topic && this.topic(name) === topic ? name : topic
  }

  /**
   * Returns true for the application's internal topics, which are its repartition topics and
   * changelogs.
   */
  isOwn(topic: string): boolean {
    if (this.inTopology(topic) !== topic) return true
    return this.#topology.stores().some(({ name }) => this.changelog(name) === topic)
  }

  /**
   * Returns true if a source node reads this topic on the cluster, by name or through a pattern.
   */
  isRead(source: SourceNode, topic: string): boolean {
    if (source.topics.some((name) => this.topic(name) === topic)) return true
    return this.#topology.reads(source, topic, this.deadLetterTopics) && !this.isOwn(topic)
  }

  changelog(store: string): string {
    return changelogTopic(this.applicationId, store)
  }
}

/**
 * Computes the tasks and internal topics. `counts` has the partition counts of the user's topics.
 * If the topology uses patterns, it also includes the internal topics, which keep their partition
 * counts when a matching topic is deleted.
 */
export function planOf(
  topology: Topology,
  names: Names,
  counts: ReadonlyMap<string, number>,
): Plan {
  const parts = topology.subTopologies()
  const topicsOf: TopicsOf = (nodes) => {
    const sources = nodes.filter((node) => node.kind === 'source')
    const found = sources.flatMap((source) => [
      ...source.topics.map((name) => names.topic(name)),
      ...[...counts.keys()].filter((topic) => names.isRead(source, topic)).sort(),
    ])
    return [...new Set(found)]
  }
  const partitions = partitionCounts({ topology, names, parts, topicsOf }, counts)
  const tasks = new Map<string, PlannedTask>()
  const internalTopics: InternalTopic[] = []
  for (const name of topology.repartitionTopics.keys()) {
    const topic = names.topic(name)
    internalTopics.push({
      name: topic,
      partitions: partitions.get(topic)!,
      configs: REPARTITION_CONFIGS,
    })
  }
  for (const part of parts) {
    const all = topicsOf(part.nodes)
    const count = maxOf(
      all.map((topic) => partitions.get(topic)!),
      0,
    )
    for (let partition = 0; partition < count; partition++) {
      const topics = all.filter((topic) => partition < partitions.get(topic)!)
      const id = `${part.id}_${partition}`
      tasks.set(id, { id, part, partition, topics })
    }
    for (const store of part.stores) {
      const name = names.changelog(store.name)
      const configs = CHANGELOG_CONFIGS
      internalTopics.push({ name, partitions: Math.max(count, counts.get(name) ?? 0), configs })
    }
  }
  const empty = internalTopics.find((topic) => topic.partitions === 0)
  if (empty === undefined) return { tasks, internalTopics }
  const what = `cannot determine the partition count of ${empty.name} because no topic matches the pattern`
  throw new StreamsError(
    'MISSING_TOPIC',
    `${what}; create a matching topic before the application starts`,
  )
}

/** Returns the input topics of all tasks. */
export function inputsOf({ tasks }: Plan): string[] {
  return [...new Set([...tasks.values()].flatMap(({ topics }) => topics))]
}

/** Returns the input topics and the internal topics. */
export function allTopicsOf(plan: Plan): string[] {
  return [...new Set([...inputsOf(plan), ...plan.internalTopics.map(({ name }) => name)])]
}

/** Returns the topics on the cluster that the source nodes among `nodes` read. */
type TopicsOf = (nodes: readonly TopologyNode[]) => string[]

interface Layout {
  readonly topology: Topology
  readonly names: Names
  readonly parts: readonly SubTopology[]
  readonly topicsOf: TopicsOf
}

/**
 * Computes the partition count of every topic. A repartition topic gets the count that the user
 * specified. Otherwise it follows the topics that it is joined with, or else the input topics of
 * the sub-topology that writes it.
 */
function partitionCounts(
  { topology, names, parts, topicsOf }: Layout,
  known: ReadonlyMap<string, number>,
): Map<string, number> {
  const counts = new Map(known)
  /**
   * Maps each repartition topic without a specified count to the input topics of the sub-topology
   * that writes it.
   */
  const free = new Map<string, string[]>()
  for (const [name, wanted] of topology.repartitionTopics) {
    const topic = names.topic(name)
    counts.set(topic, wanted ?? known.get(topic) ?? 0)
    const isSink = (node: TopologyNode) => node.kind === 'sink' && node.topic === name
    if (wanted === null)
      free.set(topic, topicsOf(parts.find(({ nodes }) => nodes.some(isSink))!.nodes))
  }
  const groups = topology.copartitions.map(({ by, sources }) => ({
    by,
    topics: topicsOf([...sources].map((source) => topology.node(source)!)),
  }))
  for (let isChanged = true; isChanged;) {
    isChanged = false
    for (const topic of free.keys()) {
      const joined = joinedWith(topic, groups)
      const fixed = joined.filter((other) => !free.has(other))
      const models =
        fixed.length > 0 ? fixed : joined.flatMap((other) => [other, ...free.get(other)!])
      const count = maxOf(models.map((model) => counts.get(model)!))
      if (count <= counts.get(topic)!) continue
      counts.set(topic, count)
      isChanged = true
    }
  }
  for (const { by, topics } of groups) throwIfAny(copartitionProblem(by, topics, counts))
  return counts
}

/** Returns the topic and all topics that it is joined with, directly or indirectly. */
function joinedWith(topic: string, groups: readonly { topics: readonly string[] }[]): string[] {
  const found = new Set([topic])
  for (const joined of found) {
    for (const { topics } of groups)
      if (topics.includes(joined)) for (const one of topics) found.add(one)
  }
  return [...found]
}
