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
import { countMissingTests, isSubtest, withoutRetried } from './missing-tests.ts'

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
/**
 * Runners and build tools exit with 1 after a failed test, and make exits with 2. A higher exit
 * code that nothing explains cannot be accepted.
 */
const MAX_EXIT_OF_FAILED_TESTS = 2

const CONTINUE_AFTER_FAILURES =
  'Failures can be accepted only if the command continues after them. Remove options such as ' +
  "-x, --bail and -failfast, or add Gradle's --continue or Maven's -Dmaven.test.failure.ignore."

export function judge(execution: Execution, baseline: Baseline): Judgement {
  const passed: Judgement = { execution, tests: [], problems: [], outcome: 'passed' }
  if (hasSucceeded(execution) && !baseline.countsIgnoredFailures) return passed

  const tests = judgeFailedTests(execution, baseline)
  const hasFailed =
    !hasSucceeded(execution) || tests.length > 0 || hasIgnoredSetupFailure(execution, baseline.calm)
  if (!hasFailed) return passed

  const problems = problemsOf(execution, tests, baseline)
  const isAccepted =
    tests.length > 0 && problems.length === 0 && tests.every((one) => one.isAccepted)
  return { execution, tests, problems, outcome: isAccepted ? 'accepted' : 'failed' }
}

/**
 * Returns whether a round has failed twice. A bug may crash one attempt and merely change a test in
 * the other, so an accepted repetition does not excuse a crash, or the same test's exception.
 */
export function hasFailedTwice(first: Judgement, last: Judgement): boolean {
  if (last.outcome !== 'accepted') return last.outcome === 'failed'
  if (first.problems.length > 0) return true
  if (first.tests.some(({ failure }) => failure.kind === 'crash')) return true
  const failedAgain = new Set(last.tests.map(({ test }) => test.name))
  return first.tests.some(
    ({ test, verdict, isAccepted }) =>
      verdict === 'broke' && !isAccepted && failedAgain.has(test.name),
  )
}

/** Returns the second of two failures of a test, unless the first is more serious. */
export function worseFailure(first: JudgedTest, second: JudgedTest): JudgedTest {
  return seriousnessOf(first) > seriousnessOf(second) ? first : second
}

function seriousnessOf({ verdict, failure }: JudgedTest): number {
  if (failure.kind === 'crash') return 2
  return verdict === 'broke' ? 1 : 0
}

export function firedIn({ hazards }: ProbedResult): number {
  return hazards.reduce((sum, { fired }) => sum + fired, 0)
}

/** A command that handles SIGTERM may exit with 0 when Samsa stops it. */
function hasSucceeded({ exitCode, stalled }: Execution): boolean {
  return exitCode === 0 && !stalled
}

/** Returns the most serious failure of each failed test. */
function judgeFailedTests(execution: Execution, baseline: Baseline): JudgedTest[] {
  const byName = new Map<string, JudgedTest>()
  for (const test of failedTests(execution, baseline.calm)) {
    const judged = judgeTest(test, execution, baseline)
    const earlier = byName.get(test.name)
    byName.set(test.name, earlier === undefined ? judged : worseFailure(earlier, judged))
  }
  return [...byName.values()]
}

function judgeTest(test: TestResult, execution: Execution, baseline: Baseline): JudgedTest {
  const { round, calm, accepted } = baseline
  const failure = test.failure!
  const verdict = verdictOf(failure.kind, round)
  // An entry covers one test under its hazard: no crash, no whole suite, and no other cause.
  const canBeAccepted = !isCrash(test) && !test.isSuite && firedIn(execution) > 0
  const hazards = [round.hazard, ...round.rules.map(({ kind }) => kind)]
  const isAccepted = canBeAccepted && accepted.accepts(test.name, hazards, verdict)
  const isNew = !calm.tests.tests.some(
    ({ name }) => name === test.name || isSubtest(name, test.name),
  )
  return { test, failure, verdict, isAccepted, isNew }
}

/**
 * Most hazards delay clients, so a timeout only shows that a test is impatient. 'gaps' adds no delay,
 * so a timeout there means that the application is waiting for something that never comes.
 */
function verdictOf(kind: FailureKind, { hazard }: PlannedRound): Verdict {
  if (kind === 'assertion') return 'changed'
  if (kind === 'timeout' && hazard !== 'gaps') return 'changed'
  return 'broke'
}

/** Returns the failures that count against the round. */
function failedTests(execution: Execution, calm: ProbedResult): TestResult[] {
  const { tests } = execution.tests
  if (!hasSucceeded(execution)) return newFailures(tests, calm)
  // The command may ignore failures, as Maven can. It may also end a test's process on purpose.
  const failed = newFailures(withoutRetried(tests), calm)
  return failed.every(isCrash) ? [] : failed
}

/**
 * Leaves out the tests that also failed in the calm round. That round has exited with 0, so the
 * command tolerates these failures. A crash is tolerated only if the test crashed there too.
 */
function newFailures(tests: readonly TestResult[], calm: ProbedResult): TestResult[] {
  const tolerated = withoutRetried(calm.tests.tests).filter(({ status }) => status === 'failed')
  return tests.filter((test) => {
    if (test.status !== 'failed') return false
    const inCalm = tolerated.filter(({ name }) => name === test.name)
    return isCrash(test) ? !inCalm.some(isCrash) : inCalm.length === 0
  })
}

function isCrash({ failure }: TestResult): boolean {
  return failure?.kind === 'crash'
}

/** Returns whether an error has kept tests from running, which the exit code may not show. */
function hasIgnoredSetupFailure(execution: Execution, calm: ProbedResult): boolean {
  const hasNewErrors = execution.tests.errors.length > calm.tests.errors.length
  return hasNewErrors && countTestsNotRun(execution, calm) > 0
}

function countTestsNotRun({ tests, only }: Execution, calm: ProbedResult): number {
  // A repetition of single tests leaves the others out on purpose.
  return only === undefined ? countMissingTests(tests.tests, calm.tests.tests) : 0
}

function problemsOf(
  execution: Execution,
  failed: readonly JudgedTest[],
  baseline: Baseline,
): Problem[] {
  const { calm } = baseline
  // Without results from a test runner, the command is judged as a whole.
  if (calm.tests.tests.length === 0 && failed.length === 0) return []

  const problems = newSuiteErrors(execution, baseline)
  const hasCrashed = failed.some(({ failure }) => failure.kind === 'crash')
  if (!hasCrashed && problems.length === 0) {
    const exit = unexplainedExit(execution, failed)
    if (exit !== undefined) problems.push(exit)
  }

  const notRun = countTestsNotRun(execution, calm)
  if (notRun > 0) {
    const hasKnownCause = hasCrashed || problems.length > 0
    const fact = `${plural(notRun, 'test')} of the calm round did not run.`
    problems.push(commandProblem(hasKnownCause ? fact : `${fact} ${CONTINUE_AFTER_FAILURES}`))
  }
  return problems
}

/** Returns the failures outside any test that the calm round did not have. */
function newSuiteErrors({ tests }: Execution, { round, calm }: Baseline): Problem[] {
  return tests.errors
    .filter(
      ({ name, kind }) => !calm.tests.errors.some((old) => old.name === name && old.kind === kind),
    )
    .map(({ name, kind, message }) => ({ verdict: verdictOf(kind, round), name, message }))
}

/** Returns a problem if the failed tests do not explain how the command has ended. */
function unexplainedExit(execution: Execution, failed: readonly JudgedTest[]): Problem | undefined {
  const { tests, exitCode, stalled } = execution
  if (stalled) return commandProblem('The command did not exit after its tests.')
  const isRunnersCode = exitCode <= MAX_EXIT_OF_FAILED_TESTS || isFailureCode(tests, exitCode)
  if (!isRunnersCode && exitCode > EXIT_SIGNAL)
    return commandProblem(`The command crashed with exit code ${exitCode}.`, 'broke')
  if (failed.length === 0) {
    return commandProblem(
      `The command exited with code ${exitCode}, but its runner reported no failed test.`,
    )
  }
  if (!isRunnersCode && failed.every(({ isAccepted }) => isAccepted)) {
    return commandProblem(
      `The command exited with code ${exitCode}, which the accepted tests do not explain. ` +
        "If a script starts the test runner, let it exit with the runner's code.",
    )
  }
  return undefined
}

function commandProblem(message: string, verdict: Verdict | null = null): Problem {
  return { verdict, name: '', message }
}
