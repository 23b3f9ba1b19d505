// Patterns of topic names with RE2's rules, as Apache Kafka reads them. The time of a match grows
// with the length of pattern and name and with nothing else, so no client can stop the broker with
// one. The library is loaded with the first pattern.
import { maxOf } from '../../../../../base/arrays.ts'
import { createRequire } from 'node:module'

export interface TopicPattern {
  readonly text: string
  /** A bound for the steps that a match takes for each letter. */
  readonly size: number
  /** The whole name, not a part of it. */
  matches(topic: string): boolean
}

/** The sentence says why; for people. */
export class InvalidPattern extends Error {
  override readonly name = 'InvalidPattern'
}

/** Far more than names of topics need. Within these limits a pattern takes a fraction of a second
 * at the worst; the library alone would take several. */
const MOST_LETTERS = 4_096
const MOST_INSTRUCTIONS = 2_000
/** Letters times the largest counted repeat: repeats are written out before their size is known. */
const MOST_REPEATED = 20_000
/** Such as \p{L}, which stands for thousands of ranges. */
const MOST_UNICODE_CLASSES = 50

/** Throws InvalidPattern. */
export function topicPattern(text: string): TopicPattern {
  const repeats = Array.from(text.matchAll(/\{(\d*),?(\d*)\}/g), ([, least, most]) =>
    Math.max(Number(least), Number(most)),
  )
  const classes = text.match(/\\p/gi)?.length ?? 0
  const isLarge =
    text.length > MOST_LETTERS ||
    text.length * maxOf(repeats, 1) > MOST_REPEATED ||
    classes > MOST_UNICODE_CLASSES
  if (isLarge) throw tooLarge()
  const { RE2JS, RE2JSException } = library()
  try {
    const compiled = RE2JS.compile(text)
    const size = compiled.programSize()
    if (size > MOST_INSTRUCTIONS) throw tooLarge()
    return { text, size, matches: (topic) => compiled.matches(topic) }
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error
    throw new InvalidPattern(error.message, { cause: error })
  }
}

function tooLarge(): InvalidPattern {
  return new InvalidPattern('it is too large for names of topics')
}

type Library = typeof import('re2js')
let loaded: Library | undefined

function library(): Library {
  loaded ??= createRequire(import.meta.url)('re2js') as Library
  return loaded
}
