// Formats the flow as a Mermaid flowchart. It has no rates or lag, so that a chart in a project's
// documentation changes only when the application does.
import { printable } from '../../../base/printable.ts'
import type { FlowProblem, FlowReport } from '../../telemetry/flow.ts'
import { combineServices } from '../../telemetry/services.ts'
import { clientLabel } from './text.ts'

export function flowMermaid({ topics, clients, notes }: FlowReport): string {
  const ids = new Map(topics.map(({ name }, i) => [name, `t${i}`]))
  const lines = [
    ...topics.map(({ name, problems }, i) => `t${i}${node(name, problems, '[', ']')}`),
    ...combineServices(clients).flatMap((client, i) => [
      `c${i}${node(client.service?.name ?? clientLabel(client), client.problems, '([', '])')}`,
      ...client.writes.flatMap(({ topic }) => ids.get(topic) ?? []).map((id) => `c${i} --> ${id}`),
      ...client.reads.flatMap(({ topic }) => ids.get(topic) ?? []).map((id) => `${id} --> c${i}`),
    ]),
    ...notes.map((note, i) => `n${i}>"${escapeMermaid(note)}"]`),
    'classDef warning stroke:#d97706,stroke-width:3px',
  ]
  return `flowchart LR\n${lines.map((line) => `  ${line}\n`).join('')}`
}

function node(name: string, problems: readonly FlowProblem[], open: string, close: string): string {
  const titles = problems.filter(({ severity }) => severity === 'warning').map(({ title }) => title)
  const label = [name, ...new Set(titles)].map(escapeMermaid).join('<br>') || ' '
  return `${open}"${label}"${close}${titles.length > 0 ? ':::warning' : ''}`
}

/**
 * Mermaid interprets HTML, Markdown, formulas, icons and directives even inside quotes. So only
 * letters, digits and single separators between them stay, and the rest becomes entity codes.
 */
function escapeMermaid(text: string): string {
  const code = (char: string): string => `#${char.codePointAt(0)};`
  return printable(text)
    .replace(/(?!(?<=[\p{L}\d])[ ._-][\p{L}\d])[^\p{L}\d]/gu, code)
    // A line with `direction LR` anywhere in it is a statement, and `www.` starts a link.
    .replace(/(?<=direction) |(?<=www)\./gi, code)
}
