// Formats the results of `samsa groups` as lines of text.
import { printable } from '../../../base/printable.ts'
import { wrapText } from '../../../base/wrap.ts'
import { table } from '../shared/table.ts'
import type { GroupReport } from './report.ts'
import type { ResetReport } from './reset.ts'
import { totalLag } from '../../client/admin/lag.ts'

type Cell = string | number | null

export function formatList(reports: readonly GroupReport[]): string[] {
  const hasStatus = reports.some(({ status }) => status !== undefined)
  return tableOf(
    ['GROUP', 'TYPE', 'STATE', 'MEMBERS', 'LAG', ...(hasStatus ? ['STATUS'] : [])],
    reports.map(({ group, type, state, members, lag, partitions, status }) => [
      group,
      type,
      state,
      members.length,
      lagText({ lag, partitions }),
      ...(hasStatus ? [status?.title ?? null] : []),
    ]),
  )
}

export function formatGroup(report: GroupReport): string[] {
  const { group, type, state, coordinator, lag, members, partitions } = report
  const clientIds = new Map(members.map(({ memberId, clientId }) => [memberId, clientId]))
  const offsets = tableOf(
    [
      'TOPIC',
      'PARTITION',
      type === 'share' ? 'START-OFFSET' : 'OFFSET',
      'END-OFFSET',
      'LAG',
      'CLIENT-ID',
    ],
    partitions.map((row) => {
      const clients = row.memberIds.map((memberId) => clientIds.get(memberId)).join(',')
      return [row.topic, row.partition, row.offset, row.endOffset, row.lag, clients]
    }),
  )
  const memberLines = members.flatMap(({ memberId, instanceId, clientId, host, assignment }) => {
    const assigned = assignment.map(({ topic, partitions }) => `${topic}:${partitions.join(',')}`)
    return [
      `member ${memberId}${instanceId === null ? '' : `  instance ${instanceId}`}`,
      `  client ${clientId}  host ${host}  partitions ${assigned.join(' ') || 'none'}`,
    ].map(printable)
  })
  const summary = `${group}  ${type} group  ${state}  lag ${lagText({ lag, partitions })}  coordinator ${coordinator}`
  const status = report.status === undefined ? [] : wrapText(printable(report.status.message))
  return paragraphs([[printable(summary), ...status], offsets, memberLines])
}

export function formatReset(
  { group, dryRun, partitions }: ResetReport,
  isOneOfSeveral: boolean,
): string[] {
  const changes = tableOf(
    ['TOPIC', 'PARTITION', 'OLD-OFFSET', 'NEW-OFFSET', 'LAG'],
    partitions.map(({ topic, partition, oldOffset, offset, endOffset }) => {
      return [topic, partition, oldOffset, offset, endOffset - offset]
    }),
  )
  const unchanged = isOneOfSeveral ? `${group} was not changed` : 'nothing was changed'
  const outcome = dryRun ? `dry run: ${unchanged}` : `reset the offsets of ${group}`
  return paragraphs([changes, [printable(outcome)]])
}

/** A plus marks a sum that lacks a partition whose end offset is unknown. */
function lagText({ lag, partitions }: Pick<GroupReport, 'lag' | 'partitions'>): string {
  const known = totalLag(partitions.map((row) => row.lag))
  if (known === null) return '-'
  const isPartial =
    lag === null || partitions.some((row) => row.offset !== null && row.endOffset === null)
  return isPartial ? `${known}+` : String(known)
}

/** Joins blocks of lines with a blank line between them. */
export function paragraphs(blocks: readonly (readonly string[])[]): string[] {
  return blocks.flatMap((block) => (block.length === 0 ? [] : ['', ...block])).slice(1)
}

function tableOf(header: readonly string[], rows: readonly (readonly Cell[])[]): string[] {
  if (rows.length === 0) return []
  return table([header, ...rows.map((row) => row.map((cell) => printable(`${cell ?? ''}` || '-')))])
}
