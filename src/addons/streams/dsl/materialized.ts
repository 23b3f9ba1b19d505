// Options for the store of a table or an aggregation: name, serdes, retention.
import { describeNamed } from '../describe.ts'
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
  /**
   * How long windows and sessions are kept in the store, in milliseconds. They are always kept at
   * least as long as they accept records, which is also the default.
   */
  readonly retentionMs?: number
}

/** `Materialized` with a required value serde, for operations that change the value type. */
export type MaterializedAnew<K, V> = Materialized<K, V> & { readonly value: Serde<V> }

/**
 * Returns the serdes of an aggregation's store. Serdes in the Materialized options take precedence
 * over those of the stream.
 */
export function storeSerdes<K, V>(
  stage: Stage<K, unknown>,
  { key, value }: Materialized<K, V>,
  known: Serde<V> | null,
  neededBy: string,
): { key: Serde<K>; value: Serde<V> } {
  return {
    key: keySerde(stage, key, neededBy),
    value: valueSerde({ ...stage, value: known }, value, neededBy),
  }
}

export function tableStore<K, V>(
  name: string,
  stage: Stage<K, unknown>,
  materialized: Materialized<K, V>,
  known: Serde<V> | null,
): StoreBuilder<KeyValueStore<K, V>> {
  return keyValueStoreBuilder(
    name,
    storeSerdes(stage, materialized, known, describeNamed('the table', name)),
  )
}
