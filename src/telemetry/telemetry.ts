// Collects statistics about a broker's clients from startup: request counts, latencies, errors and
// per-topic traffic. It runs before anyone asks for the data, so its memory is bounded and its cost
// per request is tiny. A broker has no Telemetry if nothing can display the data.
import type { Clock } from '../../base/clock.ts'
import { errorName, type ErrorName, errors } from '../../protocol/errors.ts'
import type { Api } from '../../protocol/schema/message.ts'
import { RequestStats } from '../net/request-stats.ts'
import type { Connection } from '../net/connection.ts'
import type { RejectedClient } from '../net/peer-log.ts'
import { ClientMetrics } from './client-metrics.ts'
import { Latencies } from './latencies.ts'
import { isNodeClient, isInternalClient } from './own-clients.ts'
import { isSplitAndRetried, LASTING_MS, OVER_AFTER_MS, worksOn } from './permanent-errors.ts'
import { Rates } from './rates.ts'
import { rejectedParts } from './rejected-parts.ts'
import { RejectionHistory } from './rejection-history.ts'
import type { AutoCreation, LostMember, Problem, TimedOutTransaction } from './problem.ts'
import { RecentEvents } from './recent-events.ts'
import type { ConnectionReport, Rejection } from './report.ts'

export interface RejectedResponse {
  readonly api: Api
  readonly version: number
  readonly connection: Connection
  readonly clientId: string | null
  readonly request: unknown
  readonly response: unknown
  /** Whether a fault injection rule caused the errors. */
  readonly isInjected?: boolean
  readonly topicName: (id: string) => string | undefined
}

export interface TopicTraffic {
  bytesIn: number
  recordsIn: number
  bytesOut: number
  produced: number
  fetched: number
  failedProduced: number
  failedFetched: number
}

/** The totals for one API across all connections, including closed ones. */
export interface ApiTotal {
  readonly api: Api
  /** True for requests from other nodes, and false for requests from clients. */
  readonly isOfNodes: boolean
  /** The number of requests on connections that have closed. */
  count: number
  /** The total time until the response. */
  readonly times: Latencies
  /**
   * The total time split into processing time and time spent waiting for records, replicas or other
   * members.
   */
  readonly workTimes: Latencies
  readonly waitTimes: Latencies
  /** Error counts by Kafka's error name. */
  readonly errors: Map<string, number>
}

/** Counts since startup for the partitions that this node leads. */
export interface ReplicaChanges {
  isrShrinks: number
  isrExpands: number
  uncleanElections: number
}

export class Telemetry {
  readonly rejections = new RejectionHistory()
  readonly clientMetrics = new ClientMetrics()
  /** The open connections that have sent at least one request. */
  readonly connections = new Set<Connection>()
  /** The time of each connection's first request. */
  readonly #openedAt = new WeakMap<Connection, number>()
  /** The errors after which the client has worked on a connection that is now closed. */
  readonly #overcome = new WeakSet<Rejection>()
  /** The time at which a fault last affected each topic. */
  readonly #affectedAt = new Map<string, number>()
  /** The problems about batches that had expired on arrival, by topic. */
  readonly expiredWrites = new Map<string, Problem & { isExpired: () => boolean }>()
  readonly totals = new Map<string, ApiTotal>()
  readonly traffic = new Map<string, TopicTraffic>()
  /** The number of connections since startup that have sent a request, by listener. */
  readonly opened = new Map<string, number>()
  readonly changes: ReplicaChanges = { isrShrinks: 0, isrExpands: 0, uncleanElections: 0 }
  readonly rates: Rates
  readonly startedAt: number
  readonly autoCreations: RecentEvents<AutoCreation>
  readonly failedCreations: RecentEvents<{ readonly topic: string; readonly reason: string }>
  readonly deletedTopics: RecentEvents<{ readonly id: string; readonly name: string }>
  readonly lostMembers: RecentEvents<LostMember>
  readonly timedOutTransactions: RecentEvents<TimedOutTransaction>
  /** Whether the broker's heartbeats have failed for longer than an election takes. */
  lacksController = false
  /** Called for a connection's first request, and after an error or event was recorded. */
  onActivity: (() => void) | undefined = undefined
  readonly #clock: Clock

  constructor(clock: Clock) {
    this.#clock = clock
    this.autoCreations = new RecentEvents(clock, () => this.onActivity?.())
    this.failedCreations = new RecentEvents(clock, () => undefined)
    this.deletedTopics = new RecentEvents(clock, () => undefined)
    this.lostMembers = new RecentEvents(clock, () => this.onActivity?.())
    this.timedOutTransactions = new RecentEvents(clock, () => this.onActivity?.())
    this.startedAt = clock.now()
    this.rates = new Rates(clock.monotonic())
  }

  /** Returns the time on the clock of the recorded events, which tests do not advance. */
  now(): number {
    return this.#clock.now()
  }

  /** Returns the statistics for an API on a connection, creating them on first use. */
  recordRequest(connection: Connection, api: Api): RequestStats {
    for (const request of connection.requestStats) if (request.api === api) return request
    const total = this.totalOf(api, connection.clientId)
    const request = new RequestStats(api, (ms, workMs) => {
      total.times.add(ms)
      total.workTimes.add(workMs)
      total.waitTimes.add(ms - workMs)
    })
    if (connection.requestStats.length === 0) this.#watch(connection)
    connection.requestStats.push(request)
    return request
  }

  /** Records the errors in a response that has at least one error code. */
  rejected({ api, version, connection, clientId, ...rest }: RejectedResponse): void {
    const topicName = (id: string): string | undefined =>
      rest.topicName(id) ?? this.deletedTopics.list().find((one) => one.id === id)?.name
    const parts = rejectedParts(rest.request, rest.response, topicName)
    const { errors: counts } = this.totalOf(api, clientId)
    const client = { id: clientId, host: connection.socket.remote.host, ...softwareOf(connection) }
    const { validateOnly } = (rest.request ?? {}) as { readonly validateOnly?: boolean }
    const isIntended = rest.isInjected === true || validateOnly === true
    const { isRepeatedCommit } = rest.response as { readonly isRepeatedCommit?: true }
    const marks = {
      ...(isIntended && { isIntended }),
      ...(isRepeatedCommit && { isRepeatedCommit }),
    }
    const hasRecovered = connection.requestStats.find((one) => one.api === api)?.watchSuccess()
    for (const { errorCode, subject, message, oversizedRecords = 0, cause } of parts) {
      const error = errorName(errorCode)
      counts.set(error, (counts.get(error) ?? 0) + 1)
      const isUsual =
        ROUTINE_ERRORS.has(error as ErrorName) ||
        cause === 'transaction-coordinator' ||
        isVersionNegotiation(api, error) ||
        isSplitAndRetried(client.software, oversizedRecords)
      if (isInternalClient(clientId)) continue
      const rejected = { error, message, cause, api: api.name, version, subject, client, isUsual }
      this.rejections.add({ ...rejected, ...marks }, this.now(), hasRecovered)
    }
    this.onActivity?.()
  }

  connectionRejected({ host, clientId, software, reason, cause }: RejectedClient): void {
    const client = { id: clientId, host, software }
    const closed = { error: null, api: null, version: -1, subject: {}, isUsual: false }
    this.rejections.add({ ...closed, message: reason, cause, client }, this.#clock.now())
    this.onActivity?.()
  }

  /** Counts a produced batch for an existing topic, with the error code of its append. */
  produced(topic: string, errorCode: number): void {
    const traffic = this.trafficOf(topic)
    traffic.produced++
    if (!EXPECTED_PRODUCE_ERRORS.has(errorCode)) traffic.failedProduced++
  }

  /** Counts a read from an existing partition. */
  fetched(topic: string, errorCode: number): void {
    const traffic = this.trafficOf(topic)
    traffic.fetched++
    if (!EXPECTED_FETCH_ERRORS.has(errorCode)) traffic.failedFetched++
  }

  trafficOf(topic: string): TopicTraffic {
    let traffic = this.traffic.get(topic)
    if (traffic === undefined) this.traffic.set(topic, (traffic = newTraffic()))
    return traffic
  }

  /**
   * Records the topics that a fault affects now. Returns them together with the topics that were
   * affected so recently that their clients may not have caught up.
   */
  trackAffectedTopics(current: Iterable<string>): ReadonlySet<string> {
    const now = this.now()
    for (const topic of current) this.#affectedAt.set(topic, now)
    for (const [topic, at] of this.#affectedAt) {
      if (now - at >= OVER_AFTER_MS) this.#affectedAt.delete(topic)
    }
    return new Set(this.#affectedAt.keys())
  }

  /** Whether the error has stopped recurring, and its client works. */
  isResolved(rejection: Rejection): boolean {
    return this.now() - rejection.lastAt >= OVER_AFTER_MS && this.hasWorkedAfter(rejection)
  }

  hasWorkedAfter(rejection: Rejection): boolean {
    const { error, client, lastAt, failingSince } = rejection
    // After an error about one request, such as a large record, the next success proves nothing.
    const wasBlocked =
      lastAt - failingSince >= LASTING_MS || /AUTHORIZATION|SEQUENCE/.test(error ?? '')
    if (wasBlocked && this.rejections.hasRecovered(rejection)) return true
    if (this.#overcome.has(rejection)) return true
    return [...this.connections]
      .filter(({ clientId }) => client.id === null || clientId === client.id)
      .some((one) => worksOn(this.connectionReport(one), rejection))
  }

  connectionReport(connection: Connection): ConnectionReport {
    const { socket, clientId, listenerName: listener, session, principal } = connection
    return {
      id: connection.id,
      clientId,
      ...softwareOf(connection),
      host: socket.remote.host,
      port: socket.remote.port,
      listener,
      openedAt: this.#openedAt.get(connection),
      user: session === null ? null : principal.name,
      asked: connection.requestStats.map(({ api, count, rejected, timed, timedMs }) => {
        return { api: api.name, count, refused: rejected, ms: timed === 0 ? null : timedMs / timed }
      }),
    }
  }

  #watch(connection: Connection): void {
    const { listenerName } = connection
    this.connections.add(connection)
    this.#openedAt.set(connection, this.now())
    this.onActivity?.()
    this.opened.set(listenerName, (this.opened.get(listenerName) ?? 0) + 1)
    connection.whenClosed(() => {
      this.connections.delete(connection)
      const report = this.connectionReport(connection)
      for (const one of this.rejections.list()) if (worksOn(report, one)) this.#overcome.add(one)
      for (const { api, count } of connection.requestStats) {
        this.totalOf(api, connection.clientId).count += count
      }
    })
  }

  totalOf(api: Api, clientId: string | null): ApiTotal {
    const isOfNodes = isNodeClient(clientId)
    const key = isOfNodes ? `${api.name} of nodes` : api.name
    let total = this.totals.get(key)
    if (total === undefined) {
      const times = new Latencies()
      const workTimes = new Latencies()
      const waitTimes = new Latencies()
      total = { api, isOfNodes, count: 0, times, workTimes, waitTimes, errors: new Map() }
      this.totals.set(key, total)
    }
    return total
  }
}

function newTraffic(): TopicTraffic {
  return {
    bytesIn: 0,
    recordsIn: 0,
    bytesOut: 0,
    produced: 0,
    fetched: 0,
    failedProduced: 0,
    failedFetched: 0,
  }
}

/**
 * Returns the client's software name and version, or null if it has not sent them. Clients send
 * them in ApiVersions version 3 and later.
 */
export function softwareOf({ softwareName, softwareVersion }: Connection): {
  readonly software: string | null
} {
  return { software: softwareName === 'unknown' ? null : `${softwareName} ${softwareVersion}` }
}

/** Apache Kafka's ReplicaManager does not count these error codes as failed requests. */
const EXPECTED_ERRORS = [
  errors.NONE,
  errors.UNKNOWN_TOPIC_OR_PARTITION,
  errors.UNKNOWN_TOPIC_ID,
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.KAFKA_STORAGE_ERROR,
]
const EXPECTED_PRODUCE_ERRORS: ReadonlySet<number> = new Set([
  ...EXPECTED_ERRORS,
  errors.MESSAGE_TOO_LARGE,
  errors.RECORD_LIST_TOO_LARGE,
  errors.CORRUPT_MESSAGE,
])
const EXPECTED_FETCH_ERRORS: ReadonlySet<number> = new Set([
  ...EXPECTED_ERRORS,
  errors.UNKNOWN_LEADER_EPOCH,
  errors.FENCED_LEADER_EPOCH,
  errors.REPLICA_NOT_AVAILABLE,
  errors.INCONSISTENT_TOPIC_ID,
  errors.OFFSET_OUT_OF_RANGE,
  errors.UNSUPPORTED_COMPRESSION_TYPE,
])

/** Routine errors that clients expect and handle automatically. */
const ROUTINE_ERRORS: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'MEMBER_ID_REQUIRED',
  'REBALANCE_IN_PROGRESS',
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'FENCED_LEADER_EPOCH',
  'UNKNOWN_LEADER_EPOCH',
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'CONCURRENT_TRANSACTIONS',
  'FETCH_SESSION_ID_NOT_FOUND',
  'INVALID_FETCH_SESSION_EPOCH',
  'FETCH_SESSION_TOPIC_ID_ERROR',
  'OFFSET_NOT_AVAILABLE',
  'UNSTABLE_OFFSET_COMMIT',
  'STALE_MEMBER_EPOCH',
  'ELECTION_NOT_NEEDED',
  'UNKNOWN_SUBSCRIPTION_ID',
])

/**
 * Whether the error is part of version negotiation: a newer client tries its highest ApiVersions
 * version first, and then downgrades.
 */
function isVersionNegotiation({ name }: Api, error: string): boolean {
  return name === 'ApiVersions' && error === 'UNSUPPORTED_VERSION'
}
