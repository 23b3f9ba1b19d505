// The contract of a processor. It receives one record at a time, may forward others, keeps state in
// stores and may be called at intervals. Processors are synchronous: requests and other waiting
// belong into mapValuesAsync or foreachAsync.
import type { RecordMetadata, StreamRecord } from './record.ts'
import type { StateStore, StoreBuilder } from './state/state-store.ts'

/** 'stream-time' advances with the timestamps of the records, 'wall-clock-time' with the clock. */
export type PunctuationType = 'stream-time' | 'wall-clock-time'

/** A scheduled punctuator. */
export interface Cancellable {
  cancel(): void
}

/** Reason why a record was dropped. Unlike Kafka Streams, records dropped before a repartition
 * topic are counted too. */
export type DropReason =
  | 'null-key-or-value'
  | 'null-key-before-repartition'
  | 'late'
  | 'unreadable'
  | 'failed'

/** Access of a processor to its task. */
export interface ProcessorContext<KOut = unknown, VOut = unknown> {
  /** '<sub-topology>_<partition>', as in Kafka Streams. */
  readonly taskId: string
  /** Sends a record to all child processors, or to the one named `childName`. Their errors reach
   * the caller only if they stop the application. */
  forward(record: StreamRecord<KOut, VOut>, childName?: string): void
  /** Returns a store that was connected to this processor. */
  getStateStore<S extends StateStore>(store: StoreBuilder<S>): S
  /** Calls `punctuate` every `intervalMs` milliseconds of the given time. */
  schedule(
    intervalMs: number,
    type: PunctuationType,
    punctuate: (timestamp: number) => void,
  ): Cancellable
  /** Highest record timestamp of the task, or -1 before its first record. */
  currentStreamTimeMs(): number
  currentSystemTimeMs(): number
  /** Origin of the current record; null in a punctuator. */
  recordMetadata(): RecordMetadata | null
  /** Counts a record as dropped. */
  drop(reason: DropReason): void
}

/** Called once for each task. Returns the function that receives the records. */
export type ProcessorSupplier<KIn, VIn, KOut = unknown, VOut = unknown> = (
  context: ProcessorContext<KOut, VOut>,
) => (record: StreamRecord<KIn, VIn>) => void

/** The highest timestamp that an operator has seen. It is committed with the offsets, so a window
 * that has closed stays closed after a restart. */
export interface ObservedTime {
  ms: number
}

/** Identifies a result that a join or `suppress` held back. */
export interface HeldResult {
  readonly serializeKey: () => Uint8Array
  readonly timestamp: number
}

/** What the operators of the DSL get besides. */
export interface OperatorContext<KOut = unknown, VOut = unknown> extends ProcessorContext<
  KOut,
  VOut
> {
  readonly partition: number
  /** Processors of a task that give the same name share it. */
  observedTime(name: string): ObservedTime
  /** For a node that waits: forwards the record when it and all before it are there. A rejection
   * is a failure of the current record. Resolves when the record has gone on, or its failure was
   * accepted. `isFull` gets the number of the task's calls that have not gone on; while that of the
   * latest says so, the task takes no records. */
  forwardLater(
    record: Promise<StreamRecord<KOut, VOut>>,
    isFull: (calls: number) => boolean,
  ): Promise<void>
  /** Runs once after this time, outside of any record's turn. */
  after(ms: number, run: () => void): Cancellable
  /** Applies `failedRecords` to one failed result, so that the operator can continue with its
   * other results. Rethrows an error that has to stop the application. */
  reportFailure(error: unknown): void
  /** As `reportFailure`, for a failure that was reported before: nothing is counted or sent. */
  ignoreFailure(error: unknown): void
  /** Calls `emit`, which forwards a result that was held back until the current record arrived.
   * Reports its failure. Dead letters for failures in it or downstream identify `result`. */
  emitHeldResult(result: HeldResult, emit: () => void): void
  /** Aborted when the task is given up. */
  readonly closed: AbortSignal
}

export type OperatorSupplier<KIn, VIn, KOut = unknown, VOut = unknown> = (
  context: OperatorContext<KOut, VOut>,
) => (record: StreamRecord<KIn, VIn>) => void
