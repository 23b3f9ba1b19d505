// A clock that advances only when a test advances it.
import type { Alarm, Clock } from '../../../base/clock.ts'

export class ManualClock implements Clock {
  #now = 1_700_000_000_000
  #monotonic = 0
  #alarms: { deadline: number; run: () => void }[] = []
  #turn: (() => void)[] = []

  now(): number {
    return this.#now
  }

  monotonic(): number {
    return this.#monotonic
  }

  at(deadline: number, run: () => void): Alarm {
    const alarm = { deadline, run }
    this.#alarms.push(alarm)
    return {
      cancel: () => {
        this.#alarms = this.#alarms.filter((other) => other !== alarm)
      },
    }
  }

  endOfTurn(run: () => void): void {
    this.#turn.push(run)
  }

  /** Runs the end-of-tick callbacks, including any that they schedule. */
  settle(): void {
    for (let run = this.#turn.shift(); run !== undefined; run = this.#turn.shift()) run()
  }

  /** Jumps forward as if the machine had slept. Timers that were due in the meantime fire late. */
  suspend(ms: number, beforeTimers?: () => void): void {
    this.#now += ms
    this.#monotonic += ms
    beforeTimers?.()
    this.advance(0)
  }

  advance(ms: number): void {
    const until = this.#monotonic + ms
    for (;;) {
      const due = this.#alarms
        .filter(({ deadline }) => deadline <= until)
        .sort((a, b) => a.deadline - b.deadline)[0]
      if (due === undefined) break
      this.#alarms = this.#alarms.filter((other) => other !== due)
      this.#now += Math.max(0, due.deadline - this.#monotonic)
      this.#monotonic = Math.max(this.#monotonic, due.deadline)
      due.run()
    }
    this.#now += until - this.#monotonic
    this.#monotonic = until
  }
}
