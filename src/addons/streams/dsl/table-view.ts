// How other processors look into a table, and how a table learns that they need its old values. A
// table that nobody looks into needs no store.
import type { OperatorContext, ProcessorContext } from '../processor.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import type { StoreBuilder, ValueAndTimestamp } from '../state/state-store.ts'
import type { Stage } from './stage.ts'

/** A table as other operators see it. */
export interface TableParts<K, V> {
  readonly stage: Stage<K, V>
  readonly view: TableView<K, V>
}

export type ValueGetter<K, V> = (key: K) => ValueAndTimestamp<V> | null

export interface TableView<K, V> {
  /** The stores that the getter reads; makes them where there are none yet. */
  stores(): readonly StoreBuilder[]
  getter(context: OperatorContext): ValueGetter<K, V>
  /** Asks for old values in the changes. False when that needs a store that is not there and
   * `force` is not set. */
  sendOldValues(force: boolean): boolean
  /** Asks for a deletion when a function throws for a row, even if old values are not sent. Only
   * tables that compute their rows have this method. */
  retractFailedRows?(): void
}

/** A table that is in a store in any case. */
export class StoredView<K, V> implements TableView<K, V> {
  readonly #store: StoreBuilder<KeyValueStore<K, V>>
  /** Whether changes carry the old value. */
  sendsOldValues = false

  constructor(store: StoreBuilder<KeyValueStore<K, V>>) {
    this.#store = store
  }

  stores(): readonly StoreBuilder[] {
    return [this.#store]
  }

  getter(context: ProcessorContext): ValueGetter<K, V> {
    const store = context.getStateStore(this.#store)
    return (key) => store.getWithTimestamp(key)
  }

  sendOldValues(): boolean {
    this.sendsOldValues = true
    return true
  }
}
