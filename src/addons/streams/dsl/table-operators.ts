// The stateless table processors: filter, mapValues and primary-key joins. A lookup in such a table
// computes the value from its parent tables.
import type { OperatorContext, OperatorSupplier } from '../processor.ts'
import type { Change } from '../record.ts'
import type { StoreBuilder, ValueAndTimestamp } from '../state/state-store.ts'
import { type ChangeNeeds, computeRow, mapChange, tolerantGetter } from './table-changes.ts'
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

export type JoinKind = 'inner' | 'left' | 'outer'

/**
 * Joins two tables by key. Each side has its own processor, and a third processor merges their
 * output.
 */
export class JoinedTable<K, V, VO, VR> implements TableView<K, VR> {
  readonly #left: TableView<K, V>
  readonly #right: TableView<K, VO>
  readonly #join: (left: V | null, right: VO | null) => VR | null
  readonly #needs: ChangeNeeds = { sendsOldValues: false, retractsFailedRows: false }

  constructor(
    left: TableView<K, V>,
    right: TableView<K, VO>,
    joiner: (left: V | null, right: VO | null) => VR,
    kind: JoinKind,
  ) {
    this.#left = left
    this.#right = right
    const needsLeft = kind !== 'outer'
    const needsRight = kind === 'inner'
    this.#join = (one, other) => {
      const isMissing = one === null && other === null
      if (isMissing || (needsLeft && one === null) || (needsRight && other === null)) return null
      return joiner(one, other)
    }
    // Without the old value, a side cannot distinguish a deletion from a row that never existed.
    if (kind !== 'inner') left.sendOldValues(true)
    if (kind === 'outer') right.sendOldValues(true)
    left.retractFailedRows?.()
    right.retractFailedRows?.()
    this.fromLeft = this.#side(right, this.#join, kind === 'inner')
    this.fromRight = this.#side(left, (other, one) => this.#join(one, other), kind !== 'outer')
  }

  readonly fromLeft: OperatorSupplier<K, Change<V>, K, Change<VR>>
  readonly fromRight: OperatorSupplier<K, Change<VO>, K, Change<VR>>

  stores(): readonly StoreBuilder[] {
    return [...this.#left.stores(), ...this.#right.stores()]
  }

  sendOldValues(): boolean {
    this.#left.sendOldValues(true)
    this.#right.sendOldValues(true)
    this.#needs.sendsOldValues = true
    return true
  }

  retractFailedRows(): void {
    this.#needs.retractsFailedRows = true
  }

  disableCache(): void {
    this.#left.disableCache()
    this.#right.disableCache()
  }

  getter(context: OperatorContext, version: RowVersion): ValueGetter<K, VR> {
    const left = tolerantGetter(context, this.#left, version)
    const right = tolerantGetter(context, this.#right, version)
    return (key) => {
      const one = left(key)
      const other = right(key)
      const value = computeRow(context, () => this.#join(one?.value ?? null, other?.value ?? null))
      return value === null ? null : { value, timestamp: latest(one, other) }
    }
  }

  /**
   * Builds the processor for one side. If `needsOther` is true, an update is not forwarded when the
   * other table has no row for the key.
   */
  #side<A, B>(
    other: TableView<K, B>,
    join: (mine: A | null, theirs: B | null) => VR | null,
    needsOther: boolean,
  ): OperatorSupplier<K, Change<A>, K, Change<VR>> {
    return (context) => {
      const get = tolerantGetter(context, other)
      return (record) => {
        const { key, value: change } = record
        if (key === null) return context.drop('null-key-or-value')
        const found = get(key)
        const isNothing = change.newValue === null && change.oldValue === null
        if (found === null && (needsOther || isNothing)) return
        const theirs = found?.value ?? null
        const joined = mapChange(context, change, (mine) => join(mine, theirs), this.#needs)
        if (joined === null) return
        const timestamp = Math.max(record.timestamp, found?.timestamp ?? 0)
        context.forward({ ...record, value: joined, timestamp })
      }
    }
  }
}

function latest(
  one: ValueAndTimestamp<unknown> | null,
  other: ValueAndTimestamp<unknown> | null,
): number {
  return Math.max(one?.timestamp ?? 0, other?.timestamp ?? 0)
}
