// Describes which records must meet in one task. The DSL declares a meeting for each aggregation,
// join and table, and runtime/split-keys.ts stops an application whose records fail to meet.
import type { Serde } from './serdes.ts'

/** Where a changelog record has the time by which its entry meets others. */
export type EntryTime = 'timestamp' | 'window-start' | 'window-timestamp' | 'session-bounds'

/** One input of a meeting. */
export interface Side {
  /** The processor that reports the keys which enter it, or else that emits the `rows`. */
  readonly node: string
  /** Set if the side is a table. Its task reports the updates, with this key serde. */
  readonly rows?: Serde<unknown>
  /** The store that has an entry for each record of this side. */
  readonly stored?: { readonly store: string; readonly time: EntryTime }
}

export interface Meeting {
  /** Describes the operator. */
  readonly by: string
  /**
   * - 'all': any two records of a key must meet.
   * - 'table': the same, unless the table is looked up, which allows a copy in each partition.
   * - 'pair': a record of the first side must meet those of the second.
   * - 'lookup': the same, but the first side enters only the keys that its task's table lacks.
   */
  readonly rule: 'all' | 'table' | 'pair' | 'lookup'
  readonly sides: readonly Side[]
  /** How much earlier and later than a record (of the first side) its partners can be. */
  readonly beforeMs: number
  readonly afterMs: number
}

export const ANY_TIME = { beforeMs: Infinity, afterMs: Infinity } as const

/** Receives the keys of one side in one task. `id` is the serialized key as a binary string. */
export interface KeyWatch {
  /** `isNew` is false if the task's store already had this key and window. */
  enter(id: string, time: number, isNew: boolean): void
  /** Reports that a record at `time` has looked up a row. The key is not serialized. */
  use(key: unknown, time: number, rowTime: number): void
  /** Withdraws a key, because its row or its subscription was deleted. */
  remove(id: string): void
}

/** The watches of one task. */
export interface KeyWatches {
  inputOf(node: string): KeyWatch | null
  rowsOf(node: string): { readonly key: Serde<unknown>; readonly watch: KeyWatch }[]
}
