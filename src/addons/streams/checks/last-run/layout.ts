// Describes the part of a topology that an input topic feeds. Each commit stores this layout, so
// that the next run can compare it with its own.
import { numberFormatOf } from '../../serdes.ts'
import { storeKind } from '../../state/state-store.ts'
import type { Operator, Topology } from '../../topology.ts'
import {
  checksumOf,
  type Layout,
  type Named,
  type StoreLayout,
} from '../../runtime/commit-metadata.ts'
import type { Names } from '../../runtime/plan.ts'

const JOIN_SIDES = new Map<Operator | undefined, 'left' | 'right'>([
  ['join-left', 'left'],
  ['join-right', 'right'],
])

/** `topic` is a name on the cluster. */
export function layoutOf(
  { topology, names }: { readonly topology: Topology; readonly names: Names },
  topic: string,
): Layout {
  const sources = topology.sources().filter((source) => names.isRead(source, topic))
  const includesSource = (nodes: ReadonlySet<string>) => sources.some(({ name }) => nodes.has(name))
  const isFed = (node: string) => includesSource(topology.ancestorsOf(node))
  const outputsOf = outputChecksums(topology)

  const stores = topology.stores().flatMap((store): StoreLayout[] => {
    const { name, windows } = store
    const writers = topology.writersOf(name)
    const fedWriters = writers.filter(isFed)
    if (fedWriters.length === 0) return []
    const isDirect = writers.some((node) => includesSource(topology.upstreamOf(node)))
    // Of a join's stores, only one has `windows`.
    const side =
      windows && fedWriters.length === 1
        ? JOIN_SIDES.get(topology.operatorOf(fedWriters[0]!))
        : undefined
    const numbers = numberFormatOf(store.valueSerde)
    const outputs = outputsOf(writers[0]!)
    return [{ name, outputs, kind: storeKind(store), windows, numbers, isDirect, side }]
  })
  const repartitions = topology
    .sources()
    .filter((source) => !sources.includes(source) && isFed(source.name))
    .map(({ name, topics }) => ({ name: topics[0]!, outputs: outputsOf(name) }))
  return { stores, repartitions }
}

/** Returns a function that gives the checksum of the output topics that a node feeds. */
function outputChecksums(topology: Topology): (node: string) => number {
  const sinks = topology.whole().nodes.flatMap((node) => {
    if (node.kind !== 'sink' || typeof node.topic !== 'string') return []
    if (topology.repartitionTopics.has(node.topic)) return []
    return { topic: node.topic, ancestors: topology.ancestorsOf(node.name) }
  })
  return (node) => {
    const topics = sinks.filter(({ ancestors }) => ancestors.has(node)).map(({ topic }) => topic)
    return checksumOf(topics.sort().join())
  }
}

/**
 * Returns the previous name of an operator that now has the generated name of another one.
 * Generated names are numbered, so an operator is recognized by the output topics that it feeds.
 * Operators with the same output topics can therefore swap their names undetected.
 */
export function previousName(
  topology: Topology,
  name: string,
  before: readonly Named[],
  now: readonly Named[],
): string | undefined {
  // A name that only looks generated was passed on purpose, to keep the old state.
  if (!topology.generatedNames.some((generated) => name.includes(generated))) return undefined

  const outputsNow = (wanted: string) => now.find((one) => one.name === wanted)?.outputs
  const withSameOutputs = before.filter(({ outputs }) => outputs === outputsNow(name))
  const hasKeptName = withSameOutputs.some((old) => old.name === name)
  if (hasKeptName) return undefined

  const previous = withSameOutputs.find((old) => outputsNow(old.name) !== old.outputs)
  if (previous === undefined) return undefined

  // If both names remain and no operator has this one's old outputs, only the outputs were edited.
  const bothNamesRemain = outputsNow(previous.name) !== undefined
  const currentOutputs = new Set(now.map(({ outputs }) => outputs))
  const hasMoved = before.some((old) => old.name === name && currentOutputs.has(old.outputs))
  return bothNamesRemain && !hasMoved ? undefined : previous.name
}
