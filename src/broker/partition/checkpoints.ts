// Manages the checkpoint files of one log directory: recovery points, high watermarks, log start
// offsets, cleaner offsets and topic ids. The files are written together, either in the background
// (one write serves all waiting callers) or synchronously if the caller cannot continue before they
// are on disk. In Apache Kafka this is part of LogManager.
//
// They are written at the shortest of their configured intervals, 5 s by default. The interval
// affects only how much of the log the broker rereads after a crash.
import type { Clock } from '../../../base/clock.ts'
import { inSlices } from '../../../base/slices.ts'
import type { Uuid } from '../../../base/uuid.ts'
import {
  CLEANER_CHECKPOINT,
  formatCheckpoint,
  HIGH_WATERMARK_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  RECOVERY_POINT_CHECKPOINT,
} from '../../../storage/directory/checkpoint.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { exchangeFile, exchangeFileLater } from '../../../storage/fs/whole-file.ts'
import { formatTopicIds, TOPIC_IDS } from '../../../storage/directory/topic-ids.ts'
import type { TopicImage } from '../controller/image.ts'
import { haveOffsetsChanged, ChangeDetector } from './change-detector.ts'
import type { Partition, PartitionIdentity } from './partition.ts'
import { readCheckpoint } from './read-checkpoint.ts'

export interface CheckpointsOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly directory: string
  /** Lists the open partitions. The iteration may span several ticks. */
  readonly opened: () => Iterable<Partition>
  /** Names of partitions that could not be opened. Their checkpoint entries are preserved. */
  readonly offline: ReadonlySet<string>
  /**
   * Lists the ids of topics whose local partitions are all open, which proves that the directories
   * belong to those ids.
   */
  readonly topicIds: () => Iterable<readonly [string, Uuid]>
  /** The ids of the topics to which the entries that are read at startup belong. */
  readonly previousTopicIds: ReadonlyMap<string, Uuid>
  /** Reports an I/O error. Returns true if the log directory is offline as a result. */
  readonly failed: (error: unknown) => boolean
  /** Writes a line to the broker's log output. */
  readonly note: (level: 'info' | 'warn' | 'error', line: string) => void
}

/** The offsets that the checkpoint files held for a partition when they were read. */
export interface CheckpointedOffsets {
  /** undefined if no checkpoint records how much the previous process had synced. */
  readonly recoveryPoint: number | undefined
  readonly logStartOffset: number
  readonly cleanedOffset: number
  readonly highWatermark: number
}

/** The contents to write, by file name, in the order in which the files are written. */
type FileContents = ReadonlyMap<string, string>
type WriteCallback = (isWritten: boolean) => void

/** The number of partitions formatted in one step. Each takes about a microsecond. */
const PARTITIONS_PER_STEP = 100

export class OffsetCheckpoints {
  /** The names of all partitions that the files listed at startup, also with the offset 0. */
  readonly previousNames = new Set<string>()
  readonly #options: CheckpointsOptions
  readonly #isFlushUnknown: boolean
  /** The name of a partition that is about to be moved into this directory. */
  #incomingPartition: string | undefined
  /**
   * The non-zero entries read at startup, and the entries of partitions that were moved here, by
   * file and partition. For partitions that are open now, the files may hold newer values.
   */
  readonly #loadedOffsets: ReadonlyMap<string, Map<string, number>>
  /** False until the cleaner's file may have an entry. Most brokers never need that file. */
  #hasCleanerFile: boolean
  /** True while partitions remain to be opened. Their entries are preserved until then. */
  #isOpening = true
  /** The current content of each file, if it is known for certain. */
  readonly #writtenContents = new Map<string, string>()
  /** Topics that may have non-zero entries in the files. */
  #topicsWithEntries = new Set<string>()
  /**
   * Topics that may have stale entries in the files, because the topic was removed or a partition
   * moved to another log directory. The value is `#round` at that time.
   */
  readonly #stale = new Map<string, number>()
  readonly #changes = new ChangeDetector()
  /** Incremented for each write. Only the contents of the latest round may end up in the files. */
  #round = 0
  #lastWriteFailed = false
  #background: 'idle' | 'asked' | 'writing' = 'idle'
  #waiting: WriteCallback[] = []
  #state: 'open' | 'closed' = 'open'

  constructor(options: CheckpointsOptions) {
    this.#options = options
    const points = this.#readOne(RECOVERY_POINT_CHECKPOINT)
    this.#isFlushUnknown = points === undefined
    this.#loadedOffsets = new Map([
      [RECOVERY_POINT_CHECKPOINT, points ?? new Map()],
      [HIGH_WATERMARK_CHECKPOINT, this.#readOne(HIGH_WATERMARK_CHECKPOINT) ?? new Map()],
      [LOG_START_OFFSET_CHECKPOINT, this.#readOne(LOG_START_OFFSET_CHECKPOINT) ?? new Map()],
      [CLEANER_CHECKPOINT, this.#readOne(CLEANER_CHECKPOINT) ?? new Map()],
    ])
    this.#hasCleanerFile = this.#loadedOffsets.get(CLEANER_CHECKPOINT)!.size > 0
  }

  of(name: string): CheckpointedOffsets {
    const read = (file: string): number => this.#loadedOffsets.get(file)?.get(name) ?? 0
    return {
      recoveryPoint: this.#isFlushUnknown ? undefined : read(RECOVERY_POINT_CHECKPOINT),
      logStartOffset: read(LOG_START_OFFSET_CHECKPOINT),
      cleanedOffset: read(CLEANER_CHECKPOINT),
      highWatermark: read(HIGH_WATERMARK_CHECKPOINT),
    }
  }

  /** At startup, returns the previous process's high watermark of this very partition, or 0. */
  previousEnd({ topic, topicId, index }: PartitionIdentity): number {
    const isSame = this.#isOpening && this.#options.previousTopicIds.get(topic) === topicId
    return isSame ? this.of(`${topic}-${index}`).highWatermark : 0
  }

  /** Signals that all partitions of this node are open, except those that cannot be opened. */
  allOpened(): void {
    this.#isOpening = false
  }

  /**
   * Drops the entries of an earlier partition with the same topic and index. Returns true if the
   * files may still have any, and so must be rewritten before the new partition is written to.
   */
  dropEntries(topic: string, index: number): boolean {
    let isNamed = this.#stale.has(topic)
    for (const rows of this.#loadedOffsets.values())
      isNamed = rows.delete(`${topic}-${index}`) || isNamed
    return isNamed
  }

  /** Drops the entries of a removed topic, whose name can now be reused. */
  topicRemoved({ name, partitions }: TopicImage): void {
    let isNamed = this.#background === 'writing'
    for (const rows of this.#loadedOffsets.values()) {
      if (rows.size === 0) continue
      for (const { index } of partitions) isNamed = rows.delete(`${name}-${index}`) || isNamed
    }
    if (isNamed || this.#topicsWithEntries.has(name)) this.#stale.set(name, this.#round)
  }

  /**
   * Writes the entries of a partition whose directory is about to be moved here. Otherwise missing
   * or outdated entries under its name would be trusted after a crash. Returns false on failure.
   */
  writeIncoming(topic: string, index: number, ends: CheckpointedOffsets): boolean {
    const name = `${topic}-${index}`
    this.#loadedOffsets.get(RECOVERY_POINT_CHECKPOINT)!.set(name, ends.recoveryPoint ?? 0)
    this.#loadedOffsets.get(HIGH_WATERMARK_CHECKPOINT)!.set(name, ends.highWatermark)
    this.#loadedOffsets.get(LOG_START_OFFSET_CHECKPOINT)!.set(name, ends.logStartOffset)
    this.#loadedOffsets.get(CLEANER_CHECKPOINT)!.set(name, ends.cleanedOffset)
    this.#incomingPartition = name
    const isWritten = this.write()
    this.#incomingPartition = undefined
    this.#topicsWithEntries.add(topic)
    return isWritten
  }

  /** Schedules a rewrite after a partition has moved to another log directory. */
  partitionLeft(topic: string): void {
    this.#stale.set(topic, this.#round)
    if (this.#state === 'open') this.writeLater()
  }

  /**
   * Synchronously writes the files that have changed. Logs an error and returns false on failure.
   */
  write(): boolean {
    const round = ++this.#round
    const named = new Set<string>()
    try {
      const texts = this.#currentContents(named)
      for (const topic of named) this.#topicsWithEntries.add(topic)
      this.#writeNow(texts)
      this.#succeeded(round, named)
    } catch (error) {
      this.#failed(error)
    }
    return !this.#lastWriteFailed
  }

  /**
   * Like `write`, but in the background. Calls made before a write starts share that write, and
   * later calls share the next one.
   */
  writeLater(onWritten: WriteCallback = () => undefined): void {
    this.#waiting.push(onWritten)
    if (this.#background !== 'idle') return
    this.#background = 'asked'
    this.#options.clock.endOfTurn(() => this.#startWrite())
  }

  /**
   * Calls `writeLater` if an offset has changed or the last write failed. Used for periodic writes.
   */
  writeIfChanged(): void {
    const { offline, opened } = this.#options
    if (haveOffsetsChanged(this.#changes, opened(), offline.size) || this.#lastWriteFailed)
      this.writeLater()
  }

  /** Writes the files a last time, synchronously, and notifies all waiting callers. */
  close(): boolean {
    this.#state = 'closed'
    const isWritten = this.write()
    for (const onWritten of this.#waiting.splice(0)) onWritten(isWritten)
    return isWritten
  }

  /** Stops all writing because the disk has failed. */
  abandon(): void {
    this.#state = 'closed'
    this.#lastWriteFailed = true
    this.#round++
  }

  #startWrite(): void {
    const waiting = this.#waiting
    this.#waiting = []
    if (this.#state === 'closed') {
      this.#background = 'idle'
      for (const onWritten of waiting) onWritten(false)
      return
    }
    this.#background = 'writing'
    const round = ++this.#round
    const named = new Set<string>()
    const steps = this.#collect(named)
    let texts: FileContents = new Map()
    const watched: Iterator<unknown> = {
      next: () => {
        const step = steps.next()
        if (step.done === true) texts = step.value
        return step
      },
    }
    const isWanted = (): boolean => round === this.#round
    const done = (error: Error | null): void => {
      // If this write was superseded, `write` or `abandon` has already recorded the outcome.
      if (isWanted()) {
        if (error === null) this.#succeeded(round, named)
        else this.#failed(error)
      }
      this.#ended(waiting)
    }
    inSlices(this.#options.clock, watched, (error) => {
      if (error !== undefined || !isWanted()) return done(error ?? null)
      for (const topic of named) this.#topicsWithEntries.add(topic)
      this.#writeInBackground(texts, { isWanted, done })
    })
  }

  #ended(waiting: readonly WriteCallback[]): void {
    this.#background = 'idle'
    for (const onWritten of waiting) onWritten(!this.#lastWriteFailed)
    if (this.#waiting.length === 0 || this.#background !== 'idle') return
    this.#background = 'asked'
    this.#options.clock.endOfTurn(() => this.#startWrite())
  }

  /** Records a successful write. `named` holds the topics that now have non-zero entries. */
  #succeeded(round: number, named: Set<string>): void {
    this.#topicsWithEntries = named
    for (const [topic, removedIn] of this.#stale) {
      if (removedIn < round) this.#stale.delete(topic)
    }
    if (!this.#isOpening) this.#dropLoadedOffsets()
    if (this.#lastWriteFailed)
      this.#options.note('info', 'writing the offset checkpoints succeeded again')
    this.#lastWriteFailed = false
  }

  /**
   * Handles a failed write. The previous checkpoints stay valid, but they are older, so recovery
   * after a crash has more data to check.
   */
  #failed(error: unknown): void {
    if (this.#options.failed(error)) return
    if (!this.#lastWriteFailed) {
      const why = `failed to write the offset checkpoints, will retry: ${String(error)}`
      this.#options.note('error', why)
    }
    this.#lastWriteFailed = true
  }

  /** Drops the entries read at startup. Only offline or incoming partitions still need theirs. */
  #dropLoadedOffsets(): void {
    const { offline } = this.#options
    for (const rows of this.#loadedOffsets.values()) {
      for (const name of rows.keys()) {
        if (!offline.has(name) && name !== this.#incomingPartition) rows.delete(name)
      }
    }
  }

  #currentContents(named: Set<string>): FileContents {
    const steps = this.#collect(named)
    for (;;) {
      const step = steps.next()
      if (step.done === true) return step.value
    }
  }

  *#collect(named: Set<string>): Generator<void, FileContents> {
    const points: string[] = []
    const watermarks: string[] = []
    const starts: string[] = []
    const cleaned: string[] = []
    const isOpen = new Set<string>()
    for (const partition of this.#options.opened()) {
      const { topic, index, log, highWatermark, settings } = partition
      const name = `${topic} ${index}`
      const point = log.checkpointableRecoveryPoint()
      points.push(`${name} ${point}`)
      // The high watermark follows a truncation only once that has finished.
      watermarks.push(`${name} ${Math.min(highWatermark, log.logEndOffset)}`)
      starts.push(`${name} ${log.logStartOffset}`)
      // Only logs that were compacted have an entry.
      if (settings.compacted && log.cleaned.upTo > 0) cleaned.push(`${name} ${log.cleaned.upTo}`)
      // A stale high watermark entry matters only if the partition is replicated. With a single
      // replica the high watermark is the log end offset, whatever the file says.
      const isPromised = partition.isReplicated && highWatermark > 0
      if (point > 0 || log.logStartOffset > 0 || isPromised) named.add(topic)
      if (this.#isOpening) isOpen.add(`${topic}-${index}`)
      if (points.length % PARTITIONS_PER_STEP === 0) yield
    }
    const topicIds = new Map(this.#options.topicIds())
    for (const name of this.#unopenedPartitions(isOpen)) {
      const { recoveryPoint, logStartOffset, cleanedOffset, highWatermark } = this.of(name)
      const dashAt = name.lastIndexOf('-')
      const topic = name.slice(0, dashAt)
      // Preserved entries keep their topic id, so that a recreated topic does not inherit them.
      const topicId = topicIds.get(topic) ?? this.#options.previousTopicIds.get(topic)
      if (topicId !== undefined) topicIds.set(topic, topicId)
      const place = `${topic} ${name.slice(dashAt + 1)}`
      points.push(`${place} ${recoveryPoint ?? 0}`)
      watermarks.push(`${place} ${highWatermark}`)
      starts.push(`${place} ${logStartOffset}`)
      if (cleanedOffset > 0) cleaned.push(`${place} ${cleanedOffset}`)
    }
    const texts = new Map([
      [RECOVERY_POINT_CHECKPOINT, formatCheckpoint(points)],
      // Written before the log start offsets, because Apache Kafka treats a log that starts after
      // its high watermark as corrupt.
      [HIGH_WATERMARK_CHECKPOINT, formatCheckpoint(watermarks)],
      [TOPIC_IDS, formatTopicIds(topicIds)],
    ])
    this.#hasCleanerFile ||= cleaned.length > 0
    if (this.#hasCleanerFile) texts.set(CLEANER_CHECKPOINT, formatCheckpoint(cleaned))
    return texts.set(LOG_START_OFFSET_CHECKPOINT, formatCheckpoint(starts))
  }

  /** Returns the partitions that are not open but whose entries must be preserved. */
  #unopenedPartitions(isOpen: ReadonlySet<string>): Set<string> {
    const others = new Set(this.#options.offline)
    if (this.#incomingPartition !== undefined) others.add(this.#incomingPartition)
    if (!this.#isOpening) return others
    for (const rows of this.#loadedOffsets.values()) {
      for (const name of rows.keys()) if (!isOpen.has(name)) others.add(name)
    }
    return others
  }

  /** Returns the files to write in order, with `'names'` wherever the directory must be synced. */
  #writeOrder(texts: FileContents): string[] {
    const changed = [...texts.keys()].filter(
      (file) => this.#writtenContents.get(file) !== texts.get(file),
    )
    const before = changed.filter((file) => file !== LOG_START_OFFSET_CHECKPOINT)
    const steps = before.length > 0 ? [...before, SYNC_DIRECTORY] : []
    if (before.length < changed.length) steps.push(LOG_START_OFFSET_CHECKPOINT, SYNC_DIRECTORY)
    return steps
  }

  #writeNow(texts: FileContents): void {
    const { fs, directory } = this.#options
    const exchanged: string[] = []
    for (const step of this.#writeOrder(texts)) {
      if (step === SYNC_DIRECTORY) {
        fs.syncDirectory(directory)
        for (const file of exchanged.splice(0)) this.#writtenContents.set(file, texts.get(file)!)
        continue
      }
      this.#writtenContents.delete(step)
      exchangeFile(fs, join(directory, step), texts.get(step)!)
      exchanged.push(step)
    }
  }

  #writeInBackground(
    texts: FileContents,
    { isWanted, done }: { isWanted: () => boolean; done: (error: Error | null) => void },
  ): void {
    const { fs, directory } = this.#options
    const steps = this.#writeOrder(texts)
    const exchanged: string[] = []
    const next = (error: Error | null): void => {
      if (error !== null || !isWanted()) return done(error)
      const step = steps.shift()
      if (step === undefined) return done(null)
      if (step === SYNC_DIRECTORY) {
        fs.syncDirectoryLater(directory, (failure) => {
          const names = exchanged.splice(0)
          if (failure === null && isWanted()) {
            for (const file of names) this.#writtenContents.set(file, texts.get(file)!)
          }
          next(failure)
        })
        return
      }
      this.#writtenContents.delete(step)
      exchanged.push(step)
      const path = join(directory, step)
      // A synchronous write may run in the meantime, so background writes use a separate temporary
      // file.
      const place = { path, temporary: `${path}.later.tmp` }
      exchangeFileLater(fs, place, texts.get(step)!, { isWanted, done: next })
    }
    next(null)
  }

  #readOne(name: string): Map<string, number> | undefined {
    const { fs, directory, note } = this.#options
    const rows = readCheckpoint(fs, directory, name, (line) => note('warn', line))
    rows?.forEach((offset, partition) => {
      this.previousNames.add(partition)
      if (offset === 0) rows.delete(partition)
    })
    return rows
  }
}

const SYNC_DIRECTORY = 'names'
