// Manages all partitions that have a replica on this broker, like Apache Kafka's ReplicaManager. It
// follows the published metadata: it opens logs, applies new epochs and settings, and removes
// deleted partitions. A topic can have thousands of partitions, so logs are opened in the
// background in time slices, or on first use if that comes sooner.
import { isError } from '../../../base/built-in-types.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import { getOrCreate } from '../../../base/maps.ts'
import { inSlices, SliceQueue } from '../../../base/slices.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { isFileInUse } from '../../../storage/fs/fs-error.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import type { LogOptions } from '../../../storage/log/log.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../controller/image.ts'
import { isDamage, repairAdvice } from './damage.ts'
import type { ReplicaLocator } from './directories.ts'
import { IN_USE_RETRY_MS } from './removal-queue.ts'
import { DirectoryMoves, type MoveRules } from './directory-moves.ts'
import { FencedPartitions } from './fencing.ts'
import { PartitionDeletions } from './partition-deletions.ts'
import { type ConfiguredDirectory, LogDirectories } from './log-directories.ts'
import type { LogDirectory } from './log-directory.ts'
import { LogOpener, type LogOpenerOptions } from './log-opener.ts'
import {
  isOnlyInSyncReplica,
  Partition,
  type PartitionOptions,
  type ReplicaRole,
} from './partition.ts'
import { ResourceWaiter } from './resource-waiter.ts'
import type { PartitionSettings } from './settings.ts'
import { closeLog, syncTogether } from './shutdown-sync.ts'
import { Truncations, type TruncationsOptions } from './truncations.ts'
import { UnopenedPartitions, type UnopenedPartition } from './unopened.ts'

export interface ReplicaManagerOptions extends LogOpenerOptions {
  readonly deadlines: Deadlines
  readonly codecs: Codecs
  /** The directory of the metadata log. */
  readonly directory: string
  readonly logDirectories: readonly ConfiguredDirectory[]
  readonly workingDirectory?: string
  /** If omitted, partitions are never moved between log directories. */
  readonly moves?: () => MoveRules
  /** Whether the directory is listed in cordoned.log.dirs. */
  isCordoned?(path: string): boolean
  /** Called when a log directory has gone offline. Its partitions are then fenced. */
  directoryFailed?(directory: LogDirectory): void
  readonly nodeId: number
  /**
   * While this returns true, `publish` applies metadata changes in time slices, because opening the
   * logs may read many files.
   */
  isStarting?(): boolean
  settingsOf(image: MetadataImage, topic: string): TopicLimits
  readonly isrLimits?: PartitionOptions['isrLimits']
  readonly onRecordsLost?: TruncationsOptions['onRecordsLost']
  wasDeleted?(topicId: Uuid): boolean
  /** Called with unexpected errors, such as one thrown by a partition's waiter. */
  readonly onError: (error: unknown) => void
  /** Called when a partition's log has failed. It does not serve until it is reopened. */
  fenced(partition: Partition): void
  reopened(partition: Partition): void
  /** Schedules `partition.settle()` for the end of this tick, for example after an fsync. */
  settleSoon(partition: Partition): void
}

/** The partition settings and log settings derived from a topic's configuration. */
export interface TopicLimits {
  readonly partition: PartitionSettings
  readonly log: LogOptions['limits']
}

/** The changes to topics in a newly published metadata image. */
export interface TopicsChange {
  readonly removed: readonly TopicImage[]
  /**
   * Topics that were created, or whose partitions changed, for example in their leader, replicas or
   * ISR.
   */
  readonly changed: readonly TopicImage[]
  readonly configured: ReadonlySet<string>
}

/** A partition that could not be opened. It has no `failure` if its log directory is offline. */
interface OfflinePartition extends UnopenedPartition<TopicLimits, ReplicaRole> {
  readonly failure?: unknown
  /** The monotonic time of the first failure. */
  readonly since?: number
}

/** How long a replica may wait for a file or descriptor before its broker gives up leadership. */
const MAX_BRIEF_WAIT_MS = 10_000

export class ReplicaManager {
  /** Resumes writers that ran out of space or descriptors in the metadata log's directory. */
  readonly resourceWaiter: ResourceWaiter
  readonly directories: LogDirectories
  readonly truncations: Truncations
  /** Names of the topics that only a mirror writes to. */
  readonly mirrored = new Set<string>()
  readonly #options: ReplicaManagerOptions
  readonly #logOpener: LogOpener
  readonly #byTopic = new Map<string, (Partition | undefined)[]>()
  readonly #fencing: FencedPartitions
  readonly #moves: DirectoryMoves | undefined
  readonly #deletions: PartitionDeletions
  /** The options that all partitions share. */
  readonly #partitionOptions: Omit<PartitionOptions, 'leaderEpoch' | 'settings'>
  /** The partitions that could not be opened, by name. */
  readonly #offline = new Map<string, OfflinePartition>()
  readonly #unopened = new UnopenedPartitions<TopicLimits, ReplicaRole>()
  #isRetryScheduled = false
  #isOpening = false
  #isStopping = false
  /**
   * Queues the metadata changes applied at startup, and any that arrive while those are pending.
   */
  readonly #slices: SliceQueue
  /**
   * Runs the validation of large batches and long offset searches one at a time, so that only one
   * of them uses memory.
   */
  readonly largeBatches: SliceQueue
  /** The copied and re-encoded bytes that Produce requests hold. The handler limits them. */
  pausedProduceBytes = 0
  readonly #withStaleRows = new Set<LogDirectory>()
  #state: 'open' | 'closed' = 'open'

  constructor(options: ReplicaManagerOptions) {
    this.#options = options
    this.#slices = new SliceQueue(options.clock, options.onError)
    this.largeBatches = new SliceQueue(options.clock, options.onError)
    const { clock, codecs, onError } = options
    const fenced = (partition: Partition): void => this.#fencing.fenced(partition)
    const { isrLimits } = options
    const diskFailed = (partition: Partition, error: unknown): boolean =>
      this.directories.failed(this.directories.of(partition), error)
    const { mirrored } = this
    const now = (): number => clock.now()
    const isStopping = (): boolean => this.#isStopping
    const callbacks = { onError, fenced, diskFailed, isrLimits, isStopping, now }
    this.#partitionOptions = { ...callbacks, codecs, mirrored }
    const isOurs = (partition: Partition): boolean => this.#isHosted(partition)
    const openAgain = (partition: Partition): void => this.reopen(partition)
    const directories = new LogDirectories({
      ...options,
      opened: () => this.opened(),
      topicIds: () => this.#topicIds(),
      directoryFailed: (directory) => this.#directoryFailed(directory),
    })
    this.directories = directories
    const ofMetadata = directories.all.find(({ path }) => path === options.directory)
    this.resourceWaiter = ofMetadata?.resourceWaiter ?? new ResourceWaiter(options)
    this.#fencing = new FencedPartitions(options, directories, isOurs, openAgain)
    this.#deletions = new PartitionDeletions(options, directories)
    this.#logOpener = new LogOpener(options, directories, {
      synced: (topic, index) => {
        const partition = this.localReplica(topic, index)
        if (partition !== undefined) options.settleSoon(partition)
      },
      hasStaleRows: (directory) => this.#dropStaleRows(directory),
    })
    this.#moves = directories.areSeveral ? this.#movesOf(options) : undefined
    this.truncations = new Truncations({ ...options, directories })
  }

  #movesOf({ moves, ...options }: ReplicaManagerOptions): DirectoryMoves | undefined {
    if (moves === undefined) return undefined
    return new DirectoryMoves({
      ...options,
      rules: moves,
      fencing: this.#fencing,
      directories: this.directories,
      open: (partition, stop) => this.#logOpener.open(partition, partition.log.limits, stop),
      openFuture: (partition, path) => this.#logOpener.openFuture(partition, path),
    })
  }

  /**
   * Returns the partition if this broker leads it. If `topicId` is given, it must match: while
   * metadata is applied in slices, the name may still refer to a deleted topic.
   */
  get(topic: string, index: number, topicId?: Uuid): Partition | undefined {
    const held = this.localReplica(topic, index, topicId)
    return held?.leads === true ? held : undefined
  }

  /** Returns the partition if this broker has a replica of it, as leader or follower. See `get`. */
  localReplica(topic: string, index: number, topicId?: Uuid): Partition | undefined {
    const held = this.#byTopic.get(topic)?.[index] ?? this.#openWaiting(topic, index)
    return topicId === undefined || held?.topicId === topicId ? held : undefined
  }

  #openWaiting(topic: string, index: number): Partition | undefined {
    if (this.#unopened.isEmpty) return undefined
    const waiting = this.#unopened.take(topic, index)
    return waiting === undefined ? undefined : this.#openPartition(waiting)
  }

  /** Returns the error code for a partition that is led elsewhere or could not be opened. */
  errorForMissing(topic: string, index: number): number {
    return this.#offline.has(`${topic}-${index}`)
      ? errors.KAFKA_STORAGE_ERROR
      : errors.NOT_LEADER_OR_FOLLOWER
  }

  /**
   * Like `errorForMissing`, but for consumers, which get CORRUPT_MESSAGE if the only in-sync
   * replica is damaged. See `Partition.checkForReading`.
   */
  errorForMissingOnRead(topic: string, index: number): number {
    const { failure, role } = this.#offline.get(`${topic}-${index}`) ?? {}
    const isDamaged = isDamage(failure) && isOnlyInSyncReplica(role)
    return isDamaged ? errors.CORRUPT_MESSAGE : this.errorForMissing(topic, index)
  }

  ofTopic(topic: string): Partition[] {
    const partitions = Array.from(this.#byTopic.get(topic) ?? [], (_, i) => this.get(topic, i))
    return partitions.filter((partition) => partition !== undefined)
  }

  /** Lists all partitions and opens those that are not open yet. May span several ticks. */
  *all(): IterableIterator<Partition> {
    for (const [topic, { length }] of this.#byTopic) {
      for (let index = 0; index < length; index++) {
        const partition = this.localReplica(topic, index)
        if (partition !== undefined) yield partition
      }
    }
  }

  /** Like `all`, but skips partitions whose log is not open. */
  *opened(): IterableIterator<Partition> {
    for (const partitions of this.#byTopic.values()) {
      for (const partition of partitions) if (partition !== undefined) yield partition
    }
  }

  /**
   * Applies a metadata change immediately, because a client may use the partitions in this tick. If
   * there are very many, their logs are opened and closed in later ticks. At startup, or while
   * earlier changes are pending, it uses `publishInSlices` instead.
   */
  publish(image: MetadataImage, change: TopicsChange): void {
    const isStarting = this.#options.isStarting?.() === true
    if (isStarting || !this.#slices.isIdle) return this.publishInSlices(image, change)
    this.#remove(change.removed)
    for (const topic of change.changed) this.#register(image, topic)
    this.#deletions.run()
    for (const name of change.configured) this.#configure(image, name)
    this.#openInBackground()
  }

  /** Like `publish`, but runs in time slices. Used at startup, when there are files to read. */
  publishInSlices(image: MetadataImage, change: TopicsChange): void {
    this.#slices.add(this.#apply(image, change))
  }

  /** At startup, removes or renames partition directories that the first image does not assign. */
  reconcileDirectories(image: MetadataImage): void {
    const assignedIn =
      (directory: LogDirectory): ReplicaLocator =>
      (name, index) => {
        const topic = image.topicsByName.get(name)
        const partition = topic?.partitions[index]
        if (topic === undefined || partition === undefined) return undefined
        if (!partition.replicas.includes(this.#options.nodeId)) {
          return { topicId: topic.id, where: 'gone' }
        }
        // A partition that is placed in no log directory is offline. Any partition directory with
        // its name may hold its records, so keep them all.
        const place = this.directories.of({ topic: name, index }) ?? directory
        return { topicId: topic.id, where: place === directory ? 'here' : 'beside' }
      }
    this.#slices.add(this.#reconcile(assignedIn))
  }

  /** Like `allApplied`, but calls `run` synchronously if nothing is pending. */
  whenApplied(run: () => void): void {
    this.#slices.whenIdle(run)
  }

  /**
   * Called once the metadata contains this process's broker registration, which means that the ISRs
   * in the metadata are current.
   */
  registered(): void {
    for (const partition of this.opened()) {
      if (partition.isReplicated) this.#options.settleSoon(partition)
    }
  }

  /** Resolves when all published changes have been applied. */
  allApplied(): Promise<void> {
    return new Promise((resolve) => this.#slices.whenIdle(resolve))
  }

  *#reconcile(assignedIn: (directory: LogDirectory) => ReplicaLocator): Generator<void, void> {
    for (const directory of this.directories.online()) {
      const failed = (error: unknown): void => {
        if (this.directories.failed(directory, error)) return
        this.#options.note('error', `failed to clean up ${directory.path}: ${String(error)}`)
      }
      try {
        yield* directory.names.reconcile(assignedIn(directory), failed)
      } catch (error) {
        failed(error)
      }
      directory.checkpoints.allOpened()
      if (directory.isOnline && this.#withStaleRows.has(directory)) directory.checkpoints.write()
    }
    if (this.#moves === undefined) return
    yield* this.#moves.resume((topic, index) =>
      this.#offline.has(`${topic}-${index}`) ? 'offline' : this.localReplica(topic, index),
    )
  }

  /** Starts moving the partition to `target`. Returns false if the move cannot be started. */
  move(partition: Partition, target: LogDirectory): boolean {
    if (partition.state === 'failed' && !this.directories.of(partition)?.isOnline) return false
    try {
      this.#moves?.start(partition, target)
      return true
    } catch (error) {
      this.#options.note('error', `failed to start moving ${partition.name}: ${String(error)}`)
      this.directories.failed(target, error)
      return false
    }
  }

  futureOf(partition: Partition): ReturnType<DirectoryMoves['futureOf']> {
    return this.#moves?.futureOf(partition)
  }

  assignedAhead(directory: LogDirectory): Partition[] {
    return this.#moves?.assignedAhead(directory) ?? []
  }

  /** Returns the directory id that the metadata should name for this broker's replica. */
  directoryToReport(topic: string, index: number, topicId: Uuid): Uuid | undefined {
    const partition = this.localReplica(topic, index, topicId)
    const moving = partition && this.#moves?.directoryToReport(partition)
    const directory = moving ?? this.directories.of({ topic, index })
    // Report nothing for a partition that could not be opened, unless its directory is offline.
    return partition !== undefined || directory?.isOnline === false ? directory?.id : undefined
  }

  /** Returns the disk's total and usable space, or undefined if it is offline or the call fails. */
  spaceOf(directory: LogDirectory): ReturnType<FileSystem['space']> | undefined {
    try {
      return directory.isOnline ? this.#options.fs.space(directory.path) : undefined
    } catch (error) {
      this.directories.failed(directory, error)
      return undefined
    }
  }

  #directoryFailed(directory: LogDirectory): void {
    this.#options.directoryFailed?.(directory)
    // Defer this, because an operation on one of the partitions may be in progress.
    this.#options.clock.endOfTurn(() => {
      for (const partition of this.directories.partitionsIn(directory)) {
        partition.fence()
        partition.log.abandon()
        this.#options.settleSoon(partition)
      }
    })
  }

  /** Applies a change in steps. Deletions come first, because their names may be reused. */
  *#apply(image: MetadataImage, change: TopicsChange): Generator<void, void> {
    this.#remove(change.removed)
    for (const topic of change.changed) {
      this.#register(image, topic)
      yield* this.#openRegistered()
    }
    this.#deletions.run()
    for (const name of change.configured) {
      this.#configure(image, name)
      yield
    }
  }

  mayForgetDeleted(): boolean {
    return this.directories.online().filter(({ names }) => !names.mayForgetDeleted()).length === 0
  }

  /**
   * Syncs and closes every log, then writes the checkpoints. Returns true if all of it succeeded.
   */
  close(): boolean {
    const steps = this.#close()
    for (;;) {
      const step = steps.next()
      if (step.done === true) return step.value
    }
  }

  /**
   * Ends every wait for followers, now and from now on, because followers cannot fetch from a
   * closed listener. Records that are committed by the end of the tick are acknowledged.
   */
  stopAwaitingFollowers(): void {
    this.#isStopping = true
    for (const partition of this.opened()) {
      if (partition.replicas !== undefined) this.#options.settleSoon(partition)
    }
  }

  /** Like `close`, but first syncs the logs concurrently and then closes a few in each tick. */
  async closeInSlices(): Promise<boolean> {
    const logs = Array.from(this.opened(), ({ log }) => log)
    if (this.#state === 'open') await syncTogether(logs, this.#options.clock)
    const steps = this.#close()
    let clean = false
    const watched: Iterator<unknown> = {
      next: () => {
        const step = steps.next()
        if (step.done === true) clean = step.value
        return step
      },
    }
    return new Promise((resolve, reject) => {
      inSlices(this.#options.clock, watched, (error) => {
        if (error === undefined) resolve(clean)
        else reject(error)
      })
    })
  }

  *#close(): Generator<void, boolean> {
    if (this.#state === 'closed') return true
    this.#state = 'closed'
    this.resourceWaiter.stop()
    this.truncations.stop()
    this.#deletions.finishAll()
    const areMovesClean = this.#moves?.stop() ?? true
    for (const { names, resourceWaiter } of this.directories.all) {
      resourceWaiter.stop()
      names.close()
    }
    let clean = areMovesClean && this.#offline.size === 0
    for (const partition of this.opened()) {
      if (!this.directories.of(partition)!.isOnline) continue
      const failure = closeLog(partition.log)
      yield
      if (failure === undefined) continue
      clean = false
      this.#options.note('error', `failed to close ${partition.name}: ${failure}`)
    }
    this.#logOpener.close()
    for (const { checkpoints } of this.directories.online()) clean = checkpoints.close() && clean
    return clean && !this.directories.hasOffline()
  }

  /**
   * Returns the ids of topics whose local partitions are all open, which proves that the
   * directories belong to those ids.
   */
  #topicIds(): (readonly [string, Uuid])[] {
    const ids: (readonly [string, Uuid])[] = []
    const offline = new Set(Array.from(this.#offline.values(), ({ topic }) => topic))
    for (const [topic, partitions] of this.#byTopic) {
      const id = partitions.find((partition) => partition !== undefined)?.topicId
      const isWhole = !offline.has(topic) && !this.#unopened.has(topic)
      if (id !== undefined && isWhole) ids.push([topic, id])
    }
    return ids
  }

  /** Registers a topic's partitions. New ones are opened in the background or on first use. */
  #register(image: MetadataImage, topic: TopicImage): void {
    const isStarting = this.#options.isStarting?.() === true
    this.#deletions.finish(topic.name)
    const partitions = getOrCreate(this.#byTopic, topic.name, () => [])
    partitions.length = Math.max(partitions.length, topic.partitions.length)
    let limits: TopicLimits | undefined
    for (const assignment of topic.partitions) {
      const { index, leader, leaderEpoch, replicas } = assignment
      const ownId = this.#options.nodeId
      if (leader !== ownId && !replicas.includes(ownId)) {
        this.#removeReplica(topic, assignment)
        continue
      }
      const isShared = replicas.length > 1 || leader !== ownId
      const now = this.#options.clock.monotonic()
      const mayLeadOthers = replicas.length > 1 && mayLead(assignment, ownId)
      const leads = leader === ownId
      const role = isShared ? { ownId, leads, mayLeadOthers, assignment, now } : undefined
      const known = partitions[index]
      if (known === undefined) {
        this.directories.place(topic, assignment, isStarting)
        limits ??= this.#options.settingsOf(image, topic.name)
        const { name, id } = topic
        this.#unopened.add({ topic: name, topicId: id, index, leaderEpoch, role, limits })
      } else if (role === undefined && !known.hasRole) {
        known.becomeLeader(leaderEpoch)
      } else {
        known.applyRole({ ownId, leads, assignment, now })
        // A smaller ISR or a new leader may advance the high watermark without a write.
        this.#options.settleSoon(known)
      }
    }
  }

  /**
   * Removes a replica that a reassignment has moved away. The other replicas have the whole log.
   */
  #removeReplica(topic: TopicImage, assignment: PartitionImage): void {
    const { index } = assignment
    const partitions = this.#byTopic.get(topic.name)!
    const partition = partitions[index]
    const wasWaiting = this.#unopened.take(topic.name, index) !== undefined
    const wasOffline = this.#forgetOffline(`${topic.name}-${index}`)
    if (partition === undefined && !wasWaiting && !wasOffline) return
    partition?.markDeleted(errors.NOT_LEADER_OR_FOLLOWER)
    partitions[index] = undefined
    for (const { checkpoints } of this.directories.all) {
      checkpoints.topicRemoved({ ...topic, partitions: [assignment] })
    }
    const taken: (Partition | undefined)[] = []
    taken[index] = partition
    this.#deletions.add(topic.name, [index], taken)
  }

  #openInBackground(): void {
    if (this.#isOpening || this.#unopened.isEmpty) return
    this.#isOpening = true
    inSlices(this.#options.clock, this.#openRegistered(), (error) => {
      this.#isOpening = false
      if (error !== undefined) this.#options.onError(error)
    })
  }

  *#openRegistered(): Generator<void, void> {
    for (const waiting of this.#unopened.takeAll()) {
      if (this.#state === 'closed') return
      this.#openPartition(waiting)
      yield
    }
  }

  /**
   * Opens a partition. On failure it marks the partition offline and returns undefined. A disk
   * failure may take the whole log directory offline.
   */
  #openPartition(waiting: UnopenedPartition<TopicLimits, ReplicaRole>): Partition | undefined {
    const { topic, index, leaderEpoch, role, limits } = waiting
    const partitions = this.#byTopic.get(topic)
    if (partitions === undefined || this.#state === 'closed') return undefined
    const name = `${topic}-${index}`
    const directory = this.directories.of(waiting)
    if (directory?.isOnline !== true) {
      this.#offline.set(name, { ...waiting, failure: undefined })
      return undefined
    }
    const settings = limits.partition
    const highWatermark = role === undefined ? 0 : directory.checkpoints.of(name).highWatermark
    const partitionOptions = {
      ...this.#partitionOptions,
      leaderEpoch,
      role,
      highWatermark,
      settings,
    }
    try {
      const partition = new Partition(
        waiting,
        this.#logOpener.open(waiting, limits.log),
        partitionOptions,
      )
      partitions[index] = partition
      this.#forgetOffline(name)
      if (role !== undefined) this.#options.settleSoon(partition)
      return partition
    } catch (error) {
      this.#failedToOpen({ ...waiting, failure: error }, directory)
      return undefined
    }
  }

  /** Takes the partition offline, and schedules another attempt if the failure is temporary. */
  #failedToOpen(offline: OfflinePartition, directory: LogDirectory): void {
    const { topic, index, failure } = offline
    const name = `${topic}-${index}`
    const before = this.#offline.get(name)
    this.#offline.set(name, { ...offline, since: before?.since ?? this.#options.clock.monotonic() })
    directory.unopenable.add(name)
    const until = briefWaitFor(failure)
    if (until !== undefined) {
      const what = `${name} is offline until ${until}: ${String(failure)}`
      if (before === undefined) this.#options.note('warn', what)
      return this.#scheduleRetry()
    }
    if (this.directories.failed(directory, failure)) return
    if (shortageOf(failure) === 'space') {
      if (shortageOf(before?.failure) === 'space') return
      const isWaiting = (): boolean => this.#offline.has(name)
      const resume = (): unknown => this.#openAgain(name)
      directory.resourceWaiter.add({ name, isWaiting, resume }, failure)
    }
    const what = `${name} is offline because its log could not be opened: ${String(failure)}`
    this.#options.note('error', `${what}${repairAdvice(failure, this.#options.fs)}`)
  }

  #scheduleRetry(): void {
    if (this.#isRetryScheduled) return
    this.#isRetryScheduled = true
    const { clock } = this.#options
    clock.at(clock.monotonic() + IN_USE_RETRY_MS, () => this.#slices.add(this.#openPostponed()))
  }

  *#openPostponed(): Generator<void, void> {
    this.#isRetryScheduled = false
    for (const [name, { failure }] of this.#offline) {
      if (briefWaitFor(failure) !== undefined) this.#openAgain(name)
      yield
    }
  }

  /** Tries to open an offline partition, and returns the error if that fails. */
  #openAgain(name: string): unknown {
    const offline = this.#offline.get(name)!
    // A metadata change may have queued the partition again, with a newer role.
    const queued = this.#unopened.take(offline.topic, offline.index)
    const partition = this.#openPartition(queued ?? offline)
    if (partition === undefined) return this.#offline.get(name)?.failure
    this.#options.note('info', `${name} is online`)
    this.#options.reopened(partition)
    return undefined
  }

  /** Opens the matching partitions that failed to open, and returns their number. */
  openOffline(topic?: string, index?: number): number {
    const before = this.#offline.size
    let failure: unknown
    for (const [name, one] of this.#offline) {
      if ((topic ?? one.topic) !== one.topic || (index ?? one.index) !== one.index) continue
      failure = this.#openAgain(name) ?? failure
    }
    // Failures are logged. Throw only if the named topic or partition is still entirely offline.
    const isNoneOpen = topic !== undefined && !this.#byTopic.get(topic)?.some(Boolean)
    if (failure !== undefined && (index !== undefined || isNoneOpen)) throw failure
    return before - this.#offline.size
  }

  /** Lists the partitions whose log or log directory has failed, or that could not be opened. */
  failures(): { topic: string; index: number; cause: string; isStarved: boolean }[] {
    const fenced = [...this.opened()].filter(({ state }) => state === 'failed')
    return [...fenced, ...this.#offline.values()].flatMap((partition) => {
      const failure = 'log' in partition ? partition.log.failure : partition.failure
      const isStarved =
        'log' in partition ? this.#fencing.isStarved(partition) : shortageOf(failure) === 'space'
      // A partition that is only paused for a move has no failure.
      if (!failure && !isStarved && this.directories.of(partition)?.isOnline === true) return []
      const cause = isError(failure) ? failure.message : 'the log directory is offline'
      return { topic: partition.topic, index: partition.index, cause, isStarved }
    })
  }

  #forgetOffline(name: string): boolean {
    if (!this.#offline.delete(name)) return false
    for (const { unopenable } of this.directories.all) unopenable.delete(name)
    return true
  }

  /**
   * Whether any partition with replicas on other brokers has failed here. A partition that could
   * not be opened counts only while it shares the ISR with other replicas. A restart need not fix
   * it, so the broker would otherwise never finish starting.
   */
  hasFencedReplica(): boolean {
    for (const offline of this.#offline.values()) {
      const waitedMs = this.#options.clock.monotonic() - (offline.since ?? 0)
      if (briefWaitFor(offline.failure) !== undefined && waitedMs < MAX_BRIEF_WAIT_MS) continue
      const isr = offline.role?.assignment.isr ?? []
      const sharesIsr = isr.length > 1 && isr.includes(this.#options.nodeId)
      if (sharesIsr && this.directories.of(offline)?.isOnline === true) return true
    }
    return this.#fencing.hasReplicated()
  }

  /**
   * Reopens the log of a fenced partition. Throws if that fails, or if the partition is replicated
   * and may have lost acknowledged records.
   */
  reopen(partition: Partition): void {
    const { limits } = partition.log
    this.#fencing.reopen(partition, (stop) => this.#logOpener.open(partition, limits, stop))
  }

  /**
   * Rewrites the checkpoints. Otherwise, after a crash, a new partition would inherit the offsets
   * of an earlier one with the same name. The write waits while other partitions are still being
   * opened, because their entries must be kept.
   */
  #dropStaleRows(directory: LogDirectory): void {
    if (this.#slices.isIdle) directory.checkpoints.write()
    else this.#withStaleRows.add(directory)
  }

  #configure(image: MetadataImage, name: string): void {
    const partitions = this.#byTopic.get(name)
    if (partitions === undefined) return
    const limits = this.#options.settingsOf(image, name)
    this.#unopened.configure(name, limits)
    for (const [key, offline] of this.#offline) {
      if (offline.topic === name) this.#offline.set(key, { ...offline, limits })
    }
    for (const partition of partitions) {
      if (partition === undefined) continue
      partition.settings = limits.partition
      partition.log.configure(limits.log)
      // A lower min.insync.replicas may raise the high watermark without a write.
      if (partition.isReplicated) this.#options.settleSoon(partition)
    }
  }

  /**
   * Removes topics. Their names can be reused when this returns. Waiting requests are failed and
   * directories are renamed in time slices, starting immediately.
   */
  #remove(topics: readonly TopicImage[]): void {
    for (const topic of topics) {
      const partitions = this.#byTopic.get(topic.name) ?? []
      this.#byTopic.delete(topic.name)
      this.#unopened.removeTopic(topic.name)
      for (const { checkpoints } of this.directories.all) checkpoints.topicRemoved(topic)
      const indexes = topic.partitions.map(({ index }) => index)
      for (const index of indexes) this.#forgetOffline(`${topic.name}-${index}`)
      this.#deletions.add(topic.name, indexes, partitions)
    }
    this.#deletions.run()
  }

  #isHosted(partition: Partition): boolean {
    return (
      this.#state === 'open' && this.localReplica(partition.topic, partition.index) === partition
    )
  }
}

/** Describes what a partition waits for after a failure that usually ends within moments. */
function briefWaitFor(failure: unknown): string | undefined {
  if (isFileInUse(failure)) return 'a file is no longer in use'
  return shortageOf(failure) === 'descriptors' ? 'file descriptors are available' : undefined
}

function mayLead({ leader, isr, lastKnownElr }: PartitionImage, id: number): boolean {
  return leader === id || (leader < 0 && (isr.includes(id) || lastKnownElr.includes(id)))
}
