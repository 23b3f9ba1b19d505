// The first processor of a table. It converts the records of a topic or stream into table updates.
// The table is materialized only if its store is named or a downstream operator needs lookups or
// old values.
import type { ProcessorContext, ProcessorSupplier } from '../processor.ts'
import type { Change } from '../record.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import type { StoreBuilder } from '../state/state-store.ts'
import type { Topology } from '../topology.ts'
import type { TableView, ValueGetter } from './table-view.ts'

export class TableSource<K, V> implements TableView<K, V> {
  readonly #topology: Topology
  readonly #node: string
  readonly #declare: () => StoreBuilder<KeyValueStore<K, V>>
  /** Null until the table is materialized. */
  #store: StoreBuilder<KeyValueStore<K, V>> | null
  #sendsOldValues = false

  constructor(
    topology: Topology,
    node: string,
    declare: () => StoreBuilder<KeyValueStore<K, V>>,
    isNamed: boolean,
  ) {
    this.#topology = topology
    this.#node = node
    this.#declare = declare
    // The node is not in the topology yet, so the caller connects a named store to it.
    this.#store = isNamed ? declare() : null
  }

  stores(): readonly StoreBuilder[] {
    this.#store ??= this.#declare()
    this.#topology.addStore(this.#store, [this.#node])
    return [this.#store]
  }

  getter(context: ProcessorContext): ValueGetter<K, V> {
    const store = context.getStateStore(this.#store!)
    return (key) => store.getWithTimestamp(key)
  }

  sendOldValues(force: boolean): boolean {
    if (this.#store === null && !force) return false
    this.stores()
    this.#sendsOldValues = true
    return true
  }

  readonly supplier: ProcessorSupplier<K, V | null, K, Change<V>> = (context) => {
    const store = this.#store && context.getStateStore(this.#store)
    return (record) => {
      const { key, value } = record
      if (key === null) return context.drop('null-key-or-value')
      const oldValue = this.#sendsOldValues ? (store?.get(key) ?? null) : null
      store?.put(key, value, record.timestamp)
      context.forward({ ...record, value: { newValue: value, oldValue } })
    }
  }
}
