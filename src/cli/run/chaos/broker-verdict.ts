// Judges the rounds of 'failed-send' and 'malformed' by the clients' requests. These hazards fail
// the tests of correct applications too, so a failed test does not fail the round.
import type { HazardEvent, HazardOutcome } from '../../../testing/hazards/hazard.ts'
import { maskedTopic } from '../../../testing/output/masking.ts'
import type { PlannedRound } from './chaos-options.ts'
import { attemptOf, failureOf, type RoundOutcome, type RoundResult } from './round-result.ts'
import { eventsIn } from './test-events.ts'
import type { Baseline, Execution } from './verdict.ts'

/** The verdict on one event. Also a part of `--report`. */
export interface BrokerVerdict {
  readonly verdict: 'lost' | 'stuck' | 'undecided' | 'safe'
  /** The topic of the rejected write or of the malformed record. */
  readonly topic: string
  readonly accepted: boolean
  readonly event: HazardEvent
}

type Evidence = Pick<Baseline, 'calm' | 'accepted'>

const SAFE: readonly HazardOutcome[] = ['resent', 'dead-lettered', 'stopped', 'got-past']

export function brokerVerdicts(
  execution: Execution,
  { calm, accepted }: Evidence,
): BrokerVerdict[] {
  return eventsIn(execution).map((event) => {
    const topic = event.rejected?.topic ?? event.topic
    const harm = event.outcome === 'lost' ? 'lost' : isStuck(event, execution, calm) && 'stuck'
    const verdict = harm || (SAFE.includes(event.outcome) ? 'safe' : 'undecided')
    return {
      verdict,
      topic,
      accepted: Boolean(harm) && accepted.acceptsTopic(topic, event.kind),
      event,
    }
  })
}

export function isNewHarm({ verdict, accepted }: BrokerVerdict): boolean {
  return !accepted && (verdict === 'lost' || verdict === 'stuck')
}

/** `executions` has a repetition if the first execution showed new harm. */
export function brokerResult(
  { name, hazard }: PlannedRound,
  executions: readonly Execution[],
  evidence: Evidence,
  repeat: string,
): RoundResult {
  const attempts = executions.map(attemptOf)
  const [first = [], again = []] = executions.map((one) => brokerVerdicts(one, evidence))
  const result = (outcome: RoundOutcome, reason: string | null = null): RoundResult => {
    return { name, hazard, outcome, reason, attempts, brokerVerdicts: first }
  }
  const harmful = first.filter(isNewHarm).map(({ event }) => event)
  if (again.some(isNewHarm)) return { ...result('failed'), failure: failureOf(harmful, [], repeat) }
  if (harmful.length > 0) {
    return result(
      'flaky',
      'The repetition did not confirm this result, so it may depend on timing.',
    )
  }
  if (first.length === 0) return result('not-tried', [...new Set(attempts[0]!.notTried)].join(' '))
  if (first.some(({ verdict }) => verdict === 'undecided')) {
    return result('undecided', 'The requests prove neither a bug nor a correct reaction.')
  }
  return result(first.some(({ accepted }) => accepted) ? 'accepted' : 'passed')
}

/**
 * A missing commit proves nothing if the group does not commit in the calm round either, or if the
 * tests got what they waited for and so may have ended before an auto-commit.
 */
function isStuck(event: HazardEvent, execution: Execution, calm: Baseline['calm']): boolean {
  const { exitCode, stalled, tests } = execution
  if (event.outcome !== 'not-committed') return false
  if (exitCode === 0 && !stalled && tests.tests.every(({ status }) => status !== 'failed'))
    return false
  return (calm.topicUses ?? []).some(
    ({ use, name, topic }) =>
      use === 'commits' &&
      maskedTopic(name) === maskedTopic(event.group ?? '') &&
      maskedTopic(topic) === maskedTopic(event.topic),
  )
}
