// A broker seen from outside: the handle with which the caller controls it. The package ships this
// declaration with all that it imports, so nothing inside the broker belongs here.
import type { QuestionAbout, Reports } from '../../telemetry/report.ts'
import type { CompactionRound, RetentionRound } from '../partition/rounds.ts'

/** A listener that accepts connections. */
export interface BoundListener {
  /** Listener name, such as PLAINTEXT. */
  readonly name: string
  readonly host: string
  /** The actual port, also if 0 was configured. */
  readonly port: number
}

/** A started broker. */
export interface RunningBroker {
  readonly listeners: readonly BoundListener[]
  readonly nodeId: number
  /** null if the broker keeps its data in memory. */
  readonly dataDirectory: string | null
  readonly clusterId: string
  /** metadata.version of the cluster where this start made the data directory. */
  readonly firstLevel?: number | undefined
  readonly startedInMs: number
  /** Runs retention, compaction and other log work now instead of at its usual time. */
  readonly logs: LogTriggers
  /**
   * Removes now what has grown too old, instead of at the broker's usual intervals: records by
   * retention and compaction, committed offsets of idle groups, producer ids.
   */
  expire(): Promise<void>
  /** Answers the console about this node; undefined without `telemetry`. */
  report<About extends keyof Reports>(
    question: QuestionAbout<About>,
  ): Promise<Reports[About] | undefined>
  /** Lets the process end while the broker runs, like `unref()` of Node's servers. */
  unref(): void
  /** Answers waiting requests, then syncs and closes all files. May be called again. `withAll`: the
   * other nodes of the cluster stop, too, so none of them takes over what this one leads. */
  stop(options?: { readonly withAll?: boolean }): Promise<void>
}

/**
 * Log work of a running broker, on demand. Without `partition` a call concerns all partitions of
 * the topic. Each promise resolves when the work is done, with its result.
 */
export interface LogTriggers {
  /** Closes the active segment of each log, unless it is empty. The next record starts a new one.
   * Only closed segments are compacted. Without `topic` in all topics. */
  roll(topic?: string, partition?: number): Promise<{ readonly segments: number }>
  /**
   * Deletes the segments that `retention.ms`, `retention.bytes` and the log start offset no longer
   * keep; without `topic` in all topics. Consumers cannot read their records afterwards.
   */
  retain(topic?: string, partition?: number): Promise<RetentionRound>
  /**
   * Compacts a topic with `cleanup.policy=compact`: all closed segments below the last stable
   * offset that are older than `min.compaction.lag.ms`, regardless of `min.cleanable.dirty.ratio`.
   */
  compact(topic: string, partition?: number): Promise<CompactionRound>
  /**
   * Reopens partitions that went offline after a disk error. Their logs are read and repaired as
   * after a crash. Rejects if one cannot be opened; that partition stays offline.
   */
  reopen(topic?: string, partition?: number): Promise<{ readonly partitions: number }>
  /**
   * Removes all records of a topic and the offsets that groups have committed for it; without
   * `topic` those of all topics but the internal ones. The next record gets offset 0, and share
   * groups begin with it. Topics keep their id and their settings, clients their connections.
   */
  clear(topic?: string): Promise<{ readonly partitions: number }>
}
