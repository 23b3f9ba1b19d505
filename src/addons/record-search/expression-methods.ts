// The methods that a search expression can call. A method returns WRONG_TYPE when it is called on
// an unsupported value, such as a missing field.
import { isRegExp } from '../../../base/built-in-types.ts'

type Callable = Readonly<Record<string, (...given: readonly unknown[]) => unknown>>

/** Methods that both strings and arrays have. */
const COMMON_METHODS = ['includes', 'indexOf', 'slice'] as const
const STRING_METHODS = [
  'startsWith',
  'endsWith',
  'toLowerCase',
  'toUpperCase',
  'trim',
  'split',
  'match',
  ...COMMON_METHODS,
] as const
const ARRAY_METHODS = ['some', 'every', 'filter', 'map', 'find', 'join', ...COMMON_METHODS] as const

export const CALLABLE: ReadonlySet<string> = new Set([...STRING_METHODS, ...ARRAY_METHODS, 'test'])

export const WRONG_TYPE = Symbol('wrong type')

export function callMethod(on: unknown, name: string, given: readonly unknown[]): unknown {
  if (isRegExp(on)) return name === 'test' ? isFound(on, given[0]) : WRONG_TYPE
  // One producer writes an ID as a number, and another as a string.
  if (typeof on === 'number' || typeof on === 'bigint') return callMethod(String(on), name, given)
  const known = typeof on === 'string' ? STRING_METHODS : Array.isArray(on) ? ARRAY_METHODS : []
  if (!(known as readonly string[]).includes(name)) return WRONG_TYPE
  // A missing field as the argument yields undefined. JavaScript would instead search for the
  // string 'undefined'.
  if (typeof on === 'string' && given[0] === undefined && given.length > 0) return undefined
  try {
    return (on as Callable)[name]?.(...given)
  } catch {
    // A call with a wrong argument type, such as startsWith(/a/) or some('x').
    return WRONG_TYPE
  }
}

/** Resets lastIndex first, because with the g flag test() continues after the previous match. */
function isFound(pattern: RegExp, text: unknown): boolean | symbol {
  pattern.lastIndex = 0
  if (['number', 'bigint', 'boolean'].includes(typeof text)) return pattern.test(String(text))
  return typeof text === 'string' ? pattern.test(text) : WRONG_TYPE
}
