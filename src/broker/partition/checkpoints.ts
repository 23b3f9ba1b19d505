// The checkpoint files of a log directory: what was synced, the high watermarks, the starts of the
// logs, up to where they are compacted, and whose the directories are. They are written together:
// in the background for everybody who has asked by then, or at once where nothing may come between.
// Knows of a partition what it says of itself, and no request.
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
import { haveMoved, Marks } from './marks.ts'
import type { Partition } from './partition.ts'
import { readCheckpoint } from './read-checkpoint.ts'

export interface CheckpointsOptions {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly directory: string
  /** Those that are open; may be gone through over several turns. */
  readonly opened: () => Iterable<Partition>
  /** Could not be opened: what the files say of them stays. */
  readonly offline: ReadonlySet<string>
  /** Of topics whose partitions here are all open: then it is certain whose the directories are. */
  readonly topicIds: () => Iterable<readonly [string, Uuid]>
  /** True when the directory is offline for that failure. */
  readonly failed: (error: unknown) => boolean
  /** One line for the log. */
  readonly note: (level: 'info' | 'warn' | 'error', line: string) => void
}

/** What the files said of a partition when they were read. */
export interface CheckpointedEnds {
  /** undefined: no checkpoint says what was synced by the last process. */
  readonly recoveryPoint: number | undefined
  readonly logStartOffset: number
  readonly cleanedOffset: number
  readonly highWatermark: number
}

/** By file, in the order in which they are to be written: what it is to hold. */
type Texts = ReadonlyMap<string, string>
type Told = (isWritten: boolean) => void

/** A row of each file costs about a microsecond. */
const PARTITIONS_PER_STEP = 100

export class OffsetCheckpoints {
  readonly #options: CheckpointsOptions
  readonly #isFlushUnknown: boolean
  /** A partition that is about to be moved here. */
  #expected: string | undefined
  /** What was read at the start, by file and partition, zeros left out; of what is open now the
   * files say something newer. */
  readonly #read: ReadonlyMap<string, Map<string, number>>
  /** There are partitions that are still to be opened: what was read of them stays. */
  #isOpening = true
  /** By file: the text that is in it, where that is certain. */
  readonly #written = new Map<string, string>()
  /** Topics of which the files may say more than zeros. */
  #named = new Set<string>()
  /** Removed topics that the files may still name, with the round in which they were removed. */
  readonly #stale = new Map<string, number>()
  readonly #marks = new Marks()
  /** Counts the times that texts were made; of the last one are those that are to stay. */
  #round = 0
  #isLate = false
  #background: 'idle' | 'asked' | 'writing' = 'idle'
  #waiting: Told[] = []
  #state: 'open' | 'closed' = 'open'

  constructor(options: CheckpointsOptions) {
    this.#options = options
    const points = this.#readOne(RECOVERY_POINT_CHECKPOINT)
    this.#isFlushUnknown = points === undefined
    this.#read = new Map([
      [RECOVERY_POINT_CHECKPOINT, points ?? new Map()],
      [HIGH_WATERMARK_CHECKPOINT, this.#readOne(HIGH_WATERMARK_CHECKPOINT) ?? new Map()],
      [LOG_START_OFFSET_CHECKPOINT, this.#readOne(LOG_START_OFFSET_CHECKPOINT) ?? new Map()],
      [CLEANER_CHECKPOINT, this.#readOne(CLEANER_CHECKPOINT) ?? new Map()],
    ])
  }

  of(name: string): CheckpointedEnds {
    const read = (file: string): number => this.#read.get(file)?.get(name) ?? 0
    return {
      recoveryPoint: this.#isFlushUnknown ? undefined : read(RECOVERY_POINT_CHECKPOINT),
      logStartOffset: read(LOG_START_OFFSET_CHECKPOINT),
      cleanedOffset: read(CLEANER_CHECKPOINT),
      highWatermark: read(HIGH_WATERMARK_CHECKPOINT),
    }
  }

  /** All partitions of this node are open, but for those that cannot be. */
  allOpened(): void {
    this.#isOpening = false
  }

  /** The partition is made anew: what the files say under its name is of another. True when they
   * say anything; it has to be gone before the new one is written to. */
  disown(topic: string, index: number): boolean {
    let isNamed = this.#stale.has(topic)
    for (const rows of this.#read.values()) isNamed = rows.delete(`${topic}-${index}`) || isNamed
    return isNamed
  }

  /** The name is free: what the files say under it is of nobody. */
  topicRemoved({ name, partitions }: TopicImage): void {
    let isNamed = this.#background === 'writing'
    for (const rows of this.#read.values()) {
      if (rows.size === 0) continue
      for (const { index } of partitions) isNamed = rows.delete(`${name}-${index}`) || isNamed
    }
    if (isNamed || this.#named.has(name)) this.#stale.set(name, this.#round)
  }

  /** Writes what is to hold for a partition whose directory is about to arrive: rows of its name
   * that are missing or older would be believed after a crash. False when it cannot. */
  expect(topic: string, index: number, ends: CheckpointedEnds): boolean {
    const name = `${topic}-${index}`
    this.#read.get(RECOVERY_POINT_CHECKPOINT)!.set(name, ends.recoveryPoint ?? 0)
    this.#read.get(HIGH_WATERMARK_CHECKPOINT)!.set(name, ends.highWatermark)
    this.#read.get(LOG_START_OFFSET_CHECKPOINT)!.set(name, ends.logStartOffset)
    this.#read.get(CLEANER_CHECKPOINT)!.set(name, ends.cleanedOffset)
    this.#expected = name
    const isWritten = this.write()
    this.#expected = undefined
    this.#named.add(topic)
    return isWritten
  }

  /** It was moved to another directory: its rows are of nobody. */
  partitionLeft(topic: string): void {
    this.#stale.set(topic, this.#round)
    if (this.#state === 'open') this.writeLater()
  }

  /** Writes the files that have changed; false, and a line, when it cannot. */
  write(): boolean {
    const round = ++this.#round
    const named = new Set<string>()
    try {
      const texts = this.#textsNow(named)
      for (const topic of named) this.#named.add(topic)
      this.#writeNow(texts)
      this.#succeeded(round, named)
    } catch (error) {
      this.#failed(error)
    }
    return !this.#isLate
  }

  /** As `write`, in the background: who asks before it begins shares it, who asks later the next. */
  writeLater(told: Told = () => undefined): void {
    this.#waiting.push(told)
    if (this.#background !== 'idle') return
    this.#background = 'asked'
    this.#options.clock.endOfTurn(() => this.#begin())
  }

  /** As `writeLater`, if anything has moved since the last call: for rounds nobody waits for. */
  writeIfMoved(): void {
    const { offline, opened } = this.#options
    if (haveMoved(this.#marks, opened(), offline.size) || this.#isLate) this.writeLater()
  }

  /** The last time, at once. What waits is told. */
  close(): boolean {
    this.#state = 'closed'
    const isWritten = this.write()
    for (const told of this.#waiting.splice(0)) told(isWritten)
    return isWritten
  }

  /** Its disk has failed: nothing is written any more. */
  abandon(): void {
    this.#state = 'closed'
    this.#isLate = true
    this.#round++
  }

  #begin(): void {
    const waiting = this.#waiting
    this.#waiting = []
    if (this.#state === 'closed') {
      this.#background = 'idle'
      for (const told of waiting) told(false)
      return
    }
    this.#background = 'writing'
    const round = ++this.#round
    const named = new Set<string>()
    const steps = this.#collect(named)
    let texts: Texts = new Map()
    const watched: Iterator<unknown> = {
      next: () => {
        const step = steps.next()
        if (step.done === true) texts = step.value
        return step
      },
    }
    const isWanted = (): boolean => round === this.#round
    const done = (error: Error | null): void => {
      // Otherwise a later write, which was done at once, has said how it ended.
      if (isWanted()) {
        if (error === null) this.#succeeded(round, named)
        else this.#failed(error)
      }
      this.#ended(waiting)
    }
    inSlices(this.#options.clock, watched, (error) => {
      if (error !== undefined || !isWanted()) return done(error ?? null)
      for (const topic of named) this.#named.add(topic)
      this.#writeInBackground(texts, { isWanted, done })
    })
  }

  #ended(waiting: readonly Told[]): void {
    this.#background = 'idle'
    for (const told of waiting) told(!this.#isLate)
    if (this.#waiting.length === 0 || this.#background !== 'idle') return
    this.#background = 'asked'
    this.#options.clock.endOfTurn(() => this.#begin())
  }

  /** `named`: the topics of which the files now say more than zeros. */
  #succeeded(round: number, named: Set<string>): void {
    this.#named = named
    for (const [topic, removedIn] of this.#stale) {
      if (removedIn < round) this.#stale.delete(topic)
    }
    if (!this.#isOpening) this.#forgetRead()
    if (this.#isLate) this.#options.note('info', 'the offset checkpoints are written')
    this.#isLate = false
  }

  /** The last ones stay in force: they are older, and so more is checked after a crash. */
  #failed(error: unknown): void {
    if (this.#options.failed(error)) return
    if (!this.#isLate) {
      const why = `the offset checkpoints were not written, which is tried again: ${String(error)}`
      this.#options.note('error', why)
    }
    this.#isLate = true
  }

  /** What may still be asked for, or has to be said again, is of those that are offline. */
  #forgetRead(): void {
    const { offline } = this.#options
    for (const rows of this.#read.values()) {
      for (const name of rows.keys()) {
        if (!offline.has(name) && name !== this.#expected) rows.delete(name)
      }
    }
  }

  #textsNow(named: Set<string>): Texts {
    const steps = this.#collect(named)
    for (;;) {
      const step = steps.next()
      if (step.done === true) return step.value
    }
  }

  *#collect(named: Set<string>): Generator<void, Texts> {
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
      watermarks.push(`${name} ${highWatermark}`)
      starts.push(`${name} ${log.logStartOffset}`)
      // Only logs that were compacted have an entry.
      if (settings.compacted && log.cleaned.upTo > 0) cleaned.push(`${name} ${log.cleaned.upTo}`)
      // The high watermark of a single replica is where its log ends, whatever the file says.
      const isPromised = partition.isReplicated && highWatermark > 0
      if (point > 0 || log.logStartOffset > 0 || isPromised) named.add(topic)
      if (this.#isOpening) isOpen.add(`${topic}-${index}`)
      if (points.length % PARTITIONS_PER_STEP === 0) yield
    }
    for (const name of this.#others(isOpen)) {
      const { recoveryPoint, logStartOffset, cleanedOffset, highWatermark } = this.of(name)
      const cut = name.lastIndexOf('-')
      const place = `${name.slice(0, cut)} ${name.slice(cut + 1)}`
      points.push(`${place} ${recoveryPoint ?? 0}`)
      watermarks.push(`${place} ${highWatermark}`)
      starts.push(`${place} ${logStartOffset}`)
      if (cleanedOffset > 0) cleaned.push(`${place} ${cleanedOffset}`)
    }
    const texts = new Map([
      [RECOVERY_POINT_CHECKPOINT, formatCheckpoint(points)],
      // Before the starts: a log that begins behind its high watermark looks damaged to Apache.
      [HIGH_WATERMARK_CHECKPOINT, formatCheckpoint(watermarks)],
      [TOPIC_IDS, formatTopicIds(this.#options.topicIds())],
    ])
    const isCleanedKnown = this.#written.has(CLEANER_CHECKPOINT)
    const hadCleaned = isCleanedKnown || this.#read.get(CLEANER_CHECKPOINT)!.size > 0
    if (cleaned.length > 0 || hadCleaned) texts.set(CLEANER_CHECKPOINT, formatCheckpoint(cleaned))
    return texts.set(LOG_START_OFFSET_CHECKPOINT, formatCheckpoint(starts))
  }

  /** Those that are not open, and whose rows stay. */
  #others(isOpen: ReadonlySet<string>): Set<string> {
    const others = new Set(this.#options.offline)
    if (this.#expected !== undefined) others.add(this.#expected)
    if (!this.#isOpening) return others
    for (const rows of this.#read.values()) {
      for (const name of rows.keys()) if (!isOpen.has(name)) others.add(name)
    }
    return others
  }

  /** The files that are to be written, and `'names'` where the directory is synced. */
  #steps(texts: Texts): string[] {
    const changed = [...texts.keys()].filter((file) => this.#written.get(file) !== texts.get(file))
    const before = changed.filter((file) => file !== LOG_START_OFFSET_CHECKPOINT)
    const steps = before.length > 0 ? [...before, NAMES] : []
    if (before.length < changed.length) steps.push(LOG_START_OFFSET_CHECKPOINT, NAMES)
    return steps
  }

  #writeNow(texts: Texts): void {
    const { fs, directory } = this.#options
    const exchanged: string[] = []
    for (const step of this.#steps(texts)) {
      if (step === NAMES) {
        fs.syncDirectory(directory)
        for (const file of exchanged.splice(0)) this.#written.set(file, texts.get(file)!)
        continue
      }
      this.#written.delete(step)
      exchangeFile(fs, join(directory, step), texts.get(step)!)
      exchanged.push(step)
    }
  }

  #writeInBackground(
    texts: Texts,
    { isWanted, done }: { isWanted: () => boolean; done: (error: Error | null) => void },
  ): void {
    const { fs, directory } = this.#options
    const steps = this.#steps(texts)
    const exchanged: string[] = []
    const next = (error: Error | null): void => {
      if (error !== null || !isWanted()) return done(error)
      const step = steps.shift()
      if (step === undefined) return done(null)
      if (step === NAMES) {
        fs.syncDirectoryLater(directory, (failure) => {
          const names = exchanged.splice(0)
          if (failure === null && isWanted()) {
            for (const file of names) this.#written.set(file, texts.get(file)!)
          }
          next(failure)
        })
        return
      }
      this.#written.delete(step)
      exchanged.push(step)
      const path = join(directory, step)
      // A write at once may come between, and has its own temporary file.
      const place = { path, temporary: `${path}.later.tmp` }
      exchangeFileLater(fs, place, texts.get(step)!, { isWanted, done: next })
    }
    next(null)
  }

  #readOne(name: string): Map<string, number> | undefined {
    const { fs, directory, note } = this.#options
    return readCheckpoint(fs, directory, name, (line) => note('warn', line))
  }
}

const NAMES = 'names'
