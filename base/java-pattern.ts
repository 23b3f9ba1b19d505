// A regular expression engine with the semantics of java.util.regex, for patterns that
// administrators wrote for Apache Kafka. JavaScript's engine silently interprets many of them
// differently and cannot be interrupted, and RE2 has no lookaround or backreferences. This engine
// backtracks like Java's and limits its steps, so that no input can stall the broker.
import { type CharacterSet, folded } from './java-characters.ts'
import { type Look, parsePattern, type Repeat, type Term } from './java-pattern-syntax.ts'

export { PatternError } from './java-pattern-syntax.ts'

/** Thrown when matching takes too many steps or recurses too deeply, so the result is unknown. */
export class MatchTooCostly extends Error {
  override readonly name = 'MatchTooCostly'
}

/** The step limit for one call, which takes a few tens of milliseconds. */
const MAX_STEPS = 300_000
/** The maximum recursion depth of a match. It uses about half of the stack. */
const MAX_DEPTH = 600

/** The captured text of each group, by group number. Group 0 is the whole match. */
export type Groups = readonly (string | undefined)[]

export class JavaPattern {
  readonly groupCount: number
  readonly groupNames: ReadonlyMap<string, number>
  readonly #term: Term

  /** Compiles a pattern. Throws PatternError if it is invalid. */
  constructor(source: string) {
    const { term, groupCount, groupNames } = parsePattern(source)
    this.#term = term
    this.groupCount = groupCount
    this.groupNames = groupNames
  }

  /** Whether the whole text matches. Throws MatchTooCostly. */
  matches(text: string): boolean {
    const search = new Search(text)
    return search.match(this.#term, 0, (end) => end === search.text.length)
  }

  /**
   * Whether part of the text matches. `spend` receives the cost, which is the number of steps plus
   * the length of the text. Throws MatchTooCostly.
   */
  finds(text: string, spend?: (steps: number) => void): boolean {
    const search = new Search(text)
    const isFound = search.all(this.#term).next().done !== true
    spend?.(search.steps + text.length)
    return isFound
  }

  /** Replaces every match, including an empty match right after another. Throws MatchTooCostly. */
  replaceAll(text: string, replacement: (groups: Groups) => string): string {
    const search = new Search(text)
    let result = ''
    let copied = 0
    for (const found of search.all(this.#term)) {
      const groups = Array.from(search.captures, (span) => span && search.textOf(span))
      result += search.textOf([copied, found[0]]) + replacement(groups)
      copied = found[1]
    }
    return result + search.textOf([copied, search.text.length])
  }

  /**
   * Returns the parts between matches, including trailing empty parts. An empty match at the start
   * produces no part. Throws MatchTooCostly.
   */
  split(text: string): string[] {
    const search = new Search(text)
    const parts: string[] = []
    let from = 0
    for (const [start, end] of search.all(this.#term)) {
      if (end === 0) continue
      parts.push(search.textOf([from, start]))
      from = end
    }
    return [...parts, search.textOf([from, search.text.length])]
  }
}

type Span = readonly [start: number, end: number]

/** A continuation that returns whether the rest of the pattern matches from `at` on. */
type Rest = (at: number) => boolean

class Search {
  /** The input as code points. */
  readonly text: readonly number[]
  captures: (Span | undefined)[] = []
  steps = 0
  #depth = 0

  constructor(text: string) {
    this.text = Array.from(text, (one) => one.codePointAt(0)!)
  }

  textOf([start, end]: Span): string {
    return this.text
      .slice(start, end)
      .map((code) => String.fromCodePoint(code))
      .join('')
  }

  /** Yields each match in turn. `captures` holds the groups of the latest one. */
  *all(term: Term): Generator<Span> {
    const whole: Term = { kind: 'group', index: 0, body: term }
    let found = this.#find(whole, 0)
    while (found !== undefined) {
      yield found
      found = this.#find(whole, found[1] + (found[0] === found[1] ? 1 : 0))
    }
  }

  /** The first match of group 0 that starts at `from` or later. */
  #find(whole: Term, from: number): Span | undefined {
    this.captures = []
    for (let at = from; at <= this.text.length; at++) {
      if (this.match(whole, at, () => true)) return this.captures[0]
    }
    return undefined
  }

  match(term: Term, at: number, rest: Rest): boolean {
    this.#step()
    if (++this.#depth > MAX_DEPTH) throw new MatchTooCostly('a group is repeated too many times')
    const isMatch = this.#matchKind(term, at, rest)
    this.#depth--
    return isMatch
  }

  #matchKind(term: Term, at: number, rest: Rest): boolean {
    switch (term.kind) {
      case 'character':
        return this.#matchesSet(term.set, at) && rest(at + 1)
      case 'place':
        return term.holds(this.text, at) && rest(at)
      case 'sequence':
        return this.#sequence(term.terms, 0, at, rest)
      case 'choice':
        return term.terms.some((one) => this.match(one, at, rest))
      case 'group':
        return this.match(term.body, at, (end) => this.#capture(term.index, [at, end], rest))
      case 'atomic': {
        const end = this.#firstEnd(term.body, at)
        return end !== undefined && rest(end)
      }
      case 'look':
        return this.#matchLookaround(term, at) !== term.isNegative && rest(at)
      case 'reference': {
        const span = this.captures[term.index]
        if (span === undefined) return false
        for (let i = span[0]; i < span[1]; i++) {
          const wanted = folded(this.text[i]!, term.letterCase)
          const isSame = (code: number): boolean => folded(code, term.letterCase) === wanted
          if (!this.#matchesSet(isSame, at + i - span[0])) return false
        }
        return rest(at + span[1] - span[0])
      }
      case 'repeat':
        if (term.mode === 'possessive') return this.#repeatPossessive(term, at, rest)
        if (term.body.kind === 'character') return this.#run(term, term.body.set, at, rest)
        return this.#repeat(term, 0, at, rest)
    }
  }

  #sequence(terms: readonly Term[], first: number, start: number, rest: Rest): boolean {
    let at = start
    for (let i = first; i < terms.length; i++) {
      const term = terms[i]!
      if (term.kind !== 'character') {
        return this.match(term, at, (end) => this.#sequence(terms, i + 1, end, rest))
      }
      if (!this.#matchesSet(term.set, at++)) return false
    }
    return rest(at)
  }

  #capture(index: number, span: Span, rest: Rest): boolean {
    const before = this.captures[index]
    this.captures[index] = span
    if (rest(span[1])) return true
    this.captures[index] = before
    return false
  }

  #matchLookaround({ body, behind }: Look, at: number): boolean {
    if (behind === undefined) return this.#firstEnd(body, at) !== undefined
    for (let start = at - behind[0]; start >= Math.max(0, at - behind[1]); start--) {
      if (this.match(body, start, (end) => end === at)) return true
    }
    return false
  }

  /** Matches a repeated single character in a loop, so the stack does not grow with the text. */
  #run({ min, max, mode }: Repeat, set: CharacterSet, at: number, rest: Rest): boolean {
    let count = 0
    const takesMore = (): boolean => count < max && this.#matchesSet(set, at + count)
    const first = mode === 'greedy' ? max : min
    while (count < first && takesMore()) count++
    while (count >= min) {
      this.#step()
      if (rest(at + count)) return true
      if (mode === 'greedy') count--
      else if (takesMore()) count++
      else break
    }
    return false
  }

  /** Matches a general repetition. An iteration that consumes nothing is the last. */
  #repeat(term: Repeat, count: number, at: number, rest: Rest): boolean {
    const again = (): boolean =>
      count < term.max &&
      this.match(term.body, at, (end) =>
        end === at ? rest(end) : this.#repeat(term, count + 1, end, rest),
      )
    if (count < term.min) return again()
    return term.mode === 'greedy' ? again() || rest(at) : rest(at) || again()
  }

  #repeatPossessive({ body, min, max }: Repeat, start: number, rest: Rest): boolean {
    let at = start
    for (let count = 0; count < max; count++) {
      const end = this.#firstEnd(body, at)
      if (end === undefined && count < min) return false
      if (end === undefined || (end === at && count >= min)) break
      at = end
    }
    return rest(at)
  }

  #firstEnd(term: Term, at: number): number | undefined {
    let found: number | undefined
    this.match(term, at, (end) => {
      found = end
      return true
    })
    return found
  }

  #matchesSet(set: CharacterSet, at: number): boolean {
    this.#step()
    return at < this.text.length && set(this.text[at]!)
  }

  #step(): void {
    if (++this.steps > MAX_STEPS)
      throw new MatchTooCostly(`matching takes more than ${MAX_STEPS} steps`)
  }
}
