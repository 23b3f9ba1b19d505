// Formats the sections that follow the rounds of a chaos run: changed output, changes to the
// accepted file, and the totals.
import { plural } from '../../../../base/number-text.ts'
import { printable } from '../../../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapText } from '../../../../base/wrap.ts'
import { matcher } from '../../../testing/hazards/spared-readers.ts'
import { notice } from '../../shared/notice.ts'
import type { ChaosPlan } from './chaos-options.ts'
import type { ChaosSummary } from './chaos-rounds.ts'
import { type FailedTest, hasTried, type RoundResult } from './round-result.ts'
import { OUTCOME_WORDS } from './round-text.ts'
import type { Detail } from './screen.ts'
import { flagText } from './suggestions-text.ts'

export interface SummaryOptions extends ChaosSummary {
  readonly plan?: ChaosPlan | undefined
}

/** `above` has the lines of the rounds. */
export function outputText(
  options: SummaryOptions,
  detail: Detail,
  above: readonly string[],
): string {
  const textColumns = TERMINAL_COLUMNS - row('', '').length
  const items = options.outputWarnings.map(({ round, message }) =>
    wrapText(printable(message), textColumns)
      .map((line, i) => row(i === 0 ? round : '', line))
      .join('\n'),
  )
  const flags = mayRepeatFlags(options, above)
  return (
    section('Warning: hazards changed what the application wrote', items, detail) +
    section("If these are copies that the topic's consumers tolerate, add:", flags, detail)
  )
}

/** Omits the options that the user has passed, or that the lines `above` have suggested. */
function mayRepeatFlags(
  { outputWarnings, plan }: SummaryOptions,
  above: readonly string[],
): string[] {
  const isDeclared = matcher(plan?.output.mayRepeat)
  const flags = outputWarnings
    .filter(({ mayBeCopies, topic }) => mayBeCopies && !isDeclared(topic))
    .map(({ topic }) => `  ${flagText('--may-repeat', topic)}`)
    .filter((flag) => !above.some((line) => line.endsWith(flag)))
  return [...new Set(flags)]
}

export function acceptanceText({ accepted }: ChaosSummary, detail: Detail): string {
  const { file, added, stale } = accepted
  const passing = stale.filter(({ reason }) => reason === 'passes')
  const notRun = stale.filter(({ reason }) => reason === 'not-run')
  const count = ({ length }: readonly unknown[]) =>
    `${length} ${length === 1 ? 'entry' : 'entries'}`
  const list = (heading: string, entries: readonly { hazard: string; test: string }[]): string => {
    const items = entries.map(({ hazard, test }) => row(hazard, printable(test)))
    return section(heading, items, detail)
  }
  return (
    list(`Added ${count(added)} to ${file}. Give reasons there, and commit it.`, added) +
    list(`${file} has ${count(passing)} for tests that pass now:`, passing) +
    list(`${file} has ${count(notRun)} for tests that were not in this run:`, notRun)
  )
}

/** `results` has only the hazard rounds. */
export function totalsText(results: readonly RoundResult[], { accepted }: ChaosSummary): string {
  const total = roundCountsText(results)
  if (!hasTried(results)) {
    const hasFired = results.some(({ attempts }) => attempts.some(({ fired }) => fired > 0))
    return notice(
      `${total} No hazard ${hasFired ? 'took effect' : 'fired'}, so this run proves nothing.`,
    )
  }

  const { broken, changed } = unacceptedTests(results)
  if (broken.length === 0 && changed.length === 0) return notice(total)

  const canAccept = changed.some(({ cannotAccept }) => !cannotAccept)
  const hint =
    'Review each CHANGED test: it has found a bug, or is stricter than Kafka allows. ' +
    `If it is too strict, --accept adds it to ${accepted.file}.`
  return (canAccept ? notice(hint) : '') + notice(`${total} ${testCountsText(broken, changed)}`)
}

/** A test that broke in any round counts only as broken. A name can occur once for each round. */
function unacceptedTests(
  results: readonly RoundResult[],
): Record<'broken' | 'changed', FailedTest[]> {
  const failed = results
    .filter(({ outcome }) => outcome === 'failed')
    .flatMap(({ failedTests = [] }) => failedTests)
    .filter((test) => !test.accepted)
  const broken = failed.filter(({ verdict }) => verdict === 'broke')
  const brokenNames = new Set(broken.map(({ name }) => name))
  return { broken, changed: failed.filter(({ name }) => !brokenNames.has(name)) }
}

function roundCountsText(results: readonly RoundResult[]): string {
  const counts = Object.entries(OUTCOME_WORDS).flatMap(([outcome, word]) => {
    const count = results.filter((result) => result.outcome === outcome).length
    return count === 0 ? [] : [`${count} ${word.toLowerCase()}`]
  })
  return `${plural(results.length, 'hazard round')}: ${counts.join(', ')}.`
}

function testCountsText(broken: readonly FailedTest[], changed: readonly FailedTest[]): string {
  const countText = (tests: readonly FailedTest[]): string =>
    plural(new Set(tests.map(({ name }) => name)).size, 'test')
  const counts: string[] = []
  if (broken.length > 0) counts.push(`${countText(broken)} broke`)
  if (changed.length > 0) counts.push(`${countText(changed)} changed`)
  return `${counts.join(', ')}.`
}

/** Returns a heading with its list, or '' if there are no items. */
function section(heading: string, items: readonly string[], detail: Detail): string {
  if (items.length === 0) return ''
  const shown = items.slice(0, detail.items)
  const hidden = items.length - shown.length
  const rest = hidden > 0 ? `  ... and ${hidden} more (see --report)\n` : ''
  return `${notice(heading)}${shown.join('\n')}\n${rest}`
}

function row(hazard: string, text: string): string {
  return `  ${hazard.padEnd(10)}  ${text}`
}
