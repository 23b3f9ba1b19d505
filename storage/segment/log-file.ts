// The `.log` file of one segment (Apache's FileRecords): opened by its first use, appended to,
// synced, truncated and scanned. Owns its length, and how much of it and of its name is durable.
// Does not interpret the batches.
import { assert } from '../../base/assert.ts'
import { isError } from '../../base/built-in-types.ts'
import { join } from '../fs/path.ts'
import { type VisitBatch, scanBatches, scanHeaders } from './batch-scan.ts'
import { type FileCut, FileRegion } from './file-region.ts'
import type { FileOwner, SharedFile } from './open-files.ts'
import type { LogContext } from './log-context.ts'
import { LogDamage } from './log-failure.ts'
import { LOG_SUFFIX, segmentFileName } from './segment-file.ts'

/** A region, and the file that must stay open for it. */
export interface OpenRegion {
  readonly file: SharedFile
  readonly region: FileRegion
}

const SCAN_WINDOW_BYTES = 64 * 1024
const WRITE_BYTES = 256 * 1024
/** A power loss could bring back what was cut off. */
const LENGTH_UNSYNCED = -1

export class LogFile implements FileOwner {
  /** Stands behind the usual name while a swap is not complete. */
  nameSuffix: string
  /** Bytes in the file. */
  written: number
  /** The file exists: it was found, or made by its first use. */
  isThere: boolean
  /** The name of the file is durable. */
  nameSynced: boolean
  readonly #context: LogContext
  readonly #baseOffset: number
  #isClosed = false
  #file: SharedFile | undefined
  /** Error of an earlier close, reported by the next fsync. */
  #closeError: unknown
  /** How many of the written bytes are synced, or LENGTH_UNSYNCED. */
  #synced: number
  /** Zeros follow the written bytes. */
  #isPreallocated = false
  /** Counts truncations: an fsync begun before one says nothing about later bytes. */
  #cuts = 0
  /** Told to the regions that are made from now on. */
  #cut: FileCut = { position: Infinity }

  /** `bytes`: the length of an existing file. */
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

  /** The open file, which the first use makes. Retain it to use it after this turn. */
  open(): SharedFile {
    assert(!this.#isClosed, 'a closed segment has no file')
    const file = (this.#file ??= this.#openFile())
    file.used = true
    return file
  }

  /** A missing file that had bytes is a failure, not an empty segment. */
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
    // Its log is closed and was synced before: there is no later fsync to report this.
    const { directory, report } = this.#context
    report({ directory, file: this.path, what: 'clean-up failed', cause })
  }

  /** After an unclean shutdown the file's bytes may still be in the page cache only: treats them as
   * unsynced. */
  distrust(): void {
    // Also those of an empty file: truncated bytes may still be on disk.
    this.#synced = LENGTH_UNSYNCED
    this.nameSynced = false
  }

  /** Writes from[start, end) at the end of the file. */
  write(from: Uint8Array, start: number, end: number): void {
    const { handle } = this.#fileToWrite()
    for (let at = start; at < end; at += WRITE_BYTES) {
      const length = Math.min(WRITE_BYTES, end - at)
      handle.write(from, at, length, this.written + at - start)
    }
    this.written += end - start
  }

  /** As `write`, of the first `bytes`, in the background. One write at a time. */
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

  /** Gives preallocated bytes back. Nothing is appended afterwards. */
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

  /** As `sync`, in the background. Bytes written meanwhile wait for the next one. */
  syncLater(done: (error: Error | null) => void): void {
    const target = this.written
    const cuts = this.#cuts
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
      if (error === null && cuts === this.#cuts) this.#synced = target
      done(error)
    })
  }

  /** As Segment.region. */
  region(position: number, length: number, isFinal: boolean): OpenRegion {
    const file = this.open()
    // Once the response is being sent, a short file can only close the connection, which clients
    // retry for ever.
    const size = file.handle.size()
    if (size < position + length) throw new LogDamage(this.path, size, 'the file ends too early')
    file.retain()
    const region = new FileRegion(file.handle, position, length, { cut: this.#cut, isFinal })
    return { file, region }
  }

  /** Forgets the bytes behind `position`; `truncate` then removes them. */
  cutTo(position: number): void {
    this.#cuts++
    this.#cut.position = position
    this.#cut = { position: Infinity }
    this.written = position
    this.#synced = LENGTH_UNSYNCED
    this.#isPreallocated = false
  }

  /** Removes bytes behind the written end. */
  truncate(): void {
    this.open().handle.truncate(this.written)
  }

  /** Visits headers of written batches from `from` on. Returns where it stopped; `damaged` when it
   * was not `visit` that stopped it. */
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

  /** Visits whole written batches from `from` on. Returns where it stopped. */
  scanWhole(from: number, window: Buffer, visit: VisitBatch): number {
    const file = this.open()
    file.retain()
    try {
      return scanBatches(file.handle, { from, to: this.written }, window, visit)
    } finally {
      file.release()
    }
  }

  /** Closes the file for good. Reads in flight keep it open until they end. */
  close(): void {
    this.#isClosed = true
    const file = this.#file
    this.#file = undefined
    if (file !== undefined) this.#context.files.close(file)
  }
}

function asError(thrown: unknown): Error | null {
  if (thrown === undefined) return null
  return isError(thrown) ? thrown : new Error('it was not opened', { cause: thrown })
}
