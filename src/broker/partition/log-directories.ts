// The log directories of a broker (log.dirs, KIP-112 and KIP-858). Tracks which directory holds or
// will hold each partition, and which directories have failed. With a single directory there is
// nothing to look up or track.
//
// Replacing a directory's meta.properties under a running broker counts as removing the directory.
// If only a partition's directory or segment is deleted, writes to it succeed until the broker next
// opens a file there.
import { isError } from '../../../base/built-in-types.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { codeOf, isFileInUse } from '../../../storage/fs/fs-error.ts'
import { absolutePath, join } from '../../../storage/fs/path.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import { isReservedDirectory } from '../controller/brokers.ts'
import type { PartitionImage, TopicImage } from '../controller/image.ts'
import { directoryIn } from '../controller/replica-directories.ts'
import { MOVING_FROM } from './directories.ts'
import { LogDirectory, type LogDirectoryOptions, type UsableDirectory } from './log-directory.ts'
import type { Partition } from './partition.ts'

/** An entry of log.dirs. It is `offline` if it could not be used at startup. */
export type ConfiguredDirectory =
  | UsableDirectory
  | { readonly path: string; readonly offline: true }

export interface LogDirectoriesOptions extends Omit<LogDirectoryOptions, 'topicIds' | 'failed'> {
  readonly nodeId: number
  /** The directory of the metadata log, which need not be one of log.dirs. */
  readonly directory: string
  readonly logDirectories: readonly ConfiguredDirectory[]
  /** The base for relative paths (default: the root directory). */
  readonly workingDirectory?: string
  /** Whether the directory is listed in cordoned.log.dirs. */
  isCordoned?(path: string): boolean
  topicIds(of: LogDirectory): Iterable<readonly [string, Uuid]>
  /** Called when a directory has just gone offline. */
  directoryFailed(directory: LogDirectory): void
}

type PartitionId = Pick<Partition, 'topic' | 'index'>

/** The maximum number of remembered directory preferences. Beyond it, the oldest is dropped. */
const MAX_PREFERENCES = 100_000

export class LogDirectories {
  /** The configured paths, in their configured order. */
  readonly paths: readonly string[]
  /** The directories that were usable at startup. */
  readonly all: readonly LogDirectory[]
  readonly #options: LogDirectoriesOptions
  readonly #soleDirectory: LogDirectory | undefined
  readonly #placements = new Map<string, LogDirectory>()
  /**
   * Partitions that stay offline because their records may be in an unreadable directory. If a
   * partition was being moved from a missing directory, the value is that directory's id, which is
   * reported to the controller.
   */
  readonly #lost = new Map<string, Uuid | undefined>()
  /** Directory ids that are in the metadata but not in log.dirs. Each is logged once. */
  readonly #missingIds = new Set<Uuid>()
  readonly #preferences = new Map<string, LogDirectory>()

  constructor(options: LogDirectoriesOptions) {
    this.#options = options
    this.paths = options.logDirectories.map(({ path }) => path)
    const usable = options.logDirectories.filter((each) => 'id' in each)
    this.all = usable.map((directory) => {
      const created: LogDirectory = new LogDirectory(directory, {
        ...options,
        opened: () => this.partitionsIn(created),
        topicIds: () => options.topicIds(created),
        failed: (error) => this.failed(created, error),
      })
      return created
    })
    this.#soleDirectory = this.paths.length === 1 ? this.all[0] : undefined
  }

  get areSeveral(): boolean {
    return this.#soleDirectory === undefined
  }

  online(): LogDirectory[] {
    return this.all.filter(({ isOnline }) => isOnline)
  }

  hasOffline(): boolean {
    return this.online().length < this.paths.length
  }

  /** Returns the absolute path, which is how clients see and name a log directory. */
  toAbsolutePath(path: string): string {
    return absolutePath(path, this.#options.workingDirectory ?? '/')
  }

  isCordoned(path: string): boolean {
    return this.#options.isCordoned?.(path) === true
  }

  /** Returns the directory of a partition that `place` has assigned. */
  of({ topic, index }: PartitionId): LogDirectory | undefined {
    return this.#soleDirectory ?? this.#placements.get(`${topic}-${index}`)
  }

  /**
   * Whether no log directory could be chosen for the partition, for example because its records may
   * be in an offline directory or exist in two directories.
   */
  isLost({ topic, index }: PartitionId): boolean {
    return this.#lost.has(`${topic}-${index}`)
  }

  /** For a lost partition, returns the id of the missing directory that it was moving from. */
  movedFrom({ topic, index }: PartitionId): Uuid | undefined {
    return this.#lost.get(`${topic}-${index}`)
  }

  /** Lists the open partitions in a directory. The iteration may span several ticks. */
  *partitionsIn(directory: LogDirectory): Generator<Partition, void> {
    for (const partition of this.#options.opened()) {
      if (this.of(partition) === directory) yield partition
    }
  }

  /**
   * Finds the directory of this broker's replica, or chooses one. Returns undefined if the records
   * may be in an offline directory. `isStarting` means that an earlier process may have had the
   * replica.
   */
  place(
    topic: TopicImage,
    partition: PartitionImage,
    isStarting: boolean,
  ): LogDirectory | undefined {
    if (this.#soleDirectory !== undefined) return this.#soleDirectory
    const name = `${topic.name}-${partition.index}`
    const known = this.#placements.get(name)
    if (known !== undefined || this.#lost.has(name)) return known
    const chosen = this.#find(topic, partition, isStarting)
    this.#preferences.delete(name)
    if (chosen === undefined) this.#lost.set(name, this.#lost.get(name))
    else this.set({ topic: topic.name, index: partition.index }, chosen)
    return chosen
  }

  set({ topic, index }: PartitionId, directory: LogDirectory): void {
    const name = `${topic}-${index}`
    const before = this.#placements.get(name)
    if (before !== undefined) before.count--
    this.#placements.set(name, directory)
    directory.count++
  }

  /** Remembers the preferred directory when AlterReplicaLogDirs arrives before the replica does. */
  prefer({ topic, index }: PartitionId, directory: LogDirectory): void {
    if (this.#preferences.size >= MAX_PREFERENCES)
      this.#preferences.delete(this.#preferences.keys().next().value!)
    this.#preferences.set(`${topic}-${index}`, directory)
  }

  /** Forgets a deleted replica and marks its directory for removal by `removeReleased`. */
  release(topic: string, index: number): void {
    for (const { names, isOnline } of this.all) if (isOnline) names.release(topic, index)
    if (this.#soleDirectory !== undefined) return
    const name = `${topic}-${index}`
    const before = this.#placements.get(name)
    if (before !== undefined) before.count--
    this.#placements.delete(name)
    this.#lost.delete(name)
  }

  removeReleased(): void {
    for (const { names } of this.online()) names.removeReleased()
  }

  /**
   * Reports a failed operation and returns true if the directory is now offline. A resource
   * shortage or a single damaged file does not take a directory offline. The last online directory
   * and the one with the metadata log always stay online, because the broker needs them.
   */
  failed(directory: LogDirectory | undefined, error: unknown): boolean {
    if (directory === undefined) return false
    if (!directory.isOnline) return true
    const isSpared = directory.path === this.#options.directory || this.online().length === 1
    if (isSpared || !isDiskFailure(error)) return false
    directory.goOffline()
    const what = `the log directory ${directory.path} is offline until the broker restarts`
    this.#options.note(
      'error',
      `${what} (${directory.count} partitions affected): ${String(error)}`,
    )
    this.#options.directoryFailed(directory)
    return true
  }

  // Checkpoints: each directory has its own files.

  /** Writes the checkpoints of all online directories. Returns false if any write failed. */
  write(): boolean {
    return this.online().filter(({ checkpoints }) => !checkpoints.write()).length === 0
  }

  /** Writes the checkpoints of the directories that hold these partitions, in the background. */
  writeLater(partitions: readonly PartitionId[], onWritten?: (isWritten: boolean) => void): void {
    const concerned = this.online().filter((each) =>
      partitions.some((one) => this.of(one) === each),
    )
    let left = concerned.length
    let areWritten = true
    if (left === 0) this.#options.clock.endOfTurn(() => onWritten?.(true))
    for (const { checkpoints } of concerned) {
      checkpoints.writeLater((isWritten) => {
        areWritten &&= isWritten
        if (--left === 0) onWritten?.(areWritten)
      })
    }
  }

  writeIfChanged(): void {
    if (this.areSeveral) for (const directory of this.online()) this.#checkExists(directory)
    for (const { checkpoints } of this.online()) checkpoints.writeIfChanged()
  }

  /** Notices a failed disk even if nothing is written to it. */
  #checkExists(directory: LogDirectory): void {
    try {
      this.#options.fs.open(join(directory.path, META_PROPERTIES), 'read').close()
    } catch (error) {
      this.failed(directory, error)
    }
  }

  #find(topic: TopicImage, partition: PartitionImage, isStarting: boolean) {
    const { nodeId, note } = this.#options
    const name = `${topic.name}-${partition.index}`
    const assignedId = directoryIn(partition, nodeId)
    const assigned = this.online().find(({ id }) => id === assignedId)
    const { isr, eligibleLeaderReplicas, lastKnownElr } = partition
    const mayLead = [isr, eligibleLeaderReplicas, lastKnownElr].some((ids) => ids.includes(nodeId))
    const holders = this.#directoriesWith('live', topic, partition.index)
    if (assigned !== undefined && holders.includes(assigned)) return assigned
    if (holders.length > 1 && mayLead) {
      const paths = holders.map(({ path }) => path).join(' and ')
      note(
        'error',
        `${name} is offline because it exists in both ${paths}. Remove one copy and restart ` +
          'the broker.',
      )
      return undefined
    }
    if (holders.length > 0) return holders[0]
    const [arriving] = this.#directoriesWith('future', topic, partition.index)
    const isUnknown = assignedId === undefined || isReservedDirectory(assignedId)
    if (this.hasOffline()) {
      // If the replica may be in an offline directory, do not create a new one. It would be empty,
      // and could become leader instead of a replica that has the records.
      const mayBeThere = isUnknown ? isStarting && mayLead : assigned === undefined
      if (mayBeThere || arriving !== undefined) return undefined
    }
    const isNamed = arriving !== undefined && (isUnknown || arriving === assigned)
    if (isNamed && mayLead && this.#mustStayOffline(arriving, topic, partition.index))
      return undefined
    if (!isUnknown && assigned === undefined) this.#warnMissing(assignedId, name)
    return arriving ?? assigned ?? this.#chooseDirectory(name)
  }

  /**
   * Whether a future replica must stay offline. The metadata names the target of a move before the
   * last records are copied, so the copy must not lead if the source directory is missing.
   */
  #mustStayOffline({ names }: LogDirectory, topic: TopicImage, index: number): boolean {
    const future = names.futureOf(topic.name, index, topic.id)!
    const sourceId = names.sourceOf(future)
    if (sourceId === undefined || this.online().some(({ id }) => id === sourceId)) return false
    const name = `${topic.name}-${index}`
    this.#lost.set(name, sourceId)
    this.#options.note(
      'error',
      `${name} is offline: it was being moved from the log directory with id ${sourceId}, ` +
        'which is not in log.dirs, so its copy may be missing records. Restart with that ' +
        `directory, or remove ${join(future, MOVING_FROM)}, restart and run an unclean leader ` +
        'election.',
    )
    return true
  }

  /**
   * Warns once about a missing directory, because an unmounted disk looks like a new, empty one.
   */
  #warnMissing(id: Uuid, example: string): void {
    if (this.#missingIds.has(id)) return
    this.#missingIds.add(id)
    this.#options.note(
      'warn',
      `the log directory with id ${id}, which held ${example}, is not in log.dirs. Its ` +
        'partitions will be replicated again. Those without another in-sync replica have no ' +
        'leader until the directory is restored or an unclean leader election discards their ' +
        'records.',
    )
  }

  #directoriesWith(state: 'live' | 'future', topic: TopicImage, index: number): LogDirectory[] {
    return this.online().filter((directory) => {
      try {
        const { names } = directory
        if (state === 'live') return names.hasPartition(topic.name, index, topic.id)
        return names.futureOf(topic.name, index, topic.id) !== undefined
      } catch (error) {
        // If the directory stays online, assume that it has the partition. Opening it will report
        // the error.
        return !this.failed(directory, error)
      }
    })
  }

  /**
   * Picks the preferred directory, or else the one with the fewest partitions, as Apache Kafka
   * does. Size is a poor measure, because new partitions are empty.
   */
  #chooseDirectory(name: string): LogDirectory {
    const open = this.online().filter(({ path }) => !this.isCordoned(path))
    const preferred = this.#preferences.get(name)
    if (preferred !== undefined && open.includes(preferred)) return preferred
    // The controller may have assigned the replica before it learned that all directories are
    // cordoned.
    const allowed = open.length > 0 ? open : this.online()
    return allowed.reduce((best, each) => (each.count < best.count ? each : best))
  }
}

/** Whether the file system failed, other than for lack of space or descriptors or a file in use. */
export function isDiskFailure(error: unknown): boolean {
  if (!isError(error) || shortageOf(error) !== undefined || isFileInUse(error)) return false
  return /^E[A-Z]+$/.test(codeOf(error)) || isDiskFailure(error.cause)
}
