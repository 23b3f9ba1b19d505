// The copy of one partition: where it begins, what is fetched next, and what becomes of an answer.
// Its place is the end of its log and nothing else, so a new process goes on wherever one ended.
//
//   placing   the source is asked where its log begins and ends
//   sizing    a fetch near the end tells how many offsets fit into the size limit
//   checking  the last batch is fetched again. Where the source has another one there, it has lost
//             records: the copy steps back, twice as far each time, until both agree
//   copying   until an error, or another leader, leads back to placing
import type { Clock } from '../../../base/clock.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errorFacts, errorName, errors } from '../../../protocol/errors.ts'
import type { BatchView } from '../../../protocol/records/batch.ts'
import type { MirroredLog } from '../../broker/assembly/mirror-target.ts'
import { nameOf } from '../../client/topic-partition.ts'
import type { Logger } from '../../../base/logger.ts'
import { batchesOf, isSameBatch } from './batches.ts'
import type { Fetched, SourcePartition } from './source.ts'
import { hasGaps, mayHaveLostTombstones } from './tombstones.ts'

/** What the copies of one topic share. */
export interface CopiedTopic {
  readonly name: string
  readonly sourceId: Uuid
  /** Its cleanup.policy has `compact`, or is not known: batches may vanish from its middle. */
  readonly mayHaveGaps: boolean
  /** The limits of size and age hold. They do not where only compaction deletes, as such a topic
   * would lose keys. */
  readonly isLimited: boolean
  /** The source's delete.retention.ms, or 0 if it is not known. */
  readonly deleteRetentionMs: number
  /** The last time at which the copy was empty or had all records of the source. */
  currentAt(partition: number): number | undefined
  /** The time is saved later. If that never happens, the next run may copy again needlessly. */
  setCurrentAt(partition: number, time: number): void
  log(partition: number): MirroredLog | undefined
  /** Called before each append. */
  willAppend(partition: number, log: MirroredLog): void
}

export interface CopySurroundings {
  /** Of each partition; Infinity: no limit. */
  readonly maxBytes: number
  readonly clock: Clock
  readonly log: Logger
  /** Records and their bytes since the start of the process. */
  readonly copied: { records: number; bytes: number }
}

export interface SourceRange {
  readonly start: number
  readonly end: number
  /** The first offset within the age limit. */
  readonly firstYoung: number
}

export interface Problem {
  readonly text: string
  /** Asking again will not help. */
  readonly isLasting: boolean
}

/** The size of a record is estimated from the last so many offsets. */
const SAMPLED_OFFSETS = 1000

export class PartitionCopy {
  readonly name: string
  readonly partition: number
  readonly topic: CopiedTopic
  /** A request of some leader's loop is about this partition. */
  isBusy = false
  /** It is not asked for before this monotonic time. */
  notBefore = 0
  /** Until the next answer that is taken. */
  problem: Problem | undefined
  readonly #around: CopySurroundings
  #phase: 'placing' | 'sizing' | 'checking' | 'copying' = 'placing'
  #leader = { id: -1, epoch: -1 }
  #sourceStart = 0
  #sourceEnd = 0
  /** The end of the source when this process first saw it. */
  #goal = Infinity
  /** Records before it are gone at the source, or outside the limits. */
  #floor = 0
  /** The end of the copy, or further if compaction has left nothing in between. */
  #reached = 0
  /** How far the next step back goes; 0 while no batch has differed. */
  #stepBack = 0
  /** What a check expects. */
  #last: BatchView | undefined
  /** A pass from an empty log that has not caught up yet. It is never started again because of
   * tombstones, or a partition that takes longer than delete.retention.ms would never be copied. */
  #firstPass: 'running' | 'warned' | 'none' = 'none'
  /** The end of the source when the copy last caught up. It is after the end of the copy if
   * compaction has removed the last batches. */
  #caughtUpTo = 0

  constructor(topic: CopiedTopic, partition: number, around: CopySurroundings) {
    this.topic = topic
    this.partition = partition
    this.name = nameOf({ topic: topic.name, partition })
    this.#around = around
  }

  get leaderId(): number {
    return this.#leader.id
  }
  get needsPlace(): boolean {
    return this.#phase === 'placing'
  }
  /** It has what the source had when this process began. */
  get hasArrived(): boolean {
    return this.#phase === 'copying' && this.#reached >= this.#goal
  }
  /** Offsets that are still to be copied, as far as known. */
  get lag(): number {
    return Math.max(0, this.#sourceEnd - this.#reached)
  }

  asked(): SourcePartition {
    const { name: topic, sourceId: topicId } = this.topic
    return { topic, topicId, partition: this.partition, leaderEpoch: this.#leader.epoch }
  }

  /** Another leader may have another log. */
  ledBy(id: number, epoch: number): void {
    if (id !== this.#leader.id || epoch !== this.#leader.epoch) this.doubt()
    this.#leader = { id, epoch }
    if (id < 0) this.refused(errors.LEADER_NOT_AVAILABLE)
  }

  doubt(): void {
    this.#phase = 'placing'
  }

  refused(errorCode: number): void {
    const isLasting = errorCode === errors.TOPIC_AUTHORIZATION_FAILED
    const text = errorFacts(errorCode) === undefined ? `error ${errorCode}` : errorName(errorCode)
    this.failed({ text: `the source answers ${text}`, isLasting })
  }

  failed(problem: Problem): void {
    this.problem = problem
    this.doubt()
  }

  /** Rejects with LogFailure. */
  async place(log: MirroredLog, { start, end, firstYoung }: SourceRange): Promise<void> {
    this.#sourceStart = start
    this.#sourceEnd = end
    this.#goal = Math.min(this.#goal, end)
    this.#floor = Math.max(start, firstYoung)
    if (log.end > end) await this.#cutBack(log, end)
    const isSized = this.topic.isLimited && this.#around.maxBytes < Infinity
    const isFar = end - Math.max(log.end, this.#floor) > SAMPLED_OFFSETS
    if (isSized && isFar) this.#phase = 'sizing'
    else await this.#begin(log)
  }

  fetchOffset(log: MirroredLog): number {
    if (this.#phase === 'sizing') return this.#sourceEnd - SAMPLED_OFFSETS
    return this.#phase === 'checking' ? this.#last!.lastOffset : log.end
  }

  /** `isAllThereIs`: no limit or quota kept records out of the answer. `sentAt` is the wall-clock time
   * of the request. Resolves with whether it had a whole batch; rejects with LogFailure. */
  async take(
    log: MirroredLog,
    answer: Fetched,
    isAllThereIs: boolean,
    sentAt: number,
  ): Promise<boolean> {
    if (this.#phase === 'placing') return false
    if (answer.errorCode !== errors.NONE) {
      this.refused(answer.errorCode)
      return false
    }
    const batches = batchesOf(answer.records ?? NOTHING)
    if (!Array.isArray(batches)) {
      const text = `a batch from offset ${this.fetchOffset(log)} on is damaged. ${batches.reason}`
      this.failed({ text: text.slice(0, -1), isLasting: false })
      return false
    }
    this.problem = undefined
    const isExhausted = batches.length === 0 && isAllThereIs && this.topic.mayHaveGaps
    if (this.#phase === 'sizing') {
      if (batches.length > 0 || isAllThereIs) await this.#size(log, batches)
      return batches.length > 0
    }
    this.#sourceEnd = answer.highWatermark
    this.#floor = Math.max(this.#floor, answer.logStartOffset)
    if (log.isEmpty) {
      this.#firstPass = 'running'
      // A topic that was compacted in the past has gaps too.
      if (this.topic.mayHaveGaps || batches.length > 0)
        this.topic.setCurrentAt(this.partition, sentAt)
    }
    if (this.#phase === 'copying') await this.#copy(log, batches, isExhausted)
    else if (batches.length > 0 || isExhausted) await this.#check(log, batches, isExhausted)
    else if (answer.highWatermark < log.end) this.doubt()
    if (this.#phase === 'copying' && this.#reached >= this.#sourceEnd) {
      this.#firstPass = 'none'
      this.#caughtUpTo = this.#sourceEnd
      // For other topics, a new time would only rewrite the file at each refresh.
      if (this.topic.mayHaveGaps) this.topic.setCurrentAt(this.partition, sentAt)
    }
    return batches.length > 0
  }

  async #size(log: MirroredLog, sample: readonly BatchView[]): Promise<void> {
    if (sample.length > 0) {
      const offsets = sample.at(-1)!.nextOffset - sample[0]!.baseOffset
      const bytes = sample.reduce((sum, batch) => sum + batch.sizeInBytes, 0)
      const fitting = Math.ceil((this.#around.maxBytes * offsets) / bytes)
      this.#floor = Math.max(this.#floor, this.#sourceEnd - fitting)
    }
    await this.#begin(log)
  }

  /** Chooses between a new start, a check and going on. */
  async #begin(log: MirroredLog): Promise<void> {
    const isSuspect = this.#stepBack > 0
    const isGone = log.end <= this.#sourceStart
    const isUseless = log.end < this.#floor || (isSuspect && (log.isEmpty || isGone))
    if (isUseless) await log.cut(this.#floor, 'all')
    this.#reached = log.end
    this.#last = log.isEmpty || isGone ? undefined : log.batchFrom(log.end - 1)
    if (this.#last !== undefined) this.#phase = 'checking'
    else if (isSuspect && !isUseless) await this.#differ(log)
    else this.#agree()
  }

  async #check(
    log: MirroredLog,
    batches: readonly BatchView[],
    isExhausted: boolean,
  ): Promise<void> {
    const last = this.#last!
    const [first] = batches
    const isMissing = first === undefined || first.baseOffset > last.lastOffset
    // A batch that compaction has removed says nothing against the copy, nor for it.
    const isAgreed = isMissing
      ? this.topic.mayHaveGaps && this.#stepBack === 0 && this.#sourceEnd >= log.end
      : isSameBatch(first, last)
    if (!isAgreed) return this.#differ(log)
    this.#agree()
    await this.#copy(log, isMissing ? batches : batches.slice(1), isExhausted)
  }

  #agree(): void {
    this.#phase = 'copying'
    this.#stepBack = 0
    this.#last = undefined
  }

  async #differ(log: MirroredLog): Promise<void> {
    await this.#cutBack(log, log.end - Math.max(1, this.#stepBack))
    await this.#begin(log)
  }

  /** To the start of the batch that holds `offset`. */
  async #cutBack(log: MirroredLog, offset: number): Promise<void> {
    if (this.#stepBack === 0) {
      this.#around.log.warn(
        `${this.name}: the source has lost records, and the copy drops them too`,
      )
    }
    const from = Math.max(0, Math.min(offset, log.batchFrom(offset)?.baseOffset ?? offset))
    this.#stepBack = 2 * Math.max(this.#stepBack, 1)
    this.#caughtUpTo = 0
    await log.cut(from, 'end')
  }

  async #copy(
    log: MirroredLog,
    batches: readonly BatchView[],
    isExhausted: boolean,
  ): Promise<void> {
    const [first] = batches
    if (first !== undefined && first.baseOffset < log.end) {
      if (!log.isEmpty) return this.#differ(log)
      // A batch cannot be split: the log begins with it, and its start is moved below.
      this.#floor = Math.max(this.#floor, log.start)
      await log.cut(first.baseOffset, 'all')
    }
    const to = isExhausted ? this.#sourceEnd : (batches.at(-1)?.nextOffset ?? log.end)
    if (this.#mayKeepDeletedKeys(log, batches, to)) {
      if (this.#firstPass === 'none') return this.#startAgain(log)
      this.#warnOfSlowPass()
    }
    if (first !== undefined) {
      this.topic.willAppend(this.partition, log)
      await log.append(batches)
    }
    const { copied, maxBytes } = this.#around
    for (const batch of batches) {
      copied.bytes += batch.sizeInBytes
      if (!batch.isControl) copied.records += batch.recordCount
    }
    this.#reached = isExhausted ? this.#sourceEnd : log.end
    const isSized = this.topic.isLimited && first !== undefined
    log.moveStartTo(Math.max(this.#floor, isSized ? log.startWithin(maxBytes) : 0))
  }

  /** True if the copy may have missed a tombstone. `batches` are all that the source has between the
   * end of the copy and `to`. */
  #mayKeepDeletedKeys(log: MirroredLog, batches: readonly BatchView[], to: number): boolean {
    if (log.isEmpty || !hasGaps(batches, Math.max(log.end, this.#caughtUpTo), to)) return false
    const { topic, partition } = this
    const now = this.#around.clock.now()
    return mayHaveLostTombstones(topic.currentAt(partition), now, topic.deleteRetentionMs)
  }

  async #startAgain(log: MirroredLog): Promise<void> {
    this.#around.log.warn(
      `${this.name}: the source may have removed tombstones that the copy has not seen ` +
        '(delete.retention.ms), so the partition is copied again',
    )
    this.doubt()
    this.#caughtUpTo = 0
    this.#reached = this.#floor
    await log.cut(this.#floor, 'all')
  }

  #warnOfSlowPass(): void {
    if (this.#firstPass === 'warned') return
    this.#firstPass = 'warned'
    this.#around.log.warn(
      `${this.name}: the copy may keep deleted keys if the source compacts the partition while ` +
        'it is copied, because delete.retention.ms is unknown or shorter than the time this takes',
    )
  }
}

const NOTHING = new Uint8Array(0)
