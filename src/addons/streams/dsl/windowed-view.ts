// The table views through which other operators look up the results of windowed and session
// aggregations. A windowed table that is looked up does not use the record cache, because a window
// could expire from one table while the update that joins with it is still in the other's cache.
import type { ProcessorContext } from '../processor.ts'
import type { Windowed } from '../record.ts'
import type { SessionStore } from '../state/session-store.ts'
import type { StateStore, StoreBuilder } from '../state/state-store.ts'
import type { WindowStore } from '../state/window-store.ts'
import type { TableView, ValueGetter } from './table-view.ts'

export class WindowView<K, V, Store extends StateStore> implements TableView<Windowed<K>, V> {
  readonly #store: StoreBuilder<Store>
  readonly #getterOf: (store: Store) => ValueGetter<Windowed<K>, V>
  /** Whether a later operator uses the old value. */
  sendsOldValues = false
  mayCache = true

  constructor(store: StoreBuilder<Store>, getterOf: (store: Store) => ValueGetter<Windowed<K>, V>) {
    this.#store = store
    this.#getterOf = getterOf
  }

  stores(): readonly StoreBuilder[] {
    this.disableCache()
    return [this.#store]
  }

  disableCache(): void {
    this.mayCache = false
  }

  getter(context: ProcessorContext): ValueGetter<Windowed<K>, V> {
    return this.#getterOf(context.getStateStore(this.#store))
  }

  sendOldValues(): boolean {
    this.sendsOldValues = true
    return true
  }
}

export function windowGetter<K, V>(store: WindowStore<K, V>): ValueGetter<Windowed<K>, V> {
  return ({ key, window }) => store.fetchWithTimestamp(key, window.start)
}

/**
 * The getter of a session aggregation. When sessions merge and there is no cache, the update that
 * removes a session always carries its old value, which is available at no extra cost.
 */
export function sessionGetter<K, V>(store: SessionStore<K, V>): ValueGetter<Windowed<K>, V> {
  return ({ key, window }) => {
    for (const [session, value] of store.findSessions(key, window.end, window.start)) {
      const { start, end } = session.window
      if (start === window.start && end === window.end) return { value, timestamp: end }
    }
    return null
  }
}
