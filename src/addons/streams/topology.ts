// The graph of sources, processors, sinks and stores from which tasks are created. It determines
// the sub-topologies and records which topics must be co-partitioned. It does not process records.
import { type DescribedNode, describeParts } from './describe.ts'
import { StreamsError } from './errors.ts'
import type { Meeting } from './meetings.ts'
import type { OperatorSupplier } from './processor.ts'
import type { RecordMetadata, Timestamp } from './record.ts'
import type { Serde } from './serdes.ts'
import { type StoreBuilder, storeKind } from './state/state-store.ts'

/** Returns the event time of a record. With null or undefined, its Kafka timestamp applies. */
export type TimestampExtractor<K, V> = (
  key: K,
  value: V,
  timestamp: number,
) => Timestamp | null | undefined

export interface SourceNode {
  readonly kind: 'source'
  readonly name: string
  readonly topics: readonly string[]
  /** A pattern for additional topics to read. `whole` matches only an entire topic name. */
  readonly pattern?: { readonly written: RegExp; readonly whole: RegExp }
  readonly key: Serde<unknown>
  readonly value: Serde<unknown>
  readonly timestamp: TimestampExtractor<unknown, unknown> | null
  /** Where to start reading if the application has no committed offset. */
  readonly reset: 'earliest' | 'latest'
}

/** What a processor does. Its name does not tell, because users can replace names. */
export type Operator =
  /** A stream operator without state, such as a filter, a map or a merge. */
  | 'stateless'
  /** `process` or `processValues`. */
  | 'custom'
  /** Turns the records of a topic or a stream into the rows of a table. */
  | 'table'
  /** Computes updates from those of other tables: filters, joins, groupings and `suppress`. */
  | 'table-operator'
  /** Aggregates a stream, or one stream of a cogroup. */
  | 'aggregate'
  /** The sides of a stream-stream join. */
  | 'join-left'
  | 'join-right'
  /** Joins a stream with a table, or with a global table. */
  | 'lookup'
  | 'global-lookup'

/** The operators that also write a store which another node has written first. */
const CO_WRITERS: readonly (Operator | undefined)[] = ['custom', 'aggregate', 'join-right']

export interface ProcessorNode {
  readonly kind: 'processor'
  readonly name: string
  readonly operator: Operator
  readonly supplier: OperatorSupplier<unknown, unknown>
  /**
   * True if the processor forwards its result later, when an asynchronous function has finished.
   */
  readonly waits?: boolean
}

/** Returns the name of the topic to write a record to. */
export type TopicNameExtractor<K, V> = (key: K, value: V, from: RecordMetadata | null) => string

export interface SinkNode {
  readonly kind: 'sink'
  readonly name: string
  readonly topic: string | TopicNameExtractor<unknown, unknown>
  readonly key: Serde<unknown>
  readonly value: Serde<unknown>
  /** Chooses the partition from the value. By default, the key determines the partition. */
  readonly partitionOf?: (value: unknown) => number
  /** The number of bytes at the end of a key that do not affect its partition. Default: 0. */
  readonly keySuffixBytes?: number
}

export type TopologyNode = SourceNode | ProcessorNode | SinkNode

export interface GlobalTable {
  readonly source: SourceNode
  readonly store: StoreBuilder
}

export interface SubTopology {
  readonly id: number
  /** The nodes, in the order in which they were added. */
  readonly nodes: readonly TopologyNode[]
  readonly stores: readonly StoreBuilder[]
  /** The input topics. Repartition topics are named without the application ID prefix. */
  readonly topics: readonly string[]
}

/**
 * Source nodes whose topics must have the same number of partitions. `by` describes the operator
 * that requires it.
 */
export interface Copartition {
  readonly by: string
  readonly sources: ReadonlySet<string>
}

/** What deferred-joins.ts needs to know about a join. */
export interface TableJoin {
  /** The nodes that write the stores that the join reads. */
  readonly tables: readonly string[]
  /** The nodes of tables whose updates reach both sides, of this join or of one upstream. */
  readonly sharedTables: readonly string[]
}

/** A built topology, for KafkaStreams or TopologyTestDriver. */
export class Topology {
  readonly #nodes = new Map<string, TopologyNode>()
  readonly #children = new Map<string, string[]>()
  readonly #parents = new Map<string, readonly string[]>()
  readonly #stores = new Map<string, StoreBuilder>()
  /** The names of the nodes that are connected to each store. */
  readonly #nodesByStore = new Map<string, Set<string>>()
  readonly globalTables: GlobalTable[] = []
  readonly copartitions: Copartition[] = []
  readonly meetings: Meeting[] = []
  /** The repartition topics, each with the partition count that the user specified, or null. */
  readonly repartitionTopics = new Map<string, number | null>()
  /** The repartition topics of `KTable.groupBy`, whose records add and subtract rows. */
  readonly tableUpdateTopics = new Set<string>()
  /** For the source of a foreign-key join's responses, the table whose partitions they keep. */
  readonly respondsTo = new Map<string, string>()
  /** The primary-key joins of tables, by the name of the node that merges their sides. */
  readonly tableJoins = new Map<string, TableJoin>()
  /** The numbered names that the builder has generated. */
  readonly generatedNames: string[] = []
  /** Nodes that must not use the record cache. */
  readonly uncached = new Set<string>()

  add(node: TopologyNode, parents: readonly string[] = []): void {
    if (this.#nodes.has(node.name)) {
      throw new StreamsError('INVALID_TOPOLOGY', `there are two processors named ${node.name}`)
    }
    if (node.kind === 'source') this.#checkTopics(node)
    this.#nodes.set(node.name, node)
    this.#children.set(node.name, [])
    this.#parents.set(node.name, parents)
    for (const parent of parents) this.#children.get(parent)!.push(node.name)
    // A commit would have to wait for one call per cached row, which could outlast a rebalance.
    if (node.kind === 'processor' && node.waits === true) {
      for (const name of this.upstreamOf(node.name)) this.uncached.add(name)
    }
  }

  addStore(store: StoreBuilder, users: readonly string[]): void {
    const known = this.#stores.get(store.name)
    if (known !== undefined && known !== store) {
      throw new StreamsError('INVALID_TOPOLOGY', `there are two stores named ${store.name}`)
    }
    this.#stores.set(store.name, store)
    const all = this.#nodesByStore.get(store.name) ?? new Set()
    for (const user of users) all.add(user)
    this.#nodesByStore.set(store.name, all)
  }

  childrenOf(name: string): readonly string[] {
    return this.#children.get(name) ?? []
  }

  parentsOf(name: string): readonly string[] {
    return this.#parents.get(name) ?? []
  }

  /** Returns a node and all nodes whose records reach it without passing through a topic. */
  upstreamOf(name: string): ReadonlySet<string> {
    const reached = new Set([name])
    for (const node of reached) for (const parent of this.#parents.get(node)!) reached.add(parent)
    return reached
  }

  /** Like `upstreamOf`, but continues through repartition topics. */
  ancestorsOf(name: string): ReadonlySet<string> {
    const sinks = [...this.#nodes.values()].filter((node) => node.kind === 'sink')
    const reached = new Set([name])
    for (const nodeName of reached) {
      for (const parent of this.#parents.get(nodeName)!) reached.add(parent)
      const node = this.#nodes.get(nodeName)!
      if (node.kind !== 'source' || !this.repartitionTopics.has(node.topics[0]!)) continue
      for (const sink of sinks) if (sink.topic === node.topics[0]) reached.add(sink.name)
    }
    return reached
  }

  mayUse(node: string, store: string): boolean {
    return this.#nodesByStore.get(store)?.has(node) ?? false
  }

  /** Returns the nodes that change a store, without the joins that only look up its rows. */
  writersOf(store: string): string[] {
    return [...this.#nodesByStore.get(store)!].filter(
      (one, i) => i === 0 || CO_WRITERS.includes(this.operatorOf(one)),
    )
  }

  /** Returns the store in which a processor keeps the rows that it emits, if it has one. */
  rowStoreOf(node: string): string | undefined {
    const isOwn = ({ name, retentionMs }: StoreBuilder) =>
      retentionMs === null && this.writersOf(name)[0] === node
    return this.stores().find((store) => isOwn(store) && storeKind(store) === 'key-value')?.name
  }

  node(name: string): TopologyNode | undefined {
    return this.#nodes.get(name)
  }

  /** Returns undefined for a source or a sink. */
  operatorOf(name: string): Operator | undefined {
    const node = this.#nodes.get(name)
    return node?.kind === 'processor' ? node.operator : undefined
  }

  sources(): SourceNode[] {
    return [...this.#nodes.values()].filter((node) => node.kind === 'source')
  }

  hasPatterns(): boolean {
    return this.sources().some(({ pattern }) => pattern !== undefined)
  }

  /**
   * Returns true if a source node reads the topic. A pattern leaves out the repartition topics, and
   * its `ownOutputsOf`, which could be processed forever.
   */
  reads(source: SourceNode, topic: string, deadLetterTopics: readonly string[] = []): boolean {
    if (source.topics.includes(topic)) return true
    if (!this.#matches(source, topic)) return false
    return !deadLetterTopics.includes(topic) && !this.#outputsOf(source).has(topic)
  }

  /**
   * Returns the topics that a source matches and that its own records can reach. A topic that a
   * function computes is not known in advance, so a pattern reads it like any other.
   */
  ownOutputsOf(source: SourceNode): string[] {
    return [...this.#outputsOf(source)].filter((topic) => this.#matches(source, topic))
  }

  #matches({ topics, pattern }: SourceNode, topic: string): boolean {
    if (topics.includes(topic)) return true
    return pattern?.whole.test(topic) === true && !this.repartitionTopics.has(topic)
  }

  /** Follows the records of a source through all topics that the topology writes and reads. */
  #outputsOf(source: SourceNode): Set<string> {
    const outputs = new Set<string>()
    const reached = new Set([source.name])
    for (const name of reached) {
      for (const child of this.childrenOf(name)) reached.add(child)
      const node = this.#nodes.get(name)
      if (node?.kind !== 'sink' || typeof node.topic !== 'string') continue
      outputs.add(node.topic)
      for (const next of this.sources()) if (this.#matches(next, node.topic)) reached.add(next.name)
    }
    return outputs
  }

  stores(): readonly StoreBuilder[] {
    return [...this.#stores.values()]
  }

  /** Returns the names of a sub-topology's stores, each before the stores upstream of it. */
  storesDownstreamFirst({ nodes, stores }: SubTopology): string[] {
    // Nodes are added after their parents, and the first node that uses a store writes to it.
    const rank = (store: string) => nodes.findIndex(({ name }) => this.mayUse(name, store))
    return stores.map(({ name }) => name).sort((one, other) => rank(other) - rank(one))
  }

  /** Returns the sub-topologies with their nodes, topics and stores as text, in the format of Kafka
   * Streams. Internal topics are named without the application id. */
  describe(): string {
    const parts = this.subTopologies().map(({ nodes }) => ({
      isGlobal: false,
      nodes: nodes.map((node) => this.#describeNode(node)),
    }))
    const globals = this.globalTables.map(({ source, store }) => {
      const name = `${source.name}-update`
      const nodes: DescribedNode[] = [
        { ...this.#describeNode(source), children: [name] },
        { kind: 'Processor', name, detail: `stores: [${store.name}]`, children: [] },
      ]
      return { isGlobal: true, nodes }
    })
    return describeParts([...parts, ...globals])
  }

  #describeNode(node: TopologyNode): DescribedNode {
    const { name } = node
    const children = this.childrenOf(name)
    if (node.kind === 'source') {
      const list = describeInputs(node)
      const topics = node.topics.length === 0 ? list : `[${list}]`
      return { kind: 'Source', name, detail: `topics: ${topics}`, children }
    }
    if (node.kind === 'sink') {
      const { topic } = node
      const detail =
        typeof topic === 'string' ? `topic: ${topic}` : 'extractor class: TopicNameExtractor'
      return { kind: 'Sink', name, detail, children }
    }
    const stores = [...this.#stores.keys()].filter((store) => this.mayUse(name, store))
    return { kind: 'Processor', name, detail: `stores: [${stores.join(', ')}]`, children }
  }

  /** Returns the whole topology as a single sub-topology, as the test driver runs it. */
  whole(): SubTopology {
    return this.#subTopology(0, [...this.#nodes.keys()])
  }

  /**
   * Splits the topology into sub-topologies, which share no nodes, stores or input topics. Each
   * sub-topology has one task per partition.
   */
  subTopologies(): SubTopology[] {
    const root = new Map([...this.#nodes.keys()].map((name) => [name, name]))
    const find = (name: string): string => {
      let at = name
      while (root.get(at) !== at) at = root.get(at)!
      return at
    }
    const join = (names: readonly string[]) => {
      for (const name of names.slice(1)) root.set(find(name), find(names[0]!))
    }
    for (const [name, children] of this.#children) join([name, ...children])
    for (const users of this.#nodesByStore.values()) join([...users])
    // A partition must belong to exactly one task. All pattern sources are grouped together,
    // because any two patterns might match the same topic.
    const sources = this.sources()
    const nameOf = ({ name }: SourceNode) => name
    join(sources.filter(({ pattern }) => pattern !== undefined).map(nameOf))
    for (const topic of sources.flatMap(({ topics }) => topics)) {
      join(sources.filter((source) => this.reads(source, topic)).map(nameOf))
    }
    const byRoot = Map.groupBy(this.#nodes.keys(), (name) => find(name))
    return [...byRoot.values()].map((names, id) => this.#subTopology(id, names))
  }

  #subTopology(id: number, names: readonly string[]): SubTopology {
    const nodes = names.map((name) => this.#nodes.get(name)!)
    const used = this.stores().filter(({ name }) =>
      names.some((node) => this.#nodesByStore.get(name)!.has(node)),
    )
    const topics = nodes.flatMap((node) => (node.kind === 'source' ? node.topics : []))
    return { id, nodes, stores: used, topics: [...new Set(topics)] }
  }

  #checkTopics(node: SourceNode): void {
    if (node.topics.length === 0 && node.pattern === undefined) {
      throw new StreamsError('INVALID_TOPOLOGY', 'a stream requires at least one topic')
    }
    for (const other of this.sources()) {
      const isOfBoth = (topic: string) => this.reads(node, topic) && this.reads(other, topic)
      const shared = [...node.topics, ...other.topics].find(isOfBoth)
      if (shared === undefined || other.reset === node.reset) continue
      const what = `topic ${shared} is read with both reset '${other.reset}' and reset '${node.reset}'`
      throw new StreamsError(
        'INVALID_TOPOLOGY',
        `${what}: use the same value, because an application has only one offset per partition`,
      )
    }
  }
}

/** Lists the pattern and the topics of a source. */
export function describeInputs({ pattern, topics }: SourceNode): string {
  return (pattern ? [pattern.whole.source, ...topics] : topics).join(', ')
}
