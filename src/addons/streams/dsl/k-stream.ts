// KStream: a stream of records and its operators. An operator that can change keys marks the
// stream; the next aggregation or join then sends the records through a repartition topic first.
import { requireFunction, invalid, kindOf, requireSynchronous } from '../arguments.ts'
import { pairOf, requireIterable } from '../callback-results.ts'
import type { OperatorContext, OperatorSupplier, ProcessorSupplier } from '../processor.ts'
import { type StreamRecord, withKeyValue, withValue } from '../record.ts'
import { type Serde, windowBytesOf } from '../serdes.ts'
import type { StoreBuilder } from '../state/state-store.ts'
import type { TopicNameExtractor } from '../topology.ts'
import type { JoinWindows } from '../windows.ts'
import { type AsyncCall, asyncCalls, type AsyncOptions } from './async-calls.ts'
import { Branches } from './branches.ts'
import { customProcessor, withFixedKeys } from './custom-processor.ts'
import type { GlobalKTable } from './global-k-table.ts'
import { KGroupedStream } from './k-grouped-stream.ts'
import type { KTable } from './k-table.ts'
import { type Materialized, tableStore } from './materialized.ts'
import {
  copartition,
  forwardAll,
  keySerde,
  addRepartition,
  type SerdeOptions,
  type Stage,
  valueSerde,
} from './stage.ts'
import { joinStreams, type StreamJoined } from './stream-join.ts'
import { joinRecords, missReporter } from './stream-table-join.ts'
import type { JoinKind } from './table-join.ts'
import { TableSource } from './table-source.ts'
import type { ValueGetter } from './table-view.ts'
import { meetInStore, meetLookups } from './table-meetings.ts'

/** The function with which an operator processes one record. */
type Handle<K, V, KR, VR> = (record: StreamRecord<K, V>, context: OperatorContext<KR, VR>) => void

/** Options of KStream.repartition. */
export interface Repartitioned<K, V> extends SerdeOptions<K, V> {
  /**
   * The name to use in the repartition topic '<application id>-<name>-repartition'. Default: a
   * generated name.
   */
  readonly name?: string
  /**
   * The number of partitions of the repartition topic. Default: the partition count of the topics
   * that it is joined with, or else that of the largest input topic.
   */
  readonly partitions?: number
  /**
   * Take none of the numbers in generated names, so that adding this repartition to an existing
   * application renames none of its stores and topics. After a new key, it therefore does not
   * replace the automatic repartition of a later join or grouping. Default: false.
   */
  readonly keepNames?: boolean
}

/** Options of KStream.filter. */
export interface Filtered {
  /**
   * Take none of the numbers in generated names, so that adding this filter to an existing
   * application renames none of its stores and topics. Default: false.
   */
  readonly keepNames?: boolean
}

/** Options of KStream.process. */
export interface Processed<K, V> extends SerdeOptions<K, V> {
  readonly stores?: readonly StoreBuilder[]
}

/** A stream of records. Operators do not modify the stream that they are called on. */
export class KStream<K, V> {
  readonly #stage: Stage<K, V>

  /** Internal: use StreamsBuilder.stream(). */
  constructor(stage: Stage<K, V>) {
    this.#stage = stage
  }

  get stage(): Stage<K, V> {
    return this.#stage
  }

  /** Keeps the records for which `predicate` returns true. */
  filter<VR extends V>(
    predicate: (key: K, value: V) => value is VR,
    options?: Filtered,
  ): KStream<K, VR>
  filter(predicate: (key: K, value: V) => boolean, options?: Filtered): KStream<K, V>
  filter(predicate: (key: K, value: V) => boolean, options: Filtered = {}): KStream<K, V> {
    const isKept = requireSynchronous('filter', predicate)
    const handle: Handle<K, V, K, V> = (record, context) => {
      if (isKept(record.key, record.value)) context.forward(record)
    }
    return this.#addOperator('KSTREAM-FILTER-', this.#stage, handle, options)
  }

  /** Drops the records for which `predicate` returns true. */
  filterNot(predicate: (key: K, value: V) => boolean): KStream<K, V> {
    const isDropped = requireSynchronous('filterNot', predicate)
    return this.filter((key, value) => !isDropped(key, value))
  }

  /**
   * Replaces the key and value of each record. A later aggregation or join repartitions the stream.
   */
  map<KR, VR>(
    mapper: (key: K, value: V) => readonly [KR, VR],
    serdes: SerdeOptions<KR, VR> = {},
  ): KStream<KR, VR> {
    const map = requireSynchronous('map', mapper)
    return this.#addOperator(
      'KSTREAM-MAP-',
      withNewKeysAndValues(this.#stage, serdes),
      (record, context) => {
        const [key, value] = pairOf('map', map(record.key, record.value))
        context.forward(withKeyValue(record, key, value))
      },
    )
  }

  /** Replaces the value of each record. The keys stay, so no repartition topic is needed. */
  mapValues<VR>(mapper: (value: V, key: K) => VR, value?: Serde<VR>): KStream<K, VR> {
    const map = requireSynchronous('mapValues', mapper)
    const to = { ...this.#stage, value: value ?? null }
    return this.#addOperator<K, VR>('KSTREAM-MAPVALUES-', to, (record, context) =>
      context.forward(withValue(record, map(record.value, record.key))),
    )
  }

  /**
   * Like `mapValues`, but with an asynchronous function, such as a database lookup. Records keep
   * their order. After a crash, the function may be called again for the same record.
   */
  mapValuesAsync<VR>(
    mapper: (value: V, key: K, call: AsyncCall) => VR | PromiseLike<VR>,
    options: AsyncOptions & { readonly value?: Serde<VR> } = {},
  ): KStream<K, VR> {
    if ('serialize' in options)
      throw invalid('mapValuesAsync expects its serde in an options object: { value: serde }')
    const calls = asyncCalls('mapValuesAsync', mapper, this.#stage.key, options)
    const name = this.#addAsyncProcessor('KSTREAM-MAPVALUES-', calls)
    return new KStream({ ...this.#stage, name, value: options.value ?? null })
  }

  /**
   * Replaces each record with zero or more records. `mapper` returns an iterable of [key, value]
   * pairs.
   */
  flatMap<KR, VR>(
    mapper: (key: K, value: V) => Iterable<readonly [KR, VR]>,
    serdes: SerdeOptions<KR, VR> = {},
  ): KStream<KR, VR> {
    const map = requireSynchronous('flatMap', mapper)
    return this.#addOperator(
      'KSTREAM-FLATMAP-',
      withNewKeysAndValues(this.#stage, serdes),
      (record, context) => {
        const pairs = map(record.key, record.value)
        for (const pair of requireIterable(
          pairs,
          'flatMap expects its mapper to return an array',
        )) {
          const [key, value] = pairOf('flatMap', pair)
          context.forward(withKeyValue(record, key, value))
        }
      },
    )
  }

  /**
   * Replaces each record with one record for each value that `mapper` returns. The key stays the
   * same.
   */
  flatMapValues<VR>(mapper: (value: V, key: K) => Iterable<VR>, value?: Serde<VR>): KStream<K, VR> {
    const map = requireSynchronous('flatMapValues', mapper)
    const to = { ...this.#stage, value: value ?? null }
    return this.#addOperator<K, VR>('KSTREAM-FLATMAPVALUES-', to, (record, context) => {
      const result = map(record.value, record.key)
      const values = requireIterable(result, 'flatMapValues expects its mapper to return an array')
      for (const each of values) context.forward(withValue(record, each))
    })
  }

  /** Replaces the key of each record. */
  selectKey<KR>(mapper: (key: K, value: V) => KR, key?: Serde<KR>): KStream<KR, V> {
    const select = requireSynchronous('selectKey', mapper)
    const to = { ...this.#stage, key: key ?? null, isMisplaced: true }
    return this.#addOperator<KR, V>('KSTREAM-KEY-SELECT-', to, (record, context) =>
      context.forward(withKeyValue(record, select(record.key, record.value), record.value)),
    )
  }

  /** Calls `action` for each record and passes the record on. */
  peek(action: (key: K, value: V) => void): KStream<K, V> {
    const act = requireSynchronous('peek', action)
    return this.#addOperator('KSTREAM-PEEK-', this.#stage, (record, context) => {
      act(record.key, record.value)
      context.forward(record)
    })
  }

  /** Calls `action` for each record. Ends the stream. */
  foreach(action: (key: K, value: V) => void): void {
    const act = requireSynchronous('foreach', action)
    this.#addOperator('KSTREAM-FOREACH-', this.#stage, (record) => act(record.key, record.value))
  }

  /**
   * Like `foreach`, but with an asynchronous action. A record's offset is committed only after its
   * action has finished.
   */
  foreachAsync(
    action: (key: K, value: V, call: AsyncCall) => unknown,
    options: AsyncOptions = {},
  ): void {
    requireFunction('foreachAsync', action)
    const act = (value: V, key: K, call: AsyncCall) => action(key, value, call)
    this.#addAsyncProcessor(
      'KSTREAM-FOREACH-',
      asyncCalls('foreachAsync', act, this.#stage.key, options),
    )
  }

  /** Splits the stream into named branches. */
  split(): Branches<K, V> {
    return new Branches(this.#stage)
  }

  /**
   * Merges two streams into one. There is no ordering guarantee between records from different
   * streams.
   */
  merge(other: KStream<K, V>): KStream<K, V> {
    if (!(other instanceof KStream))
      throw invalid(`merge expects a KStream, but got ${kindOf(other)}`)
    const left = this.#stage
    const right = other.stage
    const name = left.graph.newName('KSTREAM-MERGE-')
    left.graph.process({ name, operator: 'stateless' }, forwardAll, [left.name, right.name])
    return new KStream({
      ...left,
      name,
      key: left.key === right.key ? left.key : null,
      value: left.value === right.value ? left.value : null,
      sources: new Set([...left.sources, ...right.sources]),
      isMisplaced: left.isMisplaced || right.isMisplaced,
    })
  }

  /** Repartitions the records by key, through an internal repartition topic. */
  repartition(options: Repartitioned<K, V> = {}): KStream<K, V> {
    const { graph, isMisplaced } = this.#stage
    if (!options.keepNames) {
      const name = options.name ?? graph.newName('KSTREAM-REPARTITION-')
      return new KStream(this.#addRepartition('repartition', name, options))
    }
    const name = options.name ?? `${graph.namesakeOf(this.#stage)}-kept`
    const stage = this.#addRepartition('repartition', name, options)
    graph.inheritName(stage.name, this.#stage)
    // The automatic repartition after a new key stays, because it has numbers and a topic.
    return new KStream({ ...stage, isMisplaced })
  }

  /**
   * Writes the records to a topic. A function can choose the topic of each record. All windows
   * of a key go to the same partition.
   */
  to(topic: string | TopicNameExtractor<K, V>, serdes: SerdeOptions<K, V> = {}): void {
    const { graph } = this.#stage
    const operator = typeof topic === 'string' ? `to('${topic}')` : 'to()'
    const key = keySerde(this.#stage, serdes.key, operator)
    const value = valueSerde(this.#stage, serdes.value, operator)
    const target = (typeof topic === 'string' ? topic : requireSynchronous('to', topic)) as
      | string
      | TopicNameExtractor<unknown, unknown>
    const name = graph.newName('KSTREAM-SINK-')
    const sink = { name, topic: target, key, value, keySuffixBytes: windowBytesOf(key) }
    graph.topology.add({ kind: 'sink', ...sink }, [this.#stage.name])
  }

  /** Converts the stream to a table that holds the latest value of each key. */
  toTable(materialized: Materialized<K, V> = {}): KTable<K, V> {
    const { graph } = this.#stage
    const name = graph.newName('KSTREAM-TOTABLE-')
    const storeName = materialized.as ?? graph.newStoreName('KSTREAM-TOTABLE-')
    const from = this.#stage.isMisplaced
      ? this.#addRepartition('toTable', name, materialized)
      : this.#stage
    const store = tableStore(storeName, from, materialized, from.value)
    const isNamed = materialized.as !== undefined
    const table = new TableSource(graph.topology, name, () => store, isNamed)
    graph.process({ name, operator: 'table' }, table.supplier, [from.name], isNamed ? [store] : [])
    const key = from.key ?? keySerde(from, materialized.key, 'toTable')
    const stage = { ...from, name, key }
    if (isNamed) meetInStore(stage, storeName)
    return graph.factories.table(stage, table)
  }

  /** Groups the records by their key, for an aggregation. */
  groupByKey(grouped: SerdeOptions<K, V> & { readonly name?: string } = {}): KGroupedStream<K, V> {
    const key = grouped.key ?? this.#stage.key
    const value = grouped.value ?? this.#stage.value
    return new KGroupedStream({
      stage: { ...this.#stage, key, value },
      topic: grouped.name ?? null,
    })
  }

  /** Groups the records by a new key, for an aggregation. */
  groupBy<KR>(
    selector: (key: K, value: V) => KR,
    grouped: SerdeOptions<KR, V> & { readonly name?: string } = {},
  ): KGroupedStream<KR, V> {
    return this.selectKey(requireSynchronous('groupBy', selector), grouped.key).groupByKey(grouped)
  }

  /**
   * Joins each record with the table's value for the same key. Records without a match are dropped.
   */
  join<VO, VR>(table: KTable<K, VO>, joiner: (value: V, other: VO, key: K) => VR): KStream<K, VR>
  /**
   * Joins each record with a row of a global table. `select` returns the key to look up in that
   * table.
   */
  join<KO, VO, VR>(
    table: GlobalKTable<KO, VO>,
    select: (key: K, value: V) => KO | null | undefined,
    joiner: (value: V, other: VO, key: K) => VR,
  ): KStream<K, VR>
  /**
   * Joins each record with every record of the other stream that has the same key and falls within
   * the join window.
   */
  join<VO, VR>(
    other: KStream<K, VO>,
    joiner: (value: V, other: VO, key: K) => VR,
    windows: JoinWindows,
    joined?: StreamJoined<K, V, VO>,
  ): KStream<K, VR>
  join(...how: readonly unknown[]): KStream<K, unknown> {
    if (how[0] instanceof KStream) return this.#joinStream(how, 'inner')
    return this.#joinTable(how, false)
  }

  /** Like `join`, but keeps records that have no match in the table. For those, `other` is null. */
  leftJoin<VO, VR>(
    table: KTable<K, VO>,
    joiner: (value: V, other: VO | null, key: K) => VR,
  ): KStream<K, VR>
  leftJoin<KO, VO, VR>(
    table: GlobalKTable<KO, VO>,
    select: (key: K, value: V) => KO | null | undefined,
    joiner: (value: V, other: VO | null, key: K) => VR,
  ): KStream<K, VR>
  /**
   * Like `join` with a stream. A record that has no match when its window closes is joined with
   * null.
   */
  leftJoin<VO, VR>(
    other: KStream<K, VO>,
    joiner: (value: V, other: VO | null, key: K) => VR,
    windows: JoinWindows,
    joined?: StreamJoined<K, V, VO>,
  ): KStream<K, VR>
  leftJoin(...how: readonly unknown[]): KStream<K, unknown> {
    if (how[0] instanceof KStream) return this.#joinStream(how, 'left')
    return this.#joinTable(how, true)
  }

  /** Like `leftJoin` with a stream, but unmatched records of both streams are joined with null. */
  outerJoin<VO, VR>(
    other: KStream<K, VO>,
    joiner: (value: V | null, other: VO | null, key: K) => VR,
    windows: JoinWindows,
    joined?: StreamJoined<K, V, VO>,
  ): KStream<K, VR>
  outerJoin(...how: readonly unknown[]): KStream<K, unknown> {
    if (how[0] instanceof KStream) return this.#joinStream(how, 'outer')
    throw invalid(`outerJoin on a stream expects another KStream, but got ${kindOf(how[0])}`)
  }

  /** Runs a custom processor, which can use state stores and punctuators. See ProcessorContext. */
  process<KR, VR>(
    supplier: ProcessorSupplier<K, V, KR, VR>,
    options: Processed<KR, VR> = {},
  ): KStream<KR, VR> {
    const { graph } = this.#stage
    const name = graph.newName('KSTREAM-PROCESSOR-')
    const checked = customProcessor(requireSynchronous('process', supplier))
    graph.process({ name, operator: 'custom' }, checked, [this.#stage.name], options.stores)
    return new KStream({ ...withNewKeysAndValues(this.#stage, options), name })
  }

  /**
   * Like `process`, for a processor that keeps the keys, so that a later aggregation or join needs
   * no repartition topic. Forwarding another key than that of the current record fails the record.
   */
  processValues<VR>(
    supplier: ProcessorSupplier<K, V, K, VR>,
    options: Omit<Processed<K, VR>, 'key'> = {},
  ): KStream<K, VR> {
    const { graph, key } = this.#stage
    const name = graph.newName('KSTREAM-PROCESSVALUES-')
    const checked = withFixedKeys(
      customProcessor(requireSynchronous('processValues', supplier)),
      key,
    )
    graph.process({ name, operator: 'custom' }, checked, [this.#stage.name], options.stores)
    return new KStream({ ...this.#stage, name, value: options.value ?? null })
  }

  #joinStream(how: readonly unknown[], kind: JoinKind): KStream<K, unknown> {
    const [other, joiner, windows, joined = {}] = how as [
      KStream<K, unknown>,
      (value: V | null, other: unknown, key: K) => unknown,
      JoinWindows,
      StreamJoined<K, V, unknown>?,
    ]
    return new KStream(joinStreams(this.#stage, other.stage, { kind, joiner, windows, joined }))
  }

  #joinTable(how: readonly unknown[], isLeft: boolean): KStream<K, unknown> {
    type Joiner = (value: V, other: unknown, key: K) => unknown
    const { graph } = this.#stage
    const operator = isLeft ? 'leftJoin' : 'join'
    const table = tableOf(operator, how) as KTable<K, unknown> | GlobalKTable<unknown, unknown>
    const isGlobal = !('source' in table)
    const select = isGlobal
      ? requireSynchronous(operator, how[1] as (key: K, value: V) => unknown)
      : (key: K) => key
    const joiner = requireSynchronous(operator, how.at(-1) as Joiner)
    const from =
      this.#stage.isMisplaced && !isGlobal
        ? this.#addRepartition('a join with a table', graph.namesakeOf(this.#stage), {})
        : this.#stage
    const name = graph.newName(isLeft || isGlobal ? 'KSTREAM-LEFTJOIN-' : 'KSTREAM-JOIN-')
    let { sources } = from
    let stores: readonly StoreBuilder[] = []
    if ('source' in table) {
      sources = copartition(`the join ${name}`, from, table.source.stage)
      stores = table.source.view.stores()
      meetLookups(`the join ${name}`, name, table.source.stage, 0)
    }
    const supplier: OperatorSupplier<K, V, K> = (context) => {
      const get =
        'source' in table ? table.source.view.getter(context, 'latest') : table.getter(context)
      const missed = 'source' in table ? missReporter(context, table.source.stage, stores) : null
      const count = context.watchJoin(how, 'source' in table ? stores[0]! : table.store)
      const join = { select, joiner, isLeft, missed, count }
      return joinRecords(context, get as ValueGetter<unknown, unknown>, join)
    }
    graph.process(
      { name, operator: isGlobal ? 'global-lookup' : 'lookup' },
      supplier,
      [from.name],
      stores,
    )
    if (isLeft) graph.keepNullKeysBefore(name)
    return new KStream({ ...from, name, value: null, sources })
  }

  #addRepartition(operator: string, name: string, options: Repartitioned<K, V>): Stage<K, V> {
    const { partitions, keepNames } = options
    const key = keySerde(this.#stage, options.key, operator)
    const value = valueSerde(this.#stage, options.value, operator)
    return addRepartition(this.#stage, { name, key, value, partitions, keepNames })
  }

  /** Adds an asynchronous processor and returns the name of its node. */
  #addAsyncProcessor<VR>(prefix: string, calls: OperatorSupplier<K, V, K, VR>): string {
    const { graph } = this.#stage
    const name = graph.newName(prefix)
    const supplier = calls as OperatorSupplier<unknown, unknown>
    graph.topology.add({ kind: 'processor', name, operator: 'stateless', supplier, waits: true }, [
      this.#stage.name,
    ])
    return name
  }

  #addOperator<KR, VR>(
    prefix: string,
    to: Stage<KR, VR>,
    handle: Handle<K, V, KR, VR>,
    { keepNames }: Filtered = {},
  ): KStream<KR, VR> {
    const { graph } = this.#stage
    const name = keepNames ? graph.unusedName(`${this.#stage.name}-filter`) : graph.newName(prefix)
    graph.process<K, V, KR, VR>(
      { name, operator: 'stateless' },
      (context) => (record) => handle(record, context),
      [this.#stage.name],
    )
    if (keepNames) graph.inheritName(name, this.#stage)
    return new KStream({ ...to, name })
  }
}

/** Validates the arguments of a stream-table join and returns the table. */
function tableOf(operator: string, how: readonly unknown[]): object {
  const [table] = how
  const isObject = typeof table === 'object' && table !== null
  if (!isObject || !('source' in table || 'getter' in table)) {
    throw invalid(`${operator} expects a table or a stream, but got ${kindOf(table)}`)
  }
  const [count, kind, form] =
    'source' in table ? [2, 'KTable', 'joiner'] : [3, 'GlobalKTable', 'select, joiner']
  if (how.length === count) return table
  throw invalid(`${operator} with a ${kind} expects the arguments (table, ${form})`)
}

/** Returns the stage after an operator that may have changed both keys and values. */
function withNewKeysAndValues<KR, VR>(
  from: Stage<unknown, unknown>,
  serdes: SerdeOptions<KR, VR>,
): Stage<KR, VR> {
  return { ...from, key: serdes.key ?? null, value: serdes.value ?? null, isMisplaced: true }
}
