// The state of one validation, which the prepared checks of a JSON Schema share.
import { RecordCursor } from '../cursor.ts'
import { type Datum, describeDatum } from '../datum.ts'

/** An error message, or undefined if the value is valid. */
export type Problem = string | undefined

/**
 * The property names or item indexes that a schema has evaluated. It is undefined unless
 * `unevaluatedProperties` or `unevaluatedItems` needs them.
 */
export type Seen = Set<string | number> | undefined

export type Check = (datum: Datum, run: ValidationRun, seen: Seen) => Problem

/**
 * The validator of a subschema. `check` may start as a stub that builds the real check on its first
 * call and replaces itself with it.
 */
export interface Rule {
  check: Check
}

export class ValidationRun {
  readonly cursor: RecordCursor = new RecordCursor('$')
  /** If false, each problem is an empty string. */
  readonly explains: boolean
  /** The current nesting of subschemas. */
  depth = 0

  constructor(explains: boolean) {
    this.explains = explains
  }

  problem(detail: string): string {
    return this.explains ? this.cursor.describe(detail) : ''
  }

  expected(what: string, found: Datum): string {
    return this.explains ? this.problem(`must be ${what}, but is ${describeDatum(found)}`) : ''
  }
}
