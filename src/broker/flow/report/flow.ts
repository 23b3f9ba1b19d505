// Builds the report on who writes and reads each topic.
import type { FlowClient, FlowProblem, FlowRead, FlowReport } from '../../../telemetry/flow.ts'
import type { FlowTraffic } from '../../../telemetry/flow.ts'
import type { Cursor } from '../attribution.ts'
import type { Meter } from '../meter.ts'
import { byNames, type Client, listIn, sumOver } from './clients.ts'
import { lagAt } from './logs.ts'
import { errorProblem, findingProblem, groupProblems, useProblem } from './problems.ts'
import type { TopicUse } from './problems.ts'
import type { Survey } from './survey.ts'

interface Draft extends FlowClient {
  problems: FlowProblem[]
}

export function flowReport(survey: Survey): FlowReport {
  const { node, traffic, groups, now } = survey
  const clients = survey.clients.all.map((client) => describeClient(survey, client))
  const uses = topicUses(survey, clients)
  const ofTopics = new Map<string | undefined, FlowProblem[]>()
  // If clients are missing from the report, their topics would wrongly look unused.
  const isComplete = !traffic.isFull && groups.note === undefined
  for (const use of uses) {
    const problem = isComplete || use.partitions === 0 ? useProblem(use, uses) : undefined
    if (problem !== undefined) listIn(ofTopics, use.name).push(problem)
  }
  const { topicsByName } = node.metadata.image()
  for (const client of clients) {
    const topics = client.reads.map(({ topic }) => topic)
    const partitions = sum(topics.map((name) => topicsByName.get(name)?.partitions.length ?? 0))
    const ofInputs = client.isConnected ? topics.flatMap((name) => ofTopics.get(name) ?? []) : []
    client.problems = [...groupProblems(client, partitions), ...ofInputs]
  }
  for (const { problem, ...about } of reportedProblems(survey)) {
    const client = culpritOf(clients, about, problem.topic)
    client?.problems.unshift(problem)
    if (client === undefined || about.group === undefined) {
      listIn(ofTopics, problem.topic).unshift(problem)
    }
  }
  const topics = uses.map(({ name, partitions, offsets }) => {
    return { name, partitions, offsets, problems: ofTopics.get(name) ?? [] }
  })
  return { since: traffic.since, at: now, topics, clients, notes: notesOf(survey) }
}

function describeClient(survey: Survey, client: Client): Draft {
  const { id, name, groupId, group, isConnected } = client
  const members = (group?.members ?? []).map(({ memberId, clientId, assigned }) => {
    const count = sum(assigned.map(({ partitions }) => partitions.length))
    return { memberId, clientId, partitions: group?.isStable === true ? count : null }
  })
  const identities = [...client.identities]
  const software = new Set(identities.flatMap((one) => one.software ?? []))
  const byTopic = (one: FlowTraffic, other: FlowTraffic): number =>
    one.topic < other.topic ? -1 : 1
  const writes = Array.from(client.writes, ([topic, meters]) => writeOf(topic, meters, survey.now))
  const reads = Array.from(client.reads, (entry) => readOf(survey, client, ...entry))
  return {
    id,
    name,
    group: groupId,
    clientIds: [...new Set([...members, ...identities].map(({ clientId }) => clientId))].sort(),
    software: software.size === 0 ? null : [...software].sort().join(', '),
    isConnected,
    members,
    writes: writes.sort(byTopic),
    reads: reads.sort(byTopic),
    problems: [],
  }
}

function writeOf(topic: string, meters: readonly Meter[], now: number): FlowTraffic {
  return {
    topic,
    records: sum(meters.map(({ records }) => records)),
    recordsPerSecond: rounded(sum(meters.map((meter) => meter.perSecond(now)))),
    lastAt: lastOf(meters),
  }
}

function readOf(
  { node, now }: Survey,
  client: Client,
  topic: string,
  cursors: readonly Cursor[],
): FlowRead {
  const positions = client.group?.positions.filter((one) => one.topic === topic) ?? []
  const records = sumOver(client, cursors, ({ meter }) => meter.records).min
  return {
    topic,
    records,
    recordsPerSecond: rounded(sumOver(client, cursors, ({ meter }) => meter.perSecond(now)).min),
    lastAt: records === 0 ? null : lastOf(cursors.map(({ meter }) => meter)),
    lag: positions.length === 0 ? null : sum(positions.map((one) => lagAt(node, one))),
  }
}

function topicUses({ node, traffic, clients }: Survey, drafts: readonly Draft[]): TopicUse[] {
  const writers = new Map<string, string[]>()
  const readers = new Map<string, string[]>()
  const read = new Set<string>()
  for (const { name, writes, reads, isConnected, group } of drafts) {
    for (const { topic, records } of writes) if (records > 0) listIn(writers, topic).push(name)
    for (const { topic } of reads) {
      if (isConnected) listIn(readers, topic).push(name)
      // A past look at the topic with a command does not make up for a missing consumer.
      if (isConnected || group !== null) read.add(topic)
    }
  }
  const { topicsByName } = node.metadata.image()
  const names = new Set([...clients.topics.map(({ name }) => name), ...readers.keys()])
  const uses = Array.from(names, (name): TopicUse => {
    const topic = topicsByName.get(name)
    const tracked = topic === undefined ? [] : [...traffic.ofTopic(topic).values()]
    const logs = [...node.partitions.ofTopic(name)].filter(({ state }) => state !== 'deleted')
    return {
      name,
      partitions: topic?.partitions.length ?? 0,
      offsets: sum(logs.map(({ highWatermark, log }) => highWatermark - log.logStartOffset)),
      writers: writers.get(name) ?? [],
      readers: readers.get(name) ?? [],
      wasWritten: tracked.some(({ run }) => run.to > 0),
      wasRead: read.has(name),
    }
  })
  return uses.sort(byNames)
}

interface Culprit {
  readonly clientId: string
  readonly group: string | undefined
}

function reportedProblems({ node }: Survey): (Culprit & { readonly problem: FlowProblem })[] {
  const errors = (node.telemetry?.refusals.list() ?? []).filter(
    ({ api, isUsual }) => api === 'Produce' && !isUsual,
  )
  return [
    ...errors.map((one) => {
      return { clientId: one.client.id ?? '', group: one.subject.group, problem: errorProblem(one) }
    }),
    ...(node.observer?.findings() ?? []).map((one) => {
      return { clientId: one.clientId, group: one.group, problem: findingProblem(one) }
    }),
  ]
}

/** Returns undefined if no client fits, or if several do. */
function culpritOf(
  clients: readonly Draft[],
  { clientId, group }: Culprit,
  topic: string | undefined,
): Draft | undefined {
  if (group !== undefined) return clients.find((one) => one.group === group)
  const fitting = clients.filter(
    ({ clientIds, reads, writes }) =>
      clientIds.includes(clientId) && [...reads, ...writes].some((one) => one.topic === topic),
  )
  return fitting.length === 1 ? fitting[0] : undefined
}

function notesOf({ traffic, groups }: Survey): string[] {
  const { sources, isFull, hasForgottenReaders } = traffic
  const notes = groups.note === undefined ? [] : [groups.note]
  if (isFull || sources.isFull) {
    notes.push('Some traffic is missing, because there are too many partitions or clients.')
  }
  if (hasForgottenReaders || sources.forgotten > 0) {
    notes.push('The clients that disconnected first are no longer known, nor are their counts.')
  }
  return notes
}

function lastOf(meters: readonly Meter[]): number | null {
  return meters.reduce((last, { lastAt }) => Math.max(last, lastAt), 0) || null
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

function rounded(rate: number): number {
  return Math.round(rate * 100) / 100
}
