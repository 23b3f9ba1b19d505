// Decides, for one socket, whether to read a piece of a file on the event loop or in the
// background. For cached data, a thread costs more than the read itself. For data on disk, the
// event loop must not block. There is no way to know in advance, so the decision is based on how
// long the previous reads took.

/**
 * A background read that takes at most this long counts as a page cache hit. The time includes the
 * switch to another thread.
 */
const FAST_ASYNC_READ_MS = 0.5
/** A read on the event loop that is slower than this counts as a cache miss. */
const FAST_SYNC_READ_MS = 0.25
const MIN_FAST_READS = 8
/** With pieces of 256 KB, this many reads cover one gigabyte. */
const MAX_FAST_READS = 4096

export class ReadPace {
  /**
   * The number of fast background reads since the last slow read, and the number required to
   * predict that the next read will be fast.
   */
  #fastReads = 0
  #requiredFastReads = MIN_FAST_READS

  /** Whether the next read is likely to be fast. */
  isLikelyFast(): boolean {
    return this.#fastReads >= this.#requiredFastReads
  }

  /** Records the duration of a background read. */
  recordAsyncRead(ms: number): void {
    this.#fastReads = ms <= FAST_ASYNC_READ_MS ? this.#fastReads + 1 : 0
  }

  /**
   * Records the duration of a read on the event loop. After a slow read, more fast background reads
   * are required before the event loop is used again.
   */
  recordSyncRead(ms: number): void {
    if (ms <= FAST_SYNC_READ_MS) return
    this.#fastReads = 0
    this.#requiredFastReads = Math.min(this.#requiredFastReads * 4, MAX_FAST_READS)
  }
}
