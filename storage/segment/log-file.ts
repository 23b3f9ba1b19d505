// The `.log` file of one segment, like Apache Kafka's FileRecords. It is opened on first use and
// can be appended to, synced, truncated and scanned. It tracks the file's length, how much of it is
// synced, and whether its name is durable.
import { assert } from '../../base/assert.ts'
import { join } from '../fs/path.ts'
import { type VisitBatch, scanBatches, scanHeaders } from './batch-scan.ts'
import { FileLease, type LeasedFile } from './file-lease.ts'
import { FileRegion } from './file-region.ts'
import type { FileOwner, KeptFileOwner, SharedFile } from './open-files.ts'
import type { LogContext } from './log-context.ts'
import { asError, LogDamage } from './log-failure.ts'
import { LOG_SUFFIX, segmentFileName } from './segment-file.ts'

/** A byte range of a log file, which can be read until its lease is released. */
export interface LeasedRegion {
  readonly lease: FileLease
  readonly region: FileRegion
}

const SCAN_WINDOW_BYTES = 64 * 1024
/** Marks a file whose length is not synced, so a power loss could bring truncated bytes back. */
const LENGTH_UNSYNCED = -1

export class LogFile implements FileOwner, KeptFileOwner, LeasedFile {
  /** Appended to the normal file name while a compaction or swap is incomplete. */
  nameSuffix: string
  /** Bytes in the file. */
  written: number
  /**
   * True if the file is known to exist, because it was found with data or has been opened since.
   */
  isThere: boolean
  /** True if the file's directory entry is durable. */
  nameSynced: boolean
  readonly #context: LogContext
  readonly #baseOffset: number
  #isClosed = false
  #file: SharedFile | undefined
  /** Error of an earlier close, reported by the next fsync. */
  #closeError: unknown
  /** How many of the written bytes are synced, or LENGTH_UNSYNCED. */
  #synced: number
  /** True if preallocated zeros follow the written bytes. */
  #isPreallocated = false
  /** Counts truncations. An fsync that started before one does not cover bytes written after it. */
  #truncations = 0
  /** The leases that are not released yet. Undefined until the first one. */
  #leases: Set<FileLease> | undefined

  /** `bytes` is the length of an existing file, or undefined for a new one. */
  constructor(
    context: LogContext,
    baseOffset: number,
    { bytes, nameSuffix }: { readonly bytes: number | undefined; readonly nameSuffix: string },
  ) {
    this.#context = context
    this.#baseOffset = baseOffset
    this.nameSuffix = nameSuffix
    this.nameSynced = bytes !== undefined
    this.isThere = (bytes ?? 0) > 0
    this.written = this.#synced = bytes ?? 0
  }

  get path(): string {
    const name = segmentFileName(this.#baseOffset, LOG_SUFFIX + this.nameSuffix)
    return join(this.#context.directory, name)
  }

  get hasUnsyncedBytes(): boolean {
    return this.#synced !== this.written
  }
  get isPreallocated(): boolean {
    return this.#isPreallocated
  }
  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Returns the open file, creating it on first use. Retain it to use it after this tick. */
  open(): SharedFile {
    assert(!this.#isClosed, 'a closed segment has no file')
    const file = (this.#file ??= this.#openFile())
    file.used = true
    return file
  }

  openForLease(): SharedFile {
    if (!this.#isClosed) return this.open()
    // The name may belong to another file by now.
    if (this.#file === undefined) {
      throw Object.assign(new Error(`EIO: ${this.path} was closed before its records were sent`), {
        code: 'EIO',
      })
    }
    return this.#file
  }

  leaseEnded(lease: FileLease): void {
    this.#leases?.delete(lease)
    if (this.#isClosed) this.#closeUnlessLeased()
  }

  /** Opens the file. If a file that had data is missing, this fails instead of creating it. */
  #openFile(): SharedFile {
    const mode = this.isThere ? 'read-write' : 'create'
    const file = this.#context.files.open(this.path, mode, this)
    this.isThere = true
    return file
  }

  fileClosed(cause: unknown): void {
    this.#file = undefined
    if (!this.#isClosed) this.#closeError ??= cause
    if (!this.#isClosed || cause === undefined) return
    // The log was synced and closed, so no later fsync could report this error.
    const { directory, report } = this.#context
    report({ directory, file: this.path, what: 'clean-up failed', cause })
  }

  /**
   * Treats the whole file as unsynced, because after an unclean shutdown it may be only in the page
   * cache.
   */
  markUnsynced(): void {
    // This applies to an empty file too, because truncated bytes may still be on disk.
    this.#synced = LENGTH_UNSYNCED
    this.nameSynced = false
  }

  /**
   * Writes from[start, end) at the end of the file, in one call. Linux caches a large write in
   * larger pages, which costs less CPU time than several small ones.
   */
  write(from: Uint8Array, start: number, end: number): void {
    this.#fileToWrite().handle.write(from, start, end - start, this.written)
    this.written += end - start
  }

  /** Writes the first `bytes` of `from` in the background. Only one write may run at a time. */
  writeLater(from: Uint8Array, bytes: number, done: (error: Error | null) => void): void {
    const file = this.#fileToWrite()
    file.retain()
    file.handle.writeLater(from, 0, bytes, this.written, (error) => {
      file.release()
      if (error === null) this.written += bytes
      done(error)
    })
  }

  #fileToWrite(): SharedFile {
    const file = this.open()
    const { preallocate, segmentBytes } = this.#context.limits
    if (preallocate && this.written === 0) {
      file.handle.truncate(segmentBytes)
      this.#isPreallocated = true
    }
    return file
  }

  /** Releases unused preallocated space. Nothing is appended afterwards. */
  trim(): void {
    if (!this.#isPreallocated) return
    this.truncate()
    this.#isPreallocated = false
    this.#synced = LENGTH_UNSYNCED
  }

  sync(): void {
    if (!this.hasUnsyncedBytes) return
    if (this.#closeError !== undefined) throw this.#closeError
    this.open().handle.sync()
    this.#synced = this.written
  }

  /** Like `sync`, but in the background. Bytes written in the meantime need another sync. */
  syncLater(done: (error: Error | null) => void): void {
    const target = this.written
    const truncations = this.#truncations
    let file: SharedFile
    try {
      file = this.open()
    } catch (error) {
      this.#context.clock.endOfTurn(() => done(asError(error)))
      return
    }
    file.retain()
    file.handle.syncLater((failure) => {
      file.release()
      const error = failure ?? asError(this.#closeError)
      if (error === null && truncations === this.#truncations) this.#synced = target
      done(error)
    })
  }

  /** See Segment.region. */
  region(position: number, length: number, isFinal: boolean): LeasedRegion {
    const file = this.open()
    // Check the size now. Once the response is being sent, the only option is to close the
    // connection, and clients would retry forever.
    const size = file.handle.size()
    if (size < position + length) throw new LogDamage(this.path, size, 'the file ends too early')
    const lease = new FileLease(this, this.#context)
    this.#leases ??= new Set()
    this.#leases.add(lease)
    return { lease, region: new FileRegion(lease, position, length, { cut: lease.cut, isFinal }) }
  }

  /** Discards the bytes from `position` on. `truncate` then removes them from the file. */
  discardFrom(position: number): void {
    this.#truncations++
    this.cutLeases(position)
    this.#context.files.cutKeptLeases(this.path, position)
    this.written = position
    this.#synced = LENGTH_UNSYNCED
    this.#isPreallocated = false
  }

  cutLeases(position: number): void {
    for (const { cut } of this.#leases ?? []) cut.position = Math.min(cut.position, position)
  }

  /** Removes any bytes after the written end. */
  truncate(): void {
    this.open().handle.truncate(this.written)
  }

  /**
   * Visits the headers of written batches, starting at `from`. Returns where it stopped, and
   * `damaged` if invalid bytes stopped it.
   */
  scan(
    from: number,
    windowBytes: number,
    visit: VisitBatch,
  ): { readonly position: number; readonly damaged: boolean } {
    const to = this.written
    // An empty segment may have no file.
    if (from >= to) return { position: from, damaged: false }
    const window = this.#context.tail.scratch(SCAN_WINDOW_BYTES).subarray(0, windowBytes)
    let stopped = false
    const file = this.open()
    file.retain()
    try {
      const position = scanHeaders(file.handle, { from, to }, window, (batch, at) => {
        stopped = visit(batch, at) === false
        return !stopped
      })
      return { position, damaged: !stopped && position < to }
    } finally {
      file.release()
    }
  }

  /** Visits whole written batches, starting at position `from`. Returns where it stopped. */
  scanWhole(from: number, window: Buffer, visit: VisitBatch): number {
    const file = this.open()
    file.retain()
    try {
      return scanBatches(file.handle, { from, to: this.written }, window, visit)
    } finally {
      file.release()
    }
  }

  /**
   * Closes the file permanently. Call this while `path` still names the file. Leases keep it open
   * until they are released, or until the budget of open files has nothing else to close.
   */
  close(): void {
    try {
      if (!this.#isClosed && this.#isLeased()) this.open()
    } catch {
      // The reads of the leases fail, which closes their connections. The clients fetch again.
    }
    this.#isClosed = true
    this.#closeUnlessLeased()
    if (this.#file !== undefined) this.#context.files.keep(this.#file, this)
  }

  #isLeased(): boolean {
    return (this.#leases?.size ?? 0) > 0
  }

  #closeUnlessLeased(): void {
    if (this.#isLeased()) return
    const file = this.#file
    this.#file = undefined
    if (file !== undefined) this.#context.files.close(file)
  }
}
