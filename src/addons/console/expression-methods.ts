// The functions of a search expression, by what they are called on. Called on anything else, such
// as a field that a record does not have, they give undefined.
import { isRegExp } from '../../../base/built-in-types.ts'

type Callable = Readonly<Record<string, (...given: readonly unknown[]) => unknown>>

/** Of text and of arrays. */
const COMMON = ['includes', 'indexOf', 'slice'] as const
const OF_TEXT = [
  'startsWith',
  'endsWith',
  'toLowerCase',
  'toUpperCase',
  'trim',
  'split',
  'match',
  ...COMMON,
] as const
const OF_ARRAYS = ['some', 'every', 'filter', 'map', 'find', 'join', ...COMMON] as const

export const CALLABLE: ReadonlySet<string> = new Set([...OF_TEXT, ...OF_ARRAYS, 'test'])

export function callMethod(on: unknown, name: string, given: readonly unknown[]): unknown {
  if (isRegExp(on)) return name === 'test' ? isFound(on, given[0]) : undefined
  const known = typeof on === 'string' ? OF_TEXT : Array.isArray(on) ? OF_ARRAYS : []
  if (!(known as readonly string[]).includes(name)) return undefined
  // JavaScript would look for the word 'undefined'.
  if (typeof on === 'string' && given[0] === undefined && given.length > 0) return undefined
  try {
    return (on as Callable)[name]?.(...given)
  } catch {
    // startsWith(/a/), some('x'): no record fits.
    return undefined
  }
}

/** With the flag g, test() goes on behind the last place. */
function isFound(pattern: RegExp, text: unknown): boolean {
  pattern.lastIndex = 0
  if (['number', 'bigint', 'boolean'].includes(typeof text)) return pattern.test(String(text))
  return typeof text === 'string' && pattern.test(text)
}
