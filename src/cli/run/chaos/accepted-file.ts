// The file of test failures that a team has accepted for a hazard. It is meant for Git, so its
// entries are sorted, and it changes only when an entry is added.
import path from 'node:path'
import { codeOf } from '../../../../storage/fs/fs-error.ts'
import { writeFile } from '../../../../storage/fs/whole-file.ts'
import { usageFailure } from '../../../../base/start-failure.ts'
import { HAZARD_KINDS } from '../../../testing/hazards/hazard.ts'
import { matcher } from '../../../testing/hazards/spared-readers.ts'
import { type CommandContext } from '../../shared/context.ts'
import { readText } from '../../../config/text-file.ts'
import type { RoundHazard } from './chaos-options.ts'
import { isJudgedByBroker } from './hazard-texts.ts'
import type { Verdict } from './verdict.ts'

export interface AcceptedEntry {
  readonly test: string
  readonly hazard: RoundHazard
  /** 'broke' is written only by hand. It also accepts a test that has merely changed. */
  readonly verdict: Verdict
  readonly reason: string
}

/** Accepts what the broker has found on a topic. Such an entry is written only by hand. */
interface TopicEntry extends Pick<AcceptedEntry, 'hazard' | 'reason'> {
  /** A name or a pattern. */
  readonly topic: string
}

type Entry = AcceptedEntry | TopicEntry

export const DEFAULT_ACCEPTED_FILE = 'samsa-accepted.json'

const HAZARDS: readonly unknown[] = [...HAZARD_KINDS, 'combined']

export class AcceptedFile {
  readonly path: string
  /** Whether the file existed when the run started. */
  readonly existed: boolean
  /** The entries that this run has added. */
  readonly added: AcceptedEntry[] = []
  readonly #context: CommandContext
  #entries: readonly Entry[]

  /** Throws StartFailure if the file is invalid, or if it `isRequired` and does not exist. */
  constructor(context: CommandContext, file: string, isRequired: boolean) {
    this.path = file
    this.#context = context
    this.existed = isRequired || this.#onFile('read', () => context.fs.stat(file)) !== undefined
    this.#entries = this.existed ? parseFile(file, readText(context, file)).accepted : []
  }

  get entries(): readonly AcceptedEntry[] {
    return this.#entries.filter(isForTest)
  }

  acceptsTopic(topic: string, hazard: RoundHazard): boolean {
    return this.#entries.some(
      (entry) => entry.hazard === hazard && !isForTest(entry) && matcher([entry.topic])(topic),
    )
  }

  accepts(test: string, hazards: readonly RoundHazard[], verdict: Verdict): boolean {
    return this.entries.some(
      (entry) =>
        entry.test === test &&
        hazards.includes(entry.hazard) &&
        (entry.verdict === 'broke' || verdict === 'changed'),
    )
  }

  /** Adds changed tests, and writes the file if any is new. Throws StartFailure. */
  add(tests: readonly string[], hazard: RoundHazard): void {
    if (tests.length === 0) return
    const { fs } = this.#context
    // A run takes minutes, during which the user may have edited the file.
    const exists = this.#onFile('read', () => fs.stat(this.path)) !== undefined
    const current = exists ? parseFile(this.path, readText(this.#context, this.path)) : undefined
    this.#entries = current?.accepted ?? this.#entries
    const added = [...new Set(tests)]
      .filter((test) => !this.accepts(test, [hazard], 'changed'))
      .map((test): AcceptedEntry => ({ test, hazard, verdict: 'changed', reason: '' }))
    if (added.length === 0) return
    for (const entry of added) this.added.push(entry)
    // Not localeCompare, which depends on the machine.
    const keyOf = (entry: Entry): string =>
      `${isForTest(entry) ? entry.test : entry.topic}\0${entry.hazard}`
    this.#entries = [...this.#entries, ...added].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
    const text = `${JSON.stringify({ ...current, accepted: this.#entries }, null, 2)}\n`
    this.#onFile('write', () => {
      if (fs.stat(path.dirname(this.path)) === undefined) fs.mkdir(path.dirname(this.path))
      // The reasons were typed by hand, so a failed write must not destroy them.
      writeFile(fs, `${this.path}.tmp`, Buffer.from(text))
      fs.rename(`${this.path}.tmp`, this.path)
    })
  }

  #onFile<Result>(verb: string, use: () => Result): Result {
    try {
      return use()
    } catch (error) {
      if (codeOf(error) === '') throw error
      throw usageFailure(
        `Cannot ${verb} ${this.path}: ${codeOf(error)}. Choose another file with --accept-file.`,
      )
    }
  }
}

function isForTest(entry: Entry): entry is AcceptedEntry {
  return !isJudgedByBroker(entry.hazard)
}

/** The result also has the fields that the user has added. */
function parseFile(file: string, text: string): { readonly accepted: Entry[] } {
  const reject = (problem: string): never => {
    throw usageFailure(
      `Invalid file ${file}: ${problem}. See docs/reference/chaos-runs.md for its format.`,
    )
  }
  let content: { readonly accepted?: unknown } | null | undefined
  try {
    content = JSON.parse(text) as typeof content
  } catch (error) {
    reject((error as Error).message)
  }
  const entries = content?.accepted
  if (!Array.isArray(entries)) return reject('expected an object with an array "accepted"')
  const accepted = entries.map((entry: Readonly<Record<string, unknown>> | null, i) => {
    const { test, topic, hazard, verdict = 'changed', reason = '' } = entry ?? {}
    const expect = (field: string, what: string): never =>
      reject(`expected ${what} in "${field}" of entry ${i + 1}`)
    if (typeof reason !== 'string') expect('reason', 'a string')
    if (isJudgedByBroker(hazard)) {
      if (typeof topic !== 'string' || topic === '') expect('topic', "a topic's name")
      return { ...entry, reason } as TopicEntry
    }
    if (typeof test !== 'string' || test === '') expect('test', "a test's name")
    if (!HAZARDS.includes(hazard)) expect('hazard', `one of ${HAZARDS.join(', ')}`)
    if (verdict !== 'changed' && verdict !== 'broke') expect('verdict', 'changed or broke')
    // Other fields, such as a link to a ticket, survive when the file is written again.
    return { ...entry, verdict, reason } as AcceptedEntry
  })
  return { ...content, accepted }
}
