// Finds a stream-stream join whose sides cannot be processed in timestamp order. If the join's
// tasks also write the repartition topic of one side, they read a backlog of the other side first,
// and its records leave the join window before their partners return.
import { StreamsError } from '../errors.ts'
import { downstreamOf, readersOf } from '../runtime/dependencies.ts'
import type { Topology } from '../topology.ts'
import { sourcesOf } from './split-keys.ts'

export function joinOrderProblem(topology: Topology): StreamsError | null {
  const parts = topology.subTopologies()
  const readers = readersOf(topology, parts)
  for (const { rule, by, sides } of topology.meetings) {
    if (rule !== 'pair') continue
    const part = parts.find(({ nodes }) => nodes.some(({ name }) => name === sides[0]!.node))!
    const written = [...downstreamOf(part, readers)].flatMap(({ nodes }) =>
      nodes.flatMap((node) => (node.kind === 'sink' ? [node.topic] : [])),
    )
    const sources = sides.flatMap((side) => sourcesOf(topology, side))
    const inputs = new Set(
      sources.flatMap(({ topics, pattern }) => (pattern ? `${pattern}` : topics)),
    )
    const isLoop = (topic: string) =>
      topology.repartitionTopics.has(topic) && written.includes(topic)
    const direct = [...inputs].filter((topic) => !isLoop(topic))
    if (direct.length === 0 || direct.length === inputs.size) continue
    return new StreamsError(
      'INVALID_TOPOLOGY',
      `A backlog would lose results of ${by}, because its tasks read ${direct.join(' and ')} ` +
        'before they have repartitioned the other side. Call repartition() on the side that ' +
        'keeps its key too, as in stream.selectKey(...).join(stream.repartition(), ...). ' +
        'If the join is still rejected, write the other side to a topic with to(), and run the ' +
        'join in a second application',
    )
  }
  return null
}
