// Compiles topic regular expressions with RE2 syntax, as Apache Kafka does. Matching time depends
// only on the sizes of the pattern and the name, so a client cannot hang the broker with a pattern.
// The library is loaded on first use.
import { maxOf } from '../../../../../base/arrays.ts'
import { createRequire } from 'node:module'

export interface TopicPattern {
  readonly text: string
  /** An upper bound on the matching steps per character. */
  readonly size: number
  /** Returns whether the pattern matches the entire topic name. */
  matches(topic: string): boolean
}

/**
 * Thrown for a pattern that is invalid or too large. The message gives the reason and is shown to
 * the user.
 */
export class InvalidPattern extends Error {
  override readonly name = 'InvalidPattern'
}

/**
 * These limits are far above what topic patterns need. Within them, a pattern takes a fraction of a
 * second at worst. The library's own limits would allow several seconds.
 */
const MAX_PATTERN_LENGTH = 4_096
const MAX_INSTRUCTIONS = 2_000
/**
 * The limit on the pattern length times its largest repeat count. The library expands counted
 * repeats before the program size can be checked.
 */
const MAX_EXPANDED_LENGTH = 20_000
/** The limit on classes such as \p{L}, each of which can expand to thousands of ranges. */
const MAX_UNICODE_CLASSES = 50

/** Compiles a pattern. Throws InvalidPattern if it is invalid or too large. */
export function topicPattern(text: string): TopicPattern {
  const repeats = Array.from(text.matchAll(/\{(\d*),?(\d*)\}/g), ([, min, max]) =>
    Math.max(Number(min), Number(max)),
  )
  const classes = text.match(/\\p/gi)?.length ?? 0
  const isLarge =
    text.length > MAX_PATTERN_LENGTH ||
    text.length * maxOf(repeats, 1) > MAX_EXPANDED_LENGTH ||
    classes > MAX_UNICODE_CLASSES
  if (isLarge) throw tooLarge()
  const { RE2JS, RE2JSException } = loadRe2()
  try {
    const compiled = RE2JS.compile(text)
    const size = compiled.programSize()
    if (size > MAX_INSTRUCTIONS) throw tooLarge()
    return { text, size, matches: (topic) => compiled.matches(topic) }
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error
    throw new InvalidPattern(error.message, { cause: error })
  }
}

function tooLarge(): InvalidPattern {
  return new InvalidPattern('the pattern is too long or too complex')
}

type Re2Module = typeof import('re2js')
let re2Module: Re2Module | undefined

function loadRe2(): Re2Module {
  re2Module ??= createRequire(import.meta.url)('re2js') as Re2Module
  return re2Module
}

/**
 * The progress of matching a group's regular expressions against all topics. It is lost when the
 * shard unloads, and the next heartbeat then starts again.
 */
export interface PatternSearch {
  readonly patterns: readonly TopicPattern[]
  readonly matches: readonly Set<string>[]
  readonly topics: readonly string[]
  next: number
  readonly version: number
  readonly startedAt: number
  /** The authorization check of the member whose heartbeat started the search. */
  readonly mayDescribe: (topic: string) => boolean
}
