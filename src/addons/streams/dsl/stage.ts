// What streams and tables of one builder share: the topology that grows, the numbering of its nodes
// (that of Kafka Streams, so that stores and topics get the same names), and how a stream passes
// through a topic of its own to get to the partition of its new keys.
import { StreamsError } from '../errors.ts'
import type { OperatorSupplier, ProcessorSupplier } from '../processor.ts'
import type { Serde } from '../serdes.ts'
import type { StoreBuilder } from '../state/state-store.ts'
import { Topology } from '../topology.ts'
import type { KStream } from './k-stream.ts'
import type { KTable } from './k-table.ts'
import type { TableView } from './table-view.ts'

/** A node that others can follow, and what is known of the records that leave it. */
export interface Stage<K, V> {
  readonly graph: Graph
  /** The node's name. */
  readonly name: string
  /** Null when an operation changed the type and nothing was said. */
  readonly key: Serde<K> | null
  readonly value: Serde<V> | null
  /** The sources that its partitions come from. */
  readonly sources: ReadonlySet<string>
  /** The key was changed: the partition is that of the old one. */
  readonly isMisplaced: boolean
  /** After an aggregation in windows: how long after its end a window can still change. */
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
  /** Makes streams and tables, whose modules need each other. */
  readonly factories: Factories
  /** By topic: the stage that is written to it, and the source that reads it. */
  readonly passages = new Map<string, { from: string; source: string; keepsNullKeys: boolean }>()
  #index = 0

  constructor(factories: Factories) {
    this.factories = factories
  }

  newName(prefix: string): string {
    return `${prefix}${String(this.#index++).padStart(10, '0')}`
  }

  newStoreName(prefix: string): string {
    return this.newName(`${prefix}STATE-STORE-`)
  }

  process<KIn, VIn, KOut, VOut>(
    name: string,
    supplier: OperatorSupplier<KIn, VIn, KOut, VOut>,
    parents: readonly string[],
    stores: readonly StoreBuilder[] = [],
  ): void {
    const untyped = supplier as OperatorSupplier<unknown, unknown>
    this.topology.add({ kind: 'processor', name, supplier: untyped }, parents)
    for (const store of stores) this.topology.addStore(store, [name])
  }
}

export function keySerde<K>(stage: Stage<K, unknown>, given: Serde<K> | undefined): Serde<K> {
  return serdeOr('key', given ?? stage.key, stage.name)
}

export function valueSerde<V>(stage: Stage<unknown, V>, given: Serde<V> | undefined): Serde<V> {
  return serdeOr('value', given ?? stage.value, stage.name)
}

function serdeOr<T>(what: 'key' | 'value', serde: Serde<T> | null, after: string): Serde<T> {
  if (serde !== null) return serde
  const hint = `say it where it is needed, for example { ${what}: Serdes.string }`
  throw new StreamsError(
    'MISSING_SERDE',
    `no serde is known for the ${what}s after ${after}: ${hint}`,
  )
}

export interface Passage<K, V> {
  /** The topic is called '<application id>-<name>-repartition'. */
  readonly name: string
  readonly key: Serde<K>
  readonly value: Serde<V>
  readonly partitions?: number | undefined
  /** Records without a key go to any partition. Otherwise they are left out: nothing behind the
   * topic could use them. */
  readonly keepsNullKeys: boolean
}

const SUFFIX = '-repartition'

/** Writes the stage to a topic of the application and reads it from there. Operators that send
 * one stage through one topic share it. */
export function passThrough<K, V>(stage: Stage<K, V>, passage: Passage<K, V>): Stage<K, V> {
  const { graph } = stage
  const { key, value } = passage
  const topic = passage.name.endsWith(SUFFIX) ? passage.name : passage.name + SUFFIX
  const numbered = ['KSTREAM-SINK-', 'KSTREAM-FILTER-', 'KSTREAM-SOURCE-'].map((prefix) =>
    graph.newName(prefix),
  )
  const isGenerated = /^KSTREAM.*-\d{10}$/.test(passage.name)
  const sink = isGenerated ? numbered[0]! : `${topic}-sink`
  const source = isGenerated ? numbered[2]! : `${topic}-source`
  const known = graph.passages.get(topic)
  if (known === undefined) {
    const made = { from: stage.name, source, keepsNullKeys: passage.keepsNullKeys }
    graph.passages.set(topic, made)
    const filter = isGenerated ? numbered[1]! : `${topic}-filter`
    graph.process(filter, withKey(made), [stage.name])
    const partitions = passage.partitions ?? null
    addPassage({ ...stage, name: filter }, { topic, sink, source, key, value, partitions })
  } else if (known.from === stage.name) known.keepsNullKeys ||= passage.keepsNullKeys
  else throw nameTaken(topic)
  const name = known?.source ?? source
  return { ...stage, name, key, value, sources: new Set([name]), isMisplaced: false }
}

function withKey(passage: {
  readonly keepsNullKeys: boolean
}): ProcessorSupplier<unknown, unknown> {
  return (context) => (record) => {
    if (record.key === null && !passage.keepsNullKeys) context.drop('null-key-before-repartition')
    else context.forward(record)
  }
}

function nameTaken(topic: string): StreamsError {
  return new StreamsError(
    'INVALID_TOPOLOGY',
    `two streams go through ${topic}: give one another name`,
  )
}

/** The stage as it is, or behind a topic if its keys have changed. */
export function placed<K, V>(stage: Stage<K, V>, name: string, keepsNullKeys = false): Stage<K, V> {
  if (!stage.isMisplaced) return stage
  const key = keySerde(stage, undefined)
  return passThrough(stage, { name, key, value: valueSerde(stage, undefined), keepsNullKeys })
}

/** A processor that only brings the records of several others together. */
export const forwardAll: ProcessorSupplier<unknown, unknown> = (context) => (record) =>
  context.forward(record)

/** The nodes of a passage whose names are settled. */
export function addPassage(
  stage: Stage<unknown, unknown>,
  nodes: {
    topic: string
    sink: string
    source: string
    key: Serde<unknown>
    value: Serde<unknown>
    partitions: number | null
    /** Where the keys that are written are of another type than those that are read. */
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

/** Notes that all sides of a join need equally many partitions. */
export function copartition(
  by: string,
  ...sides: readonly Stage<unknown, unknown>[]
): ReadonlySet<string> {
  const sources = new Set(sides.flatMap((side) => [...side.sources]))
  sides[0]!.graph.topology.copartitions.push({ by, sources })
  return sources
}
