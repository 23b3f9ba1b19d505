// Finds the problems that the Overview page lists, except for stalled groups (lag-monitor.ts).
import type { DescribedTransaction } from '../../client/admin.ts'
import type { TopicMetadata } from '../../client/index.ts'
import type { ClientsReport, Refusal } from '../../telemetry/report.ts'
import { adviceFor } from '../../telemetry/advice.ts'
import { NOT_NEEDED } from '../../telemetry/permanent-errors.ts'
import { type Problem as BrokerProblem, PROBLEM_KINDS } from '../../telemetry/problem.ts'
import type { Overview, Problem } from './contract.ts'

/** Half of the default transaction.timeout.ms, so a transaction is listed before it times out. */
const OLD_TRANSACTION_MS = 30_000
/** Findings and client errors are listed for this long after they occurred. */
const RECENT_ERROR_MS = 15 * 60_000
const MAX_PROBLEMS_PER_KIND = 5

interface Placement {
  readonly brokers: readonly { readonly nodeId: number }[]
  readonly topics: readonly TopicMetadata[]
}

/** Returns the brokers that are down, then offline partitions, then under-replicated ones. */
export function partitionProblems({ brokers, topics }: Placement): Problem[] {
  // Metadata lists only live brokers, so a replica on any other broker is on one that is down.
  const live = new Set(brokers.map(({ nodeId }) => nodeId))
  const down = new Set<number>()
  const offline: Problem[] = []
  const underReplicated: Problem[] = []
  for (const { name: topic, partitions } of topics) {
    if (topic === null) continue
    let [leaderless, behind] = [0, 0]
    for (const { leaderId, replicaNodes, isrNodes } of partitions) {
      if (leaderId < 0) leaderless++
      else if (isrNodes.length < replicaNodes.length) behind++
      for (const node of replicaNodes) if (!live.has(node)) down.add(node)
    }
    if (leaderless > 0) offline.push({ kind: 'offline', topic, partitions: leaderless })
    if (behind > 0) underReplicated.push({ kind: 'underReplicated', topic, partitions: behind })
  }
  const nodes = [...down].toSorted((one, other) => one - other)
  return [
    ...nodes.map((node): Problem => ({ kind: 'brokerDown', node })),
    ...offline,
    ...underReplicated,
  ]
}

/** Returns the old open transactions, oldest first. */
export function transactionProblems(open: readonly DescribedTransaction[], now: number): Problem[] {
  return open
    .filter(({ transactionStartTimeMs: start }) => start >= 0 && now - start >= OLD_TRANSACTION_MS)
    .toSorted((one, other) => one.transactionStartTimeMs - other.transactionStartTimeMs)
    .map(({ transactionalId, transactionStartTimeMs }) => {
      return { kind: 'oldTransaction', transactionalId, ageMs: now - transactionStartTimeMs }
    })
}

/** Returns the recent errors that clients do not handle automatically, newest first. */
export function clientProblems(
  reports: readonly ClientsReport[],
  { topics }: Placement,
  now: number,
): Problem[] {
  const existing = new Set(topics.map(({ name }) => name))
  // Many applications look a topic up, and create it if it is missing.
  const isResolved = ({ error, subject: { topic, partition } }: Refusal): boolean =>
    error === 'UNKNOWN_TOPIC_OR_PARTITION' &&
    partition === undefined &&
    topic !== undefined &&
    existing.has(topic)
  return reports
    .flatMap(({ refusals }) => refusals)
    .filter(({ isUsual, lastAt }) => !isUsual && now - lastAt < RECENT_ERROR_MS)
    .filter((refusal) => !isResolved(refusal) && !isRepeatedSetup(refusal))
    .toSorted((one, other) => other.lastAt - one.lastAt)
    .map((refusal) => ({
      kind: 'clientError',
      error: refusal.error,
      clientId: refusal.client.id,
      topic: refusal.subject.topic ?? null,
      group: refusal.subject.group ?? null,
      advice: adviceFor(refusal),
      ageMs: now - refusal.lastAt,
    }))
}

/** Whether the error only says that a setup step, such as creating a topic, was not needed. */
function isRepeatedSetup({ error, api }: Refusal): boolean {
  return (
    NOT_NEEDED.has(error ?? '') || (api === 'CreatePartitions' && error === 'INVALID_PARTITIONS')
  )
}

/** Returns the recent findings, newest first. */
export function findingProblems(reports: readonly ClientsReport[], now: number): Problem[] {
  return reports
    .flatMap(({ findings = [] }) => findings)
    .filter(({ timestamp }) => now - timestamp < RECENT_ERROR_MS)
    .toReversed()
    .map((finding) => ({ kind: 'finding', finding }))
}

/** Returns the warnings of `samsa findings` that are not listed as findings or client errors. */
export function otherWarnings(
  all: readonly BrokerProblem[],
  clientErrors: readonly Problem[],
  now: number,
): Problem[] {
  const isListed = ({ kind, topic }: BrokerProblem): boolean =>
    kind === 'missing-topic'
      ? clientErrors.some((one) => one.kind === 'clientError' && one.topic === topic)
      : kind === 'client-error' || !PROBLEM_KINDS.some((other) => other === kind)
  // The other kinds describe the current state, however long ago it began.
  const isOld = ({ kind, timestamp }: BrokerProblem): boolean =>
    kind === 'member-lost' && now - timestamp >= RECENT_ERROR_MS
  return all
    .filter((one) => one.severity === 'warning' && !isListed(one) && !isOld(one))
    .toReversed()
    .map((warning) => ({ kind: 'warning', warning }))
}

/** Keeps the first few problems of each kind, and counts all of them. */
export function limited(all: readonly Problem[]): Pick<Overview, 'problems' | 'problemCounts'> {
  const problemCounts: Partial<Record<Problem['kind'], number>> = {}
  const problems = all.filter(({ kind }) => {
    problemCounts[kind] = (problemCounts[kind] ?? 0) + 1
    return problemCounts[kind] <= MAX_PROBLEMS_PER_KIND
  })
  return { problems, problemCounts }
}
