// The problems that `samsa start` prints and `samsa findings` lists: the broker's own faults,
// findings, permanent and lasting client errors, and events that explain where a record went.
import type { PROBLEM_KINDS } from '../../base/finding-kinds.ts'
import type { Finding, FindingKind } from './finding.ts'
import type { GroupStatus } from './group-status.ts'
import type { Rejection } from './report.ts'

/** An error or another event that has not recurred for this long is no longer a problem. */
export const RECENT_PROBLEM_MS = 15 * 60_000

export interface Problem extends Omit<Finding, 'kind' | 'fix'> {
  readonly kind: FindingKind | 'old-timestamp' | (typeof PROBLEM_KINDS)[number]
  /** A notice describes something that healthy applications also do. */
  readonly severity: 'notice' | 'warning'
  readonly fix?: string
  /** Kafka's name for the error, if the client received one. */
  readonly error?: string
  readonly isResolved?: true
}

export interface BrokerFaults {
  readonly problems: readonly Problem[]
  /** The topics with a partition that cannot be read or written. */
  readonly topics: ReadonlySet<string>
}

export interface ProblemsReport {
  /** The time since which requests have been watched, in milliseconds since the epoch. */
  readonly since: number
  /** Oldest first. */
  readonly problems: readonly Problem[]
  /** The warnings about past events whose cause has ended. */
  readonly resolved: readonly Problem[]
  readonly groups: readonly GroupStatus[]
  /** The number of groups that `groups` leaves out. */
  readonly omittedGroups: number
  readonly forgotten: Forgotten
}

/**
 * A number for each kind of problem, which changes whenever a limit drops or hides evidence for
 * that kind. A warning that disappears at the same time may not have ended.
 */
export type Forgotten = Readonly<Partial<Record<Problem['kind'] | 'all', number | undefined>>>

export interface Diagnosis extends Omit<ProblemsReport, 'since'> {
  /** Says whether the application has recovered from a recorded event. */
  readonly recovery: {
    fromFinding(finding: Finding): boolean
    fromLoss(loss: LostMember & { readonly timestamp: number }): boolean
    fromError(rejection: Rejection): boolean
  }
}

const GROUP_KINDS: ReadonlySet<Problem['kind']> = new Set([
  'repeated-record',
  'skipped-records',
  'shared-group',
  'unassigned-topic',
  'idle-member',
  'stalled-group',
  'open-transaction',
])

/** Returns a key that is the same for each repetition of a problem. */
export function problemKey(problem: Problem): string {
  const { kind, severity, error, clientId, group, topic, partition, offset, fix } = problem
  // The problems of a whole group stay the same when its members get new client IDs.
  const client = GROUP_KINDS.has(kind) ? '' : clientId
  const detail =
    kind === 'member-lost' || kind === 'repeated-record'
      ? [partition, offset]
      : kind === 'transaction-timeout'
        ? problem.message
        : (kind === 'client-error' || kind === 'broker-fault') && fix
  return JSON.stringify([kind, severity, error, client, group, topic, detail])
}

/** Whether the problem is the one that a recorded error has caused. */
export function isCausedBy(
  problem: Problem,
  { error, client, subject, firstAt }: Rejection,
): boolean {
  if (problem.clientId !== (client.id ?? '') || problem.topic !== subject.topic) return false
  if (problem.kind === 'missing-topic') return error === 'UNKNOWN_TOPIC_OR_PARTITION'
  const isSame = problem.timestamp === firstAt && problem.group === subject.group
  return problem.kind === 'client-error' && isSame && (problem.error ?? null) === error
}

export interface AutoCreation {
  readonly topic: string
  readonly clientId: string
}

/** A consumer that the coordinator removed from its group although it did not ask to leave. */
export interface LostMember {
  readonly group: string
  readonly clientId: string
  /**
   * - disconnected: its connections closed.
   * - silent: its session expired while it was connected.
   * - expired: its session expired, and its connections were not tracked.
   * - suspended: its session ran out while the broker's process was suspended.
   */
  readonly cause: 'disconnected' | 'silent' | 'expired' | 'suspended'
  /** The first few of its partitions that the group has not committed up to the end. */
  readonly unfinished: readonly {
    readonly topic: string
    readonly partition: number
    /** Null if the group has committed none. */
    readonly committedOffset: number | null
    readonly endOffset: number
  }[]
}

export interface TimedOutTransaction {
  readonly transactionalId: string
  readonly timeoutMs: number
  /** One of its topics, unless it only committed offsets. */
  readonly topic: string | undefined
}

/** The topics that a connected group member has subscribed to by name. */
export interface Subscription {
  readonly clientId: string
  readonly topics: readonly string[]
  /** The time since the member joined. */
  readonly ageMs: number
}
