// The state that all streams and tables of one StreamsBuilder share: the topology being built and
// the node numbering. The numbering matches Kafka Streams, so that stores and internal topics get
// the same names. Also adds repartition topics.
import { REPARTITION_SUFFIX } from '../../../../protocol/streams-topics.ts'
import { isMissing } from '../callback-results.ts'
import { describeNamed } from '../describe.ts'
import { StreamsError } from '../errors.ts'
import type { OperatorSupplier, ProcessorSupplier } from '../processor.ts'
import type { Serde } from '../serdes.ts'
import type { StoreBuilder } from '../state/state-store.ts'
import { type Operator, Topology } from '../topology.ts'
import type { KStream } from './k-stream.ts'
import type { KTable } from './k-table.ts'
import type { TableView } from './table-view.ts'

/**
 * A topology node that further operators can be attached to, and what is known about its output
 * records.
 */
export interface Stage<K, V> {
  readonly graph: Graph
  /** The node's name. */
  readonly name: string
  /** The key serde. Null if an operator may have changed the type and no new serde was given. */
  readonly key: Serde<K> | null
  readonly value: Serde<V> | null
  /** The names of the source nodes that determine the partitioning of the records. */
  readonly sources: ReadonlySet<string>
  /** True if the key may have changed, so the records are still partitioned by their old key. */
  readonly isMisplaced: boolean
  /** How long after its end a window can still change. Set only after a windowed aggregation. */
  readonly closesAfterMs?: number | undefined
}

export interface Factories {
  stream<K, V>(stage: Stage<K, V>): KStream<K, V>
  table<K, V>(stage: Stage<K, V>, view: TableView<K, V>): KTable<K, V>
}

export interface SerdeOptions<K, V> {
  readonly key?: Serde<K>
  readonly value?: Serde<V>
}

export class Graph {
  readonly topology = new Topology()
  /** Creates streams and tables. This avoids a circular import between their modules. */
  readonly factories: Factories
  /**
   * For each repartition topic, the stage that is written to it and the source node that reads it.
   */
  readonly passages = new Map<string, { from: string; source: string; keepsNullKeys: boolean }>()
  /** For each node with keepNames, the node that had its place before it was added. */
  readonly #replaced = new Map<string, string>()
  #index = 0

  constructor(factories: Factories) {
    this.factories = factories
  }

  newName(prefix: string): string {
    const name = `${prefix}${String(this.#index++).padStart(10, '0')}`
    this.topology.generatedNames.push(name)
    return name
  }

  /** Returns a name for a node that takes none of the generated numbers. */
  unusedName(prefix: string): string {
    let number = 1
    while (this.topology.node(`${prefix}-${number}`) !== undefined) number++
    return `${prefix}-${number}`
  }

  /** Returns the name of the node after which a stage's repartition topic is named. */
  namesakeOf({ name }: { readonly name: string }): string {
    return this.#replaced.get(name) ?? name
  }

  /** Lets the repartition topics after a new node keep the names that they had after `parent`. */
  inheritName(node: string, parent: { readonly name: string }): void {
    this.#replaced.set(node, this.namesakeOf(parent))
  }

  newStoreName(prefix: string): string {
    return this.newName(`${prefix}STATE-STORE-`)
  }

  /**
   * Lets records with a null key pass all repartition topics before a left or outer join. As in
   * Kafka Streams, they are dropped before any other repartition topic.
   */
  keepNullKeysBefore(join: string): void {
    const ancestors = this.topology.ancestorsOf(join)
    for (const passage of this.passages.values()) {
      passage.keepsNullKeys ||= ancestors.has(passage.source)
    }
  }

  process<KIn, VIn, KOut, VOut>(
    { name, operator }: { readonly name: string; readonly operator: Operator },
    supplier: OperatorSupplier<KIn, VIn, KOut, VOut>,
    parents: readonly string[],
    stores: readonly StoreBuilder[] = [],
  ): void {
    const untyped = supplier as OperatorSupplier<unknown, unknown>
    this.topology.add({ kind: 'processor', name, operator, supplier: untyped }, parents)
    for (const store of stores) this.topology.addStore(store, [name])
  }
}

export function keySerde<K>(
  stage: Stage<K, unknown>,
  given: Serde<K> | undefined,
  neededBy: string,
): Serde<K> {
  return serdeOr('key', given ?? stage.key, neededBy)
}

export function valueSerde<V>(
  stage: Stage<unknown, V>,
  given: Serde<V> | undefined,
  neededBy: string,
): Serde<V> {
  return serdeOr('value', given ?? stage.value, neededBy)
}

function serdeOr<T>(what: 'key' | 'value', serde: Serde<T> | null, neededBy: string): Serde<T> {
  if (serde !== null) return serde
  const origin = what === 'key' ? 'selectKey or map' : 'mapValues or a join'
  throw new StreamsError(
    'MISSING_SERDE',
    `no serde is known for the ${what}s that ${neededBy} needs to write. Pass one in the ` +
      `options, for example { ${what}: Serdes.string }, or to the earlier operator that created ` +
      `the ${what}s, such as ${origin}`,
  )
}

export interface RepartitionSpec<K, V> {
  /**
   * The topic is called '<application id>-<name>-repartition'. The suffix is not added if the name
   * already ends with it.
   */
  readonly name: string
  readonly key: Serde<K>
  readonly value: Serde<V>
  readonly partitions?: number | undefined
  /** If true, the nodes take no numbers. */
  readonly keepNames?: boolean | undefined
}

/**
 * Writes the stage to a repartition topic and reads it back. Operators that repartition the same
 * stage under the same name share the topic.
 */
export function addRepartition<K, V>(
  stage: Stage<K, V>,
  passage: RepartitionSpec<K, V>,
): Stage<K, V> {
  const { graph } = stage
  const { key, value } = passage
  const topic = passage.name.endsWith(REPARTITION_SUFFIX)
    ? passage.name
    : passage.name + REPARTITION_SUFFIX
  const prefixes = passage.keepNames ? [] : ['KSTREAM-SINK-', 'KSTREAM-FILTER-', 'KSTREAM-SOURCE-']
  const numbered = prefixes.map((prefix) => graph.newName(prefix))
  const isGenerated = !passage.keepNames && /^KSTREAM.*-\d{10}$/.test(passage.name)
  const sink = isGenerated ? numbered[0]! : `${topic}-sink`
  const source = isGenerated ? numbered[2]! : `${topic}-source`
  const partitions = passage.partitions ?? null
  const known = graph.passages.get(topic)
  if (known === undefined) {
    const created = { from: stage.name, source, keepsNullKeys: false }
    graph.passages.set(topic, created)
    const filter = isGenerated ? numbered[1]! : `${topic}-filter`
    graph.process({ name: filter, operator: 'stateless' }, withKey(created, stage.isMisplaced), [
      stage.name,
    ])
    addRepartitionNodes({ ...stage, name: filter }, { topic, sink, source, key, value, partitions })
  } else if (known.from !== stage.name) throw nameTaken(topic)
  if (passage.keepNames && graph.topology.repartitionTopics.get(topic) !== partitions)
    throw nameTaken(topic)
  const name = known?.source ?? source
  return { ...stage, name, key, value, sources: new Set([name]), isMisplaced: false }
}

function withKey(
  passage: { readonly keepsNullKeys: boolean },
  isRekeyed: boolean,
): OperatorSupplier<unknown, unknown> {
  return (context) => (record) => {
    if (isMissing(record.key) && !passage.keepsNullKeys) {
      const cause = record.value === undefined ? 'undefined-value' : 'callback'
      context.dropIncomplete(null, 'null-key-before-repartition', isRekeyed ? cause : 'input')
    } else context.forward(record)
  }
}

function nameTaken(topic: string): StreamsError {
  return new StreamsError(
    'INVALID_TOPOLOGY',
    `two different streams use the repartition topic ${topic}: give one of them another name`,
  )
}

/** Repartitions the stage if its keys may have changed. Otherwise returns it unchanged. */
export function repartitionIfNeeded<K, V>(stage: Stage<K, V>, name: string): Stage<K, V> {
  if (!stage.isMisplaced) return stage
  const neededBy = describeNamed('the grouping', name)
  const key = keySerde(stage, undefined, neededBy)
  return addRepartition(stage, { name, key, value: valueSerde(stage, undefined, neededBy) })
}

/** A processor that forwards every record unchanged. It merges the outputs of several nodes. */
export const forwardAll: ProcessorSupplier<unknown, unknown> = (context) => (record) =>
  context.forward(record)

/** Adds the sink node and the source node of a repartition topic, with the given names. */
export function addRepartitionNodes(
  stage: Stage<unknown, unknown>,
  nodes: {
    topic: string
    sink: string
    source: string
    key: Serde<unknown>
    value: Serde<unknown>
    partitions: number | null
    /** The sink's key serde, if the keys are written as a different type than they are read. */
    writtenKey?: Serde<unknown>
    partitionOf?: (value: unknown) => number
  },
  parents: readonly string[] = [stage.name],
): void {
  const { topology } = stage.graph
  const { topic, sink, source, key, value, partitions, partitionOf } = nodes
  if (topology.repartitionTopics.has(topic)) throw nameTaken(topic)
  topology.repartitionTopics.set(topic, partitions)
  topology.add(
    {
      kind: 'sink',
      name: sink,
      topic,
      key: nodes.writtenKey ?? key,
      value,
      ...(partitionOf && { partitionOf }),
    },
    parents,
  )
  const topics = [topic]
  const reset = 'earliest'
  topology.add({ kind: 'source', name: source, topics, key, value, timestamp: null, reset })
}

/**
 * Registers the requirement that all sides of a join are co-partitioned, which needs equal
 * partition counts. Returns the source nodes of all sides.
 */
export function copartition(
  by: string,
  ...sides: readonly Stage<unknown, unknown>[]
): ReadonlySet<string> {
  const sources = new Set(sides.flatMap((side) => [...side.sources]))
  sides[0]!.graph.topology.copartitions.push({ by, sources })
  return sources
}
