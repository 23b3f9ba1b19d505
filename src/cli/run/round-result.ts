// Decides the outcome of a round from its attempts. These types are also the format of `--report`,
// which docs/chaos.md describes, so their fields must stay.
import type { Finding } from '../../telemetry/finding.ts'
import type {
  HazardEvent,
  HazardKind,
  HazardOutcome,
  HazardSkip,
} from '../../testing/hazards/hazard.ts'
import type { AttemptResult } from './attempt.ts'
import type { PlannedRound } from './chaos-options.ts'
import { HAZARD_TEXTS, type HazardText } from './hazard-texts.ts'

/**
 * - `'failed'`: the calm round failed, or both attempts failed and the hazard fired in both.
 * - `'inconclusive'`: both attempts failed, at least one of them without the hazard firing.
 * - `'flaky'`: the first attempt failed, and the second passed although the hazard fired.
 * - `'not-tried'`: the last attempt passed without the hazard firing, or there was no attempt.
 */
export type RoundOutcome =
  | 'passed'
  | 'failed'
  | 'inconclusive'
  | 'flaky'
  | 'not-tried'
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
}

export interface RoundResult {
  readonly name: string
  /** The injected hazard, or null for the calm round, which runs without a hazard. */
  readonly hazard: HazardKind | null
  readonly outcome: RoundOutcome
  /** Explains the outcomes 'not-tried', 'inconclusive' and 'flaky', and is null otherwise. */
  readonly reason: string | null
  readonly attempts: readonly Attempt[]
  /** Present if the round failed because of its hazard. */
  readonly failure?: Failure
}

export interface Failure extends Pick<HazardText, 'lesson' | 'guide'> {
  /** The events that most likely caused the failure. */
  readonly messages: readonly string[]
  readonly advice: readonly string[]
  /** The command line that repeats the round. */
  readonly repeat: string
}

const MAX_EVENTS_IN_FAILURE = 3

/** The outcomes of events that often fail a test, the most harmful first. */
const SUSPECTS: readonly HazardOutcome[] = [
  'never-came-back',
  'written-twice',
  'not-retried',
  'overtaken',
  'redelivered',
]

export function attemptOf(result: AttemptResult, stalled = false): Attempt {
  const { exitCode, durationMs, hazards, findings } = result
  return {
    exitCode,
    durationMs,
    stalled,
    fired: hazards.reduce((sum, { fired }) => sum + fired, 0),
    events: hazards.flatMap(({ events }) => events),
    skipped: hazards.flatMap(({ skipped }) => skipped),
    notTried: hazards.flatMap(({ notTried }) => notTried ?? []),
    findings,
  }
}

/**
 * A stalled attempt counts as failed whatever its exit code, because a command that handles SIGTERM
 * may exit with 0 when Samsa stops it.
 */
export function hasFailed({ exitCode, stalled }: Attempt): boolean {
  return exitCode !== 0 || stalled
}

export function calmResult(attempt: Attempt, isInterrupted: boolean): RoundResult {
  const outcome = isInterrupted ? 'interrupted' : hasFailed(attempt) ? 'failed' : 'passed'
  return { name: 'calm', hazard: null, outcome, reason: null, attempts: [attempt] }
}

export function untriedResult({ name, hazard }: PlannedRound, reason: string): RoundResult {
  return { name, hazard, outcome: 'not-tried', reason, attempts: [] }
}

/** `attempts` has one attempt that passed, or two of which the first failed. */
export function hazardResult(
  { name, hazard }: PlannedRound,
  attempts: readonly Attempt[],
  repeat: string,
): RoundResult {
  const result = (outcome: RoundOutcome, reason: string | null): RoundResult => {
    return { name, hazard, outcome, reason, attempts }
  }
  const [first, last] = [attempts[0]!, attempts.at(-1)!]
  if (hasFailed(last) && first.fired > 0 && last.fired > 0) {
    return { ...result('failed', null), failure: failureOf(hazard, last.events, repeat) }
  }
  if (hasFailed(last)) {
    const when = first.fired + last.fired === 0 ? 'never fired' : 'fired in only one attempt'
    return result(
      'inconclusive',
      `The command failed in both attempts, but the hazard ${when}, so the failures may have ` +
        'another cause. Check whether the tests are flaky or depend on files or data from an ' +
        'earlier run.',
    )
  }
  const repetition =
    first.fired > 0
      ? 'The command failed after the hazard fired, but passed on the second attempt.'
      : 'The first attempt failed although the hazard had not fired. The second attempt passed.'
  if (last.fired === 0) {
    const reasons =
      first === last ? [] : [repetition, 'The hazard did not fire on the second attempt.']
    return result('not-tried', [...reasons, ...last.notTried].join(' '))
  }
  if (first === last) return result('passed', null)
  return result('flaky', `${repetition} ${possibleCauses(hazard, first)}`)
}

/** Explains why an attempt may have failed although its repetition passed. */
function possibleCauses(hazard: HazardKind, { fired }: Attempt): string {
  if (fired > 0) return 'A test may be flaky, or a bug may depend on timing.'
  if (hazard !== 'redeliver') return 'A test may be flaky.'
  return (
    'A test may be flaky, or its timeout may be too short. Records can arrive later than usual ' +
    'in the redeliver round, even if Samsa has not redelivered any yet.'
  )
}

function failureOf(hazard: HazardKind, events: readonly HazardEvent[], repeat: string): Failure {
  const rank = ({ outcome }: HazardEvent): number =>
    SUSPECTS.includes(outcome) ? SUSPECTS.indexOf(outcome) : SUSPECTS.length
  const distinct = new Map(events.map((event) => [event.message, event]))
  const shown = [...distinct.values()]
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, MAX_EVENTS_IN_FAILURE)
  // Harmless events add no advice if there is a suspect one.
  const suspect = shown.filter(({ outcome }) => SUSPECTS.includes(outcome))
  const { lesson, guide } = HAZARD_TEXTS[hazard]
  return {
    messages: shown.map(({ message }) => message),
    advice: [...new Set((suspect.length > 0 ? suspect : shown).map(({ advice }) => advice))],
    repeat,
    lesson,
    guide,
  }
}
