// One segment of a log, like Apache Kafka's LogSegment: a sequence of batches in a `.log` file
// (log-file.ts) with its offset, time and transaction indexes. It updates the indexes on append and
// truncation, tracks its timestamps, and knows whether the index files are out of date.
//
// Indexes are loaded on first use, checked against the batches, and rebuilt if they are wrong. They
// are evicted from memory when the budget shared by all logs is exceeded (segment-indexes.ts).
import { assert } from '../../base/assert.ts'
import { type BatchView, RECORD_BATCH_OVERHEAD } from '../../protocol/records/batch.ts'
import { join } from '../fs/path.ts'
import { readFile, removeFile, writeFile } from '../fs/whole-file.ts'
import type { VisitBatch } from './batch-scan.ts'
import type { SharedFile } from './open-files.ts'
import { type LogContext, type RollCause, rollJitterMs } from './log-context.ts'
import { LogDamage } from './log-failure.ts'
import { LogFile, type LeasedRegion } from './log-file.ts'
import { MAX_RELATIVE_OFFSET, OFFSET_INDEX_ENTRY_BYTES, OffsetIndex } from './offset-index.ts'
import * as names from './segment-file.ts'
import {
  EMPTY_INDEX,
  EMPTY_TIME_INDEX,
  type IndexOwner,
  loadIndexes,
  loadTxnIndex,
  SegmentIndexes,
} from './segment-indexes.ts'
import { TIME_INDEX_ENTRY_BYTES, TimeIndex } from './time-index.ts'
import { TxnIndex } from './txn-index.ts'

const LOOKUP_WINDOW_BYTES = 8 * 1024
const SCAN_WINDOW_BYTES = 64 * 1024
/** How many bytes after the last time index entry are checked for a larger timestamp. */
const TIME_CHECK_BYTES = 1024 * 1024

export interface BatchExtent {
  baseOffset: number
  lastOffset: number
  bytes: number
}

interface SegmentOrigin {
  /** Default: a new random value. */
  readonly rollJitterMs?: number
  /** Length of an existing file. */
  readonly bytes?: number
  /** Appended to the normal file names while a compaction or swap is incomplete. */
  readonly nameSuffix?: string
  /** True if a `.txnindex` file exists. */
  readonly hasTxnIndex?: boolean
}

/**
 * Which index files `writeIndexes` syncs. 'aborted' syncs only the transaction index, because
 * recovery cannot detect that it is missing. With 'none', the caller syncs them.
 */
type SyncedIndexes = 'all' | 'aborted' | 'none'

export class Segment implements IndexOwner {
  readonly baseOffset: number
  readonly rollJitterMs: number
  /** The number of bytes appended, including those not written yet. */
  size: number
  /** True if a `.txnindex` file exists. */
  hasTxnIndex: boolean
  /** True if an index was rebuilt in memory and its file must be rewritten. */
  indexesDiffer = false
  readonly #context: LogContext
  readonly #file: LogFile
  /** undefined while the indexes are not loaded. */
  #indexes: SegmentIndexes | undefined
  #indexSuffix: string
  #areIndexFilesRemoved = false
  /** The bytes appended since the last offset index entry. */
  #bytesSinceEntry = 0

  /** The wall-clock time at which this object was created or the segment was emptied. */
  #createdMs: number
  /**
   * The largest timestamp of the first batch. undefined if the segment is empty or not read yet.
   */
  #firstTimestamp: number | undefined
  /** The largest timestamp. undefined if not read yet, or -1 if no record has a timestamp. */
  #maxTimestamp: number | undefined
  /**
   * When the first records were written, by the log's ArrivalClock, or -1 if there were none. The
   * time survives compaction and restarts (log/arrivals.ts).
   */
  firstArrivalMs = -1
  /** Like `firstArrivalMs`, but of the last records. */
  lastArrivalMs = -1
  /** Last offset of the batch with the largest timestamp. */
  #offsetOfMaxTimestamp = -1

  private constructor(context: LogContext, baseOffset: number, origin: SegmentOrigin) {
    const { bytes, nameSuffix = '', hasTxnIndex = false } = origin
    this.baseOffset = baseOffset
    this.rollJitterMs = origin.rollJitterMs ?? rollJitterMs(context)
    this.size = bytes ?? 0
    this.hasTxnIndex = hasTxnIndex
    this.#context = context
    this.#file = new LogFile(context, baseOffset, { bytes, nameSuffix })
    this.#indexSuffix = nameSuffix
    this.#createdMs = context.clock.now()
  }

  /** Creates an empty segment. Its file is created by the first write or by `file`. */
  static create(context: LogContext, baseOffset: number): Segment {
    const segment = new Segment(context, baseOffset, {})
    segment.beginReplay()
    return segment
  }

  /** Creates a Segment for an existing file of `bytes` bytes. */
  static existing(
    context: LogContext,
    baseOffset: number,
    found: SegmentOrigin & { readonly bytes: number },
  ): Segment {
    return new Segment(context, baseOffset, found)
  }

  get path(): string {
    return this.#file.path
  }
  pathOf(suffix: string): string {
    if (suffix === names.LOG_SUFFIX) return this.#file.path
    const name = names.segmentFileName(this.baseOffset, suffix + this.#indexSuffix)
    return join(this.#context.directory, name)
  }

  /** Bytes in the file. */
  get writtenSize(): number {
    return this.#file.written
  }
  get hasUnsyncedBytes(): boolean {
    return this.#file.hasUnsyncedBytes
  }
  get hasFile(): boolean {
    return this.#file.isThere
  }
  /** Whether the file's directory entry is durable. */
  get nameSynced(): boolean {
    return this.#file.nameSynced
  }
  get isPreallocated(): boolean {
    return this.#file.isPreallocated
  }
  /** Whether the segment was deleted or its log was closed. */
  get closed(): boolean {
    return this.#file.isClosed
  }

  /** Returns the open file, creating it on first use. Retain it to use it after this tick. */
  file(): SharedFile {
    return this.#file.open()
  }

  /**
   * Returns bytes [position, position + length) as a region to read or send later. Release the
   * lease afterwards. `isFinal` means that no truncation can remove the bytes.
   */
  region(position: number, length: number, isFinal: boolean): LeasedRegion {
    return this.#file.region(position, length, isFinal)
  }

  nameIsSynced(): void {
    assert(this.hasFile, 'a durable name belongs to a file')
    this.#file.nameSynced = true
  }

  // Append, write and sync

  /** Returns why a batch has to go to a new segment by Kafka's rules, or undefined if it fits. */
  rollCause(batchBytes: number, maxTimestamp: number, lastOffset: number): RollCause | undefined {
    const { segmentBytes, segmentMs, segmentIndexBytes } = this.#context.limits
    if (this.size > segmentBytes - batchBytes) return 'segment.bytes'
    if (lastOffset - this.baseOffset > MAX_RELATIVE_OFFSET) return 'offset-range'
    if (this.size > 0 && this.#ageMs(maxTimestamp) > segmentMs - this.rollJitterMs)
      return 'segment.ms'
    const { offset, time } = this.indexes()
    const isFull =
      offset.count >= Math.floor(segmentIndexBytes / OFFSET_INDEX_ENTRY_BYTES) ||
      time.count >= Math.floor(segmentIndexBytes / TIME_INDEX_ENTRY_BYTES) - 1
    return isFull ? 'segment.index.bytes' : undefined
  }

  /**
   * Returns the segment's age: `messageTimestamp` minus the first batch's timestamp. If the first
   * batch has no timestamp, or either is beyond 2^53, returns the time since `#createdMs`. With
   * `agesByArrival`, timestamps do not count.
   */
  #ageMs(messageTimestamp: number): number {
    if (this.#context.limits.agesByArrival === true) {
      // The batches of one write arrive together, so only the first of them reads the clock.
      return this.size > this.writtenSize ? 0 : this.sinceFirstArrivalMs()
    }
    const first = this.firstBatchTimestamp() ?? -1
    const age = messageTimestamp - first
    return first >= 0 && Number.isFinite(age) ? age : this.#context.clock.now() - this.#createdMs
  }

  /** Updates the size, timestamps and indexes for a batch that is appended. */
  noteBatch(batch: BatchView): void {
    const { offset, time } = this.indexesToChange()
    const { maxTimestamp } = batch
    if (this.size === 0) this.#firstTimestamp = maxTimestamp
    if (maxTimestamp > this.maxTimestamp()) {
      this.#maxTimestamp = maxTimestamp
      this.#offsetOfMaxTimestamp = batch.lastOffset
    }
    if (this.#bytesSinceEntry > this.#context.limits.indexIntervalBytes) {
      offset.append(batch.lastOffset, this.size)
      time.maybeAppend(this.maxTimestamp(), this.#offsetOfMaxTimestamp)
      this.#bytesSinceEntry = 0
    }
    const bytes = batch.sizeInBytes
    this.#bytesSinceEntry += bytes
    this.size += bytes
  }

  /** Restores the byte count since the last index entry, before appending to a reopened log. */
  resumeAppends(): void {
    const { offset } = this.indexes()
    const last = offset.count === 0 ? 0 : offset.positionAt(offset.count - 1)
    this.#bytesSinceEntry = this.size - last
  }

  /**
   * Writes the bytes of `from` between `start` and `end` to the end of the file. The batches must
   * already have been recorded with `noteBatch`.
   */
  write(from: Uint8Array, start: number, end: number): void {
    this.#file.write(from, start, end)
    this.lastArrivalMs = this.#context.arrivalClock.now()
    if (this.firstArrivalMs === -1) this.firstArrivalMs = this.lastArrivalMs
  }

  /** Writes the first `bytes` of `from` in the background. Only one write may run at a time. */
  writeLater(from: Uint8Array, bytes: number, done: (error: Error | null) => void): void {
    this.#file.writeLater(from, bytes, done)
  }

  /** Releases unused preallocated space. Nothing is appended afterwards. */
  trim(): void {
    this.#file.trim()
  }

  sync(): void {
    this.#file.sync()
  }

  /** Like `sync`, but in the background. Bytes written in the meantime need another sync. */
  syncLater(done: (error: Error | null) => void): void {
    this.#file.syncLater(done)
  }

  /**
   * Treats the whole file as unsynced, because after an unclean shutdown it may be only in the page
   * cache.
   */
  distrust(): void {
    this.#file.markUnsynced()
  }

  // Look up

  /**
   * Returns the position of the first batch with a record at or after `offset`, or writtenSize.
   * Throws LogDamage if it finds invalid bytes. If there is such a batch, it fills `found`.
   */
  positionOf(offset: number, found?: BatchExtent): number {
    if (offset <= this.baseOffset) {
      if (found !== undefined && this.writtenSize > 0) Object.assign(found, this.batchAt(0))
      return 0
    }
    for (let isRebuilt = false; ; isRebuilt = true) {
      const index = this.indexes().offset
      const entry = index.lookup(offset)
      const from = entry < 0 ? 0 : index.positionAt(entry)
      if (from >= this.writtenSize) return this.writtenSize
      // The batch that the entry names must end with the entry's offset.
      let trusted = entry < 0
      // Without this check, a batch whose corrupt base offset is too low would be skipped.
      let isInOrder = true
      let end = this.baseOffset
      const { position, damaged } = this.#file.scan(from, LOOKUP_WINDOW_BYTES, (batch) => {
        trusted ||= batch.lastOffset === index.offsetAt(entry)
        isInOrder = batch.baseOffset >= end
        end = batch.nextOffset
        if (found !== undefined && end > offset) copyExtent(batch, found)
        return trusted && isInOrder && end <= offset
      })
      if (trusted && isInOrder && !damaged) return position
      if (trusted || isRebuilt) throw this.damageAt(position)
      this.rebuildIndexes('an offset index entry does not match any batch')
    }
  }

  /** The batch that begins at `position`. */
  batchAt(position: number): BatchExtent {
    const found = { baseOffset: -1, lastOffset: -1, bytes: 0 }
    this.scan(position, RECORD_BATCH_OVERHEAD, (batch) => {
      copyExtent(batch, found)
      return false
    })
    assert(found.bytes > 0, `a batch begins at byte ${position} of ${this.path}`)
    return found
  }

  /**
   * Returns the base offset of the batch that contains the byte at `position`, or -1 if it cannot
   * be read. `from` is the position of any batch up to that one.
   */
  baseOffsetAround(position: number, from: number): number {
    if (this.closed) return -1
    const { offset: index } = this.indexes()
    const entry = index.firstFrom(position + 1) - 1
    const start = Math.max(from, entry < 0 ? 0 : index.positionAt(entry))
    let found = -1
    this.#file.scan(start, LOOKUP_WINDOW_BYTES, (batch, at) => {
      if (at + batch.sizeInBytes > position) found = batch.baseOffset
      return found < 0
    })
    return found
  }

  /** Returns the offset after the last written batch, or baseOffset if the segment is empty. */
  lastBatchEnd(): number {
    const { offset } = this.indexes()
    const from = offset.count === 0 ? 0 : offset.positionAt(offset.count - 1)
    let end = this.baseOffset
    if (this.writtenSize === 0) return end
    this.scan(from, LOOKUP_WINDOW_BYTES, (batch) => {
      end = batch.nextOffset
    })
    return end
  }

  /**
   * Visits the headers of written batches, starting at `from`, and returns where it stopped. Throws
   * LogDamage if it finds invalid bytes.
   */
  scan(from: number, windowBytes: number, visit: VisitBatch): number {
    const { position, damaged } = this.#file.scan(from, windowBytes, visit)
    if (damaged) throw this.damageAt(position)
    return position
  }

  /** Visits whole written batches, starting at position `from`. Returns where it stopped. */
  scanWhole(from: number, window: Buffer, visit: VisitBatch): number {
    return this.#file.scanWhole(from, window, visit)
  }

  damageAt(position: number): LogDamage {
    return new LogDamage(this.path, position, 'no valid record batch found')
  }

  // Timestamps

  /** Returns 0 if no record has been written. */
  sinceFirstArrivalMs(): number {
    return this.firstArrivalMs === -1 ? 0 : this.#context.arrivalClock.now() - this.firstArrivalMs
  }

  /** Returns 0 while records wait to be written, and Infinity if there are no records. */
  sinceLastArrivalMs(): number {
    if (this.size === 0) return Infinity
    return this.size > this.writtenSize ? 0 : this.#context.arrivalClock.now() - this.lastArrivalMs
  }

  /** Largest timestamp, -1 when no record has one. */
  maxTimestamp(): number {
    if (this.#maxTimestamp === undefined) {
      const { time } = this.indexes()
      // If loading rebuilt the index, that has already set the timestamp.
      const rebuilt = this.#maxTimestamp as number | undefined
      if (rebuilt !== undefined) return rebuilt
      this.#maxTimestamp = time.lastTimestamp()
      this.#offsetOfMaxTimestamp = time.count === 0 ? -1 : time.offsetAt(time.count - 1)
    }
    return this.#maxTimestamp
  }

  /** Last offset of the batch with the largest timestamp. */
  offsetOfMaxTimestamp(): number {
    this.maxTimestamp()
    return this.#offsetOfMaxTimestamp
  }

  /** Largest timestamp of the first batch; undefined in an empty segment. */
  firstBatchTimestamp(): number | undefined {
    if (this.#firstTimestamp === undefined && this.writtenSize > 0) {
      this.scan(0, LOOKUP_WINDOW_BYTES, (batch) => {
        this.#firstTimestamp = batch.maxTimestamp
        return false
      })
    }
    return this.#firstTimestamp
  }

  /**
   * Reads the largest timestamp of an active segment. Its time index does not cover the batches
   * after the last entry.
   */
  readMaxTimestamp(): void {
    const { offset, time } = this.indexes()
    this.#maxTimestamp = undefined
    let largest = this.maxTimestamp()
    // An empty segment has no batches to scan.
    if (this.writtenSize === 0) return
    const entry = time.count === 0 ? -1 : offset.lookup(time.offsetAt(time.count - 1))
    this.scan(entry < 0 ? 0 : offset.positionAt(entry), LOOKUP_WINDOW_BYTES, (batch) => {
      if (batch.maxTimestamp <= largest) return
      largest = batch.maxTimestamp
      this.#maxTimestamp = largest
      this.#offsetOfMaxTimestamp = batch.lastOffset
    })
  }

  /**
   * Whether a time index entry points to a batch with that timestamp. Kafka before 3.7 stores the
   * record's offset, and later versions store the last offset of its batch.
   */
  isTimeEntryTrue(time: TimeIndex, entry: number): boolean {
    const offset = time.offsetAt(entry)
    const position = this.positionOf(offset)
    if (position >= this.writtenSize) return false
    let isTrue = false
    this.scan(position, LOOKUP_WINDOW_BYTES, ({ baseOffset, maxTimestamp }) => {
      isTrue = baseOffset <= offset && maxTimestamp === time.timestampAt(entry)
      return false
    })
    return isTrue
  }

  // Indexes

  /**
   * Returns the indexes, loading them if needed. Do not store them, because they may be evicted.
   */
  indexes(): SegmentIndexes {
    const indexes = this.#indexes ?? this.#loadIndexes()
    indexes.used = true
    return indexes
  }

  /**
   * Returns the indexes for modification. They stay in memory until they are written, because the
   * index files would look corrupt if they were reloaded without the newest batches.
   */
  indexesToChange(): SegmentIndexes {
    const indexes = this.indexes()
    indexes.offset.changed = true
    // Under memory pressure, the indexes may have been evicted as soon as they were loaded.
    this.#indexes = indexes
    return indexes
  }

  #loadIndexes(): SegmentIndexes {
    const loaded = loadIndexes(this.#context.fs, this, this)
    if (typeof loaded === 'string') {
      this.rebuildIndexes(loaded)
    } else {
      this.#setIndexes(loaded)
      if (!this.#isTimeIndexValid(loaded.time)) {
        this.rebuildIndexes('the time index does not match the batches')
      }
    }
    const indexes = this.#indexes
    assert(indexes !== undefined, 'a segment has its indexes')
    // Under memory pressure, `add` evicts the indexes at once, and only the caller keeps them.
    if (indexes === loaded) this.#context.indexes.add(indexes)
    return indexes
  }

  /**
   * Verifies a time index, which has no checksum although retention and timestamp searches rely on
   * it. The last entry must match its batch. A larger timestamp shortly after that batch means that
   * the index has lost its end.
   */
  #isTimeIndexValid(time: TimeIndex): boolean {
    const last = time.count - 1
    const from = last < 0 ? 0 : this.positionOf(time.offsetAt(last))
    if (last >= 0 && from >= this.writtenSize) return false
    let isTrue = true
    this.scan(from, LOOKUP_WINDOW_BYTES, (batch, at) => {
      isTrue =
        last >= 0 && at === from
          ? batch.baseOffset <= time.offsetAt(last) && batch.maxTimestamp === time.lastTimestamp()
          : batch.maxTimestamp <= time.lastTimestamp()
      return isTrue && at < from + TIME_CHECK_BYTES
    })
    return isTrue
  }

  /** Whether any aborted transaction ends in this segment. */
  get hasAbortedTxns(): boolean {
    return this.#indexes === undefined ? this.hasTxnIndex : this.#indexes.txn.count > 0
  }

  /** Replaces a transaction index that does not match the batches. Keeps entries that were added
   * since it was read from its file. */
  replaceTxnIndex(txn: TxnIndex): void {
    const { offset, time, txn: old } = this.indexes()
    txn.take(old)
    txn.changed = true
    this.#setIndexes(new SegmentIndexes(this, { offset, time, txn }))
    this.indexesDiffer = true
    const cause = this.hasTxnIndex
      ? 'the file does not match the aborted transactions in the log'
      : 'the file is missing'
    this.#reportRebuilt(names.TXN_INDEX_SUFFIX, cause)
  }

  /** Clears size, timestamps and indexes. `noteBatch` then counts every batch in the file again. */
  beginReplay(): void {
    this.#restart(new TxnIndex())
  }

  #restart(txn: TxnIndex): void {
    const offset = new OffsetIndex(this.baseOffset)
    // Any existing index files no longer match.
    offset.changed = true
    const time = new TimeIndex(this.baseOffset)
    this.#setIndexes(new SegmentIndexes(this, { offset, time, txn }))
    this.#firstTimestamp = undefined
    this.#maxTimestamp = this.#offsetOfMaxTimestamp = -1
    this.#bytesSinceEntry = this.size = 0
  }

  /** Rebuilds the offset and time index from the batches. Aborted transactions are kept. */
  rebuildIndexes(cause: string): void {
    const size = this.size
    const firstTimestamp = this.#firstTimestamp
    const maxTimestamp = this.#maxTimestamp ?? -1
    const offsetOfMaxTimestamp = this.#offsetOfMaxTimestamp
    const txn = this.#indexes?.txn ?? loadTxnIndex(this.#context.fs, this)
    if (txn === undefined) {
      // Opening the log rebuilds a corrupt transaction index, so this one was damaged since then.
      const path = this.pathOf(names.TXN_INDEX_SUFFIX)
      throw new LogDamage(path, 0, 'the transaction index is missing or corrupt')
    }
    this.#restart(txn)
    this.indexesDiffer = true
    try {
      this.#replay()
      // The scan cannot see batches that are appended but not written yet, so keep their timestamp.
      if (size > this.writtenSize && maxTimestamp > this.maxTimestamp()) {
        this.#maxTimestamp = maxTimestamp
        this.#offsetOfMaxTimestamp = offsetOfMaxTimestamp
      }
    } catch (error) {
      // Later lookups must not trust a partial index.
      this.indexesDropped()
      throw error
    } finally {
      this.#firstTimestamp = firstTimestamp
      this.size = size
    }
    // One large batch, or batches without timestamps, need no entries: nothing was lost.
    if (cause === EMPTY_INDEX && this.indexes().offset.count === 0) return
    if (cause === EMPTY_TIME_INDEX && this.maxTimestamp() < 0) return
    this.#reportRebuilt(names.OFFSET_INDEX_SUFFIX, cause)
  }

  #replay(): void {
    let end = this.baseOffset
    this.scan(0, SCAN_WINDOW_BYTES, (batch, position) => {
      const { baseOffset, lastOffset } = batch
      const isPossible = baseOffset >= end && lastOffset - this.baseOffset <= MAX_RELATIVE_OFFSET
      if (!isPossible) throw this.damageAt(position)
      end = lastOffset + 1
      this.noteBatch(batch)
    })
  }

  #reportRebuilt(suffix: string, cause: string): void {
    const { directory, report } = this.#context
    report({ directory, file: this.pathOf(suffix), what: 'index rebuilt', cause })
  }

  #setIndexes(indexes: SegmentIndexes | undefined): void {
    if (this.#indexes !== undefined) this.#context.indexes.remove(this.#indexes)
    this.#indexes = indexes
  }

  /** Evicts the indexes from memory. The next use loads them from their files. */
  indexesDropped(): void {
    this.#setIndexes(undefined)
  }

  // Index files

  /**
   * Writes the index files, after adding a final time index entry for the largest timestamp.
   * `isKnown` skips files that already have the same content. `isTxnFirst` makes the transaction
   * index durable before the offset and time indexes are written, because recovery notices a
   * missing offset or time index, but not a missing transaction index.
   */
  writeIndexes(how: {
    readonly sync: SyncedIndexes
    readonly isKnown?: boolean
    readonly isTxnFirst?: boolean
  }): void {
    const { sync, isTxnFirst = false, isKnown = isTxnFirst } = how
    const { fs, directory } = this.#context
    const indexes = this.indexes()
    const { offset, time, txn } = indexes
    time.maybeAppend(this.maxTimestamp(), this.#offsetOfMaxTimestamp)
    const txnPath = this.pathOf(names.TXN_INDEX_SUFFIX)
    if (isTxnFirst && txn.count > 0) {
      writeFile(fs, txnPath, txn.encode(), true)
      fs.syncDirectory(directory)
    }
    this.#areIndexFilesRemoved = false
    const write = (path: string, bytes: Buffer, synced: boolean): void => {
      if (isKnown && readFile(fs, path)?.equals(bytes) === true) return
      writeFile(fs, path, bytes, synced)
    }
    write(this.pathOf(names.OFFSET_INDEX_SUFFIX), offset.encode(), sync === 'all')
    write(this.pathOf(names.TIME_INDEX_SUFFIX), time.encode(), sync === 'all')
    if (txn.count > 0) write(txnPath, txn.encode(), sync !== 'none')
    else if (this.hasTxnIndex) removeFile(fs, txnPath)
    this.hasTxnIndex = txn.count > 0
    // Under memory pressure, `indexes()` may return new objects, loaded from the new files.
    this.indexes().saved()
    this.#context.indexes.add(this.indexes())
    this.indexesDiffer = false
  }

  /**
   * Removes the index files before a truncation, so that even after a crash no entry points to a
   * batch that was removed or replaced.
   */
  removeIndexFiles(): void {
    if (this.#areIndexFilesRemoved) return
    // Keep the indexes in memory, because they cannot be reloaded once their files are removed.
    this.indexesToChange()
    for (const suffix of names.INDEX_SUFFIXES) removeFile(this.#context.fs, this.pathOf(suffix))
    this.#areIndexFilesRemoved = true
    this.hasTxnIndex = false
  }

  /**
   * Returns the paths of the offset index, the time index and, if there is one, the transaction
   * index.
   */
  indexPaths(): string[] {
    const suffixes = [names.OFFSET_INDEX_SUFFIX, names.TIME_INDEX_SUFFIX]
    if (this.hasTxnIndex) suffixes.push(names.TXN_INDEX_SUFFIX)
    return suffixes.map((suffix) => this.pathOf(suffix))
  }

  // Truncate and close

  /** Truncates the segment at `position`, where the batch that contains `offset` starts. */
  truncateTo(position: number, offset: number): void {
    const { offset: offsets, time, txn } = this.indexesToChange()
    offsets.truncateToPosition(position)
    time.truncateTo(offset)
    txn.truncateTo(offset)
    this.size = position
    this.#bytesSinceEntry = 0
    if (position === 0) {
      // The segment is now empty, so its age is measured from this moment.
      this.#createdMs = this.#context.clock.now()
      this.#firstTimestamp = undefined
      this.firstArrivalMs = this.lastArrivalMs = -1
    }
    if (this.writtenSize > position) {
      this.#file.discardFrom(position)
      this.removeIndexFiles()
      this.#file.truncate()
    }
    // Rescan only if needed, because the scan starts at the last time entry, which may be far back.
    const isMaxLeft = this.#maxTimestamp !== undefined && this.#offsetOfMaxTimestamp < offset
    if (position === 0 || !isMaxLeft) this.readMaxTimestamp()
  }

  /** Removes bytes that a partial write left after the written end. */
  truncateFile(): void {
    if (this.hasFile) this.#file.truncate()
  }

  /** Records that a swap has renamed the files to their normal names plus these suffixes. */
  renamed(suffixes: { readonly log: string; readonly indexes: string }): void {
    this.#file.nameSuffix = suffixes.log
    this.#indexSuffix = suffixes.indexes
  }

  /** Closes the file permanently. Call this before the file is renamed for its deletion. */
  close(): void {
    this.#file.close()
    if (this.#indexes !== undefined) this.#context.indexes.remove(this.#indexes)
  }
}

function copyExtent(batch: BatchView, to: BatchExtent): void {
  to.baseOffset = batch.baseOffset
  to.lastOffset = batch.lastOffset
  to.bytes = batch.sizeInBytes
}
