// Parses lesson files. docs/reference/lesson-files.md describes the format for teachers.
import { isError } from '../../../base/built-in-types.ts'
import { holds } from './conditions.ts'
import type { Setup, TopicSetup } from './events.ts'
import { actOf } from './instructions.ts'
import { emptyView } from './tables.ts'

export interface Step {
  readonly title: string
  /** The paragraphs. A paragraph that starts with four spaces is a code block. */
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

/** Parses a lesson. Throws BadLesson, with the line number if a line is invalid. */
export function readLesson(text: string): Lesson {
  const reader = new LessonReader()
  for (const [i, line] of text.replaceAll('\r\n', '\n').split('\n').entries()) {
    try {
      reader.read(line)
    } catch (error) {
      throw new BadLesson(`Line ${i + 1}: ${isError(error) ? error.message : String(error)}`)
    }
  }
  return reader.done()
}

type Draft = { -readonly [Field in keyof Step]: Step[Field] extends string ? string : string[] }

class LessonReader {
  #title = ''
  #about = ''
  #seed = 1
  #isReady = true
  #producer: Pick<Setup, 'batchBytes'> = {}
  #showsQuorum = false
  readonly #topics: TopicSetup[] = []
  readonly #settings: string[] = []
  readonly #steps: Draft[] = []
  /** Whether the next line starts a new paragraph. */
  #isNew = true

  read(line: string): void {
    const [, word = '', rest = ''] = /^([a-z]+): +(.*?) *$/.exec(line) ?? []
    if (line.startsWith('# ')) this.#title = line.slice(2).trim()
    else if (line.startsWith('## ')) {
      const lists = { text: [], does: [], checks: [], shows: [] }
      this.#steps.push({ title: line.slice(3).trim(), question: '', answer: '', ...lists })
      this.#isNew = true
    } else if (this.#steps.length > 0) this.#readStep(word, rest, line)
    else if (word !== '') this.#readSetup(word, rest)
    else if (line.trim() !== '') this.#about = `${this.#about} ${line.trim()}`.trim()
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

  #readStep(word: string, rest: string, line: string): void {
    const step = this.#steps.at(-1)!
    if (word === 'do') {
      actOf(rest, EMPTY)
      step.does.push(rest)
    } else if (word === 'check') {
      const verdict = holds(rest, EMPTY)
      if (typeof verdict === 'object') throw new Error(verdict.problem)
      step.checks.push(rest)
    } else if (word === 'shows') step.shows.push(...rest.split(/, */))
    else if (word === 'ask') step.question = `${step.question} ${rest}`.trim()
    else if (word === 'answer' && step.question !== '') {
      step.answer = `${step.answer} ${rest}`.trim()
    } else if (line.trim() === '') this.#isNew = true
    else if (this.#isNew || line.startsWith('    ')) {
      const isMore = !this.#isNew && step.text.at(-1)?.startsWith('    ') === true
      if (isMore) step.text.push(`${step.text.pop()!}\n${line.slice(4)}`)
      else step.text.push(line.trimEnd())
      this.#isNew = false
    } else step.text.push(`${step.text.pop()!} ${line.trim()}`)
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
export function whereShown(
  lessons: readonly Pick<Lesson, 'steps'>[],
  ...names: readonly string[]
): { readonly lesson: number; readonly step: number } | undefined {
  const isNamed = ({ shows }: Step): boolean => shows.some((name) => names.includes(name))
  const isMarked = ({ text }: Step): boolean =>
    text.some((each) => names.some((name) => each.includes(`[${name}]`)))
  for (const isThere of [isNamed, isMarked]) {
    for (const [lesson, { steps }] of lessons.entries()) {
      const step = steps.findIndex(isThere)
      if (step >= 0) return { lesson, step }
    }
  }
  return undefined
}
