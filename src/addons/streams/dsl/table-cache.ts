// Connects the processors of tables to the record cache (record-cache.ts). A processor that has a
// cache puts its updates there instead of forwarding them.
//
// Only tables with a store are cached. The exceptions are the input of suppress, both inputs of a
// primary-key join with a named store, a windowed table that is joined, and any table before such a
// windowed join or an asynchronous operator.
// An emitted value is the one that the store's serde reads back. If a new row is deleted before it
// leaves the cache, only its tombstone is emitted, or nothing with exactly_once_v2. The timestamps
// of aggregates and table joins can differ from those without a cache. After KTable.groupBy, a
// group that rows only passed through gets no result instead of a count of 0.
import type { OperatorContext } from '../processor.ts'
import type { RowUpdate, TableCache } from '../record-cache.ts'
import type { Change, Window, Windowed } from '../record.ts'
import { TIME_KEY_LENGTH, timeAt, timeKey } from '../state/entries.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import type { StoreCodec } from '../state/state-store.ts'
import type { RowVersion, ValueGetter } from './table-view.ts'

/** The requirements that downstream operators place on a materialized table. */
export interface TableFlags {
  readonly sendsOldValues: boolean
  /** False if every update has to be forwarded at once. */
  readonly mayCache: boolean
}

/**
 * Returns the cache of a table, or null if it has none. Its rows are identified by `codec.idOf`.
 * The cache also writes the updates to the store. Inserts and deletes are written immediately. A
 * new value for an existing row is written only when it leaves the cache, and the store reads it
 * from the cache until then.
 */
export function tableCache<K, V>(
  context: OperatorContext<K, Change<V>>,
  store: KeyValueStore<K, V>,
  flags: TableFlags,
): TableCache | null {
  const { name, codec } = store
  const forward = forwarder(context, codec, flags, (id) => codec.key(id))
  const emit = (update: RowUpdate): void => {
    const { id, after, timestamp } = update
    if (after !== null) store.write(id, after, timestamp)
    forward(update)
  }
  const cache = flags.mayCache ? context.cacheFor(name, emit) : null
  if (cache === null) return null
  store.readThrough(context.cachedUpdates(name)!)
  return {
    put(update) {
      const { id, before, after, timestamp } = update
      if (before === null || after === null) store.write(id, after, timestamp)
      cache.put(update)
    },
  }
}

/**
 * Like `tableCache`, for windows or sessions. Its rows are identified by `windowedId`. The caller
 * writes each update to the store at once, because that determines when entries expire.
 */
export function windowedCache<K, V>(
  context: OperatorContext<Windowed<K>, Change<V>>,
  codec: StoreCodec<K, V>,
  flags: TableFlags,
): TableCache | null {
  const forward = forwarder(context, codec, flags, (id) => ({
    key: codec.key(id.slice(2 * TIME_KEY_LENGTH)),
    window: { start: timeAt(id, 0), end: timeAt(id, TIME_KEY_LENGTH) },
  }))
  return flags.mayCache ? context.cacheFor(codec.store, forward) : null
}

export function windowedId(id: string, { start, end }: Window): string {
  return timeKey(start) + timeKey(end) + id
}

/** Returns the function that forwards an update when it leaves the cache. */
function forwarder<K, KR, V>(
  context: OperatorContext<KR, Change<V>>,
  codec: StoreCodec<K, V>,
  flags: TableFlags,
  keyOf: (id: string) => KR,
): (update: RowUpdate) => void {
  return ({ id, before, after, timestamp, headers }) => {
    // With exactly-once, a row that is not in the store has never been emitted. With at-least-once,
    // a run that was killed may have emitted it, so the tombstone is needed.
    if (before === null && after === null && context.isExactlyOnce) return
    const oldValue = flags.sendsOldValues ? codec.valueOrNull(before) : null
    const value = { newValue: codec.valueOrNull(after), oldValue }
    context.forward({ key: keyOf(id), value, timestamp, headers })
  }
}

/** Returns a function that looks up the given version of a row in a store. */
export function rowGetter<K, V>(
  context: OperatorContext,
  store: KeyValueStore<K, V>,
  version: RowVersion,
): ValueGetter<K, V> {
  const cached = version === 'emitted' ? context.cachedUpdates(store.name) : null
  if (cached === null) return (key) => store.getWithTimestamp(key)
  return (key) => {
    const id = store.codec.idOf(key)
    const update = cached.get(id)
    return store.codec.timestamped(update === undefined ? store.read(id) : update.before)
  }
}
