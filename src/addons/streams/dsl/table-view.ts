// The interface through which downstream processors look up rows of a table and request its old
// values. A table needs no store unless something reads from it.
//
// If both tables of a join have an update in the record cache, Kafka Streams joins each update with
// the other table's cached row. Here it is joined with the row that was last emitted.
import type { OperatorContext } from '../processor.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import type { StoreBuilder, ValueAndTimestamp } from '../state/state-store.ts'
import type { Stage } from './stage.ts'
import { rowGetter } from './table-cache.ts'

/** A table as other operators see it. */
export interface TableParts<K, V> {
  readonly stage: Stage<K, V>
  readonly view: TableView<K, V>
}

export type ValueGetter<K, V> = (key: K) => ValueAndTimestamp<V> | null

/**
 * The version of a row that a lookup returns. The two differ while an update is in the record
 * cache. Streams join with the latest row. Tables join with the row as it was last emitted, because
 * the old value of their result must be the one that downstream operators have seen.
 */
export type RowVersion = 'latest' | 'emitted'

export interface TableView<K, V> {
  /** Returns the stores that the getter reads, and materializes the table if necessary. */
  stores(): readonly StoreBuilder[]
  getter(context: OperatorContext, version: RowVersion): ValueGetter<K, V>
  /** Disables the record cache, so that each update is forwarded immediately. */
  disableCache(): void
  /**
   * Requests that updates include the old value. Returns false if that would require a new store
   * and `force` is false.
   */
  sendOldValues(force: boolean): boolean
  /**
   * Requests a tombstone when a function throws for a row, even if old values are not sent. Only
   * tables that compute their rows have this method.
   */
  retractFailedRows?(): void
}

/** The view of a table that is always materialized. */
export class StoredView<K, V> implements TableView<K, V> {
  readonly #store: StoreBuilder<KeyValueStore<K, V>>
  /** Whether changes carry the old value. */
  sendsOldValues = false
  mayCache = true

  constructor(store: StoreBuilder<KeyValueStore<K, V>>) {
    this.#store = store
  }

  stores(): readonly StoreBuilder[] {
    return [this.#store]
  }

  getter(context: OperatorContext, version: RowVersion): ValueGetter<K, V> {
    return rowGetter(context, context.getStateStore(this.#store), version)
  }

  disableCache(): void {
    this.mayCache = false
  }

  sendOldValues(): boolean {
    this.sendsOldValues = true
    return true
  }
}
