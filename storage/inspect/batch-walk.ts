// Iterates over the batches of a file and verifies each checksum. After corrupt bytes it can resume
// at the next valid batch. The caller decides what a fault means. Memory use is one window, or one
// batch if that is larger.
import {
  BatchView,
  LOG_OVERHEAD,
  MAGIC_AT,
  MAGIC_V2,
  RECORD_BATCH_OVERHEAD,
} from '../../protocol/records/batch.ts'
import { int32At, int64At } from '../../protocol/records/int.ts'
import { isLegacyMessage, readFully } from '../segment/batch-scan.ts'
import type { FileHandle } from '../fs/fs.ts'
import { isZero } from '../segment/offset-index.ts'

const WINDOW_BYTES = 1024 * 1024
/** A larger length is treated as corruption, which keeps memory use bounded. */
const MAX_BATCH_BYTES = 256 * 1024 * 1024
/**
 * The largest size that is checked for a legacy message (magic 0 or 1), because its checksum is
 * slow to compute.
 */
const MAX_LEGACY_BYTES = 16 * 1024 * 1024

export interface Fault {
  readonly kind: 'cut' | 'zeros' | 'checksum' | 'legacy' | 'no batch'
  readonly what: string
}

export class BatchWalk {
  readonly size: number
  /** The current batch. It is also set after a checksum fault. */
  readonly batch: BatchView
  /** The position of the current batch or fault. */
  position = 0
  fault: Fault | undefined
  readonly #file: FileHandle
  #window: Buffer
  #windowStart = 0
  #windowBytes = 0
  #next: number

  constructor(file: FileHandle, range: { readonly from?: number; readonly to?: number } = {}) {
    this.#file = file
    this.size = Math.min(range.to ?? Infinity, file.size())
    this.#next = this.position = range.from ?? 0
    this.#window = Buffer.allocUnsafe(Math.max(1, Math.min(WINDOW_BYTES, this.size - this.#next)))
    this.batch = new BatchView(this.#window)
  }

  /** Advances to the next valid batch. Returns false at the end of the file or at a fault. */
  next(): boolean {
    if (this.fault !== undefined) return false
    this.position = this.#next
    if (this.position >= this.size) return false
    const { fault, bytes } = this.#inspectBatch(this.position)
    this.fault = fault
    if (fault === undefined) this.#next = this.position + bytes
    return fault === undefined
  }

  /**
   * After a fault, searches for the next valid batch, which `next` then returns. Returns its
   * position, or the file size if there is none.
   */
  resume(): number {
    const fault = this.fault
    this.fault = undefined
    this.#next = fault === undefined ? this.#next : this.#search(fault, this.position)
    return this.#next
  }

  #search(fault: Fault, position: number): number {
    if (fault.kind === 'zeros') return this.size
    if (fault.kind === 'checksum') {
      // The batch's length may still be correct.
      const after = position + this.batch.sizeInBytes
      if (after === this.size || this.#inspectBatch(after).fault === undefined) return after
    }
    // Limits the work to a few passes over the file, even if many positions look like batches.
    let budget = 4 * this.size
    let at = position + 1
    while (at + RECORD_BATCH_OVERHEAD <= this.size && budget > 0) {
      const index = this.#load(at, RECORD_BATCH_OVERHEAD)
      if (index < 0) return this.size
      const last = this.#windowBytes - RECORD_BATCH_OVERHEAD
      let found = index
      while (found <= last && !this.#isPlausible(found)) found++
      at += found - index
      if (found > last) continue
      budget -= int32At(this.#window, found + 8)
      if (this.#inspectBatch(at).fault === undefined) return at
      at++
    }
    return this.size
  }

  /** Reads the batch at `position`. Returns its size and any fault. */
  #inspectBatch(position: number): { fault: Fault | undefined; bytes: number } {
    const left = this.size - position
    let at = this.#load(position, Math.min(left, RECORD_BATCH_OVERHEAD))
    const fault = at < 0 ? TRUNCATED_FAULT : this.#headerFault(at, position)
    if (fault !== undefined) return { fault, bytes: 0 }
    const bytes = int32At(this.#window, at + 8) + LOG_OVERHEAD
    at = this.#load(position, bytes)
    if (at < 0) return { fault: TRUNCATED_FAULT, bytes: 0 }
    this.batch.at(this.#window, at)
    return { fault: this.batch.verifyCrc() ? undefined : checksumFault(this.batch), bytes }
  }

  #headerFault(at: number, position: number): Fault | undefined {
    const left = this.size - position
    const window = this.#window
    const header = window.subarray(at, at + Math.min(left, RECORD_BATCH_OVERHEAD))
    if (isZero(header, 0)) {
      if (!this.#isZeroFrom(position)) return noBatch('invalid magic 0')
      return { kind: 'zeros', what: `the last ${left} bytes of the file are all zero` }
    }
    const magic = header[MAGIC_AT]
    if (magic !== undefined && magic < MAGIC_V2) {
      const to = Math.min(this.size, position + MAX_LEGACY_BYTES)
      if (isLegacyMessage(this.#file, { from: position, to })) return legacyFault(magic)
    }
    if (left < RECORD_BATCH_OVERHEAD) {
      return { kind: 'cut', what: `the file ends with an incomplete batch header (${left} bytes)` }
    }
    const bytes = int32At(header, 8) + LOG_OVERHEAD
    if (magic !== MAGIC_V2) return noBatch(`invalid magic ${magic}`)
    if (bytes < RECORD_BATCH_OVERHEAD) return noBatch(`invalid length ${bytes}`)
    if (int64At(header, 0) < 0) return noBatch('negative base offset')
    if (int32At(header, 23) < 0) return noBatch('negative last offset delta')
    if (bytes > left) {
      return {
        kind: 'cut',
        what: `incomplete batch: the file has only ${left} of its ${bytes} bytes`,
      }
    }
    return bytes <= MAX_BATCH_BYTES ? undefined : noBatch(`invalid length ${bytes}`)
  }

  /** Whether the bytes at this window index look enough like a batch to compute their checksum. */
  #isPlausible(at: number): boolean {
    const window = this.#window
    if (window[at + MAGIC_AT] !== MAGIC_V2 || window[at] !== 0 || window[at + 21] !== 0)
      return false
    const bytes = int32At(window, at + 8) + LOG_OVERHEAD
    if (bytes < RECORD_BATCH_OVERHEAD || bytes > MAX_BATCH_BYTES) return false
    if (bytes > this.size - this.#windowStart - at) return false
    const lastDelta = int32At(window, at + 23)
    const count = int32At(window, at + 57)
    return lastDelta >= 0 && count >= 0 && count - 1 <= lastDelta
  }

  /** Whether the rest of the file is all zeros. This moves the window. */
  #isZeroFrom(position: number): boolean {
    for (let at = position; at < this.size;) {
      const index = this.#load(at, 1)
      if (index < 0 || !isZero(this.#window.subarray(0, this.#windowBytes), index)) return false
      at += this.#windowBytes - index
    }
    return true
  }

  /** Loads a range into the window. Returns its index there, or -1 if the file is too short. */
  #load(position: number, length: number): number {
    const end = this.#windowStart + this.#windowBytes
    if (position < this.#windowStart || position + length > end) {
      if (length > this.#window.length) this.#window = Buffer.allocUnsafe(length)
      const wanted = Math.min(this.#window.length, this.size - position)
      this.#windowStart = position
      this.#windowBytes = readFully(this.#file, this.#window, wanted, position)
    }
    const index = position - this.#windowStart
    return index + length <= this.#windowBytes ? index : -1
  }
}

const TRUNCATED_FAULT: Fault = { kind: 'cut', what: 'the file became shorter while it was read' }

function noBatch(why: string): Fault {
  return { kind: 'no batch', what: `no valid batch starts here (${why})` }
}

function legacyFault(magic: number): Fault {
  return { kind: 'legacy', what: `a legacy message with magic ${magic}, from before Kafka 0.11` }
}

function checksumFault(batch: BatchView): Fault {
  const offsets = `offsets ${batch.baseOffset} to ${batch.lastOffset}`
  return { kind: 'checksum', what: `the checksum of the batch (${offsets}) does not match` }
}
