// KTable: a table with the latest value of each key, and its operators.
import { invalid, kindOf, requireSynchronous } from '../arguments.ts'
import { isMissing, pairOf } from '../callback-results.ts'
import { changeSerde, hasSameBytes, type Serde } from '../serdes.ts'
import { type Change, withValue } from '../record.ts'
import { joinByForeignKey, type TableJoined } from './foreign-key-join.ts'
import { KGroupedTable } from './k-grouped-table.ts'
import type { KStream } from './k-stream.ts'
import { copartition, type SerdeOptions, type Stage } from './stage.ts'
import { suppress, type Suppressed } from './suppress.ts'
import { mapChange } from './table-changes.ts'
import { type JoinKind, joinTables, materializeJoin } from './table-join.ts'
import { MappedTable } from './table-operators.ts'
import type { TableParts, TableView } from './table-view.ts'
import { describeNamed } from '../describe.ts'
import { meetRows } from './table-meetings.ts'

/**
 * A table with the latest value of each key. Operators do not change the rows of the table that
 * they are called on.
 */
export class KTable<K, V> {
  readonly #stage: Stage<K, V>
  readonly #view: TableView<K, V>

  /** Internal: use StreamsBuilder.table(), KStream.toTable() or an aggregation. */
  constructor(stage: Stage<K, V>, view: TableView<K, V>) {
    this.#stage = stage
    this.#view = view
  }

  /** Internal: used by joins and by `suppress`. */
  get source(): TableParts<K, V> {
    return { stage: this.#stage, view: this.#view }
  }

  /** Keeps the rows for which `predicate` returns true. Other keys are deleted from the result. */
  filter(predicate: (key: K, value: V) => boolean): KTable<K, V> {
    const isKept = requireSynchronous('filter', predicate)
    const keep = (key: K, value: V) => (isKept(key, value) ? value : null)
    return this.#deriveTable('KTABLE-FILTER-', keep, this.#stage.value, true)
  }

  /** Keeps only the rows for which `predicate` returns false. */
  filterNot(predicate: (key: K, value: V) => boolean): KTable<K, V> {
    const isDropped = requireSynchronous('filterNot', predicate)
    return this.filter((key, value) => !isDropped(key, value))
  }

  /** Replaces the value of each row. */
  mapValues<VR>(mapper: (value: V, key: K) => VR, value?: Serde<VR>): KTable<K, VR> {
    const change = requireSynchronous('mapValues', mapper)
    const map = (key: K, of: V) => change(of, key) ?? null
    return this.#deriveTable('KTABLE-MAPVALUES-', map, value ?? null, false)
  }

  /**
   * Converts the table to a stream with one record for every update. A deleted key has the value
   * null.
   */
  toStream(): KStream<K, V | null> {
    const { graph } = this.#stage
    const name = graph.newName('KTABLE-TOSTREAM-')
    graph.process<K, Change<V>, K, V | null>(
      { name, operator: 'stateless' },
      (context) => (record) => context.forward(withValue(record, record.value.newValue)),
      [this.#stage.name],
    )
    // A serde is never called with null, so the value serde also works for a stream with
    // tombstones.
    const value = this.#stage.value as Serde<V | null> | null
    return graph.factories.stream({ ...this.#stage, name, value, isMisplaced: false })
  }

  /** Buffers updates and emits only the latest one for each key. See Suppressed. */
  suppress(suppressed: Suppressed): KTable<K, V> {
    return suppress(this.source, suppressed)
  }

  /**
   * Joins the rows whose key is in both tables. `result` is the serde of the joined values, or
   * `{ as, value }` to keep them in a store that can be queried.
   */
  join<VO, VR>(
    other: KTable<K, VO>,
    joiner: (value: V, other: VO) => VR,
    result?: Serde<VR> | Omit<TableJoined<VR>, 'name'>,
  ): KTable<K, VR>
  /** Joins each row with the row of the other table whose key `foreignKey` returns. */
  join<KO, VO, VR>(
    other: KTable<KO, VO>,
    foreignKey: (value: V, key: K) => KO | null | undefined,
    joiner: (value: V, other: VO) => VR,
    joined?: TableJoined<VR>,
  ): KTable<K, VR>
  join(...how: readonly unknown[]): KTable<K, unknown> {
    return this.#joinEither(how, 'inner')
  }

  /** Joins all rows of this table; `other` is null for keys that the other table lacks. */
  leftJoin<VO, VR>(
    other: KTable<K, VO>,
    joiner: (value: V, other: VO | null) => VR,
    result?: Serde<VR> | Omit<TableJoined<VR>, 'name'>,
  ): KTable<K, VR>
  /** Like the foreign-key `join`, but keeps rows that have no match. For those, `other` is null. */
  leftJoin<KO, VO, VR>(
    other: KTable<KO, VO>,
    foreignKey: (value: V, key: K) => KO | null | undefined,
    joiner: (value: V, other: VO | null) => VR,
    joined?: TableJoined<VR>,
  ): KTable<K, VR>
  leftJoin(...how: readonly unknown[]): KTable<K, unknown> {
    return this.#joinEither(how, 'left')
  }

  /** Joins the rows of both tables; a value is null if its table lacks the key. */
  outerJoin<VO, VR>(
    other: KTable<K, VO>,
    joiner: (value: V | null, other: VO | null) => VR,
    result?: Serde<VR> | Omit<TableJoined<VR>, 'name'>,
  ): KTable<K, VR> {
    return this.#join(other, joiner, 'outer', result)
  }

  /** Groups the rows by another key, for an aggregation. `selector` returns the new key and
   * value. */
  groupBy<KR, VR>(
    selector: (key: K, value: V) => readonly [KR, VR],
    grouped: Required<SerdeOptions<KR, VR>> & { readonly name?: string },
  ): KGroupedTable<KR, VR> {
    const { graph } = this.#stage
    const name = grouped.name ?? graph.newName('KTABLE-SELECT-')
    const select = requireSynchronous('groupBy', selector)
    const needs = { sendsOldValues: true, retractsFailedRows: true }
    graph.process<K, Change<V>, KR, Change<VR>>(
      { name, operator: 'table-operator' },
      (context) => (record) => {
        const regroup = (value: V | null) => {
          const pair = value === null ? null : select(record.key, value)
          return isMissing(pair) ? null : pairOf('groupBy', pair)
        }
        const pairs = mapChange(context, record.value, regroup, needs)
        const [newKey = null, fresh = null] = pairs?.newValue ?? []
        const [oldKey = null, old = null] = pairs?.oldValue ?? []
        const hasNew = newKey !== null && fresh !== null
        const hasOld = oldKey !== null && old !== null
        if (hasNew && hasOld && hasSameBytes(grouped.key, oldKey, newKey)) {
          context.forward({ ...record, key: newKey, value: { newValue: fresh, oldValue: old } })
          return
        }
        if (hasOld)
          context.forward({ ...record, key: oldKey, value: { newValue: null, oldValue: old } })
        if (hasNew)
          context.forward({ ...record, key: newKey, value: { newValue: fresh, oldValue: null } })
      },
      [this.#stage.name],
    )
    this.#view.sendOldValues(true)
    meetRows(describeNamed('the grouping', name), this.#stage)
    const { key, value } = grouped
    const stage: Stage<KR, Change<VR>> = {
      ...this.#stage,
      name,
      key,
      value: changeSerde(value),
      isMisplaced: true,
    }
    return new KGroupedTable(stage, value, grouped.name ?? null)
  }

  #deriveTable<VR>(
    prefix: string,
    map: (key: K, value: V) => VR | null,
    value: Serde<VR> | null,
    isFilter: boolean,
  ): KTable<K, VR> {
    const { graph } = this.#stage
    const name = graph.newName(prefix)
    const table = new MappedTable(this.#view, map, { isFilter })
    graph.process({ name, operator: 'table-operator' }, table.supplier, [this.#stage.name])
    return new KTable({ ...this.#stage, name, value }, table)
  }

  /**
   * Runs a foreign-key join if the arguments include a second function, and a primary-key join
   * otherwise.
   */
  #joinEither(how: readonly unknown[], kind: 'inner' | 'left'): KTable<K, unknown> {
    type Work = (value: V | null, other: unknown) => unknown
    const [other, first, second, joined = {}] = how as [
      KTable<K, unknown>,
      Work,
      (Work | Serde<unknown>)?,
      TableJoined<unknown>?,
    ]
    if (typeof second !== 'function' || !(other instanceof KTable)) {
      return this.#join(other, first, kind, second as Serde<unknown> | undefined)
    }
    const operator = kind === 'inner' ? 'join' : 'leftJoin'
    return joinByForeignKey<K, V, K, unknown, unknown>(this.source, other.source, {
      isLeft: kind === 'left',
      foreignKey: requireSynchronous(operator, first as (value: V, key: K) => K),
      joiner: requireSynchronous(operator, second),
      joined,
    })
  }

  #join<VO, VR>(
    other: KTable<K, VO>,
    joiner: (value: V | null, other: VO | null) => VR,
    kind: JoinKind,
    result: Serde<VR> | TableJoined<VR> | undefined,
  ): KTable<K, VR> {
    const operator = kind === 'inner' ? 'join' : `${kind}Join`
    if (!(other instanceof KTable)) {
      throw invalid(`${operator} on a table expects another KTable, but got ${kindOf(other)}`)
    }
    if (typeof result === 'function') {
      throw invalid(`${operator} does not support a foreign key. Use join or leftJoin`)
    }
    const { graph } = this.#stage
    const right = other.source
    const name = graph.newName('KTABLE-MERGE-')
    const by = `the ${kind} join ${name}`
    const sources = copartition(by, this.#stage, right.stage)
    const join = requireSynchronous(operator, joiner)
    const table = joinTables(this.source, right, { name, kind, joiner: join })
    meetRows(by, this.#stage, right.stage)
    const graces = [this.#stage, right.stage].flatMap(({ closesAfterMs }) => closesAfterMs ?? [])
    const closesAfterMs = graces.length === 0 ? undefined : Math.max(...graces)
    const given = result ?? {}
    const { as, value }: TableJoined<VR> = isSerde<VR>(given) ? { value: given } : given
    const stage = { ...this.#stage, name, value: value ?? null, sources, closesAfterMs }
    const joined = { stage, view: table }
    const parts = as === undefined ? joined : materializeJoin(joined, as)
    return new KTable(parts.stage, parts.view)
  }
}

function isSerde<V>(result: Serde<V> | TableJoined<V>): result is Serde<V> {
  return 'serialize' in result
}
