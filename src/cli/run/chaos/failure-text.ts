// Formats the explanation of a failed chaos round: its causes, the fix, and how to repeat it.
import { joinShortened, plural } from '../../../../base/number-text.ts'
import { type Finding, formatFinding, type Warning } from '../../../telemetry/finding.ts'
import type { RoundHazard } from './chaos-options.ts'
import { paragraph } from './failed-test-text.ts'
import { isJudgedByBroker } from './hazard-texts.ts'
import type { Failure, RoundResult } from './round-result.ts'
import type { Detail } from './screen.ts'
import { suggestionLines } from './suggestions-text.ts'

export interface FailureOptions {
  /** The command with which the user starts Samsa. */
  readonly program: string
  /** Returns the line that repeats a hazard in PowerShell, if the usual one does not work there. */
  readonly inPowerShell?: (hazard: RoundHazard) => string | undefined
}

const INDENT = '    '

/** Returns no lines if the round has not failed, or if the screen has no room for causes. */
export function failureLines(
  result: RoundResult,
  calmFindings: readonly Finding[],
  options: FailureOptions,
  detail: Detail,
): string[] {
  const { failure, failedTests = [] } = result
  if (failure === undefined || detail.causes === 0) return []
  const paragraphs = [
    ...new Set(failedTests.flatMap(({ cannotAccept }) => cannotAccept ?? [])),
    ...causesOfRound(result, failure, detail),
    ...testsThatPassedAlone(result, detail),
    ...fixes(result, failure, detail),
  ]
  return [
    ...paragraphs.flatMap((text) => paragraph(text)),
    ...suggestionLines(result, detail),
    ...referenceLines(result, failure, options, detail),
    ...newFindingLines(result, calmFindings, detail),
  ]
}

/** Quotes the hazard's events, unless a failed test or a verdict of the broker shows its own. */
function causesOfRound(result: RoundResult, failure: Failure, detail: Detail): string[] {
  const { hazard, failedTests = [], attempts } = result
  if (isJudgedByBroker(hazard) || failedTests.some(({ accepted }) => !accepted)) return []
  const texts = failure.messages.slice(0, detail.causes)
  const hidden = attempts.at(-1)!.fired - texts.length
  if (hidden > 0)
    texts.push(`${plural(hidden, 'more event')} not shown. Any of them may be the cause.`)
  if (attempts[0]!.tests === undefined)
    texts.unshift('Samsa got no results from a test runner, so it judged the whole command.')
  return texts
}

function testsThatPassedAlone({ attempts }: RoundResult, detail: Detail): string[] {
  const names = attempts.flatMap(({ only = [], tests }) => (tests?.failed === 0 ? only : []))
  if (names.length === 0) return []
  const list = joinShortened([...new Set(names)], detail.items)
  return [`These tests passed alone, so they may depend on an earlier test or run: ${list}.`]
}

function fixes(
  { hazard, suggestions }: RoundResult,
  { advice }: Failure,
  detail: Detail,
): string[] {
  if (!detail.hasAdvice) return []
  // The tests' own readers and producers fail under a hazard too, and that is no bug.
  const isApplication = hazard === 'failed-send' || suggestions?.hitOnlyApplication
  const label = isApplication
    ? 'Probable fix'
    : "If the client is the application's and not a test's"
  return advice.slice(0, detail.causes).map((text) => `${label}: ${text}`)
}

/** Returns the command that repeats the round, and further reading. */
function referenceLines(
  { hazard }: RoundResult,
  { repeat, lesson, guide }: Failure,
  options: FailureOptions,
  detail: Detail,
): string[] {
  const inPowerShell = hazard === null ? undefined : options.inPowerShell?.(hazard)
  const lessonText = `Lesson: ${lesson.number}, "${lesson.title}" (${options.program} learn)`
  return [
    `${INDENT}Repeat: ${repeat}`,
    ...(inPowerShell === undefined ? [] : [`${INDENT}Repeat in PowerShell: ${inPowerShell}`]),
    ...(detail.hasBackground ? paragraph(lessonText) : []),
    `${INDENT}Guide: ${guide}`,
  ]
}

/** Lists the findings that the calm round did not have, because they may explain the failure. */
function newFindingLines(
  { attempts }: RoundResult,
  calm: readonly Finding[],
  detail: Detail,
): string[] {
  const { findings } = attempts.at(-1)!
  const added = findings.filter(
    ({ kind, topic }) => !calm.some((known) => known.kind === kind && known.topic === topic),
  )
  if (added.length === 0) return []
  if (!detail.hasBackground) return paragraph(`Findings in this round: ${kindsOf(added)}`)
  const list = added.map((finding) => formatFinding(finding, `${INDENT}  `))
  return [`${INDENT}Findings in this round:`, ...list]
}

export function kindsOf(findings: readonly (Finding | Warning)[]): string {
  return [...new Set(findings.map(({ kind }) => kind))].join(', ')
}
