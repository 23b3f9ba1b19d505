// Opens the log of a partition in the directory where it is placed, with what the checkpoints there
// say of it. Owns what all logs of a broker share; does not know which are open.
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { SyncSlots } from '../../../storage/log/background-sync.ts'
import { Log, type LogOptions } from '../../../storage/log/log.ts'
import { FileRemovals } from '../../../storage/segment/file-removals.ts'
import { type LogShared, logShared } from '../../../storage/segment/log-context.ts'
import type { LogReport } from '../../../storage/segment/log-failure.ts'
import type { TailCache } from '../../../storage/segment/tail-cache.ts'
import { reportLine } from './damage.ts'
import type { LogDirectories } from './log-directories.ts'
import type { LogDirectory } from './log-directory.ts'
import type { Partition, PartitionIdentity } from './partition.ts'

export interface LogOpenerOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly random: Random
  readonly tail: TailCache
  /** What logs share; each has its own without it. */
  readonly shared?: LogShared
  readonly producerIdExpirationMs: () => number
  /** Logs that are damaged are cut, as far as it takes. */
  readonly repair?: boolean
  /** One line for the log. */
  note(level: 'info' | 'warn' | 'error', line: string): void
}

interface Told {
  /** A sync that acknowledgements wait for has ended. */
  synced(topic: string, index: number): void
  /** Its checkpoints have rows under the name of a partition that is made anew. */
  hasStaleRows(directory: LogDirectory): void
}

/** Of the four threads of the pool two are left to those who read from the disk. */
const MOST_SYNCS = 2
const NEW_LOG = { recoveryPoint: 0, logStartOffset: 0, cleanedOffset: 0 }

export class LogOpener {
  readonly #options: LogOpenerOptions
  readonly #directories: LogDirectories
  readonly #told: Told
  readonly #ofAll

  constructor(options: LogOpenerOptions, directories: LogDirectories, told: Told) {
    const { fs, clock, random, tail, shared = logShared(fs), repair = false } = options
    this.#options = options
    this.#directories = directories
    this.#told = told
    const report = (what: LogReport): void => options.note('warn', reportLine(what))
    const [syncSlots, removals] = [new SyncSlots(MOST_SYNCS), new FileRemovals(clock)]
    this.#ofAll = { fs, clock, random, tail, shared, repair, report, syncSlots, removals }
  }

  /** `stop`: how the log was left, where that was in this process. Throws. */
  open(
    { topic, topicId, index }: PartitionIdentity,
    limits: LogOptions['limits'],
    stop?: Partial<Pick<LogOptions, 'cleanShutdown' | 'recoveryPoint' | 'logStartOffset'>>,
  ): Log {
    const directory = this.#directories.of({ topic, index })!
    const { names, checkpoints } = directory
    let isFound = names.claim(topic, index, topicId) === 'found'
    // A move had removed the former directory, and its process ended before the last step.
    const mayBeMoved = !isFound && this.#directories.areSeveral
    const future = mayBeMoved ? names.futureOf(topic, index, topicId) : undefined
    if (future !== undefined) names.promote(future, topic, index)
    isFound ||= future !== undefined
    // Checkpoints are by name: without its directory the partition is new, and they are of another.
    if (!isFound && checkpoints.disown(topic, index)) this.#told.hasStaleRows(directory)
    const ends = isFound ? checkpoints.of(`${topic}-${index}`) : NEW_LOG
    return Log.open({
      ...this.#ofAll,
      producerIdExpirationMs: this.#options.producerIdExpirationMs(),
      onSynced: () => this.#told.synced(topic, index),
      directory: names.pathOf(topic, index),
      topicId,
      limits,
      // The mark of a clean stop does not speak for copies.
      cleanShutdown: directory.cleanShutdown && future === undefined,
      isNew: !isFound,
      recoveryPoint: ends.recoveryPoint,
      logStartOffset: ends.logStartOffset,
      cleanedOffset: ends.cleanedOffset,
      ...stop,
    })
  }

  /** An empty log for a copy of the partition, in a directory that was just made. Throws. */
  openFuture({ topicId, log: { limits } }: Partition, directory: string): Log {
    const producerIdExpirationMs = this.#options.producerIdExpirationMs()
    const own = { directory, topicId, limits, producerIdExpirationMs, cleanShutdown: true }
    return Log.open({ ...this.#ofAll, ...NEW_LOG, ...own })
  }
}
