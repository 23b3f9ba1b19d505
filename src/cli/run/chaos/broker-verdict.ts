// Judges the rounds of 'failed-send' and 'malformed' by the clients' requests. These hazards fail
// the tests of correct applications too, so a failed test does not fail the round.
import type { HazardEvent, HazardOutcome } from '../../../testing/hazards/hazard.ts'
import { maskedTopic } from '../../../testing/records/masking.ts'
import type { OutputTrial } from './broker-round.ts'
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

export type Evidence = Pick<Baseline, 'calm' | 'accepted'>

const MAX_REASONS = 3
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

interface Trials {
  /** Each has one execution, and its repetition if it showed new harm. */
  readonly trials: readonly (readonly Execution[])[]
  readonly outputs: readonly OutputTrial[]
}

export function brokerResult(
  { name, hazard }: PlannedRound,
  { trials, outputs }: Trials,
  evidence: Evidence,
  repeat: string,
): RoundResult {
  const attempts = trials.flat().map(attemptOf)
  const judged = trials.map((trial) => trial.map((one) => brokerVerdicts(one, evidence)))
  const confirmed = judged.flatMap(([verdicts, again]) => (again?.some(isNewHarm) ? verdicts! : []))
  const first = judged.flatMap(([verdicts]) => verdicts!)
  const result = (outcome: RoundOutcome, reason: string | null = null): RoundResult => {
    const withOutputs = outputs.length > 0 && { outputs }
    return { name, hazard, outcome, reason, attempts, brokerVerdicts: first, ...withOutputs }
  }
  const unconfirmed = first.filter((one) => isNewHarm(one) && !confirmed.includes(one))
  const [doubted] = unconfirmed
  const [, repeated] = judged.find(([verdicts]) => doubted && verdicts!.includes(doubted)) ?? []
  const doubt =
    doubted === undefined ? null : unconfirmedText(doubted.topic, repeated?.length === 0)
  const harmful = confirmed.filter(isNewHarm).map(({ event }) => event)
  if (harmful.length > 0)
    return { ...result('failed', doubt), failure: failureOf(harmful, [], repeat) }
  if (doubt !== null) return result('flaky', doubt)
  if (first.length === 0) {
    const reasons = (outputs.length > 0 ? outputs : attempts).flatMap((one) => one.notTried ?? [])
    return result('not-tried', [...new Set(reasons)].slice(0, MAX_REASONS).join(' '))
  }
  if (first.some(({ verdict }) => verdict === 'undecided')) {
    return result('undecided', 'The requests prove neither a bug nor a correct reaction.')
  }
  return result(first.some(({ accepted }) => accepted) ? 'accepted' : 'passed')
}

function unconfirmedText(topic: string, wasNotTried: boolean): string {
  return wasNotTried
    ? `The result for ${topic} is unconfirmed, because the hazard did not fire in the repetition. ` +
        'Treat it as a lead, and run the round again.'
    : `The repetition did not confirm the result for ${topic}, so it may depend on timing.`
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
