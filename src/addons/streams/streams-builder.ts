// StreamsBuilder creates streams and tables from topics. `build` returns the topology that their
// operators define.
//
// If a source has a `timestamp` extractor, TypeScript cannot infer the value type from
// `Serdes.json(check)`. Write `Serdes.json<Reading>(check)` instead.
import { invalid, isPattern, requireSerdes, requireSynchronous, topicNames } from './arguments.ts'
import { GlobalKTable, globalSerde } from './dsl/global-k-table.ts'
import { KStream } from './dsl/k-stream.ts'
import { KTable } from './dsl/k-table.ts'
import { Graph, type Stage } from './dsl/stage.ts'
import { TableSource } from './dsl/table-source.ts'
import type { Serde } from './serdes.ts'
import { keyValueStoreBuilder } from './state/key-value-store.ts'
import type { SourceNode, TimestampExtractor, Topology } from './topology.ts'
import { meetInStore } from './dsl/table-meetings.ts'

/** Options for reading a topic. */
export interface Consumed<K, V> {
  readonly key: Serde<K>
  readonly value: Serde<V>
  /**
   * Extracts the event time of a record, in milliseconds since the epoch. Default: the record's
   * Kafka timestamp.
   */
  readonly timestamp?: TimestampExtractor<K, V>
  /** Where to start reading if the application has no committed offset. Default: 'earliest'. */
  readonly reset?: 'earliest' | 'latest'
}

/** Options for reading a topic as a table. */
export interface ConsumedTable<K, V> extends Consumed<K, V> {
  /** Name of the table's store, for `getKeyValueStore`. */
  readonly as?: string
}

/**
 * Builds a topology with the operators of the Kafka Streams DSL.
 *
 * @example
 * ```js
 * // Before you run this topology, create its source topic: samsa topics create logs
 * import { Serdes, StreamsBuilder } from 'samsa/streams'
 *
 * const text = { key: Serdes.string, value: Serdes.string }
 * const builder = new StreamsBuilder()
 * builder.stream('logs', text).filter((key, line) => line.includes('ERROR')).to('errors', text)
 * const topology = builder.build()
 * ```
 */
export class StreamsBuilder {
  readonly #graph = new Graph({
    stream: (stage) => new KStream(stage),
    table: (stage, view) => new KTable(stage, view),
  })

  /**
   * Creates a stream from one or more topics, and from all topics whose entire name matches a
   * pattern. To read a matching topic to which the stream's own records are written, name it too,
   * as in `[/orders-.+/, 'orders-retry']`.
   */
  stream<K, V>(
    topics: string | RegExp | readonly (string | RegExp)[],
    consumed: Consumed<K, V>,
  ): KStream<K, V> {
    const list = [topics].flat()
    topicNames(
      'stream',
      list.filter((one): one is string => !isPattern(one)),
    )
    if (list.filter(isPattern).length > 1)
      throw invalid('stream expects at most one pattern: combine them with |')
    requireSerdes('stream', consumed)
    const name = this.#graph.newName('KSTREAM-SOURCE-')
    return new KStream(this.#source(name, list, consumed))
  }

  /**
   * Creates a table from a topic. Each record replaces the value of its key, and a null value
   * deletes the key.
   */
  table<K, V>(topic: string, consumed: ConsumedTable<K, V>): KTable<K, V> {
    const graph = this.#graph
    requireTopic('table', topic)
    requireSerdes('table', consumed)
    const storeName = consumed.as ?? graph.newStoreName(`${topic}-`)
    const source = this.#source(graph.newName('KSTREAM-SOURCE-'), [topic], consumed)
    const name = graph.newName('KTABLE-SOURCE-')
    const store = keyValueStoreBuilder(storeName, consumed)
    const isNamed = consumed.as !== undefined
    const table = new TableSource(graph.topology, name, () => store, isNamed)
    graph.process(
      { name, operator: 'table' },
      table.supplier,
      [source.name],
      isNamed ? [store] : [],
    )
    const stage = { ...source, name }
    if (isNamed) meetInStore(stage, storeName)
    return new KTable(stage, table)
  }

  /**
   * Creates a global table from a topic. Every application instance reads all of its partitions.
   */
  globalTable<K, V>(topic: string, consumed: ConsumedTable<K, V>): GlobalKTable<K, V> {
    const graph = this.#graph
    requireTopic('globalTable', topic)
    requireSerdes('globalTable', consumed)
    const storeName = consumed.as ?? graph.newStoreName(`${topic}-`)
    const name = graph.newName('KTABLE-SOURCE-')
    const store = keyValueStoreBuilder(storeName, {
      key: globalSerde(topic, consumed.key),
      value: globalSerde(topic, consumed.value),
    })
    graph.topology.globalTables.push({ source: sourceNode(name, [topic], consumed), store })
    return new GlobalKTable(store)
  }

  build(): Topology {
    return this.#graph.topology
  }

  #source<K, V>(
    name: string,
    topics: readonly (string | RegExp)[],
    consumed: Consumed<K, V>,
  ): Stage<K, V> {
    this.#graph.topology.add(sourceNode(name, topics, consumed))
    const { key, value } = consumed
    return { graph: this.#graph, name, key, value, sources: new Set([name]), isMisplaced: false }
  }
}

/** Throws unless the argument is a single topic name, as a table requires. */
function requireTopic(operator: string, topic: string): void {
  if (Array.isArray(topic))
    throw invalid(`${operator} expects a single topic name, but got an array`)
  topicNames(operator, topic)
}

function sourceNode<K, V>(
  name: string,
  topics: readonly (string | RegExp)[],
  { key, value, timestamp, reset = 'earliest' }: Consumed<K, V>,
): SourceNode {
  const checked = timestamp === undefined ? null : requireSynchronous('timestamp', timestamp)
  const extractor = checked as TimestampExtractor<unknown, unknown> | null
  const node = { kind: 'source', name, key, value, timestamp: extractor, reset } as const
  const names = topics.filter((one) => typeof one === 'string')
  const written = topics.find(isPattern)
  if (written === undefined) return { ...node, topics: names }
  // Remove the g and y flags, which would make each match start where the previous one ended.
  const whole = new RegExp(`^(?:${written.source})$`, written.flags.replaceAll(/[gy]/g, ''))
  return { ...node, topics: names, pattern: { written, whole } }
}
