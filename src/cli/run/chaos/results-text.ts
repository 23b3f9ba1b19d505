// Formats the results of a chaos run for one screen of 80 columns. Commands to copy are not split.
import type { Finding, Warning } from '../../../telemetry/finding.ts'
import { notice } from '../../shared/notice.ts'
import { findingsText, warningsText } from '../summary.ts'
import { brokerVerdictLines } from './broker-verdict-text.ts'
import { failedTestLines } from './failed-test-text.ts'
import { failureLines, type FailureOptions, kindsOf } from './failure-text.ts'
import { isJudgedByBroker } from './hazard-texts.ts'
import { type Attempt, hasTried, type RoundResult } from './round-result.ts'
import { headlines, noteLines } from './round-text.ts'
import { acceptanceText, outputText, type SummaryOptions, totalsText } from './run-summary-text.ts'
import { type Detail, fitToScreen, FULL_DETAIL } from './screen.ts'
import { notesText } from './suggestions-text.ts'

export interface ResultsOptions extends SummaryOptions, FailureOptions {
  /** The warnings of the calm round. */
  readonly warnings: readonly Warning[]
}

/** `results` starts with the calm round, which has no hazard. */
export function resultsText(results: readonly RoundResult[], options: ResultsOptions): string {
  const calm = results[0]!
  if (calm.outcome === 'failed') return failedCalmText(calm.attempts[0]!, options.warnings)
  return fitToScreen((detail) => screenText(results, options, detail))
}

function failedCalmText({ findings, exitCode }: Attempt, warnings: readonly Warning[]): string {
  const problem =
    `The command failed with exit code ${exitCode} in the calm round (without hazards), so ` +
    'Samsa skipped the other rounds.'
  const isExplained = findings.length > 0 || warnings.some(({ kind }) => kind === 'removed-version')
  const advice = isExplained
    ? 'Start with the fixes above.'
    : 'If it already does, try --no-probes, with which Samsa loads nothing into its processes.'
  return (
    calmFindingsText(findings, warnings, FULL_DETAIL) +
    notice(`${problem} Make the command pass without chaos options first. ${advice}`)
  )
}

function screenText(
  results: readonly RoundResult[],
  options: ResultsOptions,
  detail: Detail,
): string {
  const calmFindings = results[0]!.attempts[0]!.findings
  // The most serious result is always explained, with its fix.
  const firstDetail = { ...detail, causes: Math.max(1, detail.causes), hasAdvice: true }
  const lines = results
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .flatMap((result, i) =>
      roundLines(result, calmFindings, options, i === 0 ? firstDetail : detail),
    )
  const hasFailed = results.some(({ failure }) => failure !== undefined)
  const hasMoreDetails = hasFailed || !detail.hasBackground
  return [
    `\n${notice('Results')}${lines.join('\n')}\n`,
    outputText(options, detail, lines),
    calmFindingsText(calmFindings, options.warnings, detail),
    acceptanceText(options, detail),
    notesText(hasFailed ? { ...options, nonIdempotentProducers: [] } : options),
    nextStepText(results, options),
    hasMoreDetails ? notice('For all details, use --report FILE or --trace DIR.') : '',
    totalsText(results.slice(1), options),
  ].join('')
}

/** Lost records come first, then broken tests, then the other rounds that fail the run. */
function rankOf({ outcome, hazard, failedTests = [], problems = [] }: RoundResult): number {
  if (outcome === 'failed') {
    if (isJudgedByBroker(hazard)) return 0
    const unaccepted = [...failedTests.filter(({ accepted }) => !accepted), ...problems]
    return unaccepted.some(({ verdict }) => verdict === 'broke') ? 1 : 2
  }
  return outcome === 'inconclusive' ? 3 : 4
}

function roundLines(
  result: RoundResult,
  calmFindings: readonly Finding[],
  options: ResultsOptions,
  detail: Detail,
): string[] {
  return [
    ...headlines(result, detail),
    ...noteLines(result, detail),
    ...failedTestLines(result, detail),
    ...brokerVerdictLines(result, options.accepted.file, detail),
    ...failureLines(result, calmFindings, options, detail),
  ]
}

function calmFindingsText(
  findings: readonly Finding[],
  warnings: readonly Warning[],
  detail: Detail,
): string {
  if (detail.hasBackground) return findingsText(findings) + warningsText(warnings)
  const kinds = kindsOf([...findings, ...warnings])
  return kinds === '' ? '' : notice(`Findings and warnings in the calm round: ${kinds}`)
}

/** Suggests another hazard after a run of --chaos-basic that has left nothing to fix. */
function nextStepText(results: readonly RoundResult[], { plan }: ResultsOptions): string {
  const needsAttention = results.some(({ outcome }) =>
    ['failed', 'inconclusive', 'interrupted'].includes(outcome),
  )
  if (plan?.isBasic !== true || needsAttention || !hasTried(results)) return ''
  return notice(
    'Next step: try --chaos-only gaps if your code calculates with offsets, or if a topic has a ' +
      'transactional producer in production.',
  )
}
