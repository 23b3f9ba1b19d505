// Reads the batches of a sealed segment in order, loading one window of the file at a time in the
// background. Each batch is validated first, because a corrupt batch must not be copied with a new
// checksum or decide which other records are deleted.
import { assert } from '../../base/assert.ts'
import { isError } from '../../base/built-in-types.ts'
import {
  BatchView,
  LENGTH_AT,
  LOG_OVERHEAD,
  MAGIC_AT,
  MAGIC_V2,
  RECORD_BATCH_OVERHEAD,
  checkBatch,
} from '../../protocol/records/batch.ts'
import { int32At } from '../../protocol/records/int.ts'
import { FileRegion } from '../segment/file-region.ts'
import type { Segment } from '../segment/segment.ts'

export class BatchReader {
  readonly segment: Segment
  /** Position of the next batch. */
  position: number
  readonly #view: BatchView
  #window: Buffer
  #windowStart = 0
  #windowBytes = 0
  /** The number of bytes that the next load must cover. */
  #bytesNeeded = 0
  #nextOffset: number

  constructor(segment: Segment, from: number, windowBytes: number) {
    assert(windowBytes >= RECORD_BATCH_OVERHEAD, 'a window holds the header of a batch')
    this.segment = segment
    this.position = from
    this.#window = Buffer.allocUnsafe(windowBytes)
    this.#view = new BatchView(this.#window)
    this.#nextOffset = segment.baseOffset
  }

  /**
   * Returns the next batch, which is valid until the next call, or undefined at the end of the
   * segment. After 'loading', call `load` and try again.
   */
  next(): BatchView | 'loading' | undefined {
    const left = this.segment.writtenSize - this.position
    if (left <= 0) return undefined
    if (left < RECORD_BATCH_OVERHEAD) throw this.fault('the batch is incomplete')
    let at = this.#ensureBuffered(RECORD_BATCH_OVERHEAD)
    if (at < 0) return 'loading'
    const size = this.#sizeAt(at, left)
    at = this.#ensureBuffered(size)
    if (at < 0) return 'loading'
    const damage = checkBatch(this.#window, at, at + size)
    if (damage !== undefined) throw this.fault(damage.reason)
    const batch = this.#view.at(this.#window, at)
    if (batch.baseOffset < this.#nextOffset || batch.lastOffsetDelta < 0) {
      throw this.fault("the batch's offsets are out of order")
    }
    this.#nextOffset = batch.nextOffset
    this.position += size
    return batch
  }

  /** Reads the next window. Calls `done` later. Earlier batches become invalid. */
  load(done: (error: Error | null) => void): void {
    if (this.#bytesNeeded > this.#window.length)
      this.#window = Buffer.allocUnsafe(this.#bytesNeeded)
    const window = this.#window
    const length = Math.min(window.length, this.segment.writtenSize - this.position)
    const file = this.segment.file()
    file.retain()
    const region = new FileRegion(file.handle, this.position, length)
    this.#windowStart = this.position
    this.#windowBytes = 0
    region.readLater(window, 0, length, (error) => {
      file.release()
      if (error === null) this.#windowBytes = length
      done(error)
    })
  }

  fault(reason: string): LogCleaningError {
    return new LogCleaningError(this.segment.path, reason, this.position)
  }

  #sizeAt(at: number, left: number): number {
    const size = int32At(this.#window, at + LENGTH_AT) + LOG_OVERHEAD
    const isBatch = this.#window[at + MAGIC_AT] === MAGIC_V2
    if (!isBatch || size < RECORD_BATCH_OVERHEAD || size > left)
      throw this.fault('no valid record batch found')
    return size
  }

  /** Position of the next `bytes` bytes in the window, -1 when they are not loaded. */
  #ensureBuffered(bytes: number): number {
    const at = this.position - this.#windowStart
    if (at >= 0 && at + bytes <= this.#windowBytes) return at
    this.#bytesNeeded = bytes
    return -1
  }
}

/** Thrown when a log cannot be cleaned. `position` is set if the cleaner found corruption. */
export class LogCleaningError extends Error {
  override readonly name = 'LogCleaningError'
  readonly file: string
  readonly position: number | undefined

  constructor(file: string, cause: unknown, position?: number) {
    const reason = isError(cause) ? cause.message : String(cause)
    const where = position === undefined ? file : `${file} at byte ${position}`
    super(`${where} could not be cleaned: ${reason}`, { cause })
    this.file = file
    this.position = position
  }
}
