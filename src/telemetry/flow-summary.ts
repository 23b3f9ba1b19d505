// Shortens a flow report for people. Programs get the whole report.
import { maxOf } from '../../base/arrays.ts'
import type { FlowClient, FlowReport } from './flow.ts'
import { MAX_SHOWN_INACTIVE, omissionNote } from './group-status.ts'

/** Replaces the old groups and clients that have no warning with one note, which `advice` follows. */
export function summarizeOld(report: FlowReport, advice?: string): FlowReport {
  const { clients, groups, omittedGroups } = report
  const oldGroups = new Set(groups.flatMap(({ group, isOld }) => (isOld ? group : [])))
  const lastAt = ({ reads, writes }: FlowClient): number =>
    maxOf([...reads, ...writes].map((one) => one.lastAt ?? 0))
  const oldClients = clients
    .filter(({ group, isConnected }) => group === null && !isConnected)
    .filter(({ problems }) => problems.every(({ severity }) => severity === 'notice'))
    .sort((one, other) => lastAt(other) - lastAt(one))
    .slice(MAX_SHOWN_INACTIVE)
  return {
    ...report,
    clients: clients.filter((one) => !oldGroups.has(one.group ?? '') && !oldClients.includes(one)),
    notes: report.notes
      .filter((note) => note !== omissionNote(omittedGroups))
      .concat(omissionNote(omittedGroups + oldGroups.size, oldClients.length) ?? [])
      .concat(advice !== undefined && oldGroups.size + oldClients.length > 0 ? advice : []),
  }
}
