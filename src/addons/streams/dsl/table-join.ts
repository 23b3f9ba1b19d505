// Joins two tables by their primary key. Unless the result has a named store, a lookup computes
// the value from both tables.
import { binaryString } from '../../../../protocol/records/binary.ts'
import type { DeferredRow } from '../deferred-joins.ts'
import type { OperatorContext, OperatorSupplier } from '../processor.ts'
import { type Change, type StreamRecord, withValue } from '../record.ts'
import type { Serde } from '../serdes.ts'
import type { StoreBuilder, ValueAndTimestamp } from '../state/state-store.ts'
import type { TableJoin } from '../topology.ts'
import { tableStore } from './materialized.ts'
import { forwardAll, keySerde } from './stage.ts'
import { type ChangeNeeds, computeRow, mapChange, tolerantGetter } from './table-changes.ts'
import { TableSource } from './table-source.ts'
import type { RowVersion, TableParts, TableView, ValueGetter } from './table-view.ts'

export type JoinKind = 'inner' | 'left' | 'outer'

type Side<K, V, VR> = OperatorSupplier<K, Change<V>, K, Change<VR>>

/** The combined changes of each side of one row. */
interface JoinedRow<K, V, VO> extends DeferredRow {
  readonly left?: StreamRecord<K, Change<V>> | undefined
  readonly right?: StreamRecord<K, Change<VO>> | undefined
}

/** Adds a processor for each side, and the processor `name` that merges their output. */
export function joinTables<K, V, VO, VR>(
  left: TableParts<K, V>,
  right: TableParts<K, VO>,
  how: { name: string; kind: JoinKind; joiner: (left: V | null, right: VO | null) => VR },
): TableView<K, VR> {
  const { graph } = left.stage
  const { topology } = graph
  const table = new JoinedTable(left.view, right.view, how.joiner, how.kind)
  const rightStores = right.view.stores()
  const leftStores = left.view.stores()
  topology.tableJoins.set(how.name, tablesOf(left, right))
  const sides = table.sides(how.name, () =>
    keySerde(left.stage, right.stage.key ?? undefined, 'a table join'),
  )
  const fromLeft = graph.newName('KTABLE-JOINTHIS-')
  const fromRight = graph.newName('KTABLE-JOINOTHER-')
  graph.process(
    { name: fromLeft, operator: 'table-operator' },
    sides.fromLeft,
    [left.stage.name],
    rightStores,
  )
  graph.process(
    { name: fromRight, operator: 'table-operator' },
    sides.fromRight,
    [right.stage.name],
    leftStores,
  )
  graph.process({ name: how.name, operator: 'table-operator' }, forwardAll, [fromLeft, fromRight])
  // A window could expire from one table while the update that joins with it is still in a cache.
  if (table.stores().some(({ retentionMs }) => retentionMs !== null)) {
    for (const node of topology.upstreamOf(how.name)) topology.uncached.add(node)
  }
  return table
}

/** Stores the result of a join. It uses no node number, so other stores keep their names. */
export function materializeJoin<K, V>(
  { stage, view }: TableParts<K, V>,
  as: string,
): TableParts<K, V> {
  const name = `${stage.name}-store`
  const store = tableStore(as, stage, {}, stage.value)
  const table = new TableSource(stage.graph.topology, name, () => store, true)
  const supplier: OperatorSupplier<K, Change<V>, K, Change<V>> = (context) => {
    const put = table.supplier(context)
    return (record) => put(withValue(record, record.value.newValue))
  }
  // Lookups and `suppress` would miss an update that waits in the cache of a joined table.
  view.disableCache()
  view.retractFailedRows?.()
  stage.graph.process({ name, operator: 'table-operator' }, supplier, [stage.name], [store])
  return { stage: { ...stage, name }, view: table }
}

function tablesOf<K, V, VO>(left: TableParts<K, V>, right: TableParts<K, VO>): TableJoin {
  const { topology } = left.stage.graph
  const leftUpstream = topology.upstreamOf(left.stage.name)
  const rightUpstream = topology.upstreamOf(right.stage.name)
  const stores = [...left.view.stores(), ...right.view.stores()]
  const upstream = [...new Set([...leftUpstream, ...rightUpstream])]
  const tables = upstream.filter((node) => stores.some(({ name }) => topology.mayUse(node, name)))
  const shared = tables.filter((node) => leftUpstream.has(node) && rightUpstream.has(node))
  // A lookup in a deferred join is also ahead of its changes.
  const inherited = upstream.flatMap((node) => topology.tableJoins.get(node)?.sharedTables ?? [])
  return { tables, sharedTables: [...new Set([...shared, ...inherited])] }
}

class JoinedTable<K, V, VO, VR> implements TableView<K, VR> {
  readonly #left: TableView<K, V>
  readonly #right: TableView<K, VO>
  readonly #join: (left: V | null, right: VO | null) => VR | null
  readonly #kind: JoinKind
  readonly #needs: ChangeNeeds = { sendsOldValues: false, retractsFailedRows: false }

  constructor(
    left: TableView<K, V>,
    right: TableView<K, VO>,
    joiner: (left: V | null, right: VO | null) => VR,
    kind: JoinKind,
  ) {
    this.#left = left
    this.#right = right
    this.#kind = kind
    const needsLeft = kind !== 'outer'
    const needsRight = kind === 'inner'
    this.#join = (one, other) => {
      const isMissing = one === null && other === null
      if (isMissing || (needsLeft && one === null) || (needsRight && other === null)) return null
      return joiner(one, other) ?? null
    }
    // Without the old value, a side cannot distinguish a deletion from a row that never existed.
    if (kind !== 'inner') left.sendOldValues(true)
    if (kind === 'outer') right.sendOldValues(true)
    left.retractFailedRows?.()
    right.retractFailedRows?.()
    this.#fromLeft = this.#side(right, this.#join, kind === 'inner')
    this.#fromRight = this.#side(left, (other, one) => this.#join(one, other), kind !== 'outer')
  }

  readonly #fromLeft: Side<K, V, VR>
  readonly #fromRight: Side<K, VO, VR>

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
      const leftRow = left(key)
      const rightRow = right(key)
      const value = computeRow(context, () =>
        this.#join(leftRow?.value ?? null, rightRow?.value ?? null),
      )
      return value === null ? null : { value, timestamp: latestTimestamp(leftRow, rightRow) }
    }
  }

  /** Returns the processors, which collect their changes if the task defers the join. */
  sides(
    join: string,
    keySerdeOf: () => Serde<K>,
  ): { fromLeft: Side<K, V, VR>; fromRight: Side<K, VO, VR> } {
    type Row = JoinedRow<K, V, VO>
    const deferred =
      <A>(side: 'left' | 'right', immediate: Side<K, A, VR>): Side<K, A, VR> =>
      (context) => {
        const emitOneSide = immediate(context)
        if (!context.isDeferred(join)) return emitOneSide
        const keys = keySerdeOf()
        const other = side === 'left' ? this.#right : this.#left
        const count = context.watchJoin(this, other.stores()[0]!)
        return (record) => {
          const id = binaryString(keys.serialize(record.key))
          context.defer<Row>({ join, id }, (earlier) => {
            const { oldValue } = (earlier?.[side] ?? record).value as Change<A>
            const combined = { ...record, value: { newValue: record.value.newValue, oldValue } }
            const { left, right } = { ...earlier, [side]: combined } as Row
            if (left && right)
              count(record.key, left.value.newValue !== null && right.value.newValue !== null)
            const emit = () =>
              left && right ? this.#emitBothSides(context, left, right) : emitOneSide(combined)
            return { left, right, isComplete: left !== undefined && right !== undefined, emit }
          })
        }
      }
    return {
      fromLeft: deferred('left', this.#fromLeft),
      fromRight: deferred('right', this.#fromRight),
    }
  }

  #emitBothSides(
    context: OperatorContext<K, Change<VR>>,
    left: StreamRecord<K, Change<V>>,
    right: StreamRecord<K, Change<VO>>,
  ): void {
    // Without old values, an inner join cannot tell whether a deleted row existed.
    const hasOldValues = this.#kind !== 'inner' || this.#needs.sendsOldValues
    if (hasOldValues && isEmpty(left.value) && isEmpty(right.value)) return
    const pairs = {
      newValue: [left.value.newValue, right.value.newValue] as const,
      oldValue: [left.value.oldValue, right.value.oldValue] as const,
    }
    const value = mapChange(context, pairs, (pair) => this.#join(pair![0], pair![1]), this.#needs)
    if (value === null) return
    context.forward({ ...left, value, timestamp: Math.max(left.timestamp, right.timestamp) })
  }

  /**
   * Builds the processor for one side. If `needsOther` is true, an update is not forwarded when the
   * other table has no row for the key.
   */
  #side<A, B>(
    other: TableView<K, B>,
    join: (mine: A | null, theirs: B | null) => VR | null,
    needsOther: boolean,
  ): Side<K, A, VR> {
    return (context) => {
      const get = tolerantGetter(context, other)
      const count = context.watchJoin(this, other.stores()[0]!)
      return (record) => {
        const { key, value: change } = record
        if (key === null) return context.drop('null-key-or-value')
        const found = get(key)
        count(key, found !== null)
        if (found === null && (needsOther || isEmpty(change))) return
        const theirs = found?.value ?? null
        const joined = mapChange(context, change, (mine) => join(mine, theirs), this.#needs)
        if (joined === null) return
        const timestamp = Math.max(record.timestamp, found?.timestamp ?? 0)
        context.forward({ ...record, value: joined, timestamp })
      }
    }
  }
}

function isEmpty({ newValue, oldValue }: Change<unknown>): boolean {
  return newValue === null && oldValue === null
}

function latestTimestamp(
  one: ValueAndTimestamp<unknown> | null,
  other: ValueAndTimestamp<unknown> | null,
): number {
  return Math.max(one?.timestamp ?? 0, other?.timestamp ?? 0)
}
