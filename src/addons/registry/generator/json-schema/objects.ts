// Builds a candidate object for a JSON Schema.
import { patternTest } from '../../formats/json-schema/assertions.ts'
import { ValidationRun } from '../../formats/json-schema/validation-run.ts'
import type { Json, JsonObject } from '../../formats/json.ts'
import { type Place, problemOf } from '../place.ts'
import type { Attempt } from './attempt.ts'
import { type Constraints, isConditional, listIn, membersIn } from './constraints.ts'

/** How many generated names may be duplicates or invalid, beyond one per wanted name. */
const SPARE_NAMES = 8

/** The members of `previous` are kept if they are still valid. */
export function objectFor(attempt: Attempt, previous: JsonObject | undefined): JsonObject {
  const { constraints, checker, place, draw, round } = attempt
  const { min, max, required, declared, offered, title } = constraints.derived(layoutOf)
  const field = (name: string) => place.field(name, title)
  draw.reserve(place, min)
  checkFixedNames(attempt, declared)
  const object: JsonObject = new Map()
  const add = (name: string, at: Place): void => {
    if (object.has(name)) return
    const schemas = declared.get(name) ?? schemasOf(constraints, name)
    const kept = previous?.get(name)
    const samples: Json[] = []
    for (const each of attempt.samples)
      if (each instanceof Map && each.has(name)) samples.push(each.get(name)!)
    const isKept = kept !== undefined && checker.accepts(schemas, kept)
    object.set(name, isKept ? kept : attempt.generate({ schemas, place: at, samples }))
  }
  const nameSchemas = constraints.all('propertyNames')
  const offer = (name: string, at: Place): void => {
    if (object.size < max && checker.accepts(nameSchemas, name))
      draw.optional(at, () => add(name, at))
  }
  for (const name of place.fixedNames) add(name, field(name))
  for (const name of required) add(name, field(name))
  const optional = offered.filter((name) => !object.has(name))
  // Fewer optional properties break fewer rules, but `oneOf` may need them to tell branches apart.
  const density = round === 0 ? 1 : draw.pick([0, 0.3, 1])
  for (const name of max === Infinity
    ? optional
    : rotate(optional, draw.integer(0, optional.length))) {
    const at = field(name)
    const isForced = round > 0 && place.depth < 8 && draw.chance(density / optional.length)
    if (previous ? previous.has(name) : isForced || (draw.chance(density) && draw.fills(at)))
      offer(name, at)
  }
  for (const name of optional) if (object.size < min) offer(name, field(name))
  const isMap = declared.size === 0 && object.size === 0 && density > 0
  const size = Math.min(max, Math.max(min, isMap ? draw.size(place) : 0))
  for (let i = 0; object.size < size && i < 2 * size + SPARE_NAMES; i++) {
    draw.count(place)
    const name = extraName(attempt, i >= size)
    if (name === undefined) break
    offer(name, place.entry(name))
  }
  for (const name of object.keys()) {
    // The outer loop also visits the names that are added here.
    for (const lists of constraints.derived(dependencyLists))
      for (const other of listIn(lists, name) as string[]) add(other, field(other))
  }
  return inOrder(object, declared.keys())
}

function layoutOf(constraints: Constraints) {
  const [min, max] = constraints.bounds('Properties')
  const required = constraints.all('required').flat() as string[]
  const names = [...new Set([...namesUnder(constraints, 'properties'), ...required])]
  const avoided = avoidedNames(constraints)
  return {
    min,
    max,
    required,
    declared: new Map(names.map((name) => [name, schemasOf(constraints, name)])),
    offered: names.filter((name) => !avoided.has(name)),
    title: constraints.all('title').find((each) => typeof each === 'string'),
  }
}

function inOrder(object: JsonObject, first: Iterable<string>): JsonObject {
  const ordered: JsonObject = new Map()
  for (const name of first) if (object.has(name)) ordered.set(name, object.get(name)!)
  if (ordered.size < object.size) for (const [name, value] of object) ordered.set(name, value)
  return ordered
}

/** An open object accepts any name, but an undeclared one is more likely a typing error. */
function checkFixedNames(
  { constraints, place }: Attempt,
  declared: ReadonlyMap<string, unknown>,
): void {
  if (place.fixedNames.length === 0 || declared.size === 0 || isConditional(constraints)) return
  const described = place.fixedNames.filter((name) => schemasOf(constraints, name).some(Boolean))
  place.checkFixedNames(new Set([...declared.keys(), ...described]))
}

function namesUnder(constraints: Constraints, keyword: string): string[] {
  return [...constraints.parts].flatMap((part) => [...membersIn(part, keyword).keys()])
}

function schemasOf(constraints: Constraints, name: string): readonly Json[] {
  const schemas: Json[] = []
  for (const part of constraints.parts) {
    const { length } = schemas
    const own = membersIn(part, 'properties').get(name)
    if (own !== undefined) schemas.push(own)
    for (const [source, schema] of membersIn(part, 'patternProperties')) {
      const matches = patternTest(source, constraints.document)
      // If the pattern cannot be run, validating the object reports that.
      problemOf(() => matches(name, new ValidationRun(false)) && schemas.push(schema))
    }
    const additional = part.get('additionalProperties')
    if (schemas.length === length && additional !== undefined) schemas.push(additional)
  }
  return schemas.length > 0 ? schemas : constraints.all('unevaluatedProperties')
}

/** Returns the names that an excluded schema requires. Omitting them keeps it from matching. */
function avoidedNames({ excluded, document }: Constraints): Set<Json> {
  const schemas = new Set<Json | undefined>(excluded)
  for (const schema of schemas) {
    if (schema instanceof Map) schemas.add(document.targetOf(schema))
    for (const key of ['allOf', 'anyOf']) for (const each of listIn(schema, key)) schemas.add(each)
  }
  return new Set([...schemas].flatMap((schema) => listIn(schema, 'required')))
}

function dependencyLists(constraints: Constraints): readonly Json[] {
  return constraints.all('dependencies').concat(constraints.all('dependentRequired'))
}

/** Returns a name for `patternProperties` or `additionalProperties`, if one can be found. */
function extraName(attempt: Attempt, isVaried: boolean): string | undefined {
  const { constraints, checker, draw } = attempt
  const patterns = namesUnder(constraints, 'patternProperties')
  if (patterns.length === 0 && constraints.all('additionalProperties').includes(false))
    return undefined
  const schemas = [checker.stringSchema(draw.pick(patterns)), ...constraints.all('propertyNames')]
  const place = attempt.place.key()
  return draw.optional(place, () => attempt.generate({ schemas, place, isVaried }) as string)
}

function rotate(names: readonly string[], first: number): string[] {
  return [...names.slice(first), ...names.slice(0, first)]
}
