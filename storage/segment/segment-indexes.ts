// Loads the three indexes of a segment from their files and evicts them from memory again. The
// files are derived from the log, so if one is missing or invalid, the loader returns the reason
// and the segment rebuilds them.
import type { FileSystem } from '../fs/fs.ts'
import { readFile } from '../fs/whole-file.ts'
import { OffsetIndex } from './offset-index.ts'
import { type Evictable, SecondChance } from './second-chance.ts'
import { OFFSET_INDEX_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX } from './segment-file.ts'
import { TimeIndex } from './time-index.ts'
import { TxnIndex } from './txn-index.ts'

export interface IndexOwner {
  /** Called when the indexes are evicted from memory. The next use loads them again. */
  indexesDropped(): void
}

export class SegmentIndexes implements Evictable {
  readonly offset: OffsetIndex
  readonly time: TimeIndex
  readonly txn: TxnIndex
  used = true
  /** The bytes that IndexBudget counts for these indexes, or 0 if they are not registered. */
  registeredBytes = 0
  readonly #owner: IndexOwner

  constructor(
    owner: IndexOwner,
    { offset, time, txn }: Pick<SegmentIndexes, 'offset' | 'time' | 'txn'>,
  ) {
    this.#owner = owner
    this.offset = offset
    this.time = time
    this.txn = txn
  }

  bytes(): number {
    return this.offset.memoryBytes() + this.time.memoryBytes() + this.txn.memoryBytes()
  }

  /** Marks the indexes as identical to their files. */
  saved(): void {
    this.offset.changed = this.time.changed = this.txn.changed = false
  }

  evict(): boolean {
    if (this.offset.changed || this.time.changed || this.txn.changed) return false
    this.#owner.indexesDropped()
    return true
  }
}

/**
 * Limits the memory used by the indexes of all logs of a broker. Over the budget, indexes that were
 * not used recently are evicted and then reloaded on their next use. Indexes that are newer than
 * their files, as is usual for the active segment, are never evicted.
 */
export class IndexBudget {
  readonly budgetBytes: number
  bytes = 0
  readonly #indexes = new SecondChance<SegmentIndexes>()

  constructor(budgetBytes = Infinity) {
    this.budgetBytes = budgetBytes
  }

  /** Registers indexes that have the same entries as their files. */
  add(indexes: SegmentIndexes): void {
    this.remove(indexes)
    indexes.registeredBytes = indexes.bytes()
    if (indexes.registeredBytes === 0) return
    this.bytes += indexes.registeredBytes
    this.#indexes.add(indexes)
    while (this.bytes > this.budgetBytes && this.#indexes.evict(1) > 0);
  }

  /** Unregisters indexes that were evicted or must stay in memory. */
  remove(indexes: SegmentIndexes): void {
    this.#indexes.delete(indexes)
    this.bytes -= indexes.registeredBytes
    indexes.registeredBytes = 0
  }
}

/**
 * If a `.log` file is larger than this and its offset index is empty, the index is rebuilt. Either
 * the file holds one large batch, or the index entries were lost.
 */
export const SUSPICIOUS_BYTES = 64 * 1024
export const EMPTY_INDEX = 'the offset index is empty'
/**
 * The reason for rebuilding an empty time index. Either the batches have no timestamps, or the
 * entries were lost.
 */
export const EMPTY_TIME_INDEX = 'the time index is empty'

interface IndexedSegment {
  readonly baseOffset: number
  /** The number of bytes written to the segment's `.log` file, excluding preallocated space. */
  readonly writtenSize: number
  readonly hasTxnIndex: boolean
  pathOf(suffix: string): string
}

/** Returns the indexes, or a string that says why they cannot be used with the log file. */
export function loadIndexes(
  fs: FileSystem,
  segment: IndexedSegment,
  owner: IndexOwner,
): SegmentIndexes | string {
  const logBytes = segment.writtenSize
  const offsetBytes = readFile(fs, segment.pathOf(OFFSET_INDEX_SUFFIX))
  if (offsetBytes === undefined) return 'the offset index is missing'
  const offset = OffsetIndex.decode(segment.baseOffset, offsetBytes, logBytes)
  if (offset === undefined) return 'the offset index is damaged'
  if (offset.count === 0 && logBytes > SUSPICIOUS_BYTES) return EMPTY_INDEX
  const timeBytes = readFile(fs, segment.pathOf(TIME_INDEX_SUFFIX))
  if (timeBytes === undefined) return 'the time index is missing'
  const time = TimeIndex.decode(segment.baseOffset, timeBytes)
  if (time === undefined) return 'the time index is damaged'
  if (time.count === 0 && offset.count > 0) return EMPTY_TIME_INDEX
  const txn = loadTxnIndex(fs, segment)
  if (txn === undefined) return 'the transaction index is damaged'
  const indexes = new SegmentIndexes(owner, { offset, time, txn })
  indexes.saved()
  return indexes
}

/** Returns an empty index if there never was a file, or undefined if it is corrupt or gone. */
export function loadTxnIndex(fs: FileSystem, segment: IndexedSegment): TxnIndex | undefined {
  if (!segment.hasTxnIndex) return new TxnIndex()
  const bytes = readFile(fs, segment.pathOf(TXN_INDEX_SUFFIX))
  return bytes && TxnIndex.decode(segment.baseOffset, bytes)
}
