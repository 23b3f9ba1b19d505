// The leader's work for one share partition: reads its state, has each change written, ends locks
// that run out, and sends records that are given up to the dead letter topic. `share-partition.ts`
// decides which states a record may take. Reads no log.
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

/** Brings records that were given up to a topic, as far as that can be done. */
export interface DeadLetterQueue {
  /** `done` is called once, possibly before this returns. */
  bring(from: SharePartitionKey, letters: DeadLetters, done: () => void): void
}

export interface ShareSurroundings {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly persister: SharePersister
  readonly deadLetters: DeadLetterQueue
  /** As they are now. */
  rulesOf(groupId: string): ShareRules
}

export interface LedPartition extends SharePartitionKey {
  readonly leaderEpoch: number
  /** Of its log. */
  endOffset(): number
  /** Where the group begins, when its state does not say so. */
  findStart(found: (offset: number | PersisterError) => void): void
  /** The next leader would find a later start, as with `latest`. */
  startMoves(): boolean
  /** Its state belongs to a later leader, or is gone: this one is of no use any more. */
  lost(): void
}

/** Told when there may be records that could not be acquired before, or never will. */
export interface ShareWaiter {
  readable(): void
}

export type Acknowledged = (refused: PersisterError | null) => void

/** Before a change that holds in any case is written again. */
const RESTATE_MS = 1000

export class ShareLeader {
  readonly #partition: LedPartition
  readonly #around: ShareSurroundings
  /** undefined while its state is read. */
  #records: SharePartition | undefined
  #stateEpoch = 0
  /** A start that moves is written before the first record leaves: else the next leader would begin
   * behind records that no member has acknowledged. */
  #start: 'kept' | 'unwritten' | 'on its way' = 'kept'
  #isStopped = false
  /** Why its state could not be read. */
  #failure: PersisterError | null = null
  #alarm: Deadline | null = null
  #alarmAt = Infinity
  #restating: Deadline | null = null
  readonly #waiting = new Set<ShareWaiter>()

  constructor(partition: LedPartition, around: ShareSurroundings) {
    this.#partition = partition
    this.#around = around
    const { groupId, topicId, partition: index, leaderEpoch } = partition
    const key = { groupId, topicId, partition: index, leaderEpoch }
    around.persister.read(key, (result) => {
      if ('errorCode' in result) this.#fail(result)
      else if (result.startOffset >= 0) this.#begin(result)
      else this.#findStart(result)
    })
  }

  /** The records, when they can be acquired and acknowledged. */
  get records():
    | Pick<SharePartition, 'nextFetchOffset' | 'canAcquire' | 'startOffset' | 'endOffset'>
    | undefined {
    return this.#isStopped || this.#start === 'on its way' ? undefined : this.#records
  }

  /** Why it gives out no records any more. */
  get failure(): PersisterError | null {
    return this.#failure ?? (this.#isStopped ? ENDED : null)
  }

  await(waiter: ShareWaiter): void {
    this.#waiting.add(waiter)
  }

  forget(waiter: ShareWaiter): void {
    this.#waiting.delete(waiter)
  }

  acquire(request: Omit<AcquisitionRequest, 'lockedUntil'>): AcquiredRecords[] {
    if (this.#records === undefined || this.#isStopped) return []
    const { doneCount } = this.#records
    const acquired = this.#records.acquire({ ...request, now: this.#now() })
    // Aborted records were passed over. No acknowledgement follows to take them from the lag.
    const hasPassed = this.#records.doneCount > doneCount
    if (hasPassed && acquired.length === 0) this.#write(this.#records.restate())
    this.#armLock()
    return acquired
  }

  /** They never left: the member may have them again, and this delivery does not count. */
  takeBack(memberId: string, acquired: readonly AcquiredRecords[]): void {
    this.#records?.takeBack(memberId, acquired)
    this.wake()
  }

  /** `done` is called once, when the outcome is written. */
  acknowledge(memberId: string, asked: readonly Acknowledgement[], done: Acknowledged): void {
    if (this.#records === undefined || this.#isStopped) {
      return done({ errorCode: errors.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: null })
    }
    const change = this.#records.acknowledge(memberId, asked, this.#now())
    // It may have renewed locks.
    this.#armLock()
    if (change === null) done(null)
    else if ('errorCode' in change) done(change)
    else this.#write(change, done)
  }

  release(memberId: string): void {
    const change = this.#records?.release(memberId) ?? null
    if (change !== null) this.#write(change)
  }

  /** Records below `offset` are gone. */
  logStartMoved(offset: number): void {
    this.#records?.logStartMoved(offset)
    this.wake()
  }

  /** The log has changed: more records, or less after it was cleared. */
  logChanged(): void {
    this.#records?.logWasCut(this.#partition.endOffset())
    this.#keepStart()
    this.wake()
  }

  wake(): void {
    for (const waiter of this.#waiting) waiter.readable()
  }

  stop(): void {
    if (this.#isStopped) return
    this.#isStopped = true
    if (this.#alarm !== null) this.#around.deadlines.cancel(this.#alarm)
    this.#alarm = null
    if (this.#restating !== null) this.#around.deadlines.cancel(this.#restating)
    this.wake()
  }

  #findStart(state: ShareState): void {
    if (this.#partition.startMoves()) this.#start = 'unwritten'
    this.#partition.findStart((start) => {
      if (typeof start === 'number') this.#begin({ ...state, startOffset: start })
      else this.#fail(start)
    })
  }

  /** Not before there is a record: until then another `share.auto.offset.reset` still counts, as in
   * Apache Kafka. */
  #keepStart(): void {
    if (this.#start !== 'unwritten' || this.#records === undefined || this.#isStopped) return
    if (this.#partition.endOffset() <= this.#records.startOffset) return
    this.#start = 'on its way'
    this.#write(this.#records.restate())
  }

  #begin({ stateEpoch, startOffset, batches }: ShareState): void {
    if (this.#isStopped) return
    this.#stateEpoch = stateEpoch
    const rules = (): ShareRules => this.#around.rulesOf(this.#partition.groupId)
    this.#records = new SharePartition({ startOffset, batches }, rules)
    // An unclean election may have taken records that an earlier leader had given out.
    this.#records.logWasCut(this.#partition.endOffset())
    this.#bring(this.#records.unfinished())
    this.#keepStart()
    this.wake()
  }

  #fail(error: PersisterError): void {
    this.#failure = toldToClients(error)
    this.stop()
    this.#partition.lost()
  }

  #write(change: StateChange, done?: Acknowledged): void {
    const { groupId, topicId, partition, leaderEpoch } = this.#partition
    const { startOffset, deliveryCompleteCount, batches } = change
    const state = { stateEpoch: this.#stateEpoch, startOffset, deliveryCompleteCount, batches }
    const key = { groupId, topicId, partition, leaderEpoch }
    this.#around.persister.write({ ...key, ...state }, (refused) => {
      const letters = this.#records!.settled(change, refused === null)
      const error = refused === null ? null : toldToClients(refused)
      done?.(error)
      if (error !== null && LOST.has(error.errorCode)) this.#fail(refused!)
      if (this.#isStopped) return
      if (refused === null) this.#start = 'kept'
      else if (change.isFinal) this.#restateLater()
      // The alarm does not count locks whose records are being written.
      else this.#arm(this.#records!.nextExpiry())
      this.#bring(letters)
      this.wake()
    })
  }

  /** On a quiet partition no other write would tell the coordinator. */
  #restateLater(): void {
    this.#restating ??= this.#around.deadlines.set(this.#now() + RESTATE_MS, () => {
      this.#restating = null
      this.#write(this.#records!.restate())
    })
  }

  #bring(letters: readonly DeadLetters[]): void {
    for (const one of letters) {
      this.#around.deadLetters.bring(this.#partition, one, () => {
        const change = this.#isStopped ? null : this.#records!.archive(one)
        if (change !== null) this.#write(change)
      })
    }
  }

  /** A lock that begins now runs out behind those before, unless the settings have changed. */
  #armLock(): void {
    this.#arm(this.#now() + this.#around.rulesOf(this.#partition.groupId).lockDurationMs)
  }

  #arm(next: number): void {
    if (next >= this.#alarmAt || this.#isStopped) return
    const { deadlines } = this.#around
    if (this.#alarm !== null) deadlines.cancel(this.#alarm)
    this.#alarmAt = next
    this.#alarm = deadlines.set(next, () => {
      this.#alarm = null
      this.#alarmAt = Infinity
      const change = this.#records!.expire(this.#now())
      if (change !== null) this.#write(change)
      this.#arm(this.#records!.nextExpiry())
      this.wake()
    })
  }

  #now(): number {
    return this.#around.clock.monotonic()
  }
}

const ENDED: PersisterError = { errorCode: errors.NOT_LEADER_OR_FOLLOWER, errorMessage: null }

/** After these the state is another leader's, or nobody's. */
const LOST: ReadonlySet<number> = new Set([
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.GROUP_ID_NOT_FOUND,
  errors.UNKNOWN_TOPIC_OR_PARTITION,
])

const TOLD: Readonly<Record<number, number>> = {
  [errors.NOT_COORDINATOR]: errors.COORDINATOR_NOT_AVAILABLE,
  [errors.COORDINATOR_NOT_AVAILABLE]: errors.COORDINATOR_NOT_AVAILABLE,
  [errors.COORDINATOR_LOAD_IN_PROGRESS]: errors.COORDINATOR_NOT_AVAILABLE,
  [errors.GROUP_ID_NOT_FOUND]: errors.GROUP_ID_NOT_FOUND,
  [errors.UNKNOWN_TOPIC_OR_PARTITION]: errors.UNKNOWN_TOPIC_OR_PARTITION,
  [errors.FENCED_LEADER_EPOCH]: errors.NOT_LEADER_OR_FOLLOWER,
  [errors.FENCED_STATE_EPOCH]: errors.NOT_LEADER_OR_FOLLOWER,
  [errors.KAFKA_STORAGE_ERROR]: errors.KAFKA_STORAGE_ERROR,
}

/** The client asks a partition's leader, and knows nothing of its coordinator. */
function toldToClients({ errorCode, errorMessage }: PersisterError): PersisterError {
  return { errorCode: TOLD[errorCode] ?? errors.UNKNOWN_SERVER_ERROR, errorMessage }
}
