// The character classes of Java's regular expressions (`\d`, `\p{Alnum}`) and Java's rules for
// case-insensitive matching. As in Java, `\d`, `\s`, `\w` and the POSIX classes match only ASCII.
import { isError } from './built-in-types.ts'

/** Tests whether a code point is in the set. */
export type CharacterSet = (code: number) => boolean

/** `(?i)` ignores the case of ASCII letters, and `(?iu)` ignores the case of all letters. */
export type Case = 'exact' | 'ascii' | 'unicode'

/** Builds a set from the contents of a JavaScript character class. */
function setOf(members: string): CharacterSet {
  const expression = new RegExp(`[${members}]`, 'u')
  return (code) => expression.test(String.fromCodePoint(code))
}

export function complement(set: CharacterSet): CharacterSet {
  return (code) => !set(code)
}

const ESCAPED: ReadonlyMap<string, string> = new Map([
  ['d', '0-9'],
  ['h', ' \\t\\xa0\\u1680\\u180e\\u2000-\\u200a\\u202f\\u205f\\u3000'],
  ['s', ' \\t-\\r'],
  ['v', '\\n-\\r\\x85\\u2028\\u2029'],
  ['w', 'a-zA-Z0-9_'],
])

/** Returns the set for an escape such as `\d` or `\D`, or undefined for other letters. */
export function escapedSet(letter: string): CharacterSet | undefined {
  const members = /^[a-z]$/i.test(letter) ? ESCAPED.get(letter.toLowerCase()) : undefined
  if (members === undefined) return undefined
  return ESCAPED.has(letter) ? setOf(members) : complement(setOf(members))
}

const CASED = '\\p{Lowercase}\\p{Uppercase}\\p{Lt}'

/** The members of each named class, followed by its members under `(?i)` if they differ. */
const NAMED: ReadonlyMap<string, readonly [exact: string, anyCase?: string]> = new Map([
  ['Lower', ['a-z', 'a-zA-Z']],
  ['Upper', ['A-Z', 'a-zA-Z']],
  ['ASCII', ['\\0-\\x7f']],
  ['Alpha', ['a-zA-Z']],
  ['Digit', ['0-9']],
  ['Alnum', ['a-zA-Z0-9']],
  ['Punct', ['!-/:-@\\[-`{-~']],
  ['Graph', ['!-~']],
  ['Print', [' -~']],
  ['Blank', [' \\t']],
  ['Cntrl', ['\\0-\\x1f\\x7f']],
  ['XDigit', ['0-9a-fA-F']],
  ['Space', [' \\t-\\r']],
  ['javaLowerCase', ['\\p{Lowercase}', CASED]],
  ['javaUpperCase', ['\\p{Uppercase}', CASED]],
  ['javaAlphabetic', ['\\p{Alphabetic}']],
  ['javaLetter', ['\\p{L}']],
  ['javaDigit', ['\\p{Nd}']],
  ['javaLetterOrDigit', ['\\p{L}\\p{Nd}']],
  ['IsAlphabetic', ['\\p{Alphabetic}']],
  ['IsLetter', ['\\p{L}']],
  ['IsDigit', ['\\p{Nd}']],
  ['IsLowercase', ['\\p{Lowercase}', CASED]],
  ['IsUppercase', ['\\p{Uppercase}', CASED]],
  ['IsPunctuation', ['\\p{P}']],
  ['IsWhite_Space', ['\\p{White_Space}']],
])

const CATEGORY = /^(?:Is|gc=|general_category=)?([CLMNPSZ][a-z]?)$/
const SCRIPT = /^(?:Is|sc=|script=)([A-Z][A-Za-z_]+)$/

/** Returns the set for `\p{name}`, or undefined if it is unsupported, as Unicode blocks are. */
export function namedSet(name: string, letterCase: Case): CharacterSet | undefined {
  const isExact = letterCase === 'exact'
  const named = NAMED.get(name)
  if (named !== undefined) return setOf(isExact ? named[0] : (named[1] ?? named[0]))
  const category = CATEGORY.exec(name)?.[1]
  const script = SCRIPT.exec(name)?.[1]
  try {
    if (category === undefined) return script === undefined ? undefined : setOf(`\\p{sc=${script}}`)
    return setOf(!isExact && /^L[ult]$/.test(category) ? '\\p{LC}' : `\\p{${category}}`)
  } catch (error) {
    // Unicode has no category or script of that name.
    if (isError(error, SyntaxError)) return undefined
    throw error
  }
}

export function singleSet(single: number, letterCase: Case): CharacterSet {
  const wanted = folded(single, letterCase)
  return (code) => folded(code, letterCase) === wanted
}

export function rangeSet(first: number, last: number, letterCase: Case): CharacterSet {
  const holds = (code: number): boolean => code >= first && code <= last
  return (code) => holds(code) || holds(upper(code, letterCase)) || holds(folded(code, letterCase))
}

/**
 * Maps characters that differ only in case to the same code point. With 'ascii' this applies only
 * to ASCII characters, and with 'exact' to none.
 */
export function folded(code: number, letterCase: Case): number {
  if (!hasCase(code, letterCase)) return code
  // The lower case of a dotted capital I is two characters in JavaScript but one in Java.
  return String.fromCodePoint(upper(code, letterCase)).toLowerCase().codePointAt(0)!
}

function upper(code: number, letterCase: Case): number {
  if (!hasCase(code, letterCase)) return code
  const text = String.fromCodePoint(code).toUpperCase()
  const first = text.codePointAt(0)!
  return text === String.fromCodePoint(first) ? first : code
}

function hasCase(code: number, letterCase: Case): boolean {
  return letterCase === 'unicode' || (letterCase === 'ascii' && code < 0x80)
}

const LINE_FEED = 0x0a
const LINE_ENDS = [LINE_FEED, 0x0d, 0x85, 0x2028, 0x2029]

/** Whether the code point is a line terminator. `isUnix` is the `d` flag (UNIX_LINES). */
export function endsLine(code: number | undefined, isUnix: boolean): boolean {
  return code !== undefined && (isUnix ? code === LINE_FEED : LINE_ENDS.includes(code))
}
