// Generates the arrays and maps of Avro and Protobuf, which may always be empty.
import type { Json, JsonObject } from '../formats/json.ts'
import type { Draw } from './draw.ts'
import type { Place } from './place.ts'
import { textFor } from './scalars.ts'

type Generate = (place: Place) => Json

export function itemsFor(place: Place, draw: Draw, generate: Generate): Json[] {
  const item = place.item()
  const length = draw.size(place)
  return draw.optional(item, () => createArray(length, () => generate(item))) ?? []
}

/** If the user has fixed some entries, the map has only those. */
export function entriesFor(
  place: Place,
  draw: Draw,
  generate: Generate,
  newKey = (): string => textFor('word', draw),
): JsonObject {
  const { fixedNames } = place
  const keys = fixedNames.length > 0 ? fixedNames : createArray(draw.size(place), newKey)
  const entries = () => {
    const map: JsonObject = new Map()
    for (const key of keys) map.set(key, generate(place.entry(key)))
    return map
  }
  return draw.optional(place.item(), entries) ?? new Map()
}

/** The same as `Array.from({ length }, create)`, which is slow. */
function createArray<Item>(length: number, create: () => Item): Item[] {
  const items: Item[] = []
  while (items.length < length) items.push(create())
  return items
}
