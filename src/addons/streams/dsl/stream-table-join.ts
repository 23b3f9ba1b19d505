// The processor that joins a stream with a table or a global table.
import { isMissing } from '../callback-results.ts'
import type { OperatorContext } from '../processor.ts'
import { type StreamRecord, withValue } from '../record.ts'
import type { CountLookup } from '../record-counts.ts'
import type { StateStore, StoreBuilder } from '../state/state-store.ts'
import type { ValueGetter } from './table-view.ts'
import { idEncoderOf } from '../binary-serde.ts'
import type { Stage } from './stage.ts'

export function joinRecords<K, V>(
  context: OperatorContext<K>,
  get: ValueGetter<unknown, unknown>,
  how: {
    select: (key: K, value: V) => unknown
    joiner: (value: V, other: unknown, key: K) => unknown
    isLeft: boolean
    count: CountLookup
    /** Called for a key that the table lacks. Null for a global table. */
    missed: ((key: unknown, timestamp: number) => void) | null
  },
): (record: StreamRecord<K, V>) => void {
  return (record) => {
    const { key, value } = record
    const of = isMissing(value) ? null : (how.select(key, value) ?? null)
    if (isMissing(value)) return context.drop('null-key-or-value')
    const row = of === null ? null : get(of)
    const other = row?.value ?? null
    if (row !== null) context.keys?.use(of, record.timestamp, row.timestamp)
    how.count(of, other !== null)
    if (of === null && !how.isLeft) {
      // The selector of a global table returns null on purpose, to skip a record.
      return how.missed === null ? context.drop('null-key-or-value') : context.dropIncomplete(key)
    }
    if (other === null && of !== null) how.missed?.(of, record.timestamp)
    if (other === null && !how.isLeft) return
    context.forward(withValue(record, how.joiner(value, other, key)))
  }
}

/** Returns a function to call for each record without a match. */
export function missReporter(
  context: OperatorContext,
  table: Stage<unknown, unknown>,
  stores: readonly StoreBuilder[],
): (key: unknown, timestamp: number) => void {
  const checkEarlyJoin = earlyJoinCheck(context, table.sources, stores)
  const idOf = table.key && idEncoderOf(table.key)
  return (key, timestamp) => {
    context.keys?.enter(idOf!(key), timestamp, true)
    checkEarlyJoin()
  }
}

/**
 * Returns a function that reports a table that is empty only because all its rows have later
 * timestamps, as when old events meet a table that was just loaded.
 */
function earlyJoinCheck(
  context: OperatorContext,
  tableSources: ReadonlySet<string>,
  stores: readonly StoreBuilder[],
): () => void {
  let isChecked = false
  return () => {
    const row = isChecked ? null : context.laterInput(tableSources)
    if (row === null) return
    isChecked = true
    if (stores.every((store) => isEmpty(context.getStateStore(store)))) context.reportEarlyJoin(row)
  }
}

function isEmpty(store: StateStore): boolean {
  const [first] = store.serialized?.() ?? []
  return first === undefined
}
