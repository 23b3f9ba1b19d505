// One partition of which this broker has a replica: its log, its leader epoch, its high watermark.
// As the leader it appends for clients, and wakes those who wait for the written end (acks=1,
// followers) or the high watermark (acks=all, consumers); as a follower it takes over the leader's
// batches. With one replica the high watermark is the end of what the log promises to keep
// (flush.messages), with several it is what all replicas in sync have. Knows neither requests nor
// metadata: limits and epochs are given to it.
import { assert } from '../../../base/assert.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import { BatchView } from '../../../protocol/records/batch.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { EMPTY_SLICE, type LogSlice } from '../../../storage/log/log-slice.ts'
import type { Log, Truncated } from '../../../storage/log/log.ts'
import { type Expired, expireSegments } from '../../../storage/log/retention.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import {
  appendBatch,
  type AppendRequest,
  type AppendResult,
  type AppendTarget,
  type Examined,
  examine,
} from './append.ts'
import { type Assignment, type FollowerFetch, Replicas, type IsrLimits } from './replicas.ts'
import type { PartitionSettings } from './settings.ts'
import { type AppendWaiter, type ReadWaiter, Waiters } from './waiters.ts'

export type Isolation = 'read_uncommitted' | 'read_committed' | 'log_end'

/** 'truncating': a follower whose log is being cut to that of its leader (truncations.ts). */
export type PartitionState = 'leader' | 'follower' | 'truncating' | 'failed' | 'deleted'

export interface PartitionRead {
  readonly errorCode: number
  readonly highWatermark: number
  readonly lastStableOffset: number
  readonly logStartOffset: number
  /** null where nothing was read because of an error. */
  readonly records: LogSlice | null
}

export interface PartitionIdentity {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
}

/** What the metadata makes of this broker's replica. Absent where there is only one. */
export interface ReplicaRole {
  readonly ownId: number
  readonly leads: boolean
  readonly assignment: Assignment
  /** Monotonic, milliseconds. */
  readonly now: number
}

export interface PartitionSurroundings {
  readonly leaderEpoch: number
  readonly role?: ReplicaRole | undefined
  /** Of its checkpoint: what was replicated when this broker ran the last time. */
  readonly highWatermark?: number
  readonly settings: PartitionSettings
  readonly codecs: Codecs
  /** Wall time, milliseconds. */
  readonly now: () => number
  /** Told what a waiter threw: the others are told nevertheless. */
  readonly unexpected: (error: unknown) => void
  /** Who may join the replicas in sync, and the monotonic time. undefined while the metadata speaks
   * of an earlier process of this broker: it may name others in sync than there were when the last
   * records were written, and nothing is replicated for what it says. */
  readonly isrLimits?: (() => readonly [IsrLimits, number] | undefined) | undefined
  /** A read has failed. True when its log directory is offline for that. */
  readonly diskFailed?: (partition: Partition, error: unknown) => boolean
  /** Names of the topics that only a mirror writes to. */
  readonly mirrored?: ReadonlySet<string>
  /** Told when the partition serves no more until it is reopened. */
  readonly fenced: (partition: Partition) => void
}

export class Partition implements AppendTarget {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  /** Another one when the partition was reopened or moved. */
  log: Log
  readonly codecs: Codecs
  readonly now: () => number
  settings: PartitionSettings
  readonly #unexpected: (error: unknown) => void
  readonly #fenced: (partition: Partition) => void
  readonly #diskFailed: PartitionSurroundings['diskFailed']
  readonly #isrLimits: PartitionSurroundings['isrLimits']
  readonly #mirrored: PartitionSurroundings['mirrored']
  /** As the metadata said last, also while the log has failed; undefined for the only replica. */
  #role: ReplicaRole | undefined
  #state: PartitionState = 'leader'
  #leaderEpoch: number
  /** End offset when the current leader epoch began: nothing before it was promised by this one. */
  #epochStartOffset: number
  #highWatermark: number
  /** Of the leader, with more than one replica. */
  #replicas: Replicas | undefined
  /** The written end that followers were last woken for. */
  #toldEnd = 0
  /** As the leader last said, at a follower. */
  #leaderHighWatermark = 0
  readonly #waiters: Waiters

  constructor(identity: PartitionIdentity, log: Log, around: PartitionSurroundings) {
    const { leaderEpoch } = around
    this.topic = identity.topic
    this.topicId = identity.topicId
    this.index = identity.index
    this.log = log
    this.codecs = around.codecs
    this.now = around.now
    this.#unexpected = around.unexpected
    this.#fenced = around.fenced
    this.#diskFailed = around.diskFailed
    this.#isrLimits = around.isrLimits
    this.#mirrored = around.mirrored
    this.#waiters = new Waiters(this, around.unexpected)
    this.settings = around.settings
    this.#leaderEpoch = leaderEpoch
    this.#epochStartOffset = log.logEndOffset
    const { role } = around
    this.#role = role
    const { promisedEndOffset, logStartOffset, logEndOffset, gapFrom } = log
    const replicated = Math.min(around.highWatermark ?? 0, logEndOffset, gapFrom)
    this.#highWatermark =
      role === undefined ? promisedEndOffset : Math.max(logStartOffset, replicated)
    // A recovery cannot know which of the transactions that it replayed were replicated.
    log.producers.onHighWatermark(this.#highWatermark)
    if (role !== undefined && !role.leads) {
      this.#state = 'follower'
      return
    }
    if (role !== undefined) this.#replicas = new Replicas(role.ownId, role.assignment, role.now)
    log.leaderEpochs.assign(leaderEpoch, log.logEndOffset)
  }

  #takeUp(log: Log): void {
    log.producers.onHighWatermark(this.#highWatermark)
    log.leaderEpochs.assign(this.#leaderEpoch, log.logEndOffset)
  }

  get name(): string {
    return `${this.topic}-${this.index}`
  }
  get state(): PartitionState {
    return this.#state
  }
  /** The metadata makes this broker the leader, whether its log can serve or not. Of a log that is
   * being truncated only afterwards. */
  get leads(): boolean {
    return this.#state === 'leader' || (!this.follows && this.#role?.leads !== false)
  }
  /** The log is that of a follower, whatever the metadata says by now. */
  get follows(): boolean {
    return this.#state === 'follower' || this.#state === 'truncating'
  }
  /** It has not always been the only replica and led: it goes by its role after a failure, so each
   * change has to come as one. */
  get hasRole(): boolean {
    return this.#role !== undefined
  }
  /** Other brokers have replicas too. */
  get isReplicated(): boolean {
    return this.#role !== undefined && this.#role.assignment.replicas.length > 1
  }
  get leaderEpoch(): number {
    return this.#leaderEpoch
  }
  get epochStartOffset(): number {
    return this.#epochStartOffset
  }
  get highWatermark(): number {
    return this.#highWatermark
  }
  /** Who follows; undefined where this broker does not lead, or has the only replica. */
  get replicas(): Replicas | undefined {
    return this.#replicas
  }
  /** Replicated records that this follower has not fetched yet. */
  get lag(): number {
    return this.follows ? Math.max(0, this.#leaderHighWatermark - this.log.logEndOffset) : 0
  }
  get lastStableOffset(): number {
    const unstable = this.log.producers.firstUnstableOffset() ?? Infinity
    // The first records of an open transaction may be deleted.
    return Math.min(Math.max(unstable, this.log.logStartOffset), this.#highWatermark)
  }

  /** NONE, or why a request of this epoch (-1: not given) is not served here. */
  check(currentLeaderEpoch: number, by: 'leader' | 'any replica' = 'leader'): number {
    if (this.#state === 'deleted') return errors.UNKNOWN_TOPIC_OR_PARTITION
    if (this.#state === 'follower' && by === 'leader') return errors.NOT_LEADER_OR_FOLLOWER
    if (this.#state === 'truncating') return errors.NOT_LEADER_OR_FOLLOWER
    // A sync or a deletion may have failed since the last turn.
    if (this.#state === 'failed' || this.log.state !== 'open') return errors.KAFKA_STORAGE_ERROR
    return this.#checkEpoch(currentLeaderEpoch)
  }

  /**
   * As `check`, for consumers. They retry KAFKA_STORAGE_ERROR in silence, so if the log is damaged
   * for good they are given their position, and reading then fails with CORRUPT_MESSAGE.
   */
  checkForReading(currentLeaderEpoch: number, by: 'leader' | 'any replica' = 'leader'): number {
    if (this.#isDamagedForGood()) return this.#checkEpoch(currentLeaderEpoch)
    return this.check(currentLeaderEpoch, by)
  }

  #isDamagedForGood(): boolean {
    if (this.#state !== 'failed' || this.log.failure?.damage === undefined) return false
    return isOnlyInSyncReplica(this.#role)
  }

  #checkEpoch(currentLeaderEpoch: number): number {
    if (currentLeaderEpoch === -1 || currentLeaderEpoch === this.#leaderEpoch) return errors.NONE
    return currentLeaderEpoch < this.#leaderEpoch
      ? errors.FENCED_LEADER_EPOCH
      : errors.UNKNOWN_LEADER_EPOCH
  }

  /** The metadata changed the replicas, or who leads them. */
  takeRole(role: ReplicaRole): void {
    const { assignment, leads, ownId, now } = role
    const { leaderEpoch, replicas } = assignment
    this.#role = role
    if (this.#state !== 'leader' && this.#state !== 'follower') return
    if (!leads) {
      this.#follow(leaderEpoch)
      return
    }
    const wasFollower = this.#state === 'follower'
    this.#state = 'leader'
    if (replicas.length === 1) this.#replicas = undefined
    else if (this.#replicas === undefined) this.#replicas = new Replicas(ownId, assignment, now)
    else this.#replicas.assign(assignment, now)
    this.becomeLeader(leaderEpoch)
    if (wasFollower) this.log.producers.onHighWatermark(this.#highWatermark)
  }

  /** Whoever waits for this broker's appends is refused before the log is cut to the new leader's.
   * */
  #follow(leaderEpoch: number): void {
    this.#leaderEpoch = leaderEpoch
    this.#replicas = undefined
    if (this.#state === 'follower') return
    this.#state = 'follower'
    this.#leaderHighWatermark = this.#highWatermark
    this.#waiters.end(errors.NOT_LEADER_OR_FOLLOWER)
    this.#waiters.wakeReaders()
  }

  /** Takes over whole batches of the leader, with their offsets and epochs. They are written at the
   * end of the turn, and the high watermark moves then. Throws LogFailure. */
  replicate(
    batches: Uint8Array,
    leader: { readonly highWatermark: number; readonly logStartOffset: number },
  ): void {
    assert(this.#state === 'follower', 'only a follower takes over batches')
    if (batches.length > 0) this.log.append(batches, 0, batches.length, this.#leaderEpoch)
    this.#leaderHighWatermark = leader.highWatermark
  }

  /** The log was cut, or begins elsewhere. After an unclean election records may be gone that had
   * been replicated: their offsets are promised anew. */
  wasCut(): void {
    const { logStartOffset, logEndOffset } = this.log
    this.#highWatermark = Math.max(logStartOffset, Math.min(this.#highWatermark, logEndOffset))
    this.#leaderHighWatermark = Math.min(this.#leaderHighWatermark, this.#highWatermark)
  }

  /** Takes no batches and serves no reads until `truncated`. */
  beginTruncation(): void {
    assert(this.#state === 'follower', 'only a follower is truncated')
    this.#state = 'truncating'
  }

  /** Takes on the role that the metadata has given to the partition meanwhile. True when it is
   * another than before. */
  truncated(): boolean {
    if (this.#state !== 'truncating') return false
    const leaderEpoch = this.#leaderEpoch
    assert(this.#role !== undefined, 'a follower has a role')
    this.#resumeRole(this.#role)
    return this.leads || this.#leaderEpoch !== leaderEpoch
  }

  /** A follower's fetch: what it has moves the high watermark at the end of the turn. */
  fetchedBy(fetch: FollowerFetch, now: number): void {
    this.#replicas?.fetched(fetch, this.log.promisedEndOffset, now)
  }

  /** The metadata log gave this partition a new leader epoch, and us the leadership. */
  becomeLeader(leaderEpoch: number): void {
    if (leaderEpoch === this.#leaderEpoch) return
    assert(leaderEpoch > this.#leaderEpoch, 'a leader epoch never goes back')
    this.#leaderEpoch = leaderEpoch
    this.#epochStartOffset = this.log.logEndOffset
    this.log.acceptGaps()
    // Followers compare epochs with our log, so the start is noted before the first append.
    this.log.leaderEpochs.assign(leaderEpoch, this.log.logEndOffset)
  }

  /**
   * Appends one batch that a client or a coordinator wrote: offsets and epoch are stamped in place,
   * and the bytes are copied before this returns.
   */
  append(request: AppendRequest): AppendResult {
    const errorCode = this.check(-1)
    if (errorCode !== errors.NONE) return { ...NOT_APPENDED, errorCode }
    if (this.#mirrored?.has(this.topic) === true) return this.#notInMirror(request)
    try {
      return appendBatch(this, request)
    } catch (error) {
      // The search for a retried batch changes nothing, so its I/O error is that of any other read.
      const isRead = error instanceof LogFailure && error.operation === 'read'
      // Otherwise the log has failed, or an invariant broke in the middle: what this partition
      // knows of its log is not to be believed.
      if (isRead) this.#readFailed(error)
      else this.fence()
      if (!(error instanceof LogFailure)) throw error
      return { ...NOT_APPENDED, errorCode: errors.KAFKA_STORAGE_ERROR }
    }
  }

  /** The next offset is the source's. A local transaction that added this partition has no records
   * in it, so it ends without a marker. Only the source can end a transaction that has records. */
  #notInMirror({ origin, bytes }: AppendRequest): AppendResult {
    if (origin === 'coordinator') {
      const producer = this.log.producers.get(new BatchView(bytes).producerId)
      const hasRecords = producer?.currentTxnFirstOffset !== undefined
      if (!hasRecords) return { ...NOT_APPENDED, errorCode: errors.NONE }
    }
    const errorMessage = `${this.topic} takes no records while it is mirrored from another cluster.`
    return { ...NOT_APPENDED, errorCode: errors.POLICY_VIOLATION, errorMessage }
  }

  /** Looks at the records of a request before its append, in steps: see `needsExamination`. */
  *examine(request: AppendRequest): Generator<void, Examined | undefined> {
    return this.check(-1) === errors.NONE ? yield* examine(this, request) : undefined
  }

  /** Reads from `offset` on, as a consumer of that isolation may see it. */
  read(request: {
    offset: number
    maxBytes: number
    minOneMessage: boolean
    isolation: Isolation
  }): PartitionRead {
    const logStartOffset = this.log.logStartOffset
    const highWatermark = this.#highWatermark
    const lastStableOffset = this.lastStableOffset
    const records = this.#readUpTo(this.#endFor(request.isolation), request)
    const isSlice = typeof records !== 'number'
    return {
      errorCode: isSlice ? errors.NONE : records,
      highWatermark,
      lastStableOffset,
      logStartOffset,
      records: isSlice ? records : null,
    }
  }

  /** A later segment holds records that a consumer of that isolation may see. A read from `offset`
   * ends with its segment, so that waiting would not bring it more bytes. */
  goesOnBehindSegment(offset: number, isolation: Isolation): boolean {
    const end = this.#endFor(isolation)
    const segments = this.log.segments()
    return offset < end && segments.floor(offset) < segments.floor(end)
  }

  #endFor(isolation: Isolation): number {
    if (isolation === 'log_end') return this.log.writtenEndOffset
    return isolation === 'read_committed' ? this.lastStableOffset : this.#highWatermark
  }

  /** A slice, or the error code that is the answer. */
  #readUpTo(
    upTo: number,
    request: { offset: number; maxBytes: number; minOneMessage: boolean; isolation: Isolation },
  ): LogSlice | number {
    const { offset, maxBytes, minOneMessage } = request
    // What is replicated stays; a follower may read what a later leader does not have.
    const isFinal = request.isolation !== 'log_end'
    return this.reading<LogSlice | number>(
      () => {
        const records = this.log.read(offset, maxBytes, { minOneMessage, upTo, isFinal })
        if (records === 'OFFSET_OUT_OF_RANGE') return errors.OFFSET_OUT_OF_RANGE
        if (!records.firstBatchCut) return records
        // Java consumers fail on bytes without one whole batch.
        records.release()
        return EMPTY_SLICE
      },
      (errorCode) => errorCode,
    )
  }

  /** What `look` finds in the log; what `refuse` says when its files cannot be read. Where they are
   * damaged the partition serves no more: nothing that it knows of its log is to be believed. */
  reading<T>(look: () => T, refuse: (errorCode: number) => T): T {
    if (this.#isDamagedForGood()) return refuse(errors.CORRUPT_MESSAGE)
    try {
      return look()
    } catch (error) {
      this.#readFailed(error)
      return refuse(errors[this.#isDamagedForGood() ? 'CORRUPT_MESSAGE' : 'KAFKA_STORAGE_ERROR'])
    }
  }

  #readFailed(error: unknown): void {
    if (this.log.state === 'failed') this.fence()
    else if (this.#diskFailed?.(this, error) !== true) this.#unexpected(error)
  }

  /** The waiter is told when what it requires is written (or also replicated). */
  awaitAppend(waiter: AppendWaiter, replicated: boolean): void {
    this.#waiters.awaitAppend(waiter, replicated)
  }

  awaitRecords(waiter: ReadWaiter): void {
    this.#waiters.awaitRecords(waiter)
  }

  forget(waiter: ReadWaiter): void {
    this.#waiters.forget(waiter)
  }

  /** End of the turn, after the write: moves the high watermark and tells who waits for it. */
  settle(): void {
    if (this.#state !== 'leader' && this.#state !== 'follower') return
    if (this.log.state === 'failed') {
      this.#end('failed', errors.KAFKA_STORAGE_ERROR)
      return
    }
    const promised = this.log.promisedEndOffset
    const replicated = this.#replicatedEnd(promised)
    const moved = replicated > this.#highWatermark
    if (moved) {
      this.#highWatermark = replicated
      this.log.producers.onHighWatermark(replicated)
    }
    if (this.#state === 'follower') {
      if (moved) this.#waiters.wakeReaders()
      return
    }
    this.#waiters.settle(promised, this.#highWatermark)
    const isNewsToFollowers = this.#replicas !== undefined && promised > this.#toldEnd
    this.#toldEnd = promised
    if (moved || isNewsToFollowers) this.#waiters.wakeReaders()
  }

  #replicatedEnd(promised: number): number {
    if (this.#state === 'follower') return Math.min(promised, this.#leaderHighWatermark)
    if (this.#replicas === undefined) return promised
    const { minInsyncReplicas } = this.settings
    const { isr, replicas } = this.#replicas.assignment
    if (isr.length === replicas.length || this.#isrLimits === undefined) {
      return this.#replicas.replicatedEnd(promised, minInsyncReplicas)
    }
    const found = this.#isrLimits()
    if (found === undefined) return this.#highWatermark
    const [limits, now] = found
    return this.#replicas.replicatedEnd(promised, minInsyncReplicas, limits, now)
  }

  /** Moves the log start; who waits for records there must look again. The segments below it go
   * later (retention.ts). */
  deleteRecordsBefore(offset: number): void {
    this.log.moveStartTo(offset)
    this.#waiters.wakeReaders()
  }

  /** Removes all records, so that the next one gets offset 0 again. Requests that wait for their
   * own records are answered as served; readers that were further are told that their offset is
   * out of range. Only for a partition with one replica. */
  clear(): LogFailure | undefined {
    return this.log.logEndOffset === 0 ? undefined : this.cut(0, 'all')
  }

  /** As `clear`, of the records from `offset` on, or of all; the next record gets `offset`. The
   * caller has the offset checkpoints written. */
  cut(offset: number, removed: Truncated): LogFailure | undefined {
    assert(this.#state === 'leader' && this.#replicas === undefined, 'nobody follows')
    const { log } = this
    const failure = removed === 'all' ? log.truncateFullyAndStartAt(offset) : log.truncateTo(offset)
    if (failure !== undefined) return failure
    this.#highWatermark = log.promisedEndOffset
    this.#epochStartOffset = Math.min(this.#epochStartOffset, offset)
    this.#takeUp(log)
    this.#waiters.settle(Infinity, Infinity)
    this.#waiters.wakeReaders()
    return undefined
  }

  /** Moves the log start behind what retention lets go, of at most `maxSegments` segments. */
  retain(maxSegments: number): Expired | LogFailure {
    const start = this.log.logStartOffset
    const expired = expireSegments(this.log, this.#highWatermark, maxSegments)
    if (this.log.logStartOffset > start) this.#waiters.wakeReaders()
    return expired
  }

  /** The topic is gone, or this broker's replica of it: everyone who waits is answered now. */
  markDeleted(errorCode: number = errors.UNKNOWN_TOPIC_OR_PARTITION): void {
    this.#end('deleted', errorCode)
  }

  /** Nothing is appended any more, and who waits is told so: its state is not to be believed. */
  fence(): void {
    if (this.#state !== 'failed' && this.#state !== 'deleted') {
      this.#end('failed', errors.KAFKA_STORAGE_ERROR)
    }
  }

  /** Serves again, over `log`: the one that failed and goes on, or one opened in its place. Nobody
   * who waits noticed, as everybody was told of the failure. */
  reopened(log: Log): void {
    assert(this.#state === 'failed', 'only what failed is reopened')
    assert(log.state === 'open', 'a partition serves over an open log')
    this.log = log
    this.#epochStartOffset = Math.min(this.#epochStartOffset, log.logEndOffset)
    if (this.#role === undefined) {
      this.#state = 'leader'
      this.#highWatermark = log.promisedEndOffset
      this.#takeUp(log)
    } else this.#resumeRole(this.#role)
    this.#waiters.wakeReaders()
  }

  /** Goes on over `log`, which has the same records in another log directory. */
  moved(log: Log): void {
    assert(log.logEndOffset === this.log.logEndOffset, 'a moved log ends where it ended')
    this.log = log
    log.producers.onHighWatermark(this.#highWatermark)
    if (this.#state === 'leader') log.leaderEpochs.assign(this.#leaderEpoch, log.logEndOffset)
  }

  /** The leader may have been another one since the log failed or its truncation began. */
  #resumeRole(role: ReplicaRole): void {
    this.#state = 'follower'
    this.wasCut()
    this.#leaderHighWatermark = this.#highWatermark
    this.log.producers.onHighWatermark(this.#highWatermark)
    this.takeRole(role)
  }

  #end(state: 'failed' | 'deleted', errorCode: number): void {
    this.#state = state
    this.#waiters.end(errorCode)
    this.#waiters.wakeReaders()
    if (state === 'failed') this.#fenced(this)
  }
}

/** Whether no other replica could take over as the leader. */
export function isOnlyInSyncReplica(role: ReplicaRole | undefined): boolean {
  return role === undefined || (role.leads && role.assignment.isr.length <= 1)
}

const NOT_APPENDED = {
  errorMessage: null,
  recordErrors: [],
  baseOffset: -1,
  lastOffset: -1,
  logAppendTimeMs: -1,
  logStartOffset: -1,
}
