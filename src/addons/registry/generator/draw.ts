// The random choices for one record, and the limits that keep the record small.
import { type Random, randomOf, seededRandom } from '../../../../base/random.ts'
import { instantText } from '../formats/calendar.ts'
import { type Place, UnmetConstraint } from './place.ts'

/** The probability of filling an optional value, by depth. Recursion ends after the last. */
const FILL_CHANCES = [1, 0.9, 0.85, 0.8, 0.6, 0.4, 0.3, 0.2]
/** After this many values, optional fields are filled only at the top level. */
const USUAL_VALUES = 300
/** The most values that are tried for one optional field, and for all of them. */
const MAX_VALUES_PER_OPTION = 2000
const MAX_OPTIONAL_VALUES = 10_000
/** The most values that a schema may require in one record, which is about 1 MB of text. */
const MAX_VALUES = 50_000
const MAX_DEPTH = 48
/** Long strings and bytes count as one value per this many characters. */
const CHARACTERS_PER_VALUE = 20
const MAX_FIRST_ID = 100_000_000

export class Draw {
  /** The time of the record, in epoch milliseconds. */
  readonly timeMs: number
  readonly index: number
  /** Set if the key field is an ID that was drawn from only a part of its allowed range. */
  hasNarrowedKey = false
  readonly #seed: number
  // One generator has only 32 bits of state, with which UUIDs would repeat within a large run.
  readonly #seedRandom: Random
  readonly #indexRandom: Random
  #instant: string | undefined
  #side: Draw | undefined
  #values = 0
  #limit = MAX_VALUES

  /** The choices depend only on `seed` and `index`, and not on earlier records. */
  constructor(seed: number, index: number, timeMs: number, indexSeed = index) {
    this.timeMs = timeMs
    this.#seed = seed
    this.index = index
    this.#seedRandom = randomOf(seed, 'values')
    this.#indexRandom = seededRandom(indexSeed)
  }

  /** The time of the record, in ISO 8601. */
  get instant(): string {
    return (this.#instant ??= `${instantText(this.timeMs, 3)}Z`)
  }

  /** Further choices, which leave the other fields of a random seed's records unchanged. */
  get side(): Draw {
    return (this.#side ??= new Draw(~this.#seed >>> 0, this.index, this.timeMs, ~this.index >>> 0))
  }

  uint32(): number {
    return (this.#seedRandom.uint32() + this.#indexRandom.uint32()) >>> 0
  }

  /** Returns a number in [0, 1). */
  float(): number {
    return this.uint32() / 2 ** 32
  }

  /** Both bounds are inclusive. */
  integer(min: number, max: number): number {
    return min + Math.floor(this.float() * (max - min + 1))
  }

  chance(probability: number): boolean {
    return this.float() < probability
  }

  pick<Item>(items: ArrayLike<Item>): Item {
    return items[this.integer(0, items.length - 1)]!
  }

  characters(alphabet: string, length: number): string {
    let text = ''
    for (let i = 0; i < length; i++) text += this.pick(alphabet)
    return text
  }

  /** Returns an ID that increases by one per record, or a random ID inside an array or map. */
  id(place: Place): number {
    if (place.isRepeated) return this.integer(1, MAX_FIRST_ID)
    return 1 + (randomOf(this.#seed, place.path).uint32() % MAX_FIRST_ID) + this.index
  }

  /** Decides whether an optional value is filled. */
  fills({ fixed, depth }: Place): boolean {
    if (fixed !== undefined) return true
    if (this.#values > (depth > 1 ? USUAL_VALUES : MAX_OPTIONAL_VALUES)) return false
    return this.chance(FILL_CHANCES[depth] ?? 0)
  }

  /** Returns the number of items for an array or a map. */
  size(place: Place): number {
    return this.fills(place) ? this.integer(1, place.depth > 2 ? 2 : 3) : 0
  }

  /** Returns the result of `generate`, or undefined if it fails and the user has fixed nothing. */
  optional<Value>(place: Place, generate: () => Value): Value | undefined {
    if (place.fixed !== undefined) return generate()
    const limit = this.#limit
    this.#limit = Math.min(limit, this.#values + MAX_VALUES_PER_OPTION)
    try {
      return generate()
    } catch (error) {
      if (!(error instanceof UnmetConstraint)) throw error
      return undefined
    } finally {
      this.#values = Math.min(this.#values, this.#limit)
      this.#limit = limit
    }
  }

  /** Counts a value toward the limits, including one that is discarded later. */
  count(place: Place, characters = 0): void {
    this.#values += 1 + characters / CHARACTERS_PER_VALUE
    if (place.depth > MAX_DEPTH) throw endlessRecursion(place)
    if (!this.isExhausted) return
    const reason = `The schema requires more than ${MAX_VALUES} values or 1 MB in a record.`
    throw new UnmetConstraint(place, reason, 'size')
  }

  /** Fails at once if this many more values would exceed the limit. */
  reserve(place: Place, values: number): void {
    if (this.#values + values > this.#limit) this.count(place, values * CHARACTERS_PER_VALUE)
  }

  get isExhausted(): boolean {
    return this.#values > this.#limit
  }

  /** Resets the limits, for another attempt or for the key. */
  restart(): void {
    this.#values = 0
  }
}

/** Blames the outermost field of the same name, because the full path is too long to be useful. */
function endlessRecursion(place: Place): UnmetConstraint {
  let first = place
  for (let at = place; at.parent !== undefined; at = at.parent)
    if (at.name === place.name) first = at
  const reason = `The schema requires endless recursion, or more than ${MAX_DEPTH} nested levels.`
  return new UnmetConstraint(first, reason, 'size')
}
