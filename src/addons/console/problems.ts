// Finds the problems that the Overview page lists, except for stalled groups (lag-monitor.ts).
//
// If the broker watches requests, the page lists the warnings of `samsa findings`. Otherwise it
// lists broker faults, transactions that have been open for 30 seconds, permanent or lasting client
// errors, and groups that have had lag in a partition for a minute without advancing. Groups and
// transactions are left out while a broker is at fault. A missing topic is listed only while a
// client keeps asking one broker for it. If a corrected client uses another broker, its error is
// hidden only while it is connected.
import type { TopicMetadata } from '../../client/index.ts'
import type { ClientsReport, Rejection } from '../../telemetry/report.ts'
import { adviceFor } from '../../telemetry/advice.ts'
import { OVER_AFTER_MS, worksOn } from '../../telemetry/permanent-errors.ts'
import { isCausedBy, type Problem as BrokerProblem } from '../../telemetry/problem.ts'
import type { Overview, Problem } from './contract.ts'
import { FINDING_KINDS } from '../../../base/finding-kinds.ts'
import type { DescribedTransaction } from '../../client/admin/transactions.ts'

/** Half of the default transaction.timeout.ms, so a transaction is listed before it times out. */
const OLD_TRANSACTION_MS = 30_000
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
    let leaderless = 0
    let behind = 0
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

/** Returns the errors that the brokers list as warnings, newest first. */
export function clientProblems(reports: readonly ClientsReport[], now: number): Problem[] {
  // In a cluster, the corrected client may use another broker than the one that rejected it.
  const connections = reports.flatMap((report) => report.connections)
  const isResolved = (rejection: Rejection): boolean =>
    now - rejection.lastAt >= OVER_AFTER_MS && connections.some((one) => worksOn(one, rejection))
  return reports
    .flatMap(({ refusals }) => refusals)
    .filter((one) => one.isWarning && !isResolved(one))
    .toSorted((one, other) => other.lastAt - one.lastAt)
    .map((rejection) => clientError(rejection, now))
}

function clientError(rejection: Rejection, now: number, advice = adviceFor(rejection)): Problem {
  return {
    kind: 'clientError',
    error: rejection.error,
    clientId: rejection.client.id,
    topic: rejection.subject.topic ?? null,
    group: rejection.subject.group ?? null,
    advice,
    ageMs: now - rejection.lastAt,
  }
}

/** Returns one problem for each warning of `samsa findings`, by kind and then newest first. */
export function brokerWarnings(
  all: readonly BrokerProblem[],
  reports: readonly ClientsReport[],
  now: number,
): Problem[] {
  const rejections = reports.flatMap((report) => report.refusals)
  const problems = all
    .filter(({ severity }) => severity === 'warning')
    .toReversed()
    .map((warning): Problem => {
      if (warning.kind === 'broker-fault') return { kind: 'brokerFault', warning }
      const kind = FINDING_KINDS.find((one) => one === warning.kind)
      if (kind !== undefined) return { kind: 'finding', finding: { fix: '', ...warning, kind } }
      const rejection = rejections.find((one) => isCausedBy(warning, one))
      if (rejection === undefined) return { kind: 'warning', warning }
      const isMissing = warning.kind === 'missing-topic'
      return clientError(
        rejection,
        now,
        isMissing ? `${warning.message} ${warning.fix}` : undefined,
      )
    })
  return ['brokerFault', 'finding', 'warning', 'clientError'].flatMap((kind) =>
    problems.filter((one) => one.kind === kind),
  )
}

/** A crash at the first record looks like a job that rereads its topic, so it is no warning. */
export function restartNotices(all: readonly BrokerProblem[] = []): string[] {
  return all
    .filter(({ kind, severity }) => kind === 'repeated-record' && severity === 'notice')
    .slice(-MAX_PROBLEMS_PER_KIND)
    .map(({ message }) => `${message} If that is not intended, check the consumer's log.`)
}

/** Keeps the first few problems of each kind, and counts all of them. */
export function limitProblems(
  all: readonly Problem[],
): Pick<Overview, 'problems' | 'problemCounts'> {
  const problemCounts: Partial<Record<Problem['kind'], number>> = {}
  const problems = all.filter(({ kind }) => {
    problemCounts[kind] = (problemCounts[kind] ?? 0) + 1
    return problemCounts[kind] <= MAX_PROBLEMS_PER_KIND
  })
  return { problems, problemCounts }
}
