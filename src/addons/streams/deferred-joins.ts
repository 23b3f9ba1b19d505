// Delays the table joins that one update reaches on both sides, as when a table is joined with a
// table that is derived from it. Each side of the join would find the other side's new row before
// it has seen that change. The old results would then be wrong, and a deletion would be lost. These
// joins therefore collect the changes of both sides, and emit one result when both have arrived, or
// else as soon as no remaining child of the shared tables leads to the join.
import type { AnyRecord } from './record.ts'
import type { SubTopology, Topology } from './topology.ts'

/** The changes of one row that a join has collected. */
export interface DeferredRow {
  /** True if both sides have changed, so that the result needs no lookup. */
  readonly isComplete: boolean
  emit(): void
}

type Forward = (record: AnyRecord, childName?: string) => void

interface Pending<RecordContext> {
  readonly row: DeferredRow
  /** The input record or punctuation that changed the row last. */
  readonly recordContext: RecordContext
}

interface Join<RecordContext> {
  /** True if one of its tables runs ahead of the join while asynchronous calls are pending. */
  readonly awaitsCalls: boolean
  readonly depth: number
  readonly sharedTables: readonly string[]
  readonly upstream: ReadonlySet<string>
  /** This join and the deferred joins that its results reach. */
  readonly downstream: Join<RecordContext>[]
  readonly rows: Map<string, Pending<RecordContext>>
}

export interface DeferringTask<RecordContext> {
  readonly depths: ReadonlyMap<string, number>
  /** Returns true if records are waiting on their way to this asynchronous depth. */
  isWaitingBefore(depth: number): boolean
  run(recordContext: RecordContext, work: () => void): void
}

export class DeferredJoins<RecordContext> {
  /** By name. A join comes after the joins that are upstream of it. */
  readonly #joins = new Map<string, Join<RecordContext>>()
  readonly #topology: Topology
  readonly #task: DeferringTask<RecordContext>
  /** For each update in progress, the joins that it may still reach. */
  readonly #reachable: Set<Join<RecordContext>>[] = []

  constructor(topology: Topology, part: SubTopology, task: DeferringTask<RecordContext>) {
    this.#topology = topology
    this.#task = task
    for (const { name } of part.nodes) {
      const known = topology.tableJoins.get(name)
      if (known === undefined) continue
      const { tables, sharedTables } = known
      const depth = task.depths.get(name)!
      const awaitsCalls = [...tables, ...sharedTables].some((one) => task.depths.get(one)! < depth)
      if (sharedTables.length === 0 && !awaitsCalls) continue
      const upstream = topology.upstreamOf(name)
      const join: Join<RecordContext> = {
        awaitsCalls,
        depth,
        sharedTables,
        upstream,
        downstream: [],
        rows: new Map(),
      }
      this.#joins.set(name, join)
      for (const node of upstream) this.#joins.get(node)?.downstream.push(join)
    }
  }

  has(join: string): boolean {
    return this.#joins.has(join)
  }

  get isEmpty(): boolean {
    return [...this.#joins.values()].every(({ rows }) => rows.size === 0)
  }

  /** Wraps the `forward` of a shared table, so that each join runs after its last input. */
  forwarderOf(node: string, forward: Forward): Forward {
    const joins = [...this.#joins.values()].filter((join) => join.sharedTables.includes(node))
    if (joins.length === 0) return forward
    const children = [...new Set(this.#topology.childrenOf(node))]
    const steps = children.map((child) => ({
      child,
      due: joins.filter(({ upstream }) => children.findLast((one) => upstream.has(one)) === child),
    }))
    return (record, childName) =>
      this.#hold(joins, () => {
        for (const { child, due } of steps) {
          if (childName === undefined || childName === child) forward(record, child)
          this.#release(due)
        }
      })
  }

  /** Replaces the pending changes of a join's row with the result of `update`. */
  add<Row extends DeferredRow>(
    { join, id }: { readonly join: string; readonly id: string },
    recordContext: RecordContext,
    update: (earlier: Row | undefined) => Row,
  ): void {
    const { rows, awaitsCalls, downstream } = this.#joins.get(join)!
    this.#hold(downstream, () => {
      const row = update(rows.get(id)?.row as Row | undefined)
      // Operators that were added after the join expect it to have run. After asynchronous calls,
      // however, the two sides may be from different updates.
      if (row.isComplete && !awaitsCalls) {
        rows.delete(id)
        row.emit()
      } else rows.set(id, { row, recordContext })
    })
  }

  /** Delays these joins until `work` releases them or returns. */
  #hold(joins: readonly Join<RecordContext>[], work: () => void): void {
    const held = new Set(joins)
    this.#reachable.push(held)
    try {
      work()
      this.#release(held)
    } finally {
      this.#reachable.pop()
    }
  }

  /** Ends the innermost hold on these joins, and emits the rows that are now final. */
  #release(joins: Iterable<Join<RecordContext>>): void {
    for (const join of joins) {
      const { awaitsCalls, depth, rows } = join
      this.#reachable.at(-1)!.delete(join)
      if (rows.size === 0 || this.#reachable.some((held) => held.has(join))) continue
      if (awaitsCalls && this.#task.isWaitingBefore(depth)) continue
      for (const { row, recordContext } of rows.values())
        this.#task.run(recordContext, () => row.emit())
      rows.clear()
    }
  }

  /** Emits the rows that were waiting for asynchronous calls that have now finished. */
  resume(): void {
    this.#hold([...this.#joins.values()], () => undefined)
  }
}
