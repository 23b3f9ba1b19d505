// Builds flow reports for the tests of the console's map.
import type { FlowClient, FlowProblem, FlowReport } from '../../src/telemetry/flow.ts'

export const NO_READER: FlowProblem = {
  kind: 'no-reader',
  severity: 'notice',
  title: 'No reader',
  message: 'No client reads this topic.',
}

export const TYPO: FlowProblem = {
  kind: 'mistyped-topic',
  severity: 'warning',
  title: 'Probable typo',
  message: 'The topic names are similar.',
}

export function flowClient(name: string, reads: string[], writes: string[], rate = 2): FlowClient {
  const traffic = { records: 10, recordsPerSecond: rate, lastAt: 0 }
  const isGroup = reads.length > 0
  return {
    id: name,
    name,
    group: isGroup ? name : null,
    clientIds: [name],
    software: null,
    isConnected: true,
    members: isGroup ? [{ memberId: name, clientId: name, partitions: 1 }] : [],
    reads: reads.map((topic) => ({ ...traffic, topic, lag: 3 })),
    writes: writes.map((topic) => ({ ...traffic, topic })),
    problems: [],
  }
}

/** The report lists the topics of the clients, and those that are keys of `problems`. */
export function flowReport(
  clients: FlowClient[],
  problems: Record<string, FlowProblem[]> = {},
): FlowReport {
  const used = clients.flatMap(({ reads, writes }) =>
    [...reads, ...writes].map(({ topic }) => topic),
  )
  const byTopic = new Map(Object.entries(problems))
  const topics = [...new Set([...used, ...byTopic.keys()])]
    .toSorted()
    .map((name) => ({ name, partitions: 3, offsets: 10, problems: byTopic.get(name) ?? [] }))
  return { since: 0, at: 0, topics, clients, groups: [], omittedGroups: 0, notes: [] }
}

export function names(prefix: string, length: number): string[] {
  return Array.from({ length }, (_, i) => `${prefix}-${i}`)
}

/** A pipeline for each of ten teams, a shared audit group, 40 similar topics and 30 unused ones. */
export function hundredTopics(rate: number): FlowReport {
  const [teams, tables] = [names('team', 10), names('table', 40)]
  const clients = teams.flatMap((team) => [
    flowClient(`${team}-api`, [], [`${team}.in`], rate),
    flowClient(
      `${team}-worker`,
      [`${team}.in`, `${team}.retry`],
      [`${team}.out`, `${team}.retry`],
      rate,
    ),
  ])
  clients.push(
    flowClient(
      'audit',
      teams.slice(0, 4).map((team) => `${team}.out`),
      [],
      rate,
    ),
    flowClient('capture', [], tables, rate),
    flowClient('warehouse', tables, [], rate),
  )
  const unused = Object.fromEntries(names('unused', 30).map((name) => [name, []]))
  return flowReport(clients, { ...unused, 'team-7.out': [TYPO] })
}
