// Validates generated values. Validators disagree on whether `format` and the siblings of a `$ref`
// restrict a value, and `oneOf` and `not` can turn either reading into a rejection. A value must
// therefore be valid in both readings.
import { InvalidRecord } from '../../formats/errors.ts'
import type { JsonSchema } from '../../formats/json-schema/document.ts'
import {
  type Check,
  type Problem,
  type Rule,
  ValidationRun,
} from '../../formats/json-schema/validation-run.ts'
import { subschemaRules } from '../../formats/json-schema/validation.ts'
import { datumOf, jsonOf } from '../../formats/datum.ts'
import { type Json, JsonNumber, type JsonObject } from '../../formats/json.ts'
import { STRING_FORMATS } from './string-formats.ts'

type RuleFactory = (schema: Json) => Rule

export class Checker {
  readonly #strict: RuleFactory
  readonly #lenient: RuleFactory
  readonly #stringSchemas = new Map<string | undefined, JsonObject>()

  constructor(document: JsonSchema) {
    this.#strict = subschemaRules(document, formatCheck)
    this.#lenient = subschemaRules(document)
  }

  /** Returns a schema for strings. It is reused, because the validator keeps every schema. */
  stringSchema(pattern: string | undefined): JsonObject {
    if (!this.#stringSchemas.has(pattern))
      this.#stringSchemas.set(pattern, jsonOf({ type: 'string', pattern }) as JsonObject)
    return this.#stringSchemas.get(pattern)!
  }

  accepts(schemas: readonly Json[], value: Json): boolean {
    return this.problem(schemas, value, false) === undefined
  }

  /** Checks only the strict reading, which suffices if no subschema is negated. */
  acceptsStrictly(schemas: readonly Json[], value: Json): boolean {
    return this.#problem(this.#strict, schemas, value, false) === undefined
  }

  /** Throws InvalidRecord. */
  validate(schemas: readonly Json[], value: Json): void {
    if (!this.accepts(schemas, value)) throw new InvalidRecord(this.problem(schemas, value))
  }

  problem(schemas: readonly Json[], value: Json, explains = true): string | undefined {
    return (
      this.#problem(this.#strict, schemas, value, explains) ??
      this.#problem(this.#lenient, schemas, value, explains)
    )
  }

  #problem(ruleOf: RuleFactory, schemas: readonly Json[], value: Json, explains: boolean): Problem {
    if (schemas.length === 0) return undefined
    const datum = datumOf(value)
    const run = new ValidationRun(explains)
    try {
      for (const schema of schemas) {
        const problem = ruleOf(schema).check(datum, run, undefined)
        if (problem !== undefined) return explains ? rewordProblem(problem) : problem
      }
      return undefined
    } catch (error) {
      if (error instanceof InvalidRecord) return rewordProblem(error.message)
      throw error
    }
  }
}

/** The validator calls the checked value `$`, which a user would take for the whole record. */
function rewordProblem(problem: string): string {
  return problem.replace(/^\$\./, 'Its field ').replace(/^\$/, 'The value')
}

function formatCheck(schema: JsonObject): Check | undefined {
  const name = schema.get('format')
  if (typeof name !== 'string') return undefined
  const format = STRING_FORMATS.get(name)
  return (datum, run) => {
    let isValid = typeof datum !== 'string' || (format?.accepts(datum) ?? true)
    if (datum instanceof JsonNumber) {
      const number = Number(datum.text)
      if (name === 'int32') isValid = (number | 0) === number
      if (name === 'int64') isValid = Number.isInteger(number)
    }
    return isValid ? undefined : run.expected(`in the format ${name}`, datum)
  }
}
