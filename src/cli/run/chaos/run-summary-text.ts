// Formats the sections that follow the rounds of a chaos run: changed output, changes to the
// accepted file, and the totals.
import { plural } from '../../../../base/number-text.ts'
import { printable } from '../../../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapText } from '../../../../base/wrap.ts'
import { matcher } from '../../../testing/hazards/spared-readers.ts'
import { notice } from '../../shared/notice.ts'
import type { ChaosPlan } from './chaos-options.ts'
import type { ChaosSummary } from './chaos-rounds.ts'
import { hasTried, type RoundResult } from './round-result.ts'
import { OUTCOME_WORDS } from './round-text.ts'
import type { Detail } from './screen.ts'
import { flagText } from './suggestions-text.ts'

export interface SummaryOptions extends ChaosSummary {
  readonly plan?: ChaosPlan | undefined
}

/** Omits the options that the lines `above` have suggested. */
export function outputText(
  { outputWarnings, plan }: SummaryOptions,
  detail: Detail,
  above: readonly string[],
): string {
  if (outputWarnings.length === 0) return ''
  const textColumns = TERMINAL_COLUMNS - row('', '').length
  const items = outputWarnings.map(({ round, message }) =>
    wrapText(printable(message), textColumns)
      .map((line, i) => row(i === 0 ? round : '', line))
      .join('\n'),
  )
  const isDeclared = matcher(plan?.output.mayRepeat)
  const flags = outputWarnings
    .filter(({ mayBeCopies, topic }) => mayBeCopies && !isDeclared(topic))
    .map(({ topic }) => `  ${flagText('--may-repeat', topic)}`)
    .filter((flag) => !above.some((line) => line.endsWith(flag)))
  return (
    section('Warning: hazards changed what the application wrote', items, detail) +
    section(
      "If these are copies that the topic's consumers tolerate, add:",
      [...new Set(flags)],
      detail,
    )
  )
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
  const counts = Object.entries(OUTCOME_WORDS).flatMap(([outcome, word]) => {
    const count = results.filter((result) => result.outcome === outcome).length
    return count === 0 ? [] : [`${count} ${word.toLowerCase()}`]
  })
  const total = `${plural(results.length, 'hazard round')}: ${counts.join(', ')}.`
  if (!hasTried(results)) {
    const hasFired = results.some(({ attempts }) => attempts.some(({ fired }) => fired > 0))
    return notice(
      `${total} No hazard ${hasFired ? 'took effect' : 'fired'}, so this run proves nothing.`,
    )
  }

  const failed = results
    .filter(({ outcome }) => outcome === 'failed')
    .flatMap(({ failedTests = [] }) => failedTests)
    .filter((test) => !test.accepted)
  if (failed.length === 0) return notice(total)

  // A test that broke in any round counts only as broken.
  const broken = new Set(
    failed.filter(({ verdict }) => verdict === 'broke').map(({ name }) => name),
  )
  const changed = failed.filter(({ name }) => !broken.has(name))
  const changedCount = new Set(changed.map(({ name }) => name)).size
  const verdicts: string[] = []
  if (broken.size > 0) verdicts.push(`${plural(broken.size, 'test')} broke`)
  if (changedCount > 0) verdicts.push(`${plural(changedCount, 'test')} changed`)
  const canAccept = changed.some(({ cannotAccept }) => !cannotAccept)
  const hint =
    'Review each CHANGED test: it has found a bug, or is stricter than Kafka allows. ' +
    `If it is too strict, --accept adds it to ${accepted.file}.`
  return (canAccept ? notice(hint) : '') + notice(`${total} ${verdicts.join(', ')}.`)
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
