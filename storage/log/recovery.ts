// Opens the files in a partition's directory, like Apache Kafka's LogLoader. It completes
// interrupted operations, finds the end of the log, and rebuilds derived state. After an unclean
// shutdown it checks every batch from the segment that holds the recovery point onward
// (segment-recovery.ts). After a clean shutdown it checks only the last batches.
import { checkBatch } from '../../protocol/records/batch.ts'
import { StoredArrivals } from './arrivals.ts'
import { ARRIVALS_FILE } from './arrivals-file.ts'
import { LEADER_EPOCH_CHECKPOINT, type LeaderEpochs } from './epochs.ts'
import type { FileSystem } from '../fs/fs.ts'
import { codeOf } from '../fs/fs-error.ts'
import { join } from '../fs/path.ts'
import { readFile, removeFile } from '../fs/whole-file.ts'
import { DAMAGE_MARKER, PARTITION_METADATA } from '../directory/identity.ts'
import { LogDamage, LogFailure, type LogReport } from '../segment/log-failure.ts'
import type { ProducerStateManager } from '../producers/producer-state.ts'
import { RecoveredEpochs } from './recovered-epochs.ts'
import { removeSegmentsLater } from '../segment/segment-removal.ts'
import type { LogContext } from '../segment/log-context.ts'
import { Segment } from '../segment/segment.ts'
import * as names from '../segment/segment-file.ts'
import { SegmentList } from '../segment/segment-list.ts'
import { SegmentRecovery, type ShutdownState } from './segment-recovery.ts'
import { completeSwaps } from '../segment/segment-swap.ts'
import { TxnIndex } from '../segment/txn-index.ts'

const SCAN_WINDOW_BYTES = 64 * 1024

export interface LoadedLog {
  readonly segments: SegmentList
  readonly epochs: LeaderEpochs
  readonly arrivals: StoredArrivals
  readonly logStartOffset: number
  readonly logEndOffset: number
  readonly recoveryPoint: number
  /** See `LogOffsets.gapFrom`. */
  readonly gapFrom: number
  readonly hasDirectory: boolean
  readonly hasPartitionMetadata: boolean
  /** Index files of sealed segments that may be in the page cache only. */
  readonly indexPaths: readonly string[]
  /** True if the derived files may be older than the log, so a clean close must write them. */
  readonly changed: boolean
}

/**
 * Loads a log. Throws LogFailure if its files cannot be read, or if they are corrupt at a point
 * where truncating could lose synced records.
 */
export function loadLog(
  context: LogContext,
  stop: ShutdownState,
  producers: ProducerStateManager,
): LoadedLog {
  let loader: LogLoader | undefined
  try {
    const fileNames = stop.isNew === true ? undefined : list(context.fs, context.directory)
    const files = fileNames === undefined ? [] : completeSwaps(context, fileNames)
    // The checkpoint of a damaged log also says 0 if its recovery point was unknown.
    const isPointUnknown = stop.recoveryPoint === 0 && files.includes(DAMAGE_MARKER)
    loader = new LogLoader(context, isPointUnknown ? { ...stop, recoveryPoint: undefined } : stop)
    return open(context, loader, {
      stop,
      files,
      fileNames: fileNames ?? [],
      producers,
      hasDirectory: fileNames !== undefined,
    })
  } catch (error) {
    for (const segment of loader?.segments ?? []) segment.close()
    throw error instanceof LogFailure ? error : new LogFailure(context.directory, 'open', error)
  }
}

interface DirectoryContents {
  readonly stop: ShutdownState
  /** Names in the directory after interrupted operations were completed. */
  readonly files: readonly string[]
  /** Names in the directory as they were found. */
  readonly fileNames: readonly string[]
  readonly producers: ProducerStateManager
  readonly hasDirectory: boolean
}

function open(context: LogContext, loader: LogLoader, found: DirectoryContents): LoadedLog {
  const { stop, files, fileNames, producers, hasDirectory } = found
  const end = loader.load(files)
  if (fileNames.some((name) => isTruncatedSegment(name, end))) loader.syncDirectory()
  const { segments, epochs } = loader
  const logStartOffset = Math.max(stop.logStartOffset, segments.first().baseOffset)
  epochs.truncateFromStart(logStartOffset)
  const arrivals = new StoredArrivals(context, segments, epochs)
  arrivals.load({ logStartOffset, logEndOffset: end }, files.includes(ARRIVALS_FILE))
  producers.found(names.offsetsInNames(files, names.SNAPSHOT_SUFFIX), segments)
  const { rescannedFrom: rescanned, hasProducers } = loader.recovery
  const silent = hasProducers ? Infinity : rescanned
  producers.rebuild(segments, logStartOffset, end, {
    snapshot: rescanned,
    txn: rescanned,
    silent,
  })
  producers.restoreAborted(segments, loader.unindexed)
  loader.writeMissingIndexes()
  const indexPaths = loader.recovery.writeIndexes(segments)
  if (files.includes(DAMAGE_MARKER)) loader.removeDamageMarker()
  return {
    indexPaths,
    segments,
    epochs,
    arrivals,
    logStartOffset,
    logEndOffset: end,
    recoveryPoint:
      stop.cleanShutdown && rescanned === Infinity ? end : Math.min(stop.recoveryPoint ?? 0, end),
    gapFrom: loader.recovery.gapFrom,
    hasDirectory,
    hasPartitionMetadata: files.includes(PARTITION_METADATA),
    changed: rescanned < Infinity || epochs.dirty || loader.unindexed.length > 0,
  }
}

/** Whether a file belongs to a segment that an interrupted truncation had started to remove. */
function isTruncatedSegment(name: string, end: number): boolean {
  return (names.offsetInName(name, names.LOG_SUFFIX + names.DELETED_SUFFIX) ?? -1) >= end
}

class LogLoader {
  segments: SegmentList
  readonly recovery: SegmentRecovery
  /**
   * Segments that lack an offset or time index file and that recovery did not rescan. They may also
   * have lost a transaction index, which cannot be detected directly.
   */
  readonly unindexed: Segment[] = []
  readonly #context: LogContext
  readonly #stop: ShutdownState
  readonly #epochs: RecoveredEpochs

  constructor(context: LogContext, stop: ShutdownState) {
    this.#context = context
    this.#stop = stop
    this.#epochs = new RecoveredEpochs(context, stop.logStartOffset)
    this.recovery = new SegmentRecovery(context, stop, this.#epochs)
    this.segments = new SegmentList([this.#createEmptySegment()])
  }

  get epochs(): LeaderEpochs {
    return this.#epochs.epochs
  }

  /** Loads the segments and returns the log end offset. */
  load(files: readonly string[]): number {
    const bases = names.offsetsInNames(files, names.LOG_SUFFIX)
    const fileNames = new Set(files)
    if (bases.length > 0) this.#findSegments(bases, fileNames)
    this.#dropBelowStart()
    this.#epochs.read(fileNames.has(LEADER_EPOCH_CHECKPOINT))
    let end = bases.length > 0 ? this.#findEnd() : this.segments.active().baseOffset
    this.#checkRecoveryPoint(end, fileNames.has(DAMAGE_MARKER))
    this.#removeOrphans(files, new Set(bases))
    if (end < this.#stop.logStartOffset) end = this.#resetToStartOffset(end)
    this.#completeIndexes(fileNames)
    this.#epochs.finish(this.segments, end)
    return end
  }

  #findSegments(bases: readonly number[], files: ReadonlySet<string>): void {
    const { fs, directory } = this.#context
    this.segments = new SegmentList(
      bases.map((base) => {
        const path = join(directory, names.segmentFileName(base, names.LOG_SUFFIX))
        const bytes = fs.stat(path)?.size ?? 0
        const hasTxnIndex = files.has(names.segmentFileName(base, names.TXN_INDEX_SUFFIX))
        return Segment.existing(this.#context, base, { bytes, hasTxnIndex })
      }),
    )
  }

  #findEnd(): number {
    const { cleanShutdown, recoveryPoint, repair = false } = this.#stop
    const damaged = this.#damagedTxnIndex()
    let first = cleanShutdown
      ? Infinity
      : this.#firstSegmentToRecover(repair ? 0 : (recoveryPoint ?? 0))
    first = Math.min(first, damaged ?? Infinity)
    if (first === Infinity) return this.#checkTail()
    return this.recovery.recoverFrom(this.segments, first)
  }

  /**
   * Returns the index of the first segment to check, normally the one that holds the recovery
   * point. If the previous segment extends past that segment's base offset, a roll was undone and a
   * power loss brought the removed file back, so checking starts at the previous segment.
   */
  #firstSegmentToRecover(recoveryPoint: number): number {
    const index = this.segments.floor(recoveryPoint)
    const before = this.segments.at(index - 1)
    if (before === undefined) return index
    const { baseOffset } = this.segments.at(index)!
    try {
      return before.positionOf(baseOffset) < before.writtenSize ? index - 1 : index
    } catch (error) {
      if (!(error instanceof LogDamage)) throw error
      return index - 1
    }
  }

  /**
   * Removes segments below logStartOffset that a crash left over. After a power loss they may not
   * be contiguous.
   */
  #dropBelowStart(): void {
    const count = this.segments.floor(this.#stop.logStartOffset)
    if (count > 0) removeSegmentsLater(this.#context, this.segments.removeFirst(count))
  }

  /** Returns the end offset. If the last batches of the active segment are damaged, recovers the
   * segment as after a crash. */
  #checkTail(): number {
    const active = this.segments.active()
    let end: number | undefined
    try {
      end = this.#verifyTail(active)
    } catch (error) {
      if (!(error instanceof LogDamage)) throw error
      this.#report({
        file: error.file,
        what: 'clean marker disproved',
        position: error.position,
      })
    }
    return end ?? this.recovery.recoverFrom(this.segments, this.segments.length - 1)
  }

  #verifyTail(active: Segment): number | undefined {
    const { offset } = active.indexes()
    const entry = offset.count - 1
    const from = entry < 0 ? 0 : offset.positionAt(entry)
    let end = active.baseOffset
    let sound = entry < 0
    const isWhole = from === 0 && this.segments.length === 1
    const window = this.#context.tail.scratch(
      Math.min(SCAN_WINDOW_BYTES, active.writtenSize - from),
    )
    const reached = active.scanWhole(from, window, (batch) => {
      sound ||= batch.lastOffset === offset.offsetAt(entry)
      sound &&=
        batch.baseOffset >= end && checkBatch(batch.buffer, batch.start, batch.end) === undefined
      if (!sound) return false
      end = batch.nextOffset
      this.#epochs.checkBatch(batch, isWhole)
      return true
    })
    if (reached < active.writtenSize || !sound) {
      this.#report({
        file: active.path,
        what: 'clean marker disproved',
        position: reached,
      })
      return undefined
    }
    active.readMaxTimestamp()
    active.resumeAppends()
    return end
  }

  /**
   * Returns the list position of the first segment whose transaction index is corrupt, if any.
   * Recovery starts at that segment to rebuild the index.
   */
  #damagedTxnIndex(): number | undefined {
    const { fs } = this.#context
    for (let i = 0; i < this.segments.length; i++) {
      const segment = this.segments.at(i)!
      if (!segment.hasTxnIndex) continue
      const path = segment.pathOf(names.TXN_INDEX_SUFFIX)
      const bytes = readFile(fs, path)
      if (bytes !== undefined && TxnIndex.decode(segment.baseOffset, bytes) === undefined) {
        this.#report({ file: path, what: 'index rebuilt', cause: 'the file is corrupt' })
        return i
      }
    }
    return undefined
  }

  /**
   * Checks that the log reaches the recovery point, since otherwise synced records are missing.
   * This is fatal unless a crash may have come between a truncation and its checkpoint.
   */
  #checkRecoveryPoint(end: number, wasDamaged: boolean): void {
    const { cleanShutdown, recoveryPoint = 0, repair = false, logStartOffset } = this.#stop
    // Records below logStartOffset were deleted on purpose, so they do not count as missing.
    if (Math.max(end, logStartOffset) >= recoveryPoint) return
    const { path, writtenSize } = this.segments.active()
    const cause = `the log was synced up to offset ${recoveryPoint} but ends at offset ${end}`
    if ((cleanShutdown || wasDamaged) && !repair) throw new LogDamage(path, writtenSize, cause)
    const what = 'end before the recovery point'
    this.#report({ file: path, what, position: writtenSize, cause })
  }

  /** Empties a log whose logStartOffset is beyond all its batches. The log continues there. */
  #resetToStartOffset(end: number): number {
    const { directory } = this.#context
    const hasBatches = [...this.segments].some(({ writtenSize }) => writtenSize > 0)
    if (hasBatches) this.#report({ file: directory, what: 'log emptied', position: end })
    removeSegmentsLater(
      this.#context,
      this.segments.replaceAll(this.#createEmptySegment()).reverse(),
    )
    this.segments.active().file()
    this.epochs.clear()
    return this.#stop.logStartOffset
  }

  #createEmptySegment(): Segment {
    return Segment.create(this.#context, this.#stop.logStartOffset)
  }

  /**
   * Rebuilds missing index files now, so that reads do not wait for that. Corruption in existing
   * index files is detected on first use.
   */
  #completeIndexes(files: ReadonlySet<string>): void {
    for (const segment of this.segments) {
      if (segment.baseOffset >= this.recovery.rescannedFrom) return
      const missing = [names.OFFSET_INDEX_SUFFIX, names.TIME_INDEX_SUFFIX].some(
        (suffix) => !files.has(names.segmentFileName(segment.baseOffset, suffix)),
      )
      const isActive = segment === this.segments.active()
      if (!missing || (isActive && segment.writtenSize === 0)) continue
      // The check of the last batches has already rebuilt the active segment's indexes.
      if (!isActive) segment.rebuildIndexes('an index file is missing')
      this.unindexed.push(segment)
    }
  }

  /** Writes the rebuilt indexes of sealed segments, once their aborted transactions are known. */
  writeMissingIndexes(): void {
    for (const segment of this.unindexed) {
      if (segment === this.segments.active()) continue
      segment.writeIndexes({ sync: 'aborted', isTxnFirst: true })
    }
  }

  /**
   * Syncs the directory before any append. Otherwise a power loss could bring truncated segments
   * back after newer records.
   */
  syncDirectory(): void {
    this.#context.fs.syncDirectory(this.#context.directory)
  }

  removeDamageMarker(): void {
    removeFile(this.#context.fs, join(this.#context.directory, DAMAGE_MARKER))
    this.syncDirectory()
  }

  #removeOrphans(files: readonly string[], bases: ReadonlySet<number>): void {
    const { fs, directory } = this.#context
    for (const suffix of names.INDEX_SUFFIXES) {
      for (const base of names.offsetsInNames(files, suffix)) {
        if (bases.has(base)) continue
        const path = join(directory, names.segmentFileName(base, suffix))
        removeFile(fs, path)
        this.#report({ file: path, what: 'stray file removed' })
      }
    }
  }

  #report(report: Omit<LogReport, 'directory'>): void {
    this.#context.report({ directory: this.#context.directory, ...report })
  }
}

/** Lists a directory, or returns undefined if it does not exist. */
function list(fs: FileSystem, directory: string): string[] | undefined {
  try {
    return fs.readdir(directory)
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}
