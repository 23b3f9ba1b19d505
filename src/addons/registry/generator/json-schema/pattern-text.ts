// Generates text from a regular expression. Lookarounds and boundaries are ignored, so the caller
// validates the text and retries.
import type { CharacterSet } from '../../../../../base/java-characters.ts'
import * as java from '../../../../../base/java-pattern-syntax.ts'
import * as ecma from '../../formats/json-schema/pattern-syntax.ts'
import type { Pattern } from '../../formats/json-schema/pattern.ts'
import type { Attempt } from './attempt.ts'
import { lengthBounds } from './constraints.ts'

type Term = ecma.Term | java.Term

/** The characters of a set, from the most readable selection to the widest. */
type Alphabets = readonly (readonly string[])[]

const SELECTIONS = [/[a-z\d]/, /[a-z\d]/i, /[!-~]/]
const MAX_CODE_POINT = 0x2ffff
const terms = new WeakMap<Pattern, Term>()
const alphabets = new WeakMap<CharacterSet, Alphabets>()

export function patternText(source: string, attempt: Attempt): string {
  const { constraints } = attempt
  const pattern = constraints.document.pattern(source)
  return pattern ? textMatching(pattern, source, constraints.derived(lengthBounds), attempt) : ''
}

export function textMatching(
  pattern: Pattern,
  source: string,
  [min, max]: readonly [number, number],
  { place, draw, round }: Pick<Attempt, 'place' | 'draw' | 'round'>,
): string {
  if (!terms.has(pattern)) terms.set(pattern, parseAnyDialect(source))
  const root = terms.get(pattern)!
  const shortest = minLengthOf(root)
  draw.count(place, shortest)
  const least = Math.max(min, shortest)
  /** The characters that the repetitions may still add to the shortest match. */
  let spare = Math.min(max, least + draw.integer(round < 6 ? 8 : 0, 16)) - shortest
  const isGreedy = (min > shortest || place.hint === 'id') && draw.chance(round === 3 ? 1 : 0.6)
  const width = round < 6 ? 0 : draw.integer(0, SELECTIONS.length)
  const groups = new Map<number, string>()
  const write = (term: Term): string => {
    switch (term.kind) {
      case 'character':
        return draw.pick(alphabetsOf(term.set)[Math.min(width, SELECTIONS.length - 1)]!) ?? ''
      case 'sequence':
        return term.terms.map(write).join('')
      case 'choice': {
        const chosen = draw.pick<Term>(term.terms)
        const added = minLengthOf(chosen) - minLengthOf(term)
        draw.count(place, added)
        spare -= added
        return write(chosen)
      }
      case 'group':
        return groups.set(term.index, write(term.body)).get(term.index)!
      case 'atomic':
        return write(term.body)
      case 'reference':
        draw.count(place, groups.get(term.index)?.length)
        return groups.get(term.index) ?? ''
      case 'repeat': {
        const size = Math.max(1, minLengthOf(term.body))
        const most = Math.max(0, Math.min(term.max - term.min, Math.floor(spare / size)))
        const extra = isGreedy
          ? most
          : draw.integer(Number(most > 1 && round < 6), Math.min(most, 6))
        spare -= extra * size
        draw.count(place, term.min)
        let text = ''
        for (let i = 0; i < term.min + extra; i++) text += write(term.body)
        return text
      }
      default:
        return ''
    }
  }
  return write(root)
}

/** Tries the dialects in the same order as `compilePattern`. */
function parseAnyDialect(source: string): Term {
  for (const parse of [() => ecma.parsePattern(source, false), () => java.parsePattern(source)]) {
    try {
      return parse().term
    } catch (error) {
      if (!(error instanceof java.PatternError)) throw error
    }
  }
  return ecma.parsePattern(source, true).term
}

function minLengthOf(term: Term): number {
  switch (term.kind) {
    case 'character':
      return 1
    case 'sequence':
      return term.terms.map(minLengthOf).reduce((sum, length) => sum + length, 0)
    case 'choice':
      return term.terms.map(minLengthOf).reduce((min, length) => Math.min(min, length))
    case 'group':
    case 'atomic':
      return minLengthOf(term.body)
    case 'repeat':
      return term.min * minLengthOf(term.body)
    default:
      return 0
  }
}

function alphabetsOf(set: CharacterSet): Alphabets {
  const known = alphabets.get(set)
  if (known !== undefined) return known
  const members: string[] = []
  // The scan leaves ASCII only if it has found nothing, and then stops soon after the first member.
  let last = MAX_CODE_POINT
  for (let code = 0; code <= last; code++) {
    if ((code >= 0xd800 && code <= 0xdfff) || !set(code)) continue
    if (members.length === 0) last = code < 0x80 ? 0x7f : code + 32
    members.push(String.fromCodePoint(code))
  }
  const selected = SELECTIONS.map((selection) => members.filter((each) => selection.test(each)))
  // A set such as [A-Z0-9] should not be reduced to its digits.
  if (!members.includes('a')) selected[0] = []
  const rest = members.includes(' ') ? [' '] : members
  const found = selected.map((_, i) => selected.slice(i).find((each) => each.length > 0) ?? rest)
  alphabets.set(set, found)
  return found
}
