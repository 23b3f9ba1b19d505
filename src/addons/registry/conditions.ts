// Lets callers wait, with a deadline, for a condition that a background loop makes true.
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

  /** Rechecks all pending conditions. Call this after any state that they depend on has changed. */
  changed(): void {
    for (const check of this.#checks) check()
  }
}
