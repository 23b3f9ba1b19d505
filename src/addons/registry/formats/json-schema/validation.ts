// Validates a value against a JSON Schema (drafts 4 to 2020-12). `format` is treated as an
// annotation, as in the newer drafts, and `$dynamicRef` is followed like `$ref`. Each subschema is
// prepared once, on first use, as a list of closures. quick-check.ts must also know each keyword
// that restricts values here.
import { datumOf, internedName, Members } from '../datum.ts'
import { InvalidRecord, quoted, truncateText } from '../errors.ts'
import { type Json, type JsonObject } from '../json.ts'
import { countCheck, hasType, identityOfDatum, patternTest } from './assertions.ts'
import { typeBits, valueChecks } from './assertions.ts'
import type { JsonSchema } from './document.ts'
import { quickCheck } from './quick-check.ts'
import { type Check, type Problem, type Rule, type Seen, ValidationRun } from './validation-run.ts'

/**
 * The maximum nesting of subschemas during validation. The limit is needed because a `$ref` can be
 * circular.
 */
const MAX_SCHEMA_DEPTH = 500

/** Returns a function that throws InvalidRecord for the first violation of the schema. */
export function jsonValidator(schema: JsonSchema): (value: unknown) => void {
  const plan = new Plan(schema)
  const root = plan.ruleOf(schema.root)
  const isCertainlyValid = quickCheck(schema, (part) => plan.ruleOf(part))
  return (value) => {
    if (isCertainlyValid(value)) return
    const datum = datumOf(value)
    // A valid value can fail many subschemas, such as those in anyOf, so messages are only built
    // in a second run.
    if (root.check(datum, new ValidationRun(false), undefined) === undefined) return
    throw new InvalidRecord(root.check(datum, new ValidationRun(true), undefined))
  }
}

type FormatCheck = (schema: JsonObject) => Check | undefined

/**
 * Returns the validators of a schema's subschemas. With `formatCheck`, they are as strict as Ajv:
 * formats are checked, and the siblings of a `$ref` apply in every draft.
 */
export function subschemaRules(
  schema: JsonSchema,
  formatCheck?: FormatCheck,
): (part: Json) => Rule {
  const plan = new Plan(schema, formatCheck)
  return (part) => plan.ruleOf(part)
}

const ACCEPT: Rule = { check: () => undefined }
const REJECT: Rule = { check: (_, run) => run.problem('is not allowed') }

class Plan {
  readonly #schema: JsonSchema
  readonly #rules = new Map<JsonObject, Rule>()
  readonly #formatCheck: FormatCheck | undefined

  constructor(schema: JsonSchema, formatCheck?: FormatCheck) {
    this.#formatCheck = formatCheck
    this.#schema = schema
  }

  ruleOf(schema: Json): Rule {
    if (!(schema instanceof Map)) return schema === false ? REJECT : ACCEPT
    const known = this.#rules.get(schema)
    if (known !== undefined) return known
    const rule: Rule = {
      check: (datum, run, seen) => (rule.check = this.#prepare(schema))(datum, run, seen),
    }
    this.#rules.set(schema, rule)
    return rule
  }

  #prepare(schema: JsonObject): Check {
    const target = this.#optional(this.#schema.targetOf(schema))
    const hasOwnKeywords =
      target === undefined || this.#schema.isModern(schema) || this.#formatCheck !== undefined
    const types = hasOwnKeywords ? ([schema.get('type') ?? []].flat() as string[]) : []
    const allowedTypes = typeBits(types)
    const typeNames = types.join(' or ')
    const checks = hasOwnKeywords ? this.#checks(schema) : []
    const needsSeen = schema.has('unevaluatedProperties') || schema.has('unevaluatedItems')
    return (datum, run, outer) => {
      if (++run.depth > MAX_SCHEMA_DEPTH)
        run.cursor.fail(
          'cannot be validated because its schema recurses too deeply (check for a circular $ref)',
        )
      run.cursor.count()
      const seen: Seen = needsSeen || outer !== undefined ? new Set() : undefined
      let problem = target?.check(datum, run, seen)
      if (!hasType(datum, allowedTypes)) problem ??= run.expected(typeNames, datum)
      for (let i = 0; i < checks.length && problem === undefined; i++)
        problem = checks[i]!(datum, run, seen)
      if (problem === undefined && outer !== undefined) for (const key of seen!) outer.add(key)
      run.depth--
      return problem
    }
  }

  /** The order decides which violation is reported. */
  #checks(schema: JsonObject): Check[] {
    return [
      ...valueChecks(schema, this.#schema),
      this.#formatCheck?.(schema),
      this.#allOf(schema),
      this.#choice(schema, 'anyOf'),
      this.#choice(schema, 'oneOf'),
      this.#not(schema),
      this.#conditional(schema),
      this.#requirements(schema),
      this.#members(schema),
      countCheck(schema, 'Properties'),
      this.#items(schema),
      countCheck(schema, 'Items'),
    ].filter((check) => check !== undefined)
  }

  #optional(schema: Json | undefined): Rule | undefined {
    return schema === undefined ? undefined : this.ruleOf(schema)
  }

  #list(schemas: Json | undefined): Rule[] {
    return ((schemas ?? []) as Json[]).map((schema) => this.ruleOf(schema))
  }

  #allOf(schema: JsonObject): Check | undefined {
    if (!schema.has('allOf')) return undefined
    const rules = this.#list(schema.get('allOf'))
    return (datum, run, seen) => {
      let first: Problem
      for (const rule of rules) {
        const problem = rule.check(datum, run, seen)
        first ??= problem
      }
      return first
    }
  }

  #choice(schema: JsonObject, key: 'anyOf' | 'oneOf'): Check | undefined {
    if (!schema.has(key)) return undefined
    const rules = this.#list(schema.get(key))
    return (datum, run, seen) => {
      let fitting = 0
      let reasons = ''
      for (let i = 0; i < rules.length; i++) {
        const problem = rules[i]!.check(datum, run, seen)
        if (problem === undefined) fitting++
        else if (run.explains && i < 3)
          reasons += `${i === 0 ? '' : '; '}${truncateText(problem.slice(0, -1))}`
      }
      if (fitting === 0) return run.problem(`does not match any schema in ${key} (${reasons})`)
      return fitting > 1 && key === 'oneOf'
        ? run.problem(`must match exactly one schema in oneOf, but matches ${fitting}`)
        : undefined
    }
  }

  #not(schema: JsonObject): Check | undefined {
    const rule = this.#optional(schema.get('not'))
    if (rule === undefined) return undefined
    return (datum, run) =>
      rule.check(datum, run, undefined) === undefined
        ? run.problem('must not match the schema in "not"')
        : undefined
  }

  #conditional(schema: JsonObject): Check | undefined {
    const condition = this.#optional(schema.get('if'))
    if (condition === undefined) return undefined
    const met = this.ruleOf(schema.get('then') ?? true)
    const unmet = this.ruleOf(schema.get('else') ?? true)
    return (datum, run, seen) =>
      (condition.check(datum, run, seen) === undefined ? met : unmet).check(datum, run, seen)
  }

  /** Checks `required`, and the keywords that apply if the object has a certain property. */
  #requirements(schema: JsonObject): Check | undefined {
    const required = schema.has('required') ? requiredRule(schema.get('required')!) : undefined
    const dependents = ['dependencies', 'dependentRequired', 'dependentSchemas'].flatMap((key) =>
      Array.from(objectAt(schema, key), ([name, need]) => ({
        name,
        rule: Array.isArray(need) ? requiredRule(need) : this.ruleOf(need),
      })),
    )
    if (dependents.length === 0) return required?.check
    return (datum, run, seen) => {
      if (!(datum instanceof Members)) return undefined
      let problem = required?.check(datum, run, seen)
      for (const { name, rule } of dependents)
        if (datum.has(name)) problem ??= rule.check(datum, run, seen)
      return problem
    }
  }

  #members(schema: JsonObject): Check | undefined {
    const names = Array.from(objectAt(schema, 'properties').keys(), internedName)
    const rules = this.#list([...objectAt(schema, 'properties').values()])
    const properties = new Map(names.map((name, i) => [name, rules[i]!]))
    const patterns = Array.from(objectAt(schema, 'patternProperties'), ([source, part]) => ({
      matches: patternTest(source, this.#schema),
      rule: this.ruleOf(part),
    }))
    const additional = this.#optional(schema.get('additionalProperties'))
    const unevaluated = this.#optional(schema.get('unevaluatedProperties'))
    const nameRule = this.#optional(schema.get('propertyNames'))
    if (names.length + patterns.length === 0 && !(additional ?? unevaluated ?? nameRule))
      return undefined
    const matching = (name: string, run: ValidationRun) =>
      patterns.filter(({ matches }) => matches(name, run))
    return (datum, run, seen) => {
      if (!(datum instanceof Members)) return undefined
      let problem: Problem
      for (let i = 0; i < datum.names.length && problem === undefined; i++) {
        const name = datum.names[i]!
        const value = datum.values[i]
        const matched = patterns.length === 0 ? patterns : matching(name, run)
        // Properties are usually in the order in which the schema declares them.
        let rule = i < names.length && names[i] === name ? rules[i] : properties.get(name)
        if (matched.length === 0) rule ??= additional ?? (seen?.has(name) ? undefined : unevaluated)
        if (rule !== undefined || matched.length > 0) seen?.add(name)
        if (nameRule !== undefined) problem = checkChild(name, nameRule, name, run)
        for (let k = 0; k < matched.length; k++)
          problem ??= checkChild(name, matched[k]!.rule, value, run)
        if (rule !== undefined) problem ??= checkChild(name, rule, value, run)
      }
      return problem
    }
  }

  #items(schema: JsonObject): Check | undefined {
    const items = schema.get('items')
    const first = this.#list(Array.isArray(items) ? items : schema.get('prefixItems'))
    const rest = this.#optional(Array.isArray(items) ? schema.get('additionalItems') : items)
    const unevaluated = this.#optional(schema.get('unevaluatedItems'))
    const contains = this.#optional(schema.get('contains'))
    const isUnique = schema.get('uniqueItems') === true
    if (first.length === 0 && !isUnique && !(rest ?? unevaluated ?? contains)) return undefined
    const needsOne = !schema.has('minContains')
    const checkContained = countCheck(schema, 'Contains')
    return (datum, run, seen) => {
      if (!Array.isArray(datum)) return undefined
      let contained = 0
      for (let i = 0; i < datum.length; i++) {
        if (contains !== undefined && checkChild(i, contains, datum[i], run) === undefined) {
          contained++
          seen?.add(i)
        }
        const rule =
          i < first.length ? first[i] : (rest ?? (seen?.has(i) ? undefined : unevaluated))
        if (rule === undefined) continue
        seen?.add(i)
        const problem = checkChild(i, rule, datum[i], run)
        if (problem !== undefined) return problem
      }
      if (isUnique && new Set(Array.from(datum, identityOfDatum)).size < datum.length)
        return run.problem('must not contain duplicate items')
      if (contains === undefined) return undefined
      if (needsOne && contained === 0) return run.problem('has no items that match "contains"')
      return checkContained?.(contained, run, undefined)
    }
  }
}

function objectAt(schema: JsonObject, key: string): JsonObject {
  return (schema.get(key) ?? new Map()) as JsonObject
}

function requiredRule(list: Json): Rule {
  const names = (list as string[]).map(internedName)
  return {
    check(datum, run) {
      if (!(datum instanceof Members)) return undefined
      for (let i = 0; i < names.length; i++) {
        const name = names[i]!
        if (datum.names[i] !== name && !datum.has(name))
          return run.problem(run.explains ? `lacks the required property ${quoted(name)}` : '')
      }
      return undefined
    },
  }
}

function checkChild(
  step: string | number,
  rule: Rule,
  value: unknown,
  run: ValidationRun,
): Problem {
  run.cursor.enter(step)
  const problem = rule.check(datumOf(value), run, undefined)
  run.cursor.leave()
  return problem
}
