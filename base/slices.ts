// Long work in small pieces, so that no turn of the event loop gets long: each step of an iterator
// is a piece that cannot be divided. Knows nothing of what is done.
import { isError } from './built-in-types.ts'
import type { Clock } from './clock.ts'

/** So long a slice goes on taking steps; the last one may take it beyond. */
export const SLICE_MS = 4

/**
 * Takes the first steps at once, and the others in later turns. `done` is called once, in the last
 * slice, with what a step threw (it is the last then), or undefined.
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

/** One long work behind the other, in the order in which they came. */
export class SliceQueue {
  readonly #clock: Clock
  readonly #failed: (error: unknown) => void
  readonly #works: Iterator<unknown>[] = []
  readonly #waiting: (() => void)[] = []
  #running = false

  /** `failed` is told what a step threw; the work behind it goes on. */
  constructor(clock: Clock, failed: (error: unknown) => void) {
    this.#clock = clock
    this.#failed = failed
  }

  get isIdle(): boolean {
    return !this.#running
  }

  add(steps: Iterator<unknown>): void {
    this.#works.push(steps)
    if (this.#running) return
    this.#running = true
    this.#next()
  }

  /** Called when everything that was added until then is done; at once when that is so already. */
  whenIdle(done: () => void): void {
    if (this.#running) this.#waiting.push(done)
    else done()
  }

  #next(): void {
    const work = this.#works.shift()
    if (work === undefined) {
      this.#running = false
      for (const done of this.#waiting.splice(0)) done()
      return
    }
    inSlices(this.#clock, work, (error) => {
      if (error !== undefined) this.#failed(error)
      this.#next()
    })
  }
}
