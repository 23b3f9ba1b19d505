// Builds the one list of problems that all reports show: the broker's faults, findings, client
// errors, missing and auto-created topics, and lost group members. It watches no requests itself.
import { adviceFor } from './advice.ts'
import type { Finding } from './finding.ts'
import { isLasting, isPermanent, LASTING_MS, OVER_AFTER_MS } from './permanent-errors.ts'
import {
  type AutoCreation,
  type BrokerFaults,
  type Diagnosis,
  type LostMember,
  type Problem,
  problemKey,
  RECENT_PROBLEM_MS,
  type Subscription,
  type TimedOutTransaction,
} from './problem.ts'
import type { Timed } from './recent-events.ts'
import type { Rejection } from './report.ts'
import type { Telemetry } from './telemetry.ts'
import { ignoredBy } from './ignored.ts'

/** A client may wait this long for a topic that another service creates when it starts. */
export const MISSING_TOPIC_GRACE_MS = 30_000
/** A client that waits for a topic asks at least this many times, with shorter pauses than this. */
const MIN_LOOKUPS = 3
const MAX_LOOKUP_PAUSE_MS = 8000
export const MAX_MISSING_SUBSCRIPTIONS = 100

/** Samsa's commands and add-ons report their errors themselves. */
const OWN_TOOLS = /^samsa-(cli|console|mirror|registry|seed|testing)$/
/** A client that sends one of these requests is more than an admin client. */
const DATA_APIS = /^(Produce|Fetch|InitProducerId|FindCoordinator|JoinGroup|\w*Heartbeat)$/

/** The evidence of a broker that tracks who writes and reads each topic. */
export interface TrafficEvidence {
  readonly recovery?: Diagnosis['recovery']
  readonly derived?: readonly Problem[]
  readonly faults?: BrokerFaults
  /** A topic is intended if it was created explicitly, or has both records and a consumer. */
  readonly useOf?: (topic: string) => { writer: string | undefined; isIntended: boolean }
}

/** These problems add nothing to the related finding, and are silenced together with it. */
const RELATED_FINDINGS: Partial<Record<Problem['kind'], Finding['kind']>> = {
  'skipped-records': 'began-at-end',
  'repeated-record': 'stuck-on-record',
  'stalled-group': 'stuck-on-record',
  'similar-topics': 'mistyped-topic',
}

/** A client that cannot read, write or commit causes these problems without a bug of its own. */
const SYMPTOMS =
  /^(stalled-group|open-transaction|(stuck-on|repeated)-record|too-slow|member-lost)$/

export interface ProblemSources extends TrafficEvidence {
  readonly telemetry: Telemetry
  readonly findings: readonly Finding[]
  readonly subscriptions: readonly Subscription[]
  readonly topics: ReadonlyMap<string, { readonly partitions: readonly unknown[] }>
  readonly similarTo?: (topic: string) => string | undefined
  readonly isCluster?: boolean
  /** The value of `samsa.findings.ignore`. */
  readonly ignore: readonly string[]
}

/** Returns the current and resolved problems, oldest first. */
export function listProblems(sources: ProblemSources): Problem[] {
  const { telemetry, findings, ignore, recovery, faults } = sources
  const rejections = telemetry.rejections.list().filter(({ client, isIntended }) => {
    return isIntended !== true && !OWN_TOOLS.test(client.id ?? '')
  })
  const isIgnored = ignoredBy(ignore)
  const derived = (sources.derived ?? []).filter((problem) => {
    const { group, topic } = problem
    const kind = RELATED_FINDINGS[problem.kind]
    if (kind === undefined) return true
    if (isIgnored({ ...problem, kind })) return false
    return !findings.some(
      (finding) =>
        finding.kind === kind &&
        finding.group === group &&
        finding.topic === topic &&
        !recovery?.fromFinding(finding),
    )
  })
  const ofClients = [
    ...findings.map((one) =>
      withResolved({ ...one, severity: 'warning' }, recovery?.fromFinding(one)),
    ),
    ...rejections.flatMap((rejection) => {
      const problem = problemOfError(rejection, sources)
      return problem === undefined ? [] : withResolved(problem, recovery?.fromError(rejection))
    }),
    ...missingSubscriptions(sources),
    ...telemetry.autoCreations.list().map(autoCreated),
    ...telemetry.lostMembers
      .list()
      .map((one) => withResolved(memberLost(one), recovery?.fromLoss(one))),
    ...telemetry.timedOutTransactions.list().map(transactionTimeout),
    ...[...telemetry.expiredWrites].flatMap(([topic, { isExpired, ...problem }]) => {
      const isRecent = telemetry.now() - problem.timestamp < RECENT_PROBLEM_MS
      return isRecent && sources.topics.has(topic) && isExpired() ? problem : []
    }),
    ...derived,
  ]
  const isAffected = affectedTopics(sources)
  const all = [
    ...(faults?.problems ?? []),
    ...ofClients.filter(
      (one) => one.isResolved ?? !(SYMPTOMS.test(one.kind) && isAffected(one.topic)),
    ),
    ...rejections
      .filter((one) => isLasting(one, telemetry.now()) && !isExplained(one, sources, ofClients))
      .filter(({ error, subject }) => error === null || !isAffected(subject.topic))
      .map(clientError),
  ]
  // If a problem repeats, prefer an unresolved occurrence.
  all.sort((one, other) => Number(!one.isResolved) - Number(!other.isResolved))
  const distinct = new Map(
    all.filter((one) => !isIgnored(one)).map((one) => [problemKey(one), one]),
  )
  return [...distinct.values()].sort((one, other) => one.timestamp - other.timestamp)
}

/** The time at which a fault last affected each topic. */
const affectedAt = new WeakMap<Telemetry, Map<string, number>>()

/** Returns a test for the topics that a fault affects, or did until clients could catch up. */
function affectedTopics({ telemetry, faults }: ProblemSources): (topic?: string) => boolean {
  const now = telemetry.now()
  const earlier = [...(affectedAt.get(telemetry) ?? [])]
  const times = new Map(earlier.filter(([, at]) => now - at < OVER_AFTER_MS))
  for (const topic of faults?.topics ?? []) times.set(topic, now)
  affectedAt.set(telemetry, times)
  // The coordinators store their state in internal topics, so all clients depend on those.
  const isGeneral = [...times.keys()].some((topic) => topic.startsWith('__'))
  return (topic = '') => isGeneral || times.has(topic)
}

/** Whether a lasting error is over, or another problem already gives its cause. */
function isExplained(rejection: Rejection, sources: ProblemSources, others: Problem[]): boolean {
  const { error, subject } = rejection
  if (problemOfError(rejection, sources) ?? sources.recovery?.fromError(rejection)) return true
  if (sources.faults?.problems.some((one) => one.error === error)) return true
  const warnings = others.filter((one) => one.severity === 'warning' && !one.isResolved)
  return subject.group !== undefined && warnings.some(({ group }) => group === subject.group)
}

function withResolved(problem: Problem, isResolved = false): Problem {
  return isResolved ? { ...problem, isResolved } : problem
}

function problemOfError(rejection: Rejection, sources: ProblemSources): Problem | undefined {
  const { error, api, subject, lastAt } = rejection
  const { telemetry, isCluster = false } = sources
  // Some producers recover from this error. The others stop, so it cannot last.
  const hasStopped =
    error === 'OUT_OF_ORDER_SEQUENCE_NUMBER' &&
    telemetry.now() - lastAt >= LASTING_MS &&
    !telemetry.hasWorkedAfter(rejection)
  // On a single broker, no further replica will catch up, and no other leader takes the writes.
  const isFinal = !isCluster && (hasStopped || error === 'NOT_ENOUGH_REPLICAS')
  if (isFinal || isPermanent(rejection)) return clientError(rejection)
  if (error !== 'UNKNOWN_TOPIC_OR_PARTITION' || subject.topic === undefined) return undefined
  const count = sources.topics.get(subject.topic)?.partitions.length
  if (count === undefined) {
    return api === 'Metadata' ? failedLookup(rejection, subject.topic, sources) : undefined
  }
  if (api !== 'Produce' || (subject.partition ?? 0) < count) return undefined
  const fix = `Partition ${subject.partition} does not exist. Use a partition below ${count}.`
  return { ...clientError(rejection), fix }
}

function clientError(rejection: Rejection): Problem {
  const { error, api, message, client, firstAt: timestamp } = rejection
  const { topic, group, transactionalId, name } = rejection.subject
  const clientId = client.id ?? ''
  const subjects = Object.entries({ topic, group, 'transactional ID': transactionalId })
    .filter(([, value]) => value !== undefined)
    .map(([label, value]) => `${label} ${value}`)
  const subject = subjects.join(' and ') || name
  return {
    kind: 'client-error',
    severity: 'warning',
    message:
      error === null
        ? `The broker closed a connection of client ${nameOf(clientId)} from ${client.host}: ` +
          `${message}.`
        : `The broker rejected the ${api} request of client ${nameOf(clientId)}` +
          `${subject === undefined ? '' : ` for ${subject}`} with ${error}.` +
          (message === null ? '' : ` ${message}`),
    // An error that lasts is not routine.
    fix: adviceFor({ ...rejection, isUsual: false }),
    clientId,
    ...(error !== null && { error }),
    ...(group !== undefined && { group }),
    ...(topic !== undefined && { topic }),
    timestamp,
  }
}

function failedLookup(
  { client, firstAt, lastAt, count }: Rejection,
  topic: string,
  sources: ProblemSources,
): Problem | undefined {
  if (topic.startsWith('__')) return undefined
  const { telemetry } = sources
  const isNeeded =
    count >= MIN_LOOKUPS &&
    telemetry.now() - lastAt < MAX_LOOKUP_PAUSE_MS &&
    [...telemetry.connections].some(
      (one) =>
        one.clientId === client.id && one.requestStats.some(({ api }) => DATA_APIS.test(api.name)),
    )
  return missingTopic({ clientId: client.id ?? '', topic, firstAt, isNeeded }, sources)
}

function missingSubscriptions(sources: ProblemSources): Problem[] {
  const missing = sources.subscriptions.flatMap(({ clientId, topics, ageMs }) => {
    const firstAt = Math.round(sources.telemetry.now() - ageMs)
    return topics
      .filter((topic) => !sources.topics.has(topic))
      .map((topic) => ({ clientId, topic, firstAt, isNeeded: true }))
  })
  return missing.slice(-MAX_MISSING_SUBSCRIPTIONS).map((one) => missingTopic(one, sources))
}

interface MissingTopic {
  readonly clientId: string
  readonly topic: string
  readonly firstAt: number
  /** Whether a producer or consumer still waits for the topic. */
  readonly isNeeded: boolean
}

/**
 * A missing topic is only a notice, because applications check whether a topic exists. It becomes a
 * warning if it is needed, and either a similar topic exists or nobody creates it for a long time.
 */
function missingTopic(
  { clientId, topic, firstAt, isNeeded }: MissingTopic,
  { similarTo, telemetry, useOf }: ProblemSources,
): Problem {
  const similar = similarTo?.(topic)
  const failure = telemetry.failedCreations.list().findLast((one) => one.topic === topic)
  const { hint, fix } =
    failure === undefined
      ? similarTopicHint(similar, useOf)
      : {
          hint: ` The broker failed to create it automatically: ${failure.reason}`,
          fix: "Lower the broker's default.replication.factor, or create the topic.",
        }
  const isOverdue = telemetry.now() - firstAt >= MISSING_TOPIC_GRACE_MS
  const isWaiting = isNeeded && (similar !== undefined || isOverdue)
  return {
    kind: 'missing-topic',
    severity: isWaiting ? 'warning' : 'notice',
    message:
      `Client ${nameOf(clientId)} ${isWaiting ? 'is waiting' : 'asked'} for topic ${topic}, ` +
      `which does not exist.${hint}`,
    ...(isWaiting && { fix }),
    clientId,
    topic,
    timestamp: firstAt,
  }
}

/** The existing topic may be the misspelled one, because producers auto-create topics. */
function similarTopicHint(
  similar: string | undefined,
  useOf: TrafficEvidence['useOf'],
): { hint: string; fix: string } {
  const fix = 'Correct the topic name in the client, or create the topic.'
  if (similar === undefined) return { hint: '', fix }
  const { writer, isIntended } = useOf?.(similar) ?? {}
  if (isIntended === true) return { hint: ` Did you mean ${similar}?`, fix }
  return {
    hint:
      writer === undefined
        ? ` The similar topic ${similar} exists.`
        : ` Client ${nameOf(writer)} writes to the similar topic ${similar}.`,
    fix: 'Either name may be a typo. Use the same name in all clients, or create the topic.',
  }
}

function autoCreated(event: Timed<AutoCreation>): Problem {
  const message = `Client ${nameOf(event.clientId)} auto-created topic ${event.topic}.`
  return { kind: 'topic-auto-created', severity: 'notice', message, ...event }
}

const EXPIRED_WHILE = {
  expired: '',
  silent: ' while it was still connected',
  suspended: ' while the broker was suspended, as when the computer sleeps',
}

/** A crash and Ctrl-C look the same to the broker, so only a consumer that hangs is a warning. */
function memberLost({ cause, unfinished, ...event }: Timed<LostMember>): Problem {
  const { group, clientId } = event
  const what =
    cause === 'disconnected'
      ? `disconnected without leaving group ${group}, as when a process crashes or is killed.`
      : `was removed from group ${group}, because its session expired${EXPIRED_WHILE[cause]}.`
  const positions = unfinished.map(({ topic, partition, committedOffset, endOffset }) =>
    committedOffset === null
      ? ` The group has no committed offset for ${topic}-${partition} (end offset ${endOffset}).`
      : ` The group resumes ${topic}-${partition} at offset ${committedOffset} ` +
        `(end offset ${endOffset}).`,
  )
  const [first] = unfinished
  return {
    kind: 'member-lost',
    severity: cause === 'silent' ? 'warning' : 'notice',
    message: `Client ${nameOf(clientId)} ${what}${positions.join('')}`,
    ...(cause === 'silent' && {
      fix:
        'The consumer stopped sending heartbeats. Check whether it hangs or is paused in a ' +
        'debugger. If it is only slow, raise its session timeout. With group.protocol=consumer, ' +
        "that is the broker's group.consumer.session.timeout.ms, up to " +
        'group.consumer.max.session.timeout.ms.',
    }),
    ...event,
    ...(first !== undefined && { topic: first.topic, partition: first.partition }),
    ...(first?.committedOffset != null && { offset: first.committedOffset }),
  }
}

/** This is a notice, because a producer that was stopped with Ctrl-C leaves the same trace. */
function transactionTimeout(event: Timed<TimedOutTransaction>): Problem {
  const { transactionalId, timeoutMs, topic, timestamp } = event
  return {
    kind: 'transaction-timeout',
    severity: 'notice',
    message:
      `The broker aborted a transaction of ${transactionalId}, because it was not committed ` +
      `within ${timeoutMs} ms. Consumers with read_committed skip its records.`,
    fix:
      'If the producer is still running, check that it commits each transaction, or raise ' +
      'transaction.timeout.ms.',
    clientId: '',
    ...(topic !== undefined && { topic }),
    timestamp,
  }
}

function nameOf(clientId: string): string {
  return clientId === '' ? '(no client ID)' : clientId
}
