// One node's copy of the metadata log: the files of __cluster_metadata-0, its newest snapshot and
// what the log holds behind it. Appends, cuts, syncs and reads; compares itself with the end of
// another copy. Who may append, and what is committed, is the driver's affair.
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
  listSnapshots,
  removeLeftovers,
  snapshotFile,
  type SnapshotId,
  SnapshotWriter,
} from './snapshot.ts'

export interface CopyOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly tail: TailCache
  /** Of __cluster_metadata-0. */
  readonly directory: string
  /** What the directory holds; not its records, which would stay in memory with it. */
  readonly scanned: Omit<ScannedLog, 'records' | 'bootstrap'>
  readonly limits: LogLimits
  /** A snapshot is due after so many bytes of new records, or after so long (0: never) with any;
   * or a moment after a start that had much to replay. */
  readonly snapshotBytes: number
  readonly snapshotIntervalMs: number
  /** Others fetch from here: one of them may be reading the snapshot before the newest. */
  readonly isShared: boolean
  /** The log cannot be written: until `resume` where only room is missing, else for good. */
  failed(failure: LogFailure): void
  report(report: LogReport): void
}

/** How the end of another copy stands to this one. */
export type Comparison =
  | { readonly kind: 'same' }
  /** The other copy has records that this one lacks: it must be cut back to here. */
  | { readonly kind: 'diverging'; readonly epoch: number; readonly endOffset: number }
  /** The log here begins behind the end of the other one. */
  | { readonly kind: 'snapshot'; readonly id: SnapshotId }

const NOT_FLUSHED_BY_COUNT = { flushMessages: Infinity, flushMs: Infinity }
const LEAST_SEGMENT_BYTES = 1024 * 1024
/** A start that had to replay so many records leaves a snapshot to the next one: each start after a
 * kill adds two for every partition. */
const LONG_REPLAY_RECORDS = 500
/** So long after it began, a start is over and nobody waits for it. */
export const START_SETTLED_MS = 1000
/** Before a snapshot that found no room is tried again. */
const SNAPSHOT_RETRY_MS = 10_000

export class MetadataCopy {
  readonly #options: CopyOptions
  readonly #log: Log
  /** Oldest first. The log begins at the end of the first one, or at 0 without any. */
  #snapshots: readonly SnapshotId[]
  #bytesSinceSnapshot: number
  #snapshotAt: number
  #noSnapshotBefore = -Infinity
  #hasLongReplay: boolean
  #snapshotting: SnapshotWriter | undefined

  /** Opens the log, which repairs a torn tail. Throws LogFailure. */
  constructor(options: CopyOptions) {
    const { fs, clock, random, tail, directory, scanned } = options
    this.#options = options
    const newest = scanned.snapshot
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
    this.#bytesSinceSnapshot = scanned.bytesBehindSnapshot
    this.#snapshotAt = clock.monotonic()
    this.#hasLongReplay = scanned.endOffset - (newest?.endOffset ?? 0) >= LONG_REPLAY_RECORDS
    try {
      this.#meetSnapshots(newest)
      const end = this.#log.logEndOffset
      assert(end === scanned.endOffset, `the log ends at ${end}, its scan at ${scanned.endOffset}`)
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

  /** The offset up to which (exclusive) records are on the disk. */
  get syncedOffset(): number {
    return this.#log.recoveryPoint
  }

  /** The last record that is on the disk. */
  get syncedEnd(): LogEnd {
    const { syncedOffset, end } = this
    if (syncedOffset >= end.offset) return end
    const { epoch, endOffset } = this.#start()
    if (syncedOffset <= endOffset) return { epoch, offset: endOffset }
    return {
      epoch: this.#log.leaderEpochs.epochFor(syncedOffset - 1) ?? epoch,
      offset: syncedOffset,
    }
  }

  get isOpen(): boolean {
    return this.#log.state === 'open'
  }

  get newestSnapshot(): SnapshotId | undefined {
    return this.#snapshots.at(-1)
  }

  /** Why the log takes nothing; undefined while it does. */
  get failure(): LogFailure | undefined {
    return this.#log.failure
  }

  /** Whole batches that carry their offsets and epochs, at most `epoch`. Throws LogFailure. */
  append(batches: Uint8Array, epoch: number): void {
    this.#log.append(batches, 0, batches.length, epoch)
    this.#bytesSinceSnapshot += batches.length
  }

  /** Hands what was appended to the system, so that others can read it. */
  write(): LogFailure | undefined {
    return this.#log.flushWrites()
  }

  sync(): LogFailure | undefined {
    return this.#log.sync()
  }

  syncLater(done: (failure: LogFailure | undefined) => void): void {
    this.#log.syncLater(done)
  }

  /** After a failure for want of room the log goes on from what it holds. Returns why it cannot. */
  resume(): LogFailure | undefined {
    return this.#log.resume()
  }

  /** Whole batches from `offset` on. Release the slice when its bytes have left. */
  read(offset: number, maxBytes: number): LogSlice {
    const slice = this.#log.read(offset, maxBytes, { minOneMessage: true })
    assert(slice !== 'OFFSET_OUT_OF_RANGE', 'an offset is compared before it is read')
    return slice
  }

  /** Another copy ends at `end`: does this one hold the same records up to there? */
  compare(end: LogEnd): Comparison {
    const oldest = this.#start()
    const newest = this.newestSnapshot
    // An empty copy is served quicker by a snapshot than by the log.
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

  /** Cuts off what the leader does not have, as its answer said. Returns the new end. */
  cutTo(diverging: { readonly epoch: number; readonly endOffset: number }): LogEnd | LogFailure {
    const own = this.#endOfEpoch(diverging.epoch)
    const offset =
      own.epoch === diverging.epoch ? Math.min(own.offset, diverging.endOffset) : own.offset
    return this.#log.truncateTo(offset) ?? this.end
  }

  /** A snapshot that was fetched lies in the directory: it replaces the whole log. */
  takeSnapshot(id: SnapshotId): LogFailure | undefined {
    const failure = this.#log.truncateFullyAndStartAt(id.endOffset)
    if (failure !== undefined) return failure
    this.#bytesSinceSnapshot = 0
    this.#keep([id])
    return undefined
  }

  snapshotPath(id: SnapshotId): string {
    return join(this.#options.directory, snapshotFile(id))
  }

  /** Bytes of a snapshot that a follower fetches; undefined when it is not (any more) here. */
  readSnapshot(id: SnapshotId): Buffer | undefined {
    return id.endOffset === 0 ? undefined : readFile(this.#options.fs, this.snapshotPath(id))
  }

  snapshotDue(): boolean {
    if (this.#snapshotting !== undefined || this.#bytesSinceSnapshot === 0) return false
    const { snapshotBytes, snapshotIntervalMs, clock } = this.#options
    if (clock.monotonic() < this.#noSnapshotBefore) return false
    if (this.#bytesSinceSnapshot >= snapshotBytes) return true
    const intervalMs = snapshotIntervalMs === 0 ? Infinity : snapshotIntervalMs
    const waitMs = this.#hasLongReplay ? Math.min(START_SETTLED_MS, intervalMs) : intervalMs
    return clock.monotonic() - this.#snapshotAt >= waitMs
  }

  /** Writes `values` as the snapshot `id` in slices, then cuts the log behind the one before. */
  writeSnapshot(
    facts: {
      readonly id: SnapshotId
      readonly lastContainedLogTimestamp: number
      /** From kraft.version 1 on. */
      readonly voters: readonly Voter[] | undefined
    },
    values: Iterator<Uint8Array>,
  ): void {
    assert(this.#snapshotting === undefined, 'one snapshot at a time')
    const { fs, clock, directory } = this.#options
    const { id } = facts
    const bytesBefore = this.#bytesSinceSnapshot
    let writer
    try {
      writer = new SnapshotWriter({ fs, clock }, directory, facts)
    } catch (error) {
      this.#snapshotFailed(id, error)
      return
    }
    this.#snapshotting = writer
    writer.write(values, (error) => {
      this.#snapshotting = undefined
      if (error !== undefined) {
        this.#snapshotFailed(id, error)
        return
      }
      this.#bytesSinceSnapshot = Math.max(0, this.#bytesSinceSnapshot - bytesBefore)
      this.#hasLongReplay = false
      this.#snapshotAt = clock.monotonic()
      // One that was fetched meanwhile may be newer.
      if (id.endOffset > (this.newestSnapshot?.endOffset ?? 0)) this.#cutBehind(id)
    })
  }

  /** Syncs and closes; a snapshot in progress is given up. */
  close(): LogFailure | undefined {
    this.#snapshotting?.abandon()
    this.#snapshotting = undefined
    return this.#log.close()
  }

  /** The end of `epoch` here, or of the last epoch before it. */
  #endOfEpoch(epoch: number): LogEnd {
    const found = this.#log.endOffsetForEpoch(epoch)
    const oldest = this.#start()
    if (found === undefined) return this.end
    // The epochs before the log's first record are known by the snapshot alone.
    if (found.endOffset === oldest.endOffset && found.epoch === epoch) {
      return { epoch: oldest.epoch, offset: oldest.endOffset }
    }
    return { epoch: found.epoch, offset: found.endOffset }
  }

  /** Where the log begins: the end of the oldest snapshot. */
  #start(): SnapshotId {
    return this.#snapshots[0] ?? BOOTSTRAP_SNAPSHOT
  }

  /** The log still holds everything, so a snapshot that finds no room is written later. */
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

  /** A snapshot that is ahead of the log replaces it. */
  #meetSnapshots(newest: SnapshotId | undefined): void {
    if (newest === undefined) return
    const isAhead = this.#log.logEndOffset < newest.endOffset
    if (isAhead) this.#snapshots = [newest]
    const failure = isAhead
      ? this.#log.truncateFullyAndStartAt(newest.endOffset)
      : this.#log.deleteRecordsBefore(this.#start().endOffset)
    if (failure !== undefined) throw failure
  }

  #cutBehind(id: SnapshotId): void {
    const kept = this.#options.isShared ? [...this.#snapshots.slice(-1), id] : [id]
    const failure = this.#log.deleteRecordsBefore(kept[0]!.endOffset)
    if (failure === undefined) this.#keep(kept)
    else this.#options.failed(failure)
  }

  #keep(snapshots: readonly SnapshotId[]): void {
    const { fs, directory } = this.#options
    this.#snapshots = snapshots
    try {
      for (const older of listSnapshots(fs, directory)) {
        if (older.endOffset < this.#start().endOffset) removeFile(fs, this.snapshotPath(older))
      }
    } catch (cause) {
      // The next snapshot comes back to them.
      if (shortageOf(cause) !== undefined) return
      this.#options.failed(new LogFailure(directory, 'delete', cause))
    }
  }
}

const SAME: Comparison = { kind: 'same' }

/** Only whole segments go behind a snapshot, and a start reads what is left. */
function segmentBytesOf({ limits, snapshotBytes }: CopyOptions): number {
  return Math.min(limits.segmentBytes, Math.max(snapshotBytes, LEAST_SEGMENT_BYTES))
}
