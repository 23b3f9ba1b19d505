// The log of one partition, like Apache Kafka's UnifiedLog and LocalLog. It appends, writes, syncs,
// rolls, reads, deletes and truncates batches. Requests, high watermarks and replicas are handled
// by its callers.
//
// `append` copies batches into memory, and `flushWrites`, called once per tick, writes them to the
// file. Only written records can be read, and only those below promisedEndOffset are acknowledged.
// A failed write rolls memory back to writtenEndOffset, and the log then rejects writes with
// LogFailure until it is reopened. If it only lacked disk space or file descriptors, `resume` is
// enough.
import { assert } from '../../base/assert.ts'
import { BatchView, MAGIC_V2, nextBatch } from '../../protocol/records/batch.ts'
import { shortageOf } from '../fs/shortage.ts'
import type { ProducerStateManager } from '../producers/producer-state.ts'
import type { Producers } from '../producers/producers.ts'
import type { CleanedSegment } from '../segment/cleaned-segment.ts'
import type { LogContext, LogLimits } from '../segment/log-context.ts'
import { LogDamage, LogFailure, type LogOperation } from '../segment/log-failure.ts'
import type { SegmentList } from '../segment/segment-list.ts'
import { IncompleteSwapError, SegmentSwap } from '../segment/segment-swap.ts'
import type { Segment } from '../segment/segment.ts'
import type { KeptMemory } from '../segment/tail-cache.ts'
import type { AbortedTxn } from '../segment/txn-index.ts'
import type { ArrivalEntry } from './arrivals-file.ts'
import type { SyncWaiter } from './background-sync.ts'
import type { CleanedPart } from './cleaned-part.ts'
import { writeActiveFiles, writeOutdatedIndexes } from './derived-files.ts'
import type { DirectorySync } from './directory-sync.ts'
import type { LeaderEpochs } from './epochs.ts'
import { EMPTY_SLICE, type LogSlice, type ReadOptions, readSlice } from './log-slice.ts'
import {
  isUsable,
  type LogOffsets,
  type LogParts,
  type LogState,
  openParts,
  type PartsOptions,
} from './log-parts.ts'
import { LogSyncer, type SyncOptions } from './log-syncer.ts'
import type { SegmentRoller } from './segment-roller.ts'
import type { TailArena } from './tail-arena.ts'
import { removeSegments, truncateFullySteps, truncateSteps, Truncation } from './truncation.ts'
import { AppendUndo } from './undo.ts'

export interface LogOptions extends PartsOptions, SyncOptions {
  /** Called on the first append after each flushWrites. */
  readonly onDirty?: (log: Log) => void
}

/** Which records a truncation removes: those from an offset on, or all. */
export type TruncationScope = 'end' | 'all'

type ResumePurpose = 'writes' | 'retention'

/** A view of the batch being appended. It can be reused because appends are synchronous. */
const appended = new BatchView(new Uint8Array(0))

/** The log of one partition. Open it with `Log.open`. */
export class Log {
  /** Epochs, sequences and transactions of producers. Call `validate` before an append; the append
   * itself applies the batch. */
  readonly producers: Producers
  readonly leaderEpochs: LeaderEpochs
  /** The compacted part of the log. */
  readonly cleaned: CleanedPart
  readonly #options: LogOptions
  readonly #parts: LogParts
  readonly #context: LogContext
  readonly #segments: SegmentList
  readonly #offsets: LogOffsets
  readonly #arena: TailArena
  readonly #producerState: ProducerStateManager
  readonly #roller: SegmentRoller
  readonly #directory: DirectorySync
  readonly #syncer: LogSyncer

  #state: LogState = 'open'
  #failure: LogFailure | undefined
  /** Rolls back the unwritten appends after a failure. Created when first needed. */
  #undo: AppendUndo | undefined
  /** Set if `resume` was called while the rollback was running. */
  #dueResume: ResumePurpose | undefined
  /** True if the indexes, producer snapshot or leader epochs on disk may be out of date. */
  #isChanged: boolean

  /** Set while a cleaned segment is replacing older ones. */
  #swap: SegmentSwap | undefined
  /** The latest truncation. It stays set until the producer state has been rebuilt. */
  #truncation: Truncation | undefined

  /** Opens a log, or creates one. Throws LogFailure if its files cannot be read or repaired. */
  static open(options: LogOptions): Log {
    return new Log(options, openParts(options))
  }

  private constructor(options: LogOptions, parts: ReturnType<typeof openParts>) {
    const { context, segments, offsets, producerState } = parts
    this.#options = options
    this.#parts = parts
    this.#context = context
    this.#segments = segments
    this.#offsets = offsets
    this.#arena = parts.arena
    this.#producerState = producerState
    this.#roller = parts.roller
    this.#directory = parts.directory
    this.producers = producerState.producers
    this.leaderEpochs = parts.leaderEpochs
    this.cleaned = parts.cleaned
    this.#isChanged = parts.isChanged
    this.#syncer = new LogSyncer(this, parts, options, {
      isChanged: () => this.#isChanged,
      fail: (cause) => this.#fail('sync', cause),
    })
    this.#syncer.advancePromisedEnd()
  }

  get directory(): string {
    return this.#context.directory
  }
  get state(): LogState {
    return this.#state
  }
  /** The first failure, until the log resumes. */
  get failure(): LogFailure | undefined {
    return this.#failure
  }
  /** Whether batches were appended that are not written yet. */
  get dirty(): boolean {
    return this.#offsets.logEndOffset !== this.#offsets.writtenEndOffset && this.#state === 'open'
  }
  get logStartOffset(): number {
    return this.#offsets.logStartOffset
  }
  /** Offset of the next record. Includes records that are not written yet. */
  get logEndOffset(): number {
    return this.#offsets.logEndOffset
  }
  /** The end offset of the records that are written to the file and can therefore be read. */
  get writtenEndOffset(): number {
    return this.#offsets.writtenEndOffset
  }
  /** The end offset of the synced records. */
  get recoveryPoint(): number {
    return this.#offsets.recoveryPoint
  }
  /** The end offset of the records that may be acknowledged and read by consumers. With
   * flush.messages=N, fewer than N records below it are unsynced. */
  get promisedEndOffset(): number {
    return this.#offsets.promisedEndOffset
  }
  /** The first offset from which records may have been lost, or Infinity. See LogOffsets. */
  get gapFrom(): number {
    return this.#offsets.gapFrom
  }
  get limits(): LogLimits {
    return this.#context.limits
  }
  get segmentCount(): number {
    return this.#segments.length
  }

  sizeInBytes(): number {
    return this.#segments.sizeInBytes()
  }

  /** Returns the value for recovery-point-offset-checkpoint. Segments that start below it must have
   * index files, and a reopened log must not end before it. Apache Kafka expects the same. */
  checkpointableRecoveryPoint(): number {
    const point = Math.min(this.#offsets.recoveryPoint, this.#offsets.lastBatchEnd)
    // A clean close has written the index files of the active segment.
    if (this.#state === 'closed' && this.#failure === undefined) return point
    return Math.min(point, this.#roller.firstUnfinished().baseOffset)
  }

  // Accessors for retention, timestamp searches and the cleaner.
  segments(): SegmentList {
    return this.#segments
  }
  context(): LogContext {
    return this.#context
  }
  ends(): { logStartOffset: number; logEndOffset: number; activeBaseOffset: number } {
    const { logStartOffset, logEndOffset } = this
    return { logStartOffset, logEndOffset, activeBaseOffset: this.#segments.active().baseOffset }
  }

  /** Replaces the log's settings. They take effect with the next append. */
  configure(limits: LogLimits): void {
    this.#context.limits = limits
  }

  /** Accepts the log's current contents as complete and forgets any suspected gap. */
  acceptGaps(): void {
    this.#offsets.gapFrom = Infinity
  }

  expireProducers(afterMs = this.#options.producerIdExpirationMs): void {
    this.#producerState.expire(this.#segments, afterMs)
  }

  /** Returns when the written records arrived, by ranges of offsets. */
  arrivals(): ArrivalEntry[] {
    return this.#parts.arrivals.entries(this.#offsets.writtenEndOffset)
  }

  /** Stores new arrival times. After a crash, unstored records count as arriving at the open. */
  storeArrivals(): void {
    if (this.#state === 'open') this.#parts.arrivals.store(this.#offsets.writtenEndOffset)
  }

  // Append and write

  /** Copies the batches in [start, end) into memory, for flushWrites to write. They must already
   * have their offsets and leader epochs (at most `leaderEpoch`) and have passed producer
   * validation. Throws LogFailure if an index of the active segment cannot be read. */
  append(batches: Uint8Array, start: number, end: number, leaderEpoch: number): void {
    for (let at = start; at < end;) {
      const bytes = nextBatch(batches, at, end)
      this.#appendNext(appended.at(batches, at), bytes, leaderEpoch)
      at += bytes
    }
  }

  /** Like `append` for a single batch, but takes ownership of the buffer that it was received in
   * instead of copying it. */
  appendKept(bytes: Uint8Array, leaderEpoch: number, memory: KeptMemory): void {
    const size = nextBatch(bytes, 0, bytes.length)
    assert(size === bytes.length, 'the memory of exactly one batch is kept')
    this.#appendNext(appended.at(bytes, 0), size, leaderEpoch, memory)
  }

  #appendNext(batch: BatchView, bytes: number, leaderEpoch: number, memory?: KeptMemory): void {
    this.#assertOpen('append')
    assert(bytes > 0 && batch.magic === MAGIC_V2, 'appended bytes are whole batches of magic 2')
    assert(batch.baseOffset >= this.#offsets.logEndOffset, 'appended offsets increase')
    assert(
      batch.partitionLeaderEpoch <= leaderEpoch,
      'no appended batch has a later leader epoch than the partition',
    )
    const wasDirty = this.dirty
    try {
      this.#appendBatch(batch, bytes, memory)
    } catch (error) {
      throw this.#fail('append', error)
    }
    if (wasDirty) return
    this.#isChanged = true
    this.#options.onDirty?.(this)
  }

  #appendBatch(batch: BatchView, bytes: number, memory: KeptMemory | undefined): void {
    let active = this.#segments.active()
    const cause = active.rollCause(bytes, batch.maxTimestamp, batch.lastOffset)
    if (cause !== undefined) active = this.#roller.roll(active, batch.baseOffset, cause)
    if (batch.partitionLeaderEpoch >= 0) {
      this.leaderEpochs.assign(batch.partitionLeaderEpoch, batch.baseOffset)
    }
    if (memory === undefined) this.#arena.append(batch, bytes, active, this.#offsets.logEndOffset)
    else this.#arena.keep(batch, memory, active, this.#offsets.logEndOffset)
    active.noteBatch(batch)
    this.#producerState.apply(batch, active)
    this.#offsets.logEndOffset = this.#offsets.lastBatchEnd = batch.nextOffset
  }

  /** Writes the appended batches, with one write per memory block, and the index files of rolled
   * segments. Starts an fsync if flush.messages or flush.ms requires one. */
  flushWrites(): LogFailure | undefined {
    if (!this.dirty) return this.#failure
    try {
      this.#directory.make()
      this.#directory.writeEpochs()
      this.#writeAppended()
      this.#finishRoll()
    } catch (error) {
      return this.#fail('write', error)
    }
    this.#syncer.advancePromisedEnd()
    this.#syncer.flushAlarm.start()
    return this.#failure
  }

  #writeAppended(): void {
    for (let i = this.#arena.firstPending(); ; i++) {
      const block = this.#arena.blockAt(i)
      if (block === undefined) return
      const segment = this.#segments.at(this.#segments.floor(block.segmentBaseOffset))!
      segment.write(block.buffer, block.written, block.used)
      block.written = block.used
      this.#offsets.writtenEndOffset = block.nextOffset
      this.#context.tail.touch(block)
    }
  }

  /** Completes a roll. As in Kafka, the caller does not wait for the fsync that follows. */
  #finishRoll(): void {
    if (this.#roller.finish(this.#offsets.logStartOffset)) this.syncLater(() => undefined)
  }

  // Sync

  /** Syncs everything written so far. Returns when it is on disk. */
  sync(): LogFailure | undefined {
    return this.#change('sync', () => {
      for (const segment of this.#segments.unsynced()) segment.sync()
      if (this.#isChanged) this.#directory.writeEpochs()
      this.#directory.sync()
      this.#syncer.advanceRecoveryPoint(this.#offsets.writtenEndOffset)
    })
  }

  /**
   * Like `sync`, but in the background. Only one background sync runs at a time, and all calls made
   * while it runs share the next sync.
   */
  syncLater(done: SyncWaiter): void {
    this.#syncer.request(done, false)
  }

  // Roll

  /**
   * Seals the active segment, unless it is empty. The next append goes to a new segment. A
   * `nextOffset` beyond the end of the log leaves a gap, as compaction does.
   */
  roll(nextOffset = 0): LogFailure | undefined {
    return this.#change('roll', () => {
      const active = this.#segments.active()
      const offsets = this.#offsets
      if (nextOffset > offsets.logEndOffset)
        offsets.logEndOffset = offsets.writtenEndOffset = nextOffset
      else if (active.size === 0) return
      this.#isChanged = true
      // Create the empty file now. Its name preserves the end offset once older segments are
      // deleted.
      this.#roller.roll(active, this.#offsets.logEndOffset, 'requested').file()
      this.#finishRoll()
    })
  }

  // Read

  /**
   * Reads up to `maxBytes` from one segment, starting with the batch that contains `offset`. With
   * `minOneMessage`, that batch may exceed the limit. Records at or above min(upTo,
   * writtenEndOffset) are not returned. Release the slice once its bytes are sent.
   */
  read(offset: number, maxBytes: number, options: ReadOptions): LogSlice | 'OFFSET_OUT_OF_RANGE' {
    if (offset < this.#offsets.logStartOffset || offset > this.#offsets.logEndOffset)
      return 'OFFSET_OUT_OF_RANGE'
    const writtenEndOffset = this.#offsets.writtenEndOffset
    const end = Math.min(options.upTo ?? Infinity, writtenEndOffset)
    if (offset >= end || this.#state === 'closed') return EMPTY_SLICE
    const { minOneMessage = false, isFinal = false } = options
    try {
      return readSlice(
        { tail: this.#context.tail, arena: this.#arena, segments: this.#segments },
        { offset, end, maxBytes, minOneMessage, isFinal, writtenEndOffset },
      )
    } catch (error) {
      throw this.failedRead(error)
    }
  }

  /** Returns the error to throw for a failed read. Corruption fails the whole log, because any
   * other response could silently omit records. */
  failedRead(cause: unknown): LogFailure {
    if (cause instanceof LogFailure) return cause
    if (cause instanceof LogDamage) return this.#fail('read', cause)
    return new LogFailure(this.directory, 'read', cause)
  }

  /** Visits whole written batches, starting with the one that contains `from`. Stops after
   * `maxBytes` or when `visit` returns false. Returns the offset to continue from, which is
   * writtenEndOffset at the end of the log. */
  forEachBatch(
    from: number,
    visit: (batch: BatchView) => boolean | void,
    maxBytes = Infinity,
  ): number {
    const start = Math.max(from, this.#offsets.logStartOffset)
    const { next, stopped, damage } = this.#segments.walk(start, maxBytes, visit)
    if (damage !== undefined) throw this.failedRead(damage.segment.damageAt(damage.position))
    return stopped ? next : Math.max(next, this.#offsets.writtenEndOffset)
  }

  /** Aborted transactions that overlap [fetchOffset, upperBound). */
  abortedTxns(fetchOffset: number, upperBound: number): AbortedTxn[] {
    try {
      return this.#producerState.abortedTxns(this.#segments, fetchOffset, upperBound)
    } catch (error) {
      throw this.failedRead(error)
    }
  }

  /** Returns the end offset of a leader epoch. See `LeaderEpochs.endOffsetFor`. */
  endOffsetForEpoch(epoch: number): { epoch: number; endOffset: number } | undefined {
    return this.leaderEpochs.endOffsetFor(epoch, this.#offsets.logEndOffset)
  }

  // Delete from the start

  /** Raises logStartOffset to `offset`, which must not exceed writtenEndOffset. Older segments stay
   * until `dropBelowStart`, so that the caller can checkpoint the new start first. */
  moveStartTo(offset: number): void {
    assert(
      offset <= this.#offsets.writtenEndOffset,
      'the log start offset never passes the written records',
    )
    if (offset <= this.#offsets.logStartOffset) return
    this.#offsets.logStartOffset = offset
    this.#isChanged = true
    this.leaderEpochs.truncateFromStart(offset)
  }

  /** Deletes at most `maxSegments` segments below logStartOffset, oldest first. `isStartDurable`
   * means that logStartOffset is checkpointed. If it is not, the first remaining segment's file
   * name is synced before the deletion, because recovery takes the log start from it. */
  dropBelowStart(maxSegments: number, isStartDurable = false): 'more' | 'done' | LogFailure {
    if (this.#state !== 'open') return this.#failure ?? 'done'
    if (this.#segments.floor(this.#offsets.logStartOffset) === 0) return 'done'
    this.endSwap()
    if (this.#failure !== undefined) return this.#failure
    try {
      const below = this.#segments.floor(this.#offsets.logStartOffset)
      const count = Math.min(below, maxSegments)
      if (count === 0) return 'done'
      const next = this.#segments.at(count)!
      if (!isStartDurable && !next.nameSynced) {
        next.file()
        this.#context.fs.syncDirectory(this.directory)
        next.nameIsSynced()
      }
      removeSegments(this.#parts, this.#segments.removeFirst(count))
      return count < below ? 'more' : 'done'
    } catch (error) {
      return this.#fail('delete', error)
    }
  }

  /** Combines moveStartTo and dropBelowStart, for callers that do not checkpoint the start. */
  deleteRecordsBefore(offset: number): LogFailure | undefined {
    if (this.#state !== 'open') return this.#failure
    this.moveStartTo(offset)
    const dropped = this.dropBelowStart(Infinity)
    return dropped instanceof LogFailure ? dropped : undefined
  }

  // Truncate

  /** Removes records from `offset` on. The caller rewrites the recovery point checkpoint. */
  truncateTo(offset: number): LogFailure | undefined {
    return this.beginTruncation(offset) ?? this.#endTruncation()
  }

  /** Removes all records. The log continues at `offset`, also after a restart. */
  truncateFullyAndStartAt(offset: number): LogFailure | undefined {
    return this.beginTruncation(offset, 'all') ?? this.#endTruncation()
  }

  /** Starts truncateTo, or truncateFullyAndStartAt for 'all'. Continue with `truncationStep`. */
  beginTruncation(offset: number, removed: TruncationScope = 'end'): LogFailure | undefined {
    this.endSwap()
    const failure = this.#endTruncation() ?? this.flushWrites()
    if (failure !== undefined || this.#state !== 'open') return failure
    const { logStartOffset, logEndOffset } = this.#offsets
    const isShorter = offset < logEndOffset
    // An empty log keeps its end offset in the name of a new segment.
    const isEmptied = removed === 'all' || (isShorter && offset <= logStartOffset)
    const steps = isEmptied
      ? truncateFullySteps(this.#parts, offset)
      : truncateSteps(this.#parts, offset)
    this.#truncation = new Truncation(steps, this.#context.clock, this.#options.syncSlots)
    this.#state = 'truncating'
    this.#isChanged ||= isEmptied || isShorter
    return undefined
  }

  /** Runs one step of a truncation. After 'waiting', `resume` is called once, later. After 'cut',
   * the caller must rewrite the recovery point checkpoint before the next step. 'over' means that
   * the log is open again, has failed, or was closed. */
  truncationStep(resume: () => void): 'more' | 'cut' | 'waiting' | 'over' {
    if (this.#state !== 'truncating') return 'over'
    try {
      const step = this.#truncation!.step(resume)
      if (step !== 'done') return step
      this.#truncated('done')
    } catch (error) {
      this.#fail('truncate', error)
    }
    return 'over'
  }

  /** Finishes a truncation synchronously. With 'cut' it skips rebuilding the producer state, which
   * is enough before a close, because the next open rebuilds it. */
  #endTruncation(upTo: 'cut' | 'done' = 'done'): LogFailure | undefined {
    if (this.#state !== 'truncating') return undefined
    try {
      this.#truncation!.finish(upTo)
      this.#truncated(upTo)
      return undefined
    } catch (error) {
      return this.#fail('truncate', error)
    }
  }

  #truncated(upTo: 'cut' | 'done'): void {
    if (upTo === 'done') this.#truncation = undefined
    this.#state = 'open'
    this.#syncer.advancePromisedEnd()
    this.storeArrivals()
  }

  // Replace segments with a cleaned one

  /** Starts replacing sealed segments with the cleaned segment built from them, which must be on
   * disk. On failure the log is either unchanged or failed. Reads in flight continue. */
  beginSwap(cleaned: CleanedSegment, old: readonly Segment[]): SegmentSwap {
    this.#assertOpen('clean')
    assert(this.#swap === undefined, 'one swap at a time')
    this.#swap = new SegmentSwap(this.#context, cleaned, old, {
      exchange: (from, to) => {
        this.#isChanged = true
        this.#segments.replace(from, to)
        this.#arena.dropSegments(from[0]!.baseOffset, from.at(-1)!.baseOffset)
      },
      ended: (cause) => this.#swapEnded(old, cause),
    })
    return this.#swap
  }

  /** Finishes a running swap synchronously, before any other change to segment files. */
  endSwap(): void {
    if (this.#state === 'open') this.#finishSwap()
  }

  #finishSwap(): void {
    try {
      this.#swap?.finish()
    } catch (cause) {
      // Either the swap was rolled back and the log continues, or the log has failed.
      this.#reportCleanUp(cause)
    }
  }

  #swapEnded(old: readonly Segment[], cause: unknown): void {
    this.#swap = undefined
    if (cause instanceof IncompleteSwapError) {
      this.#fail('clean', cause)
      // Overwrite any earlier failure, because this one must prevent `resume`.
      this.#failure = new LogFailure(this.directory, 'clean', cause)
    }
    if (cause !== undefined) return
    for (const { baseOffset } of old.slice(1)) {
      try {
        this.#producerState.dropSnapshot(baseOffset)
      } catch (error) {
        this.#reportCleanUp(error)
      }
    }
  }

  // Fail and resume

  #assertOpen(operation: LogOperation): void {
    if (this.#state === 'open') return
    const why = this.#state === 'truncating' ? 'the log is being truncated' : 'the log is closed'
    throw this.#failure ?? new LogFailure(this.directory, operation, why)
  }

  /**
   * Finishes a truncation in progress and writes pending batches, then runs `change` if the log is
   * open.
   */
  #change(operation: LogOperation, change: () => void): LogFailure | undefined {
    const failure = this.#endTruncation() ?? this.flushWrites()
    if (failure !== undefined || this.#state !== 'open') return failure
    try {
      change()
    } catch (error) {
      return this.#fail(operation, error)
    }
    return undefined
  }

  /** Fails the log and starts rolling memory back to match the files. Returns the first failure. */
  #fail(operation: LogOperation, cause: unknown): LogFailure {
    // Any failure during a truncation prevents `resume`, because the truncation is incomplete.
    const during = this.#state === 'truncating' ? 'truncate' : operation
    const failure = new LogFailure(this.directory, during, cause)
    this.#failure ??= failure
    if (!isUsable(this.#state)) return this.#failure
    this.#truncation?.abandon()
    this.#state = 'failed'
    this.#syncer.flushAlarm.stop()
    this.#undo = undefined
    this.#dueResume = undefined
    // If the log is corrupt and has no unwritten appends, skip the undo. It would rebuild the
    // producer state, which would only read the damaged bytes again.
    const isWritten = this.#offsets.logEndOffset === this.#offsets.writtenEndOffset
    if (failure.damage === undefined || !isWritten) this.#undoAppends()
    return this.#failure
  }

  #undoAppends(): void {
    const isClosed = (): boolean => this.#state !== 'failed'
    this.#undo ??= new AppendUndo()
    this.#undo.start(this.#parts, isClosed, (error) => {
      if (isClosed()) return
      if (error === undefined) {
        if (this.#dueResume !== undefined) this.resume(this.#dueResume)
        return
      }
      this.producers.clear()
      this.#reportCleanUp(error)
    })
  }

  #reportCleanUp(cause: unknown): void {
    const { directory, report } = this.#context
    report({ directory, file: directory, what: 'clean-up failed', cause })
  }

  /** Whether a truncation, deletion or segment swap failed, so that the log must be reopened. */
  get isHalfDone(): boolean {
    const operation = this.#failure?.operation
    return operation === 'truncate' || operation === 'delete' || operation === 'clean'
  }

  /** Accepts writes again after a shortage of disk space or file descriptors, without recovering
   * the log from disk. Returns a failure if it cannot resume or the rollback is still running.
   * For 'retention', it opens even if the files of a roll do not fit yet. It must then be resumed
   * again before any other change. */
  resume(purpose: ResumePurpose = 'writes'): LogFailure | undefined {
    if (this.#state === 'open') return this.#resumeRoll()
    if (this.#state !== 'failed') return this.#failure
    this.#finishSwap()
    if (shortageOf(this.#failure) === undefined || this.isHalfDone) return this.#failure
    // The rollback itself may have failed because of the same shortage.
    if (this.#undo === undefined || this.#undo.state === 'none') this.#undoAppends()
    const undo = this.#undo!
    this.#dueResume = undo.state === 'running' ? purpose : undefined
    if (this.#dueResume !== undefined) return this.#failure
    if (undo.state === 'none') return new LogFailure(this.directory, 'open', undo.error)
    try {
      const active = this.#segments.active()
      const size = active.writtenSize === 0 ? 0 : active.file().handle.size()
      assert(size >= active.writtenSize, `${active.path} has the bytes that were written`)
      this.#roller.resume()
    } catch (error) {
      return new LogFailure(this.directory, 'open', error)
    }
    const failure = this.#resumeRoll()
    if (failure !== undefined && (purpose === 'writes' || shortageOf(failure) !== 'space'))
      return failure
    this.#state = 'open'
    this.#failure = undefined
    this.#isChanged = true
    this.#syncer.advancePromisedEnd()
    return failure
  }

  #resumeRoll(): LogFailure | undefined {
    try {
      // This also trims preallocated space from the rolled segments. Recovery after a later crash
      // would mistake those zeros for corruption.
      this.#roller.finish(this.#offsets.logStartOffset)
      return undefined
    } catch (error) {
      return new LogFailure(this.directory, 'open', error)
    }
  }

  // Close

  /** Starts the fsyncs of `close` in the background, for a shutdown that closes many logs. Nothing
   * may be appended afterwards. Calls `done` once. `close` retries and reports any failure. */
  syncAhead(done: () => void): void {
    if (this.#state !== 'open' || this.flushWrites() !== undefined) return done()
    this.#syncer.syncAhead(done)
  }

  /**
   * Writes the files of a clean close without a full sync. The caller may ignore a returned error,
   * because `close` tries again.
   */
  finish(): unknown {
    this.endSwap()
    const failure = this.#endTruncation('cut') ?? this.flushWrites()
    if (failure !== undefined || this.#state !== 'open') return undefined
    try {
      // Sealed segments may still lack index files after an earlier failure.
      this.#roller.finish(this.#offsets.logStartOffset)
      this.#roller.finishExpired()
      this.#segments.active().trim()
      if (!this.#directory.isMade) return undefined
      if (this.#isChanged) writeActiveFiles(this.#parts, this.#truncation === undefined)
      this.#isChanged = false
      writeOutdatedIndexes(this.#parts)
      this.storeArrivals()
    } catch (error) {
      return error
    }
    return undefined
  }

  /**
   * Closes cleanly: writes pending records, indexes, leader epochs and the producer snapshot, and
   * syncs the records. Reads in flight stay valid.
   */
  close(): LogFailure | undefined {
    if (this.#state === 'closed') return this.#failure
    const unwritten = this.finish()
    // Acknowledged records are synced even if there was no space for the derived files.
    let failure = this.sync()
    if (unwritten !== undefined && this.#state === 'open') failure = this.#fail('close', unwritten)
    this.abandon()
    return failure
  }

  /** Closes files and frees memory without writing anything, for example before a deletion. */
  abandon(): void {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    this.#syncer.flushAlarm.stop()
    this.#arena.clear()
    this.#swap?.abandon()
    this.#truncation?.abandon()
    for (const segment of this.#segments) segment.close()
  }
}
