// Parses lesson files. docs/reference/lesson-files.md describes the format for teachers.
//
// `do:`, `check:`, `ask:` and `answer:` may be capitalized, in bold or in a list. A code block is
// indented by four spaces, or fenced with three backticks or tildes.
//
// `samsa learn` warns about text that only resembles a setting or a line of a step.
import { isError } from '../../../base/built-in-types.ts'
import { closestMatch } from '../../../base/nearest.ts'
import { findTerm, TERMS } from '../ui/terms.ts'
import { applyShow, type Concepts, EVERYTHING } from './concepts.ts'
import { holds } from './conditions.ts'
import type { Setup, TopicSetup } from './events.ts'
import { actOf } from './instructions.ts'
import {
  type Directive,
  directiveOf,
  headingOf,
  type Line,
  linesOf,
  LIST_ITEM,
} from './lesson-lines.ts'
import { emptyView } from './tables.ts'

export interface Step {
  readonly title: string
  /** The paragraphs. One that starts with four spaces is code. Each list item starts a line. */
  readonly text: readonly string[]
  /** The `do:` lines, which *Show me* performs. */
  readonly does: readonly string[]
  /** The `check:` lines. The step is complete when all are true at the same time. */
  readonly checks: readonly string[]
  /** The glossary terms that this step demonstrates, in addition to those marked in its text. */
  readonly shows: readonly string[]
  /** The `ask:` question to consider before doing the step, or an empty string. */
  readonly question: string
  /**
   * The `answer:` text, or an empty string. It is hidden until the step is done or it is requested.
   */
  readonly answer: string
  /** The concepts that the lab shows during this step. */
  readonly concepts: Concepts
}

export interface Lesson {
  readonly title: string
  readonly about: string
  readonly setup: Setup
  /** Whether the metadata quorum is shown from the start. */
  readonly showsQuorum: boolean
  readonly steps: readonly Step[]
}

export class BadLesson extends Error {
  override readonly name = 'BadLesson'
}

/**
 * Parses a lesson. Throws BadLesson, with the line number if a line is invalid. Calls `warn` for
 * each line that is read as text although it looks like something else.
 */
export function readLesson(text: string, warn?: (warning: string) => void): Lesson {
  const reader = new LessonReader()
  for (const [i, line] of linesOf(text).entries()) {
    try {
      const advice = reader.read(line)
      if (advice !== undefined) warn?.(`Line ${i + 1} is shown as text. ${advice}`)
    } catch (error) {
      throw new BadLesson(`Line ${i + 1}: ${isError(error) ? error.message : String(error)}`)
    }
  }
  return reader.done()
}

/** Returns whether a file has `do:` or `check:` lines, which a translation does not have. */
export function hasInstructions(file: string): boolean {
  return linesOf(file).some((line) => {
    const directive = directiveOf(line.text)
    return directive !== undefined && isInstruction(directive, line)
  })
}

const SETTINGS = new Set(['topic', 'broker', 'producer', 'seed', 'begin', 'show'])
const STEP_DIRECTIVES = new Set(['do', 'check', 'ask', 'answer', 'shows'])
/** Matches a line that may continue a wrapped formula, such as “+ b” or “- 1”. */
const FORMULA_TERM = /^ *(?:\+|[-*] +\d)/

type Draft = {
  -readonly [Field in keyof Step]: Step[Field] extends readonly string[] ? string[] : Step[Field]
}

class LessonReader {
  #title = ''
  #about = ''
  #seed = 1
  #isReady = true
  #producer: Pick<Setup, 'batchBytes'> = {}
  #showsQuorum = false
  #concepts = EVERYTHING
  readonly #topics: TopicSetup[] = []
  readonly #settings: string[] = []
  readonly #steps: Draft[] = []
  /** Whether the next line starts a new paragraph. */
  #isNew = true
  /** The number of consecutive list items that have become a part of a paragraph. */
  #joinedItems = 0

  /** Reads a line. Returns advice if the line became text, but was probably not meant as text. */
  read(line: Line): string | undefined {
    const heading = headingOf(line)
    const directive = directiveOf(line.text)
    if (line.kind === 'fence') this.#isNew = true
    else if (heading?.level === 1 && this.#title === '') this.#title = heading.title
    else if (heading?.level === 2) {
      const lists = { text: [], does: [], checks: [], shows: [], concepts: this.#concepts }
      this.#steps.push({ title: heading.title, question: '', answer: '', ...lists })
      this.#isNew = true
    } else if (directive === undefined || !this.#readDirective(directive, line)) {
      this.#readText(line)
      const listAdvice = this.#adviceForList(line)
      return adviceFor(line, directive, this.#steps.length > 0) ?? listAdvice
    }
    return undefined
  }

  done(): Lesson {
    if (this.#title === '')
      throw new BadLesson('The lesson has no title. Add a line such as “# Title”.')
    if (this.#steps.length === 0)
      throw new BadLesson(
        'The lesson has no steps. Start each step with a line such as “## Step title”.',
      )
    return {
      title: this.#title,
      about: this.#about,
      setup: {
        seed: this.#seed,
        topics: this.#topics,
        settings: this.#settings,
        isReady: this.#isReady,
        ...this.#producer,
      },
      showsQuorum: this.#showsQuorum,
      steps: this.#steps,
    }
  }

  /** Returns false if the line is text after all. */
  #readDirective(directive: Directive, line: Line): boolean {
    const { word, rest, isExact } = directive
    const step = this.#steps.at(-1)
    const concepts = word === 'show' && isExact ? applyShow(this.#concepts, rest) : undefined
    if (concepts !== undefined) {
      this.#concepts = concepts
      if (step !== undefined) step.concepts = concepts
      return true
    }
    if (step === undefined) {
      if (isExact) this.#readSetup(word, rest)
      return isExact
    }
    if (isInstruction(directive, line)) {
      const problem = problemOf(word, rest)
      if (problem !== undefined) throw new Error(problem)
      step[word === 'do' ? 'does' : 'checks'].push(rest)
    } else if (!isExact && (isCode(line) || rest === '')) return false
    else if (word === 'shows' && isExact) step.shows.push(...rest.split(/, */))
    else if (word === 'ask') step.question = `${step.question} ${rest}`.trim()
    else if (word === 'answer' && step.question !== '') {
      step.answer = `${step.answer} ${rest}`.trim()
    } else return false
    return true
  }

  #readText(line: Line): void {
    const paragraphs = this.#steps.at(-1)?.text
    const text = line.kind === 'code' ? `    ${line.text}` : line.text
    if (paragraphs === undefined) this.#about = `${this.#about} ${text.trim()}`.trim()
    else if (text.trim() === '' && (line.kind !== 'code' || this.#isNew)) this.#isNew = true
    else if (this.#isNew || isCode(line)) {
      const isMore = !this.#isNew && paragraphs.at(-1)?.startsWith('    ') === true
      paragraphs.push(isMore ? `${paragraphs.pop()!}\n${text.slice(4)}` : text.trimEnd())
      this.#isNew = false
    } else paragraphs.push(withLine(paragraphs.pop()!, text.trim()))
  }

  /** Advises at the second item, because a single one may be a wrapped line of prose. */
  #adviceForList(line: Line): string | undefined {
    const paragraphs = this.#steps.at(-1)?.text
    const paragraph = paragraphs?.at(-1)
    const isInList = paragraph !== undefined && LIST_ITEM.test(paragraph)
    const isItem = !isCode(line) && LIST_ITEM.test(line.text) && !FORMULA_TERM.test(line.text)
    if (isInList || !isItem) {
      if (/^\S/.test(line.text)) this.#joinedItems = 0
      return undefined
    }
    if (++this.#joinedItems !== 2) return undefined
    const text = paragraphs?.join('\n') ?? this.#about
    const before = text.slice(0, text.lastIndexOf(line.text.trim()))
    const isInComment = before.lastIndexOf('<!--') > before.lastIndexOf('-->')
    if (isInComment) return undefined
    return paragraph === undefined
      ? 'Lists are supported only in a step, not in the description.'
      : 'To start a list, put an empty line before its first item.'
  }

  #readSetup(word: string, rest: string): void {
    if (word === 'topic') this.#topics.push(topicOf(rest))
    else if (word === 'broker') this.#settings.push(rest)
    else if (word === 'producer' && /^batch\.size=[1-9]\d{0,8}$/.test(rest)) {
      this.#producer = { batchBytes: Number(rest.split('=')[1]) }
    } else if (word === 'seed' && /^\d{1,9}$/.test(rest)) this.#seed = Number(rest)
    else if (word === 'begin' && /^(at startup|with the start)$/.test(rest)) this.#isReady = false
    else if (word === 'show' && rest === 'the quorum') this.#showsQuorum = true
    else
      throw new Error(
        `Unknown lesson setting “${word}: ${rest}”. ` +
          'See docs/reference/lesson-files.md for the supported settings.',
      )
  }
}

/**
 * Continues a paragraph. As in Markdown, only a bullet or the number 1 starts a list in prose.
 * Unlike in Markdown, it cannot interrupt a sentence, where “+ 1” is a part of a wrapped formula.
 */
function withLine(paragraph: string, line: string): string {
  const [marker, number = '1'] = LIST_ITEM.exec(line) ?? []
  const startsList = number === '1' && /([:.!?]|\*\*)$/.test(paragraph)
  const isItem = marker !== undefined && (startsList || LIST_ITEM.test(paragraph))
  return `${paragraph}${isItem ? '\n' : ' '}${line}`
}

function isCode({ text, kind }: Line): boolean {
  return kind === 'code' || text.startsWith('    ')
}

/**
 * Returns whether a line is a `do:` or `check:` line. In code, or in another form than the exact
 * one, it must be valid, because “Check: is the node down?” is a sentence.
 */
function isInstruction({ word, rest, isExact }: Directive, line: Line): boolean {
  if (word !== 'do' && word !== 'check') return false
  if (isCode(line)) return isExact && problemOf(word, rest) === undefined
  return isExact || problemOf(word, rest) === undefined
}

/** Returns why the rest of a `do:` or `check:` line is invalid, or undefined if it is valid. */
function problemOf(word: string, rest: string): string | undefined {
  if (word === 'check') {
    const verdict = holds(rest, EMPTY)
    return typeof verdict === 'object' ? verdict.problem : undefined
  }
  try {
    actOf(rest, EMPTY)
    return undefined
  } catch (error) {
    return isError(error) ? error.message : String(error)
  }
}

/** Returns advice for a line of text that resembles a heading, a setting or a line of a step. */
function adviceFor(
  line: Line,
  directive: Directive | undefined,
  isInStep: boolean,
): string | undefined {
  if (line.kind === 'unclosed fence') return 'The code block that it opens is never closed.'
  if (!isCode(line) && /^\s*#+\s*\p{L}/u.test(line.text)) {
    return 'A lesson has one “# Title”, and each step starts with “## Step title”.'
  }
  const { word = '', rest = line.text.replace(/^\W*(?:(?:do|check) )?(?<!")/, '') } =
    directive ?? {}
  const isKeyword = STEP_DIRECTIVES.has(word)
  if (isCode(line) && !isKeyword) return undefined
  // A valid action or check reveals a keyword that is misspelled, indented too far or missing.
  const meant = ['check', 'do'].find((one) => problemOf(one, rest) === undefined)
  if (meant !== undefined && !/[.!?]$/.test(rest)) {
    return `To use it, write “${meant}: ${rest}” at the start of a line in a step.`
  }
  if (isCode(line)) return undefined
  if (/!\[.*\]\(|^\|[ :]*--/.test(line.text)) return 'Images and tables are not supported.'
  for (const [, name] of line.text.matchAll(/`[^`]*`|\[([\w -]{5,})\](?!\()/g)) {
    const term = name && !findTerm(name) && closestMatch(name, Object.keys(TERMS))
    // With another first letter, as in [reader] and [leader], it is probably a word of its own.
    if (term && term[0]!.toLowerCase() === name[0]!.toLowerCase())
      return `[${name}] is not a glossary term. Did you mean [${term}]?`
  }
  if (word === 'show' && /^(only|also|everything) /.test(rest))
    return 'See docs/reference/lesson-files.md for the concepts that “show: ” accepts.'
  if (SETTINGS.has(word))
    return `A setting starts with “${word}: ” and comes before the first step.`
  if (!isKeyword) return undefined
  if (isInStep && (word === 'do' || word === 'check')) return problemOf(word, rest)
  if (word === 'answer') return 'An “answer:” line needs an “ask:” line before it.'
  return `To use it, write “${word}: ” and its text at the start of a line in a step.`
}

/** Parses `NAME, N partitions, N replicas, key=value, ...`. */
function topicOf(text: string): TopicSetup {
  const [name = '', ...parts] = text.split(/, */)
  const topic = { name, partitions: 1, replicas: 3, settings: {} as Record<string, string> }
  for (const part of parts) {
    const [, count, what] = /^(\d+) (partition|replica)s?$/.exec(part) ?? []
    const [, key, value] = /^([\w.]+)=(.*)$/.exec(part) ?? []
    if (what === 'partition') topic.partitions = Number(count)
    else if (what === 'replica') topic.replicas = Number(count)
    else if (key !== undefined) topic.settings[key] = value!
    else
      throw new Error(
        `Invalid topic option “${part}”: expected “N partitions”, “N replicas” or key=value.`,
      )
  }
  return topic
}

const EMPTY = emptyView()

/**
 * Returns the first step that lists one of a term's names in `shows:`. If there is none, returns
 * the first step whose text marks one of the names in square brackets.
 */
export function firstStepShowing(
  lessons: readonly Pick<Lesson, 'steps'>[],
  term: string,
): { readonly lesson: number; readonly step: number } | undefined {
  const isNamed = ({ shows }: Step): boolean => shows.includes(term)
  const isMarked = ({ text }: Step): boolean => text.some((each) => each.includes(`[${term}]`))
  for (const isThere of [isNamed, isMarked]) {
    for (const [lesson, { steps }] of lessons.entries()) {
      const step = steps.findIndex(isThere)
      if (step >= 0) return { lesson, step }
    }
  }
  return undefined
}
