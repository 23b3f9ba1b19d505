// Lets a loop sleep until it is notified of new work, like a condition variable.
import type { Clock } from '../../../base/clock.ts'

export class Notifier {
  readonly #clock: Clock
  readonly #waiting = new Set<() => void>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Resolves at the next notification, at `deadline` (monotonic time), or when the signal is
   * aborted.
   */
  wait(deadline: number, signal?: AbortSignal): Promise<void> {
    if (signal?.aborted === true) return Promise.resolve()
    return new Promise((resolve) => {
      const wake = (): void => {
        alarm?.cancel()
        signal?.removeEventListener('abort', wake)
        this.#waiting.delete(wake)
        resolve()
      }
      const alarm = deadline === Infinity ? undefined : this.#clock.at(deadline, wake)
      signal?.addEventListener('abort', wake)
      this.#waiting.add(wake)
    })
  }

  notify(): void {
    for (const wake of this.#waiting) wake()
  }
}
