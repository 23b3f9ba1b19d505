// Copies one partition: decides where the copy starts, which offset to fetch next, and how to
// handle each response. The position is always the local log end offset, so a new process resumes
// where the previous one stopped. The phases are:
//
// - placing: ask the source for its log start and end offsets.
// - sizing: fetch near the end to estimate how many offsets fit within the size limit.
// - checking: fetch the last copied batch again. If it differs, the source has lost records, and
//   the local log is truncated, twice as far each time, until both logs agree.
// - copying: append fetched batches until an error or a leader change restarts at placing.
import type { Clock } from '../../../base/clock.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errorFacts, errorName, errors } from '../../../protocol/errors.ts'
import type { BatchView } from '../../../protocol/records/batch.ts'
import type { MirroredLog } from '../../broker/embedded/mirror-target.ts'
import type { FetchedBatches } from '../../client/fetch/fetch-request.ts'
import { formatTopicPartition } from '../../client/topic-partition.ts'
import type { Logger } from '../../../base/logger.ts'
import { batchesOf, isSameBatch } from './batches.ts'
import type { SourcePartition } from './source.ts'
import { hasGaps, mayHaveLostTombstones } from './tombstones.ts'

/** The state shared by all mirrored partitions of one topic. */
export interface CopiedTopic {
  readonly name: string
  readonly sourceId: Uuid
  /**
   * True if cleanup.policy includes `compact` or is unknown, so batches may be missing from the
   * middle of the log.
   */
  readonly mayHaveGaps: boolean
  /**
   * Whether the size and age limits apply. They do not apply to a compact-only topic, which would
   * lose keys.
   */
  readonly isLimited: boolean
  /** Whether an earlier run had a lower size or age limit than this one. */
  readonly hasRaisedLimit: boolean
  /** The source's delete.retention.ms, or 0 if it is not known. */
  readonly deleteRetentionMs: number
  /**
   * Returns the last time at which the copy was empty or, for a compacted topic, had all records of
   * the source.
   */
  currentAt(partition: number): number | undefined
  /**
   * Sets the time that `currentAt` returns. It reaches the disk with the next save of the mirror
   * state. If the process crashes before that, the next run may copy the partition again
   * needlessly.
   */
  setCurrentAt(partition: number, time: number): void
  /** Returns the log start offset that the previous run left, if it is known. */
  previousStart(partition: number): number | undefined
  log(partition: number): MirroredLog | undefined
  /** Returns why the batches must not be copied, if they must not. */
  refusalOf(batches: readonly BatchView[]): string | undefined
  /** Called before each append. */
  willAppend(partition: number, log: MirroredLog): void
}

export interface CopyContext {
  /** The size limit per partition, or Infinity for no limit. */
  readonly maxBytes: number
  /** Whether to stop at the end offsets that the source had at the start. */
  readonly isOnce: boolean
  /** Whether to undo local writes and deletions by copying again. */
  readonly overwrites: boolean
  readonly clock: Clock
  readonly log: Logger
  /** The records and bytes copied since the process started. */
  readonly copied: { records: number; bytes: number }
}

export interface SourceRange {
  readonly start: number
  readonly end: number
  /** The first offset within the age limit. */
  readonly firstWithinMaxAge: number
}

export interface Problem {
  readonly text: string
  /**
   * True if the problem is unlikely to go away by itself, such as a missing permission. It is then
   * retried less often.
   */
  readonly isPermanent: boolean
}

/** The number of offsets at the end of the log from which the record size is estimated. */
const SAMPLED_OFFSETS = 1000

export class PartitionCopy {
  readonly name: string
  readonly partition: number
  readonly topic: CopiedTopic
  /**
   * True while a fetch loop is working on this partition, from its offset lookups until the fetched
   * batches are processed.
   */
  isBusy = false
  /** The monotonic time before which the partition is not retried. */
  notBefore = 0
  /** The last error. The next successful response clears it. */
  problem: Problem | undefined
  /** Whether a one-time copy has seen that transactions continued after its end offset. */
  hasLaterTransactions = false
  /** Whether records that the source still has were deleted locally. Undefined until placed. */
  lacksRecords: boolean | undefined
  readonly #context: CopyContext
  /** True if no broker has served the log since the previous run. */
  readonly #isUnused: boolean
  #phase: 'placing' | 'sizing' | 'checking' | 'copying' = 'placing'
  #leader = { id: -1, epoch: -1 }
  #sourceStart = 0
  #sourceEnd = 0
  /**
   * The source's end offset when this process first saw it, or a lower one that it reported later.
   */
  #targetOffset = Infinity
  #targetTime: number | undefined
  /**
   * The lowest offset to keep. Earlier records are deleted at the source or are outside the size or
   * age limit.
   */
  #minOffset = 0
  /**
   * The offset up to which the partition is copied. It is past the local log end offset if
   * compaction removed the records in between.
   */
  #copiedUpTo = 0
  /** The number of offsets to truncate at the next mismatch, or 0 if no batch has differed. */
  #truncationStep = 0
  /** The last local batch, which the checking phase compares with the source. */
  #lastBatch: BatchView | undefined
  /**
   * The state of a pass that started from an empty log and has not caught up yet. Such a pass is
   * never restarted because of tombstones. Otherwise a partition that takes longer than
   * delete.retention.ms would never be copied.
   */
  #firstPass: 'running' | 'warned' | 'none' = 'none'
  /** The end of the source when the copy last caught up. It is after the end of the copy if
   * compaction has removed the last batches. */
  #caughtUpTo = 0

  constructor(topic: CopiedTopic, partition: number, context: CopyContext, isUnused = false) {
    this.#isUnused = isUnused
    this.topic = topic
    this.partition = partition
    this.name = formatTopicPartition({ topic: topic.name, partition })
    this.#context = context
  }

  get leaderId(): number {
    return this.#leader.id
  }
  get needsPlace(): boolean {
    return this.#phase === 'placing'
  }
  /** Whether the copy has all records that the source had when this process started. */
  get hasInitialData(): boolean {
    return this.#phase === 'copying' && this.#copiedUpTo >= this.#targetOffset
  }
  /** The number of offsets that remain to be copied, based on the last known end offset. */
  get lag(): number {
    return Math.max(0, this.#sourceEnd - this.#copiedUpTo)
  }

  toSourcePartition(): SourcePartition {
    const { name: topic, sourceId: topicId } = this.topic
    return { topic, topicId, partition: this.partition, leaderEpoch: this.#leader.epoch }
  }

  /**
   * Records the current leader. After a leader change the position is checked again, because the
   * new leader's log may differ.
   */
  setLeader(id: number, epoch: number): void {
    if (id !== this.#leader.id || epoch !== this.#leader.epoch) this.invalidatePosition()
    this.#leader = { id, epoch }
    if (id < 0) this.handleErrorCode(errors.LEADER_NOT_AVAILABLE)
  }

  invalidatePosition(): void {
    this.#phase = 'placing'
  }

  handleErrorCode(errorCode: number): void {
    const isPermanent = errorCode === errors.TOPIC_AUTHORIZATION_FAILED
    const text = errorFacts(errorCode) === undefined ? `error ${errorCode}` : errorName(errorCode)
    this.failed({ text: `the source cluster returned ${text}`, isPermanent })
  }

  failed(problem: Problem): void {
    this.problem = problem
    this.invalidatePosition()
  }

  /** Positions the copy within the source's offset range. Rejects with LogFailure. */
  async place(log: MirroredLog, { start, end, firstWithinMaxAge }: SourceRange): Promise<void> {
    this.#sourceStart = start
    this.#sourceEnd = end
    this.#targetOffset = Math.min(this.#targetOffset, end)
    this.#targetTime ??= this.#context.clock.now()
    this.#minOffset = Math.max(start, firstWithinMaxAge)
    const isSized = this.topic.isLimited && this.#context.maxBytes < Infinity
    this.lacksRecords ??= await this.#restoreOlderRecords(log, isSized)
    if (log.end > end) await this.#truncate(log, end)
    const isFar = end - Math.max(log.end, this.#minOffset) > SAMPLED_OFFSETS
    if (isSized && isFar) this.#phase = 'sizing'
    else await this.#start(log)
  }

  /**
   * Starts the copy again if it lacks older records that the limits allow, unless they were deleted
   * locally. Resolves with true if they stay missing.
   */
  async #restoreOlderRecords(log: MirroredLog, isSized: boolean): Promise<boolean> {
    const previousStart = this.topic.previousStart(this.partition)
    // An unchanged size limit can explain any start offset, but it never empties a log.
    const isExplained = isSized && !this.topic.hasRaisedLimit
    const explainedStart = isExplained ? (previousStart ?? (log.isEmpty ? 0 : log.start)) : 0
    const from = Math.max(this.#minOffset, explainedStart)
    const to = Math.min(log.start, this.#sourceEnd)
    if (from >= to) return false
    const { overwrites, log: logger } = this.#context
    const mayBeDeleted = previousStart === undefined ? !this.#isUnused : previousStart < to
    if (mayBeDeleted) {
      const otherCause = previousStart === undefined ? ', or an earlier run had a limit' : ''
      logger.warn(
        `The copy of ${this.name} lacks the source's offsets ${from} to ${to - 1}, probably ` +
          `because records were deleted or expired locally${otherCause}. ` +
          (overwrites
            ? 'Copying it again. Local groups that have passed those offsets will not read them'
            : 'Use samsa mirror --overwrite to copy it again'),
      )
      if (!overwrites) return true
    } else logger.info(`Copying ${this.name} again, to add records that an earlier limit left out`)
    await log.truncate(from, 'all')
    return false
  }

  fetchOffset(log: MirroredLog): number {
    if (this.#phase === 'sizing') return this.#sourceEnd - SAMPLED_OFFSETS
    return this.#phase === 'checking' ? this.#lastBatch!.lastOffset : log.end
  }

  /**
   * Handles a fetch response, and resolves with whether it contained a complete batch, or with
   * false if the response is ignored. `isAllThereIs` means that no size limit or quota kept records
   * out of the response. `sentAt` is the wall-clock time of the request. Rejects with LogFailure.
   */
  async handleFetchResponse(
    log: MirroredLog,
    response: FetchedBatches,
    isAllThereIs: boolean,
    sentAt: number,
  ): Promise<boolean> {
    if (this.#phase === 'placing') return false
    if (response.errorCode !== errors.NONE) {
      this.handleErrorCode(response.errorCode)
      return false
    }
    const batches = batchesOf(response.bytes)
    if (!Array.isArray(batches)) {
      const text = `a batch at or after offset ${this.fetchOffset(log)} is corrupt. ${batches.reason}`
      this.failed({ text: text.slice(0, -1), isPermanent: false })
      return false
    }
    this.problem = undefined
    const isExhausted = batches.length === 0 && isAllThereIs && this.topic.mayHaveGaps
    if (this.#phase === 'sizing') {
      if (batches.length > 0 || isAllThereIs) await this.#size(log, batches)
      return batches.length > 0
    }
    const { isOnce } = this.#context
    this.#sourceEnd = Math.min(response.highWatermark, isOnce ? this.#targetOffset : Infinity)
    this.#minOffset = Math.max(this.#minOffset, response.logStartOffset)
    if (log.isEmpty) {
      this.#firstPass = 'running'
      // If there are records, store the time of the fetch even for a topic that is not compacted
      // now, because compaction in the past may have left gaps.
      if (this.topic.mayHaveGaps || batches.length > 0)
        this.topic.setCurrentAt(this.partition, sentAt)
    }
    if (this.#phase === 'copying') await this.#copy(log, batches, isExhausted)
    else if (batches.length > 0 || isExhausted)
      await this.#compareWithSource(log, batches, isExhausted)
    else if (response.highWatermark < log.end) this.invalidatePosition()
    if (this.#phase === 'copying' && this.#copiedUpTo >= this.#sourceEnd) {
      this.#firstPass = 'none'
      this.#caughtUpTo = this.#sourceEnd
      // Record when the copy was last up to date, but only for a compacted topic. For other topics,
      // this would only cause the state file to be rewritten at each refresh.
      if (this.topic.mayHaveGaps)
        this.topic.setCurrentAt(this.partition, isOnce ? this.#targetTime! : sentAt)
    }
    return batches.length > 0
  }

  async #size(log: MirroredLog, sample: readonly BatchView[]): Promise<void> {
    if (sample.length > 0) {
      const offsets = sample.at(-1)!.nextOffset - sample[0]!.baseOffset
      const bytes = sample.reduce((sum, batch) => sum + batch.sizeInBytes, 0)
      const fitting = Math.ceil((this.#context.maxBytes * offsets) / bytes)
      this.#minOffset = Math.max(this.#minOffset, this.#sourceEnd - fitting)
    }
    await this.#start(log)
  }

  /** Decides whether to start from scratch, check the last batch, or continue copying. */
  async #start(log: MirroredLog): Promise<void> {
    const isSuspect = this.#truncationStep > 0
    const isGone = log.end <= this.#sourceStart
    const isUseless = log.end < this.#minOffset || (isSuspect && (log.isEmpty || isGone))
    if (isUseless) await log.truncate(this.#minOffset, 'all')
    // A one-time copy with nothing left to fetch ends before `#copy` can move the start.
    else if (isGone) log.moveStartTo(this.#minOffset)
    this.#copiedUpTo = log.end
    this.#lastBatch = log.isEmpty || isGone ? undefined : log.batchFrom(log.end - 1)
    if (this.#lastBatch !== undefined) this.#phase = 'checking'
    else if (isSuspect && !isUseless) await this.#handleDivergence(log)
    else this.#startCopying()
  }

  async #compareWithSource(
    log: MirroredLog,
    batches: readonly BatchView[],
    isExhausted: boolean,
  ): Promise<void> {
    const last = this.#lastBatch!
    const [first] = batches
    const isMissing = first === undefined || first.baseOffset > last.lastOffset
    // A batch that compaction has removed neither confirms nor contradicts the copy.
    const isAgreed = isMissing
      ? this.topic.mayHaveGaps && this.#truncationStep === 0 && this.#sourceEnd >= log.end
      : isSameBatch(first, last)
    if (!isAgreed) return this.#handleDivergence(log)
    this.#startCopying()
    await this.#copy(log, isMissing ? batches : batches.slice(1), isExhausted)
  }

  #startCopying(): void {
    this.#phase = 'copying'
    this.#truncationStep = 0
    this.#lastBatch = undefined
  }

  async #handleDivergence(log: MirroredLog): Promise<void> {
    await this.#truncate(log, log.end - Math.max(1, this.#truncationStep))
    await this.#start(log)
  }

  /** Truncates the local log to the start of the batch that contains `offset`. */
  async #truncate(log: MirroredLog, offset: number): Promise<void> {
    if (this.#truncationStep === 0) {
      this.#context.log.warn(
        `Truncating the mirror of ${this.name} because the source cluster has lost records`,
      )
    }
    const from = Math.max(0, Math.min(offset, log.batchFrom(offset)?.baseOffset ?? offset))
    this.#truncationStep = 2 * Math.max(this.#truncationStep, 1)
    this.#caughtUpTo = 0
    await log.truncate(from, 'end')
  }

  async #copy(log: MirroredLog, fetched: readonly BatchView[], isLast: boolean): Promise<void> {
    // A partition that finishes later must not get transactions that the others lack.
    const end = this.#context.isOnce ? this.#targetOffset : Infinity
    const batches = fetched.filter(({ baseOffset }) => baseOffset < end)
    this.hasLaterTransactions ||= fetched.slice(batches.length).some((one) => one.isTransactional)
    const refusal = batches.length > 0 ? this.topic.refusalOf(batches) : undefined
    if (refusal !== undefined) return this.failed({ text: refusal, isPermanent: true })
    const isExhausted = isLast || batches.length < fetched.length
    const [first] = batches
    if (first !== undefined && first.baseOffset < log.end) {
      if (!log.isEmpty) return this.#handleDivergence(log)
      // A batch cannot be split, so the log restarts at its base offset. The log start offset is
      // advanced at the end of this method.
      this.#minOffset = Math.max(this.#minOffset, log.start)
      await log.truncate(first.baseOffset, 'all')
    }
    const to = isExhausted ? this.#sourceEnd : (batches.at(-1)?.nextOffset ?? log.end)
    if (this.#mayKeepDeletedKeys(log, batches, to)) {
      if (this.#firstPass === 'none') return this.#restartCopy(log)
      this.#warnOfSlowPass()
    }
    if (first !== undefined) {
      this.topic.willAppend(this.partition, log)
      await log.append(batches)
    }
    const { copied, maxBytes } = this.#context
    for (const batch of batches) {
      copied.bytes += batch.sizeInBytes
      if (!batch.isControl) copied.records += batch.recordCount
    }
    this.#copiedUpTo = isExhausted ? this.#sourceEnd : log.end
    const isSized = this.topic.isLimited && first !== undefined
    log.moveStartTo(Math.max(this.#minOffset, isSized ? log.startOffsetToFit(maxBytes) : 0))
  }

  /**
   * Returns true if the copy may have missed a tombstone. `batches` must hold every record that the
   * source has between the local log end offset and `to`.
   */
  #mayKeepDeletedKeys(log: MirroredLog, batches: readonly BatchView[], to: number): boolean {
    if (log.isEmpty || !hasGaps(batches, Math.max(log.end, this.#caughtUpTo), to)) return false
    const { topic, partition } = this
    const now = this.#context.clock.now()
    return mayHaveLostTombstones(topic.currentAt(partition), now, topic.deleteRetentionMs)
  }

  async #restartCopy(log: MirroredLog): Promise<void> {
    this.#context.log.warn(
      `Partition ${this.name} will be copied again, because the mirror may have missed ` +
        'deletions. The source cluster may have removed tombstones older than ' +
        'delete.retention.ms before they were copied',
    )
    this.invalidatePosition()
    this.#caughtUpTo = 0
    this.#copiedUpTo = this.#minOffset
    await log.truncate(this.#minOffset, 'all')
  }

  #warnOfSlowPass(): void {
    if (this.#firstPass === 'warned') return
    this.#firstPass = 'warned'
    this.#context.log.warn(
      `The mirror of ${this.name} may keep records that were deleted in the source. The ` +
        "source topic's delete.retention.ms is unknown or shorter than the time needed to copy " +
        'the partition, so compaction may remove tombstones before the mirror copies them',
    )
  }
}
