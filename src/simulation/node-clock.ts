// The clock of one simulated process. It follows the shared virtual time, and its timers stop
// firing when the process is killed. Time keeps advancing while the process is paused, and timers
// that became due run when it resumes.
import type { Alarm, Clock } from '../../base/clock.ts'

export class NodeClock implements Clock {
  readonly #shared: Clock
  readonly #origin: number
  /** The latest deadline that has fired. Rounding must not make the time appear earlier. */
  #reached = 0
  #state: 'running' | 'paused' | 'killed' = 'running'
  #held: (() => void)[] = []

  /** `origin` is the shared time at which this clock's monotonic time is zero. */
  constructor(shared: Clock, origin = 0) {
    this.#origin = origin
    this.#shared = shared
  }

  get isAlive(): boolean {
    return this.#state !== 'killed'
  }

  get isPaused(): boolean {
    return this.#state === 'paused'
  }

  now(): number {
    return this.#shared.now()
  }

  monotonic(): number {
    return Math.max(this.#shared.monotonic() - this.#origin, this.#reached)
  }

  at(deadline: number, run: () => void): Alarm {
    let isCancelled = false
    const alarm = this.#shared.at(deadline + this.#origin, () =>
      this.#run(() => {
        this.#reached = Math.max(this.#reached, deadline)
        if (!isCancelled) run()
      }),
    )
    return {
      cancel: () => {
        isCancelled = true
        alarm.cancel()
      },
    }
  }

  endOfTurn(run: () => void): void {
    this.#shared.endOfTurn(() => this.#run(run))
  }

  pause(): void {
    this.#state = 'paused'
  }

  resume(): void {
    this.#state = 'running'
    for (const run of this.#held.splice(0)) this.endOfTurn(run)
  }

  kill(): void {
    this.#state = 'killed'
    this.#held = []
  }

  #run(run: () => void): void {
    if (this.#state === 'running') run()
    else if (this.#state === 'paused') this.#held.push(run)
  }
}
