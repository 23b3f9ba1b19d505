// Decides the outcome of a round from its attempts. These types are also the format of `--report`,
// which docs/reference/run-report.md describes, so their fields must stay.
import type { Finding } from '../../../telemetry/finding.ts'
import { tookEffect } from '../../../testing/hazards/hazard-log.ts'
import type { HazardEvent, HazardKind, HazardSkip } from '../../../testing/hazards/hazard.ts'
import type { TestFailure } from '../../../testing/runners/test-run.ts'
import type { ProbedResult } from '../with-probes.ts'
import type { OutputTrial } from './broker-round.ts'
import type { BrokerVerdict } from './broker-verdict.ts'
import type { PlannedRound, RoundHazard } from './chaos-options.ts'
import { HAZARD_TEXTS, type HazardText } from './hazard-texts.ts'
import type { Suggestions } from './suggestions.ts'
import {
  sortByLikelyCause,
  eventsIn,
  eventsOfTest,
  type HazardCoverage,
  coverageOf,
  SUSPECTS,
  type TestEvents,
} from './test-events.ts'
import {
  type Execution,
  firedIn,
  hasFailedTwice,
  type Judgement,
  type Problem,
  type Verdict,
  worseFailure,
} from './verdict.ts'

/**
 * - `'failed'`: the calm round failed, or both attempts failed and the hazard fired in both.
 * - `'inconclusive'`: both attempts failed, at least one of them without the hazard firing, or
 *   other rounds show that the same tests fail anyway.
 * - `'flaky'`: the first attempt failed, and the last passed although the hazard fired.
 * - `'not-tried'`: the last attempt passed without the hazard taking effect, or there was no attempt.
 * - `'accepted'`: tests failed, but only those in the accepted file.
 * - `'undecided'`: the broker judges the round, and the requests prove neither harm nor safety.
 * - `'split'`: the combined round failed, and the rounds of its hazards tell why.
 */
export type RoundOutcome =
  | 'passed'
  | 'accepted'
  | 'failed'
  | 'inconclusive'
  | 'flaky'
  | 'not-tried'
  | 'undecided'
  | 'split'
  | 'interrupted'

export interface Attempt {
  readonly exitCode: number
  readonly durationMs: number
  /** Whether Samsa stopped the command because it made no progress. */
  readonly stalled: boolean
  readonly fired: number
  readonly events: readonly HazardEvent[]
  readonly skipped: readonly HazardSkip[]
  /**
   * Why the hazard has not fired. With several topics, there is one reason for each topic on which
   * it has not fired.
   */
  readonly notTried: readonly string[]
  readonly findings: readonly Finding[]
  /** Present if a known test runner has reported. */
  readonly tests?: TestCounts
  /** Present if only these tests were repeated. */
  readonly only?: readonly string[]
  /** With 'redeliver': the number of records that the groups received, without repetitions. */
  readonly received?: number
}

export interface TestCounts {
  readonly runners: readonly string[]
  readonly ran: number
  readonly failed: number
  /** For each hazard of the round. Null if the runner reports no times. */
  readonly reached: Readonly<Partial<Record<HazardKind, HazardCoverage | null>>>
}

export interface RoundResult {
  readonly name: string
  /** The injected hazard, or null for the calm round, which runs without a hazard. */
  readonly hazard: RoundHazard | null
  readonly outcome: RoundOutcome
  /** Explains 'not-tried', 'inconclusive', 'flaky', 'undecided' and 'split'. */
  readonly reason: string | null
  readonly attempts: readonly Attempt[]
  /** The tests that failed in any attempt, the broken ones first. */
  readonly failedTests?: readonly FailedTest[]
  /** The failures that have no test name. */
  readonly problems?: readonly Problem[]
  /** Present if the round failed because of its hazard. */
  readonly failure?: Failure
  /** Present together with `failure`. */
  readonly suggestions?: Suggestions
  /** Present in place of `failedTests` if the broker judges the round. */
  readonly brokerVerdicts?: readonly BrokerVerdict[]
  /** Present for 'failed-send' if the calm round has shown any. */
  readonly outputs?: readonly OutputTrial[]
}

export interface FailedTest extends TestFailure, TestEvents {
  readonly name: string
  readonly verdict: Verdict
  readonly accepted: boolean
  /** Present if the test's name does not identify its failure. Says why. */
  readonly cannotAccept?: string
  /** Whether the test failed in both the first and the last attempt. */
  readonly repeated: boolean
  /** The number of events, of which `events` has at most MAX_EVENTS_PER_TEST. */
  readonly eventCount: number
}

export interface Failure extends Pick<HazardText, 'lesson' | 'guide'> {
  /** The events that most likely caused the failure. */
  readonly messages: readonly string[]
  readonly advice: readonly string[]
  /** The command line that repeats the round. */
  readonly repeat: string
}

const WHOLE_SUITE =
  'A Ginkgo or gocheck suite cannot be accepted, because its tests all run under one name.'
const CHANGING_NAME =
  'A test cannot be accepted if its name differs between runs. Remove random IDs and times from it.'
const CATCH_COMMIT = 'Catch the commit error'
const MAX_EVENTS_IN_FAILURE = 3
const MAX_EVENTS_PER_TEST = 10

export function attemptOf(result: ProbedResult & Partial<Execution>): Attempt {
  const { exitCode, durationMs, stalled = false, hazards, findings, only, received = 0 } = result
  return {
    exitCode,
    durationMs,
    stalled,
    fired: firedIn(result),
    events: eventsIn(result),
    skipped: hazards.flatMap(({ skipped }) => skipped),
    notTried: hazards.flatMap(({ notTried }) => notTried ?? []),
    findings,
    ...(result.tests.tests.length > 0 && { tests: testCounts(result) }),
    ...(only && { only }),
    ...(received > 0 && { received }),
  }
}

export function wasTried({ fired, events, notTried }: Attempt): boolean {
  return events.some(tookEffect) || (fired > events.length && notTried.length === 0)
}

/** Whether any round has put its hazard to the test. Otherwise the run proves nothing. */
export function hasTried(results: readonly RoundResult[]): boolean {
  return results.some(({ outcome, attempts }) => {
    if (attempts.some(wasTried)) return true
    return outcome !== 'not-tried' && attempts.some(({ fired }) => fired > 0)
  })
}

function testCounts(result: ProbedResult): TestCounts {
  const { runners, tests } = result.tests
  const reached = result.hazards.map(({ kind }): [HazardKind, HazardCoverage | null] => {
    const hazards = result.hazards.filter((one) => one.kind === kind)
    return [kind, coverageOf({ ...result, hazards })]
  })
  return {
    runners,
    ran: tests.filter(({ status }) => status !== 'skipped').length,
    failed: tests.filter(({ status }) => status === 'failed').length,
    reached: Object.fromEntries(reached),
  }
}

export function calmResult(attempt: Attempt, isInterrupted: boolean): RoundResult {
  const outcome = isInterrupted ? 'interrupted' : attempt.exitCode === 0 ? 'passed' : 'failed'
  return { name: 'calm', hazard: null, outcome, reason: null, attempts: [attempt] }
}

export function untriedResult({ name, hazard }: PlannedRound, reason: string): RoundResult {
  return { name, hazard, outcome: 'not-tried', reason, attempts: [] }
}

/**
 * `judged` has one attempt that did not fail, or the failed first attempt and its repetitions. Of
 * these, only the last counts, because an inconclusive repetition of single tests may precede it.
 */
export function hazardResult(
  { name, hazard }: PlannedRound,
  judged: readonly Judgement[],
  repeat: string,
): RoundResult {
  const attempts = judged.map(({ execution }) => attemptOf(execution))
  const counted = [...new Set([judged[0]!, judged.at(-1)!])]
  const failedTests = failedTestsOf(counted)
  const problems = [
    ...new Map(
      counted.flatMap((it) => it.problems).map((it) => [it.name + it.message, it]),
    ).values(),
  ]
  const result = (outcome: RoundOutcome, reason: string | null): RoundResult => {
    return { name, hazard, outcome, reason, attempts, failedTests, problems }
  }
  const first = attempts[0]!
  const last = attempts.at(-1)!
  const hasFailed = hasFailedTwice(judged[0]!, judged.at(-1)!)
  if (hasFailed && first.fired > 0 && last.fired > 0) {
    const own = failedTests.flatMap(({ accepted, events }) => (accepted ? [] : events))
    const events = own.length > 0 ? own : last.events
    return { ...result('failed', null), failure: failureOf(events, failedTests, repeat) }
  }
  if (hasFailed) {
    const when = first.fired + last.fired === 0 ? 'never fired' : 'fired in only one attempt'
    return result(
      'inconclusive',
      `The command failed in both attempts, but the hazard ${when}, so the failures may have ` +
        'another cause. Check whether the tests are flaky or depend on files or data from an ' +
        'earlier run.',
    )
  }
  if (judged[0]!.outcome === 'accepted') return result('accepted', null)
  const again = judged.at(-1)!.outcome === 'accepted' ? 'had only accepted failures' : 'passed'
  const repetition =
    first.fired > 0
      ? `The command failed after the hazard fired, but ${again} when it was repeated.`
      : `The first attempt failed although the hazard had not fired. The repetition ${again}.`
  if (last.fired === 0) {
    const reasons = first === last ? [] : [repetition, 'The hazard did not fire in the repetition.']
    return result('not-tried', [...reasons, ...last.notTried].join(' '))
  }
  if (first === last)
    return wasTried(last) ? result('passed', null) : result('not-tried', last.notTried.join(' '))
  return result('flaky', `${repetition} ${possibleCauses(hazard, first)}`)
}

/** A test gets its most serious failure, because one bug can fail it in different ways. */
function failedTestsOf(judged: readonly Judgement[]): FailedTest[] {
  const names = new Set(judged.flatMap(({ tests }) => tests.map(({ test }) => test.name)))
  const failed = [...names].map((name): FailedTest => {
    const failures = judged.flatMap(({ tests }) => tests.filter(({ test }) => test.name === name))
    const worst = failures.reduce(worseFailure)
    const { execution } = judged.find(({ tests }) => tests.includes(worst))!
    const { events, ...origin } = eventsOfTest(worst.test, execution)
    return {
      name,
      verdict: worst.verdict,
      ...worst.failure,
      accepted: failures.every(({ isAccepted }) => isAccepted),
      ...(worst.isNew && failures.length < judged.length && { cannotAccept: CHANGING_NAME }),
      ...(worst.test.isSuite && { cannotAccept: WHOLE_SUITE }),
      repeated: failures.length > 1,
      ...origin,
      eventCount: events.length,
      events: events.slice(0, MAX_EVENTS_PER_TEST),
    }
  })
  const rank = ({ verdict, repeated }: FailedTest): number =>
    (verdict === 'broke' ? 0 : 2) + (repeated ? 0 : 1)
  return failed.sort((a, b) => rank(a) - rank(b))
}

/** Explains why an attempt may have failed although its repetition passed. */
function possibleCauses(hazard: RoundHazard, { fired }: Attempt): string {
  if (fired > 0) return 'A test may be flaky, or a bug may depend on timing.'
  if (hazard !== 'redeliver') return 'A test may be flaky.'
  return (
    'A test may be flaky, or its timeout may be too short. Records can arrive later than usual ' +
    'in the redeliver round, even if Samsa has not redelivered any yet.'
  )
}

/** `events` is not empty. */
export function failureOf(
  events: readonly HazardEvent[],
  tests: readonly FailedTest[],
  repeat: string,
): Failure {
  const distinct = new Map(events.map((event) => [event.message, event]))
  const shown = sortByLikelyCause([...distinct.values()]).slice(0, MAX_EVENTS_IN_FAILURE)
  // Harmless events add no advice if there is a suspect one.
  const suspect = shown.filter(({ outcome }) => SUSPECTS.includes(outcome))
  const { lesson, guide } = HAZARD_TEXTS[shown[0]!.kind]
  const advice = [...new Set((suspect.length > 0 ? suspect : shown).map((one) => one.advice))]
  // If a later test polls the same consumer, the broker cannot see that the error was not caught.
  if (tests.some(failedOnRejectedCommit) && !advice.some((text) => text.startsWith(CATCH_COMMIT))) {
    advice.unshift(`${CATCH_COMMIT} and keep polling.`)
  }
  return {
    messages: shown.map(({ message }) => message),
    advice,
    repeat,
    lesson,
    guide,
  }
}

function failedOnRejectedCommit({ verdict, accepted, message, events }: FailedTest): boolean {
  const wasRejected = events.some(({ commitError }) => commitError !== undefined)
  return verdict === 'broke' && !accepted && wasRejected && /commit|unknown.?member/i.test(message)
}
