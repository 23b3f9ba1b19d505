// Writes the HTML files of `samsa run --trace`: one for each failed test, or else one for the whole
// command. After a hazard round, a file shows the calm round next to it.
import path from 'node:path'
import { plural } from '../../../base/number-text.ts'
import { printable } from '../../../base/printable.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import type { FailedLine } from '../../addons/trace/document.ts'
import { numberedTitle } from '../../addons/trace/events.ts'
import { traceDocument, traceFileName, traceHtml } from '../../addons/trace/html.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { maskedTopic } from '../../testing/records/masking.ts'
import type { RoundSetup } from '../../testing/setup/enclosing-round.ts'
import { withCode } from '../../testing/runners/failed-line.ts'
import type { PasswordMask } from '../../testing/trace/password-mask.ts'
import { unlessFileError } from '../../testing/runners/launch.ts'
import { withoutDiagnostics } from '../../testing/waits/timeout-report.ts'
import type { CommandContext } from '../shared/context.ts'
import { notice } from '../shared/notice.ts'
import { type BrokerVerdict, isNewHarm } from './chaos/broker-verdict.ts'
import type { RoundResult } from './chaos/round-result.ts'
import { eventsIn } from './chaos/test-events.ts'
import { AttemptTrace, type TestTimeline } from './trace-split.ts'
import type { ProbedResult } from './with-probes.ts'
import { keepUserFiles } from '../shared/user-files.ts'

const MAX_FILES = 100
const MAX_FILES_LISTED = 10

interface TracedAttempt {
  /** The kinds of its hazards. Empty for a calm round. */
  readonly hazards: string
  readonly folder: string
  readonly result: ProbedResult
}

interface Page {
  readonly attempt: TracedAttempt
  /** Undefined for the whole command. */
  readonly test: string | undefined
  /** Counts the failures with the same name. */
  readonly nth?: number
  readonly failure: string | undefined
  readonly failedAt?: FailedLine | undefined
  readonly harm?: BrokerVerdict
}

export class TraceFiles {
  readonly #context: CommandContext
  readonly #folder: string
  readonly #mask: PasswordMask
  readonly #spools: { readonly path: string; remove(): void }
  readonly #attempts: TracedAttempt[] = []

  /** Creates the folder. Throws StartFailure if that fails. Call `close` afterwards. */
  constructor(context: CommandContext, folder: string, mask: PasswordMask) {
    const { fs, machine } = context
    if (folder === '') throw usageFailure("Invalid value '' for --trace: expected a folder.")
    this.#context = context
    this.#mask = mask
    this.#folder = machine.absolute(folder)
    try {
      fs.mkdir(this.#folder)
    } catch (error) {
      if (codeOf(error) === '') throw error
      throw usageFailure(`Cannot create the folder ${folder} for --trace (${codeOf(error)}).`)
    }
    const spools = unlessFileError(() => machine.temporary())
    if (spools === undefined) {
      throw usageFailure('Cannot use --trace, because the temporary directory is not writable.')
    }
    this.#spools = spools
  }

  /** Runs an attempt whose brokers record their traces. */
  async record(
    setup: RoundSetup,
    attempt: (setup: RoundSetup) => Promise<ProbedResult>,
  ): Promise<ProbedResult> {
    const folder = path.join(this.#spools.path, String(this.#attempts.length))
    this.#context.fs.mkdir(folder)
    const result = await attempt({ ...setup, traceFolder: folder })
    const hazards = [...new Set(setup.rules.map(({ kind }) => kind))].join(', ')
    this.#attempts.push({ hazards, folder, result })
    return result
  }

  /** Writes the files, and returns the text that lists them. */
  write(rounds: readonly RoundResult[]): string {
    const all = this.#pages(rounds)
    const pages = all.slice(0, MAX_FILES)
    const traces = new Map<TracedAttempt, AttemptTrace>()
    const traceOf = (attempt: TracedAttempt): AttemptTrace => {
      const { folder, result } = attempt
      if (!traces.has(attempt)) {
        traces.set(attempt, new AttemptTrace(this.#context.fs, folder, result.tests.tests))
      }
      return traces.get(attempt)!
    }
    try {
      // A command such as `mvn clean test` may have removed the folder.
      this.#context.fs.mkdir(this.#folder)
      const lines = pages.map((page) => this.#writePage(page, traceOf))
      const unlisted = pages.length - MAX_FILES_LISTED
      if (unlisted > 0) lines[MAX_FILES_LISTED] = `  ${unlisted} more in ${this.#folder}\n`
      const part = all.length > pages.length ? `, for the first of ${all.length} failures` : ''
      const heading = notice(
        `Wrote ${plural(pages.length, 'trace')}${part} (see docs/guides/trace.md)`,
      )
      return heading + lines.slice(0, MAX_FILES_LISTED + 1).join('')
    } catch (error) {
      if (codeOf(error) === '') throw error
      return notice(`Cannot write the traces to ${this.#folder} (${codeOf(error)}).`)
    }
  }

  close(): void {
    unlessFileError(() => this.#spools.remove())
  }

  #pages(rounds: readonly RoundResult[]): Page[] {
    const [calm, ...later] = this.#attempts
    if (calm === undefined) return []
    const failed = rounds.filter(({ outcome }) => /^(failed|inconclusive|flaky)$/.test(outcome))
    const pages = failuresIn(calm)
    for (const { hazard, failedTests = [], brokerVerdicts } of failed) {
      if (hazard === null) continue
      const attempts = later.filter(({ hazards }) =>
        hazard === 'combined' ? hazards.includes(',') : hazards === hazard,
      )
      if (brokerVerdicts !== undefined) {
        const harms = brokerVerdicts.filter(isNewHarm)
        for (const page of harms.flatMap((harm) => pageOf(harm, attempts))) pages.push(page)
        continue
      }
      const names = failedTests.filter(({ accepted }) => !accepted).map(({ name }) => name)
      const isReported = ({ test }: Page): boolean =>
        test === undefined ? names.length === 0 : names.includes(test)
      for (const page of attempts.flatMap(failuresIn).filter(isReported)) pages.push(page)
    }
    // A repetition of a failure gets no file of its own.
    const firsts = new Map<string, Page>()
    for (const page of pages) if (!firsts.has(titleOf(page))) firsts.set(titleOf(page), page)
    return firsts.size > 0
      ? [...firsts.values()]
      : [{ attempt: calm, test: undefined, failure: undefined }]
  }

  #writePage(page: Page, traceOf: (attempt: TracedAttempt) => AttemptTrace): string {
    const { attempt, test, nth } = page
    const failure = page.failure && this.#mask.text(page.failure)
    const timelines =
      attempt.hazards === ''
        ? [traceOf(attempt).timelineOf(test, undefined, nth)]
        : [
            traceOf(this.#attempts[0]!).timelineOf(test, 'Calm round'),
            traceOf(attempt).timelineOf(test, `Hazard round: ${attempt.hazards}`, nth),
          ]
    if (page.harm !== undefined) timelines[1] = withVerdict(timelines[1]!, page.harm)
    const title = this.#mask.text(titleOf(page))
    const notices = [...new Set(timelines.flatMap((one) => one.notices))]
    const failedAt = page.failedAt && withCode(this.#context.fs, page.failedAt)
    const hasNoCause = failure === undefined || timelines.at(-1)!.mayBeForeign
    const document = this.#mask.data(
      traceDocument({ title, failure, failedAt, hasNoCause, timelines, notices }),
    )
    const file = path.join(this.#folder, traceFileName(title, titleOf(page)))
    keepUserFiles(this.#context, [file], / - Samsa trace<\/title>/)
    writeFile(this.#context.fs, file, Buffer.from(traceHtml(nodeFileSystem(), document)))
    return `  ${printable(title)}\n    ${file}\n`
  }
}

function pageOf(harm: BrokerVerdict, attempts: readonly TracedAttempt[]): Page[] {
  const { time, message: failure } = harm.event
  const attempt = attempts.find(({ result }) => eventsIn(result).some((one) => one.time === time))
  return attempt === undefined ? [] : [{ attempt, test: undefined, failure, harm }]
}

/** The broker has traced the event before it was compared with the calm round. */
function withVerdict(timeline: TestTimeline, { event }: BrokerVerdict): TestTimeline {
  const { kind, group, topic, offset, outcome, message: text } = event
  const clusters = timeline.clusters.map((events) =>
    events.map((event) =>
      event.name === kind &&
      event.group === group &&
      event.topic === topic &&
      event.offset === offset
        ? { ...event, outcome, text }
        : event,
    ),
  )
  return { ...timeline, clusters }
}

function failuresIn(attempt: TracedAttempt): Page[] {
  const { tests, exitCode } = attempt.result
  const failed = tests.tests.filter(({ status }) => status === 'failed')
  if (failed.length > 0) {
    const counts = new Map<string, number>()
    return failed.map(({ name, failure, failedAt }) => {
      const nth = counts.set(name, (counts.get(name) ?? 0) + 1).get(name)!
      return {
        attempt,
        test: name,
        nth,
        failedAt,
        failure: withoutDiagnostics(failure?.message ?? ''),
      }
    })
  }
  const message = tests.errors[0]?.message ?? `The command exited with code ${exitCode}.`
  return exitCode === 0 ? [] : [{ attempt, test: undefined, failure: withoutDiagnostics(message) }]
}

function titleOf({ attempt, harm, test: name = 'Whole run', nth }: Page): string {
  const test = numberedTitle(name, nth)
  if (harm !== undefined) return `${test} (${attempt.hazards}, ${maskedTopic(harm.topic)})`
  return attempt.hazards === '' ? test : `${test} (${attempt.hazards})`
}
