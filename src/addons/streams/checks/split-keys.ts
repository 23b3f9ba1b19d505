// The rule for split keys: an application stops if records that must meet, with the same key and
// window, have reached different tasks.
import { bytesOf } from '../../../../protocol/records/binary.ts'
import { START_AGAIN, StreamsError } from '../errors.ts'
import { describeKey } from '../failure-policy.ts'
import type { Meeting, Side } from '../meetings.ts'
import type { SourceNode, Topology } from '../topology.ts'
import type { Place, Split } from './key-places.ts'

/** What one partition of a table's topic has for a key. */
export interface RowHistory {
  /** The Kafka timestamp of the first record. */
  readonly since: number
  readonly isDeleted: boolean
}

export function sourcesOf(topology: Topology, { node }: Side): SourceNode[] {
  const upstream = topology.upstreamOf(node)
  return topology.sources().filter(({ name }) => upstream.has(name))
}

/** Returns the sources whose partitioners decide in which tasks the keys of a side are. */
export function placingSourcesOf(topology: Topology, side: Side): SourceNode[] {
  return sourcesOf(topology, side).flatMap((source) => {
    const node = topology.respondsTo.get(source.name)
    return node === undefined ? source : placingSourcesOf(topology, { node })
  })
}

/** Returns the meetings that depend on the partitioner of a producer. */
export function meetingsAtRisk(topology: Topology): Meeting[] {
  const lookedUp = topology.meetings.flatMap(({ rule, sides }) =>
    rule === 'lookup' ? [...topology.upstreamOf(sides[1]!.node)] : [],
  )
  const isRepartitioned = ({ topics }: SourceNode) => topology.repartitionTopics.has(topics[0]!)
  return topology.meetings.filter(
    ({ rule, sides }) =>
      !(rule === 'table' && lookedUp.includes(sides[0]!.node)) &&
      !sides.every((side) => placingSourcesOf(topology, side).every(isRepartitioned)),
  )
}

/**
 * Tasks run at different speeds, so a table can look split although its topic is in order. Returns
 * the place that is only out of date, or undefined if the split is proven. `rowIn` looks at the
 * input topics of a side that is a table.
 */
export function outdatedPlace(
  { rule, afterMs }: Meeting,
  { places }: Split,
  rowIn: (side: number, partition: number) => RowHistory | undefined,
): Place | undefined {
  const deleted = places.find(({ side, partition }) => rowIn(side, partition)?.isDeleted)
  if (deleted !== undefined || rule !== 'lookup') return deleted
  const [miss, row] = places
  const hasCopy = rowIn(row.side, miss.partition) !== undefined
  // A stream does not wait for a row, so it would have missed a later one in any partition.
  const isLater = afterMs === 0 && (rowIn(row.side, row.partition)?.since ?? 0) > miss.missedAt
  return hasCopy || isLater ? miss : undefined
}

/** `topicsOf` returns the input topics of a side, which are `given` or repartition topics. */
export function splitKeyError(
  { by, rule, sides }: Meeting,
  { id, places }: Split,
  topicsOf: (side: number) => { readonly all: string[]; readonly given: string[] },
): StreamsError {
  const [one, other] = places.map(({ side, partition }) =>
    topicsOf(side)
      .all.map((topic) => `${topic}-${partition}`)
      .join(' or '),
  )
  const suspects = [...places.filter(({ isStray }) => isStray), ...places]
  const blamed = suspects.map(({ side }) => topicsOf(side).given).find(({ length }) => length > 0)
  const topics = blamed ?? topicsOf(places[0].side).all
  const isOfStreams = rule !== 'lookup' && sides.every(({ rows }) => rows === undefined)
  const filtering = isOfStreams
    ? '. If the key belongs to dummy records, keep the state instead, and drop the key before ' +
      'this operator with filter(predicate, { keepNames: true })'
    : ''
  return new StreamsError(
    'NOT_COPARTITIONED',
    `The results of ${by} would be wrong, because the key ${describeKey(bytesOf(id))} is in ` +
      `${one} and in ${other}. A producer of ${topics.join(' or ')} probably uses another ` +
      'partitioner than murmur2, unless the topic has gained partitions. Read it with ' +
      `stream('${topics[0]}').repartition(), and toTable() for a table. Or recreate it, and ` +
      'produce it with murmur2 (in kcat and other librdkafka clients, set ' +
      `partitioner=murmur2_random). Then, to start again, ${START_AGAIN}${filtering}`,
  )
}
