// A clock for one simulated process, whose timers and callbacks end with that process.
import type { Alarm, Clock } from '../../../base/clock.ts'

/** Once `isOver` is set, pending timers and end-of-tick callbacks no longer run. */
export class LifeClock implements Clock {
  isOver = false
  readonly #clock: Clock

  constructor(clock: Clock) {
    this.#clock = clock
  }

  now(): number {
    return this.#clock.now()
  }

  monotonic(): number {
    return this.#clock.monotonic()
  }

  at(deadline: number, run: () => void): Alarm {
    return this.#clock.at(deadline, () => this.#run(run))
  }

  endOfTurn(run: () => void): void {
    this.#clock.endOfTurn(() => this.#run(run))
  }

  #run(run: () => void): void {
    if (!this.isOver) run()
  }
}
