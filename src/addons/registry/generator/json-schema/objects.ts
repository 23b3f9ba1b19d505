// Builds a candidate object for a JSON Schema.
import { patternTest } from '../../formats/json-schema/assertions.ts'
import { ValidationRun } from '../../formats/json-schema/validation-run.ts'
import type { Json, JsonObject } from '../../formats/json.ts'
import { type Place, problemOf } from '../place.ts'
import type { Attempt } from './attempt.ts'
import { type Constraints, listIn, membersIn } from './constraints.ts'

/** How many generated names may be duplicates or invalid, beyond one per wanted name. */
const SPARE_NAMES = 8

/** The members of `previous` are kept if they are still valid. */
export function objectFor(attempt: Attempt, previous: JsonObject | undefined): JsonObject {
  const { constraints, checker, place, draw, round } = attempt
  const [min, max] = constraints.bounds('Properties')
  draw.reserve(place, min)
  const required = constraints.all('required').flat() as string[]
  const declared = new Set([...namesUnder(constraints, 'properties'), ...required])
  checkFixedNames(attempt, declared)
  const object: JsonObject = new Map()
  const add = (name: string, at: Place): void => {
    if (object.has(name)) return
    const schemas = schemasOf(constraints, name)
    const kept = previous?.get(name)
    const samples = attempt.samples.flatMap((each) =>
      each instanceof Map && each.has(name) ? [each.get(name)!] : [],
    )
    const isKept = kept !== undefined && checker.accepts(schemas, kept)
    object.set(name, isKept ? kept : attempt.generate({ schemas, place: at, samples }))
  }
  const nameSchemas = constraints.all('propertyNames')
  const offer = (name: string, at: Place): void => {
    if (object.size < max && checker.accepts(nameSchemas, name))
      draw.optional(at, () => add(name, at))
  }
  for (const name of [...place.fixedNames, ...required]) add(name, place.field(name))
  const avoided = avoidedNames(constraints)
  const optional = [...declared].filter((name) => !object.has(name) && !avoided.has(name))
  // Fewer optional properties break fewer rules, but `oneOf` may need them to tell branches apart.
  const density = round === 0 ? 1 : draw.pick([0, 0.3, 1])
  for (const name of rotated(optional, max === Infinity ? 0 : draw.integer(0, optional.length))) {
    const at = place.field(name)
    const isForced = round > 0 && place.depth < 8 && draw.chance(density / optional.length)
    if (previous ? previous.has(name) : isForced || (draw.chance(density) && draw.fills(at)))
      offer(name, at)
  }
  for (const name of optional) if (object.size < min) offer(name, place.field(name))
  const isMap = declared.size === 0 && object.size === 0 && density > 0
  const size = Math.min(max, Math.max(min, isMap ? draw.size(place) : 0))
  for (let i = 0; object.size < size && i < 2 * size + SPARE_NAMES; i++) {
    draw.count(place)
    const name = extraName(attempt, i >= size)
    if (name === undefined) break
    offer(name, place.entry(name))
  }
  // This loop also visits the names that it adds.
  for (const name of object.keys())
    for (const other of dependenciesOf(constraints, name)) add(other, place.field(other))
  const order = [...declared, ...object.keys()].filter((name) => object.has(name))
  return new Map(order.map((name) => [name, object.get(name)!]))
}

/** An open object accepts any name, but an undeclared one is more likely a typing error. */
function checkFixedNames({ constraints, place }: Attempt, declared: ReadonlySet<string>): void {
  if (place.fixedNames.length === 0 || declared.size === 0) return
  const conditional = ['if', 'dependencies', 'dependentSchemas']
  if (conditional.some((keyword) => constraints.all(keyword).length > 0)) return
  const described = place.fixedNames.filter((name) => schemasOf(constraints, name).some(Boolean))
  place.checkFixedNames(new Set([...declared, ...described]))
}

function namesUnder(constraints: Constraints, keyword: string): string[] {
  return [...constraints.parts].flatMap((part) => [...membersIn(part, keyword).keys()])
}

function schemasOf(constraints: Constraints, name: string): Json[] {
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

function dependenciesOf(constraints: Constraints, name: string): string[] {
  const lists = constraints.all('dependencies').concat(constraints.all('dependentRequired'))
  return lists.flatMap((each) => listIn(each, name) as string[])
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

function rotated(names: readonly string[], first: number): string[] {
  return [...names.slice(first), ...names.slice(0, first)]
}
