// Finds the job of a command line by its leading words.
import type { Job } from './job.ts'
import { JOBS } from './table.ts'
import { isOption } from './translate.ts'

export interface FoundJob {
  readonly job: Job
  /** The words that have selected the job. */
  readonly leading: readonly string[]
  readonly rest: readonly string[]
}

const MAX_LEADING_WORDS = 3
const PROGRAMS = /^(samsa|kcat|kafkacat|rpk|kafkactl|docker|docker-compose|container)$/
/** The options with a value that users put before the command or its action. */
const GLOBAL_OPTION = /^(-b|-X|--brokers?|--bootstrap-servers?|--command-config|--user|--password)$/
const APACHE_MODE = /^--(list|create|describe|alter|delete|reset-offsets|add)$/
const KCAT_MODE = /^-([CPLQ])([a-zA-Z]*)$/

/** Removes another program's name, and the part of `docker exec` that precedes the command. */
export function withoutProgram(words: readonly string[]): readonly string[] {
  const [first = '', ...rest] = words
  if (PROGRAMS.test(first) && rest.length > 0) return withoutProgram(rest)
  if (first === 'help' && rest.length > 0) return [...withoutProgram(rest), '--help']
  const inner = rest.findIndex((word) => /(^|\/)(kafka-[a-z-]+(\.sh)?|rpk|kcat)$/.test(word))
  return first === 'exec' && inner >= 0 ? withoutProgram(rest.slice(inner)) : words
}

export function findJob(typed: readonly string[]): FoundJob | undefined {
  const words = withModeFirst(withGlobalOptionsLast(typed))
  for (let count = Math.min(MAX_LEADING_WORDS, words.length); count > 0; count--) {
    const leading = words.slice(0, count)
    const rest = words.slice(count)
    const job = JOBS.find(
      ({ spelling, when }) =>
        new RegExp(`^(?:${spelling})$`).test(leading.join(' ')) && (when?.(rest) ?? true),
    )
    if (job !== undefined) return { job, leading, rest }
  }
  return undefined
}

export function withGlobalOptionsLast(words: readonly string[]): readonly string[] {
  const leading: string[] = []
  const global: string[] = []
  let at = 0
  for (; at < words.length && leading.length < 2 && leading[0] !== 'run'; at++) {
    const word = words[at]!
    if (GLOBAL_OPTION.test(word) && !isOption(words[at + 1] ?? '--')) {
      global.push(word, words[++at]!)
    } else if (word.includes('=') && GLOBAL_OPTION.test(word.split('=')[0]!)) global.push(word)
    else if (isOption(word)) break
    else leading.push(word)
  }
  const rest = words.slice(at)
  return [...leading, ...rest, ...global]
}

function withModeFirst(words: readonly string[]): readonly string[] {
  const [first = '', second = ''] = words
  if (!isOption(first)) {
    const at = isOption(second) ? words.findIndex((word) => APACHE_MODE.test(word)) : -1
    return at < 0 ? words : [first, words[at]!, ...words.toSpliced(at, 1).slice(1)]
  }
  if (words.includes('-G')) return ['consume', ...words]
  const at = words.findIndex((word) => KCAT_MODE.test(word))
  if (at < 0) return words.includes('-t') ? ['-t', ...words] : words
  const [, mode, others] = KCAT_MODE.exec(words[at]!)!
  return [`-${mode}`, ...(others ? words.with(at, `-${others}`) : words.toSpliced(at, 1))]
}
