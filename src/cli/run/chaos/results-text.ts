// Formats the results of a chaos run for 80 columns. Commands to copy and test names are not split.
import { plural } from '../../../../base/number-text.ts'
import { printable } from '../../../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapped } from '../../../../base/wrap.ts'
import { matcher } from '../../../testing/hazards/spared-readers.ts'
import { type Finding, formatFinding, type Warning } from '../../../telemetry/finding.ts'
import { notice } from '../../shared/notice.ts'
import { findingsText, seconds, warningsText } from '../summary.ts'
import { brokerVerdictLines } from './broker-verdict-text.ts'
import type { ChaosPlan, RoundHazard } from './chaos-options.ts'
import type { ChaosSummary } from './chaos-rounds.ts'
import { failedTestLines, paragraph } from './failed-test-text.ts'
import { isJudgedByBroker } from './hazard-texts.ts'
import type { Attempt, Failure, RoundOutcome, RoundResult } from './round-result.ts'
import { flagText, notesText, suggestionLines } from './suggestions-text.ts'
import { REPEATING_HAZARDS } from './suggestions.ts'
import type { Reach } from './test-events.ts'

export interface ResultsOptions extends ChaosSummary {
  /** The command with which the user starts Samsa. */
  readonly program: string
  readonly plan?: ChaosPlan | undefined
  /** The warnings of the calm round. */
  readonly warnings: readonly Warning[]
  /** Returns the line that repeats a hazard in PowerShell, if the usual one does not work there. */
  readonly inPowerShell?: (hazard: RoundHazard) => string | undefined
}

const INDENT = '    '
const MAX_SKIPS_SHOWN = 3
const MAX_LIST_ITEMS = 10

/** The label of each outcome. The totals list the outcomes in this order. */
const OUTCOME_WORDS: Readonly<Record<RoundOutcome, string>> = {
  failed: 'FAILED',
  inconclusive: 'INCONCLUSIVE',
  flaky: 'flaky',
  undecided: 'undecided',
  accepted: 'accepted',
  passed: 'passed',
  split: 'split',
  interrupted: 'interrupted',
  'not-tried': 'not tried',
}

/** `results` starts with the calm round, which has no hazard. */
export function resultsText(results: readonly RoundResult[], options: ResultsOptions): string {
  const calm = results[0]!
  const { findings, exitCode } = calm.attempts[0]!
  const observed = findingsText(findings) + warningsText(options.warnings)
  if (calm.outcome === 'failed') {
    const problem =
      `The command failed with exit code ${exitCode} in the calm round (without hazards), so ` +
      'Samsa skipped the other rounds.'
    return (
      observed +
      notice(
        `${problem} Make the command pass without chaos options first. If it already does, try ` +
          '--no-probes, with which Samsa loads nothing into its processes.',
      )
    )
  }
  const lines = results.flatMap((result) => [
    ...headlines(result),
    ...details(result).flatMap((text) => paragraph(text)),
    ...failedTestLines(result),
    ...brokerVerdictLines(result, options.accepted.file),
    ...(result.failure === undefined ? [] : failureLines(result, result.failure, options)),
    ...(result.failure === undefined ? [] : newFindings(result.attempts.at(-1)!, findings)),
  ])
  return [
    `\n${notice('Results')}${lines.join('\n')}\n`,
    outputText(options),
    observed,
    acceptanceText(options),
    notesText(options),
    nextStepText(results, options),
    totalsText(results.slice(1), options),
  ].join('')
}

function nextStepText(results: readonly RoundResult[], { plan }: ResultsOptions): string {
  const isOpen = results.some(({ outcome }) =>
    ['failed', 'inconclusive', 'interrupted'].includes(outcome),
  )
  if (plan?.isBasic !== true || isOpen) return ''
  return notice(
    'Next step: try --chaos-only gaps if your code calculates with offsets, or if a topic has a ' +
      'transactional producer in production.',
  )
}

export function hasFired(results: readonly RoundResult[]): boolean {
  return results.some(({ attempts }) => attempts.some(({ fired }) => fired > 0))
}

/** Lists each attempt of a repeated round, unless the repetition has confirmed the first one. */
function headlines({ name, hazard, outcome, attempts }: RoundResult): string[] {
  const isListed = attempts.length > 1 && ['flaky', 'inconclusive', 'not-tried'].includes(outcome)
  const [first] = attempts
  const facts = first === undefined || isListed ? [] : [factsOf(first, hazard)]
  if (isListed || (attempts.length > 1 && first?.tests === undefined)) {
    facts.push(`${attempts.length} attempts`)
  }
  const head = `  ${name.padEnd(11)} ${OUTCOME_WORDS[outcome].padEnd(12)}  ${facts.join(', ')}`
  const listed = (isListed ? attempts : []).flatMap((attempt, i) => {
    const scope = attempt.only === undefined ? '' : ' (failed tests only)'
    return paragraph(`Attempt ${i + 1}${scope}: ${endingOf(attempt)}, ${factsOf(attempt, hazard)}`)
  })
  return [head.trimEnd(), ...listed]
}

function factsOf({ durationMs, fired, tests }: Attempt, hazard: RoundHazard | null): string {
  const time = seconds(durationMs)
  if (hazard === null) {
    const ignored = tests?.failed ? `, ${plural(tests.failed, 'ignored failure')}` : ''
    return tests === undefined ? time : `${time}, ${plural(tests.ran, 'test')}${ignored}`
  }
  const reach =
    hazard === 'combined' || isJudgedByBroker(hazard) || fired === 0
      ? undefined
      : tests?.reached[hazard]
  if (reach) return `${time}, reached ${reachText(reach, tests!.ran)}`
  return `${time}, fired ${plural(fired, 'time')}`
}

function reachText({ tests, bound }: Reach, ran: number): string {
  const prefix = { exact: '', 'at-most': 'up to ', 'at-least': 'at least ' }[bound]
  return `${prefix}${tests} of ${plural(ran, 'test')}`
}

function endingOf({ stalled, exitCode, tests }: Attempt): string {
  if (stalled) return 'stopped by Samsa'
  if (exitCode !== 0) return `failed with exit code ${exitCode}`
  return tests?.failed ? `${plural(tests.failed, 'test')} failed` : 'passed'
}

function details({ hazard, outcome, reason, attempts }: RoundResult): string[] {
  const last = attempts.findLast(({ only }) => only === undefined)
  const texts = reason === null ? [] : [reason]
  if (attempts.some(({ stalled }) => stalled)) {
    texts.push('The command did not finish in time, so Samsa stopped it.')
  }
  if (last === undefined || !['passed', 'accepted', 'flaky', 'undecided'].includes(outcome))
    return texts
  const missed = [...new Set([...last.skipped.map(({ message }) => message), ...last.notTried])]
    .slice(0, MAX_SKIPS_SHOWN)
    .map((text) => `Not tried: ${text}`)
  if (isJudgedByBroker(hazard)) return [...texts, ...missed]
  if (outcome === 'passed' && hazard !== null && last.tests?.failed) {
    texts.push(`${plural(last.tests.failed, 'test')} failed, but the command exited with code 0.`)
  }
  const reached = Object.entries(last.tests?.reached ?? {})
  for (const [kind, reach] of hazard === 'combined' ? reached : []) {
    if (reach) texts.push(`${kind} reached ${reachText(reach, last.tests!.ran)}.`)
  }
  if (reached.length > 0 && reached.every(([, reach]) => reach?.tests === 0)) {
    texts.push('The hazard fired only outside the tests, for example during their setup.')
  }
  return [...texts, ...(hazard === 'redeliver' ? missingRedeliveries(last) : []), ...missed]
}

function missingRedeliveries({ events }: Attempt): string[] {
  const missing = events.filter(({ outcome }) => outcome !== 'redelivered')
  if (missing.length === 0) return []
  const fact =
    missing.length === events.length
      ? 'No record arrived twice.'
      : `${missing.length} of ${events.length} tried records did not arrive twice.`
  const cause = missing.some(({ keptPosition }) => keptPosition)
    ? 'The consumer rejoined its group but kept its position.'
    : 'In each test, wait until the consumer group has no lag before you check the results.'
  return [`${fact} ${cause}`]
}

function failureLines(result: RoundResult, failure: Failure, options: ResultsOptions): string[] {
  const { hazard, failedTests = [], attempts } = result
  const alternative = hazard === null ? undefined : options.inPowerShell?.(hazard)
  const { messages, advice, repeat, lesson, guide } = failure
  const texts = [...new Set(failedTests.flatMap(({ cannotAccept }) => cannotAccept ?? []))]
  if (!isJudgedByBroker(hazard) && failedTests.every(({ accepted }) => accepted)) {
    const hidden = attempts.at(-1)!.fired - messages.length
    if (attempts[0]!.tests === undefined) {
      texts.push('Samsa got no results from a test runner, so it judged the whole command.')
    }
    for (const message of messages) texts.push(message)
    if (hidden > 0) {
      texts.push(`${plural(hidden, 'more event')} not shown. Any of them may be the cause.`)
    }
  }
  for (const text of advice) texts.push(`Probable fix: ${text}`)
  return [
    ...texts.flatMap((text) => paragraph(text)),
    ...suggestionLines(result),
    `${INDENT}Repeat: ${repeat}`,
    ...(alternative === undefined ? [] : [`${INDENT}Repeat in PowerShell: ${alternative}`]),
    ...paragraph(`Lesson: ${lesson.number}, "${lesson.title}" (${options.program} learn)`),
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

function outputText({ outputWarnings, plan }: ResultsOptions): string {
  if (outputWarnings.length === 0) return ''
  const items = outputWarnings.map(({ round, message }) =>
    wrapped(printable(message), TERMINAL_COLUMNS - 14)
      .map((line, i) => `  ${(i === 0 ? round : '').padEnd(10)}  ${line}`)
      .join('\n'),
  )
  const isDeclared = matcher(plan?.output.mayRepeat)
  const flags = outputWarnings
    .filter(
      ({ round, change, topic }) =>
        REPEATING_HAZARDS.includes(round) && change === 'more' && !isDeclared(topic),
    )
    .map(({ topic }) => `  ${flagText('--may-repeat', topic)}`)
  const hint = notice("If these are copies that the topic's consumers tolerate, add:")
  return (
    notice('Warning: hazards changed what the application wrote') +
    listText(items) +
    (flags.length === 0 ? '' : hint + listText([...new Set(flags)]))
  )
}

function acceptanceText({ accepted: { file, added, stale } }: ChaosSummary): string {
  const entries = (count: number): string => `${count} ${count === 1 ? 'entry' : 'entries'}`
  const item = (hazard: string, text: string): string =>
    `  ${hazard.padEnd(10)}  ${printable(text)}`
  let text = ''
  if (added.length > 0) {
    text += notice(`Added ${entries(added.length)} to ${file}. Give reasons there, and commit it.`)
    text += listText(added.map(({ hazard, test }) => item(hazard, test)))
  }
  for (const [reason, what] of [
    ['passes', 'pass now'],
    ['not-run', 'were not in this run'],
  ] as const) {
    const list = stale.filter((entry) => entry.reason === reason)
    if (list.length === 0) continue
    text += notice(`${file} has ${entries(list.length)} for tests that ${what}:`)
    text += listText(list.map(({ hazard, test }) => item(hazard, test)))
  }
  return text
}

function listText(items: readonly string[]): string {
  const hidden = items.length - MAX_LIST_ITEMS
  const rest = hidden > 0 ? [`  ... and ${hidden} more (see --report)`] : []
  return `${[...items.slice(0, MAX_LIST_ITEMS), ...rest].join('\n')}\n`
}

function totalsText(results: readonly RoundResult[], { accepted }: ChaosSummary): string {
  const counts = Object.entries(OUTCOME_WORDS).flatMap(([outcome, word]) => {
    const count = results.filter((result) => result.outcome === outcome).length
    return count === 0 ? [] : [`${count} ${word.toLowerCase()}`]
  })
  const total = `${plural(results.length, 'hazard round')}: ${counts.join(', ')}.`
  if (!hasFired(results)) {
    return notice(`${total} No hazard fired, so this run shows nothing about them.`)
  }
  const failed = results
    .flatMap(({ outcome, failedTests = [] }) => (outcome === 'failed' ? failedTests : []))
    .filter((test) => !test.accepted)
  const broken = new Set(failed.filter((it) => it.verdict === 'broke').map(({ name }) => name))
  const changed = new Set(failed.map(({ name }) => name).filter((name) => !broken.has(name)))
  const verdicts = [
    ...(broken.size > 0 ? [`${plural(broken.size, 'test')} broke`] : []),
    ...(changed.size > 0 ? [`${plural(changed.size, 'test')} changed`] : []),
  ]
  const canAccept = failed.some(({ name, cannotAccept }) => changed.has(name) && !cannotAccept)
  const hint =
    'A changed test has found a bug, or is stricter than Kafka allows. In the second case, run ' +
    `again with --accept to record it in ${accepted.file}.`
  return (
    (canAccept ? notice(hint) : '') +
    notice(verdicts.length === 0 ? total : `${total} ${verdicts.join(', ')}.`)
  )
}
