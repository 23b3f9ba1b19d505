// Finds the branch of an Avro union that a JSON value belongs to. A value is written unwrapped if
// that is unambiguous. Otherwise it is wrapped in an object that names its branch, as in Avro's
// standard JSON encoding.
import { type Json, JsonNumber } from '../json.ts'
import { decimalOf, timeFormOf } from './logical.ts'
import { type AvroType, type AvroUnion, branchName, isNamed } from './schema.ts'

type JsonKind = 'null' | 'boolean' | 'number' | 'string' | 'array' | 'object'

interface Branches {
  /** The branch indexes, by the JSON type of their values. */
  readonly looks: Map<JsonKind, number[]>
  readonly names: Map<string, number>
}

const indexed = new WeakMap<AvroUnion, Branches>()

/** Whether the unwrapped value would be read back as this branch and no other. */
export function canOmitBranchName(union: AvroUnion, index: number, value: Json): boolean {
  const alike = branchesOf(union).looks.get(jsonKindOfValue(value))
  return alike?.length === 1 && alike[0] === index && namedBranch(union, value) === undefined
}

/** Returns the branches to try, most likely first, each with the value to encode for it. */
export function candidateBranches(union: AvroUnion, value: Json): (readonly [number, Json])[] {
  const { looks } = branchesOf(union)
  const look = jsonKindOfValue(value)
  // A long may be given as a string, and a timestamp as a number.
  const other = look === 'string' ? 'number' : look === 'number' ? 'string' : undefined
  const indexes = [
    ...(looks.get(look) ?? []),
    ...(other === undefined ? [] : (looks.get(other) ?? [])),
  ]
  const named = namedBranch(union, value)
  return [
    ...(named === undefined ? [] : [named]),
    ...indexes.map((index) => [index, value] as const),
  ]
}

/**
 * Sorts branches last if they would round the number or turn a value such as 5.0 into an integer.
 */
export function exactFirst(
  union: AvroUnion,
  value: Json,
  all: (readonly [number, Json])[],
): (readonly [number, Json])[] {
  if (!(value instanceof JsonNumber) || all.length < 2) return all
  const later = value.isWrittenAsInteger ? ['double', 'float'] : ['float', 'int', 'long']
  const rank = (index: number) => {
    const branch = union.branches[index]!
    return jsonKindOfType(branch) === 'number' ? later.indexOf(branch.kind) : later.length
  }
  return all.toSorted(([left], [right]) => rank(left) - rank(right))
}

function namedBranch(union: AvroUnion, value: Json): readonly [number, Json] | undefined {
  if (!(value instanceof Map) || value.size !== 1) return undefined
  const [name, inner] = [...value][0]!
  const index = branchesOf(union).names.get(name)
  return index === undefined ? undefined : [index, inner]
}

function branchesOf(union: AvroUnion): Branches {
  let found = indexed.get(union)
  if (found !== undefined) return found
  found = { looks: new Map(), names: new Map() }
  for (const [index, branch] of union.branches.entries()) {
    const look = jsonKindOfType(branch)
    if (found.looks.get(look)?.push(index) === undefined) found.looks.set(look, [index])
    if (isNamed(branch) && !found.names.has(branch.name)) found.names.set(branch.name, index)
    found.names.set(branchName(branch), index)
  }
  indexed.set(union, found)
  return found
}

function jsonKindOfType(type: AvroType): JsonKind {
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

function jsonKindOfValue(value: Json): JsonKind {
  if (value === null) return 'null'
  if (value instanceof JsonNumber) return 'number'
  return Array.isArray(value) ? 'array' : (typeof value as JsonKind)
}
