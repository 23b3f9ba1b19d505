// The table processors filter and mapValues. A lookup in such a table computes the value from its
// parent table.
import type { OperatorContext, OperatorSupplier } from '../processor.ts'
import type { Change } from '../record.ts'
import type { StoreBuilder } from '../state/state-store.ts'
import { type ChangeNeeds, computeRow, mapChange } from './table-changes.ts'
import type { RowVersion, TableView, ValueGetter } from './table-view.ts'

/**
 * Implements filter and mapValues. Each value is computed only from the parent table's row. Null
 * means that the row is absent.
 */
export class MappedTable<K, V, VR> implements TableView<K, VR> {
  readonly #parent: TableView<K, V>
  readonly #map: (key: K, value: V) => VR | null
  /**
   * If old values are available, a filter does not forward an update of a row that is filtered out
   * both before and after the update.
   */
  readonly #isFilter: boolean
  readonly #needs: ChangeNeeds

  constructor(
    parent: TableView<K, V>,
    map: (key: K, value: V) => VR | null,
    { isFilter }: { isFilter: boolean },
  ) {
    this.#parent = parent
    this.#map = map
    this.#isFilter = isFilter
    const sendsOldValues = isFilter && parent.sendOldValues(false)
    this.#needs = { sendsOldValues, retractsFailedRows: false }
  }

  stores(): readonly StoreBuilder[] {
    return this.#parent.stores()
  }

  sendOldValues(force: boolean): boolean {
    if (this.#parent.sendOldValues(force)) this.#needs.sendsOldValues = true
    return this.#needs.sendsOldValues
  }

  retractFailedRows(): void {
    this.#needs.retractsFailedRows = true
    this.#parent.retractFailedRows?.()
  }

  disableCache(): void {
    this.#parent.disableCache()
  }

  getter(context: OperatorContext, version: RowVersion): ValueGetter<K, VR> {
    const inner = this.#parent.getter(context, version)
    return (key) => {
      const found = inner(key)
      const value = found === null ? null : computeRow(context, () => this.#map(key, found.value))
      return value === null ? null : { value, timestamp: found!.timestamp }
    }
  }

  readonly supplier: OperatorSupplier<K, Change<V>, K, Change<VR>> = (context) => (record) => {
    const { key, value: change } = record
    const map = (value: V | null) => (value === null ? null : this.#map(key, value))
    const mapped = mapChange(context, change, map, this.#needs)
    if (mapped === null) return
    const isNothing = mapped.newValue === null && mapped.oldValue === null
    if (this.#isFilter && this.#needs.sendsOldValues && isNothing) return
    context.forward({ ...record, value: mapped })
  }
}
