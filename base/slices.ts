// Runs long tasks in time slices, so that no event-loop tick takes long. A task is an iterator, and
// each of its steps runs without interruption.
import { isError } from './built-in-types.ts'
import type { Clock } from './clock.ts'

/** A slice runs steps for this long. Its last step may overrun. */
export const SLICE_MS = 4

/**
 * Runs the first slice immediately and the rest in later ticks. Calls `done` once, in the last
 * slice, with undefined or with the error that a step threw. An error ends the task.
 */
export function inSlices(
  clock: Clock,
  steps: Iterator<unknown>,
  done: (error: Error | undefined) => void,
): void {
  const end = clock.monotonic() + SLICE_MS
  try {
    do {
      if (steps.next().done === true) {
        steps = NO_STEPS
        break
      }
    } while (clock.monotonic() < end)
  } catch (error) {
    done(isError(error) ? error : new Error('a step failed', { cause: error }))
    return
  }
  if (steps === NO_STEPS) done(undefined)
  else clock.endOfTurn(() => inSlices(clock, steps, done))
}

const NO_STEPS: Iterator<unknown> = { next: () => ({ done: true, value: undefined }) }

/** Runs sliced tasks one at a time, in the order in which they were added. */
export class SliceQueue {
  readonly #clock: Clock
  readonly #onError: (error: unknown) => void
  readonly #tasks: Iterator<unknown>[] = []
  readonly #waiting: (() => void)[] = []
  #running = false

  /** `failed` receives errors that a step throws. Later tasks still run. */
  constructor(clock: Clock, failed: (error: unknown) => void) {
    this.#clock = clock
    this.#onError = failed
  }

  get isIdle(): boolean {
    return !this.#running
  }

  add(steps: Iterator<unknown>): void {
    this.#tasks.push(steps)
    if (this.#running) return
    this.#running = true
    inSlices(this.#clock, this.#steps(), (error) => {
      this.#running = false
      // Only `onError` itself can have thrown this.
      if (error !== undefined) throw error
      for (const done of this.#waiting.splice(0)) done()
    })
  }

  /** Calls `done` when the queue is empty, or immediately if it is already idle. */
  whenIdle(done: () => void): void {
    if (this.#running) this.#waiting.push(done)
    else done()
  }

  /** The tasks share their time slices, because many short tasks can take as long as a long one. */
  *#steps(): Generator<void, void> {
    while (this.#tasks.length > 0) {
      const task = this.#tasks.shift()!
      try {
        while (task.next().done !== true) yield
      } catch (error) {
        this.#onError(error)
      }
      if (this.#tasks.length > 0) yield
    }
  }
}
