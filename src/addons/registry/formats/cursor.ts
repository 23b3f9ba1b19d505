// The position in a record that is being read, written or validated.
import { type Datum, describeDatum } from './datum.ts'
import { InvalidRecord, MAX_NESTING, truncateText } from './errors.ts'

/**
 * The maximum number of values in one record. Without a limit, a few bytes could expand to billions
 * of nulls or defaults.
 */
const MAX_RECORD_VALUES = 2_000_000

/** Called if a decoded value would not be encoded as the same data again. */
export type LossListener = (detail: string, cursor: RecordCursor) => void

/**
 * Tracks the current field path while a record is read or written, and limits the nesting depth and
 * number of values.
 */
export class RecordCursor {
  /** The current path is the first `#depth` steps. */
  readonly #path: (string | number)[]
  readonly #onLoss: LossListener | undefined
  #depth = 1
  #values = 0

  constructor(root: string, onLoss?: LossListener) {
    this.#onLoss = onLoss
    // The spare elements save most records the cost of growing the array.
    this.#path = [root, 0, 0, 0, 0, 0]
  }

  enter(step: string | number): void {
    this.countChild()
    this.#path[this.#depth++] = step
  }

  /** Has the effect of `leave`, `count(extraValues)` and `enter`, but is faster. */
  moveTo(step: string | number, extraValues: number): void {
    this.count(1 + extraValues)
    this.#path[this.#depth - 1] = step
  }

  leave(): void {
    this.#depth--
  }

  /** Applies the limits to a value below the current one, without adding a step to the path. */
  countChild(): void {
    if (this.#depth >= MAX_NESTING) this.#rejectRecord(`more than ${MAX_NESTING} levels of nesting`)
    this.count()
  }

  /** Runs `work`. If it throws InvalidRecord, restores the path and returns the error. */
  attempt(work: () => void): InvalidRecord | undefined {
    const depth = this.#depth
    try {
      work()
      return undefined
    } catch (error) {
      if (!(error instanceof InvalidRecord)) throw error
      this.#depth = depth
      // Creating an error with its stack trace costs about as much as processing a hundred values.
      this.count(100)
      return error
    }
  }

  count(values = 1): void {
    this.#values += values
    if (this.#values > MAX_RECORD_VALUES)
      this.#rejectRecord(`more than ${MAX_RECORD_VALUES} values`)
  }

  /** Returns an error message that consists of the current path followed by the given text. */
  describe(detail: string): string {
    const [root, ...steps] = this.#path.slice(0, this.#depth)
    const step = (each: string | number) =>
      typeof each === 'number' ? `[${each}]` : `.${truncateText(each)}`
    return `${root}${steps.map(step).join('')} ${detail}.`
  }

  reportLoss(detail: string): void {
    this.#onLoss?.(detail, this)
  }

  fail(detail: string): never {
    throw new InvalidRecord(this.describe(detail))
  }

  expected(what: string, found: Datum): never {
    this.fail(`must be ${what}, but is ${describeDatum(found)}`)
  }

  #rejectRecord(what: string): never {
    throw new InvalidRecord(`The record has ${what}.`)
  }
}
