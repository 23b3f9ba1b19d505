// Generates values of an Avro type, in the JSON form that the Avro encoder reads.
import { avroDecoder } from '../formats/avro/decoder.ts'
import { avroEncoder } from '../formats/avro/encoder.ts'
import { timeFormOf } from '../formats/avro/logical.ts'
import {
  type AvroField,
  type AvroType,
  type AvroUnion,
  branchName,
} from '../formats/avro/schema.ts'
import { branchesOf, jsonKindOfType } from '../formats/avro/unions.ts'
import { datumOf } from '../formats/datum.ts'
import type { Json, JsonObject } from '../formats/json.ts'
import { LOSSLESS } from '../formats/representation.ts'
import { annotatedValue } from './avro-annotations.ts'
import { entriesFor, itemsFor } from './collections.ts'
import type { Draw } from './draw.ts'
import { Heights } from './heights.ts'
import { type Place, problemOf, UnmetConstraint } from './place.ts'
import { bytesFor, fractionFor, integerFor, isFresh, isPlaceholder } from './scalars.ts'
import { refreshed, textFor } from './scalars.ts'

export class AvroGenerator {
  readonly #samples = new Map<AvroField, readonly Json[]>()
  readonly #heights = new Heights<AvroType>((type, height, fits) => {
    if (type.kind === 'union') return type.branches.some((branch) => fits(branch, height))
    if (type.kind !== 'record') return true
    return [...type.fields.values()].every((field) => fits(field.type, height - 1))
  })

  value(type: AvroType, place: Place, draw: Draw): Json {
    const fixed = place.fixedValue((value) => avroEncoder(type)(value))
    if (fixed !== undefined) return fixed
    draw.count(place, type.kind === 'fixed' ? type.size : 0)
    const annotated = place.fixedNames.length > 0 ? undefined : annotatedValue(type, place, draw)
    if (annotated !== undefined) return annotated
    switch (type.kind) {
      case 'union':
        return this.#union(type, place, draw)
      case 'array':
        return itemsFor(place, draw, (item) => this.value(type.items, item, draw))
      case 'map':
        return entriesFor(place, draw, (entry) => this.value(type.values, entry, draw))
      case 'record': {
        place.checkFixedNames(type.fields.keys())
        const record: JsonObject = new Map()
        for (const [name, field] of type.fields)
          record.set(name, this.#field(field, place.field(name), draw))
        return record
      }
      default:
        place.checkFixedNames()
        return scalar(type, place, draw)
    }
  }

  #field(field: AvroField, place: Place, draw: Draw): Json {
    if (!this.#samples.has(field)) this.#samples.set(field, samplesOf(field, place))
    const samples = this.#samples.get(field)!
    if (samples.length > 0 && !place.fixed?.readings && place.fixedNames.length === 0) {
      const sample = refreshed(draw.pick(samples), place, draw)
      const encode = () => draw.count(place, avroEncoder(field.type)(sample).length)
      if (problemOf(encode) === undefined) return sample
    }
    return this.value(field.type, place, draw)
  }

  #union(union: AvroUnion, place: Place, draw: Draw): Json {
    const filled = union.branches.filter(({ kind }) => kind !== 'null')
    const isNullable = filled.length < union.branches.length
    const fills = draw.fills(place)
    if (isNullable && !fills) return null
    if (filled.length === 0) {
      place.checkFixedNames()
      if (isNullable) return null
      throw new UnmetConstraint(place, 'The union has no branches.')
    }
    const generate = (): Json => {
      const branches = fills ? this.#heights.finite(filled) : this.#heights.lowest(filled)
      const first = draw.integer(0, branches.length - 1)
      let failure: UnmetConstraint | undefined
      // Only some branches may have the fields that the user has fixed.
      for (const branch of [...branches.slice(first), ...branches.slice(0, first)]) {
        try {
          return inUnion(union, branch, this.value(branch, place, draw))
        } catch (error) {
          if (!(error instanceof UnmetConstraint) || draw.isExhausted) throw error
          failure = error.or(failure)
        }
      }
      throw failure!
    }
    return isNullable ? (draw.optional(place, generate) ?? null) : generate()
  }
}

function scalar(type: AvroType, place: Place, draw: Draw): Json {
  switch (type.kind) {
    case 'boolean':
      return draw.chance(0.5)
    case 'int':
    case 'long':
      return integerFor(place, draw, type.kind === 'int' ? 32 : 64)
    case 'float':
    case 'double':
      return fractionFor(place, draw)
    case 'string':
      return textFor(place.hint, draw)
    case 'bytes':
      return bytesFor(draw)
    case 'fixed':
      return bytesFor(draw, type.size)
    case 'enum':
      if (type.symbols.length === 0) throw new UnmetConstraint(place, 'The enum has no symbols.')
      return draw.pick(type.symbols)
    default:
      return null
  }
}

/** Names the branch if the encoder could otherwise choose another one. */
function inUnion(union: AvroUnion, branch: AvroType, value: Json): Json {
  const branches = branchesOf(union)
  const isClear =
    branches.isOnly(jsonKindOfType(branch), union.branches.indexOf(branch)) &&
    branches.namedBy(datumOf(value)) === undefined
  return isClear ? value : new Map([[branchName(branch), value]])
}

/** Returns the field's examples, or else its default if that makes a useful sample. */
function samplesOf({ type, properties, default: given }: AvroField, { hint }: Place): Json[] {
  const branches = type.kind === 'union' ? type.branches : [type]
  const varies = (each: AvroType) =>
    each.kind === 'enum' || each.kind === 'record' || timeFormOf(each) !== undefined
  if (branches.some(varies)) return []
  const examples = properties.get('examples')
  if (Array.isArray(examples)) return examples
  if (properties.has('example')) return [properties.get('example')!]
  if (given === undefined || isFresh(hint)) return []
  // A default is written in Avro's standard JSON encoding, and may be invalid in a stored schema.
  let readable: Json = null
  problemOf(() => {
    readable = avroDecoder(type, LOSSLESS)(avroEncoder(type, { isStandard: true })(given))
  })
  return isPlaceholder(readable) ? [] : [readable]
}
