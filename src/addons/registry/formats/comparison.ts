// What the compatibility checks of all formats share: the reasons that they give, and the bounds
// of their work. Named types can make the pairs to compare far more than the texts are long.

export interface Incompatibility {
  /** Confluent's name for this kind of change, such as READER_FIELD_MISSING_DEFAULT_VALUE. */
  readonly code: string
  /** The field, such as `Order.lines[].price`. */
  readonly path: string
  /** A sentence that names the field. */
  readonly message: string
}

/** What the sentences call the two schemas: "the new schema", "version 3". */
export interface Sides {
  readonly reader: string
  readonly writer: string
  /** Confluent's compatibilityPolicy LENIENT: optional JSON properties may come and go. */
  readonly isLenient?: boolean
}

/** Reasons that one check reports. Further ones would not change its verdict. */
export const MAX_REASONS = 100
export const MAX_COMPARISON_STEPS = 500_000
export const MAX_COMPARISON_DEPTH = 400
const MAX_PATH_LENGTH = 300

export class ComparisonTooLarge extends Error {
  override readonly name = 'ComparisonTooLarge'
}

export class Effort {
  #steps = 0
  #depth = 0

  spend(steps: number): void {
    this.#steps += steps
    if (this.#steps > MAX_COMPARISON_STEPS) {
      throw new ComparisonTooLarge(`takes more than ${MAX_COMPARISON_STEPS} steps`)
    }
  }

  /** One step, one level further down. */
  descend<Result>(work: () => Result): Result {
    this.spend(1)
    if (++this.#depth > MAX_COMPARISON_DEPTH) {
      throw new ComparisonTooLarge(`goes more than ${MAX_COMPARISON_DEPTH} levels deep`)
    }
    const result = work()
    this.#depth--
    return result
  }
}

/** A reason whose path is still relative to the two types that were compared. */
export interface Finding {
  readonly code: string
  readonly path: string
  /** Continues a sentence that begins with the path. */
  readonly says: string
}

/** Adds the findings of a part, which is reached by `step`, to those of the whole. */
export function addBelow(whole: Finding[], step: string, part: readonly Finding[]): void {
  for (const finding of part) {
    if (whole.length >= MAX_REASONS) return
    whole.push({ ...finding, path: step + finding.path })
  }
}

export function asIncompatibilities(root: string, found: readonly Finding[]): Incompatibility[] {
  return found.slice(0, MAX_REASONS).map(({ code, path: below, says }) => {
    const whole = root + below
    const path = whole.length > MAX_PATH_LENGTH ? `...${whole.slice(-MAX_PATH_LENGTH)}` : whole
    return { code, path, message: `${path} ${says}.` }
  })
}
