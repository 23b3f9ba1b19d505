// Finds the branch of an Avro union that a JSON value belongs to. A value is written unwrapped if
// that is unambiguous. Otherwise it is wrapped in an object that names its branch, as in Avro's
// standard JSON encoding.
//
// Among several number types, 5 selects int or long, and 5.0 selects double, or else float.
import { type Datum, type JsonKind, kindOf, Members } from '../datum.ts'
import { JsonNumber } from '../json.ts'
import { decimalOf, timeFormOf } from './logical.ts'
import { type AvroType, type AvroUnion, branchName, isNamed } from './schema.ts'

const branchesByUnion = new WeakMap<AvroUnion, UnionBranches>()

export function branchesOf(union: AvroUnion): UnionBranches {
  if (!branchesByUnion.has(union)) branchesByUnion.set(union, new UnionBranches(union.branches))
  return branchesByUnion.get(union)!
}

/** The indexes of a union's branches, by name and by the JSON type of their values. */
export class UnionBranches {
  readonly #names = new Map<string, number>()
  readonly #kinds: Record<JsonKind, number[]> = {
    null: [],
    boolean: [],
    number: [],
    string: [],
    array: [],
    object: [],
  }
  readonly #forString: readonly number[]
  readonly #forNumber: readonly number[]
  readonly #forInteger: readonly number[]
  readonly #forFraction: readonly number[]

  constructor(branches: readonly AvroType[]) {
    for (const [index, branch] of branches.entries()) {
      this.#kinds[jsonKindOfType(branch)].push(index)
      if (isNamed(branch) && !this.#names.has(branch.name)) this.#names.set(branch.name, index)
      this.#names.set(branchName(branch), index)
    }
    // A long may be given as a string, and a timestamp as a number.
    const { number, string } = this.#kinds
    this.#forString = [...string, ...number]
    this.#forNumber = [...number, ...string]
    const withLast = (kinds: readonly string[]) => {
      const rank = (index: number) => kinds.indexOf(branches[index]!.kind)
      return [...number.toSorted((left, right) => rank(left) - rank(right)), ...string]
    }
    this.#forInteger = withLast(['double', 'float'])
    this.#forFraction = withLast(['float', 'int', 'long'])
  }

  /** Returns the branch that the value names, if it is an object with a single member. */
  namedBy(datum: Datum): number | undefined {
    return datum instanceof Members && datum.names.length === 1
      ? this.#names.get(datum.names[0]!)
      : undefined
  }

  /**
   * Returns the branches to try for an unwrapped value, most likely first. With `isExactFirst`,
   * branches come last if they would round a number or turn a value such as 5.0 into an integer.
   */
  candidates(datum: Datum, isExactFirst: boolean): readonly number[] {
    if (datum === null) return this.#kinds.null
    if (typeof datum === 'string') return this.#forString
    if (typeof datum === 'number' || datum instanceof JsonNumber) {
      if (!isExactFirst || this.#forNumber.length < 2) return this.#forNumber
      return isWrittenAsInteger(datum) ? this.#forInteger : this.#forFraction
    }
    return datum instanceof Members ? this.#kinds.object : this.#kinds[kindOf(datum)]
  }

  /** Whether the branch is the only one whose values have this JSON type. */
  isOnly(kind: JsonKind, index: number): boolean {
    return this.#kinds[kind].length === 1 && this.#kinds[kind][0] === index
  }
}

function isWrittenAsInteger(number: number | JsonNumber): boolean {
  // JavaScript uses exponent notation from 1e21 on.
  return typeof number === 'number'
    ? Number.isInteger(number) && Math.abs(number) < 1e21
    : number.isWrittenAsInteger
}

export function jsonKindOfType(type: AvroType): JsonKind {
  switch (type.kind) {
    case 'null':
    case 'boolean':
    case 'array':
      return type.kind
    case 'int':
    case 'long':
    case 'float':
    case 'double':
      return timeFormOf(type) === undefined ? 'number' : 'string'
    case 'record':
    case 'map':
      return 'object'
    default:
      return decimalOf(type) === undefined ? 'string' : 'number'
  }
}
