// Prints each problem once to the log of `samsa start`, and says when a warning has ended. A line
// cannot be withdrawn, so a problem that later requests may disprove has to last a while.
//
// A problem that ends between two checks is not logged. If several members of a group hang, the
// warning is repeated only for another partition or offset.
//
// Beyond ten problems of a kind per minute, further ones are only counted. If a warning disappears
// because a limit dropped its evidence, the terminal prints `No longer tracked`, and a JSON log
// line has the field `untracked` in place of `resolved`.
import type { Clock } from '../../../base/clock.ts'
import { isLogged, type Logger } from '../../../base/logger.ts'
import {
  type Forgotten,
  type Problem,
  problemKey,
  type ProblemsReport,
} from '../../telemetry/problem.ts'
import { isBrief, problemDetails, problemName, withLink } from '../shared/problem-text.ts'

const SETTLE_MS: Partial<Record<Problem['kind'], number>> = {
  // The brokers of a cluster start and stop one after the other.
  'broker-fault': 10_000,
  // The finding needs a record in the last 10 s, so a steady producer disproves it in this time.
  'began-at-end': 12_000,
  // Services start in any order, and an error handler may skip a record after some retries.
  'mistyped-topic': 10_000,
  'stuck-on-record': 10_000,
  'missing-topic': 10_000,
  'two-partitioners': 3000,
  'similar-topics': 10_000,
  'repeated-record': 10_000,
  'skipped-records': 10_000,
  // The old and the new version of a service may overlap in its group.
  'shared-group': 10_000,
  'unassigned-topic': 10_000,
  'idle-member': 10_000,
}

/** A warning that returns within this time has not ended. */
const RESOLVED_AFTER_MS = 5000

/** The limit applies to each kind and severity, so that a flood hides no other problem. */
export const MAX_PRINTED_PER_WINDOW = 10
export const FLOOD_WINDOW_MS = 60_000
/** More than a report can list, so only problems that are no longer listed are forgotten. */
const MAX_REMEMBERED = 2000

export interface ProblemLogOptions {
  readonly clock: Clock
  readonly log: Logger
  /** Writes the lines below a heading. Undefined for JSON, which has one line for each problem. */
  readonly write: ((text: string) => void) | undefined
  readonly consoleUrl: string | undefined
  /** Repeats the broker's faults and their end in the terminal of a cluster. */
  readonly tell?: (line: string) => void
  /** The command that lists this broker's problems. */
  readonly listCommand: string
}

export type ListedProblems = Pick<ProblemsReport, 'problems'> &
  Partial<Pick<ProblemsReport, 'resolved' | 'forgotten'>>

interface FloodWindow {
  readonly first: Problem
  readonly until: number
  count: number
}

export class ProblemLog {
  readonly #options: ProblemLogOptions
  /** The keys of the problems that were printed or counted, least recently listed first. */
  readonly #handledKeys = new Set<string>()
  /** The monotonic time at which each unsettled problem first appeared. */
  #firstSeenAt = new Map<string, number>()
  /** The printed warnings, each with the monotonic time since which it has not been listed. */
  readonly #openWarnings = new Map<
    string,
    { readonly problem: Problem; goneAt: number | undefined; isForgotten?: boolean }
  >()
  readonly #windows = new Map<string, FloodWindow>()
  #forgotten: Forgotten = {}

  constructor(options: ProblemLogOptions) {
    this.#options = options
  }

  /** Whether a later `update` may print something even if no request arrives. */
  get hasPending(): boolean {
    for (const { problem, goneAt } of this.#openWarnings.values()) {
      // These two kinds end as time passes.
      if (goneAt !== undefined || /^(broker-fault|client-error)$/.test(problem.kind)) return true
    }
    const windows = [...this.#windows.values()]
    return this.#firstSeenAt.size > 0 || windows.some(({ count }) => count > MAX_PRINTED_PER_WINDOW)
  }

  /** Takes all current problems, and prints the new ones that have lasted long enough. */
  update(report: ListedProblems): void {
    const { problems } = report
    const now = this.#options.clock.monotonic()
    this.#closeWindows(problems, now)
    const waiting = new Map<string, number>()
    for (const problem of problems) {
      const key = keyOf(problem)
      if (!this.#handledKeys.delete(key)) {
        const since = this.#firstSeenAt.get(key) ?? now
        if (now - since < (SETTLE_MS[problem.kind] ?? 0)) {
          waiting.set(key, since)
          continue
        }
        this.#report(problem, now)
      }
      this.#handledKeys.add(key)
      // A warning that turns into a notice, because its client has stopped, is no news.
      this.#handledKeys.add(keyOf({ ...problem, severity: 'notice' }))
    }
    this.#firstSeenAt = waiting
    this.#resolve(report, now)
    for (const key of this.#handledKeys) {
      if (this.#handledKeys.size <= MAX_REMEMBERED) break
      this.#handledKeys.delete(key)
    }
  }

  #resolve({ problems, resolved = [], forgotten = {} }: ListedProblems, now: number): void {
    const { log, write } = this.#options
    const problemKeys = new Set(problems.map((one) => keyOf({ ...one, severity: 'warning' })))
    const hasChanged = (kind: keyof Forgotten): boolean => forgotten[kind] !== this.#forgotten[kind]
    for (const [key, open] of this.#openWarnings) {
      if (open.goneAt === undefined)
        open.isForgotten = hasChanged('all') || hasChanged(open.problem.kind)
      open.goneAt = problemKeys.has(key) ? undefined : (open.goneAt ?? now)
      if (now - (open.goneAt ?? now) < RESOLVED_AFTER_MS) continue
      this.#openWarnings.delete(key)
      this.#handledKeys.delete(key)
      const name = problemName(open.problem)
      // Only JSON has the fields that tell warnings with the same name apart.
      if (
        write &&
        [...this.#openWarnings.values()].some(({ problem }) => problemName(problem) === name)
      )
        continue
      const { kind, clientId, group, topic } = open.problem
      if (kind === 'broker-fault') this.#options.tell?.(`Resolved: ${name}`)
      const hasEnded = !open.isForgotten || resolved.some((one) => keyOf(one) === key)
      const facts = { [hasEnded ? 'resolved' : 'untracked']: kind, clientId, group, topic }
      log.info(`${hasEnded ? 'Resolved' : 'No longer tracked'}: ${name}`, write ? {} : facts)
    }
    this.#forgotten = forgotten
  }

  #report(problem: Problem, now: number): void {
    const { kind, severity } = problem
    const name = `${kind} ${severity}`
    const window = this.#windows.get(name) ?? {
      first: problem,
      until: now + FLOOD_WINDOW_MS,
      count: 0,
    }
    this.#windows.set(name, window)
    if (++window.count <= MAX_PRINTED_PER_WINDOW) this.#print(problem)
    else if (window.count === MAX_PRINTED_PER_WINDOW + 1) {
      const { log, listCommand } = this.#options
      log[levelOf(problem)](
        `Hiding further ${name}s for up to a minute. To list them, run '${listCommand}'.`,
      )
    }
  }

  #closeWindows(problems: readonly Problem[], now: number): void {
    for (const [name, { first, until, count }] of this.#windows) {
      if (now < until) continue
      this.#windows.delete(name)
      const hidden = count - MAX_PRINTED_PER_WINDOW
      if (hidden <= 0) continue
      const isCurrent = problems.some(
        ({ kind, severity }) => kind === first.kind && severity === first.severity,
      )
      const level = isCurrent ? levelOf(first) : 'info'
      // In a large flood, the broker drops some problems before they are counted here.
      this.#options.log[level](`Hid at least ${hidden} ${name}${hidden > 1 ? 's' : ''}.`)
    }
  }

  #print(problem: Problem): void {
    const { log, write, consoleUrl } = this.#options
    const level = levelOf(problem)
    if (level === 'warn') this.#openWarnings.set(keyOf(problem), { problem, goneAt: undefined })
    if (problem.kind === 'broker-fault') {
      this.#options.tell?.(`Warning: ${problem.message}`)
      if (problem.fix !== undefined) this.#options.tell?.(`Fix: ${problem.fix}`)
    }
    const linked = withLink(problem, consoleUrl)
    const { message, ...facts } = linked
    if (write === undefined) log[level](message, facts)
    else if (isBrief(problem)) log[level](message)
    else if (isLogged(level, log.level ?? 'info')) {
      log[level](problem.kind)
      write(problemDetails(linked))
    }
  }
}

/** A paused process loses all its members at once. Only another position is news. */
function keyOf(problem: Problem): string {
  const isHanging = problem.kind === 'member-lost' && problem.severity === 'warning'
  return problemKey(isHanging ? { ...problem, clientId: '' } : problem)
}

function levelOf({ severity }: Problem): 'warn' | 'info' {
  return severity === 'warning' ? 'warn' : 'info'
}
