// A deterministic Clock whose time advances only when a test or simulation advances it. Alarms fire
// in deadline order, and alarms with equal deadlines in the order in which they were set.
import { assert } from './assert.ts'
import type { Alarm, Clock } from './clock.ts'

/** More consecutive ticks than this indicate components that wake each other forever. */
const MAX_TICKS = 100_000

interface Pending {
  readonly deadline: number
  readonly order: number
  readonly run: () => void
}

export class VirtualClock implements Clock {
  readonly #epoch: number
  #elapsed = 0
  #order = 0
  #alarms: Pending[] = []
  #tickTasks: (() => void)[] = []

  /** `epoch` is the initial wall-clock time in milliseconds. */
  constructor(epoch = 1_700_000_000_000) {
    this.#epoch = epoch
  }

  now(): number {
    return Math.floor(this.#epoch + this.#elapsed)
  }

  monotonic(): number {
    return this.#elapsed
  }

  at(deadline: number, run: () => void): Alarm {
    const pending: Pending = { deadline, order: this.#order++, run }
    let index = this.#alarms.length
    while (index > 0 && this.#alarms[index - 1]!.deadline > deadline) index--
    this.#alarms.splice(index, 0, pending)
    return {
      cancel: () => {
        const found = this.#alarms.indexOf(pending)
        if (found >= 0) this.#alarms.splice(found, 1)
      },
    }
  }

  endOfTurn(run: () => void): void {
    this.#tickTasks.push(run)
  }

  /**
   * Runs the queued end-of-tick callbacks, but not those they add. Returns false if there were
   * none.
   */
  runTick(): boolean {
    const due = this.#tickTasks
    this.#tickTasks = []
    for (const run of due) run()
    return due.length > 0
  }

  /** Runs ticks until no end-of-tick callback is left. */
  settle(): void {
    for (let ticks = 0; this.runTick(); ticks++) {
      assert(ticks < MAX_TICKS, 'the virtual clock eventually runs out of end-of-tick callbacks')
    }
  }

  /** The deadline of the next alarm (monotonic milliseconds), if there is one. */
  nextAlarm(): number | undefined {
    return this.#alarms[0]?.deadline
  }

  /**
   * Advances time to the next alarm and fires only that alarm. The caller runs any end-of-tick
   * callbacks that it adds. Returns false if there is no alarm.
   */
  fireNext(): boolean {
    const next = this.#alarms.shift()
    if (next === undefined) return false
    this.#elapsed = Math.max(this.#elapsed, next.deadline)
    next.run()
    return true
  }

  /** Advances time by `ms` without firing alarms, as when the machine sleeps. */
  suspend(ms: number): void {
    this.#elapsed += ms
  }

  /** Advances time by `ms`. Each alarm on the way fires at its own time, followed by `settle`. */
  advance(ms: number): void {
    const target = this.#elapsed + ms
    this.settle()
    for (;;) {
      const next = this.#alarms[0]
      if (next === undefined || next.deadline > target) break
      this.fireNext()
      this.settle()
    }
    this.#elapsed = target
  }
}
