// The clock of one simulated process. It follows the shared virtual time, and its timers stop
// firing when the process is killed. Time keeps advancing while the process is paused, and timers
// that became due run when it resumes.
import type { Alarm, Clock } from '../../base/clock.ts'

export class NodeClock implements Clock {
  readonly #shared: Clock
  #state: 'running' | 'paused' | 'killed' = 'running'
  #held: (() => void)[] = []

  constructor(shared: Clock) {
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
    return this.#shared.monotonic()
  }

  at(deadline: number, run: () => void): Alarm {
    let isCancelled = false
    const alarm = this.#shared.at(deadline, () =>
      this.#run(() => {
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
