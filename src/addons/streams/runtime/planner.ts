// Keeps the task plan of a running application up to date when its input topics get more
// partitions. Internal topics keep their partition counts, because keys would otherwise be
// separated from their state.
import { type Client, committedOffsets } from '../../../client/index.ts'
import { growthAdvice, outgrownProblem } from '../checks/partition-counts.ts'
import { isStreamsError, StreamsError, throwIfAny } from '../errors.ts'
import type { Topology } from '../topology.ts'
import { keepOnlyCompaction } from './changelog-cleanup.ts'
import { describeMovedKey } from './evidence.ts'
import { setMessage } from './failures.ts'
import { type Names, type Plan, planOf } from './plan.ts'
import { countPartitions, createInternalTopics, findMissingTopics } from './topics.ts'

export interface PlannerOptions {
  readonly client: Client
  readonly topology: Topology
  readonly names: Names
}

export class Planner {
  readonly #options: PlannerOptions
  #counts: ReadonlyMap<string, number>
  #plan: Plan
  #missing: ReadonlySet<string> = new Set()
  readonly #retentionsMs = new Map<string, number>()

  private constructor(options: PlannerOptions, counts: ReadonlyMap<string, number>) {
    const { topology, names } = options
    this.#options = options
    this.#counts = counts
    this.#plan = planOf(topology, names, counts)
  }

  /**
   * Computes the plan, and changes nothing on the cluster. Rejects with StreamsError, KafkaError or
   * PeerError.
   */
  static async open(options: PlannerOptions): Promise<Planner> {
    const { client, topology, names } = options
    const planner = new Planner(options, await countPartitions(client, topology, names))
    await planner.findMissing()
    return planner
  }

  /** Looks up which internal topics `newTopics` reports. */
  async findMissing(): Promise<void> {
    this.#missing = await findMissingTopics(this.#options.client, this.#plan.internalTopics)
  }

  /** Creates the missing internal topics, and updates the configuration of the others. */
  async prepareTopics(): Promise<void> {
    const { client, topology, names } = this.#options
    for (const { name, retentionMs } of topology.stores()) {
      const topic = names.changelog(name)
      if (retentionMs === null || this.#missing.has(topic)) continue
      this.#retentionsMs.set(topic, await keepOnlyCompaction(client, topic, retentionMs))
    }
    const missing = this.#plan.internalTopics.filter(({ name }) => this.#missing.has(name))
    await createInternalTopics(client, missing)
    this.#missing = new Set()
  }

  /** Returns the internal topics that `prepareTopics` has yet to create. */
  newTopics(): ReadonlySet<string> {
    return this.#missing
  }

  /** Returns the retention.ms that still applies to a changelog, or else Infinity. */
  retentionMs(topic: string): number {
    return this.#retentionsMs.get(topic) ?? Infinity
  }

  partitionCount(sourceTopic: string): number {
    return this.#counts.get(sourceTopic) ?? 0
  }

  plan(): Plan {
    return this.#plan
  }

  /**
   * Returns the plan for the current partition counts. Rejects with StreamsError if they no longer
   * match the internal topics.
   */
  async refresh(): Promise<Plan> {
    const { client, topology, names } = this.#options
    const counts = await countPartitions(client, topology, names)
    const changed = [...counts].filter(([topic, count]) => count !== this.#counts.get(topic))
    if (changed.length === 0 && counts.size === this.#counts.size) return this.#plan
    try {
      this.#plan = this.#planFor(counts)
    } catch (error) {
      await explainGrowth(this.#options, error)
    }
    this.#counts = counts
    return this.#plan
  }

  /**
   * Returns true if a known input has gained partitions that the internal topics cannot follow, so
   * that `refresh` rejects. It discovers no topics, and leaves the plan as it is.
   */
  async isOutgrown(): Promise<boolean> {
    if (this.#plan.internalTopics.length === 0) return false
    const counts = new Map(this.#counts)
    const { topics } = await this.#options.client.metadata([...counts.keys()])
    for (const { name, partitions } of topics)
      counts.set(name!, Math.max(partitions.length, counts.get(name!)!))
    try {
      this.#planFor(counts)
      return false
    } catch (error) {
      return isStreamsError(error, 'NOT_COPARTITIONED')
    }
  }

  #planFor(counts: ReadonlyMap<string, number>): Plan {
    const { topology, names } = this.#options
    const plan = planOf(topology, names, counts)
    throwIfAny(outgrownProblem(names, { plan: this.#plan, counts: this.#counts }, { plan, counts }))
    return plan
  }
}

/**
 * Rethrows an error, with other advice if an input has more partitions than the internal topics
 * that it feeds. Deleting those would lose the state, because the input is not read again.
 */
export async function explainGrowth(options: PlannerOptions, error: unknown): Promise<never> {
  if (!(error instanceof StreamsError) || error.code !== 'NOT_COPARTITIONED') throw error
  const { client, topology, names } = options
  const counts = await countPartitions(client, topology, names)
  /** The previous partition count of each input that has grown. */
  const grown = new Map<string, number>()
  let moved: string | null = null
  for (const { nodes, stores } of topology.subTopologies()) {
    const written = nodes.flatMap((node) => (node.kind === 'sink' ? String(node.topic) : []))
    const fed =
      stores.length > 0
        ? stores.map(({ name }) => names.changelog(name))
        : written
            .filter((one) => topology.repartitionTopics.get(one) === null)
            .map((one) => names.topic(one))
    const { topics } = await client.metadata(fed)
    const before = topics.map(({ partitions }) => partitions.length).find(Boolean) ?? Infinity
    const isRead = (topic: string) =>
      nodes.some((node) => node.kind === 'source' && names.isRead(node, topic))
    for (const [topic, count] of counts) {
      if (count <= before || !isRead(topic)) continue
      grown.set(topic, before)
      const committed = await committedOffsets(client, names.applicationId)
      const commits = [...(committed.get(topic) ?? [])]
      if (stores.length > 0) moved ??= await describeMovedKey(client, topic, commits, before)
    }
  }
  if (grown.size === 0) throw error
  throw setMessage(
    error,
    `${error.message.split('; ')[0]}. ${growthAdvice(topology, grown, moved)}`,
  )
}
