// Waiting, with a deadline, for something that a loop in the background brings about.
import type { Clock } from '../../../base/clock.ts'

export class Conditions {
  readonly #clock: Clock
  readonly #checks = new Set<() => void>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves with whether `holds` came true before the deadline (monotonic milliseconds). */
  until(holds: () => boolean, deadline: number): Promise<boolean> {
    if (holds()) return Promise.resolve(true)
    return new Promise((resolve) => {
      const end = (): void => {
        alarm.cancel()
        this.#checks.delete(check)
        resolve(holds())
      }
      const check = (): void => {
        if (holds()) end()
      }
      const alarm = this.#clock.at(deadline, end)
      this.#checks.add(check)
    })
  }

  /** Something has changed that a condition may depend on. */
  changed(): void {
    for (const check of this.#checks) check()
  }
}
