// Finds the entries of the accepted file that no longer apply.
//
// Samsa lists these entries, but never removes them.
import type { ProbedResult } from '../with-probes.ts'
import type { AcceptedEntry } from './accepted-file.ts'
import type { PlannedRound } from './chaos-options.ts'
import type { Judgement } from './verdict.ts'

export interface StaleEntry extends Pick<AcceptedEntry, 'test' | 'hazard'> {
  /** 'not-run' means that the test was renamed, removed, or not selected in this run. */
  readonly reason: 'passes' | 'not-run'
}

export interface PlayedRound {
  readonly round: PlannedRound
  readonly judged: readonly Judgement[]
}

/** Lists an entry only if its hazard has fired in this run. */
export function staleEntries(
  entries: readonly AcceptedEntry[],
  calm: ProbedResult,
  played: readonly PlayedRound[],
): StaleEntry[] {
  const known = new Set(calm.tests.tests.map(({ name }) => name))
  if (known.size === 0) return []
  return entries.flatMap(({ test, hazard }): StaleEntry[] => {
    const own = played.filter(({ round }) => round.hazard === hazard)
    // The combined round tries only one half of 'skew'.
    const combined = played.filter(
      ({ round }) => hazard !== 'skew' && round.rules.some(({ kind }) => kind === hazard),
    )
    const executions = (own.length > 0 ? own : combined)
      .flatMap(({ judged }) => judged.map(({ execution }) => execution))
      .filter(({ only }) => only === undefined)
    const hasFired = executions
      .flatMap(({ hazards }) => hazards)
      .some(({ kind, fired }) => fired > 0 && (kind === hazard || hazard === 'combined'))
    const results = executions.map(({ tests }) => tests.tests.filter(({ name }) => name === test))
    if (!hasFired || results.flat().some(({ status }) => status === 'failed')) return []
    // A test with subtests is listed only when it fails.
    const isParent = [...known].some(
      (name) => name.startsWith(`${test}/`) || name.startsWith(`${test} > `),
    )
    if (isParent) return [{ test, hazard, reason: 'passes' }]
    if (!known.has(test)) return [{ test, hazard, reason: 'not-run' }]
    const passes = results.every((list) => list.some(({ status }) => status === 'passed'))
    return passes ? [{ test, hazard, reason: 'passes' }] : []
  })
}
