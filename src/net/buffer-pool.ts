// A pool of reusable buffers in size classes. Touching fresh memory for the first time costs ten
// times as much as copying into memory that was already used.
import { assert } from '../../base/assert.ts'

const MIN_POOLED_BYTES = 1024
const MAX_POOLED_BYTES = 8 * 1024 * 1024

export class BufferPool {
  /**
   * Free buffers by size class. Index 0 holds the smallest buffers, and each following class
   * doubles the size.
   */
  readonly #free: Buffer[][] = []
  readonly #maxFreeBytes: number
  #freeBytes = 0

  /**
   * `maxFreeBytes` limits the free buffers that the pool keeps. Callers must limit the buffers in
   * use.
   */
  constructor(maxFreeBytes = 32 * 1024 * 1024) {
    this.#maxFreeBytes = maxFreeBytes
    for (let size = MIN_POOLED_BYTES; size <= MAX_POOLED_BYTES; size *= 2) this.#free.push([])
  }

  /**
   * Returns a buffer of at least `bytes`. Sizes up to 8 MiB are rounded up to a size class, and
   * larger sizes are exact.
   */
  take(bytes: number): Buffer {
    if (bytes > MAX_POOLED_BYTES) return Buffer.allocUnsafeSlow(bytes)
    const index = classOf(bytes)
    const found = this.#free[index]!.pop()
    if (found === undefined) return Buffer.allocUnsafeSlow(MIN_POOLED_BYTES << index)
    this.#freeBytes -= found.length
    return found
  }

  /** Returns a buffer from take() to the pool. The caller must no longer use it. */
  release(buffer: Buffer): void {
    if (buffer.length > MAX_POOLED_BYTES) return
    const index = classOf(buffer.length)
    assert(
      buffer.length === MIN_POOLED_BYTES << index,
      'the returned buffer must come from this pool',
    )
    if (this.#freeBytes + buffer.length > this.#maxFreeBytes) return
    this.#free[index]!.push(buffer)
    this.#freeBytes += buffer.length
  }
}

/** Returns the index of the smallest size class that holds `bytes`. */
function classOf(bytes: number): number {
  return bytes <= MIN_POOLED_BYTES ? 0 : 32 - Math.clz32((bytes - 1) >>> 10)
}
