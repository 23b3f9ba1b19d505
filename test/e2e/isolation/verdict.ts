// Decides whether the wrong runs of the isolation check show a bug in Samsa.
import type { Outcome } from './suite.ts'

export type Verdict = 'right' | 'warned' | 'client' | 'unexplained'

const MAX_EXPLAINED_SHARE = 0.01

/**
 * Matches the log of an application whose client library fails in the same way on Apache Kafka.
 * Add an entry only after reproducing it there, and describe it in README.md.
 */
const CLIENT_FAILURES: readonly RegExp[] = [
  /\[ServerKafka\].* Crash: \w+: Failed to find group coordinator/,
]

export function verdictOf({ differences, hasWarned, log }: Outcome): Verdict {
  if (differences.length === 0) return 'right'
  if (CLIENT_FAILURES.some((pattern) => log.some((line) => pattern.test(line)))) return 'client'
  return hasWarned ? 'warned' : 'unexplained'
}

export function summarize(outcomes: readonly Outcome[]) {
  const [unexplained, warned, client] = ['unexplained', 'warned', 'client'].map(
    (verdict) => outcomes.filter((one) => verdictOf(one) === verdict).length,
  )
  const allowed = Math.ceil(outcomes.length * MAX_EXPLAINED_SHARE)
  return {
    hasPassed: unexplained === 0 && warned + client <= allowed,
    text:
      `Unexplained: ${unexplained} (limit 0)\n` +
      `After the reset's warning: ${warned}, client failures: ${client} (limit ${allowed} together)`,
  }
}
