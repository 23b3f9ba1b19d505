// The Processor API. A processor receives one record at a time. It can forward records, keep state
// in stores and schedule punctuators. Processors are synchronous: use mapValuesAsync or
// foreachAsync for requests and other asynchronous work.
import type { ForwardedRecord, RecordMetadata, StreamRecord } from './record.ts'
import type { DeferredRow } from './deferred-joins.ts'
import type { RowUpdate, TableCache } from './record-cache.ts'
import type { CountLookup } from './record-counts.ts'
import type { StateStore, StoreBuilder } from './state/state-store.ts'
import type { ObservedTime } from './stream-time.ts'
import type { KeyWatch } from './meetings.ts'

/** 'stream-time' advances with the timestamps of the records, 'wall-clock-time' with the clock. */
export type PunctuationType = 'stream-time' | 'wall-clock-time'

/** A scheduled punctuator. */
export interface Cancellable {
  cancel(): void
}

/**
 * The reason why a record was dropped. Unlike in Kafka Streams, records dropped before a
 * repartition topic are counted too.
 */
export type DropReason =
  | 'null-key-or-value'
  | 'null-key-before-repartition'
  | 'late'
  | 'unreadable'
  | 'failed'

/**
 * The interface through which a processor forwards records, accesses state stores and schedules
 * punctuators.
 */
export interface ProcessorContext<KOut = unknown, VOut = unknown> {
  /** The task ID in the form '<sub-topology>_<partition>', as in Kafka Streams. */
  readonly taskId: string
  /**
   * Sends a record to all child processors, or only to the one named `childName`. An error in a
   * child is thrown to the caller only if it stops the application.
   */
  forward(record: ForwardedRecord<KOut, VOut>, childName?: string): void
  /** Returns a store that was connected to this processor. */
  getStateStore<S extends StateStore>(store: StoreBuilder<S>): S
  /** Calls `punctuate` every `intervalMs` milliseconds of stream time or wall-clock time. */
  schedule(
    intervalMs: number,
    type: PunctuationType,
    punctuate: (timestamp: number) => void,
  ): Cancellable
  /**
   * Returns the stream time, which is the highest record timestamp that the task has seen, or -1
   * before its first record. A timestamp counts only once the clock has reached it.
   */
  currentStreamTimeMs(): number
  currentSystemTimeMs(): number
  /** Returns the topic, partition and offset of the current record, or null in a punctuator. */
  recordMetadata(): RecordMetadata | null
  /** Counts a record as dropped. */
  drop(reason: DropReason): void
}

/**
 * Creates a processor. It is called once for each task and returns the function that receives the
 * records.
 */
export type ProcessorSupplier<KIn, VIn, KOut = unknown, VOut = unknown> = (
  context: ProcessorContext<KOut, VOut>,
) => (record: StreamRecord<KIn, VIn>) => void

/** The position of an input record, and its event time. */
export interface TimedInput extends RecordMetadata {
  readonly timestamp: number
}

/** Identifies a result that a join or `suppress` held back. */
export interface HeldResult {
  readonly serializeKey: () => Uint8Array
  readonly timestamp: number
}

/** The extended context that only the built-in DSL operators use. */
export interface OperatorContext<KOut = unknown, VOut = unknown> extends ProcessorContext<
  KOut,
  VOut
> {
  readonly partition: number
  /** Receives the keys that enter this processor. Null if they cannot be split. */
  readonly keys: KeyWatch | null
  forward(record: StreamRecord<KOut, VOut>, childName?: string): void
  /** Returns the timestamp of the current input record, or the time of the current punctuation. */
  timestamp(): number
  /**
   * Returns the observed time with this name. Processors of a task that use the same name share it.
   * `onRelease` is called when the time has advanced without a record.
   */
  observedTime(name: string, onRelease?: () => void): ObservedTime
  /**
   * Forwards the result of an asynchronous call once it and all earlier results are ready. A
   * rejection counts as a failure of the current record. Resolves when the result has been
   * forwarded or its failure has been tolerated.
   *
   * `isFull` receives the number of pending calls. While the `isFull` of the most recent call
   * returns true, the task takes no new records.
   */
  forwardLater(
    record: Promise<StreamRecord<KOut, VOut>>,
    isFull: (calls: number) => boolean,
  ): Promise<void>
  /** Reports, once for each record, that it missed windows of a store because they had closed. */
  readonly reportLate: (store: string, timestamp: number, streamTime: number) => void
  /** Like `drop`, for a record without a key or a value. A missing key also causes a warning. */
  dropIncomplete(key: unknown, reason?: DropReason, cause?: KeylessCause): void
  /** Declares that this node looks up keys in `other`. Both sides pass the same `join`. */
  watchJoin(join: object, other: StoreBuilder): CountLookup
  /** Returns a record that waits for one of these source nodes, because of its later timestamp. */
  laterInput(sources: ReadonlySet<string>): TimedInput | null
  /** Reports that the current record found a table empty, although `row` is in its topic. */
  reportEarlyJoin(row: TimedInput): void
  /** Calls `run` once after `ms`, outside the processing of any record. */
  after(ms: number, run: () => void): Cancellable
  /**
   * Applies the `failedRecords` policy to one failed result, so that the operator can continue with
   * its other results. Rethrows an error that has to stop the application.
   */
  reportFailure(error: unknown): void
  /**
   * Like `reportFailure`, for a failure that has already been reported. It is not counted again and
   * produces no dead letter.
   */
  ignoreFailure(error: unknown): void
  /**
   * Calls `emit`, which forwards a result that was buffered until the current record arrived, and
   * reports any failure. Dead letters for failures in `emit` or downstream identify `result`.
   */
  emitHeldResult(result: HeldResult, emit: () => void): void
  /**
   * Returns the record cache for a store that this processor writes, or null if its updates must be
   * forwarded at once. The task calls `emit` when an update leaves the cache.
   */
  cacheFor(store: string, emit: (update: RowUpdate) => void): TableCache | null
  /** Returns true if a table join has to pass its changes to `defer`. See deferred-joins.ts. */
  isDeferred(join: string): boolean
  /** Collects a change of a row of a deferred join. The task emits the row that `update` returns. */
  defer<Row extends DeferredRow>(
    row: { readonly join: string; readonly id: string },
    update: (earlier: Row | undefined) => Row,
  ): void
  /** True if the task's results, changelogs and offsets are committed atomically. */
  readonly isExactlyOnce: boolean
  /** Returns the updates of a store that are in the record cache, or null if the cache is off. */
  cachedUpdates(store: string): ReadonlyMap<string, RowUpdate> | null
  /** Aborted when the task is closed. */
  readonly closed: AbortSignal
}

export type OperatorSupplier<KIn, VIn, KOut = unknown, VOut = unknown> = (
  context: OperatorContext<KOut, VOut>,
) => (record: StreamRecord<KIn, VIn>) => void

/**
 * Why a record has no key: it arrived without one, a callback returned none, or a callback returned
 * none for a record whose value is undefined too.
 */
export type KeylessCause = 'input' | 'callback' | 'undefined-value'
