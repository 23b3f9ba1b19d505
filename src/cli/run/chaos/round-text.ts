// Formats the headline of a chaos round, and the notes on what the round has and has not tried.
import { joinShortened, plural } from '../../../../base/number-text.ts'
import { tookEffect } from '../../../testing/hazards/hazard-log.ts'
import type { HazardSkip } from '../../../testing/hazards/hazard.ts'
import { describeMissingRedelivery } from '../../../testing/hazards/wording.ts'
import { maskedTopic } from '../../../testing/records/masking.ts'
import { seconds } from '../summary.ts'
import type { OutputTrial } from './broker-round.ts'
import type { RoundHazard } from './chaos-options.ts'
import { paragraph } from './failed-test-text.ts'
import { isJudgedByBroker } from './hazard-texts.ts'
import { type Attempt, type RoundOutcome, type RoundResult, wasTried } from './round-result.ts'
import type { Detail } from './screen.ts'
import type { HazardCoverage } from './test-events.ts'

/** The label of each outcome. The totals list the outcomes in this order. */
export const OUTCOME_WORDS: Readonly<Record<RoundOutcome, string>> = {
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

/** With these outcomes, a repetition has not confirmed the first attempt. */
const UNCONFIRMED: readonly RoundOutcome[] = ['flaky', 'inconclusive', 'not-tried']
/** With these outcomes, the round has tried its hazard and does not fail the run. */
const SURVIVED: readonly RoundOutcome[] = ['passed', 'accepted', 'flaky', 'undecided']
const MAX_NAMED_RECORDS = 3

/** Lists each attempt of a repeated round, unless the repetition has confirmed the first one. */
export function headlines(result: RoundResult, detail: Detail): string[] {
  const { name, hazard, outcome, attempts, outputs } = result
  const label = `  ${name.padEnd(11)} ${OUTCOME_WORDS[outcome].padEnd(12)}  `
  const [first] = attempts
  if (first === undefined) return [label.trimEnd()]
  if (outputs !== undefined) return [label + outputsSummary(result, outputs)]

  const isRepeated = attempts.length > 1
  const count = `${attempts.length} attempts`
  if (isRepeated && UNCONFIRMED.includes(outcome))
    return [label + count, ...(detail.hasBackground ? attemptLines(result) : [])]
  const summary = label + attemptSummary(first, hazard)
  return [isRepeated && first.tests === undefined ? `${summary}, ${count}` : summary]
}

/** Summarizes a round of 'failed-send', which has one attempt for each output. */
function outputsSummary(result: RoundResult, outputs: readonly OutputTrial[]): string {
  const time = seconds(result.attempts.reduce((sum, { durationMs }) => sum + durationMs, 0))
  const triedCount = outputs.filter(({ notTried }) => notTried === null).length
  const summary = `${time}, tried ${triedCount} of ${plural(outputs.length, 'output')}`
  const skippedCount = otherSkips(result).filter(({ topic }) => topic).length
  return skippedCount === 0 ? summary : `${summary}, skipped ${plural(skippedCount, 'other topic')}`
}

function attemptLines({ attempts, hazard }: RoundResult): string[] {
  return attempts.flatMap((attempt, i) => {
    const scope = attempt.only === undefined ? '' : ' (failed tests only)'
    return paragraph(
      `Attempt ${i + 1}${scope}: ${exitText(attempt)}, ${attemptSummary(attempt, hazard)}`,
    )
  })
}

function attemptSummary({ durationMs, fired, tests }: Attempt, hazard: RoundHazard | null): string {
  const time = seconds(durationMs)
  if (hazard === null) {
    if (tests === undefined) return time
    const ignored = tests.failed > 0 ? `, ${plural(tests.failed, 'ignored failure')}` : ''
    return `${time}, ${plural(tests.ran, 'test')}${ignored}`
  }
  if (tests !== undefined && fired > 0 && hazard !== 'combined' && !isJudgedByBroker(hazard)) {
    const coverage = tests.reached[hazard]
    if (coverage) return `${time}, reached ${coverageText(coverage, tests.ran)}`
  }
  return `${time}, fired ${plural(fired, 'time')}`
}

function coverageText({ tests, bound }: HazardCoverage, ran: number): string {
  const prefix = { exact: '', 'at-most': 'up to ', 'at-least': 'at least ' }[bound]
  return `${prefix}${tests} of ${plural(ran, 'test')}`
}

function exitText({ stalled, exitCode, tests }: Attempt): string {
  if (stalled) return 'stopped by Samsa'
  if (exitCode !== 0) return `failed with exit code ${exitCode}`
  return tests?.failed ? `${plural(tests.failed, 'test')} failed` : 'passed'
}

/** Returns the lines below the headline: the reason for the outcome, and the round's limits. */
export function noteLines(result: RoundResult, detail: Detail): string[] {
  const notes: string[] = []
  if (result.reason !== null) notes.push(result.reason)
  if (result.attempts.some(({ stalled }) => stalled))
    notes.push('The command did not finish in time, so Samsa stopped it.')
  return [...notes, ...limitsOf(result, detail)].flatMap((note) => paragraph(note))
}

function limitsOf(result: RoundResult, detail: Detail): string[] {
  const { hazard, outcome, attempts, outputs } = result
  const lastFullAttempt = attempts.findLast(({ only }) => only === undefined)
  if (lastFullAttempt === undefined) return []
  // A round that tries several outputs can leave some untried, even if it fails.
  const mayHaveUntriedOutputs = outputs !== undefined && ['failed', 'not-tried'].includes(outcome)
  if (!SURVIVED.includes(outcome) && !mayHaveUntriedOutputs) return []

  const untried = untriedParts(result, lastFullAttempt)
    .slice(0, detail.causes)
    .map((text) => `Not tried: ${text}`)
  if (isJudgedByBroker(hazard)) return untried
  return [
    ...redeliveryNotes(lastFullAttempt),
    ...testNotes(result, lastFullAttempt),
    ...eventNotes(hazard, lastFullAttempt),
    ...untried,
  ]
}

/** Returns the reasons why the hazard left topics or clients out, unless `reason` has them. */
function untriedParts(result: RoundResult, attempt: Attempt): string[] {
  const { outcome, reason, outputs } = result
  const untried = outputs?.flatMap(({ notTried }) => notTried ?? []) ?? attempt.notTried
  const skips = outputs === undefined ? attempt.skipped : otherSkips(result)
  const texts = [...new Set([...untried, ...skips.map(({ message }) => message)])]
  return outcome === 'not-tried' ? texts.filter((text) => !reason?.includes(text)) : texts
}

/** Returns the skips of 'failed-send' outside its outputs. A rejection can end a test early. */
function otherSkips({ attempts, outputs = [] }: RoundResult): HazardSkip[] {
  const skips = attempts
    .flatMap(({ skipped }) => skipped)
    .filter(({ topic = '' }) => !outputs.some(({ output }) => output === maskedTopic(topic)))
  const subjectOf = ({ topic, message }: HazardSkip): string =>
    topic === undefined ? message : maskedTopic(topic)
  return [...new Map(skips.map((skip) => [subjectOf(skip), skip])).values()]
}

/** Names the records that arrived twice, because a consumer may mishandle only the others. */
function redeliveryNotes({ events, received }: Attempt): string[] {
  const twice = events.filter((event) => event.kind === 'redeliver' && tookEffect(event))
  if (twice.length === 0 || received === undefined) return []
  const names = new Set(
    twice.map(({ topic, partition, offset }) => `${topic}-${partition}@${offset}`),
  )
  const list = joinShortened([...names], MAX_NAMED_RECORDS)
  return [`${twice.length} of ${plural(received, 'record')} arrived twice: ${list}.`]
}

/** Notes what the runner's results say about the tests that the hazard has reached. */
function testNotes({ hazard, outcome }: RoundResult, attempt: Attempt): string[] {
  const { tests } = attempt
  if (tests === undefined) return []
  const notes: string[] = []
  if (outcome === 'passed' && hazard !== null && tests.failed > 0)
    notes.push(`${plural(tests.failed, 'test')} failed, but the command exited with code 0.`)
  const reached = Object.entries(tests.reached)
  if (hazard === 'combined') {
    for (const [kind, coverage] of reached) {
      if (coverage) notes.push(`${kind} reached ${coverageText(coverage, tests.ran)}.`)
    }
  }
  const reachedNoTest = reached.length > 0 && reached.every(([, coverage]) => coverage?.tests === 0)
  if (reachedNoTest && wasTried(attempt))
    notes.push('The hazard fired only outside the tests, for example during their setup.')
  return notes
}

/** Notes the signs that a hazard has fired without its full effect. */
function eventNotes(hazard: RoundHazard | null, { events }: Attempt): string[] {
  const notes: string[] = []
  if (hazard === 'skew' && events.every(({ outcome }) => outcome === 'delayed'))
    notes.push('Records were delayed, but no partition overtook another.')

  // A client that fetches in the background can receive a record again without handling it.
  const unhandled = events.find(({ lastCommit }) => lastCommit !== undefined)
  if (unhandled !== undefined) {
    const { group, topic, partition, offset, lastCommit } = unhandled
    notes.push(
      `Group ${group} fetched ${topic}-${partition}@${offset} again, but its last commit is ` +
        `offset ${lastCommit}, so its handler may not have run again.`,
    )
  }

  const ineffective = events.filter((event) => !tookEffect(event))
  if (hazard === 'redeliver' && ineffective.length > 0) {
    const fact =
      ineffective.length === events.length
        ? 'No record arrived twice.'
        : `${ineffective.length} of ${events.length} tried records did not arrive twice.`
    notes.push(`${fact} ${describeMissingRedelivery(ineffective[0]!)}`)
  }
  return notes
}
