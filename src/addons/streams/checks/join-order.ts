// Finds a stream-stream join whose sides cannot be processed in timestamp order. In a loop, tasks
// read a repartition topic that depends on their own output, as in a foreign-key join. No task
// waits for the records that are still in a loop, so a backlog of a side that bypasses the loop
// leaves the join window before its partners arrive.
import { StreamsError } from '../errors.ts'
import { downstreamOf, readersOf } from '../runtime/dependencies.ts'
import type { SourceNode, SubTopology, Topology } from '../topology.ts'
import { sourcesOf } from './split-keys.ts'

const SECOND_APPLICATION =
  'write the other side to a topic with to(), and run the join in a second application once the ' +
  'first has caught up'

export function joinOrderProblem(topology: Topology): StreamsError | null {
  const loops = loopsOf(topology)
  for (const { rule, by, sides } of topology.meetings) {
    if (rule !== 'pair') continue
    const sources = [...new Set(sides.flatMap((side) => sourcesOf(topology, side)))]
    const passed = sources.map(
      (source) => new Set([...feedersOf(topology, source)].flatMap((one) => loops.get(one) ?? [])),
    )
    const all = new Set(passed.flatMap((ids) => [...ids]))
    const isInLoop = sources.some((source) => loops.has(source))
    const early = sources.filter(
      (source, i) => passed[i]!.size < all.size || (isInLoop && !loops.has(source)),
    )
    if (early.length === 0) continue
    const named = early.length < sources.length ? early : early.slice(0, 1)
    const inputs = new Set(
      named.flatMap(({ topics, pattern }) => (pattern ? `${pattern}` : topics)),
    )
    const cause = isInLoop
      ? 'they have repartitioned the other side. Call repartition() on the side that keeps its ' +
        'key too, as in stream.selectKey(...).join(stream.repartition(), ...). If the join is ' +
        'still rejected,'
      : 'the other side has passed a foreign-key join, or has returned to the tasks that ' +
        'repartitioned it. Instead,'
    return new StreamsError(
      'INVALID_TOPOLOGY',
      `A backlog would lose results of ${by}, because its tasks read ` +
        `${[...inputs].join(' and ')} before ${cause} ${SECOND_APPLICATION}`,
    )
  }
  return null
}

/** Maps each source that reads a repartition topic in a loop to the loop's first sub-topology. */
function loopsOf(topology: Topology): Map<SourceNode, SubTopology> {
  const parts = topology.subTopologies()
  const readers = readersOf(topology, parts)
  const loops = new Map<SourceNode, SubTopology>()
  for (const part of parts) {
    const downstream = downstreamOf(part, readers)
    const loop = parts.filter((one) => downstream.has(one) && downstreamOf(one, readers).has(part))
    for (const source of part.nodes) {
      if (source.kind !== 'source' || !topology.repartitionTopics.has(source.topics[0]!)) continue
      if (writersOf(topology, source, loop).length > 0) loops.set(source, loop[0]!)
    }
  }
  return loops
}

/** Returns a source and all sources whose records reach it through topics. */
function feedersOf(topology: Topology, source: SourceNode): Set<SourceNode> {
  const parts = topology.subTopologies()
  const feeders = new Set([source])
  for (const feeder of feeders) {
    for (const node of writersOf(topology, feeder, parts))
      for (const one of sourcesOf(topology, { node })) feeders.add(one)
  }
  return feeders
}

/** Returns the names of the sinks in `parts` that write a topic of the source. */
function writersOf(
  topology: Topology,
  source: SourceNode,
  parts: readonly SubTopology[],
): string[] {
  return parts
    .flatMap(({ nodes }) => nodes)
    .filter(
      (node) =>
        node.kind === 'sink' &&
        typeof node.topic === 'string' &&
        topology.reads(source, node.topic),
    )
    .map(({ name }) => name)
}
