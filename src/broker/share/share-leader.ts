// Runs one share partition on its leader. It reads the stored state, persists each change, expires
// record locks, and sends rejected or undeliverable records to the dead letter topic. It does not
// read the log. `share-partition.ts` decides which state changes are allowed.
//
// Until a partition's first record is delivered, share.auto.offset.reset applies again whenever its
// leader changes or the last consumer disconnects. Resubscribing on the same connection keeps the
// position.
//
// If a start offset is set beyond the end of the log, Samsa delivers the records that arrive after
// the next fetch, and reports the set offset until the group passes it. Apache Kafka delivers
// nothing below it.
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import { errors } from '../../../protocol/errors.ts'
import type { AcquiredRecords, AcquisitionRequest } from './acquisition.ts'
import type { PersisterError, SharePartitionKey, SharePersister, ShareState } from './persister.ts'
import {
  type Acknowledgement,
  type DeadLetters,
  SharePartition,
  type ShareRules,
  type StateChange,
} from './share-partition.ts'

/** Writes rejected or undeliverable records to the dead letter topic, on a best-effort basis. */
export interface DeadLetterQueue {
  /** `done` is called once, possibly before this method returns. */
  enqueue(from: SharePartitionKey, deadLetters: DeadLetters, done: () => void): void
}

export interface ShareLeaderDependencies {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly persister: SharePersister
  readonly deadLetters: DeadLetterQueue
  /** Returns the group's current configuration. */
  rulesOf(groupId: string): ShareRules
}

export interface LedPartition extends SharePartitionKey {
  readonly leaderEpoch: number
  /** The `unwrittenStart` of the closed share leader that this one replaces. */
  readonly earlierStart?: ShareState | undefined
  /** Returns the log end offset. */
  endOffset(): number
  /** Returns the offset before which a test fixture has completed all records. */
  fixedStart?(): number | undefined
  /** Finds the group's start offset, for when the stored state has none. */
  findStart(found: (offset: number | PersisterError) => void): void
  /**
   * Returns whether `findStart` may find a higher offset when it is called later, as it does with
   * share.auto.offset.reset=latest.
   */
  mayStartAdvance(): boolean
  /**
   * Called when this share leader can no longer be used, for example because a newer leader owns
   * the state, the state was deleted, or the leader was closed and has nothing left to keep.
   */
  lost(): void
}

/**
 * Notified when new records may be available to acquire, or when the share partition has stopped.
 */
export interface ShareWaiter {
  readable(): void
}

export type AcknowledgeCallback = (writeError: PersisterError | null) => void

/** The delay before retrying a failed write of a change that cannot be rolled back. */
const REWRITE_DELAY_MS = 1000
/**
 * How long a closed leader retries failed writes, such as those for pending dead letters. The
 * remaining work then waits for the group's next consumer.
 */
const MAX_CLOSING_MS = 300_000

export class ShareLeader {
  readonly #partition: LedPartition
  readonly #dependencies: ShareLeaderDependencies
  /** Undefined until the stored state has been read. */
  #records: SharePartition | undefined
  #stateEpoch = 0
  #storedStartOffset = -1
  /** True if the group may have been deleted and recreated while this leader was closed. */
  #mayBeStale = false
  /** The writes that wait for the stored state to be read, oldest first. */
  readonly #unchecked: AcknowledgeCallback[] = []
  /**
   * Whether the start offset has been persisted. A start offset that depends on timing, as with
   * `latest`, must be written before the first record is delivered. Otherwise the next leader could
   * start after records that no member has acknowledged.
   */
  #startOffsetState: 'kept' | 'unwritten' | 'on its way' = 'kept'
  #isStopped = false
  /** Set while the group has no session on this broker. */
  #closed: { readonly at: number; keepsStart: boolean } | undefined
  /** The number of unfinished writes of state and of dead letters. */
  #pendingWrites = 0
  /**
   * The error that stopped this leader: a failed read of the state, a failed lookup of the start
   * offset, or a fatal write error.
   */
  #failure: PersisterError | null = null
  #expiryTimer: Deadline | null = null
  #expiryTimerAt = Infinity
  #rewriteTimer: Deadline | null = null
  readonly #waiters = new Set<ShareWaiter>()

  constructor(partition: LedPartition, dependencies: ShareLeaderDependencies) {
    this.#partition = partition
    this.#dependencies = dependencies
    dependencies.persister.read(partition, (result) => {
      if ('errorCode' in result) return this.#fail(result)
      this.#storedStartOffset = result.startOffset
      if (result.startOffset >= 0) this.#initialize(result)
      else this.#findStart(result)
    })
  }

  /** The share partition's records, or undefined while they cannot be acquired. */
  get records():
    | Pick<SharePartition, 'nextFetchOffset' | 'canAcquire' | 'startOffset' | 'endOffset'>
    | undefined {
    if (this.#isStopped || this.#closed !== undefined) return undefined
    return this.#startOffsetState === 'on its way' ? undefined : this.#records
  }

  /** The group's position, if it depends on timing and only this leader knows it. */
  get unwrittenStart(): ShareState | undefined {
    if (this.#startOffsetState !== 'unwritten' || this.#records === undefined) return undefined
    return { stateEpoch: this.#stateEpoch, startOffset: this.#records.startOffset, batches: [] }
  }

  /** The reason why this leader no longer delivers records, or null while it does. */
  get failure(): PersisterError | null {
    return this.#failure ?? (this.#isStopped ? NOT_LEADER_ERROR : null)
  }

  addWaiter(waiter: ShareWaiter): void {
    this.#waiters.add(waiter)
  }

  removeWaiter(waiter: ShareWaiter): void {
    this.#waiters.delete(waiter)
  }

  acquire(request: Omit<AcquisitionRequest, 'lockedUntil'>): AcquiredRecords[] {
    if (this.#records === undefined || this.#isStopped) return []
    const { doneCount } = this.#records
    const acquired = this.#records.acquire({ ...request, now: this.#now() })
    // Aborted records were skipped. No acknowledgement will follow to remove them from the lag, so
    // write the state now.
    const hasPassed = this.#records.doneCount > doneCount
    if (hasPassed && acquired.length === 0) this.#write(this.#records.rewriteState())
    this.#scheduleLockExpiry()
    return acquired
  }

  /**
   * Undoes an acquisition whose records were never sent. They become available again, and the
   * delivery is not counted.
   */
  undoAcquire(memberId: string, acquired: readonly AcquiredRecords[]): void {
    this.#records?.undoAcquire(memberId, acquired)
    this.wake()
  }

  /**
   * Applies a member's acknowledgements. `done` is called once, after any resulting state write has
   * finished.
   */
  acknowledge(
    memberId: string,
    acknowledgements: readonly Acknowledgement[],
    done: AcknowledgeCallback,
  ): void {
    if (this.#records === undefined || this.#isStopped) {
      return done({ errorCode: errors.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: null })
    }
    const change = this.#records.acknowledge(memberId, acknowledgements, this.#now())
    // The acknowledgements may have renewed locks.
    this.#scheduleLockExpiry()
    if (change === null) done(null)
    else if ('errorCode' in change) done(change)
    else this.#write(change, done)
  }

  release(memberId: string): void {
    const change = this.#records?.release(memberId) ?? null
    if (change !== null) this.#write(change)
  }

  /** Call it before a read. A fixture's reset leaves the start offset at 0, as for an empty log. */
  skipToFixedStart(): void {
    const start = this.#partition.fixedStart?.() ?? 0
    if (this.records === undefined || this.records.startOffset >= start) return
    this.#records!.logStartMoved(start)
    this.#write(this.#records!.rewriteState())
  }

  /** Called when the records below `offset` have been deleted. */
  logStartMoved(offset: number): void {
    this.#records?.logStartMoved(offset)
    this.wake()
  }

  /** Called when the log has grown, or has shrunk because it was cleared. */
  logChanged(): void {
    this.#records?.logTruncated(this.#partition.endOffset())
    this.#persistStartOffset()
    this.wake()
  }

  wake(): void {
    for (const waiter of this.#waiters) waiter.readable()
  }

  /** Stops delivering. The leader ends once it has no pending writes and no unwritten start. */
  close(): void {
    this.#closed ??= { at: this.#now(), keepsStart: true }
    this.#mayBeStale = true
    this.#endIfDrained()
  }

  forgetStartOffset(): void {
    if (this.#closed !== undefined) this.#closed.keepsStart = false
    this.#endIfDrained()
  }

  /**
   * Resumes delivering, because a successor would repeat pending dead letters. A closed leader
   * first writes its state, which is fenced if the group's offsets were reset in the meantime.
   * Returns false if a successor has to take over.
   */
  resume(): boolean {
    if (this.#closed === undefined) return true
    if (this.#isDrained()) return false
    this.#closed = undefined
    if (this.#records !== undefined) this.#writeBeforeDelivering()
    return !this.#isStopped
  }

  stop(): void {
    if (this.#isStopped) return
    this.#isStopped = true
    if (this.#expiryTimer !== null) this.#dependencies.deadlines.cancel(this.#expiryTimer)
    this.#expiryTimer = null
    if (this.#rewriteTimer !== null) this.#dependencies.deadlines.cancel(this.#rewriteTimer)
    this.wake()
  }

  #isDrained(): boolean {
    const isWriting = this.#pendingWrites > 0 || this.#rewriteTimer !== null
    return this.#closed !== undefined && !isWriting && this.#records?.nextExpiry() === Infinity
  }

  #endIfDrained(): void {
    const keepsStart = this.#closed?.keepsStart === true && this.unwrittenStart !== undefined
    if (keepsStart || !this.#isDrained()) return
    this.stop()
    this.#partition.lost()
  }

  #findStart(state: ShareState): void {
    if (this.#partition.mayStartAdvance()) {
      this.#startOffsetState = 'unwritten'
      const { earlierStart } = this.#partition
      if (earlierStart?.stateEpoch === state.stateEpoch) return this.#initialize(earlierStart)
    }
    this.#partition.findStart((start) => {
      if (typeof start === 'number') this.#initialize({ ...state, startOffset: start })
      else this.#fail(start)
    })
  }

  /**
   * Persists the start offset once there is a record to deliver. Until then, a change of
   * `share.auto.offset.reset` can still take effect, as in Apache Kafka.
   */
  #persistStartOffset(): void {
    if (this.#startOffsetState !== 'unwritten' || this.records === undefined) return
    if (this.#partition.endOffset() > this.records.startOffset) this.#writeBeforeDelivering()
  }

  #writeBeforeDelivering(): void {
    this.#startOffsetState = 'on its way'
    this.#write(this.#records!.rewriteState())
  }

  #initialize({ stateEpoch, startOffset, batches }: ShareState): void {
    if (this.#isStopped) return
    this.#stateEpoch = stateEpoch
    const rules = (): ShareRules => this.#dependencies.rulesOf(this.#partition.groupId)
    this.#records = new SharePartition({ startOffset, batches }, rules)
    // An unclean leader election may have lost records that an earlier leader delivered.
    this.#records.logTruncated(this.#partition.endOffset())
    this.#sendDeadLetters(this.#records.pendingDeadLetters())
    this.#persistStartOffset()
    this.wake()
    this.#endIfDrained()
  }

  #fail(error: PersisterError): void {
    this.#failure = toClientError(error)
    this.stop()
    this.#partition.lost()
  }

  #write(change: StateChange, done?: AcknowledgeCallback): void {
    const { groupId, topicId, partition, leaderEpoch } = this.#partition
    const { startOffset, deliveryCompleteCount, batches } = change
    const state = { stateEpoch: this.#stateEpoch, startOffset, deliveryCompleteCount, batches }
    const key = { groupId, topicId, partition, leaderEpoch }
    this.#pendingWrites++
    const written: AcknowledgeCallback = (writeError) => {
      if (writeError === null) this.#storedStartOffset = startOffset
      const deadLetters = this.#records!.onWriteComplete(change, writeError === null)
      const error = writeError === null ? null : toClientError(writeError)
      done?.(error)
      if (writeError !== null && this.#isFatal(writeError)) this.#fail(writeError)
      if (this.#isStopped) return
      if (writeError === null) this.#startOffsetState = 'kept'
      else if (change.isFinal) this.#scheduleRewrite()
      // The failed write restored the locks, and the expiry timer ignored them while the write was
      // pending.
      else this.#setExpiryTimer(this.#records!.nextExpiry())
      this.#sendDeadLetters(deadLetters)
      this.wake()
      this.#pendingWrites--
      this.#endIfDrained()
    }
    this.#checkState((error) => {
      if (error === null) this.#dependencies.persister.write({ ...key, ...state }, written)
      else written(error)
    })
  }

  /** Checks that the state is still ours, because a recreated group's epoch fences no write. */
  #checkState(checked: AcknowledgeCallback): void {
    if (!this.#mayBeStale) return checked(null)
    if (this.#unchecked.push(checked) > 1) return
    this.#dependencies.persister.read(this.#partition, (stored) => {
      let error: PersisterError | null = null
      if ('errorCode' in stored) error = stored
      else if (
        stored.stateEpoch !== this.#stateEpoch ||
        stored.startOffset < this.#storedStartOffset
      )
        error = { errorCode: errors.FENCED_STATE_EPOCH, errorMessage: null }
      else this.#mayBeStale = this.#closed !== undefined
      for (const waiting of this.#unchecked.splice(0)) waiting(error)
    })
  }

  #isFatal(error: PersisterError): boolean {
    if (FATAL_ERRORS.has(toClientError(error).errorCode)) return true
    if (this.#closed === undefined) return false
    const isStateDeleted = error.errorCode === errors.INVALID_REQUEST
    return isStateDeleted || this.#now() - this.#closed.at > MAX_CLOSING_MS
  }

  /**
   * Schedules another state write, because on an idle partition no other write would bring the
   * coordinator up to date.
   */
  #scheduleRewrite(): void {
    this.#rewriteTimer ??= this.#dependencies.deadlines.set(this.#now() + REWRITE_DELAY_MS, () => {
      this.#rewriteTimer = null
      this.#write(this.#records!.rewriteState())
    })
  }

  #sendDeadLetters(deadLetters: readonly DeadLetters[]): void {
    this.#pendingWrites += deadLetters.length
    for (const range of deadLetters) {
      this.#dependencies.deadLetters.enqueue(this.#partition, range, () => {
        const change = this.#isStopped ? null : this.#records!.archive(range)
        if (change !== null) this.#write(change)
        this.#pendingWrites--
        this.#endIfDrained()
      })
    }
  }

  /**
   * Schedules the expiry of a lock that starts now. If the timer is already set for an earlier
   * time, it is left unchanged.
   */
  #scheduleLockExpiry(): void {
    this.#setExpiryTimer(
      this.#now() + this.#dependencies.rulesOf(this.#partition.groupId).lockDurationMs,
    )
  }

  #setExpiryTimer(next: number): void {
    if (next >= this.#expiryTimerAt || this.#isStopped) return
    const { deadlines } = this.#dependencies
    if (this.#expiryTimer !== null) deadlines.cancel(this.#expiryTimer)
    this.#expiryTimerAt = next
    this.#expiryTimer = deadlines.set(next, () => {
      this.#expiryTimer = null
      this.#expiryTimerAt = Infinity
      const change = this.#records!.expire(this.#now())
      if (change !== null) this.#write(change)
      this.#setExpiryTimer(this.#records!.nextExpiry())
      this.wake()
      this.#endIfDrained()
    })
  }

  #now(): number {
    return this.#dependencies.clock.monotonic()
  }
}

const NOT_LEADER_ERROR: PersisterError = {
  errorCode: errors.NOT_LEADER_OR_FOLLOWER,
  errorMessage: null,
}

/** These errors mean that another leader owns the state, or that the state no longer exists. */
const FATAL_ERRORS: ReadonlySet<number> = new Set([
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.GROUP_ID_NOT_FOUND,
  errors.UNKNOWN_TOPIC_OR_PARTITION,
])

const CLIENT_ERROR_CODES: Readonly<Record<number, number>> = {
  [errors.NOT_COORDINATOR]: errors.COORDINATOR_NOT_AVAILABLE,
  [errors.COORDINATOR_NOT_AVAILABLE]: errors.COORDINATOR_NOT_AVAILABLE,
  [errors.COORDINATOR_LOAD_IN_PROGRESS]: errors.COORDINATOR_NOT_AVAILABLE,
  [errors.GROUP_ID_NOT_FOUND]: errors.GROUP_ID_NOT_FOUND,
  [errors.UNKNOWN_TOPIC_OR_PARTITION]: errors.UNKNOWN_TOPIC_OR_PARTITION,
  [errors.FENCED_LEADER_EPOCH]: errors.NOT_LEADER_OR_FOLLOWER,
  [errors.FENCED_STATE_EPOCH]: errors.NOT_LEADER_OR_FOLLOWER,
  [errors.KAFKA_STORAGE_ERROR]: errors.KAFKA_STORAGE_ERROR,
}

/**
 * Translates a coordinator error for the client, which talks to the partition's leader and knows
 * nothing about the share coordinator.
 */
function toClientError({ errorCode, errorMessage }: PersisterError): PersisterError {
  return { errorCode: CLIENT_ERROR_CODES[errorCode] ?? errors.UNKNOWN_SERVER_ERROR, errorMessage }
}
