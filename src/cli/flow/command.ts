// `samsa flow` shows which clients write to and read from each topic of a running broker.
import { printable } from '../../../base/printable.ts'
import { closestMatch } from '../../../base/nearest.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { FlowReport } from '../../telemetry/flow.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { CONNECTION_OPTIONS } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { inquire } from '../shared/inquiry.ts'
import { flowMermaid } from './mermaid.ts'
import { flowText } from './text.ts'

export const flowDeclaration = {
  name: 'flow',
  summary: 'Show which clients write to and read from topics. A group ID selects its topics',
  operands: ['[TOPIC...]'],
  options: {
    ...CONNECTION_OPTIONS,
    json: { type: 'boolean', doc: 'Print the topics and clients as JSON' },
    mermaid: { type: 'boolean', doc: 'Print a Mermaid flowchart' },
  },
  examples: ['samsa flow', 'samsa flow orders payments', 'samsa flow --mermaid'],
} as const satisfies CommandDeclaration

export async function flow(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options, operands } = parseArguments(flowDeclaration, words)
  if (options.json && options.mermaid) {
    throw usageFailure('--json and --mermaid cannot be used together.')
  }
  const whole = await inquire(context, options, 'flow')
  const report = operands.length === 0 ? whole : onlyTopics(whole, operands)
  if (options.json) context.out(`${printable(JSON.stringify(report))}\n`)
  else if (options.mermaid) context.out(flowMermaid(report))
  else context.out(flowText(report, { hidesOld: operands.length === 0 }))
  return 0
}

/** Keeps the named topics, the topics of the named groups, and their clients. */
export function onlyTopics(report: FlowReport, operands: readonly string[]): FlowReport {
  const names = operands.flatMap((name) => topicsFor(report, name))
  const isKept = ({ topic }: { readonly topic?: string | undefined }): boolean =>
    topic === undefined || names.includes(topic)
  const clients = report.clients.map((client) => ({
    ...client,
    writes: client.writes.filter(isKept),
    reads: client.reads.filter(isKept),
    problems: client.problems.filter(isKept),
  }))
  const reading = new Set(clients.flatMap(({ group, reads }) => (reads.length > 0 ? [group] : [])))
  return {
    ...report,
    groups: report.groups.filter(({ group }) => reading.has(group)),
    topics: report.topics.filter(({ name }) => names.includes(name)),
    clients: clients.filter(
      ({ writes, reads, problems }) =>
        writes.length + reads.length > 0 || problems.some(({ topic }) => topic !== undefined),
    ),
  }
}

/** Returns the topic with this name, or else the topics of that group. Throws StartFailure. */
function topicsFor({ topics, clients }: FlowReport, name: string): string[] {
  const known = topics.map((topic) => topic.name)
  if (known.includes(name)) return [name]
  const used = clients
    .filter(({ group }) => group === name)
    .flatMap(({ reads, writes }) => [...reads, ...writes].map(({ topic }) => topic))
  if (used.length > 0) return used
  const groups = clients.flatMap(({ group }) => group ?? [])
  const seeAll = 'Omit the name to see all topics.'
  if (groups.includes(name)) {
    throw new StartFailure(`The flow has no topics for group ${name}. ${seeAll}`)
  }
  const near = closestMatch(name, [...known, ...groups])
  const hint = near === undefined ? seeAll : `Did you mean ${printable(near)}?`
  throw new StartFailure(`The flow has no topic or group ${name}. ${hint}`)
}
