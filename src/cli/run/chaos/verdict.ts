// Judges one execution of the command under a hazard: which tests failed, how badly, and whether
// the team has accepted that.
import { plural } from '../../../../base/number-text.ts'
import {
  type FailureKind,
  isFailureCode,
  type TestFailure,
  type TestResult,
} from '../../../testing/runners/test-run.ts'
import type { ProbedResult } from '../with-probes.ts'
import type { AcceptedFile } from './accepted-file.ts'
import type { PlannedRound } from './chaos-options.ts'

/** A test that 'broke' has crashed or thrown. In one that 'changed', an assertion has failed. */
export type Verdict = 'broke' | 'changed'

export interface Execution extends ProbedResult {
  /** Whether Samsa stopped the command because it made no progress. */
  readonly stalled: boolean
  /** Present if only these tests were repeated. */
  readonly only?: readonly string[]
}

export interface JudgedTest {
  readonly test: TestResult
  readonly failure: TestFailure
  readonly verdict: Verdict
  readonly isAccepted: boolean
  /** Whether the calm round had no test of this name. */
  readonly isNew: boolean
}

/** A failure that has no test name, and therefore cannot be accepted. */
export interface Problem {
  /** Null if Samsa cannot tell. */
  readonly verdict: Verdict | null
  /** The suite, file or package, or '' if it is unknown. */
  readonly name: string
  readonly message: string
}

export interface Judgement {
  readonly execution: Execution
  /** The failed tests, each name once. */
  readonly tests: readonly JudgedTest[]
  readonly problems: readonly Problem[]
  /** 'accepted' means that tests failed, but only in ways that the team has accepted. */
  readonly outcome: 'passed' | 'accepted' | 'failed'
}

export interface Baseline {
  readonly round: PlannedRound
  readonly calm: ProbedResult
  readonly accepted: AcceptedFile
  /** If false, a command that exits with 0 has passed, whatever its tests have reported. */
  readonly countsIgnoredFailures: boolean
}

/** Shells report a process that a signal has killed with this code plus the signal's number. */
export const EXIT_SIGNAL = 128
/** Runners and build tools exit with 1 after a failed test, and make exits with 2. */
const MAX_EXIT_OF_FAILED_TESTS = 2

export function judge(execution: Execution, baseline: Baseline): Judgement {
  const { round, accepted } = baseline
  const passed: Judgement = { execution, tests: [], problems: [], outcome: 'passed' }
  // A command that handles SIGTERM may exit with 0 when Samsa stops it.
  const hasSucceeded = execution.exitCode === 0 && !execution.stalled
  if (hasSucceeded && !baseline.countsIgnoredFailures) return passed
  const hazards = [round.hazard, ...round.rules.map(({ kind }) => kind)]
  const hasFired = firedIn(execution) > 0
  const tests = new Map<string, JudgedTest>()
  for (const test of failedTests(execution, baseline.calm)) {
    const failure = test.failure!
    const verdict = verdictOf(failure.kind, round)
    const isAccepted =
      hasFired &&
      failure.kind !== 'crash' &&
      !test.isSuite &&
      accepted.accepts(test.name, hazards, verdict)
    const isNew = !baseline.calm.tests.tests.some(
      ({ name }) => name === test.name || isSubtest(name, test.name),
    )
    const judged = { test, failure, verdict, isAccepted, isNew }
    tests.set(test.name, worseFailure(tests.get(test.name) ?? judged, judged))
  }
  const failed = [...tests.values()]
  if (hasSucceeded && failed.length === 0 && !hasIgnoredSetupFailure(execution, baseline.calm)) {
    return passed
  }
  const problems = problemsOf(execution, failed, baseline)
  const isAccepted =
    failed.length > 0 && problems.length === 0 && failed.every((one) => one.isAccepted)
  return { execution, tests: failed, problems, outcome: isAccepted ? 'accepted' : 'failed' }
}

/**
 * Returns whether a round has failed twice. A bug may crash one attempt and merely change a test in
 * the other, so an accepted repetition does not excuse a crash, or the same test's exception.
 */
export function hasFailedTwice(first: Judgement, last: Judgement): boolean {
  if (last.outcome !== 'accepted') return last.outcome === 'failed'
  const hasRecurred = ({ name }: TestResult): boolean =>
    last.tests.some(({ test }) => test.name === name)
  return (
    first.problems.length > 0 ||
    first.tests.some(
      ({ test, failure, verdict, isAccepted }) =>
        failure.kind === 'crash' || (verdict === 'broke' && !isAccepted && hasRecurred(test)),
    )
  )
}

/** Returns the second of two failures of a test, unless the first is more serious. */
export function worseFailure(first: JudgedTest, second: JudgedTest): JudgedTest {
  const rank = ({ verdict, failure }: JudgedTest): number =>
    failure.kind === 'crash' ? 2 : verdict === 'broke' ? 1 : 0
  return rank(first) > rank(second) ? first : second
}

export function firedIn({ hazards }: ProbedResult): number {
  return hazards.reduce((sum, { fired }) => sum + fired, 0)
}

/**
 * Most hazards delay clients, so a timeout only shows that a test is impatient. 'gaps' adds no delay,
 * so a timeout there means that the application is waiting for something that never comes.
 */
function verdictOf(kind: FailureKind, { hazard }: PlannedRound): Verdict {
  return kind === 'assertion' || (kind === 'timeout' && hazard !== 'gaps') ? 'changed' : 'broke'
}

function failedTests({ tests, exitCode, stalled }: Execution, calm: ProbedResult): TestResult[] {
  // The calm round has exited with 0, so the command tolerates these failures.
  const tolerated = withoutRetried(calm.tests.tests).filter(({ status }) => status === 'failed')
  const isTolerated = (test: TestResult): boolean =>
    tolerated.some((one) => one.name === test.name && (isCrash(one) || !isCrash(test)))
  const failuresIn = (list: readonly TestResult[]): TestResult[] =>
    list.filter((test) => test.status === 'failed' && !isTolerated(test))
  if (exitCode !== 0 || stalled) return failuresIn(tests.tests)
  // The command may ignore failures, as Maven can. It may also end a test's process on purpose.
  const failed = failuresIn(withoutRetried(tests.tests))
  return failed.every(isCrash) ? [] : failed
}

function isCrash({ failure }: TestResult): boolean {
  return failure?.kind === 'crash'
}

/** Leaves out the failed tries of the tests that the runner has retried with success. */
function withoutRetried(tests: readonly TestResult[]): TestResult[] {
  const passed = namesWith('passed', tests)
  return tests.filter(({ name, status }) => status !== 'failed' || !passed.has(name))
}

/** Returns whether an error has kept tests from running, which the exit code may not show. */
function hasIgnoredSetupFailure({ tests, only }: Execution, calm: ProbedResult): boolean {
  const hasNewErrors = tests.errors.length > calm.tests.errors.length
  return hasNewErrors && only === undefined && missingTests(tests.tests, calm.tests.tests) > 0
}

function problemsOf(
  execution: Execution,
  failed: readonly JudgedTest[],
  { round, calm }: Baseline,
): Problem[] {
  const { tests, exitCode, stalled, only } = execution
  if (calm.tests.tests.length + failed.length === 0) return []
  const problems = tests.errors
    .filter((one) => !calm.tests.errors.some((it) => it.name === one.name && it.kind === one.kind))
    .map(({ name, kind, message }): Problem => ({ verdict: verdictOf(kind, round), name, message }))
  const add = (verdict: Verdict | null, message: string): void =>
    void problems.push({ verdict, name: '', message })
  const hasCrashed = failed.some(({ failure }) => failure.kind === 'crash')
  if (!hasCrashed && problems.length === 0) {
    const isExplained = exitCode <= MAX_EXIT_OF_FAILED_TESTS || isFailureCode(tests, exitCode)
    if (stalled) add(null, 'The command did not exit after its tests.')
    else if (!isExplained && exitCode > EXIT_SIGNAL) {
      add('broke', `The command crashed with exit code ${exitCode}.`)
    } else if (failed.length === 0) {
      add(null, `The command exited with code ${exitCode}, but its runner reported no failed test.`)
    } else if (!isExplained && failed.every(({ isAccepted }) => isAccepted)) {
      add(
        null,
        `The command exited with code ${exitCode}, which the accepted tests do not explain. ` +
          "If a script starts the test runner, let it exit with the runner's code.",
      )
    }
  }
  const missing = only === undefined ? missingTests(tests.tests, calm.tests.tests) : 0
  if (missing > 0) {
    const hint =
      hasCrashed || problems.length > 0
        ? ''
        : ' Failures can be accepted only if the command continues after them. Remove options ' +
          "such as -x, --bail and -failfast, or add Gradle's --continue or Maven's " +
          '-Dmaven.test.failure.ignore.'
    add(null, `${plural(missing, 'test')} of the calm round did not run.${hint}`)
  }
  return problems
}

/** Counts the tests of the calm round that did not run, apart from subtests of a failed test. */
function missingTests(tests: readonly TestResult[], calm: readonly TestResult[]): number {
  const failed = [...namesWith('failed', tests)]
  const balance = new Map<string, number>()
  for (const [list, step] of [
    [withoutRetried(calm), 1],
    [tests, -1],
  ] as const) {
    for (const { name, status } of list) {
      if (status !== 'skipped') balance.set(name, (balance.get(name) ?? 0) + step)
    }
  }
  const calmNames = [...namesWith('passed', calm)]
  const known = new Set(calm.map(({ name }) => name))
  // A name with a random part is missing here and new there, so the two cancel out. The retries of
  // a known test do not make up for a missing test.
  const missing = [...balance]
    .filter(([name, count]) => {
      if (count > 0) return !failed.some((parent) => isSubtest(name, parent))
      if (known.has(name)) return false
      return !failed.includes(name) || !calmNames.some((other) => isSubtest(other, name))
    })
    .reduce((sum, [, count]) => sum + count, 0)
  return Math.max(0, missing)
}

function isSubtest(name: string, parent: string): boolean {
  return name.startsWith(`${parent}/`) || name.startsWith(`${parent} > `)
}

function namesWith(status: TestResult['status'], tests: readonly TestResult[]): Set<string> {
  return new Set(tests.filter((test) => test.status === status).map(({ name }) => name))
}
