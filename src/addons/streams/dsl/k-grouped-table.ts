// KGroupedTable: the rows of a table grouped by another key. When a row changes, its old value is
// subtracted from the old group and its new value added to the new one.
import { REPARTITION_SUFFIX } from '../../../../protocol/streams-topics.ts'
import { requireSynchronous } from '../arguments.ts'
import type { Change } from '../record.ts'
import { type Serde, Serdes } from '../serdes.ts'
import { aggregateTable, type Fold } from './aggregate-processors.ts'
import type { KTable } from './k-table.ts'
import { type Materialized, type MaterializedAnew, tableStore } from './materialized.ts'
import { addRepartitionNodes, keySerde, type Stage, valueSerde } from './stage.ts'
import { StoredView } from './table-view.ts'

/** A grouped table, from KTable.groupBy(). */
export class KGroupedTable<K, V> {
  readonly #stage: Stage<K, Change<V>>
  readonly #value: Serde<V>
  readonly #name: string | null

  /** Internal: use KTable.groupBy(). */
  constructor(stage: Stage<K, Change<V>>, value: Serde<V>, name: string | null) {
    this.#stage = stage
    this.#value = value
    this.#name = name
  }

  /** Counts the rows of each group. */
  count(materialized: Materialized<K, number> = {}): KTable<K, number> {
    const add: Fold<K, V, number> = (_key, _value, count) => (count ?? 0) + 1
    return this.#fold('KTABLE-AGGREGATE-', add, (_key, _value, count) => count - 1, {
      value: Serdes.long,
      ...materialized,
    })
  }

  /**
   * Combines the values of each group. When a row changes, `subtractor` removes its old value and
   * `adder` adds its new value.
   */
  reduce(
    adder: (aggregate: V, value: V) => V,
    subtractor: (aggregate: V, value: V) => V,
    materialized: Materialized<K, V> = {},
  ): KTable<K, V> {
    const plus = requireSynchronous('reduce', adder)
    const minus = requireSynchronous('reduce', subtractor)
    const add: Fold<K, V, V> = (_key, value, sum) => (sum === null ? value : plus(sum, value))
    return this.#fold('KTABLE-REDUCE-', add, (_key, value, sum) => minus(sum, value), {
      value: this.#value,
      ...materialized,
    })
  }

  /**
   * Aggregates the values of each group, starting with `initializer()`. When a row changes,
   * `subtractor` removes its old value and `adder` adds its new value.
   */
  aggregate<VR>(
    initializer: () => VR,
    adder: (key: K, value: V, aggregate: VR) => VR,
    subtractor: (key: K, value: V, aggregate: VR) => VR,
    materialized: MaterializedAnew<K, VR>,
  ): KTable<K, VR> {
    const first = requireSynchronous('aggregate', initializer)
    const plus = requireSynchronous('aggregate', adder)
    const add: Fold<K, V, VR> = (key, value, sum) => plus(key, value, sum ?? first())
    const subtract = requireSynchronous('aggregate', subtractor)
    return this.#fold('KTABLE-AGGREGATE-', add, subtract, materialized)
  }

  #fold<VR>(
    prefix: string,
    add: Fold<K, V, VR>,
    subtract: (key: K, value: V, aggregate: VR) => VR | null,
    materialized: MaterializedAnew<K, VR>,
  ): KTable<K, VR> {
    const { graph } = this.#stage
    const storeName = materialized.as ?? graph.newStoreName('KTABLE-AGGREGATE-')
    const sink = graph.newName('KSTREAM-SINK-')
    const source = graph.newName('KSTREAM-SOURCE-')
    const name = graph.newName(prefix)
    const topic = (this.#name ?? storeName) + REPARTITION_SUFFIX
    const key = keySerde(this.#stage, undefined, 'groupBy')
    const value = valueSerde(this.#stage, undefined, 'groupBy')
    addRepartitionNodes(this.#stage, { topic, sink, source, key, value, partitions: null })
    graph.topology.tableUpdateTopics.add(topic)
    const store = tableStore(storeName, this.#stage, materialized, null)
    const view = new StoredView(store)
    graph.process(
      { name, operator: 'table-operator' },
      aggregateTable(store, add, subtract, view),
      [source],
      [store],
    )
    const sources = new Set([source])
    const stage = { ...this.#stage, name, value: materialized.value, sources, isMisplaced: false }
    return graph.factories.table(stage, view)
  }
}
