// GlobalKTable: a table that every application instance reads in full. A stream can be joined with
// it on any key, without co-partitioning.
import { messageOf, StreamsError } from '../errors.ts'
import type { ProcessorContext } from '../processor.ts'
import type { Serde } from '../serdes.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import type { StoreBuilder } from '../state/state-store.ts'
import type { ValueGetter } from './table-view.ts'

/**
 * A table that is fully replicated to every application instance. Created by
 * StreamsBuilder.globalTable().
 */
export class GlobalKTable<K, V> {
  /** Internal: used by joins. */
  readonly store: StoreBuilder<KeyValueStore<K, V>>

  /** Internal: use StreamsBuilder.globalTable(). */
  constructor(store: StoreBuilder<KeyValueStore<K, V>>) {
    this.store = store
  }

  getter(context: ProcessorContext): ValueGetter<K, V> {
    const store = context.getStateStore(this.store)
    return (key) => store.getWithTimestamp(key)
  }
}

/**
 * Wraps a serde of a global table. With unreadableRecords 'fail', the store also holds the rows
 * that cannot be deserialized. They are bad input, so the error names the topic and not the store.
 */
export function globalSerde<T>(topic: string, serde: Serde<T>): Serde<T> {
  return {
    ...(serde.prepare !== undefined && { prepare: (bytes) => serde.prepare!(bytes) }),
    serialize: (value) => serde.serialize(value),
    deserialize(bytes) {
      try {
        return serde.deserialize(bytes)
      } catch (error) {
        const what = `a row in the global table of topic ${topic} cannot be read`
        throw new StreamsError('UNREADABLE_RECORD', `${what}: ${messageOf(error)}`, error)
      }
    },
  }
}
