// One run of a scenario: what has happened so far, and the waits that can end it.
import type { GraderContext } from '../context.ts'
import { CheckFailure, type Failure, type Reason } from '../failure.ts'
import { Interrupted } from '../trial.ts'
import { noHint } from './rule.ts'

const TICK_MS = 5
/** How often the waits for a response look for a crash or a timeout. */
const WATCH_MS = 50

export class Run {
  readonly context: GraderContext
  /** The longest wait for something that should happen at once. */
  readonly timeoutMs: number
  readonly events: string[] = []
  /** Every wait calls these first. Each throws CheckFailure if the run cannot continue. */
  readonly monitors: (() => void | Promise<void>)[] = []
  readonly #signal: AbortSignal
  #failure: CheckFailure | undefined
  /** The first error of concurrent tasks. It ends every later wait. */
  #firstTaskError: { readonly error: unknown } | undefined
  #watchTick: Promise<void> | undefined
  #quietTicks = 0

  constructor(context: GraderContext, timeoutMs: number, signal: AbortSignal) {
    this.context = context
    this.timeoutMs = timeoutMs
    this.#signal = signal
  }

  get nowMs(): number {
    return this.context.clock.monotonic()
  }

  get isInterrupted(): boolean {
    return this.#signal.aborted
  }

  note(event: string): void {
    this.events.push(event)
  }

  /** Makes the current or next wait fail. Event handlers call this, because they cannot throw. */
  fail(reason: Reason, message: string, more?: Partial<Failure>): void {
    this.#failure ??= noHint.failure(reason, message, more)
  }

  /** Restarts the timeout of `untilQuiet`: a broker that serves other requests is only busy. */
  noteProgress(): void {
    this.#quietTicks = 0
  }

  /**
   * Waits for `event`, or until the broker has made no progress for the timeout. This counts ticks
   * instead of reading the clock, so a stall of the whole machine is not held against the broker.
   */
  async untilQuiet(event: Promise<void>): Promise<void> {
    const happened = event.then(() => true)
    this.noteProgress()
    while (this.#quietTicks * WATCH_MS <= this.timeoutMs) {
      this.#watchTick ??= this.context.pause(WATCH_MS).then(() => {
        this.#watchTick = undefined
        this.#quietTicks++
      })
      const isDone = await Promise.race([happened, this.#watchTick])
      await this.#monitor()
      if (isDone) return
    }
  }

  /**
   * Waits for all tasks. The first failure stops the others, so that none outlives the scenario.
   */
  async together(tasks: readonly Promise<unknown>[]): Promise<void> {
    await Promise.all(
      tasks.map((task) => task.catch((error: unknown) => (this.#firstTaskError ??= { error }))),
    )
    if (this.#firstTaskError !== undefined) throw this.#firstTaskError.error
  }

  /** Repeats an assertion until it holds, and throws its failure after the timeout. */
  async eventually(assertion: () => unknown): Promise<void> {
    const holds = () => {
      try {
        assertion()
        return true
      } catch (error) {
        if (error instanceof CheckFailure) return false
        throw error
      }
    }
    if (!(await this.until(holds))) assertion()
  }

  /** Resolves with false if `isDone` is still false after `limitMs`. */
  async until(
    isDone: () => boolean | Promise<boolean>,
    limitMs = this.timeoutMs,
  ): Promise<boolean> {
    let deadline = this.nowMs + limitMs
    for (;;) {
      await this.#monitor()
      const isLastTry = this.nowMs >= deadline
      if (await isDone()) return true
      if (isLastTry) return false
      const pausedAt = this.nowMs
      await this.context.pause(TICK_MS)
      // If the machine did not run Samsa, it may not have run the broker either.
      deadline += Math.max(0, this.nowMs - pausedAt - 2 * TICK_MS)
    }
  }

  /**
   * Like `until`, but fails after the timeout. `what` completes the sentence "Samsa waited for".
   */
  async waitFor(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
    if (await this.until(isDone)) return
    throw noHint.failure('hung', `Samsa waited ${this.timeoutMs / 1000} seconds for ${what}.`)
  }

  /** Gives the broker time to do something that it must not do. A slow broker cannot fail by it. */
  async pause(ms = 300): Promise<void> {
    await this.until(() => false, ms)
  }

  async #monitor(): Promise<void> {
    if (this.isInterrupted) throw new Interrupted()
    if (this.#firstTaskError !== undefined) throw this.#firstTaskError.error
    for (const monitor of this.monitors) await monitor()
    const failure = this.#failure
    this.#failure = undefined
    if (failure !== undefined) throw failure
  }
}
