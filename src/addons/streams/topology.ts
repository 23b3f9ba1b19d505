// The graph of sources, processors, sinks and stores, which tasks are made from. It knows which
// parts hang together (sub-topologies) and which topics need equally many partitions; it runs
// nothing.
import { type DescribedNode, describeParts } from './describe.ts'
import { StreamsError } from './errors.ts'
import type { OperatorSupplier } from './processor.ts'
import type { RecordMetadata } from './record.ts'
import type { Serde } from './serdes.ts'
import type { StoreBuilder } from './state/state-store.ts'

export type TimestampExtractor<K, V> = (key: K, value: V, timestamp: number) => number

export interface SourceNode {
  readonly kind: 'source'
  readonly name: string
  readonly topics: readonly string[]
  /** Matches whole names, of topics that it reads besides. */
  readonly pattern?: RegExp
  readonly key: Serde<unknown>
  readonly value: Serde<unknown>
  readonly timestamp: TimestampExtractor<unknown, unknown> | null
  /** Where a new application begins. */
  readonly reset: 'earliest' | 'latest'
}

export interface ProcessorNode {
  readonly kind: 'processor'
  readonly name: string
  readonly supplier: OperatorSupplier<unknown, unknown>
  /** It forwards later, when an asynchronous function has answered. */
  readonly waits?: boolean
}

/** Names the topic of a record. */
export type TopicNameExtractor<K, V> = (key: K, value: V, from: RecordMetadata | null) => string

export interface SinkNode {
  readonly kind: 'sink'
  readonly name: string
  readonly topic: string | TopicNameExtractor<unknown, unknown>
  readonly key: Serde<unknown>
  readonly value: Serde<unknown>
  /** Chooses the partition by the value. Default: by the key. */
  readonly partitionOf?: (value: unknown) => number
}

export type TopologyNode = SourceNode | ProcessorNode | SinkNode

export interface GlobalTable {
  readonly source: SourceNode
  readonly store: StoreBuilder
}

export interface SubTopology {
  readonly id: number
  /** In the order in which they were added. */
  readonly nodes: readonly TopologyNode[]
  readonly stores: readonly StoreBuilder[]
  /** Topics it reads, with the names that have no application id yet. */
  readonly topics: readonly string[]
}

/** Which sources have to have equally many partitions, and for what. */
export interface Copartition {
  readonly by: string
  readonly sources: ReadonlySet<string>
}

/** A built topology, for KafkaStreams or TopologyTestDriver. */
export class Topology {
  readonly #nodes = new Map<string, TopologyNode>()
  readonly #children = new Map<string, string[]>()
  readonly #stores = new Map<string, StoreBuilder>()
  /** Node names by store. */
  readonly #users = new Map<string, Set<string>>()
  readonly globalTables: GlobalTable[] = []
  readonly copartitions: Copartition[] = []
  /** Topics that the application makes for itself, with their partitions where the user said so. */
  readonly repartitionTopics = new Map<string, number | null>()

  add(node: TopologyNode, parents: readonly string[] = []): void {
    if (this.#nodes.has(node.name)) {
      throw new StreamsError('INVALID_TOPOLOGY', `there are two processors named ${node.name}`)
    }
    if (node.kind === 'source') this.#checkTopics(node)
    this.#nodes.set(node.name, node)
    this.#children.set(node.name, [])
    for (const parent of parents) this.#children.get(parent)!.push(node.name)
  }

  addStore(store: StoreBuilder, users: readonly string[]): void {
    const known = this.#stores.get(store.name)
    if (known !== undefined && known !== store) {
      throw new StreamsError('INVALID_TOPOLOGY', `there are two stores named ${store.name}`)
    }
    this.#stores.set(store.name, store)
    const all = this.#users.get(store.name) ?? new Set()
    for (const user of users) all.add(user)
    this.#users.set(store.name, all)
  }

  childrenOf(name: string): readonly string[] {
    return this.#children.get(name) ?? []
  }

  mayUse(node: string, store: string): boolean {
    return this.#users.get(store)?.has(node) ?? false
  }

  node(name: string): TopologyNode | undefined {
    return this.#nodes.get(name)
  }

  sources(): SourceNode[] {
    return [...this.#nodes.values()].filter((node) => node.kind === 'source')
  }

  hasPatterns(): boolean {
    return this.sources().some(({ pattern }) => pattern !== undefined)
  }

  /** Patterns leave out the topics that the application makes for itself. */
  reads({ topics, pattern }: SourceNode, topic: string): boolean {
    if (topics.includes(topic)) return true
    return pattern?.test(topic) === true && !this.repartitionTopics.has(topic)
  }

  stores(): readonly StoreBuilder[] {
    return [...this.#stores.values()]
  }

  /** Returns the sub-topologies with their nodes, topics and stores as text, in the format of Kafka
   * Streams. Internal topics are named without the application id. */
  describe(): string {
    const parts = this.subTopologies().map(({ nodes }) => ({
      isGlobal: false,
      nodes: nodes.map((node) => this.#described(node)),
    }))
    const globals = this.globalTables.map(({ source, store }) => {
      const name = `${source.name}-update`
      const nodes: DescribedNode[] = [
        { ...this.#described(source), children: [name] },
        { kind: 'Processor', name, detail: `stores: [${store.name}]`, children: [] },
      ]
      return { isGlobal: true, nodes }
    })
    return describeParts([...parts, ...globals])
  }

  #described(node: TopologyNode): DescribedNode {
    const { name } = node
    const children = this.childrenOf(name)
    if (node.kind === 'source') {
      const topics = node.pattern?.source ?? `[${node.topics.join(', ')}]`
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

  /** Everything as one part, for a test driver. */
  whole(): SubTopology {
    return this.#part(0, [...this.#nodes.keys()])
  }

  /** Parts that share neither records nor stores: each is a task for every partition. */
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
    for (const users of this.#users.values()) join([...users])
    // A partition has one task. Which topics two patterns will have in common is not known.
    const sources = this.sources()
    const nameOf = ({ name }: SourceNode) => name
    join(sources.filter(({ pattern }) => pattern !== undefined).map(nameOf))
    for (const topic of sources.flatMap(({ topics }) => topics)) {
      join(sources.filter((source) => this.reads(source, topic)).map(nameOf))
    }
    const byRoot = new Map<string, string[]>()
    for (const name of this.#nodes.keys()) {
      const group = byRoot.get(find(name))
      if (group === undefined) byRoot.set(find(name), [name])
      else group.push(name)
    }
    return [...byRoot.values()].map((names, id) => this.#part(id, names))
  }

  #part(id: number, names: readonly string[]): SubTopology {
    const nodes = names.map((name) => this.#nodes.get(name)!)
    const used = this.stores().filter(({ name }) =>
      names.some((node) => this.#users.get(name)!.has(node)),
    )
    const topics = nodes.flatMap((node) => (node.kind === 'source' ? node.topics : []))
    return { id, nodes, stores: used, topics: [...new Set(topics)] }
  }

  #checkTopics(node: SourceNode): void {
    if (node.topics.length === 0 && node.pattern === undefined) {
      throw new StreamsError('INVALID_TOPOLOGY', 'a stream needs a topic')
    }
    for (const other of this.sources()) {
      const isOfBoth = (topic: string) => this.reads(node, topic) && this.reads(other, topic)
      const shared = [...node.topics, ...other.topics].find(isOfBoth)
      if (shared === undefined || other.reset === node.reset) continue
      const what = `topic ${shared} is read with reset '${other.reset}' and '${node.reset}'`
      throw new StreamsError('INVALID_TOPOLOGY', `${what}: an application has one place in it`)
    }
  }
}
