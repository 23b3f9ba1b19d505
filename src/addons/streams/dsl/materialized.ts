// Options for the store of a table or an aggregation: name, serdes, retention.
import type { Serde } from '../serdes.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import { keyValueStoreBuilder } from '../state/key-value-store.ts'
import type { StoreBuilder } from '../state/state-store.ts'
import { keySerde, type Stage, valueSerde } from './stage.ts'

/** Options for the store that keeps the result of an aggregation. */
export interface Materialized<K, V> {
  /** Name of the store. Its changelog topic is '<application id>-<name>-changelog'. */
  readonly as?: string
  readonly key?: Serde<K>
  readonly value?: Serde<V>
  /** Time for which windows and sessions are kept, if longer than they accept records. */
  readonly retentionMs?: number
}

/** Materialized with a required serde, for values of a new type. */
export type MaterializedAnew<K, V> = Materialized<K, V> & { readonly value: Serde<V> }

/** Serdes of an aggregation's store: from `materialized`, else from the stream. */
export function storeSerdes<K, V>(
  stage: Stage<K, unknown>,
  { key, value }: Materialized<K, V>,
  known: Serde<V> | null,
): { key: Serde<K>; value: Serde<V> } {
  return { key: keySerde(stage, key), value: valueSerde({ ...stage, value: known }, value) }
}

export function tableStore<K, V>(
  name: string,
  stage: Stage<K, unknown>,
  materialized: Materialized<K, V>,
  known: Serde<V> | null,
): StoreBuilder<KeyValueStore<K, V>> {
  return keyValueStoreBuilder(name, storeSerdes(stage, materialized, known))
}
