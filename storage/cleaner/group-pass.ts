// The second pass of a compaction, for one group of segments. It copies the surviving records into
// one new segment in bounded steps, and then swaps that segment in for the group.
import type { Log } from '../log/log.ts'
import type { Segment } from '../segment/segment.ts'
import type { BatchFilter } from './batch-filter.ts'
import { BatchReader, LogCleaningError } from './batch-reader.ts'
import { CleanedSegment } from '../segment/cleaned-segment.ts'
import type { SegmentSwap } from '../segment/segment-swap.ts'
import type { CleanedTransactionMetadata } from './transactions.ts'

/** The extra work counted for each record, because its key must be hashed. */
const RECORD_WORK_BYTES = 100
/** The work counted for one chunk of a large batch. */
const CHUNK_WORK_BYTES = 128 * 1024

export interface GroupPassOptions {
  readonly log: Log
  readonly group: readonly Segment[]
  /** The base offset of the segment after the group. */
  readonly end: number
  readonly filter: BatchFilter
  readonly transactions: CleanedTransactionMetadata
  readonly bufferBytes: number
}

export class GroupPass {
  bytesRead = 0
  bytesWritten = 0
  readonly #options: GroupPassOptions
  readonly #cleaned: CleanedSegment
  #index = 0
  #reader: BatchReader | undefined
  /**
   * The filtering of a large batch in chunks, if one is in progress. The batch's bytes stay valid
   * until the reader's `next` is called.
   */
  #largeBatchFilter: Generator<void, Uint8Array | string | undefined> | undefined
  /** The write buffer is full. */
  #isFull = false
  #swap: SegmentSwap | undefined

  constructor(options: GroupPassOptions) {
    const { log, group, bufferBytes } = options
    this.#options = options
    this.#cleaned = new CleanedSegment(log.context(), group[0]!.baseOffset, bufferBytes)
  }

  /** Whether all segments of the group are still in the log. */
  isCurrent(): boolean {
    return this.#options.group.every((segment) => !segment.closed)
  }

  /**
   * Copies about `workBytes`. Returns 'copied' at the end. After 'blocked', call `runPendingIo`.
   */
  step(workBytes: number): 'more' | 'blocked' | 'copied' {
    for (let left = workBytes; left > 0;) {
      this.#reader ??= this.#nextReader()
      if (this.#reader === undefined) return 'copied'
      const cost = this.#copyNext(this.#reader)
      if (cost === 'loading') return 'blocked'
      if (this.#isFull) return 'blocked'
      if (cost === 0) this.#reader = undefined
      left -= cost
    }
    return 'more'
  }

  /** Does the background read or write that the next step needs. Calls `done` later. */
  runPendingIo(done: (error: Error | null) => void): void {
    if (!this.#isFull) return this.#reader!.load(done)
    this.#isFull = false
    this.#cleaned.write(done)
  }

  /** Syncs the new segment. Calls `done` later. */
  finish(done: (error: Error | null) => void): void {
    this.#cleaned.finish(done)
  }

  /**
   * Runs one step of the swap. If the step returns 'waiting', `resume` is called later. If the step
   * throws, the log is either unchanged or marked as failed.
   */
  swap(resume: () => void): 'more' | 'waiting' | 'done' {
    const { log, group } = this.#options
    try {
      this.#swap ??= log.beginSwap(this.#cleaned, group)
      return this.#swap.step(resume)
    } catch (cause) {
      throw new LogCleaningError(group[0]!.path, cause)
    }
  }

  /** Cancels the pass. A swap that has started is completed, unless the log is closed. */
  abandon(): void {
    const { log } = this.#options
    if (log.state === 'open') log.endSwap()
    if (this.#swap === undefined || this.#swap.isUndone) this.#cleaned.remove()
  }

  #nextReader(): BatchReader | undefined {
    const { log, group, end, bufferBytes } = this.#options
    const segment = group[this.#index++]
    if (segment === undefined) return undefined
    const next = group[this.#index]?.baseOffset ?? end
    this.#options.transactions.addAborted(log.abortedTxns(segment.baseOffset, next))
    return new BatchReader(segment, 0, bufferBytes)
  }

  /**
   * Copies the next batch or chunk. Returns the amount of work done, 0 at the end of the segment,
   * or 'loading' if the next batch is still being read.
   */
  #copyNext(reader: BatchReader): number | 'loading' {
    if (this.#largeBatchFilter !== undefined) {
      const step = this.#largeBatchFilter.next()
      if (step.done === true) {
        this.#largeBatchFilter = undefined
        this.#appendFiltered(reader, step.value)
      }
      return CHUNK_WORK_BYTES
    }
    const batch = reader.next()
    if (batch === 'loading') return batch
    if (batch === undefined) return 0
    const { sizeInBytes, recordCount } = batch
    const { filter } = this.#options
    this.bytesRead += sizeInBytes
    const records = filter.smallRecordBytes(batch)
    if (records === undefined) {
      this.#largeBatchFilter = filter.filterInChunks(batch, this.#cleaned.txnIndex())
      return sizeInBytes
    }
    this.#appendFiltered(reader, filter.filter(batch, records, this.#cleaned.txnIndex()))
    return sizeInBytes + recordCount * RECORD_WORK_BYTES
  }

  /** Appends `left`, the filtered batch. A string is the reason why the batch cannot be read. */
  #appendFiltered(reader: BatchReader, left: Uint8Array | string | undefined): void {
    if (typeof left === 'string') throw reader.fault(left)
    if (left === undefined) return
    this.#isFull = !this.#cleaned.append(left)
    this.bytesWritten += left.length
  }
}
