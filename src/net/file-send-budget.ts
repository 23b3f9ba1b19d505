// How many bytes of files the sockets of one network send in one turn of the event loop. A reader
// that keeps up takes gigabytes at once, and a heartbeat would wait behind them. Beyond the budget
// a socket goes on in a later turn, and those that waited go first.
import type { Clock } from '../../base/clock.ts'

/** About a third of a millisecond, most of it the kernel's. With four times as much, the slowest
 * small requests beside readers of old records wait a third longer (bench/README.md). */
export const FILE_BYTES_PER_TICK = 1024 * 1024

export class FileSendBudget {
  readonly #clock: Pick<Clock, 'endOfTurn'>
  #left = FILE_BYTES_PER_TICK
  #waiting: (() => void)[] = []
  /** The next turn has been asked for. */
  #isRenewed = false

  constructor(clock: Pick<Clock, 'endOfTurn'>) {
    this.#clock = clock
  }

  /** Bytes that may still be sent in this turn. */
  get left(): number {
    return this.#left
  }

  spend(bytes: number): void {
    this.#left = Math.max(0, this.#left - bytes)
    if (this.#isRenewed) return
    this.#isRenewed = true
    this.#clock.endOfTurn(() => this.#renewAfterResponses())
  }

  /** Calls `run` once, when there is a budget again. Only for who met the end of this one. */
  wait(run: () => void): void {
    this.#waiting.push(run)
  }

  /** Requests that came while the files left are answered at the end of this turn, behind this
   * call. Waiting files take the turn after it, so that no request waits for two budgets. */
  #renewAfterResponses(): void {
    if (this.#waiting.length === 0) this.#renew()
    else this.#clock.endOfTurn(() => this.#renew())
  }

  #renew(): void {
    this.#isRenewed = false
    this.#left = FILE_BYTES_PER_TICK
    const waiting = this.#waiting
    this.#waiting = []
    let next = 0
    while (next < waiting.length && this.#left > 0) waiting[next++]!()
    this.#waiting = [...waiting.slice(next), ...this.#waiting]
  }
}
