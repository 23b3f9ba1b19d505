// Formats the flow for an 80-column terminal: each topic with its writers, readers and problems.
import { plural } from '../../../base/number-text.ts'
import { printable } from '../../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapText } from '../../../base/wrap.ts'
import type {
  FlowClient,
  FlowProblem,
  FlowReport,
  FlowTopic,
  FlowTraffic,
} from '../../telemetry/flow.ts'
import { statusLines } from '../shared/problem-text.ts'
import { summarizeOld } from '../../telemetry/flow-summary.ts'

const LABEL_WIDTH = 14
const SEE_MORE = 'To see more, name a topic or group, or use --json or --mermaid.'

export function flowText(report: FlowReport, { hidesOld = true } = {}): string {
  const { topics, clients, groups, notes } = hidesOld ? summarizeOld(report, SEE_MORE) : report
  const shown = new Set(topics.flatMap(({ problems }) => problems.map(({ message }) => message)))
  const fixes = new Set<string>()
  const ofTopics = topics.map((topic) =>
    topicLines(topic, clients).concat(problemLines(topic.problems, fixes)),
  )
  const ofClients = clients.flatMap((client) => {
    const problems = client.problems.filter(({ message }) => !shown.has(message))
    const heading = `${client.group === null ? 'client ' : ''}${clientLabel(client)}`
    return problems.length === 0 ? [] : [[printable(heading), ...problemLines(problems, fixes)]]
  })
  const sections = [
    ...(topics.length === 0 ? [['There are no topics yet.']] : []),
    ...ofTopics,
    ...[statusLines(groups, hidesOld)].filter((lines) => lines.length > 0),
    ...ofClients,
    ...notes.map((note) => wrapText(printable(note))),
  ]
  return sections.map((lines) => `${lines.join('\n')}\n`).join('\n')
}

export function clientLabel({ name, group }: FlowClient): string {
  return group === null ? name || '(no client ID)' : `group ${name}`
}

function topicLines({ name, partitions }: FlowTopic, clients: readonly FlowClient[]) {
  const isHere = ({ topic }: FlowTraffic): boolean => topic === name
  const writers = clients.flatMap((client) =>
    client.writes
      .filter(isHere)
      .flatMap((one) => labelledLines('written by', trafficText(client, one))),
  )
  const readers = clients.flatMap((client) =>
    client.reads.filter(isHere).flatMap((read) => {
      const bound = read.isLagPartial ? 'at least ' : ''
      const lag = read.lag === null ? '' : `, lag ${bound}${numberText(read.lag)}`
      return labelledLines('read by', trafficText(client, read) + lag)
    }),
  )
  const size = partitions === 0 ? 'does not exist' : plural(partitions, 'partition')
  return [`${printable(name)} (${size})`, ...writers, ...readers]
}

function trafficText(client: FlowClient, { records, recordsPerSecond }: FlowTraffic): string {
  const presence = client.isConnected ? '' : ' (disconnected)'
  const count = client.members.length
  const members = client.isConnected && count === 0 ? 'manual assignment' : plural(count, 'member')
  const state = client.group === null ? presence : ` (${members})`
  const rate = recordsPerSecond < 0.05 ? '' : `, ${numberText(recordsPerSecond)}/s`
  const service = client.service ? ` in ${client.service.name}` : ''
  return `${clientLabel(client)}${state}${service}: ${plural(records, 'record')}${rate}`
}

/** Many notices share a fix, so a notice omits a fix that is already in `printedFixes`. */
function problemLines(problems: readonly FlowProblem[], printedFixes: Set<string>): string[] {
  return problems.flatMap(({ severity, message, fix }) => {
    const lines = labelledLines(severity, message)
    if (fix === undefined || (severity === 'notice' && printedFixes.has(fix))) return lines
    printedFixes.add(fix)
    return lines.concat(labelledLines('fix', fix))
  })
}

function labelledLines(label: string, text: string): string[] {
  const lines = wrapText(printable(text), TERMINAL_COLUMNS - LABEL_WIDTH)
  return lines.map((line, i) => (i === 0 ? `  ${label}` : '').padEnd(LABEL_WIDTH) + line)
}

function numberText(value: number): string {
  return value.toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 1 : 0 })
}
