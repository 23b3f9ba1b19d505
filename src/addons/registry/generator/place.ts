// The position of a value in a generated record, and the values that the user has fixed there.
//
// A path has no array indexes, and cannot continue inside a Protobuf Struct, Any or Timestamp. All
// paths must name a Protobuf field the same way: by its declared name or by its JSON name. An
// unknown name is an error, except in a JSON Schema object that has conditions or declares no
// properties, which accepts any valid name.
import { InvalidRecord, quoted, truncateText } from '../formats/errors.ts'
import type { Json } from '../formats/json.ts'
import { type Hint, hintOf, nameHintOf } from './hints.ts'

const ADDRESS = /[Aa]ddress|ADDRESS|Location|(?<![a-zA-Z])(location|LOCATION)/

/** A field that must be present. Its value is generated unless it has `readings`. */
export interface FixedField {
  /** The possible meanings of the user's text, such as 7 and "7". The first valid one is used. */
  readings?: () => readonly Json[]
  /** Whether the field's value is copied to the record's key. */
  isKey?: boolean
  readonly children: Map<string, FixedField>
}

/** Splits a path at its dots. A dot after a backslash belongs to the name. */
export function namesIn(path: string): string[] {
  return path.split(/(?<!\\)\./).map((name) => name.replaceAll('\\.', '.'))
}

/** A wrong name or value may only mean that the wrong branch of a union was tried. */
const RANKS = { unknown: 0, size: 1, fixed: 2, schema: 3 }

/** Thrown if no valid value was found for a place. The caller may try another alternative. */
export class UnmetConstraint extends Error {
  readonly place: Place
  /** 'fixed' and 'unknown' are the user's mistakes: an invalid value and a wrong field name. */
  readonly kind: 'schema' | 'size' | 'fixed' | 'unknown'

  constructor(place: Place, reason: string, kind: UnmetConstraint['kind'] = 'schema') {
    super(reason)
    this.place = place
    this.kind = kind
  }

  /** Returns the more helpful of two failures: by kind, and then the more deeply nested one. */
  or(other: UnmetConstraint | undefined): UnmetConstraint {
    if (other === undefined) return this
    const order = RANKS[this.kind] - RANKS[other.kind] || this.place.depth - other.place.depth
    return order > 0 ? this : other
  }
}

const NO_NAMES: readonly string[] = []

export class Place {
  readonly parent: Place | undefined
  /** Undefined for the root and for the items of an array, which share the array's path. */
  readonly name: string | undefined
  readonly fixed: FixedField | undefined
  readonly hint: Hint
  readonly depth: number
  /** Whether the place is inside an array or a map, so that a record can have it several times. */
  readonly isRepeated: boolean
  /** The hints of the schema's field names, shared by all places below one root. */
  readonly #hints: Map<string, Hint>
  /** The name of the nearest field of the schema. Unlike `name`, it is never the key of a map. */
  readonly #fieldName: string

  private constructor(
    parent: Place | undefined,
    name: string | undefined,
    fixed: FixedField | undefined,
    ownHint?: Hint,
  ) {
    this.parent = parent
    this.name = name
    this.fixed = fixed
    this.hint = ownHint ?? parent!.hint
    this.depth = parent === undefined ? 0 : parent.depth + 1
    this.isRepeated = ownHint === undefined || parent?.isRepeated === true
    this.#hints = parent === undefined ? new Map() : parent.#hints
    this.#fieldName = ownHint === undefined ? parent!.#fieldName : (name ?? '')
  }

  static root(name: string, fixed: FixedField): Place {
    return new Place(undefined, undefined, fixed, hintOf(name))
  }

  /** `typeName` is the name of the record, message or object that has the field. */
  field(name: string, typeName = ''): Place {
    let hint = this.#hint(name, hintOf)
    if (hint === 'name') hint = this.#hint(`${this.#fieldName} ${typeName} `, nameHintOf)
    else if (/^state$/i.test(name) && ADDRESS.test(`${this.#fieldName} ${typeName}`))
      hint = 'region'
    // In a list of pairs, the key is a label rather than an ID.
    else if (name === 'key' && this.isRepeated) hint = 'word'
    return new Place(this, name, this.fixed?.children.get(name), hint)
  }

  #hint(text: string, infer: (text: string) => Hint): Hint {
    let hint = this.#hints.get(text)
    if (hint === undefined) this.#hints.set(text, (hint = infer(text)))
    return hint
  }

  item(): Place {
    return new Place(this, undefined, this.fixed?.children.size ? this.fixed : undefined)
  }

  entry(key: string): Place {
    return new Place(this, key, this.fixed?.children.get(key))
  }

  /** Returns the place of a map's keys. */
  key(): Place {
    return new Place(this, undefined, undefined, 'word')
  }

  /** The path as the user writes it to fix the field. It is empty for the root. */
  get path(): string {
    const above = this.parent?.path ?? ''
    if (this.name === undefined) return above
    return `${above}${above === '' ? '' : '.'}${this.name.replaceAll('.', '\\.')}`
  }

  get fixedNames(): readonly string[] {
    return this.fixed?.children.size ? [...this.fixed.children.keys()] : NO_NAMES
  }

  /** Returns the user's value for this place, if any. `check` throws InvalidRecord. */
  fixedValue(check: (value: Json) => unknown): Json | undefined {
    if (this.fixed?.readings === undefined) return undefined
    let first: string | undefined
    for (const reading of this.fixed.readings()) {
      const problem = problemOf(() => check(reading))
      if (problem === undefined) return reading
      first ??= problem
    }
    if (first !== undefined) throw new UnmetConstraint(this, first, 'fixed')
    return undefined
  }

  /** Throws if the user has named a field below this place that is not among `known`. */
  checkFixedNames(known: Iterable<string> = []): void {
    if (!this.fixed?.children.size) return
    const names = [...known]
    const unknown = this.fixedNames.find((name) => !names.includes(name))
    if (unknown === undefined) return
    throw new UnmetConstraint(this.entry(unknown), this.#adviceOn(unknown, names), 'unknown')
  }

  #adviceOn(unknown: string, names: readonly string[]): string {
    const isItem = this.name === undefined && this.parent !== undefined
    if (/\[(\d*|\*)]$/.test(unknown) || (isItem && /^(\d+|\*)$/.test(unknown)))
      return 'Write the path without an index to set every item, or set the whole array as JSON.'
    if (names.length === 0)
      return `${this.path === '' ? 'Its type' : quoted(this.path)} has no fields.`
    const all = names.join(', ')
    const nameList =
      truncateText(all) === all ? all : truncateText(similarFirst(names, unknown).join(', '))
    return `Expected one of: ${nameList}.`
  }
}

/** Sorts names by the length of the prefix that they share with `text`, ignoring case. */
function similarFirst(names: readonly string[], text: string): string[] {
  const wanted = text.toLowerCase()
  const shared = (name: string): number => {
    const lower = name.toLowerCase()
    let length = 0
    while (length < wanted.length && lower[length] === wanted[length]) length++
    return length
  }
  return names.toSorted((first, second) => shared(second) - shared(first))
}

/** Returns the message of the InvalidRecord that `check` throws, or undefined. */
export function problemOf(check: () => unknown): string | undefined {
  try {
    check()
    return undefined
  } catch (error) {
    if (error instanceof InvalidRecord) return error.message
    throw error
  }
}
