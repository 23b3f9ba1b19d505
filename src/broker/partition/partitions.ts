// All partitions that this node leads, as the published metadata says: opens their logs, gives them
// new epochs and settings, ends and removes them. What a topic of thousands brings is done in
// slices: its logs are opened in the background, or by whoever asks for one before. Owns which are
// open. Knows no request.
import type { Deadlines } from '../../../base/deadlines.ts'
import { inSlices, SliceQueue } from '../../../base/slices.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { isFileInUse } from '../../../storage/fs/fs-error.ts'
import type { LogOptions } from '../../../storage/log/log.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../controller/image.ts'
import { whatToDo } from './damage.ts'
import { type AssignedPlace, IN_USE_RETRY_MS } from './directories.ts'
import { DirectoryMoves, type MoveRules } from './directory-moves.ts'
import { Fencing } from './fencing.ts'
import { Leaving } from './leaving.ts'
import { type ConfiguredDirectory, LogDirectories } from './log-directories.ts'
import type { LogDirectory } from './log-directory.ts'
import { LogOpener, type LogOpenerOptions } from './log-opener.ts'
import {
  isOnlyInSyncReplica,
  Partition,
  type PartitionSurroundings,
  type ReplicaRole,
} from './partition.ts'
import { Reopening } from './reopening.ts'
import type { PartitionSettings } from './settings.ts'
import { closed, syncTogether } from './stop-syncs.ts'
import { Truncations } from './truncations.ts'
import { Unopened, type UnopenedPartition } from './unopened.ts'

export interface PartitionsOptions extends LogOpenerOptions {
  readonly deadlines: Deadlines
  readonly codecs: Codecs
  /** That of the metadata log. */
  readonly directory: string
  readonly logDirectories: readonly ConfiguredDirectory[]
  readonly workingDirectory?: string
  /** Without them nothing is moved between log directories. */
  readonly moves?: () => MoveRules
  /** cordoned.log.dirs */
  isCordoned?(path: string): boolean
  /** It has gone offline, and its partitions are fenced. */
  directoryFailed?(directory: LogDirectory): void
  readonly nodeId: number
  /** While this is true, logs are opened in later turns: there may be many files to read. */
  isStarting?(): boolean
  settingsOf(image: MetadataImage, topic: string): TopicLimits
  readonly isrLimits?: PartitionSurroundings['isrLimits']
  wasDeleted?(topicId: Uuid): boolean
  /** Told what somebody threw who waited for a partition. */
  readonly unexpected: (error: unknown) => void
  /** A partition serves no more until it is reopened: its log cannot be written. */
  fenced(partition: Partition): void
  reopened(partition: Partition): void
  /** A sync came to its end: what waits for it is to be told in this turn. */
  settleSoon(partition: Partition): void
}

/** What a topic's configuration means to its partitions and to their logs. */
export interface TopicLimits {
  readonly partition: PartitionSettings
  readonly log: LogOptions['limits']
}

/** What a newly published image changed, as far as partitions are concerned. */
export interface TopicsChange {
  readonly removed: readonly TopicImage[]
  /** Created, or with partitions whose leader, epoch or replicas changed. */
  readonly changed: readonly TopicImage[]
  readonly configured: ReadonlySet<string>
}

export class Partitions {
  /** What failed for want of room beside the metadata log, and goes on when there is some. */
  readonly reopening: Reopening
  readonly directories: LogDirectories
  readonly truncations: Truncations
  /** Names of the topics that only a mirror writes to (assembly/mirror-target.ts). */
  readonly mirrored = new Set<string>()
  readonly #options: PartitionsOptions
  readonly #logs: LogOpener
  readonly #byTopic = new Map<string, (Partition | undefined)[]>()
  readonly #fencing: Fencing
  readonly #moves: DirectoryMoves | undefined
  readonly #leaving: Leaving
  /** The same for all of them, and made once. */
  readonly #around: Omit<PartitionSurroundings, 'leaderEpoch' | 'settings'>
  /** Could not be opened, by name: their topics. */
  readonly #offline = new Map<string, string>()
  /** Names of the offline partitions whose only in-sync replica is damaged. */
  readonly #damaged = new Set<string>()
  readonly #unopened = new Unopened<TopicLimits, ReplicaRole>()
  /** Offline partitions that are opened again shortly, because a file was in use. */
  readonly #postponed = new Unopened<TopicLimits, ReplicaRole>()
  #isRetryScheduled = false
  #isOpening = false
  /** Changes at the start, and what came behind them. */
  readonly #slices: SliceQueue
  /** Batches that unfold to much are looked at one behind the other: so only one takes memory. */
  readonly examinations: SliceQueue
  readonly #withStaleRows = new Set<LogDirectory>()
  #state: 'open' | 'closed' = 'open'

  constructor(options: PartitionsOptions) {
    this.#options = options
    this.#slices = new SliceQueue(options.clock, options.unexpected)
    this.examinations = new SliceQueue(options.clock, options.unexpected)
    const { clock, codecs, unexpected } = options
    const fenced = (partition: Partition): void => this.#fencing.fenced(partition)
    const { isrLimits } = options
    const diskFailed = (partition: Partition, error: unknown): boolean =>
      this.directories.failed(this.directories.of(partition), error)
    const { mirrored } = this
    const now = (): number => clock.now()
    this.#around = { codecs, unexpected, fenced, diskFailed, isrLimits, mirrored, now }
    const isOurs = (partition: Partition): boolean => this.#isOurs(partition)
    const openAgain = (partition: Partition): void => this.reopen(partition)
    const directories = new LogDirectories({
      ...options,
      opened: () => this.opened(),
      topicIds: () => this.#topicIds(),
      directoryFailed: (directory) => this.#directoryFailed(directory),
    })
    this.directories = directories
    const ofMetadata = directories.all.find(({ path }) => path === options.directory)
    this.reopening = ofMetadata?.reopening ?? new Reopening(options)
    this.#fencing = new Fencing(options, directories, isOurs, openAgain)
    this.#leaving = new Leaving(options, directories)
    this.#logs = new LogOpener(options, directories, {
      synced: (topic, index) => {
        const partition = this.held(topic, index)
        if (partition !== undefined) options.settleSoon(partition)
      },
      hasStaleRows: (directory) => this.#dropStaleRows(directory),
    })
    this.#moves = directories.areSeveral ? this.#movesOf(options) : undefined
    const reopened = (partition: Partition): void => options.reopened(partition)
    this.truncations = new Truncations({ clock, directories, unexpected, reopened })
  }

  #movesOf({ moves, ...options }: PartitionsOptions): DirectoryMoves | undefined {
    if (moves === undefined) return undefined
    return new DirectoryMoves({
      ...options,
      rules: moves,
      fencing: this.#fencing,
      directories: this.directories,
      open: (partition, stop) => this.#logs.open(partition, partition.log.limits, stop),
      openFuture: (partition, path) => this.#logs.openFuture(partition, path),
    })
  }

  /** A partition that this broker leads. With `topicId` only one of that topic: where the metadata
   * is published in slices, the name may still be that of a deleted one. */
  get(topic: string, index: number, topicId?: Uuid): Partition | undefined {
    const held = this.held(topic, index, topicId)
    return held?.leads === true ? held : undefined
  }

  /** A partition of which this broker has a replica, whoever leads it. `topicId` as in `get`. */
  held(topic: string, index: number, topicId?: Uuid): Partition | undefined {
    const held = this.#byTopic.get(topic)?.[index] ?? this.#openWaiting(topic, index)
    return topicId === undefined || held?.topicId === topicId ? held : undefined
  }

  #openWaiting(topic: string, index: number): Partition | undefined {
    if (this.#unopened.isEmpty) return undefined
    const waiting = this.#unopened.take(topic, index)
    return waiting === undefined ? undefined : this.#openPartition(waiting)
  }

  /** Why there is no such partition here: it is led elsewhere, or its files cannot be opened. */
  absence(topic: string, index: number): number {
    return this.#offline.has(`${topic}-${index}`)
      ? errors.KAFKA_STORAGE_ERROR
      : errors.NOT_LEADER_OR_FOLLOWER
  }

  /** As `absence`, for consumers: see `Partition.checkForReading`. */
  absenceForReading(topic: string, index: number): number {
    const isDamaged = this.#damaged.has(`${topic}-${index}`)
    return isDamaged ? errors.CORRUPT_MESSAGE : this.absence(topic, index)
  }

  ofTopic(topic: string): Partition[] {
    const partitions = Array.from(this.#byTopic.get(topic) ?? [], (_, i) => this.get(topic, i))
    return partitions.filter((partition) => partition !== undefined)
  }

  /** One after the other, also over several turns; opens those that are not open yet. */
  *all(): IterableIterator<Partition> {
    for (const [topic, { length }] of this.#byTopic) {
      for (let index = 0; index < length; index++) {
        const partition = this.held(topic, index)
        if (partition !== undefined) yield partition
      }
    }
  }

  /** As `all`, without those that have no open log and so no records yet. */
  *opened(): IterableIterator<Partition> {
    for (const partitions of this.#byTopic.values()) {
      for (const partition of partitions) if (partition !== undefined) yield partition
    }
  }

  /** Makes the partitions what `image` says: at once, for a client may use them in this turn. Of
   * very many, logs are opened and closed in the turns behind it. */
  publish(image: MetadataImage, change: TopicsChange): void {
    const isStarting = this.#options.isStarting?.() === true
    if (isStarting || !this.#slices.isIdle) return this.publishInSlices(image, change)
    this.#remove(change.removed)
    for (const topic of change.changed) this.#announce(image, topic)
    this.#leaving.run()
    for (const name of change.configured) this.#configure(image, name)
    this.#openInBackground()
  }

  /** As publish, all of it in later turns: at start, when there are files to read. */
  publishInSlices(image: MetadataImage, change: TopicsChange): void {
    this.#slices.add(this.#apply(image, change))
  }

  /** At start, when the first image is there: what lies around is removed or put aside. */
  settleDirectories(image: MetadataImage): void {
    const assignedIn =
      (directory: LogDirectory): AssignedPlace =>
      (name, index) => {
        const topic = image.topicsByName.get(name)
        const partition = topic?.partitions[index]
        if (topic === undefined || partition === undefined) return undefined
        if (!partition.replicas.includes(this.#options.nodeId)) {
          return { topicId: topic.id, where: 'gone' }
        }
        // One without a place is offline, and all that may be of it stays.
        const place = this.directories.of({ topic: name, index }) ?? directory
        return { topicId: topic.id, where: place === directory ? 'here' : 'beside' }
      }
    this.#slices.add(this.#settle(assignedIn))
  }

  /** As settled, without a turn between where there is nothing to wait for. */
  whenSettled(run: () => void): void {
    this.#slices.whenIdle(run)
  }

  /** The metadata knows this process: replicas that it names in sync are those of today. */
  registered(): void {
    for (const partition of this.opened()) {
      if (partition.isReplicated) this.#options.settleSoon(partition)
    }
  }

  /** When everything that was published is done. */
  settled(): Promise<void> {
    return new Promise((resolve) => this.#slices.whenIdle(resolve))
  }

  *#settle(assignedIn: (directory: LogDirectory) => AssignedPlace): Generator<void, void> {
    for (const directory of this.directories.online()) {
      try {
        yield* directory.names.settle(assignedIn(directory))
      } catch (error) {
        if (!this.directories.failed(directory, error)) throw error
      }
      directory.checkpoints.allOpened()
      if (directory.isOnline && this.#withStaleRows.has(directory)) directory.checkpoints.write()
    }
    if (this.#moves === undefined) return
    yield* this.#moves.resume((topic, index) =>
      this.#offline.has(`${topic}-${index}`) ? 'offline' : this.held(topic, index),
    )
  }

  /** Begins to move the partition there. False when a disk does not let it. */
  move(partition: Partition, target: LogDirectory): boolean {
    if (partition.state === 'failed' && !this.directories.of(partition)?.isOnline) return false
    try {
      this.#moves?.begin(partition, target)
      return true
    } catch (error) {
      this.#options.note('error', `${partition.name} is not moved: ${String(error)}`)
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

  /** The id of the directory that the metadata is to name for this broker's replica. */
  toAssign(topic: string, index: number, topicId: Uuid): Uuid | undefined {
    const partition = this.held(topic, index, topicId)
    const moving = partition && this.#moves?.toAssign(partition)
    const directory = moving ?? this.directories.of({ topic, index })
    // One that could not be opened has no place to tell of, unless that is why.
    return partition !== undefined || directory?.isOnline === false ? directory?.id : undefined
  }

  /** undefined when its disk does not say. */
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
    // Not in the middle of an operation on one of them.
    this.#options.clock.endOfTurn(() => {
      for (const partition of this.directories.partitionsIn(directory)) {
        partition.fence()
        partition.log.abandon()
        this.#options.settleSoon(partition)
      }
    })
  }

  /** Deletions first, as their names may be used again. */
  *#apply(image: MetadataImage, change: TopicsChange): Generator<void, void> {
    this.#remove(change.removed)
    for (const topic of change.changed) {
      this.#announce(image, topic)
      yield* this.#openAnnounced()
    }
    this.#leaving.run()
    for (const name of change.configured) {
      this.#configure(image, name)
      yield
    }
  }

  mayForgetDeleted(): boolean {
    return this.directories.online().filter(({ names }) => !names.mayForgetDeleted()).length === 0
  }

  /** Syncs and closes every log, then writes the checkpoints. True when all of it worked. */
  close(): boolean {
    const steps = this.#close()
    for (;;) {
      const step = steps.next()
      if (step.done === true) return step.value
    }
  }

  /** As close, a few partitions in each turn, once the disk has what it can be given together. */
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
    this.reopening.stop()
    this.truncations.stop()
    this.#leaving.finishAll()
    const areMovesClean = this.#moves?.stop() ?? true
    for (const { names, reopening } of this.directories.all) {
      reopening.stop()
      names.close()
    }
    let clean = areMovesClean && this.#offline.size === 0
    for (const partition of this.opened()) {
      if (!this.directories.of(partition)!.isOnline) continue
      const failure = closed(partition.log)
      yield
      if (failure === undefined) continue
      clean = false
      this.#options.note('error', `${partition.name} did not close: ${failure}`)
    }
    for (const { checkpoints } of this.directories.online()) clean = checkpoints.close() && clean
    return clean && !this.directories.hasOffline()
  }

  /** Of topics whose partitions here are all open: then it is certain whose the directories are. */
  #topicIds(): (readonly [string, Uuid])[] {
    const ids: (readonly [string, Uuid])[] = []
    const offline = new Set(this.#offline.values())
    for (const [topic, partitions] of this.#byTopic) {
      const id = partitions.find((partition) => partition !== undefined)?.topicId
      const isWhole = !offline.has(topic) && !this.#unopened.has(topic)
      if (id !== undefined && isWhole) ids.push([topic, id])
    }
    return ids
  }

  /** They are known from here on; those that are new are opened later, or by the first who asks. */
  #announce(image: MetadataImage, topic: TopicImage): void {
    const isStarting = this.#options.isStarting?.() === true
    this.#leaving.finish(topic.name)
    let partitions = this.#byTopic.get(topic.name)
    if (partitions === undefined) {
      partitions = []
      this.#byTopic.set(topic.name, partitions)
    }
    partitions.length = Math.max(partitions.length, topic.partitions.length)
    let limits: TopicLimits | undefined
    for (const assignment of topic.partitions) {
      const { index, leader, leaderEpoch, replicas } = assignment
      const ownId = this.#options.nodeId
      this.#postponed.take(topic.name, index)
      if (leader !== ownId && !replicas.includes(ownId)) {
        this.#letGo(topic, assignment)
        continue
      }
      const isShared = replicas.length > 1 || leader !== ownId
      const now = this.#options.clock.monotonic()
      const role = isShared ? { ownId, leads: leader === ownId, assignment, now } : undefined
      const known = partitions[index]
      if (known === undefined) {
        this.directories.place(topic, assignment, isStarting)
        limits ??= this.#options.settingsOf(image, topic.name)
        const { name, id } = topic
        this.#unopened.add({ topic: name, topicId: id, index, leaderEpoch, role, limits })
      } else if (role === undefined && !known.hasRole) {
        known.becomeLeader(leaderEpoch)
      } else {
        known.takeRole({ ownId, leads: leader === ownId, assignment, now })
        // Fewer replicas in sync, or another leader, may raise the high watermark without a write.
        this.#options.settleSoon(known)
      }
    }
  }

  /** A reassignment has taken the replica from this broker: the others have all of the log. */
  #letGo(topic: TopicImage, assignment: PartitionImage): void {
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
    this.#leaving.add(topic.name, [index], taken)
  }

  #openInBackground(): void {
    if (this.#isOpening || this.#unopened.isEmpty) return
    this.#isOpening = true
    inSlices(this.#options.clock, this.#openAnnounced(), (error) => {
      this.#isOpening = false
      if (error !== undefined) this.#options.unexpected(error)
    })
  }

  *#openAnnounced(): Generator<void, void> {
    for (const waiting of this.#unopened.takeAll()) {
      if (this.#state === 'closed') return
      this.#openPartition(waiting)
      yield
    }
  }

  /** undefined when its files cannot be read: everything else goes on without it. */
  #openPartition(waiting: UnopenedPartition<TopicLimits, ReplicaRole>): Partition | undefined {
    const { topic, index, leaderEpoch, role, limits } = waiting
    const partitions = this.#byTopic.get(topic)
    if (partitions === undefined || this.#state === 'closed') return undefined
    const name = `${topic}-${index}`
    const directory = this.directories.of(waiting)
    if (directory?.isOnline !== true) {
      this.#offline.set(name, topic)
      return undefined
    }
    const settings = limits.partition
    const highWatermark = role === undefined ? 0 : directory.checkpoints.of(name).highWatermark
    const around = { ...this.#around, leaderEpoch, role, highWatermark, settings }
    try {
      const partition = new Partition(waiting, this.#logs.open(waiting, limits.log), around)
      partitions[index] = partition
      this.#forgetOffline(name)
      if (role !== undefined) this.#options.settleSoon(partition)
      return partition
    } catch (error) {
      const wasOffline = this.#offline.has(name)
      this.#offline.set(name, topic)
      directory.unopenable.add(name)
      if (isFileInUse(error)) {
        const what = `${name} is offline until a file is no longer in use: ${String(error)}`
        if (!wasOffline) this.#options.note('warn', what)
        this.#postpone(waiting)
        return undefined
      }
      const isDamage = error instanceof LogFailure && error.damage !== undefined
      if (isDamage && isOnlyInSyncReplica(role)) this.#damaged.add(name)
      if (this.directories.failed(directory, error)) return undefined
      const what = `${name} is offline, it could not be opened: ${String(error)}`
      this.#options.note('error', `${what}${whatToDo(error, this.#options.fs)}`)
      return undefined
    }
  }

  #postpone(waiting: UnopenedPartition<TopicLimits, ReplicaRole>): void {
    this.#postponed.add(waiting)
    if (this.#isRetryScheduled) return
    this.#isRetryScheduled = true
    const { clock } = this.#options
    clock.at(clock.monotonic() + IN_USE_RETRY_MS, () => this.#slices.add(this.#openPostponed()))
  }

  *#openPostponed(): Generator<void, void> {
    this.#isRetryScheduled = false
    // A partition that fails again is added again, so the list is fixed first.
    for (const { topic, index } of this.#postponed.list()) {
      const waiting = this.#postponed.take(topic, index)
      const partition = waiting && this.#openPartition(waiting)
      if (partition !== undefined) {
        this.#options.note('info', `${partition.name} is online`)
        this.#options.reopened(partition)
      }
      yield
    }
  }

  #forgetOffline(name: string): boolean {
    if (!this.#offline.delete(name)) return false
    this.#damaged.delete(name)
    for (const { unopenable } of this.directories.all) unopenable.delete(name)
    return true
  }

  /** Some partition that others could lead, or have a replica of, cannot be written here. */
  lacksReplica(): boolean {
    return this.#fencing.hasReplicated()
  }

  /** Opens the log of a fenced partition anew. Throws LogFailure when that fails. */
  reopen(partition: Partition): void {
    const { limits } = partition.log
    this.#fencing.reopen(partition, (stop) => this.#logs.open(partition, limits, stop))
  }

  /** Otherwise a partition would begin, after a crash, where the one did that had its name before.
   * While others are still to be opened, their rows must stay. */
  #dropStaleRows(directory: LogDirectory): void {
    if (this.#slices.isIdle) directory.checkpoints.write()
    else this.#withStaleRows.add(directory)
  }

  #configure(image: MetadataImage, name: string): void {
    const partitions = this.#byTopic.get(name)
    if (partitions === undefined) return
    const limits = this.#options.settingsOf(image, name)
    this.#unopened.configure(name, limits)
    this.#postponed.configure(name, limits)
    for (const partition of partitions) {
      if (partition === undefined) continue
      partition.settings = limits.partition
      partition.log.configure(limits.log)
      // A lower min.insync.replicas may raise the high watermark without a write.
      if (partition.isReplicated) this.#options.settleSoon(partition)
    }
  }

  /** The names are free when this returns. Who waits for a partition is told, and its directory is
   * renamed, in slices, a first one at once. */
  #remove(topics: readonly TopicImage[]): void {
    for (const topic of topics) {
      const partitions = this.#byTopic.get(topic.name) ?? []
      this.#byTopic.delete(topic.name)
      this.#unopened.forget(topic.name)
      this.#postponed.forget(topic.name)
      for (const { checkpoints } of this.directories.all) checkpoints.topicRemoved(topic)
      const indexes = topic.partitions.map(({ index }) => index)
      for (const index of indexes) this.#forgetOffline(`${topic.name}-${index}`)
      this.#leaving.add(topic.name, indexes, partitions)
    }
    this.#leaving.run()
  }

  #isOurs(partition: Partition): boolean {
    return this.#state === 'open' && this.held(partition.topic, partition.index) === partition
  }
}
