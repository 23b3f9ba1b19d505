// Opens a partition's log in its log directory, using the offsets from that directory's
// checkpoints. Also owns the resources that all logs of a broker share.
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import { DAMAGE_MARKER } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { SyncSlots } from '../../../storage/log/background-sync.ts'
import { Log, type LogOptions } from '../../../storage/log/log.ts'
import { FileRemovals } from '../../../storage/segment/file-removals.ts'
import { type LogShared, logShared } from '../../../storage/segment/log-context.ts'
import type { LogReport } from '../../../storage/segment/log-failure.ts'
import type { TailCache } from '../../../storage/segment/tail-cache.ts'
import { isDamage, lostLeaderLine, missingRecordsLine, reportLine } from './damage.ts'
import type { LogDirectories } from './log-directories.ts'
import type { LogDirectory } from './log-directory.ts'
import type { Partition, PartitionIdentity, ReplicaRole } from './partition.ts'

export interface LogOpenerOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly tail: TailCache
  /** Resources shared between logs. If omitted, the opener creates its own. */
  readonly shared?: LogShared
  readonly producerIdExpirationMs: () => number
  /** If true, damaged logs are truncated as far as necessary instead of failing to open. */
  readonly repair?: boolean
  /** Writes a line to the broker's log output. */
  note(level: 'info' | 'warn' | 'error', line: string): void
}

interface OpenerCallbacks {
  /** Called when an fsync that acknowledgements wait for has finished. */
  synced(topic: string, index: number): void
  /** Called when the directory's checkpoints have old entries under the name of a new partition. */
  hasStaleRows(directory: LogDirectory): void
}

/** Leaves two of the thread pool's four threads free for disk reads. */
const MAX_CONCURRENT_SYNCS = 2
const MARKER_RETRY_MS = 1000
const NEW_LOG = { recoveryPoint: 0, logStartOffset: 0, cleanedOffset: 0 }

export class LogOpener {
  readonly #options: LogOpenerOptions
  readonly #directories: LogDirectories
  readonly #callbacks: OpenerCallbacks
  readonly #sharedOptions
  /** The directories of damaged logs whose marker has yet to be written. */
  readonly #unmarked = new Set<string>()
  /** The former end offsets of the replicas that are offline because their directory is missing. */
  readonly #lostEnds = new Map<string, number>()

  constructor(options: LogOpenerOptions, directories: LogDirectories, callbacks: OpenerCallbacks) {
    const { fs, clock, random, tail, shared = logShared(fs), repair = false } = options
    this.#options = options
    this.#directories = directories
    this.#callbacks = callbacks
    const report = (what: LogReport): void => options.note('warn', reportLine(what))
    const syncSlots = new SyncSlots(MAX_CONCURRENT_SYNCS)
    const removals = new FileRemovals(clock)
    this.#sharedOptions = { fs, clock, random, tail, shared, repair, report, syncSlots, removals }
  }

  /** Opens the log, or throws. `stop` describes how this process last closed it, if it did. */
  open(
    {
      topic,
      topicId,
      index,
      role,
    }: PartitionIdentity & { readonly role?: ReplicaRole | undefined },
    limits: LogOptions['limits'],
    stop?: Partial<Pick<LogOptions, 'cleanShutdown' | 'recoveryPoint' | 'logStartOffset'>>,
  ): Log {
    const directory = this.#directories.of({ topic, index })!
    const { names, checkpoints } = directory
    let isFound = names.claim(topic, index, topicId) === 'found'
    // A move may have removed the source directory and then been interrupted before its last step.
    const mayBeMoved = !isFound && this.#directories.areSeveral
    const future = mayBeMoved ? names.futureOf(topic, index, topicId) : undefined
    if (future !== undefined) names.promote(future, topic, index)
    isFound ||= future !== undefined
    const key = `${topicId}-${index}`
    const previousEnd =
      this.#lostEnds.get(key) ?? checkpoints.previousEnd({ topic, topicId, index })
    if (!isFound && previousEnd > 0 && role?.mayLeadOthers === true) {
      this.#lostEnds.set(key, previousEnd)
      throw new Error(lostLeaderLine(names.pathOf(topic, index), previousEnd))
    }
    this.#lostEnds.delete(key)
    // Checkpoints are keyed by name. A partition without a directory is new, so any entries belong
    // to an earlier partition.
    if (!isFound && checkpoints.dropEntries(topic, index)) this.#callbacks.hasStaleRows(directory)
    const ends = isFound ? checkpoints.of(`${topic}-${index}`) : NEW_LOG
    const log = this.#openMarkingDamage({
      ...this.#sharedOptions,
      producerIdExpirationMs: this.#options.producerIdExpirationMs(),
      onSynced: () => this.#callbacks.synced(topic, index),
      directory: names.pathOf(topic, index),
      topicId,
      limits,
      // The clean shutdown marker does not cover future replicas.
      cleanShutdown: directory.cleanShutdown && future === undefined,
      isNew: !isFound,
      recoveryPoint: ends.recoveryPoint,
      logStartOffset: ends.logStartOffset,
      cleanedOffset: ends.cleanedOffset,
      ...stop,
    })
    // Recovery has already reported a log that ends before its recovery point.
    if (log.logEndOffset < previousEnd && log.logEndOffset >= (ends.recoveryPoint ?? 0)) {
      const state = isFound ? `ends at offset ${log.logEndOffset}` : 'is missing'
      this.#options.note('warn', missingRecordsLine(`${log.directory} ${state}`, previousEnd))
    }
    return log
  }

  /**
   * Opens a log, and marks its directory if it is damaged. A shutdown with an offline
   * partition is unclean, so the next start would otherwise blame the damage on a crash.
   */
  #openMarkingDamage(options: LogOptions): Log {
    const { directory } = options
    try {
      const log = Log.open(options)
      this.#unmarked.delete(directory)
      return log
    } catch (error) {
      if (isDamage(error)) {
        this.#unmarked.add(directory)
        this.#mark(directory)
      }
      throw error
    }
  }

  #mark(directory: string): void {
    const { fs, clock } = this.#options
    if (!this.#unmarked.has(directory)) return
    try {
      writeFile(fs, join(directory, DAMAGE_MARKER), Buffer.alloc(0))
      fs.syncDirectory(directory)
      this.#unmarked.delete(directory)
    } catch (error) {
      if (codeOf(error) === 'ENOENT') this.#unmarked.delete(directory)
      else clock.at(clock.monotonic() + MARKER_RETRY_MS, () => this.#mark(directory))
    }
  }

  /** Makes a last attempt to write the missing damage markers. */
  close(): void {
    for (const directory of this.#unmarked) {
      this.#mark(directory)
      const line = `failed to mark ${directory} as damaged: restore or repair it before restarting`
      if (this.#unmarked.delete(directory)) this.#options.note('error', line)
    }
  }

  /** Opens an empty log for a future replica in a newly created directory. Throws on failure. */
  openFuture({ topicId, log: { limits } }: Partition, directory: string): Log {
    const producerIdExpirationMs = this.#options.producerIdExpirationMs()
    const own = { directory, topicId, limits, producerIdExpirationMs, cleanShutdown: true }
    return Log.open({ ...this.#sharedOptions, ...NEW_LOG, ...own })
  }
}
