// `samsa findings` lists the problems of a running broker and of its clients.
import { isoTime } from '../../../base/clock.ts'
import { printable } from '../../../base/printable.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { CONNECTION_OPTIONS } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { checkAdvertised, inquire } from '../shared/inquiry.ts'
import {
  listLines,
  problemDetails,
  problemName,
  statusLines,
  withLink,
} from '../shared/problem-text.ts'
import { omissionNote } from '../../telemetry/group-status.ts'

export const findingsDeclaration = {
  name: 'findings',
  summary: "List probable bugs and permanent errors of a broker's clients, with their fixes",
  operands: [],
  options: {
    ...CONNECTION_OPTIONS,
    json: { type: 'boolean', doc: 'Print the warnings and notices as JSON' },
  },
  examples: ['samsa findings', 'samsa findings -b localhost:19092 --json'],
} as const satisfies CommandDeclaration

export async function findings(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options } = parseArguments(findingsDeclaration, words)
  const report = await inquire(context, options, 'problems')
  const { since, problems, resolved, groups, omittedGroups, consoleUrl } = report
  const all = [...problems, ...(await checkAdvertised(context, options))]
  const linked = all.map((problem) => withLink(problem, consoleUrl))
  const warnings = linked.filter(({ severity }) => severity === 'warning')
  const notices = linked.filter(({ severity }) => severity === 'notice')
  if (options.json) {
    context.out(`${printable(JSON.stringify({ since, warnings, notices, resolved, groups }))}\n`)
    return 0
  }
  const hidden = groups.filter(({ isOld }) => isOld).length
  const note = omissionNote(omittedGroups + hidden)
  const advice = hidden > 0 ? ' To see more, use --json.' : ''
  const statuses = statusLines(groups).concat(note === undefined ? [] : `  ${note}${advice}`)
  for (const lines of [statuses, listLines('Resolved', resolved.map(problemName))]) {
    if (lines.length > 0) context.out(`${lines.join('\n')}\n\n`)
  }
  // The warnings come last, where a long list leaves them on the screen.
  if (notices.length > 0) context.out(`Notices\n${notices.map(problemDetails).join('')}\n`)
  for (const warning of warnings) {
    const heading = `${printable(warning.kind)} (${timeText(warning.timestamp)})`
    context.out(`${heading}\n${problemDetails(warning)}\n`)
  }
  const count = `${warnings.length || 'No'} warning${warnings.length === 1 ? '' : 's'}`
  context.out(`${count}. The broker has watched its clients since ${timeText(since)}.\n`)
  return 0
}

function timeText(timestamp: number): string {
  return `${isoTime(timestamp).slice(0, 19).replace('T', ' ')} UTC`
}
