// The clock of a broker under test. It runs at real speed, and a test can advance it. Records,
// committed offsets and transactions age by wall-clock time. Sessions, long polls and idle
// connections use monotonic time, which is advanced only if a test wants members to expire.
import type { Alarm, Clock } from '../../../base/clock.ts'

interface PendingTimer {
  readonly deadline: number
  readonly run: () => void
  alarm: Alarm | null
}

const STEP_MS = 250
/** The limit on ticks per time step. Remaining tasks run after the next step. */
const MAX_TICKS = 1000
/** Longer than any session, since group.max.session.timeout.ms is 30 minutes by default. */
const MAX_SESSION_MS = 3_600_000

export class AdjustableClock implements Clock {
  readonly #systemClock: Clock
  #aheadMs = 0
  #recordsAheadMs = 0
  #monotonicAheadMs = 0
  readonly #timers = new Set<PendingTimer>()
  /** The tasks that run at the end of the current tick. */
  readonly #tickTasks = new Set<{ readonly run: () => void }>()

  /**
   * The clock of the fixture's own producers. It is ahead of real time only by the advance since
   * the last reset, so that their timestamps in later tests match those of the application.
   */
  readonly ofRecords: Clock

  constructor(machine: Clock) {
    this.#systemClock = machine
    this.ofRecords = {
      now: () => machine.now() + this.#recordsAheadMs,
      monotonic: () => machine.monotonic(),
      at: (deadline, run) => machine.at(deadline, run),
      endOfTurn: (run) => machine.endOfTurn(run),
    }
  }

  now(): number {
    return this.#systemClock.now() + this.#aheadMs
  }

  isAhead(): boolean {
    return this.#aheadMs > 0
  }

  monotonic(): number {
    return this.#systemClock.monotonic() + this.#monotonicAheadMs
  }

  at(deadline: number, run: () => void): Alarm {
    const waiting: PendingTimer = { deadline, run, alarm: null }
    this.#timers.add(waiting)
    this.#scheduleAlarm(waiting)
    return {
      cancel: () => {
        waiting.alarm?.cancel()
        this.#timers.delete(waiting)
      },
    }
  }

  endOfTurn(run: () => void): void {
    const task = { run }
    this.#tickTasks.add(task)
    this.#systemClock.endOfTurn(() => {
      if (this.#tickTasks.delete(task)) run()
    })
  }

  /** Advances wall-clock time. */
  advance(ms: number): void {
    this.#aheadMs += ms
    this.#recordsAheadMs += ms
  }

  /** Returns the advance since the last reset. */
  recordsAheadMs(): number {
    return this.#recordsAheadMs
  }

  resetRecordTime(): void {
    this.#recordsAheadMs = 0
  }

  /**
   * Advances monotonic time and runs the timers that become due. The first hour passes in small
   * steps, because a very late timer would look as if the machine had slept, and the rest in one
   * jump. The steps are synchronous, so no heartbeat can arrive in between.
   */
  advanceMonotonic(ms: number): void {
    const inSteps = Math.min(ms, MAX_SESSION_MS)
    for (let moved = 0; moved < inSteps; moved += STEP_MS) {
      this.#step(Math.min(STEP_MS, inSteps - moved))
      this.#runTicks()
    }
    this.#monotonicAheadMs += ms - inSteps
    for (const waiting of this.#timers) this.#scheduleAlarm(waiting)
  }

  #runTicks(): void {
    for (let ticks = 0; ticks < MAX_TICKS && this.#tickTasks.size > 0; ticks++) {
      for (const task of Array.from(this.#tickTasks)) if (this.#tickTasks.delete(task)) task.run()
    }
  }

  #step(ms: number): void {
    this.#monotonicAheadMs += ms
    const due = [...this.#timers].filter(({ deadline }) => deadline <= this.monotonic())
    for (const waiting of due.sort((one, other) => one.deadline - other.deadline)) {
      // An earlier timer may have cancelled this one.
      if (!this.#timers.delete(waiting)) continue
      waiting.alarm?.cancel()
      waiting.run()
    }
  }

  #scheduleAlarm(waiting: PendingTimer): void {
    waiting.alarm?.cancel()
    waiting.alarm = this.#systemClock.at(waiting.deadline - this.#monotonicAheadMs, () => {
      this.#timers.delete(waiting)
      waiting.run()
    })
  }
}
