// Delays the table joins that one update reaches on both sides, as when a table is joined with a
// table that is derived from it. Each side of the join would find the other side's new row before
// it has seen that change. The old results would then be wrong, and a deletion would be lost. These
// joins therefore collect the changes of both sides, and emit one result when both have arrived, or
// else when the update of the shared table has been forwarded everywhere.
import type { SubTopology, Topology } from './topology.ts'

/** The changes of one row that a join has collected. */
export interface DeferredRow {
  /** True if both sides have changed, so that the result needs no lookup. */
  readonly isComplete: boolean
  emit(): void
}

interface Pending<RecordContext> {
  readonly row: DeferredRow
  /** The input record or punctuation that changed the row last. */
  readonly recordContext: RecordContext
}

interface Join<RecordContext> {
  /** True if a shared table reaches the join through an asynchronous operator. */
  readonly awaitsCalls: boolean
  readonly depth: number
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
  readonly #sharedTables = new Set<string>()
  readonly #task: DeferringTask<RecordContext>
  #isForwarding = false

  constructor(topology: Topology, part: SubTopology, task: DeferringTask<RecordContext>) {
    this.#task = task
    for (const { name } of part.nodes) {
      const shared = topology.deferredJoins.get(name)
      if (shared === undefined) continue
      const depth = task.depths.get(name)!
      const awaitsCalls = shared.some((table) => task.depths.get(table)! < depth)
      this.#joins.set(name, { awaitsCalls, depth, rows: new Map() })
      for (const table of shared) this.#sharedTables.add(table)
    }
  }

  get isEmpty(): boolean {
    return [...this.#joins.values()].every(({ rows }) => rows.size === 0)
  }

  /** Returns true if the node has to forward its updates through `during`. */
  isSharedTable(node: string): boolean {
    return this.#sharedTables.has(node)
  }

  /** Replaces the pending changes of a join's row with the result of `update`. */
  add<Row extends DeferredRow>(
    { join, id }: { readonly join: string; readonly id: string },
    recordContext: RecordContext,
    update: (earlier: Row | undefined) => Row,
  ): void {
    const { rows, awaitsCalls } = this.#joins.get(join)!
    this.during(() => {
      const row = update(rows.get(id)?.row as Row | undefined)
      // Operators that were added after the join expect it to have run. After asynchronous calls,
      // however, the two sides may be from different updates.
      if (row.isComplete && !awaitsCalls) {
        rows.delete(id)
        row.emit()
      } else rows.set(id, { row, recordContext })
    })
  }

  /** Runs `forward`. The outermost call then emits the rows that no further change can reach. */
  during(forward: () => void): void {
    if (this.#isForwarding) return forward()
    this.#isForwarding = true
    try {
      forward()
      for (const { awaitsCalls, depth, rows } of this.#joins.values()) {
        if (awaitsCalls && this.#task.isWaitingBefore(depth)) continue
        for (const { row, recordContext } of rows.values())
          this.#task.run(recordContext, () => row.emit())
        rows.clear()
      }
    } finally {
      this.#isForwarding = false
    }
  }

  /** Emits the rows that were waiting for asynchronous calls that have now finished. */
  resume(): void {
    this.during(() => undefined)
  }
}
