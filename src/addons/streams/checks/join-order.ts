// Finds a stream-stream join whose sides cannot be processed in timestamp order. In a loop, tasks
// read a repartition topic that depends on their own output, as in a foreign-key join. No task
// waits for the records that are still in a loop, so a backlog of a side that bypasses the loop
// leaves the join window before its partners arrive.
import { StreamsError } from '../errors.ts'
import type { Meeting, Side } from '../meetings.ts'
import { downstreamOf, readersOf } from '../runtime/dependencies.ts'
import { describeInputs, type SourceNode, type SubTopology, Topology } from '../topology.ts'
import { sourcesOf } from './split-keys.ts'

const REPARTITION = 'repartition({ keepNames: true })'
const SECOND_APPLICATION =
  'the other side has passed a foreign-key join, or has returned to the tasks that repartitioned ' +
  'it. Instead, replace the join with to() on the other side, and leave all earlier operators in ' +
  'place, so that their stores keep their names. Run the join in a second application, whose ' +
  'stores start empty, once the first has caught up'

export function joinOrderProblem(topology: Topology): StreamsError | null {
  for (const join of topology.meetings.filter(({ rule }) => rule === 'pair')) {
    const early = earlySourcesOf(topology, join)
    if (early.length === 0) continue
    const isEarly = (source: SourceNode) => early.includes(source)
    const sides = join.sides.filter((side) => sourcesOf(topology, side).some(isEarly))
    const named = sides.find((side) => sourcesOf(topology, side).every(isEarly)) ?? sides[0]!
    const inputs = new Set(sourcesOf(topology, named).filter(isEarly).map(describeInputs))
    const helps = earlySourcesOf(withRepartitions(topology, sides), join).length === 0
    return new StreamsError(
      'INVALID_TOPOLOGY',
      `A backlog would lose results of ${join.by}, because its tasks read ` +
        `${[...inputs].join(' and ')} before ${helps ? repartitionAdvice(join, sides) : SECOND_APPLICATION}`,
    )
  }
  return null
}

function repartitionAdvice(join: Meeting, sides: readonly Side[]): string {
  const [left, right] = join.sides.map((side) => (sides.includes(side) ? `.${REPARTITION}` : ''))
  return (
    `they have repartitioned the other side. Add a repartition, as in left${left}.join(right${right}, ...). ` +
    'With keepNames, the stores keep their names and their state'
  )
}

/** Returns the sources of a join that its tasks read before the others have left their loops. */
function earlySourcesOf(topology: Topology, { sides }: Meeting): SourceNode[] {
  const loops = loopsOf(topology)
  const sources = [...new Set(sides.flatMap((side) => sourcesOf(topology, side)))]
  const passed = sources.map(
    (source) => new Set([...feedersOf(topology, source)].flatMap((one) => loops.get(one) ?? [])),
  )
  const all = new Set(passed.flatMap((ids) => [...ids]))
  const isInLoop = sources.some((source) => loops.has(source))
  return sources.filter(
    (source, i) => passed[i]!.size < all.size || (isInLoop && !loops.has(source)),
  )
}

/** Copies the nodes and stores of a topology, with a repartition topic before each of the sides. */
function withRepartitions(topology: Topology, sides: readonly Side[]): Topology {
  const copy = new Topology()
  const { nodes } = topology.whole()
  for (const [topic, count] of topology.repartitionTopics) copy.repartitionTopics.set(topic, count)
  for (const node of nodes) {
    const parents = topology.parentsOf(node.name)
    const side = sides.find((one) => one.node === node.name)
    if (side === undefined) {
      copy.add(node, parents)
      continue
    }
    const topic = `before ${node.name}`
    const { key, value } = sourcesOf(topology, side)[0]!
    const read = { topics: [topic], key, value, timestamp: null, reset: 'earliest' } as const
    copy.repartitionTopics.set(topic, null)
    copy.add({ kind: 'sink', name: `sink ${topic}`, topic, key, value }, parents)
    copy.add({ kind: 'source', name: `source ${topic}`, ...read })
    copy.add(node, [`source ${topic}`])
  }
  const names = nodes.map(({ name }) => name)
  for (const store of topology.stores())
    copy.addStore(
      store,
      names.filter((name) => topology.mayUse(name, store.name)),
    )
  return copy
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
