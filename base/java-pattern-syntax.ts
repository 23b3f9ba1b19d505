// Parses a java.util.regex pattern into a tree. Flags are resolved here, so each term is
// self-contained. Patterns that Java rejects are rejected, and so are a few unimplemented features,
// such as the flags x, U and c, Unicode blocks, \G, \N, \R, \X and \b{g}.
import {
  type Case,
  type CharacterSet,
  complement,
  endsLine,
  escapedSet,
  namedSet,
  rangeSet,
  singleSet,
} from './java-characters.ts'

export type Term =
  | { readonly kind: 'character'; readonly set: CharacterSet }
  | { readonly kind: 'place'; readonly holds: (text: readonly number[], at: number) => boolean }
  | { readonly kind: 'sequence' | 'choice'; readonly terms: readonly Term[] }
  | { readonly kind: 'group'; readonly index: number; readonly body: Term }
  | { readonly kind: 'atomic'; readonly body: Term }
  | { readonly kind: 'reference'; readonly index: number; readonly letterCase: Case }
  | Look
  | Repeat

export interface Look {
  readonly kind: 'look'
  readonly body: Term
  readonly isNegative: boolean
  /** The range of lengths that a lookbehind can match, or undefined for a lookahead. */
  readonly behind: Lengths | undefined
}

export interface Repeat {
  readonly kind: 'repeat'
  readonly body: Term
  readonly min: number
  readonly max: number
  readonly mode: 'greedy' | 'lazy' | 'possessive'
}

type Lengths = readonly [min: number, max: number]

export interface Syntax {
  readonly term: Term
  readonly groupCount: number
  readonly groupNames: ReadonlyMap<string, number>
}

/** An invalid pattern. The message is a phrase for the caller to embed in its own error message. */
export class PatternError extends Error {
  override readonly name = 'PatternError'
}

/** Parses a pattern. Throws PatternError if it is invalid. */
export function parsePattern(source: string): Syntax {
  return new Parser(unquoted(source)).whole()
}

/** The maximum nesting depth of groups and character classes. */
const MAX_NESTING = 100
const CONTROLS: Readonly<Record<string, number>> = { a: 7, e: 27, f: 12, n: 10, r: 13, t: 9 }

/** Replaces each character between `\Q` and `\E` with an escape sequence. */
function unquoted(source: string): string {
  return source.replaceAll(/\\Q(.*?)(?:\\E|$)|\\./gs, (whole, quoted: string | undefined) => {
    if (quoted === undefined) return whole
    return Array.from(quoted, (one) => `\\x{${one.codePointAt(0)!.toString(16)}}`).join('')
  })
}

class Parser {
  readonly #source: string
  readonly #groupNames = new Map<string, number>()
  #groupCount = 0
  #at = 0
  #nesting = 0
  /** The letters of the flags that are currently enabled. */
  #flags = ''

  constructor(source: string) {
    this.#source = source
  }

  whole(): Syntax {
    const term = this.#choice()
    if (this.#at < this.#source.length) throw new PatternError("unmatched ')'")
    return { term, groupCount: this.#groupCount, groupNames: this.#groupNames }
  }

  #choice(): Term {
    const terms = [this.#sequence()]
    while (this.#take(/\|/y)) terms.push(this.#sequence())
    return terms.length === 1 ? terms[0]! : { kind: 'choice', terms }
  }

  #sequence(): Term {
    const terms: Term[] = []
    while (!this.#take(/(?=[|)]|$)/y)) {
      const flags = this.#take(/\(\?([a-zA-Z]*)(?:-([a-zA-Z]*))?\)/y)
      if (flags) this.#setFlags(flags)
      else terms.push(this.#repeatedAtom())
    }
    return terms.length === 1 ? terms[0]! : { kind: 'sequence', terms }
  }

  #repeatedAtom(): Term {
    const groupsBefore = this.#groupCount
    const body = this.#atom()
    const found = this.#take(/(?:([?*+])|\{(\d{1,9})(,(\d{1,9})?)?\})([?+]?)/y)
    if (!found) return body
    const [text, sign, minText, comma, maxText, manner] = found
    const counted = comma === undefined ? Number(minText) : Number(maxText ?? Infinity)
    const min = sign === undefined ? Number(minText) : Number(sign === '+')
    const max = sign === undefined ? counted : sign === '?' ? 1 : Infinity
    if (max < min) throw new PatternError(`the maximum of ${text} is less than its minimum`)
    // Rejected because Java's capture for such a group depends on which optimization it applies.
    if (this.#groupCount > groupsBefore && lengthsOf(body)[1] === 0) {
      throw new PatternError(`${text} repeats a group that is always empty`)
    }
    const mode = manner === '' ? 'greedy' : manner === '?' ? 'lazy' : 'possessive'
    return { kind: 'repeat', body, min, max, mode }
  }

  #atom(): Term {
    const isUnix = this.#flags.includes('d')
    const isMultiline = this.#flags.includes('m')
    const sign = this.#take(/[([.^$*+?{]|\\(?=[AbBkzZ1-9])/y)?.[0]
    switch (sign) {
      case undefined:
        return { kind: 'character', set: this.#asSet(this.#character()) }
      case '(':
        return this.#nested(() => this.#group())
      case '[':
        return { kind: 'character', set: this.#nested(() => this.#class()) }
      case '.': {
        const takesAll = this.#flags.includes('s')
        return { kind: 'character', set: (code) => takesAll || !endsLine(code, isUnix) }
      }
      case '^':
        return isMultiline ? lineStart(isUnix) : TEXT_START
      case '$':
        return lineEnd(isUnix, isMultiline)
      case '\\':
        return this.#placeOrReference()
      default:
        throw new PatternError(`'${sign}' is not a valid quantifier at this position`)
    }
  }

  #placeOrReference(): Term {
    if (this.#take(/A/y)) return TEXT_START
    if (this.#take(/z/y)) return { kind: 'place', holds: (text, at) => at === text.length }
    if (this.#take(/Z/y)) return lineEnd(this.#flags.includes('d'), false)
    if (this.#take(/b\{g\}/y)) throw unknown('\\b{g}')
    const boundary = this.#take(/[bB]/y)
    if (boundary) return wordBoundary(boundary[0] === 'b')
    return { kind: 'reference', index: this.#referredGroup(), letterCase: this.#letterCase() }
  }

  #referredGroup(): number {
    const named = this.#take(/k(?:<(\w+)>)?/y)
    if (named) {
      const index = this.#groupNames.get(named[1] ?? '')
      if (index === undefined)
        throw new PatternError(`\\${named[0]} does not refer to an earlier group`)
      return index
    }
    // Further digits belong to the number as long as a group with that number exists.
    let index = Number(this.#source[this.#at++])
    for (;;) {
      const digit = this.#source[this.#at] ?? ''
      if (!/\d/.test(digit) || index * 10 + Number(digit) > this.#groupCount) return index
      index = index * 10 + Number(digit)
      this.#at++
    }
  }

  /** Flags that are set within a group end with it. */
  #group(): Term {
    const outer = this.#flags
    const term = this.#groupBody()
    if (!this.#take(/\)/y)) throw new PatternError('a group is not closed')
    this.#flags = outer
    return term
  }

  #groupBody(): Term {
    const look = this.#take(/\?(<?)([=!])/y)
    if (look) {
      const body = this.#choice()
      const behind = look[1] === '<' ? lengthsOf(body) : undefined
      if (behind?.[1] === Infinity)
        throw new PatternError('a lookbehind must have a maximum length')
      return { kind: 'look', body, behind, isNegative: look[2] === '!' }
    }
    if (this.#take(/\?>/y)) return { kind: 'atomic', body: this.#choice() }
    const flags = this.#take(/\?([a-zA-Z]*)(?:-([a-zA-Z]*))?:/y)
    if (flags) {
      this.#setFlags(flags)
      return this.#choice()
    }
    const name = this.#take(/\?<([a-zA-Z][a-zA-Z0-9]*)>/y)?.[1]
    if (name === undefined && this.#take(/\?/y))
      throw new PatternError("unknown group type after '(?'")
    const index = ++this.#groupCount
    if (name !== undefined) {
      if (this.#groupNames.has(name)) throw new PatternError(`two groups are named ${name}`)
      this.#groupNames.set(name, index)
    }
    return { kind: 'group', index, body: this.#choice() }
  }

  #setFlags([, on = '', off = '']: RegExpExecArray): void {
    const unsupported = /[^dimsu]/.exec(on + off)
    if (unsupported !== null) throw unknown(`the flag ${unsupported[0]}`)
    const flags = [...new Set(this.#flags + on)]
    this.#flags = flags.filter((flag) => !off.includes(flag)).join('')
  }

  /** Parses a class after its `[`. A `^` negates all of it, and `&&` binds looser than a union. */
  #class(): CharacterSet {
    const isNegated = this.#take(/\^/y) !== null
    const unions: CharacterSet[][] = [[]]
    for (let isFirst = true; isFirst || !this.#take(/\]/y); isFirst = false) {
      if (this.#at >= this.#source.length) throw new PatternError("a '[' is not closed")
      const union = unions.at(-1)!
      if (this.#take(/&&/y)) {
        if (union.length === 0 || this.#take(/[&\]]/y)) throw unknown("'&&' with a missing operand")
        unions.push([])
      } else if (this.#take(/\[/y)) union.push(this.#nested(() => this.#class()))
      else union.push(this.#range())
    }
    const set: CharacterSet = (code) => unions.every((union) => union.some((one) => one(code)))
    return isNegated ? complement(set) : set
  }

  #range(): CharacterSet {
    if (this.#take(/\\v-/y)) throw unknown('a range from \\v')
    const first = this.#character()
    if (typeof first !== 'number' || !this.#take(/-(?![[\]]|$)/y)) return this.#asSet(first)
    const last = this.#character()
    if (typeof last !== 'number' || last < first) {
      throw new PatternError(
        `the character range that starts at ${String.fromCodePoint(first)} has an invalid end`,
      )
    }
    return rangeSet(first, last, this.#letterCase())
  }

  /** Parses one code point, or an escape that names a set. */
  #character(): number | CharacterSet {
    if (!this.#take(/\\/y)) return this.#take(/./suy)![0].codePointAt(0)!
    const pair = this.#take(/u(d[89ab][\da-f]{2})\\u(d[c-f][\da-f]{2})/iy)
    if (pair) return String.fromCharCode(hex(pair[1]!), hex(pair[2]!)).codePointAt(0)!
    const number = this.#take(/x([\da-fA-F]{2})|x\{([\da-fA-F]+)\}|u([\da-fA-F]{4})/y)
    const code = number && hex(number[1] ?? number[2] ?? number[3]!)
    if (code !== null && code > 0x10ffff) throw new PatternError(`\\${number![0]} is too large`)
    if (code !== null) return code
    const octal = this.#take(/0([0-3][0-7]{2}|[0-7]{1,2})/y)
    if (octal) return Number.parseInt(octal[1]!, 8)
    const control = this.#take(/c(.)/suy)
    if (control) return control[1]!.codePointAt(0)! ^ 64
    const property = this.#take(/([pP])(?:\{([^}]*)\}|(.))/y)
    if (property) {
      const set = namedSet(property[2] ?? property[3]!, this.#letterCase())
      if (set === undefined) throw unknown(`\\${property[0]}`)
      return property[1] === 'p' ? set : complement(set)
    }
    const letter = this.#take(/./suy)?.[0]
    if (letter === undefined) throw new PatternError('the pattern ends with a backslash')
    if (!/[a-zA-Z\d]/.test(letter)) return letter.codePointAt(0)!
    const known = CONTROLS[letter] ?? escapedSet(letter)
    if (known === undefined) throw unknown(`\\${letter}`)
    return known
  }

  #asSet(read: number | CharacterSet): CharacterSet {
    return typeof read === 'number' ? singleSet(read, this.#letterCase()) : read
  }

  #letterCase(): Case {
    if (!this.#flags.includes('i')) return 'exact'
    return this.#flags.includes('u') ? 'unicode' : 'ascii'
  }

  #nested<Read>(read: () => Read): Read {
    if (++this.#nesting > MAX_NESTING) throw new PatternError('the pattern is nested too deeply')
    const result = read()
    this.#nesting--
    return result
  }

  /** Consumes and returns a match of `sticky` at the current position, or returns null. */
  #take(sticky: RegExp): RegExpExecArray | null {
    sticky.lastIndex = this.#at
    const found = sticky.exec(this.#source)
    if (found !== null) this.#at = sticky.lastIndex
    return found
  }
}

function hex(digits: string): number {
  return Number.parseInt(digits, 16)
}

function unknown(what: string): PatternError {
  return new PatternError(`${what} is not supported`)
}

function lengthsOf(term: Term): Lengths {
  switch (term.kind) {
    case 'character':
      return [1, 1]
    case 'place':
    case 'look':
      return [0, 0]
    case 'reference':
      return [0, Infinity]
    case 'group':
    case 'atomic':
      return lengthsOf(term.body)
    case 'sequence':
      return term.terms.map(lengthsOf).reduce((a, b) => [a[0] + b[0], a[1] + b[1]], [0, 0])
    case 'choice':
      return term.terms
        .map(lengthsOf)
        .reduce((a, b) => [Math.min(a[0], b[0]), Math.max(a[1], b[1])])
    case 'repeat': {
      const [min, max] = lengthsOf(term.body)
      return [min * term.min, max === Infinity || term.max === Infinity ? Infinity : max * term.max]
    }
  }
}

const TEXT_START: Term = { kind: 'place', holds: (_text, at) => at === 0 }

function isWithinCrLf(text: readonly number[], at: number, isUnix: boolean): boolean {
  return !isUnix && text[at - 1] === 0x0d && text[at] === 0x0a
}

function lineStart(isUnix: boolean): Term {
  return {
    kind: 'place',
    holds: (text, at) =>
      at < text.length &&
      (at === 0 || (endsLine(text[at - 1], isUnix) && !isWithinCrLf(text, at, isUnix))),
  }
}

/**
 * Implements `$`. Without `isMultiline` it matches at the end or before a final line terminator.
 */
function lineEnd(isUnix: boolean, isMultiline: boolean): Term {
  return {
    kind: 'place',
    holds(text, at) {
      if (at === text.length) return true
      if (!endsLine(text[at], isUnix) || isWithinCrLf(text, at, isUnix)) return false
      return isMultiline || text.length === at + (isWithinCrLf(text, at + 1, isUnix) ? 2 : 1)
    },
  }
}

/**
 * Word characters are those of `\w`, as in Java 19 and later. Earlier versions used all scripts.
 */
function wordBoundary(isWanted: boolean): Term {
  const isOfWord = escapedSet('w')!
  const isWord = (code: number | undefined): boolean => code !== undefined && isOfWord(code)
  return {
    kind: 'place',
    holds: (text, at) => (isWord(text[at - 1]) !== isWord(text[at])) === isWanted,
  }
}
