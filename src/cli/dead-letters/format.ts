// Formats the results of `samsa dead-letters`. Headers are their producers' text, so all is escaped.
import { formatCount, plural } from '../../../base/number-text.ts'
import { printable } from '../../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapText } from '../../../base/wrap.ts'
import type { LetterGroup } from '../../addons/dead-letters/groups.ts'
import type { Resend, SendBackCounts } from '../../addons/dead-letters/results.ts'

export function formatGroups(
  groups: readonly LetterGroup[],
  { topic, json, isFiltered }: Pick<Run, 'topic' | 'json'> & { readonly isFiltered: boolean },
): string {
  if (json) return textOf(groups.map((group) => JSON.stringify({ topic, ...group })))
  if (groups.length === 0)
    return `Found no ${isFiltered ? 'matching ' : ''}dead letters in ${topic}.\n`
  return groups.map(formatGroup).join('\n')
}

function formatGroup(group: LetterGroup): string {
  const { source, exception, message, hasOtherMessages, problem, count, status } = group
  const counts = status && [
    `${formatCount(status.new)} new`,
    `${formatCount(status.sent)} sent back`,
    ...(status.unknown === 0 ? [] : [`${formatCount(status.unknown)} unknown`]),
  ]
  const title = `${plural(count, 'dead letter')} from ${source ?? 'an unknown source'}`
  const details = [
    exception,
    hasOtherMessages ? '(other messages)' : message,
    problem && `Cannot be sent back: each ${problem}.`,
  ]
  const lines = details.flatMap((text) =>
    text ? wrapText(printable(text), TERMINAL_COLUMNS - 2) : [],
  )
  return textOf([
    counts ? `${title}: ${counts.join(', ')}` : title,
    ...lines.map((line) => `  ${line}`),
  ])
}

interface Run {
  readonly topic: string
  readonly resend: Resend | undefined
  readonly isDryRun: boolean
  readonly json: boolean
}

export function formatSendBack({ found, outdated, targets }: SendBackCounts, run: Run): string {
  const { topic, resend, isDryRun } = run
  const skipped = {
    sent: resend === 'all' ? 0 : found.sent,
    unknown: resend === 'none' ? found.unknown : 0,
    outdated,
  }
  const count = targets.reduce((sum, target) => sum + target.count, 0)
  if (run.json) return textOf([JSON.stringify({ topic, isDryRun, count, targets, skipped })])
  const [sent, left] = isDryRun ? ['Would send', 'Would skip'] : ['Sent', 'Skipped']
  const lines = targets.map(
    (one) => `${sent} ${plural(one.count, 'dead letter')} back to ${one.topic}.`,
  )
  if (lines.length === 0) lines.push(`Found no dead letters to send back in ${topic}.`)
  if (skipped.sent > 0)
    lines.push(`${left} ${formatCount(skipped.sent)} that had been sent back before.`)
  if (skipped.unknown > 0)
    lines.push(`${left} ${formatCount(skipped.unknown)} that may have been sent back before.`)
  if (outdated > 0)
    lines.push(
      `${left} ${formatCount(outdated)} whose key has a newer record in the compacted source.`,
    )
  return textOf(lines)
}

/** The escapes are also valid in JSON. */
function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${printable(line)}\n`).join('')
}
