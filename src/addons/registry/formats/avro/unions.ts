// Which branch of an Avro union a JSON value belongs to. A value stands bare where that is clear,
// and else in an object that names its branch, as Avro's own JSON encoding has all of them.
import { type Json, JsonNumber } from '../json.ts'
import { decimalOf, timeFormOf } from './logical.ts'
import { type AvroType, type AvroUnion, branchName, isNamed } from './schema.ts'

type Look = 'null' | 'boolean' | 'number' | 'string' | 'array' | 'object'

interface Branches {
  /** Indexes by the look of their values. */
  readonly looks: Map<Look, number[]>
  readonly names: Map<string, number>
}

const indexed = new WeakMap<AvroUnion, Branches>()

/** Whether the bare value would be read back as this branch and no other. */
export function standsBare(union: AvroUnion, index: number, value: Json): boolean {
  const alike = branchesOf(union).looks.get(lookOfValue(value))
  return alike?.length === 1 && alike[0] === index && namedBranch(union, value) === undefined
}

/** The branches to try, the likeliest first, each with the value that it would get. */
export function readings(union: AvroUnion, value: Json): (readonly [number, Json])[] {
  const { looks } = branchesOf(union)
  const look = lookOfValue(value)
  // A long may come in a string, and a time as a number.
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

/** Puts the branches that would round a number, or make 5.0 a whole one, behind the others. */
export function exactFirst(
  union: AvroUnion,
  value: Json,
  all: (readonly [number, Json])[],
): (readonly [number, Json])[] {
  if (!(value instanceof JsonNumber) || all.length < 2) return all
  const later = value.isWrittenAsInteger ? ['double', 'float'] : ['float', 'int', 'long']
  const rank = (index: number) => {
    const branch = union.branches[index]!
    return lookOfType(branch) === 'number' ? later.indexOf(branch.kind) : later.length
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
    const look = lookOfType(branch)
    if (found.looks.get(look)?.push(index) === undefined) found.looks.set(look, [index])
    if (isNamed(branch) && !found.names.has(branch.name)) found.names.set(branch.name, index)
    found.names.set(branchName(branch), index)
  }
  indexed.set(union, found)
  return found
}

function lookOfType(type: AvroType): Look {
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

function lookOfValue(value: Json): Look {
  if (value === null) return 'null'
  if (value instanceof JsonNumber) return 'number'
  return Array.isArray(value) ? 'array' : (typeof value as Look)
}
