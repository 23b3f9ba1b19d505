// Decides which differences in the application's output are worth a warning. Many suites write
// different records in each run, so a topic counts only if its calm output has been reproduced.
//
// If no round has reproduced it, the calm round runs once more. --chaos-basic and --chaos-quick
// skip that repetition. They then report only copies of a record or key that the calm round wrote
// once, and new records in a --may-repeat topic.
import {
  compareOutput,
  isReproduced,
  type OutputDifference,
  type TopicComparison,
} from '../../../testing/hazards/output/output-comparison.ts'
import type { ProbedResult } from '../with-probes.ts'
import type { PlayedRound } from './stale-entries.ts'
import { mayHaveRepeated } from './suggestions.ts'
import { firedIn } from './verdict.ts'

export interface OutputWarning extends OutputDifference {
  /** The name of the round. */
  readonly round: string
  /** Whether the additional records may be copies that --may-repeat allows. */
  readonly mayBeCopies: boolean
}

export interface OutputCandidate extends TopicComparison, OutputWarning {
  /** Whether any other execution wrote the same records to the topic as the calm round. */
  readonly isRepeatable: boolean
}

/**
 * `calmRuns` has the calm round, and its repetition if there was one. `uncompared` are executions
 * whose output may differ, but may also reproduce that of the calm round.
 */
export function outputCandidates(
  calmRuns: readonly ProbedResult[],
  played: readonly PlayedRound[],
  uncompared: readonly ProbedResult[] = [],
): OutputCandidate[] {
  const [calm = [], ...repeated] = calmRuns.map(({ output = [] }) => output)
  const rounds = played.map(({ round, judged }) => ({
    round: round.name,
    runs: judged.filter(({ execution }) => execution.only === undefined),
  }))
  const outputs = rounds.flatMap(({ runs }) => runs.map(({ execution }) => execution.output ?? []))
  const witnesses =
    repeated.length > 0 ? repeated : [...outputs, ...uncompared.map(({ output = [] }) => output)]
  const candidates = rounds.flatMap(({ round, runs }) => {
    const [first = [], ...others] = runs
      .filter(({ execution }) => firedIn(execution) > 0)
      .map(({ execution, outcome }) =>
        // A test that fails ends early, so records are missing for that reason alone.
        compareOutput(calm, execution.output ?? []).filter(
          ({ records, calmRecords }) => outcome === 'passed' || records > calmRecords,
        ),
      )
    return first
      .filter(({ topic }) => others.every((list) => list.some((one) => one.topic === topic)))
      .map((difference) => {
        const isRepeatable = witnesses.some((other) => isReproduced(difference.topic, calm, other))
        const mayBeCopies =
          difference.change === 'more' &&
          runs.some(({ execution }) => mayHaveRepeated(execution, difference.topic))
        return { ...difference, round, isRepeatable, mayBeCopies }
      })
  })
  // Other contents in every round are random, and not worth a repetition of the calm round.
  const isRandom = (topic: string): boolean =>
    rounds.length > 2 &&
    candidates.filter((one) => one.topic === topic && one.change === 'different').length ===
      rounds.length
  return candidates.filter(({ topic, isRepeatable }) => isRepeatable || !isRandom(topic))
}

export function warningOf(candidate: OutputCandidate): OutputWarning {
  const { round, topic, change, records, calmRecords, message, mayBeCopies } = candidate
  return { round, topic, change, records, calmRecords, message, mayBeCopies }
}
