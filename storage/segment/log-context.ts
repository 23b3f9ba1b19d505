// The environment of a log: its file system and clock, the budgets that it shares with the other
// logs of the broker, its directory, and its settings, which can change while it is open.
import type { Clock } from '../../base/clock.ts'
import { getOrCreate } from '../../base/maps.ts'
import { randomBelow, type Random } from '../../base/random.ts'
import type { FileSystem } from '../fs/fs.ts'
import { ArrivalClock } from './arrival-clock.ts'
import { FileRemovals } from './file-removals.ts'
import { IndexBudget } from './segment-indexes.ts'
import type { LogReport } from './log-failure.ts'
import { OpenFiles } from './open-files.ts'
import type { TailCache } from './tail-cache.ts'

/** The settings of a log. Most correspond to Kafka's topic configuration keys. */
export interface LogLimits {
  /**
   * True if `cleanup.policy` contains `delete`. Otherwise only segments below logStartOffset are
   * deleted.
   */
  readonly deletes: boolean
  /** Infinity for no limit. */
  readonly retentionBytes: number
  readonly retentionMs: number
  /** If true, records age from their arrival time instead of their timestamps (default: false). */
  readonly agesByArrival?: boolean
  readonly segmentBytes: number
  readonly segmentMs: number
  readonly segmentJitterMs: number
  readonly segmentIndexBytes: number
  readonly indexIntervalBytes: number
  /** Sync after this many records, or Infinity for never. */
  readonly flushMessages: number
  /** Sync this long after the first unsynced record, or Infinity for never. */
  readonly flushMs: number
  readonly fileDeleteDelayMs: number
  /** Allocates the full length of a segment's file with its first write. */
  readonly preallocate: boolean
}

type SegmentLimit = 'segment.bytes' | 'segment.ms' | 'segment.index.bytes'
export type RollCause = SegmentLimit | 'offset-range' | 'requested'
export type RollListener = (directory: string, baseOffset: number, cause: RollCause) => void

export interface LogContext {
  readonly fs: FileSystem
  readonly files: OpenFiles
  readonly indexes: IndexBudget
  readonly names: SharedDirectorySync
  readonly onRoll?: RollListener | undefined
  readonly clock: Clock
  readonly arrivalClock: ArrivalClock
  readonly random: Random
  readonly tail: TailCache
  readonly removals: FileRemovals
  readonly report: (report: LogReport) => void
  readonly directory: string
  limits: LogLimits
}

export interface LogSettings {
  readonly fs: FileSystem
  /** Budgets shared with other logs. If omitted, open files and index memory are unlimited. */
  readonly shared?: LogShared
  /** The partition's directory. The first write creates it. */
  readonly directory: string
  readonly clock: Clock
  readonly random: Random
  readonly tail: TailCache
  /** Deletes files in the background. Share one between the logs of a process. */
  readonly removals?: FileRemovals
  readonly limits: LogLimits
  readonly report?: (report: LogReport) => void
}

export function contextOf(settings: LogSettings): LogContext {
  const { clock, random, tail, limits, directory } = settings
  const { files, indexes, names, onRoll } = settings.shared ?? logShared(settings.fs)
  // Built as one literal, because extending a spread object is slow and there are thousands of
  // logs.
  return {
    fs: files.fs,
    files,
    indexes,
    names,
    onRoll,
    removals: settings.removals ?? new FileRemovals(clock),
    clock,
    arrivalClock: new ArrivalClock(clock),
    random,
    tail,
    report: settings.report ?? (() => undefined),
    directory,
    limits,
  }
}

/** How much earlier than `segment.ms` a segment is rolled, so that not all logs roll at once. */
export function rollJitterMs({ random, limits }: LogContext): number {
  return randomBelow(random, Math.min(limits.segmentJitterMs, limits.segmentMs))
}

/**
 * State shared by a broker's logs: the open file and index memory budgets, and the tracking of log
 * directory fsyncs.
 */
export interface LogShared {
  readonly files: OpenFiles
  readonly indexes: IndexBudget
  readonly names: SharedDirectorySync
  readonly onRoll?: RollListener | undefined
}

/**
 * Creates budgets to share between logs. Without limits, all files stay open and all loaded indexes
 * stay in memory.
 */
export function logShared(
  fs: FileSystem,
  limits: { readonly openFiles?: number; readonly indexBytes?: number } = {},
): LogShared {
  const files = new OpenFiles(fs, limits.openFiles)
  return {
    files,
    indexes: new IndexBudget(limits.indexBytes),
    names: new SharedDirectorySync(files.fs),
  }
}

/**
 * Shares fsyncs of a log directory between its partitions. One fsync makes the names of all
 * partition directories created before it durable.
 */
class SharedDirectorySync {
  readonly #fs: FileSystem
  /** For each directory, the number of entries created in it and how many of those are durable. */
  readonly #directories = new Map<string, { made: number; synced: number }>()

  constructor(fs: FileSystem) {
    this.#fs = fs
  }

  /** Records a new entry in the directory. Returns its sequence number, to pass to `sync`. */
  made(directory: string): number {
    const counts = getOrCreate(this.#directories, directory, () => ({ made: 0, synced: 0 }))
    return ++counts.made
  }

  /** Makes the entry with this sequence number durable. */
  sync(directory: string, name: number): void {
    const counts = this.#directories.get(directory)
    if (counts !== undefined && name <= counts.synced) return
    const created = counts?.made ?? 0
    this.#fs.syncDirectory(directory)
    if (counts !== undefined) counts.synced = Math.max(counts.synced, created)
  }

  /**
   * Like `sync`, but in the background. Calls `done` immediately if the entry is already durable.
   */
  syncLater(directory: string, name: number, done: (error: Error | null) => void): void {
    const counts = this.#directories.get(directory)
    if (counts !== undefined && name <= counts.synced) return done(null)
    const created = counts?.made ?? 0
    this.#fs.syncDirectoryLater(directory, (error) => {
      if (error === null && counts !== undefined) counts.synced = Math.max(counts.synced, created)
      done(error)
    })
  }
}
