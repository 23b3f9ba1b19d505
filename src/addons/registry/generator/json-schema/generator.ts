// Generates values for a JSON Schema. Its keywords can combine in any way, so each value is built
// from the keywords that can guide it, validated against all of them, and retried if it fails.
import { quoted } from '../../formats/errors.ts'
import { countBounds } from '../../formats/json-schema/assertions.ts'
import type { JsonSchema } from '../../formats/json-schema/document.ts'
import { jsonValidator } from '../../formats/json-schema/validation.ts'
import { type Json, jsonText } from '../../formats/json.ts'
import type { Draw } from '../draw.ts'
import { Heights } from '../heights.ts'
import { type Place, problemOf, UnmetConstraint } from '../place.ts'
import { isFresh, isPlaceholder, adaptSample } from '../scalars.ts'
import { arrayFor } from './arrays.ts'
import type { Attempt, ValueRequest } from './attempt.ts'
import { Checker } from './checker.ts'
import { ConstraintsCache } from './constraints-cache.ts'
import { allowedTypes, CONDITIONS, type Constraints, impliedTypes } from './constraints.ts'
import { isConditional, listIn, membersIn } from './constraints.ts'
import { dividesInFloatingPoint, numberFor } from './numbers.ts'
import { objectFor } from './objects.ts'
import { stringFor } from './strings.ts'

/** The attempts for one value. Each branch of an `anyOf` or `oneOf` adds two more. */
const MAX_ROUNDS = 32
const META_SCHEMA = /^https?:\/\/json-schema\.org\/[^#]*schema#?$/
const MAIN = /^(type|properties|required|\$ref|\$schema|(all|any|one)Of|enum|const|pattern)$/
/** These keywords negate a subschema or can hide a negation, so both readings must be checked. */
const NEGATIONS = ['not', 'oneOf', 'anyOf', 'if']
/** Without these keywords, an object or an array is valid if it is built from valid members. */
const WHOLE_VALUE_KEYWORDS = [
  NEGATIONS,
  CONDITIONS,
  ['const', 'enum', 'contains', 'uniqueItems', 'minItems', 'unevaluatedItems'],
  ['propertyNames', 'patternProperties', 'minProperties', 'maxProperties', 'unevaluatedProperties'],
].flat()

export class JsonGenerator {
  readonly #document: JsonSchema
  readonly #checker: Checker
  readonly #cache: ConstraintsCache
  /** Validates under the declared draft, if that ignores some of the schema's keywords. */
  readonly #validateAsDeclared: ((value: Json) => void) | undefined
  readonly #heights = new Heights<Json | undefined>((schema, height, fits) => {
    if (!(schema instanceof Map)) return schema !== false
    const isLow = (part: Json | undefined) => fits(part, height)
    const properties = membersIn(schema, 'properties')
    return (
      [this.#document.targetOf(schema), ...listIn(schema, 'allOf')].every(isLow) &&
      ['anyOf', 'oneOf'].every((key) => !schema.has(key) || listIn(schema, key).some(isLow)) &&
      listIn(schema, 'required').every((name) =>
        fits(properties.get(name as string), height - 1),
      ) &&
      (countBounds(schema, 'Items')[0] === 0 || fits(schema.get('items'), height - 1))
    )
  })

  constructor(declared: JsonSchema) {
    this.#document = declared.withDraft7Keywords()
    this.#checker = new Checker(this.#document)
    this.#cache = new ConstraintsCache(this.#document)
    this.#validateAsDeclared = this.#document === declared ? undefined : jsonValidator(declared)
  }

  /** Names the parts of the schema that have no effect. */
  unused(): string[] {
    const { root } = this.#document
    if (root instanceof Map && root.size > 0 && ![...root.keys()].some((key) => MAIN.test(key)))
      return ['the whole file, which lacks "type" and "properties" and may be a sample record']
    const references = this.#document.unresolvedReferences().filter((to) => !META_SCHEMA.test(to))
    return references.map((to) => `the $ref ${quoted(to)} (register it as a reference)`)
  }

  /** The caller must pass the result to `validate`. */
  generate(place: Place, draw: Draw): Json {
    return this.#value({ schemas: [this.#document.root], place }, draw)
  }

  /** Throws InvalidRecord. */
  validate(value: Json): void {
    this.#checker.validate([this.#document.root], value)
    this.#validateAsDeclared?.(value)
  }

  #value(request: ValueRequest, draw: Draw): Json {
    const { schemas, place } = request
    const checker = this.#checker
    const fixed = place.fixedValue((value) => checker.validate(schemas, value))
    if (fixed !== undefined) return fixed
    if (schemas.includes(false))
      throw new UnmetConstraint(place, 'The schema allows no value here.')
    const uses = new Map<Json, number>()
    let failure: UnmetConstraint | undefined
    let rejected: Json | undefined
    let samples: readonly Json[] = []
    for (let round = 0; round < MAX_ROUNDS + 2 * uses.size; round++) {
      const attempt = this.#attempt(request, draw, round, uses)
      if (attempt.samples.length > 0) samples = attempt.samples
      try {
        draw.count(place)
        const value = conditionalValue(attempt)
        if (isAccepted(value, schemas, attempt) && this.#fitsDraft(value, place)) return value
        rejected ??= value
      } catch (error) {
        if (!(error instanceof UnmetConstraint)) throw error
        failure = error.or(failure)
        // The nested value has had its own attempts, so only another choice here can help.
        if (draw.isExhausted || (uses.size === 0 && !hasChoices(attempt.constraints))) break
      }
    }
    const isValid = (value: Json) =>
      checker.accepts(schemas, value) && this.#fitsDraft(value, place)
    const sample = place.fixedNames.length > 0 ? undefined : samples.find(isValid)
    if (sample !== undefined) return sample
    if (failure !== undefined && (rejected === undefined || failure.kind !== 'unknown'))
      throw failure
    const problem = checker.problem(schemas, rejected!) ?? problemOf(() => this.validate(rejected!))
    throw new UnmetConstraint(place, problem!)
  }

  #fitsDraft(value: Json, place: Place): boolean {
    return place.depth > 0 || !problemOf(() => this.#validateAsDeclared?.(value))
  }

  /** `uses` counts how often each branch was chosen, so that the retries reach all of them. */
  #attempt(request: ValueRequest, draw: Draw, round: number, uses: Map<Json, number>): Attempt {
    const { place } = request
    const constraints = this.#cache.get(request.schemas, (branches) => {
      for (const branch of branches) uses.set(branch, uses.get(branch) ?? 0)
      const least = branches.reduce<number>((min, each) => Math.min(min, uses.get(each)!), Infinity)
      // Strict rotation alone would miss some combinations of several choices.
      const next = round % 4 === 3 ? branches : branches.filter((each) => uses.get(each) === least)
      const chosen = draw.pick(
        draw.fills(place)
          ? filterOrAll(next, (each) => !(each instanceof Map) || each.get('type') !== 'null')
          : this.#heights.lowest(next),
      )
      uses.set(chosen, uses.get(chosen)! + 1)
      return chosen
    })
    // A random value rarely meets a condition, and the `else` branch may be impossible.
    const conditions = constraints.all('if')
    if (round > 0 && conditions.length > 0 && draw.chance(0.5))
      constraints.add(draw.pick(conditions))
    const isVaried = request.isVaried === true || (round > 3 && draw.chance(0.5))
    return {
      constraints,
      checker: this.#checker,
      place,
      draw,
      round,
      isVaried,
      samples: samplesOf(constraints, request),
      generate: (nested) => this.#value(isVaried ? { isVaried, ...nested } : nested, draw),
    }
  }
}

/** Skips the checks that cannot fail, so that a value is not validated again at every level. */
function isAccepted(value: Json, schemas: readonly Json[], attempt: Attempt): boolean {
  const { constraints, checker, samples } = attempt
  if (value instanceof Map || Array.isArray(value)) {
    if (samples.length === 0 && constraints.derived(restrictsOnlyMembers)) return true
  } else if (!constraints.derived(hasNegation)) return checker.acceptsStrictly(schemas, value)
  return checker.accepts(schemas, value)
}

function hasNegation(constraints: Constraints): boolean {
  return constraints.hasAny(NEGATIONS)
}

function restrictsOnlyMembers(constraints: Constraints): boolean {
  const { isImpossible, unresolved } = constraints
  return !isImpossible && unresolved === undefined && !constraints.hasAny(WHOLE_VALUE_KEYWORDS)
}

function hasChoices(constraints: Constraints): boolean {
  return (
    constraints.hasAny([...CONDITIONS, 'contains', 'dependentRequired']) ||
    (constraints.all('type').length > 0 && constraints.derived(allowedTypes).length > 1)
  )
}

function samplesOf(constraints: Constraints, { place, samples }: ValueRequest): readonly Json[] {
  const { examples, defaults } = constraints.derived(declaredSamples)
  if (samples?.length) return [...examples, ...samples].filter((each) => each !== null)
  return examples.length > 0 || isFresh(place.hint) ? examples : defaults
}

function declaredSamples(constraints: Constraints) {
  const examples = constraints.all('examples').flat().concat(constraints.all('example'))
  return {
    examples: examples.filter((each) => each !== null),
    defaults: constraints.all('default').filter((each) => !isPlaceholder(each)),
  }
}

/** Builds a value, then adds the subschemas that it triggers and repairs it, until none is new. */
function conditionalValue(attempt: Attempt): Json {
  const { constraints, checker } = attempt
  let value = plainValue(attempt, undefined)
  if (!constraints.derived(isConditional)) return value
  const decided = new Set<Json>()
  for (;;) {
    const parts = Array.from(constraints.parts)
    for (const part of parts) {
      if (part.has('if') && !decided.has(part)) {
        const branch = part.get(checker.accepts([part.get('if')!], value) ? 'then' : 'else')
        if (branch !== undefined) decided.add(part)
        constraints.add(branch)
      }
      for (const keyword of ['dependencies', 'dependentSchemas']) {
        for (const [name, schema] of membersIn(part, keyword))
          if (value instanceof Map && value.has(name)) constraints.add(schema)
      }
    }
    if (constraints.parts.size === parts.length) return value
    value = plainValue(attempt, value)
  }
}

function plainValue(attempt: Attempt, previous: Json | undefined): Json {
  const { constraints, place, draw } = attempt
  const { unresolved } = constraints
  if (unresolved !== undefined) {
    if (META_SCHEMA.test(unresolved)) return new Map([['type', 'object']])
    throw new UnmetConstraint(place, `The $ref ${quoted(unresolved)} cannot be resolved.`)
  }
  const given = place.fixedNames.length > 0 ? undefined : givenValue(attempt)
  if (given !== undefined) {
    draw.count(place, jsonText(given).length)
    return given
  }
  const type = previous instanceof Map ? 'object' : typeFor(attempt)
  if (type === 'object') return objectFor(attempt, previous instanceof Map ? previous : undefined)
  if (type === 'array') return arrayFor(attempt)
  place.checkFixedNames()
  if (type === 'string') return stringFor(attempt)
  if (type === 'boolean') return draw.chance(0.5)
  return type === 'null' ? null : numberFor(attempt, type === 'integer')
}

/** Returns a value that the schema spells out: a constant, a member of an enum, or a sample. */
function givenValue(attempt: Attempt): Json | undefined {
  const { constraints, checker, place, draw, round, samples } = attempt
  const constant = constraints.all('const')[0]
  if (constant !== undefined) return constant
  const members = constraints.all('enum')[0] as Json[] | undefined
  if (members !== undefined) {
    const fits = (each: Json) =>
      round === 0 ? each !== null : checker.accepts([...constraints.parts], each)
    return draw.pick(filterOrAll(members, fits))
  }
  if (samples.length === 0 || round > 0 || attempt.isVaried) return undefined
  if (constraints.all('format').some((name) => name === 'date' || name === 'time')) return undefined
  const sample = draw.pick(samples)
  // The members of such a sample are passed down instead, so that IDs and times stay fresh.
  if (sample instanceof Map && constraints.all('properties').length > 0) return undefined
  if (Array.isArray(sample) && sample.some((item) => typeof item === 'object')) return undefined
  const value = adaptSample(sample, place, draw)
  return dividesInFloatingPoint(value, constraints) ? value : undefined
}

function typeFor({ constraints, place, draw, round }: Attempt): string {
  const types = constraints.derived(allowedTypes)
  if (types.length === 0) throw new UnmetConstraint(place, 'The schema requires conflicting types.')
  if (types.length === 1) return types[0]!
  const isNested = (type: string) => type === 'object' || type === 'array'
  if (constraints.all('type').length === 0) {
    const implied = constraints.derived(impliedTypes)
    if (implied.length > 0 && (place.depth === 0 || round < MAX_ROUNDS / 2))
      return draw.pick(implied)
    if (place.fixedNames.length > 0 || (place.depth === 0 && round === 0)) return 'object'
    return round === 0 ? 'string' : draw.pick(types)
  }
  if (place.fixedNames.length > 0) return draw.pick(filterOrAll(types, isNested))
  if (round > 3 && place.fixed === undefined) return draw.pick(types)
  if (place.depth === 0 && round === 0 && types.includes('object')) return 'object'
  if (draw.fills(place)) return draw.pick(types.filter((type) => type !== 'null'))
  return types.includes('null') ? 'null' : draw.pick(filterOrAll(types, (type) => !isNested(type)))
}

/** Returns the items that pass the test, or all items if none does. */
function filterOrAll<Item>(items: readonly Item[], test: (item: Item) => boolean): readonly Item[] {
  const passed = items.filter(test)
  return passed.length > 0 ? passed : items
}
