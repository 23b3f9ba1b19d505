// One segment of a log: a run of batches in a `.log` file (log-file.ts), with the offset, time and
// transaction index that find them. Owns what an append adds to the indexes and what a truncation
// takes away, which timestamps it holds, and whether memory or the index files are newer. Knows
// nothing of other segments, leader epochs or producers.
//
// Indexes are read from their files at first use, checked against the batches, rebuilt where they
// are wrong, and dropped from memory again when the budget of all logs is spent
// (segment-indexes.ts).
import { assert } from '../../base/assert.ts'
import { type BatchView, RECORD_BATCH_OVERHEAD } from '../../protocol/records/batch.ts'
import { join } from '../fs/path.ts'
import { readFile, removeFile, writeFile } from '../fs/whole-file.ts'
import type { VisitBatch } from './batch-scan.ts'
import type { SharedFile } from './open-files.ts'
import { type LogContext, rollJitterMs } from './log-context.ts'
import { LogDamage } from './log-failure.ts'
import { LogFile, type OpenRegion } from './log-file.ts'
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
/** How far behind the last entry of a time index a larger timestamp is looked for. */
const TIME_CHECK_BYTES = 1024 * 1024

interface SegmentOrigin {
  /** Default: drawn anew. */
  readonly rollJitterMs?: number
  /** Length of an existing file. */
  readonly bytes?: number
  /** Stands behind the usual names of the files while a swap is not complete. */
  readonly nameSuffix?: string
  /** There is a `.txnindex` file. */
  readonly hasTxnIndex?: boolean
}

/** Which index files `writeIndexes` syncs. 'aborted': the transaction index only, because an
 * opening cannot see that it is missing. 'none': the caller syncs them. */
type SyncedIndexes = 'all' | 'aborted' | 'none'

export class Segment implements IndexOwner {
  readonly baseOffset: number
  readonly rollJitterMs: number
  /** Bytes appended. */
  size: number
  /** There is a `.txnindex` file. */
  hasTxnIndex: boolean
  /** The offset or time index in memory is newer than its file. */
  indexesDiffer = false
  readonly #context: LogContext
  readonly #file: LogFile
  /** undefined while they are in their files only. */
  #indexes: SegmentIndexes | undefined
  #indexSuffix: string
  #areIndexFilesRemoved = false
  /** Since the last entry of the offset index. */
  #bytesSinceEntry = 0

  /** Wall time, milliseconds. */
  #createdMs: number
  /** Of the first batch. undefined in an empty segment, or when not read yet. */
  #firstTimestamp: number | undefined
  /** undefined when not read yet; -1 when no record has a timestamp. */
  #maxTimestamp: number | undefined
  /** Wall time of the last write by this process; -1 without one. */
  arrivedMs = -1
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

  /** A new segment. Its file is made by the first write (or `file`). */
  static create(context: LogContext, baseOffset: number): Segment {
    const segment = new Segment(context, baseOffset, {})
    segment.beginReplay()
    return segment
  }

  /** A segment whose file has `bytes` bytes. */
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
  /** The name of the file is durable. */
  get nameSynced(): boolean {
    return this.#file.nameSynced
  }
  get isPreallocated(): boolean {
    return this.#file.isPreallocated
  }
  /** The segment is deleted, or its log closed. */
  get closed(): boolean {
    return this.#file.isClosed
  }

  /** The open file, which the first use makes. Retain it to use it after this turn. */
  file(): SharedFile {
    return this.#file.open()
  }

  /** Bytes [position, position + length), to be read or sent later; release the file then.
   * `isFinal`: no truncation can remove them. */
  region(position: number, length: number, isFinal: boolean): OpenRegion {
    return this.#file.region(position, length, isFinal)
  }

  nameIsSynced(): void {
    assert(this.hasFile, 'a durable name belongs to a file')
    this.#file.nameSynced = true
  }

  // Append, write and sync

  /** Whether a batch has to go to a new segment, by Kafka's rules. */
  shouldRoll(batchBytes: number, maxTimestamp: number, lastOffset: number): boolean {
    const { segmentBytes, segmentMs, segmentIndexBytes } = this.#context.limits
    if (this.size > segmentBytes - batchBytes) return true
    if (lastOffset - this.baseOffset > MAX_RELATIVE_OFFSET) return true
    if (this.size > 0 && this.#ageMs(maxTimestamp) > segmentMs - this.rollJitterMs) return true
    const { offset, time } = this.indexes()
    if (offset.count >= Math.floor(segmentIndexBytes / OFFSET_INDEX_ENTRY_BYTES)) return true
    return time.count >= Math.floor(segmentIndexBytes / TIME_INDEX_ENTRY_BYTES) - 1
  }

  /** As old as the difference to its first batch, or as its creation without timestamps. */
  #ageMs(messageTimestamp: number): number {
    const first = this.firstBatchTimestamp() ?? -1
    return first >= 0 ? messageTimestamp - first : this.#context.clock.now() - this.#createdMs
  }

  /** Counts a batch that is appended at the end: size, timestamps, index entries. */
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

  /** Continues the count of bytes since the last index entry, before appends to an opened log. */
  resumeAppends(): void {
    const { offset } = this.indexes()
    const last = offset.count === 0 ? 0 : offset.positionAt(offset.count - 1)
    this.#bytesSinceEntry = this.size - last
  }

  /** Writes from[start, end), which was appended, to the end of the file. */
  write(from: Uint8Array, start: number, end: number): void {
    this.#file.write(from, start, end)
    this.arrivedMs = this.#context.clock.now()
  }

  /** As `write`, of the first `bytes`, in the background. One write at a time. */
  writeLater(from: Uint8Array, bytes: number, done: (error: Error | null) => void): void {
    this.#file.writeLater(from, bytes, done)
  }

  /** Gives preallocated bytes back. Nothing is appended afterwards. */
  trim(): void {
    this.#file.trim()
  }

  sync(): void {
    this.#file.sync()
  }

  /** As `sync`, in the background. Bytes written meanwhile wait for the next one. */
  syncLater(done: (error: Error | null) => void): void {
    this.#file.syncLater(done)
  }

  /** After an unclean shutdown the file's bytes may still be in the page cache only: treats them as
   * unsynced. */
  distrust(): void {
    this.#file.distrust()
  }

  // Look up

  /** Position of the first batch with a record at `offset` or behind it, or writtenSize. Throws
   * LogDamage where no batch begins. */
  positionOf(offset: number): number {
    if (offset <= this.baseOffset) return 0
    for (let isRebuilt = false; ; isRebuilt = true) {
      const index = this.indexes().offset
      const entry = index.lookup(offset)
      const from = entry < 0 ? 0 : index.positionAt(entry)
      if (from >= this.writtenSize) return this.writtenSize
      // The batch that the entry names must end with the entry's offset.
      let trusted = entry < 0
      // A batch whose damaged base offset is too low would otherwise be skipped.
      let isInOrder = true
      let end = this.baseOffset
      const { position, damaged } = this.#file.scan(from, LOOKUP_WINDOW_BYTES, (batch) => {
        trusted ||= batch.lastOffset === index.offsetAt(entry)
        isInOrder = batch.baseOffset >= end
        end = batch.nextOffset
        return trusted && isInOrder && end <= offset
      })
      if (trusted && isInOrder && !damaged) return position
      if (trusted || isRebuilt) throw this.damageAt(position)
      this.rebuildIndexes('an entry points at no batch')
    }
  }

  /** The batch that begins at `position`. */
  batchAt(position: number): { baseOffset: number; lastOffset: number; bytes: number } {
    const found = { baseOffset: -1, lastOffset: -1, bytes: 0 }
    this.scan(position, RECORD_BATCH_OVERHEAD, (batch) => {
      found.baseOffset = batch.baseOffset
      found.lastOffset = batch.lastOffset
      found.bytes = batch.sizeInBytes
      return false
    })
    assert(found.bytes > 0, `a batch begins at byte ${position} of ${this.path}`)
    return found
  }

  /** The offset behind the last written batch; baseOffset when the segment is empty. */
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

  /** Visits headers of written batches from `from` on. Returns where `visit` stopped it. Throws
   * LogDamage where no batch begins. */
  scan(from: number, windowBytes: number, visit: VisitBatch): number {
    const { position, damaged } = this.#file.scan(from, windowBytes, visit)
    if (damaged) throw this.damageAt(position)
    return position
  }

  /** Visits whole written batches from `from` on. Returns where it stopped. */
  scanWhole(from: number, window: Buffer, visit: VisitBatch): number {
    return this.#file.scanWhole(from, window, visit)
  }

  damageAt(position: number): LogDamage {
    return new LogDamage(this.path, position, 'there is no sound record batch')
  }

  // Timestamps

  /** Largest timestamp, -1 when no record has one. */
  maxTimestamp(): number {
    if (this.#maxTimestamp === undefined) {
      const { time } = this.indexes()
      // A rebuild of the index has read every batch.
      if (this.#maxTimestamp !== undefined) return this.#maxTimestamp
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

  /** Reads the largest timestamp of an active segment: its time index knows it only up to the last
   * entry. */
  readMaxTimestamp(): void {
    const { offset, time } = this.indexes()
    this.#maxTimestamp = undefined
    let largest = this.maxTimestamp()
    // A scan would make the file of a new segment.
    if (this.writtenSize === 0) return
    const entry = time.count === 0 ? -1 : offset.lookup(time.offsetAt(time.count - 1))
    this.scan(entry < 0 ? 0 : offset.positionAt(entry), LOOKUP_WINDOW_BYTES, (batch) => {
      if (batch.maxTimestamp <= largest) return
      largest = batch.maxTimestamp
      this.#maxTimestamp = largest
      this.#offsetOfMaxTimestamp = batch.lastOffset
    })
  }

  /** Whether the entry of a time index names a batch with its timestamp. Kafka before 3.7 writes
   * the offset of the record, later versions the last offset of its batch. */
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

  /** The indexes, from their files if need be. Do not keep them: they may be dropped from
   * memory. */
  indexes(): SegmentIndexes {
    const indexes = this.#indexes ?? this.#loadIndexes()
    indexes.used = true
    return indexes
  }

  /** The indexes, to add entries. They stay in memory until they are written: files without the
   * newest batches would look damaged. */
  indexesToChange(): SegmentIndexes {
    const indexes = this.indexes()
    indexes.offset.changed = true
    // Where memory is short they have just been dropped.
    this.#indexes = indexes
    return indexes
  }

  #loadIndexes(): SegmentIndexes {
    const loaded = loadIndexes(this.#context.fs, this, this)
    if (typeof loaded === 'string') {
      this.rebuildIndexes(loaded)
    } else {
      this.#setIndexes(loaded)
      if (!this.#isTimeIndexTrue(loaded.time)) {
        this.rebuildIndexes('the time index is of other batches')
      }
    }
    const indexes = this.#indexes
    assert(indexes !== undefined, 'a segment has its indexes')
    // Where memory is short this drops them at once, and only the caller has them.
    if (indexes === loaded) this.#context.indexes.add(indexes)
    return indexes
  }

  /** A time index has no checksum, and retention and searches by time rely on it. Checks the batch
   * of its last entry, and that no larger timestamp follows soon: then the index has lost its
   * end. */
  #isTimeIndexTrue(time: TimeIndex): boolean {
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

  /** Aborted transactions end in this segment. */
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
    const cause = this.hasTxnIndex ? 'it is of other transactions' : 'a file is missing'
    this.#reportRebuilt(names.TXN_INDEX_SUFFIX, cause)
  }

  /** Clears size, timestamps and indexes. `noteBatch` then counts every batch in the file again. */
  beginReplay(): void {
    this.#restart(new TxnIndex())
  }

  #restart(txn: TxnIndex): void {
    const offset = new OffsetIndex(this.baseOffset)
    // The files, if there are any, hold something else.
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
      // Each opening of the log rebuilds a damaged one, so it was damaged since.
      const path = this.pathOf(names.TXN_INDEX_SUFFIX)
      throw new LogDamage(path, 0, 'there is no transaction index')
    }
    this.#restart(txn)
    this.indexesDiffer = true
    try {
      this.#replay()
      // Appended batches that are not written yet are not in the file.
      if (size > this.writtenSize && maxTimestamp > this.maxTimestamp()) {
        this.#maxTimestamp = maxTimestamp
        this.#offsetOfMaxTimestamp = offsetOfMaxTimestamp
      }
    } catch (error) {
      // Later look-ups would trust half an index.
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

  /** The budget for indexes in memory is spent. The next use reads them from their files. */
  indexesDropped(): void {
    this.#setIndexes(undefined)
  }

  // Index files

  /** Writes the index files, the time index with a final entry for the largest timestamp. `isKnown`
   * skips files that have the same content already. `isTxnFirst` makes the transaction index
   * durable before the files exist whose absence makes an opening rebuild all three. */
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
    // Where memory is short these are others, read from the new files.
    this.indexes().saved()
    this.#context.indexes.add(this.indexes())
    this.indexesDiffer = false
  }

  /** Removes the index files, before a truncation: until they are written again, also after a
   * crash, no entry names a batch that was cut off or replaced. */
  removeIndexFiles(): void {
    if (this.#areIndexFilesRemoved) return
    // Keeps the indexes in memory, where they would otherwise be dropped and read from the files.
    this.indexesToChange()
    for (const suffix of names.INDEX_SUFFIXES) removeFile(this.#context.fs, this.pathOf(suffix))
    this.#areIndexFilesRemoved = true
    this.hasTxnIndex = false
  }

  /** Paths of the index files that exist. */
  indexPaths(): string[] {
    const suffixes = [names.OFFSET_INDEX_SUFFIX, names.TIME_INDEX_SUFFIX]
    if (this.hasTxnIndex) suffixes.push(names.TXN_INDEX_SUFFIX)
    return suffixes.map((suffix) => this.pathOf(suffix))
  }

  // Truncate and close

  /** Cuts the segment at `position`, where the batch of `offset` begins. */
  truncateTo(position: number, offset: number): void {
    const { offset: offsets, time, txn } = this.indexesToChange()
    offsets.truncateToPosition(position)
    time.truncateTo(offset)
    txn.truncateTo(offset)
    this.size = position
    this.#bytesSinceEntry = 0
    if (position === 0) {
      // Its age counts from now.
      this.#createdMs = this.#context.clock.now()
      this.#firstTimestamp = undefined
    }
    if (this.writtenSize > position) {
      this.#file.cutTo(position)
      this.removeIndexFiles()
      this.#file.truncate()
    }
    // A search begins at the last time entry, which may lie far back.
    const isMaxLeft = this.#maxTimestamp !== undefined && this.#offsetOfMaxTimestamp < offset
    if (position === 0 || !isMaxLeft) this.readMaxTimestamp()
  }

  /** Removes bytes that a torn write has left behind the written end. */
  truncateFile(): void {
    if (this.hasFile) this.#file.truncate()
  }

  /** A swap has renamed the files to their usual names with these suffixes. */
  renamed(suffixes: { readonly log: string; readonly indexes: string }): void {
    this.#file.nameSuffix = suffixes.log
    this.#indexSuffix = suffixes.indexes
  }

  /** Closes the file for good. Reads in flight keep it open until they end. */
  close(): void {
    this.#file.close()
    if (this.#indexes !== undefined) this.#context.indexes.remove(this.#indexes)
  }
}
