// The diagnostic queries and reports that a node offers outside the Kafka protocol. They are plain
// JSON, because the console runs in another process.
import type { Finding } from './finding.ts'
import type { FlowReport, NotWatched, RecordPlace, RecordWayReport } from './flow.ts'
import type { TimelineQuery, TimelineReport } from './timeline.ts'
import type { Problem, ProblemsReport } from './problem.ts'
import type { CloseCause } from '../net/close-cause.ts'
import type { ErrorCause } from './error-cause.ts'

export type Query =
  | { readonly about: 'flow' }
  | ({ readonly about: 'recordWay' } & RecordPlace)
  | ({ readonly about: 'timeline' } & TimelineQuery)
  | { readonly about: 'refused' }
  | { readonly about: 'problems' }
  | { readonly about: 'clients' }
  | { readonly about: 'metrics' }
  | { readonly about: 'programs' }
  | { readonly about: 'segments'; readonly topic: string }

export type QueryAbout<About extends keyof Reports> = Extract<Query, { about: About }>

export interface Reports {
  readonly flow: FlowReport | NotWatched
  readonly recordWay: RecordWayReport | NotWatched
  readonly timeline: TimelineReport | NotWatched
  readonly refused: RejectedReport
  /** A broker that does not watch requests still lists its own faults, if it has any. */
  readonly problems: ProblemsReport | (NotWatched & { readonly faults?: readonly Problem[] })
  readonly clients: ClientsReport
  readonly metrics: MetricsReport
  readonly programs: ProgramsReport
  readonly segments: SegmentsReport
}

/**
 * The software that runs each node: `Samsa`, or for example `Apache Kafka 4.4.0`. A cluster's
 * launcher reports on all of its nodes.
 */
interface ProgramsReport {
  readonly nodes: readonly { readonly id: number; readonly program: string }[]
}

/** A report with only the error count, so that it is cheap to poll. */
interface RejectedReport {
  /** The number of distinct errors, excluding routine and resolved ones. */
  readonly count: number
}

export interface MetricsReport {
  readonly nodeId: number
  readonly families: readonly MetricFamily[]
}

export interface ClientsReport {
  readonly nodeId: number
  /** The wall-clock time in milliseconds since which errors have been recorded. */
  readonly startedAt: number
  /** The monotonic time of this report in milliseconds, for computing rates from the counts. */
  readonly at: number
  readonly connections: readonly ConnectionReport[]
  readonly refusals: readonly ListedRejection[]
  readonly findings: readonly ListedFinding[]
  readonly pushed: readonly PushedReport[]
}

export interface ListedFinding extends Finding {
  readonly isResolved?: true
}

export interface RejectedRequest {
  /** Kafka's name for the error, or null if the connection was closed instead. */
  readonly error: string | null
  /** The error message, or the reason why the connection was closed. */
  readonly message: string | null
  /** Selects the advice if the error has several causes, or the connection was closed. */
  readonly cause?: CloseCause | ErrorCause | undefined
  readonly api: string | null
  readonly version: number
  readonly subject: Subject
  readonly client: RejectedClient
  /** True for routine errors that clients handle automatically as part of the Kafka protocol. */
  readonly isUsual: boolean
  /** True if a test injected the error, or if the request only asked for validation. */
  readonly isIntended?: boolean
  /** True for the commit of a transaction that had already been committed. */
  readonly isRepeatedCommit?: boolean
}

interface RejectedClient {
  readonly id: string | null
  readonly host: string
  /** The software name and version from ApiVersions, such as 'apache-kafka-java 4.4.0'. */
  readonly software: string | null
}

export interface Rejection extends RejectedRequest {
  readonly count: number
  /** The wall-clock times of the first and last occurrence, in milliseconds. */
  readonly firstAt: number
  readonly lastAt: number
  /** The time of the first occurrence since a pause or a recovery. */
  readonly failingSince: number
}

export interface ListedRejection extends Rejection {
  /** Whether the list of problems has a warning for it. */
  readonly isWarning: boolean
}

export interface Subject {
  readonly topic?: string
  readonly partition?: number
  readonly group?: string
  readonly transactionalId?: string
  /**
   * The name of any other subject of the request, such as a configuration resource, a user or a
   * feature.
   */
  readonly name?: string
}

export interface ConnectionReport {
  /** The ID of the connection's socket. TCP and in-memory sockets are numbered separately. */
  readonly id: number
  readonly clientId: string | null
  readonly software: string | null
  readonly host: string
  readonly port: number
  readonly listener: string
  /** The wall-clock time of its first request. */
  readonly openedAt?: number | undefined
  /** The connection's user, or null if the connection does not use SASL. */
  readonly user: string | null
  readonly asked: readonly {
    readonly api: string
    readonly count: number
    readonly refused: number
    /** The mean response time in milliseconds, or null if no request has been timed yet. */
    readonly ms: number | null
  }[]
}

/** Metrics that a client has pushed (KIP-714), base64-encoded and still compressed. */
export interface PushedReport {
  readonly instanceId: string
  readonly clientId: string | null
  readonly software: string | null
  readonly host: string
  readonly at: number
  readonly compressionType: number
  readonly metrics: string
}

export interface MetricFamily {
  readonly name: string
  readonly type: 'counter' | 'gauge'
  readonly help: string
  readonly samples: readonly Sample[]
}

export type Labels = Readonly<Record<string, string | number>>
export type Sample = readonly [labels: Labels, value: number]

export interface SegmentsReport {
  readonly nodeId: number
  /** The segments of each partition that has a replica on the node, by partition number. */
  readonly partitions: Readonly<Record<number, PartitionSegments>>
}

export interface PartitionSegments {
  readonly isLeader: boolean
  readonly segments: readonly SegmentReport[]
}

export interface SegmentReport {
  readonly baseOffset: number
  readonly bytes: number
  /** The wall-clock time of the last append, in milliseconds. */
  readonly changedAt: number
}
