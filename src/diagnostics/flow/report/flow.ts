// Builds the report on who writes and reads each topic.
import type { FlowClient, FlowReport } from '../../../telemetry/flow.ts'
import type { Problem } from '../../../telemetry/problem.ts'
import type { Identity } from '../../consumers/peer.ts'
import { isDefaultId } from '../client-ids.ts'
import type { Client } from './clients.ts'
import { diagnose } from './diagnosis.ts'
import { describeClient, lastTimeOf, meterSumsAt } from './flow-clients.ts'
import { placeProblems } from './place-problems.ts'
import { SHARED_ID_NOTE, type SumBounds } from './reader-sums.ts'
import type { Survey } from './survey.ts'
import { topicUses } from './topic-uses.ts'

const NOTES = {
  untracked: 'Some traffic is missing, because there are too many partitions or clients.',
  forgotten: 'The clients that disconnected first are no longer known, nor are their counts.',
  detachedProducer:
    'Producers with a default client ID are shown apart from their service. To combine them, ' +
    "give the service's producer and consumer the same client.id.",
} as const

export function flowReport(survey: Survey): FlowReport {
  const sums = meterSumsAt(survey.now)
  const described = survey.clients.all.map((client) => describeClient(survey, client, sums))
  const uses = topicUses(survey)
  const { problems: diagnosed, groups, omittedGroups } = diagnose(survey, uses)
  const problems = diagnosed.filter((problem) => isCurrent(survey, problem))
  const { topics, clients } = placeProblems(survey, problems, uses, described)
  const notes = [
    ...unplacedWarnings(problems, [...topics, ...clients]),
    ...notesOnLimits(survey),
    ...notesOnClientIds(survey.clients.all, sums.records),
  ]
  const { since } = survey.traffic
  return { since, at: survey.now, topics, clients, groups, omittedGroups, notes }
}

/** Returns false for a notice about a past event, or about a client that has left. */
function isCurrent({ node, clients }: Survey, problem: Problem): boolean {
  const { kind, severity, clientId, topic = '', timestamp } = problem
  if (severity === 'warning') return true
  if (kind === 'topic-auto-created' || kind === 'member-lost') return false
  if (kind === 'missing-topic') {
    const connections = [...(node.telemetry?.connections ?? [])]
    return connections.some((connection) => connection.clientId === clientId)
  }
  if (kind === 'transaction-timeout') {
    // The topic is marked until its next write.
    const lastWriteAt = lastTimeOf(clients.all.flatMap(({ writes }) => writes.get(topic) ?? []))
    return lastWriteAt !== null && lastWriteAt <= timestamp
  }
  return true
}

/** Returns a note for each warning that belongs to no topic or client of the report. */
function unplacedWarnings(
  problems: readonly Problem[],
  nodes: readonly Pick<FlowClient, 'problems'>[],
): string[] {
  const shown = new Set(nodes.flatMap((node) => node.problems.map(({ message }) => message)))
  return problems
    .filter(({ severity, message }) => severity === 'warning' && !shown.has(message))
    .map(({ message, fix }) => `Warning: ${message}${fix === undefined ? '' : ` Fix: ${fix}`}`)
}

function notesOnLimits({
  tracker: { partitions },
  traffic: { sources },
  groups,
}: Survey): string[] {
  const notes = groups.note === undefined ? [] : [groups.note]
  if (partitions.isFull || sources.isFull) notes.push(NOTES.untracked)
  if (partitions.hasForgottenReaders || sources.forgotten > 0) notes.push(NOTES.forgotten)
  return notes
}

/** Returns at most one note that advises to set client.id. */
function notesOnClientIds(clients: readonly Client[], sumRecords: SumBounds): string[] {
  const received = clients.map(({ reads }) => sumRecords([...reads.values()].flat()))
  if (received.some(({ min, max }) => min < max)) return [SHARED_ID_NOTE]
  return hasDetachedProducer(clients) ? [NOTES.detachedProducer] : []
}

/** Whether a running producer with a default ID has the library and host of a running group. */
function hasDetachedProducer(clients: readonly Client[]): boolean {
  const originOf = ({ host, software }: Identity): string => `${host} ${software}`
  const running = clients.filter(({ isConnected, service }) => isConnected && !service)
  const groups = running.filter(({ groupId, writes }) => groupId !== null && writes.size === 0)
  const producers = running.filter(({ groupId, writes }) => groupId === null && writes.size > 0)
  const origins = new Set(groups.flatMap(({ identities }) => Array.from(identities, originOf)))
  return producers
    .flatMap(({ identities }) => [...identities])
    .some((identity) => isDefaultId(identity.clientId) && origins.has(originOf(identity)))
}
