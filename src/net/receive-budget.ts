// Limits the bytes that all connections together may buffer for requests that have not started.
// Over the limit, connections with large incomplete requests stop reading until there is room. One
// of them continues, so that some request always completes. Only received bytes count, never
// announced sizes.
import type { Deadline, Deadlines } from '../../base/deadlines.ts'
import type { Clock } from '../../base/clock.ts'

/**
 * A connection that buffers less than this is never paused, so small requests always get through.
 */
const SMALL_BYTES = 64 * 1024

export interface BudgetHolder {
  /** Called when the connection should check again whether it may read. */
  mayReadAgain(): void
  /**
   * Called if this connection was the one allowed to keep reading over the limit, but did not
   * complete a request in time.
   */
  onReadTimeout(): void
}

export interface ReceiveBudgetLimits {
  readonly maxBytes: number
  /**
   * While `maxBytes` is exceeded, one connection may keep reading a large request. It must complete
   * the request within this many milliseconds.
   */
  readonly patienceMs: number
}

export class ReceiveBudget {
  readonly #clock: Clock
  readonly #deadlines: Deadlines
  readonly #limits: ReceiveBudgetLimits
  readonly #waiting = new Set<BudgetHolder>()
  #bytes = 0
  #exemptHolder: BudgetHolder | null = null
  #timeout: Deadline | null = null

  constructor(clock: Clock, deadlines: Deadlines, limits: ReceiveBudgetLimits) {
    this.#clock = clock
    this.#deadlines = deadlines
    this.#limits = limits
  }

  /** Records that the bytes buffered by `holder` changed from `before` to `after`. */
  update(holder: BudgetHolder, before: number, after: number): void {
    const wasOver = this.isOver()
    this.#bytes += after - before
    const finished = after < before && holder === this.#exemptHolder
    if (finished) this.#clearExemption()
    if (after === 0) this.#waiting.delete(holder)
    if (finished || (wasOver && !this.isOver())) this.#wakeAll()
  }

  /**
   * Whether a connection that buffers `held` bytes may read more. If not, it is notified later
   * through `mayReadAgain`.
   */
  mayRead(holder: BudgetHolder, held: number): boolean {
    if (!this.isOver() || held < SMALL_BYTES || holder === this.#exemptHolder) return true
    if (this.#exemptHolder === null) {
      this.#exemptHolder = holder
      this.#waiting.delete(holder)
      const until = this.#clock.monotonic() + this.#limits.patienceMs
      this.#timeout = this.#deadlines.set(until, () => holder.onReadTimeout())
      return true
    }
    this.#waiting.add(holder)
    return false
  }

  /**
   * Whether the limit is exceeded. While it is, a connection whose next request cannot start yet
   * stops reading.
   */
  isOver(): boolean {
    return this.#bytes > this.#limits.maxBytes
  }

  /** Returns the number of bytes buffered by all connections. */
  bytes(): number {
    return this.#bytes
  }

  #clearExemption(): void {
    if (this.#timeout !== null) this.#deadlines.cancel(this.#timeout)
    this.#timeout = null
    this.#exemptHolder = null
  }

  #wakeAll(): void {
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    if (!this.isOver()) this.#clearExemption()
    for (const holder of waiting) holder.mayReadAgain()
  }
}
