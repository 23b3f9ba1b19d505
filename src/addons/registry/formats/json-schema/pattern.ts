// Matches the patterns of a JSON Schema. JavaScript's own engine has no step limit, so this one
// backtracks as ECMA 262 specifies, on its own stack, and stops after a limited number of steps.
import { JavaPattern, MatchTooCostly, PatternError } from '../../../../../base/java-pattern.ts'
import type { Character, ParsedPattern, Repeat, Term } from './pattern-syntax.ts'
import { parsePattern, WORD_CHARACTERS } from './pattern-syntax.ts'

export interface Pattern {
  /**
   * Whether the pattern matches anywhere in the text. Calls `spend` with the number of steps taken.
   * Throws MatchTooCostly.
   */
  finds(text: string, spend?: (steps: number) => void): boolean
}

/**
 * Reads the source as ECMA 262. Confluent's registry uses Java's dialect, so a source that is not
 * valid ECMA 262, such as `(?i)\Aabc`, is read as Java's next. The lenient syntax of browsers comes
 * last, because it would take Java's escapes for letters. Throws PatternError.
 */
export function compilePattern(source: string): Pattern {
  for (const compile of [() => ecmaPattern(source, false), () => new JavaPattern(source)]) {
    try {
      return compile()
    } catch (error) {
      if (!(error instanceof PatternError)) throw error
    }
  }
  return ecmaPattern(source, true)
}

/** A search may take BASE_STEPS, plus STEPS_PER_CHARACTER for each character, up to MAX_STEPS. */
const BASE_STEPS = 1_000_000
const STEPS_PER_CHARACTER = 10
const MAX_STEPS = 3_000_000

function ecmaPattern(source: string, isLenient: boolean): Pattern {
  const parsed = parsePattern(source, isLenient)
  const straight = simplePatternOf(parsed.term)
  return {
    finds(text, spend) {
      const steps = straight === undefined ? undefined : stepsOfSimpleMatch(straight, text)
      if (steps !== undefined) {
        spend?.(steps + text.length)
        return true
      }
      const search = new Search(parsed, text)
      const isFound = search.finds()
      spend?.(search.steps + text.length)
      return isFound
    },
  }
}

/** A pattern such as `^[A-Z]{3}-\d+$`: a start anchor, then only greedy runs of characters. */
interface SimplePattern {
  readonly runs: readonly (Pick<Character, 'set' | 'cost'> & Pick<Repeat, 'min' | 'max'>)[]
  readonly hasEndAnchor: boolean
}

function simplePatternOf(term: Term): SimplePattern | undefined {
  if (term.kind !== 'sequence' || term.terms[0]?.kind !== 'start') return undefined
  const hasEndAnchor = term.terms.at(-1)?.kind === 'end'
  const runs: SimplePattern['runs'][number][] = []
  for (const part of term.terms.slice(1, hasEndAnchor ? -1 : undefined)) {
    const { body, min, max } =
      part.kind === 'repeat' && part.isGreedy ? part : { body: part, min: 1, max: 1 }
    if (body.kind !== 'character') return undefined
    runs.push({ set: body.set, cost: body.cost, min, max })
  }
  return { runs, hasEndAnchor }
}

/**
 * Tries the first path that a Search would take, without its stack. Returns the steps that the
 * Search would count if that path matches, or undefined if it fails or exceeds BASE_STEPS.
 */
function stepsOfSimpleMatch(
  { runs, hasEndAnchor }: SimplePattern,
  text: string,
): number | undefined {
  let steps = 2 * (runs.length + (hasEndAnchor ? 2 : 1))
  let at = 0
  for (const { set, cost, min, max } of runs) {
    let count = 0
    for (; count < max && steps <= BASE_STEPS; count++) {
      steps += cost
      if (at === text.length) break
      const code = text.codePointAt(at)!
      if (!set(code)) break
      at += code > 0xffff ? 2 : 1
    }
    if (count < min) return undefined
  }
  return steps > BASE_STEPS || (hasEndAnchor && at < text.length) ? undefined : steps
}

function codePointsOf(text: string): number[] {
  const codes: number[] = []
  for (let at = 0; at < text.length; at++) {
    const code = text.codePointAt(at)!
    if (code > 0xffff) at++
    codes.push(code)
  }
  return codes
}

type Task =
  | Term
  /** The remaining terms of a sequence, or the remaining alternatives of a choice. */
  | { readonly kind: 'then' | 'else'; readonly terms: readonly Term[]; readonly index: number }
  | { readonly kind: 'end of group'; readonly index: number; readonly start: number }
  /** `count` iterations are complete, and the last one started at `start`. */
  | {
      readonly kind: 'end of iteration'
      readonly repeat: Repeat
      readonly count: number
      readonly start: number
    }
  /** Backtracks a greedy run by one character. The run may shrink until it ends at `shortest`. */
  | { readonly kind: 'shorten'; readonly shortest: number }

/** An immutable list of everything that still has to match. */
interface Tasks {
  readonly task: Task
  readonly next: Tasks | undefined
}

type Captures = readonly (readonly [start: number, end: number] | undefined)[]

interface State {
  tasks: Tasks | undefined
  at: number
  captures: Captures
}

/** One attempt to match a term at a position. A lookbehind runs in the direction -1. */
interface Attempt extends State {
  readonly direction: 1 | -1
  /** The states to backtrack to. */
  readonly alternatives: State[]
}

class Search {
  steps = 0
  readonly #pattern: ParsedPattern
  /** The text to search, as code points. */
  readonly #text: readonly number[]
  readonly #maxSteps: number

  constructor(pattern: ParsedPattern, text: string) {
    this.#pattern = pattern
    this.#text = codePointsOf(text)
    this.#maxSteps = Math.min(BASE_STEPS + STEPS_PER_CHARACTER * text.length, MAX_STEPS)
  }

  finds(): boolean {
    const { term } = this.#pattern
    const isAnchored = term.kind === 'sequence' && term.terms[0]?.kind === 'start'
    for (let at = 0; at <= (isAnchored ? 0 : this.#text.length); at++) {
      if (this.#match(term, at, [], 1) !== undefined) return true
    }
    return false
  }

  /** Returns the captures of the first match that starts at `at`. */
  #match(term: Term, at: number, captures: Captures, direction: 1 | -1): Captures | undefined {
    const tasks = { task: term, next: undefined }
    const attempt: Attempt = { tasks, at, captures, direction, alternatives: [] }
    while (attempt.tasks !== undefined) {
      this.#spend(1)
      const { task, next } = attempt.tasks
      attempt.tasks = next
      if (this.#run(task, attempt)) continue
      const alternative = attempt.alternatives.pop()
      if (alternative === undefined) return undefined
      attempt.tasks = alternative.tasks
      attempt.at = alternative.at
      attempt.captures = alternative.captures
    }
    return attempt.captures
  }

  /** Returns false if the attempt has to backtrack. */
  #run(task: Task, attempt: Attempt): boolean {
    const { at, direction } = attempt
    switch (task.kind) {
      case 'character':
        return this.#consume(task, attempt)
      case 'start':
        return at === 0
      case 'end':
        return at === this.#text.length
      case 'boundary':
      case 'no boundary':
        return (this.#isWord(at - 1) !== this.#isWord(at)) === (task.kind === 'boundary')
      case 'sequence':
        return this.#sequence(task.terms, direction === 1 ? 0 : task.terms.length - 1, attempt)
      case 'then':
        return this.#sequence(task.terms, task.index, attempt)
      case 'choice':
        return choose(task.terms, 0, attempt)
      case 'else':
        return choose(task.terms, task.index, attempt)
      case 'group':
        if (this.#pattern.hasReferences)
          push(attempt, { kind: 'end of group', index: task.index, start: at })
        return push(attempt, task.body)
      case 'end of group':
        this.#spend(task.index >> 3)
        this.#copyCaptures(attempt)[task.index] = [
          Math.min(task.start, at),
          Math.max(task.start, at),
        ]
        return true
      case 'reference':
        return this.#reference(task.index, attempt)
      case 'look': {
        const captures = this.#match(task.body, at, attempt.captures, task.isBehind ? -1 : 1)
        attempt.captures = captures ?? attempt.captures
        return (captures === undefined) === task.isNegative
      }
      case 'repeat':
        return task.body.kind === 'character' && task.isGreedy
          ? this.#greedyRun(task, task.body, attempt)
          : this.#iterate(task, 0, attempt)
      case 'end of iteration':
        // An optional iteration must not match the empty string.
        if (at === task.start && task.count > task.repeat.min) return false
        return this.#iterate(task.repeat, task.count, attempt)
      case 'shorten':
        attempt.at -= direction
        if (attempt.at !== task.shortest) save(attempt, task)
        return true
    }
  }

  #sequence(terms: readonly Term[], index: number, attempt: Attempt): boolean {
    const term = terms[index]
    const next = index + attempt.direction
    if (next >= 0 && next < terms.length) push(attempt, { kind: 'then', terms, index: next })
    return term === undefined || push(attempt, term)
  }

  /** A repeated character needs only one entry on the stack, however long the run is. */
  #greedyRun({ min, max }: Repeat, body: Character, attempt: Attempt): boolean {
    const shortest = attempt.at + min * attempt.direction
    let count = 0
    while (count < max && this.#consume(body, attempt)) count++
    if (count > min) save(attempt, { kind: 'shorten', shortest })
    return count >= min
  }

  #iterate(repeat: Repeat, count: number, attempt: Attempt): boolean {
    if (count >= repeat.max) return true
    const { tasks, at, captures } = attempt
    const isOptional = count >= repeat.min
    if (isOptional && repeat.isGreedy) attempt.alternatives.push({ tasks, at, captures })
    const [from, to] = repeat.groups
    if (from < to && from < captures.length) this.#copyCaptures(attempt).fill(undefined, from, to)
    push(attempt, { kind: 'end of iteration', repeat, count: count + 1, start: at })
    if (!isOptional || repeat.isGreedy) return push(attempt, repeat.body)
    // A lazy repetition continues without this iteration, and backtracks into it.
    save(attempt, repeat.body)
    attempt.tasks = tasks
    attempt.captures = captures
    return true
  }

  /** A group that has not matched counts as empty. */
  #reference(index: number, attempt: Attempt): boolean {
    const [start, end] = attempt.captures[index] ?? [0, 0]
    const from = attempt.direction === 1 ? attempt.at : attempt.at - (end - start)
    for (let i = 0; i < end - start; i++) {
      this.#spend(1)
      if (this.#text[from + i] !== this.#text[start + i]) return false
    }
    attempt.at += (end - start) * attempt.direction
    return true
  }

  #consume({ set, cost }: Character, attempt: Attempt): boolean {
    this.#spend(cost)
    const code = this.#text[attempt.direction === 1 ? attempt.at : attempt.at - 1]
    if (code === undefined || !set(code)) return false
    attempt.at += attempt.direction
    return true
  }

  /** Saved states share the old array, so it is copied before each change. */
  #copyCaptures(attempt: Attempt): Captures[number][] {
    this.#spend(attempt.captures.length)
    const copy = [...attempt.captures]
    attempt.captures = copy
    return copy
  }

  #isWord(at: number): boolean {
    const code = this.#text[at]
    return code !== undefined && WORD_CHARACTERS(code)
  }

  #spend(steps: number): void {
    this.steps += steps
    if (this.steps > this.#maxSteps)
      throw new MatchTooCostly(`it needs over ${this.#maxSteps} steps`)
  }
}

function choose(terms: readonly Term[], index: number, attempt: Attempt): true {
  if (index + 1 < terms.length) save(attempt, { kind: 'else', terms, index: index + 1 })
  return push(attempt, terms[index]!)
}

/** Makes `task` the next one. */
function push(attempt: Attempt, task: Task): true {
  attempt.tasks = { task, next: attempt.tasks }
  return true
}

/** If the attempt backtracks to here, it continues with `task`. */
function save({ tasks, at, captures, alternatives }: Attempt, task: Task): void {
  alternatives.push({ tasks: { task, next: tasks }, at, captures })
}
