// Decides, for one socket, whether to read a piece of a file on the event loop or in the
// background. For cached data, a thread costs more than the read itself. For data on disk, the
// event loop must not block. There is no way to know in advance, so the decision is based on how
// long the previous reads took.

/**
 * A background read that is at most this slow counts as a cache hit. The time includes the switch
 * to another thread.
 */
const QUICK_LATER_MS = 0.5
/** A read on the event loop that is slower than this counts as a cache miss. */
const QUICK_NOW_MS = 0.25
const FEWEST_QUICK = 8
/** With pieces of 256 KB, this many reads cover one gigabyte. */
const MOST_QUICK = 4096

export class ReadPace {
  /**
   * The number of consecutive fast reads, and the number required to predict that the next one will
   * be fast.
   */
  #quick = 0
  #wanted = FEWEST_QUICK

  /** Whether the next read is likely to be fast. */
  isQuick(): boolean {
    return this.#quick >= this.#wanted
  }

  /** Records the duration of a background read. */
  later(ms: number): void {
    this.#quick = ms <= QUICK_LATER_MS ? this.#quick + 1 : 0
  }

  /**
   * Records the duration of a read on the event loop. Each slow one raises the number of fast reads
   * required before the next.
   */
  now(ms: number): void {
    if (ms <= QUICK_NOW_MS) return
    this.#quick = 0
    this.#wanted = Math.min(this.#wanted * 4, MOST_QUICK)
  }
}
