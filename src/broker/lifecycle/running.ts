// The public handle for controlling a running broker. The package ships this declaration file and
// everything it imports, so it must not import broker internals.
import type { QueryAbout, Reports } from '../../telemetry/report.ts'
import type { CompactionRound, RetentionRound } from '../partition/rounds.ts'

/** A listener that accepts connections. */
export interface BoundListener {
  /** Listener name, such as PLAINTEXT. */
  readonly name: string
  readonly host: string
  /**
   * The port that was bound. If port 0 was configured, this is the port that the operating system
   * chose.
   */
  readonly port: number
}

/** A started broker. */
export interface RunningBroker {
  readonly listeners: readonly BoundListener[]
  readonly nodeId: number
  /** The path of the data directory, or null if the broker keeps its data in memory. */
  readonly dataDirectory: string | null
  readonly clusterId: string
  /** The cluster's metadata.version level. Set only if this startup created the data directory. */
  readonly firstLevel?: number | undefined
  readonly startedInMs: number
  /** Runs retention, compaction and other log maintenance on demand. */
  readonly logs: LogTriggers
  /**
   * Removes expired data immediately instead of at the broker's usual intervals. This runs
   * retention and compaction, aborts timed-out transactions, and expires the committed offsets of
   * idle groups, unused transactional IDs and unused producer IDs.
   */
  expire(): Promise<void>
  /**
   * Returns a report about this node for the console, or undefined if the broker was started
   * without `telemetry`.
   */
  report<About extends keyof Reports>(query: QueryAbout<About>): Promise<Reports[About] | undefined>
  /** Returns the client ID of each open connection from another process. */
  clientIds?(): string[]
  /** Allows the process to exit while the broker is running, like `unref()` on a Node.js server. */
  unref(): void
  /**
   * Responds to pending requests, then syncs and closes all files. Safe to call more than once. Set
   * `withAll` if the whole cluster is stopping, so that the broker does not wait for other nodes to
   * take over its partitions (default: false).
   */
  stop(options?: { readonly withAll?: boolean }): Promise<void>
}

/**
 * Runs log maintenance on a running broker on demand. If `partition` is omitted, a method applies
 * to all partitions of the topic that this broker leads. Each promise resolves with the result when
 * the work is done.
 */
export interface LogTriggers {
  /**
   * Closes the active segment of each non-empty log, so that the next record starts a new segment.
   * Only closed segments are compacted. If `topic` is omitted, applies to all replicas on this
   * broker, including its followers.
   */
  roll(topic?: string, partition?: number): Promise<{ readonly segments: number }>
  /**
   * Deletes the segments that are past `retention.ms`, `retention.bytes` or the log start offset.
   * Consumers can no longer read their records. If `topic` is omitted, applies to all topics.
   */
  retain(topic?: string, partition?: number): Promise<RetentionRound>
  /**
   * Compacts a topic with `cleanup.policy=compact`: all closed segments below the last stable
   * offset that are older than `min.compaction.lag.ms`, regardless of `min.cleanable.dirty.ratio`.
   */
  compact(topic: string, partition?: number): Promise<CompactionRound>
  /**
   * Reopens partitions that went offline after a disk error. Their logs are read and repaired as
   * after a crash. Rejects if one cannot be opened; that partition stays offline. A partition that
   * never opened is skipped instead, unless no partition that the arguments name is open.
   */
  reopen(topic?: string, partition?: number): Promise<{ readonly partitions: number }>
  /**
   * Removes all records of a topic and the offsets that groups have committed for it. If `topic` is
   * omitted, applies to all non-internal topics. The next record gets offset 0, and share groups
   * start from there. Topics keep their IDs and settings, and clients stay connected.
   */
  clear(topic?: string): Promise<{ readonly partitions: number }>
}
