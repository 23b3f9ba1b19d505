// Withdraws the blame from a hazard if the other executions show that its tests fail anyway.
import type { FailedTest, RoundResult } from './round-result.ts'
import { eventsIn } from './test-events.ts'
import { type Execution, firedIn } from './verdict.ts'

/** A real failure that needs an earlier test alternates too, but only within its own round. */
const MIN_ALTERNATING_EXECUTIONS = 6

/** `executions` are all executions of the run, in order. */
export function reassessFailures(
  result: RoundResult,
  executions: readonly Execution[],
): RoundResult {
  const { name, hazard, outcome, attempts, failedTests = [], problems = [] } = result
  const fresh = failedTests.filter(({ accepted }) => !accepted)
  if (
    outcome !== 'failed' ||
    fresh.length === 0 ||
    problems.some(({ verdict }) => verdict !== null)
  )
    return result
  const rest = fresh.filter((test) => !executions.some((one) => failsUndisturbed(test, one)))
  if (!rest.every((test) => alternates(test, executions))) return result
  const when = rest.length === 0 ? 'when no hazard had fired' : 'in every second execution'
  const reason = `The same tests failed ${when}. Check whether they depend on files or data from an earlier run.`
  return { name, hazard, outcome: 'inconclusive', reason, attempts, failedTests, problems }
}

function failsUndisturbed({ name, kind }: FailedTest, execution: Execution): boolean {
  // 'redeliver' holds records back before it fires, and a test may be unable to run alone.
  if (execution.only || execution.hazards.some((one) => one.kind === 'redeliver')) return false
  const test = execution.tests.tests.findLast((one) => one.name === name)
  if (test?.failure?.kind !== kind) return false
  const end = test.span?.end ?? Infinity
  return eventsIn(execution).filter(({ time }) => time > end).length === firedIn(execution)
}

function alternates({ name }: FailedTest, executions: readonly Execution[]): boolean {
  const statuses = executions
    .map(({ tests }) => tests.tests.findLast((one) => one.name === name)?.status ?? 'skipped')
    .filter((status) => status !== 'skipped')
  return (
    statuses.length >= MIN_ALTERNATING_EXECUTIONS &&
    statuses.every((status, i) => status !== statuses[i - 1])
  )
}
