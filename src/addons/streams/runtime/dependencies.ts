// Determines which sub-topologies write the topics that other sub-topologies read. These are the
// repartition topics, and any topic that the application both writes with `to` and reads.
//
// Timestamp order is kept across both kinds of topic: their writers take turns and commit together,
// and a join waits until the backlog of such an input has reached the time of the other input's
// next record.
import type { SubTopology, Topology } from '../topology.ts'

export interface Dependencies {
  /** True if the application reads a topic that this sub-topology writes. */
  readonly hasReaders: boolean
  /**
   * The IDs of the sub-topologies that write its input. Those that also depend on its output are
   * left out, so that two sub-topologies never wait for each other.
   */
  readonly writers: readonly number[]
}

/** Returns the dependencies of each sub-topology, indexed by its ID. */
export function dependenciesOf(topology: Topology): Dependencies[] {
  const parts = topology.subTopologies()
  const readers = readersOf(topology, parts)
  return parts.map((part) => {
    const downstream = downstreamOf(part, readers)
    const writers = parts.filter((one) => readers[one.id]!.includes(part) && !downstream.has(one))
    return { hasReaders: readers[part.id]!.length > 0, writers: writers.map(({ id }) => id) }
  })
}

/** Returns, for each sub-topology, those that read its output. */
export function readersOf(topology: Topology, parts: readonly SubTopology[]): SubTopology[][] {
  const reads = ({ nodes }: SubTopology, topic: string): boolean =>
    nodes.some((node) => node.kind === 'source' && topology.reads(node, topic))
  return parts.map(({ nodes }) => {
    const topics = nodes.flatMap((node) =>
      node.kind === 'sink' && typeof node.topic === 'string' ? node.topic : [],
    )
    return parts.filter((part) => topics.some((topic) => reads(part, topic)))
  })
}

/** Returns a sub-topology and all that its output reaches. */
export function downstreamOf(
  part: SubTopology,
  readers: readonly SubTopology[][],
): Set<SubTopology> {
  const downstream = new Set([part])
  for (const { id } of downstream) for (const reader of readers[id]!) downstream.add(reader)
  return downstream
}
