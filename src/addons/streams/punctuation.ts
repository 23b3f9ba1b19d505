// Schedules the punctuators of one type, either stream time or wall-clock time. Missed intervals
// are skipped, so a punctuator runs only once after a gap.
import type { Cancellable } from './processor.ts'

interface Schedule {
  next: number
  readonly intervalMs: number
  readonly punctuate: (timestamp: number) => void
  isCancelled: boolean
}

export class Punctuation {
  readonly #schedules: Schedule[] = []

  add(first: number, intervalMs: number, punctuate: (timestamp: number) => void): Cancellable {
    const schedule: Schedule = { next: first, intervalMs, punctuate, isCancelled: false }
    this.#schedules.push(schedule)
    return {
      cancel: () => {
        schedule.isCancelled = true
        const at = this.#schedules.indexOf(schedule)
        if (at >= 0) this.#schedules.splice(at, 1)
      },
    }
  }

  /** Returns the time at which the next punctuator is due, or Infinity. */
  next(): number {
    return this.#schedules.reduce((least, { next }) => Math.min(least, next), Infinity)
  }

  /** Runs the punctuators that are due at `now`, earliest first. */
  run(now: number): void {
    const due = this.#schedules.filter(({ next }) => next <= now).sort((a, b) => a.next - b.next)
    for (const schedule of due) {
      if (schedule.isCancelled) continue
      schedule.punctuate(now)
      const passed = Math.floor((now - schedule.next) / schedule.intervalMs)
      schedule.next += (passed + 1) * schedule.intervalMs
    }
  }
}
