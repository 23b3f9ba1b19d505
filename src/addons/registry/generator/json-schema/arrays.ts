// Builds a candidate array for a JSON Schema.
import { countBounds } from '../../formats/json-schema/assertions.ts'
import { identityOf } from '../../formats/json-schema/values.ts'
import type { Json, JsonObject } from '../../formats/json.ts'
import type { Attempt } from './attempt.ts'
import { type Constraints, listIn } from './constraints.ts'

/** How often a required item is regenerated if it is a duplicate, plus once per earlier item. */
const MAX_DUPLICATES = 30

export function arrayFor(attempt: Attempt): Json[] {
  const { constraints, place, draw, round } = attempt
  const { parts, minItems, max, tupleLength } = constraints.derived(layoutOf)
  // The items for `contains` start within or after the tuple, and are separate or combined.
  const first = draw.integer(0, tupleLength)
  let end = 0
  const contained = parts
    .filter((part) => part.has('contains'))
    .map((part) => {
      const from = round % 4 < 2 ? Math.max(first, end) : first
      const to = from + (part.has('minContains') ? countBounds(part, 'Contains')[0] : 1)
      end = Math.max(end, to)
      return { schema: part.get('contains')!, from, to }
    })
  const min = Math.max(minItems, end)
  draw.reserve(place, min)
  const usual = round % 3 === 2 && place.fixed === undefined ? 0 : draw.size(place)
  const length = Math.min(max, Math.max(min, usual && (tupleLength || usual)))
  // An empty array would drop the fields that the user has fixed in its items.
  if (length === 0) place.checkFixedNames()
  const isUnique = constraints.all('uniqueItems').includes(true)
  const inner = attempt.samples.filter((each) => Array.isArray(each))
  const at = place.item()
  const items: Json[] = []
  const seen = new Set<string>()
  for (let i = 0; i < length; i++) {
    const own = parts.map((part) => itemSchemaOf(part, i)).filter((each) => each !== undefined)
    for (const { schema, from, to } of contained) if (i >= from && i < to) own.push(schema)
    const schemas = own.length > 0 ? own : constraints.all('unevaluatedItems')
    const samples = inner.flatMap((each) => each.slice(i % each.length, (i % each.length) + 1))
    const generate = () => attempt.generate({ schemas, place: at, samples })
    let item = i < min ? generate() : draw.optional(at, generate)
    if (item === undefined) break
    if (isUnique) {
      let identity = identityOf(item)
      if (i >= min && seen.has(identity)) break
      for (let tries = 0; tries < MAX_DUPLICATES + i && seen.has(identity); tries++) {
        item = attempt.generate({ schemas, place: at, isVaried: true })
        identity = identityOf(item)
      }
      seen.add(identity)
    }
    items.push(item)
  }
  return items
}

function layoutOf(constraints: Constraints) {
  const parts = [...constraints.parts]
  const [minItems, max] = constraints.bounds('Items')
  const tupleLength = parts.reduce((most, part) => Math.max(most, tupleOf(part).length), 0)
  return { parts, minItems, max, tupleLength }
}

function tupleOf(schema: JsonObject): readonly Json[] {
  return listIn(schema, Array.isArray(schema.get('items')) ? 'items' : 'prefixItems')
}

function itemSchemaOf(schema: JsonObject, index: number): Json | undefined {
  const rest = Array.isArray(schema.get('items')) ? 'additionalItems' : 'items'
  return tupleOf(schema)[index] ?? schema.get(rest)
}
