// Limits the file bytes that the sockets of one network send per tick of the event loop. A fast
// reader could otherwise take gigabytes at once, and a heartbeat would have to wait for them. Over
// the budget, a socket continues in a later tick, and sockets that have waited go first.
import type { Clock } from '../../base/clock.ts'

/**
 * Sending this much takes about a third of a millisecond, mostly in the kernel. With four times as
 * much, the p99 produce latency was 1.4 times as high while other clients read old records.
 */
export const FILE_BYTES_PER_TICK = 1024 * 1024

export class FileSendBudget {
  readonly #clock: Pick<Clock, 'endOfTurn'>
  #left = FILE_BYTES_PER_TICK
  #waiting: (() => void)[] = []
  /** True if the renewal of the budget is already scheduled. */
  #isRenewalScheduled = false

  constructor(clock: Pick<Clock, 'endOfTurn'>) {
    this.#clock = clock
  }

  /** The number of bytes that may still be sent in this tick. */
  get left(): number {
    return this.#left
  }

  spend(bytes: number): void {
    this.#left = Math.max(0, this.#left - bytes)
    if (this.#isRenewalScheduled) return
    this.#isRenewalScheduled = true
    this.#clock.endOfTurn(() => this.#renewAfterResponses())
  }

  /** Calls `run` once when the budget is renewed. Call this only if the budget is used up. */
  wait(run: () => void): void {
    this.#waiting.push(run)
  }

  /**
   * Renews the budget, one tick later if sockets are waiting for it. Requests that arrived while
   * files were being sent get their responses at the end of this tick, after this call, so the
   * delay keeps them from waiting for a second round of file sends.
   */
  #renewAfterResponses(): void {
    if (this.#waiting.length === 0) this.#renew()
    else this.#clock.endOfTurn(() => this.#renew())
  }

  #renew(): void {
    this.#isRenewalScheduled = false
    this.#left = FILE_BYTES_PER_TICK
    const waiting = this.#waiting
    this.#waiting = []
    let next = 0
    while (next < waiting.length && this.#left > 0) waiting[next++]!()
    this.#waiting = [...waiting.slice(next), ...this.#waiting]
  }
}
