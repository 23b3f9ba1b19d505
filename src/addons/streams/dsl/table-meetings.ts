// Declares the meetings that the rows of tables enter. See meetings.ts.
import { describeNamed } from '../describe.ts'
import { ANY_TIME, type Side } from '../meetings.ts'
import type { Stage } from './stage.ts'

type Table = Stage<unknown, unknown>

/** The table must already be materialized, if it is going to be. */
function sideOf({ graph, name: node, key }: Table): Side[] {
  if (key === null) return []
  const store = graph.topology.rowStoreOf(node)
  return [{ node, rows: key, ...(store !== undefined && { stored: { store, time: 'timestamp' } }) }]
}

/** Declares that an operator needs all rows of a key, of all these tables, in one task. */
export function meetRows(by: string, ...tables: readonly Table[]): void {
  const sides = tables.flatMap(sideOf)
  if (sides.length === 0) return
  tables[0]!.graph.topology.meetings.push({ by, rule: 'all', sides, ...ANY_TIME })
}

/** Declares that queries expect one row for each key in the named store of a table. */
export function meetInStore(table: Table, store: string): void {
  const by = describeNamed('the table', store)
  for (const side of sideOf(table))
    table.graph.topology.meetings.push({ by, rule: 'table', sides: [side], ...ANY_TIME })
}

/** Declares that `node` looks up rows, which may be up to `afterMs` later than its records. */
export function meetLookups(by: string, node: string, table: Table, afterMs: number): void {
  for (const rows of sideOf(table)) {
    const sides = [{ node }, rows]
    table.graph.topology.meetings.push({ by, rule: 'lookup', sides, beforeMs: Infinity, afterMs })
  }
}
