// The result types and work limits shared by the compatibility checks of all formats. The limits
// are needed because named types can produce far more pairs to compare than the schema length
// suggests.
//
// Schemas that exceed a limit count as incompatible, with the reason COMPARISON_TOO_LARGE.
//
// The checks follow Confluent's rules. Apicurio's registry rejects more Protobuf changes, but
// accepts a changed package, a field that moves into an existing `oneof`, and a removed Avro enum
// symbol.

export interface Incompatibility {
  /** Confluent's name for this kind of change, such as READER_FIELD_MISSING_DEFAULT_VALUE. */
  readonly code: string
  /** The field, such as `Order.lines[].price`. */
  readonly path: string
  /** A sentence that names the field. */
  readonly message: string
}

/** The names of the two schemas in messages, such as "the new schema" and "version 3". */
export interface ComparisonLabels {
  readonly reader: string
  readonly writer: string
  /**
   * Confluent's LENIENT compatibilityPolicy, which allows optional JSON properties to be added and
   * removed.
   */
  readonly isLenient?: boolean
}

/**
 * The maximum number of incompatibilities that one check reports. More would not change the result.
 */
const MAX_REASONS = 100
const MAX_COMPARISON_STEPS = 500_000
const MAX_COMPARISON_DEPTH = 400
const MAX_PATH_LENGTH = 300

export class ComparisonTooLarge extends Error {
  override readonly name = 'ComparisonTooLarge'
}

export class WorkBudget {
  #steps = 0
  #depth = 0

  spend(steps: number): void {
    this.#steps += steps
    if (this.#steps > MAX_COMPARISON_STEPS) {
      throw new ComparisonTooLarge(`takes more than ${MAX_COMPARISON_STEPS} steps`)
    }
  }

  /** Runs `work` one nesting level deeper, and counts that as one step. */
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

/** An incompatibility whose path is still relative to the two types being compared. */
export interface Mismatch {
  readonly code: string
  readonly path: string
  /** The rest of the message, which follows the path. */
  readonly detail: string
}

/** Adds the mismatches of a nested type to those of its parent, with `step` before each path. */
export function addNestedMismatches(
  whole: Mismatch[],
  step: string,
  part: readonly Mismatch[],
): void {
  for (const mismatch of part) {
    if (whole.length >= MAX_REASONS) return
    whole.push({ ...mismatch, path: step + mismatch.path })
  }
}

export function asIncompatibilities(root: string, found: readonly Mismatch[]): Incompatibility[] {
  return found.slice(0, MAX_REASONS).map(({ code, path: below, detail }) => {
    const whole = root + below
    const path = whole.length > MAX_PATH_LENGTH ? `...${whole.slice(-MAX_PATH_LENGTH)}` : whole
    return { code, path, message: `${path} ${detail}.` }
  })
}
