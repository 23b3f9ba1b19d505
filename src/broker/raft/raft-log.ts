// One node's copy of the metadata log and its snapshots in __cluster_metadata-0, like Apache
// Kafka's KafkaRaftLog. It appends, truncates, syncs and reads, and detects where another replica's
// log diverges. The Raft client decides who may append and what is committed.
import { assert } from '../../../base/assert.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import { ONE_UUID } from '../../../base/uuid.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import { readFile, removeFile } from '../../../storage/fs/whole-file.ts'
import { Log } from '../../../storage/log/log.ts'
import type { LogSlice } from '../../../storage/log/log-slice.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import { LogFailure, type LogReport } from '../../../storage/segment/log-failure.ts'
import type { TailCache } from '../../../storage/segment/tail-cache.ts'
import type { Voter } from './control-records.ts'
import type { LogEnd } from './quorum.ts'
import type { ScannedLog } from './scan.ts'
import {
  BOOTSTRAP_SNAPSHOT,
  compareSnapshots,
  listSnapshots,
  removeLeftovers,
  snapshotFile,
  type SnapshotId,
  SnapshotWriter,
} from './snapshot.ts'

export interface RaftLogOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly tail: TailCache
  /** The path of the __cluster_metadata-0 directory. */
  readonly directory: string
  /**
   * The result of scanning the directory. The records are omitted so that they do not stay in
   * memory.
   */
  readonly scanned: Omit<ScannedLog, 'records' | 'bootstrap'>
  readonly limits: LogLimits
  /**
   * A snapshot is due after this many bytes of new records, or after `snapshotIntervalMs` (0 for
   * never) if there is at least one new record. A snapshot is also due shortly after a startup with
   * a long replay.
   */
  readonly snapshotBytes: number
  readonly snapshotIntervalMs: number
  /**
   * True if other nodes fetch from this one. The previous snapshot is then kept, because a node may
   * still be downloading it.
   */
  readonly isShared: boolean
  /**
   * Called when the log cannot be written. `resume` can recover from a shortage of disk space or
   * file descriptors. Other failures are permanent.
   */
  failed(failure: LogFailure): void
  report(report: LogReport): void
}

/** The result of comparing another replica's log end with this log. */
export type Comparison =
  | { readonly kind: 'same' }
  /**
   * The other log has records that this one does not, and must be truncated to this offset or an
   * earlier one.
   */
  | { readonly kind: 'diverging'; readonly epoch: number; readonly endOffset: number }
  /**
   * The other replica needs a snapshot, because its log is empty or does not reach the start of
   * this log.
   */
  | { readonly kind: 'snapshot'; readonly id: SnapshotId }

const NOT_FLUSHED_BY_COUNT = { flushMessages: Infinity, flushMs: Infinity }
const MIN_SEGMENT_BYTES = 1024 * 1024
/**
 * A startup that replays at least this many records writes a snapshot to speed up the next one.
 * Each restart after a kill adds two records per partition.
 */
const LONG_REPLAY_RECORDS = 500
/**
 * The time after which startup is assumed to be complete. A snapshot that is due at startup waits
 * this long, so that it does not slow down the startup.
 */
export const START_SETTLED_MS = 1000
/** The backoff before retrying a snapshot that failed because the disk was full. */
const SNAPSHOT_RETRY_MS = 10_000

export class KafkaRaftLog {
  readonly #options: RaftLogOptions
  readonly #log: Log
  /**
   * The snapshots, oldest first. The log starts at the end of the oldest, or at 0 if there are
   * none.
   */
  #snapshots: readonly SnapshotId[]
  #bytesSinceSnapshot: number
  #snapshotAt: number
  #noSnapshotBefore = -Infinity
  #hasLongReplay: boolean
  #snapshotWriter: SnapshotWriter | undefined

  /** Opens the log and truncates an incomplete last batch. Throws LogFailure. */
  constructor(options: RaftLogOptions) {
    const { fs, clock, random, tail, directory, scanned } = options
    this.#options = options
    const newest = scanned.snapshot
    correctSnapshotName(options)
    const isShared = options.isShared && newest !== undefined
    this.#snapshots = isShared ? listSnapshots(fs, directory) : newest === undefined ? [] : [newest]
    const startOffset = this.#start().endOffset
    this.#log = Log.open({
      fs,
      directory,
      topicId: ONE_UUID,
      clock,
      random,
      tail,
      limits: { ...options.limits, ...NOT_FLUSHED_BY_COUNT, segmentBytes: segmentBytesOf(options) },
      producerIdExpirationMs: Infinity,
      cleanShutdown: false,
      recoveryPoint: 0,
      logStartOffset: startOffset,
      report: options.report.bind(options),
    })
    this.#bytesSinceSnapshot = scanned.bytesAfterSnapshot
    this.#snapshotAt = clock.monotonic()
    this.#hasLongReplay = scanned.endOffset - (newest?.endOffset ?? 0) >= LONG_REPLAY_RECORDS
    try {
      this.#alignWithSnapshots(newest)
      const end = this.#log.logEndOffset
      assert(
        end === scanned.endOffset,
        `the metadata log ends at offset ${end}, but its scan ended at ${scanned.endOffset}`,
      )
      if (fs.stat(directory) !== undefined) removeLeftovers(fs, directory)
    } catch (error) {
      this.#log.close()
      throw error
    }
  }

  get startOffset(): number {
    return this.#log.logStartOffset
  }

  get end(): LogEnd {
    const offset = this.#log.logEndOffset
    const latest = this.#log.leaderEpochs.latest()?.epoch ?? 0
    return { epoch: Math.max(latest, this.newestSnapshot?.epoch ?? 0), offset }
  }

  /** The offset after the last record that is synced to disk. */
  get syncedOffset(): number {
    return this.#log.recoveryPoint
  }

  /** The end offset and epoch of the synced part of the log. */
  get syncedEnd(): LogEnd {
    const { syncedOffset, end } = this
    if (syncedOffset >= end.offset) return end
    const { epoch, endOffset } = this.#start()
    if (syncedOffset <= endOffset) return { epoch, offset: endOffset }
    return { epoch: this.epochAt(syncedOffset - 1), offset: syncedOffset }
  }

  /** Returns the epoch of the record at `offset`, or the snapshot's if the log starts after it. */
  epochAt(offset: number): number {
    return this.#log.leaderEpochs.epochFor(offset) ?? this.#start().epoch
  }

  get isOpen(): boolean {
    return this.#log.state === 'open'
  }

  get newestSnapshot(): SnapshotId | undefined {
    return this.#snapshots.at(-1)
  }

  /** The error that prevents writes to the log, or undefined if there is none. */
  get failure(): LogFailure | undefined {
    return this.#log.failure
  }

  /**
   * Appends complete batches whose offsets and epochs are already set. No batch may have an epoch
   * above `epoch`. Throws LogFailure.
   */
  append(batches: Uint8Array, epoch: number): void {
    this.#log.append(batches, 0, batches.length, epoch)
    this.#bytesSinceSnapshot += batches.length
  }

  /** Writes buffered records to the operating system, so that followers can fetch them. */
  write(): LogFailure | undefined {
    return this.#log.flushWrites()
  }

  sync(): LogFailure | undefined {
    return this.#log.sync()
  }

  syncLater(done: (failure: LogFailure | undefined) => void): void {
    this.#log.syncLater(done)
  }

  /** Resumes the log after a full disk. Returns the error if that is not possible. */
  resume(): LogFailure | undefined {
    return this.#log.resume()
  }

  /**
   * Reads complete batches starting at `offset`. The caller must release the slice after sending
   * it.
   */
  read(offset: number, maxBytes: number): LogSlice {
    const slice = this.#log.read(offset, maxBytes, { minOneMessage: true })
    assert(slice !== 'OFFSET_OUT_OF_RANGE', 'a fetch offset must be validated before reading')
    return slice
  }

  /** Checks whether this log has the same records as another replica whose log ends at `end`. */
  compare(end: LogEnd): Comparison {
    const oldest = this.#start()
    const newest = this.newestSnapshot
    // An empty replica catches up faster from a snapshot than from the log.
    if (end.offset === 0) return newest === undefined ? SAME : { kind: 'snapshot', id: newest }
    const isBehind =
      end.offset < oldest.endOffset ||
      end.epoch < oldest.epoch ||
      (end.offset === oldest.endOffset && end.epoch !== oldest.epoch)
    if (isBehind && newest !== undefined) return { kind: 'snapshot', id: newest }
    const { epoch, offset: endOffset } = this.#endOfEpoch(end.epoch)
    if (epoch === end.epoch && end.offset <= endOffset) return SAME
    return { kind: 'diverging', epoch, endOffset }
  }

  /** Returns the offset from which this log differs, given the leader's diverging epoch. */
  truncationOffset(diverging: { readonly epoch: number; readonly endOffset: number }): number {
    const own = this.#endOfEpoch(diverging.epoch)
    return own.epoch === diverging.epoch ? Math.min(own.offset, diverging.endOffset) : own.offset
  }

  /** Removes the records from `offset` on. Returns the new end. */
  truncateTo(offset: number): LogEnd | LogFailure {
    return this.#log.truncateTo(offset) ?? this.end
  }

  /** Replaces the whole log with a snapshot that was downloaded into the directory. */
  installSnapshot(id: SnapshotId): LogFailure | undefined {
    const failure = this.#log.truncateFullyAndStartAt(id.endOffset)
    if (failure !== undefined) return failure
    this.#bytesSinceSnapshot = 0
    this.#retainSnapshots([id])
    return undefined
  }

  snapshotPath(id: SnapshotId): string {
    return join(this.#options.directory, snapshotFile(id))
  }

  /**
   * Returns the bytes of a snapshot for a follower to fetch, or undefined if it does not exist or
   * is the bootstrap snapshot.
   */
  readSnapshot(id: SnapshotId): Buffer | undefined {
    return id.endOffset === 0 ? undefined : readFile(this.#options.fs, this.snapshotPath(id))
  }

  snapshotDue(): boolean {
    if (this.#snapshotWriter !== undefined || this.#bytesSinceSnapshot === 0) return false
    const { snapshotBytes, snapshotIntervalMs, clock } = this.#options
    if (clock.monotonic() < this.#noSnapshotBefore) return false
    if (this.#bytesSinceSnapshot >= snapshotBytes) return true
    const intervalMs = snapshotIntervalMs === 0 ? Infinity : snapshotIntervalMs
    const waitMs = this.#hasLongReplay ? Math.min(START_SETTLED_MS, intervalMs) : intervalMs
    return clock.monotonic() - this.#snapshotAt >= waitMs
  }

  /**
   * Writes `values` incrementally as a snapshot, then deletes the log prefix that the retained
   * snapshots cover.
   */
  writeSnapshot(
    info: {
      readonly id: SnapshotId
      readonly lastContainedLogTimestamp: number
      /** The voter set. Undefined before kraft.version 1. */
      readonly voters: readonly Voter[] | undefined
    },
    values: Iterator<Uint8Array>,
  ): void {
    assert(this.#snapshotWriter === undefined, 'only one snapshot may be written at a time')
    const { fs, clock, directory } = this.#options
    const { id } = info
    const bytesBefore = this.#bytesSinceSnapshot
    let writer
    try {
      writer = new SnapshotWriter({ fs, clock }, directory, info)
    } catch (error) {
      this.#snapshotFailed(id, error)
      return
    }
    this.#snapshotWriter = writer
    writer.write(values, (error) => {
      this.#snapshotWriter = undefined
      if (error !== undefined) {
        this.#snapshotFailed(id, error)
        return
      }
      this.#bytesSinceSnapshot = Math.max(0, this.#bytesSinceSnapshot - bytesBefore)
      this.#hasLongReplay = false
      this.#snapshotAt = clock.monotonic()
      // A newer snapshot may have been downloaded in the meantime.
      if (id.endOffset > (this.newestSnapshot?.endOffset ?? 0)) this.#deleteBeforeSnapshot(id)
    })
  }

  /** Syncs and closes the log, abandoning any snapshot in progress. */
  close(): LogFailure | undefined {
    this.#snapshotWriter?.abandon()
    this.#snapshotWriter = undefined
    return this.#log.close()
  }

  /** Returns the end of `epoch` in this log, or of the latest epoch before it. */
  #endOfEpoch(epoch: number): LogEnd {
    const found = this.#log.endOffsetForEpoch(epoch)
    const oldest = this.#start()
    if (found === undefined) return this.end
    // Only the snapshot has information about the epochs before the log's first record.
    if (found.endOffset === oldest.endOffset && found.epoch === epoch) {
      return { epoch: oldest.epoch, offset: oldest.endOffset }
    }
    return { epoch: found.epoch, offset: found.endOffset }
  }

  /** Returns the start of the log, which is the end of the oldest snapshot. */
  #start(): SnapshotId {
    return this.#snapshots[0] ?? BOOTSTRAP_SNAPSHOT
  }

  /**
   * A full disk is not fatal here. The log still has all records, so the snapshot is retried later.
   */
  #snapshotFailed(id: SnapshotId, cause: unknown): void {
    const { clock, directory } = this.#options
    if (shortageOf(cause) === undefined) {
      this.#options.failed(new LogFailure(directory, 'write', cause))
      return
    }
    this.#noSnapshotBefore = clock.monotonic() + SNAPSHOT_RETRY_MS
    const file = this.snapshotPath(id)
    this.#options.report({ directory, file, what: 'snapshot not written', cause })
  }

  /**
   * Aligns the log with the snapshots, because the previous process may have exited in the middle
   * of `installSnapshot`. A snapshot that is ahead of the log, by offset or by epoch, replaces it.
   * A snapshot that ends before the log starts, or names a later epoch than the newest one, is
   * ignored until `#retainSnapshots` deletes it.
   */
  #alignWithSnapshots(newest: SnapshotId | undefined): void {
    if (newest === undefined) return
    const { logStartOffset, logEndOffset, leaderEpochs } = this.#log
    const lastEpoch = leaderEpochs.latest()?.epoch ?? newest.epoch
    const isAhead = logEndOffset < newest.endOffset || lastEpoch < newest.epoch
    this.#snapshots = isAhead
      ? [newest]
      : this.#snapshots.filter((id) => id.endOffset >= logStartOffset && id.epoch <= newest.epoch)
    const failure = isAhead
      ? this.#log.truncateFullyAndStartAt(newest.endOffset)
      : this.#log.deleteRecordsBefore(this.#start().endOffset)
    if (failure !== undefined) throw failure
  }

  #deleteBeforeSnapshot(id: SnapshotId): void {
    const kept = this.#options.isShared ? [...this.#snapshots.slice(-1), id] : [id]
    const failure = this.#log.deleteRecordsBefore(kept[0]!.endOffset)
    if (failure === undefined) this.#retainSnapshots(kept)
    else this.#options.failed(failure)
  }

  #retainSnapshots(snapshots: readonly SnapshotId[]): void {
    const { fs, directory } = this.#options
    this.#snapshots = snapshots
    try {
      for (const older of listSnapshots(fs, directory)) {
        if (compareSnapshots(older, this.#start()) < 0) removeFile(fs, this.snapshotPath(older))
      }
    } catch (cause) {
      // If the disk is full, the deletion is retried after the next snapshot.
      if (shortageOf(cause) !== undefined) return
      this.#options.failed(new LogFailure(directory, 'delete', cause))
    }
  }
}

const SAME: Comparison = { kind: 'same' }

/** Renames the newest snapshot if the scan has corrected its epoch. Throws LogFailure. */
function correctSnapshotName({ fs, directory, scanned }: RaftLogOptions): void {
  const { snapshot, snapshotOnDisk } = scanned
  if (!snapshot || !snapshotOnDisk || snapshot.epoch === snapshotOnDisk.epoch) return
  const pathOf = (id: SnapshotId): string => join(directory, snapshotFile(id))
  try {
    fs.rename(pathOf(snapshotOnDisk), pathOf(snapshot))
    fs.syncDirectory(directory)
  } catch (cause) {
    throw new LogFailure(directory, 'write', cause)
  }
}

/**
 * Limits the segment size to about `snapshotBytes`. Only whole segments are deleted after a
 * snapshot, and startup has to read every segment that remains.
 */
function segmentBytesOf({ limits, snapshotBytes }: RaftLogOptions): number {
  return Math.min(limits.segmentBytes, Math.max(snapshotBytes, MIN_SEGMENT_BYTES))
}
