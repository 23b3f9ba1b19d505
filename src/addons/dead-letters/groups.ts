// Counts the dead letters of a topic by their source and error.
import { getOrCreate } from '../../../base/maps.ts'
import { startOf } from '../../../base/printable.ts'
import type { Client } from '../../client/index.ts'
import { SendBackError } from './errors.ts'
import { failureOf } from './headers.ts'
import { DeadLetters, type LetterQuery } from './letters.ts'

export interface LetterGroup {
  readonly source: string | null
  readonly exception: string | null
  /** The first line of the error message. Null also if `hasOtherMessages` is set. */
  readonly message: string | null
  /** Set for the group that collects the messages after the first few of an exception. */
  readonly hasOtherMessages: boolean
  /** Why these dead letters cannot be sent back. It completes "The dead letter". */
  readonly problem: string | null
  count: number
  /** Null if there is a `problem`. */
  readonly status: { new: number; sent: number; unknown: number } | null
}

/** Messages often contain an ID, which would give each dead letter a group of its own. */
const MAX_MESSAGES = 5
const MAX_TEXT_LENGTH = 500
const MAX_KINDS = 10_000

/** Returns the largest groups first. Rejects with SendBackError, or the errors of the client. */
export async function groupDeadLetters(client: Client, query: LetterQuery): Promise<LetterGroup[]> {
  const kinds = new Map<string, Map<string | null | undefined, LetterGroup>>()
  const letters = await DeadLetters.open(client, query)
  await letters.judge((letter, verdict, origin) => {
    const failure = failureOf(letter.headers)
    const problem = verdict.status === 'blocked' ? verdict.problem.text : null
    const source = firstLine(origin?.topic)
    const exception = firstLine(failure?.exception)
    const kind = `${source}\n${problem}\n${exception}`
    if (kinds.size >= MAX_KINDS && !kinds.has(kind)) {
      const what = `The dead letters have more than ${MAX_KINDS} pairs of a source and an exception.`
      throw new SendBackError('too-many', what)
    }
    const groups = getOrCreate(kinds, kind, () => new Map())
    const message = firstLine(failure?.message)
    const hasOtherMessages = groups.size >= MAX_MESSAGES && !groups.has(message)
    const group: LetterGroup = getOrCreate(groups, hasOtherMessages ? undefined : message, () => ({
      source,
      exception,
      message: hasOtherMessages ? null : message,
      hasOtherMessages,
      problem,
      count: 0,
      status: problem === null ? { new: 0, sent: 0, unknown: 0 } : null,
    }))
    group.count++
    if (verdict.status !== 'blocked') group.status![verdict.status]++
  })
  const all = [...kinds.values()].flatMap((groups) => [...groups.values()])
  return all.toSorted((a, b) => b.count - a.count)
}

function firstLine(text: string | undefined): string | null {
  return text === undefined ? null : startOf(text, MAX_TEXT_LENGTH).split(/\r?\n/, 1)[0]!
}
