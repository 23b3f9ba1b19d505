// Formats what `samsa run` prints on standard error: notices, the results of the rounds, and
// findings. Text is wrapped at 80 columns, but commands to copy and long words are not split.
import { printable } from '../../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapped } from '../../../base/wrap.ts'
import { type Finding, formatFinding } from '../../telemetry/finding.ts'
import type { HazardKind } from '../../testing/hazards/hazard.ts'
import { plural } from '../log/print.ts'
import {
  type Attempt,
  type Failure,
  hasFailed,
  type RoundOutcome,
  type RoundResult,
} from './round-result.ts'

const PREFIX = 'samsa: '
const INDENT = '    '
const MAX_SKIPS_SHOWN = 3

/** The label of each outcome. The totals list the outcomes in this order. */
const OUTCOME_WORDS: Readonly<Record<RoundOutcome, string>> = {
  failed: 'FAILED',
  inconclusive: 'INCONCLUSIVE',
  flaky: 'flaky',
  passed: 'passed',
  interrupted: 'interrupted',
  'not-tried': 'not tried',
}

export function notice(text: string): string {
  const lines = wrapped(text, TERMINAL_COLUMNS - PREFIX.length)
  return `${PREFIX}${lines.join(`\n${' '.repeat(PREFIX.length)}`)}\n`
}

export function seconds(ms: number, decimals = 1): string {
  return `${(ms / 1000).toFixed(decimals)} s`
}

/** Returns '' if there are no findings. */
export function findingsText(findings: readonly Finding[]): string {
  if (findings.length === 0) return ''
  const list = findings.map((finding) => `${formatFinding(finding)}\n`).join('')
  return notice(`${plural(findings.length, 'finding')} (see docs/findings.md)`) + list
}

/** Returns the line that repeats a hazard in PowerShell, if the usual line does not work there. */
type PowerShellCommand = (hazard: HazardKind) => string | undefined

/**
 * Formats the results of all rounds. `results` starts with the calm round, which has no hazard.
 * `program` is the command with which the user starts Samsa.
 */
export function roundsText(
  results: readonly RoundResult[],
  program: string,
  inPowerShell?: PowerShellCommand,
): string {
  const calm = results[0]!
  const findings = calm.attempts[0]!.findings
  if (calm.outcome === 'failed') {
    const { exitCode } = calm.attempts[0]!
    const problem =
      `The command failed with exit code ${exitCode} in the calm round (without hazards), so ` +
      'Samsa skipped the other rounds.'
    return (
      findingsText(findings) + notice(`${problem} Make the command pass without --chaos first.`)
    )
  }
  const lines = results.flatMap((result) => [
    ...headlines(result),
    ...details(result).flatMap(paragraph),
    ...(result.failure === undefined
      ? []
      : failureLines(result, result.failure, program, inPowerShell)),
    ...(result.failure === undefined ? [] : newFindings(result.attempts.at(-1)!, findings)),
  ])
  const table = `${notice('Results')}${lines.join('\n')}\n`
  return `\n${table}${findingsText(findings)}${notice(totals(results.slice(1)))}`
}

/** Lists each attempt of a repeated round, unless both failed with the hazard. */
function headlines({ name, hazard, outcome, attempts }: RoundResult): string[] {
  const factsOf = ({ durationMs, fired }: Attempt): string =>
    seconds(durationMs) + (hazard === null ? '' : `, fired ${plural(fired, 'time')}`)
  const isListed = attempts.length > 1 && outcome !== 'failed' && outcome !== 'interrupted'
  const facts = isListed ? [] : attempts.slice(-1).map(factsOf)
  if (attempts.length > 1) facts.push(`${attempts.length} attempts`)
  const head = `  ${name.padEnd(10)}  ${OUTCOME_WORDS[outcome].padEnd(12)}  ${facts.join(', ')}`
  const listed = (isListed ? attempts : []).map(
    (attempt, i) => `${INDENT}Attempt ${i + 1}: ${endingOf(attempt)}, ${factsOf(attempt)}`,
  )
  return [head.trimEnd(), ...listed]
}

function endingOf(attempt: Attempt): string {
  if (!hasFailed(attempt)) return 'passed'
  return attempt.stalled ? 'stopped by Samsa' : `failed with exit code ${attempt.exitCode}`
}

function details({ hazard, outcome, reason, attempts }: RoundResult): string[] {
  const last = attempts.at(-1)
  const texts = reason === null ? [] : [reason]
  if (attempts.some(({ stalled }) => stalled)) {
    texts.push('The command made no progress, so Samsa stopped it.')
  }
  if (last === undefined || (outcome !== 'passed' && outcome !== 'flaky')) return texts
  if (hazard === 'redeliver' && !last.events.some((one) => one.outcome === 'redelivered')) {
    texts.push(
      'The tests ended before Samsa could redeliver a record. In each test, wait until the ' +
        'consumer group has no lag before you check the results.',
    )
  }
  const missed = [...new Set([...last.skipped.map(({ message }) => message), ...last.notTried])]
  return [...texts, ...missed.slice(0, MAX_SKIPS_SHOWN).map((text) => `Not tried: ${text}`)]
}

function failureLines(
  { hazard }: RoundResult,
  failure: Failure,
  program: string,
  inPowerShell: PowerShellCommand | undefined,
): string[] {
  const alternative = hazard === null ? undefined : inPowerShell?.(hazard)
  const { messages, advice, repeat, lesson, guide } = failure
  const texts = [...messages, ...advice.map((text) => `Probable fix: ${text}`)]
  if (hazard === 'redeliver' || hazard === 'lost-ack') {
    texts.push(
      'If the affected client belongs to your test code and not to the application, exempt ' +
        'it from hazards with --spare CLIENT_ID.',
    )
  }
  return [
    ...texts.flatMap(paragraph),
    `${INDENT}Repeat: ${repeat}`,
    ...(alternative === undefined ? [] : [`${INDENT}Repeat in PowerShell: ${alternative}`]),
    ...paragraph(`Lesson: ${lesson.number}, "${lesson.title}" (${program} learn)`),
    `${INDENT}Guide: ${guide}`,
  ]
}

/** Lists the findings that the calm round did not have, because they may explain the failure. */
function newFindings({ findings }: Attempt, calm: readonly Finding[]): string[] {
  const added = findings.filter(
    ({ kind, topic }) => !calm.some((known) => known.kind === kind && known.topic === topic),
  )
  if (added.length === 0) return []
  const list = added.map((finding) => formatFinding(finding, `${INDENT}  `))
  return [`${INDENT}Findings in this round:`, ...list]
}

function totals(results: readonly RoundResult[]): string {
  const counts = Object.entries(OUTCOME_WORDS).flatMap(([outcome, word]) => {
    const count = results.filter((result) => result.outcome === outcome).length
    return count === 0 ? [] : [`${count} ${word.toLowerCase()}`]
  })
  const total = `${plural(results.length, 'hazard round')}: ${counts.join(', ')}.`
  const hasFired = results.some(({ attempts }) => attempts.some(({ fired }) => fired > 0))
  return hasFired ? total : `${total} No hazard fired, so this run shows nothing about them.`
}

/** Client IDs and names come from the wire, so control characters are escaped. */
function paragraph(text: string): string[] {
  return wrapped(printable(text), TERMINAL_COLUMNS - INDENT.length).map((line) => INDENT + line)
}
