// Validates a value against a JSON Schema (drafts 4 to 2020-12). `format` is treated as an
// annotation, as in the newer drafts, and `$dynamicRef` is followed like `$ref`.
import { MatchTooCostly } from '../../../../../base/java-pattern.ts'
import { InvalidRecord, RecordCursor } from '../bytes.ts'
import { describeJson, type Json, JsonNumber, type JsonObject, jsonText } from '../json.ts'
import { quoted, shortened } from '../errors.ts'
import type { JsonSchema, Subschema } from './document.ts'
import { compareNumbers, identityOf, isMultiple, isWhole } from './values.ts'

/** Throws InvalidRecord for the first violation of the schema. */
export function validateJson(schema: JsonSchema, value: Json): void {
  const problem = new Validation(schema).check(schema.root, value, new Set())
  if (problem !== undefined) throw new InvalidRecord(problem)
}

/**
 * The maximum nesting of subschemas during validation. The limit is needed because a `$ref` can be
 * circular.
 */
const MAX_SCHEMA_DEPTH = 500

/**
 * The property names or item indexes that a schema has evaluated, for `unevaluatedProperties` and
 * `unevaluatedItems`.
 */
type Seen = Set<string | number>
/** An error message, or undefined if the value is valid. */
type Problem = string | undefined

class Validation {
  readonly #schema: JsonSchema
  readonly #cursor: RecordCursor = new RecordCursor('$')
  #depth = 0

  constructor(schema: JsonSchema) {
    this.#schema = schema
  }

  check(schema: Json, value: Json, outer: Seen): Problem {
    if (!(schema instanceof Map))
      return schema === false ? this.#cursor.describe('is not allowed') : undefined
    if (++this.#depth > MAX_SCHEMA_DEPTH)
      this.#cursor.fail(
        'cannot be validated because its schema recurses too deeply (check for a circular $ref)',
      )
    this.#cursor.count()
    const seen: Seen = new Set()
    const target = this.#schema.targetOf(schema)
    let problem = target === undefined ? undefined : this.check(target, value, seen)
    if (target === undefined || this.#schema.isModern(schema)) {
      problem ??= this.#plain(schema, value) ?? this.#combined(schema, value, seen)
      if (value instanceof Map) problem ??= this.#object(schema, value, seen)
      if (Array.isArray(value)) problem ??= this.#array(schema, value, seen)
    }
    if (problem === undefined) for (const key of seen) outer.add(key)
    this.#depth--
    return problem
  }

  #plain(schema: JsonObject, value: Json): Problem {
    const wrong = (what: string) =>
      this.#cursor.describe(`must be ${what}, but is ${describeJson(value)}`)
    const types = [schema.get('type') ?? []].flat() as string[]
    if (types.length > 0 && !types.some((type) => isOfType(value, type)))
      return wrong(types.join(' or '))
    for (const allowed of [
      schema.get('enum'),
      schema.has('const') ? [schema.get('const')!] : undefined,
    ]) {
      if (!Array.isArray(allowed)) continue
      this.#cursor.count(allowed.length / 16)
      const identity = identityOf(value)
      const isAllowed =
        typeof value === 'string'
          ? allowed.includes(value)
          : allowed.some((each) => identityOf(each) === identity)
      if (!isAllowed) return wrong(`one of ${shortened(jsonText(allowed))}`)
    }
    if (typeof value === 'string') {
      const pattern = schema.get('pattern')
      if (typeof pattern === 'string' && !this.#matches(pattern, value))
        return wrong(`a string that matches the pattern ${quoted(pattern)}`)
      const isBounded = schema.has('minLength') || schema.has('maxLength')
      return isBounded
        ? this.#counted(schema, 'Length', Array.from(value).length, 'characters')
        : undefined
    }
    if (!(value instanceof JsonNumber)) return undefined
    for (const [key, sign, strictly, loosely] of NUMBER_BOUNDS) {
      const [bound, strict] = [schema.get(key.toLowerCase()), schema.get(`exclusive${key}`)]
      // In draft 4, exclusiveMinimum and exclusiveMaximum are booleans.
      const limit = strict === true ? bound : strict
      if (limit instanceof JsonNumber && compareNumbers(value, limit) !== sign)
        return wrong(`${strictly} ${limit.text}`)
      if (bound instanceof JsonNumber && compareNumbers(value, bound) === -sign)
        return wrong(`${loosely} ${bound.text}`)
    }
    const divisor = schema.get('multipleOf')
    return divisor instanceof JsonNumber && !isMultiple(value, divisor)
      ? wrong(`a multiple of ${divisor.text}`)
      : undefined
  }

  #combined(schema: JsonObject, value: Json, seen: Seen): Problem {
    const all = (key: string) =>
      ((schema.get(key) ?? []) as Json[]).map((part) => this.check(part, value, seen))
    const broken = all('allOf').find((problem) => problem !== undefined)
    if (broken !== undefined) return broken
    for (const key of ['anyOf', 'oneOf'].filter((each) => schema.has(each))) {
      const problems = all(key)
      const fitting = problems.filter((problem) => problem === undefined).length
      if (fitting > 1 && key === 'oneOf')
        return this.#cursor.describe(
          `must match exactly one schema in oneOf, but matches ${fitting}`,
        )
      if (fitting > 0) continue
      const reasons = problems.slice(0, 3).map((problem) => shortened(problem!.slice(0, -1)))
      return this.#cursor.describe(`does not match any schema in ${key} (${reasons.join('; ')})`)
    }
    if (schema.has('not') && this.check(schema.get('not')!, value, new Set()) === undefined) {
      return this.#cursor.describe('must not match the schema in "not"')
    }
    if (!schema.has('if')) return undefined
    const branch = this.check(schema.get('if')!, value, seen) === undefined ? 'then' : 'else'
    return this.check(schema.get(branch) ?? true, value, seen)
  }

  #object(schema: JsonObject, value: JsonObject, seen: Seen): Problem {
    const named = (key: string) => (schema.get(key) ?? new Map()) as JsonObject
    const needs: Json[] = [schema.get('required') ?? []]
    for (const key of ['dependencies', 'dependentRequired', 'dependentSchemas']) {
      for (const [name, need] of named(key)) if (value.has(name)) needs.push(need)
    }
    for (const need of needs) {
      const missing = Array.isArray(need)
        ? (need as string[]).find((name) => !value.has(name))
        : undefined
      if (missing !== undefined)
        return this.#cursor.describe(`lacks the required property ${quoted(missing)}`)
      const problem = Array.isArray(need) ? undefined : this.check(need, value, seen)
      if (problem !== undefined) return problem
    }
    const [properties, patterns] = [named('properties'), [...named('patternProperties')]]
    for (const [name, member] of value) {
      const parts = patterns
        .filter(([pattern]) => this.#matches(pattern, name))
        .map(([, part]) => part)
      if (properties.has(name)) parts.push(properties.get(name)!)
      const rest =
        schema.get('additionalProperties') ??
        (seen.has(name) ? undefined : schema.get('unevaluatedProperties'))
      if (parts.length === 0 && rest !== undefined) parts.push(rest)
      if (parts.length > 0) seen.add(name)
      let problem = this.#below(name, schema.get('propertyNames'), name)
      for (const part of parts) problem ??= this.#below(name, part, member)
      if (problem !== undefined) return problem
    }
    return this.#counted(schema, 'Properties', value.size, 'properties')
  }

  #array(schema: JsonObject, value: readonly Json[], seen: Seen): Problem {
    const items = schema.get('items')
    const first = Array.isArray(items) ? items : ((schema.get('prefixItems') ?? []) as Subschema[])
    const rest = Array.isArray(items) ? schema.get('additionalItems') : items
    let contained = 0
    for (const [index, item] of value.entries()) {
      if (
        schema.has('contains') &&
        this.#below(index, schema.get('contains'), item) === undefined
      ) {
        contained++
        seen.add(index)
      }
      const part =
        first[index] ?? rest ?? (seen.has(index) ? undefined : schema.get('unevaluatedItems'))
      if (part !== undefined) seen.add(index)
      const problem = this.#below(index, part, item)
      if (problem !== undefined) return problem
    }
    if (schema.get('uniqueItems') === true && new Set(value.map(identityOf)).size < value.length) {
      return this.#cursor.describe('must not contain duplicate items')
    }
    const wanted = 'items that match "contains"'
    if (schema.has('contains') && !schema.has('minContains') && contained === 0)
      return this.#cursor.describe(`has no ${wanted}`)
    const problem = schema.has('contains')
      ? this.#counted(schema, 'Contains', contained, wanted)
      : undefined
    return problem ?? this.#counted(schema, 'Items', value.length, 'items')
  }

  #below(step: string | number, schema: Json | undefined, value: Json): Problem {
    if (schema === undefined) return undefined
    this.#cursor.enter(step)
    const problem = this.check(schema, value, new Set())
    this.#cursor.leave()
    return problem
  }

  #counted(schema: JsonObject, key: string, count: number, unit: string): Problem {
    const [least, most] = [schema.get(`min${key}`), schema.get(`max${key}`)]
    const wrong = (bound: string) =>
      this.#cursor.describe(`must have at ${bound} ${unit}, but has ${count}`)
    if (least instanceof JsonNumber && count < Number(least.text))
      return wrong(`least ${least.text}`)
    return most instanceof JsonNumber && count > Number(most.text)
      ? wrong(`most ${most.text}`)
      : undefined
  }

  #matches(source: string, text: string): boolean {
    let reason = 'its syntax is not supported'
    try {
      const isFound = this.#schema
        .pattern(source)
        ?.finds(text, (steps) => this.#cursor.count(steps / 8))
      if (isFound !== undefined) return isFound
    } catch (error) {
      if (!(error instanceof MatchTooCostly)) throw error
      reason = error.message
    }
    this.#cursor.fail(`cannot be checked against the pattern ${quoted(source)}: ${reason}`)
  }
}

const NUMBER_BOUNDS = [
  ['Minimum', 1, 'more than', 'at least'],
  ['Maximum', -1, 'less than', 'at most'],
] as const

function isOfType(value: Json, type: string): boolean {
  if (value instanceof JsonNumber)
    return type === 'number' || (type === 'integer' && isWhole(value))
  if (value === null) return type === 'null'
  return type === (Array.isArray(value) ? 'array' : typeof value)
}
