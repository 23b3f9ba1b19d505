// The clock of one simulated process. It follows the shared virtual time, and its timers stop
// firing when the process is killed. Time keeps advancing while the process is paused, and timers
// that became due run when it resumes.
import type { Alarm, Clock } from '../../base/clock.ts'

export class NodeClock implements Clock {
  readonly #sharedClock: Clock
  readonly #origin: number
  /** The latest deadline that has fired. Rounding must not make the time appear earlier. */
  #lastFiredDeadline = 0
  #state: 'running' | 'paused' | 'killed' = 'running'
  #heldTasks: (() => void)[] = []

  /** `origin` is the shared time at which this clock's monotonic time is zero. */
  constructor(shared: Clock, origin = 0) {
    this.#origin = origin
    this.#sharedClock = shared
  }

  get isAlive(): boolean {
    return this.#state !== 'killed'
  }

  get isPaused(): boolean {
    return this.#state === 'paused'
  }

  now(): number {
    return this.#sharedClock.now()
  }

  monotonic(): number {
    return Math.max(this.#sharedClock.monotonic() - this.#origin, this.#lastFiredDeadline)
  }

  at(deadline: number, run: () => void): Alarm {
    let isCancelled = false
    const alarm = this.#sharedClock.at(deadline + this.#origin, () =>
      this.#run(() => {
        this.#lastFiredDeadline = Math.max(this.#lastFiredDeadline, deadline)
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
    this.#sharedClock.endOfTurn(() => this.#run(run))
  }

  pause(): void {
    this.#state = 'paused'
  }

  resume(): void {
    this.#state = 'running'
    for (const run of this.#heldTasks.splice(0)) this.endOfTurn(run)
  }

  kill(): void {
    this.#state = 'killed'
    this.#heldTasks = []
  }

  #run(run: () => void): void {
    if (this.#state === 'running') run()
    else if (this.#state === 'paused') this.#heldTasks.push(run)
  }
}
