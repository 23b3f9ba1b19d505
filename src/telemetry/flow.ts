// The reports on who writes and reads each topic, and on the way of one record.
// src/diagnostics/flow builds them, and the console and `samsa flow` show them. Times are
// milliseconds since the epoch.
import type { GroupStatus } from './group-status.ts'

/** The report of a broker that does not watch requests. */
export interface NotWatched {
  /** Says why, and what to change, in full sentences. */
  readonly unavailable: string
}

export interface FlowReport {
  /** The time since which traffic has been watched. */
  readonly since: number
  readonly at: number
  /** Sorted by name, without internal topics. */
  readonly topics: readonly FlowTopic[]
  /** Sorted by name, without Samsa's own clients. */
  readonly clients: readonly FlowClient[]
  readonly groups: readonly GroupStatus[]
  /** The number of groups that `groups` leaves out. */
  readonly omittedGroups: number
  /** Sentences on what the report omits or cannot tell apart. */
  readonly notes: readonly string[]
}

export interface FlowTopic {
  readonly name: string
  /** 0 for a topic that a client asks for, but that does not exist. */
  readonly partitions: number
  /** The end offsets minus the start offsets. Transaction markers and compacted records count. */
  readonly offsets: number
  readonly problems: readonly FlowProblem[]
}

/**
 * A producer, a consumer without a group, or a group with all its members. A group also has the
 * writes of the producers that are known to belong to the same application.
 */
export interface FlowClient {
  /** Unique in the report, and the same in the next report. */
  readonly id: string
  /** The group ID, or else the client ID, with a number if several clients share it. */
  readonly name: string
  readonly group: string | null
  /** The local program to which the client belongs, if the broker has found exactly one. */
  readonly service?: FlowService
  readonly clientIds: readonly string[]
  /** For example 'apache-kafka-java 4.4.0'. */
  readonly software: string | null
  readonly isConnected: boolean
  /** The current members. Empty without a group. */
  readonly members: readonly FlowMember[]
  readonly writes: readonly FlowTraffic[]
  readonly reads: readonly FlowRead[]
  readonly problems: readonly FlowProblem[]
}

export interface FlowService {
  readonly id: string
  /** The name of its script, class, executable or folder. */
  readonly name: string
}

export interface FlowMember {
  readonly memberId: string
  readonly clientId: string
  /** The number of assigned partitions, or null during a rebalance or if it is unknown. */
  readonly partitions: number | null
}

export interface FlowTraffic {
  readonly topic: string
  /** The records that were written or received since `since`. */
  readonly records: number
  /** The average over the last few seconds. */
  readonly recordsPerSecond: number
  /** Null if there was no record. */
  readonly lastAt: number | null
}

export interface FlowRead extends FlowTraffic {
  /** The offsets after the group's committed ones, or null if it has committed none. */
  readonly lag: number | null
  /** Set if `lag` leaves out partitions that have records, but no committed offset. */
  readonly isLagPartial?: true
}

export interface FlowProblem {
  /**
   * `no-reader`, `no-writer`, `no-members`, or the kind of a `Problem`.
   */
  readonly kind: string
  /** A notice describes a state that may be intended, such as an output topic without readers. */
  readonly severity: 'notice' | 'warning'
  /** A few words for a badge. */
  readonly title: string
  readonly message: string
  readonly fix?: string | undefined
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  readonly offset?: number | undefined
}

export interface RecordPlace {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

export interface RecordWayReport {
  /** Null if the writer is not known. `notes` then says why. */
  readonly writer: RecordWriter | null
  /** Each group and each consumer without a group that reads the topic, sorted by name. */
  readonly readers: readonly RecordReader[]
  /** Sentences on what the broker does not know, or no longer knows. */
  readonly notes: readonly string[]
}

export interface RecordWriter {
  /** The `id` in the flow report, or null if the client is not listed there. */
  readonly id: string | null
  readonly name: string
  readonly clientId: string
  readonly software: string | null
  readonly host: string
}

export interface RecordReader {
  /** The `id` in the flow report. */
  readonly id: string
  readonly name: string
  readonly group: string | null
  /**
   * The number of responses that certainly contained the record. Clients fetch ahead, so the
   * application may have seen it less often.
   */
  readonly deliveries: number
  /** False if there may have been more deliveries. With 0 deliveries, that means "unknown". */
  readonly isExact: boolean
  /** Whether the committed offset is after the record. Null without a group, or if unknown. */
  readonly isCommitted: boolean | null
  readonly committedOffset: number | null
}
