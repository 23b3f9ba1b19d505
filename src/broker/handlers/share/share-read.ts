// The fetch half of a ShareFetch request: looks for records that the member may acquire, waits for
// them, and acquires them just before the response is sent.
import type { Uuid } from '../../../../base/uuid.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { LogSlice } from '../../../../storage/log/log-slice.ts'
import type { Isolation, Partition } from '../../partition/partition.ts'
import type { AcquiredRecords } from '../../share/acquisition.ts'
import { batchesIn, partsBetween, type SentBatch } from '../../share/log-batches.ts'
import type { ShareLeader, ShareWaiter } from '../../share/share-leader.ts'
import type { SessionPartition } from '../../share/share-sessions.ts'
import type { ParkedRequest } from '../dispatch/parked-requests.ts'
import type { RequestContext } from '../dispatch/handler.ts'
import { authorize } from '../security/permissions.ts'
import type { SharedRecords } from '../dispatch/observer.ts'

export interface ShareReadRequest {
  readonly groupId: string
  readonly memberId: string
  readonly maxWaitMs: number
  readonly minBytes: number
  readonly maxBytes: number
  readonly maxRecords: number
  readonly batchSize: number
  /** 0 acquires whole batches (batch_optimized), and 1 enforces `maxRecords` (record_limit). */
  readonly shareAcquireMode: number
  readonly partitions: readonly SessionPartition[]
}

export interface SharedPartition {
  readonly session: SessionPartition
  readonly topicId: Uuid
  readonly partitionIndex: number
  readonly errorCode: number
  readonly records: Uint8Array | SharedRecords
  readonly acquiredRecords: readonly AcquiredRecords[]
  /** Frees the buffers after the records were sent. */
  release(): void
  /** Releases records that were not sent, so that other members can acquire them. */
  undoAcquire(): void
}

/** Records that may be acquired. */
interface AcquirableRecords {
  readonly session: SessionPartition
  readonly partition: Partition
  readonly leader: ShareLeader
  readonly fetchOffset: number
  readonly records: LogSlice
  readonly hasLaterSegments: boolean
}

interface ReadAttempt {
  readonly rejected: readonly SharedPartition[]
  readonly found: readonly AcquirableRecords[]
  /** Partitions that the member may acquire from, but that have no new records. */
  readonly idle: readonly SharedPartition[]
  /** True if the group may acquire more records from at least one partition. */
  readonly isOpen: boolean
  /** The unused part of maxBytes that waiting cannot fill. It counts towards minBytes. */
  readonly unusableBytes: number
}

export class DelayedShareFetch implements ShareWaiter, ParkedRequest {
  readonly isFetch = true
  readonly #context: RequestContext<never>
  readonly #request: ShareReadRequest
  readonly #done: (read: readonly SharedPartition[]) => void
  readonly #maxBytes: number
  readonly #isolation: Isolation
  /**
   * The share partitions that this request has opened. They are kept until it ends, so that its
   * response can report why one of them failed.
   */
  readonly #leaders = new Map<SessionPartition, ShareLeader>()
  #isFinished = false
  #isCheckScheduled = false
  #cancelTimeout: () => void = () => undefined

  /** `done` is called once, possibly by `start`. */
  constructor(
    context: RequestContext<never>,
    request: ShareReadRequest,
    done: (read: readonly SharedPartition[]) => void,
  ) {
    this.#context = context
    this.#request = request
    this.#done = done
    const { node, meter } = context
    this.#maxBytes = Math.min(
      request.maxBytes,
      node.limits.fetchMaxBytes,
      meter?.maxFetchBytes() ?? Infinity,
    )
    const level = node.groupConfig(request.groupId)['share.isolation.level']
    this.#isolation = level === 'read_committed' ? level : 'read_uncommitted'
  }

  start(): void {
    const { maxWaitMs, maxRecords } = this.#request
    const isEmpty = this.#request.partitions.length === 0 || maxRecords <= 0 || this.#maxBytes <= 0
    if (isEmpty) return this.#end([])
    this.#tryComplete(maxWaitMs <= 0)
    if (this.#isFinished) return
    const { clock, deadlines, parked } = this.#context.node
    const timeout = deadlines.set(clock.monotonic() + maxWaitMs, () => this.stop())
    this.#cancelTimeout = () => deadlines.cancel(timeout)
    parked.add(this)
  }

  /** Ends the read without records, because the client has disconnected. */
  abandon(): void {
    this.#end([])
  }

  /** Schedules one more read after all writes of this tick. */
  readable(): void {
    if (this.#isCheckScheduled || this.#isFinished) return
    this.#isCheckScheduled = true
    this.#context.node.scheduler.afterWrites(() => {
      this.#isCheckScheduled = false
      if (!this.#isFinished) this.#tryComplete(false)
    })
  }

  /** Responds with whatever is available. Called when maxWaitMs expires or the node shuts down. */
  stop(): void {
    if (!this.#isFinished) this.#tryComplete(true)
  }

  #end(read: readonly SharedPartition[]): void {
    if (this.#isFinished) return
    this.#isFinished = true
    this.#cancelTimeout()
    for (const leader of this.#leaders.values()) leader.removeWaiter(this)
    this.#context.node.parked.delete(this)
    this.#done(read)
  }

  #tryComplete(isLast: boolean): void {
    try {
      this.#attemptRead(isLast)
    } catch (error) {
      this.#context.node.unexpected(error)
      this.#end([])
    }
  }

  #attemptRead(isLast: boolean): void {
    const look = this.#find()
    const { rejected, found, idle } = look
    const isRejected = rejected.length === this.#request.partitions.length
    if (!isLast && !isRejected && !this.#isSatisfied(look)) {
      for (const { records } of found) records.release()
      return
    }
    const taken = this.#acquire(found)
    const isNothing = taken.every(({ acquiredRecords }) => acquiredRecords.length === 0)
    // The records that were read are aborted or held by other members. The next read starts after
    // them.
    if (isNothing && found.length > 0 && !isLast) return this.readable()
    this.#end([...taken, ...idle, ...rejected])
  }

  #find(): ReadAttempt {
    const rejected: SharedPartition[] = []
    const open: Omit<AcquirableRecords, 'records' | 'hasLaterSegments'>[] = []
    for (const session of this.#request.partitions) {
      const led = this.#leaderOf(session)
      if (typeof led === 'number') {
        rejected.push(withoutRecords(session, led))
        continue
      }
      const { records } = led.leader
      // Skip the partition if its state is still loading or it has reached its limit of in-flight
      // records.
      if (records === undefined || !records.canAcquire()) continue
      open.push({ session, ...led, fetchOffset: records.nextFetchOffset() })
    }
    const found: AcquirableRecords[] = []
    const idle: SharedPartition[] = []
    // Divide the bytes equally, so that a partition with a large backlog does not starve the
    // others.
    const maxBytes = Math.max(1, Math.floor(this.#maxBytes / Math.max(1, open.length)))
    let unusableBytes = Math.max(0, this.#maxBytes - maxBytes * open.length)
    const end = this.#isolation === 'read_committed' ? 'lastStableOffset' : 'highWatermark'
    for (const target of open) {
      const read = this.#readOne(target, maxBytes, found.length === 0)
      if (typeof read === 'number') rejected.push(withoutRecords(target.session, read))
      else if (read === undefined) idle.push(withoutRecords(target.session, errors.NONE))
      else found.push(read)
      if (read === undefined && target.fetchOffset < target.partition[end])
        unusableBytes += maxBytes
    }
    return { rejected, found, idle, isOpen: open.length > 0, unusableBytes }
  }

  /**
   * Returns the partition and its share state if this broker leads it, or otherwise an error code.
   */
  #leaderOf(
    session: SessionPartition,
  ): { readonly partition: Partition; readonly leader: ShareLeader } | number {
    const { node } = this.#context
    const { topicId, index } = session
    const topic = node.metadata.image().topicsById.get(topicId)
    if (topic === undefined) return errors.UNKNOWN_TOPIC_ID
    if (!authorize(this.#context, 'READ', 'TOPIC', topic.name))
      return errors.TOPIC_AUTHORIZATION_FAILED
    if (topic.partitions[index] === undefined) return errors.UNKNOWN_TOPIC_OR_PARTITION
    const partition = node.partitions.get(topic.name, index, topicId)
    if (partition === undefined) return node.partitions.errorForMissingOnRead(topic.name, index)
    // A damaged log is reported here, because the share state is not loaded for a failed log.
    const rejection = partition.guardRead(
      () => partition.check(-1),
      (errorCode) => errorCode,
    )
    if (rejection !== errors.NONE) return rejection
    let leader = this.#leaders.get(session)
    if (leader === undefined) {
      leader = node.shares.open(this.#request.groupId, partition)
      this.#leaders.set(session, leader)
      leader.addWaiter(this)
    }
    leader.skipToFixedStart()
    return leader.failure === null ? { partition, leader } : leader.failure.errorCode
  }

  /** Returns the records, an error code, or undefined if there are no records. */
  #readOne(
    target: Omit<AcquirableRecords, 'records' | 'hasLaterSegments'>,
    maxBytes: number,
    minOneMessage: boolean,
  ): AcquirableRecords | number | undefined {
    const { partition, leader } = target
    const isolation = this.#isolation
    let { fetchOffset } = target
    if (fetchOffset < partition.log.logStartOffset) {
      leader.logStartMoved(partition.log.logStartOffset)
      fetchOffset = leader.records?.nextFetchOffset() ?? fetchOffset
    }
    const read = partition.read({ offset: fetchOffset, maxBytes, minOneMessage, isolation })
    // The offset is past the end of a log that lost records in an unclean election. New records
    // will reach it again.
    if (read.errorCode === errors.OFFSET_OUT_OF_RANGE) return undefined
    if (read.errorCode !== errors.NONE) return read.errorCode
    const { records } = read
    if (records === null || records.byteLength === 0) {
      records?.release()
      return undefined
    }
    const hasLaterSegments = partition.continuesInLaterSegment(fetchOffset, isolation)
    return { ...target, fetchOffset, records, hasLaterSegments }
  }

  #isSatisfied({ found, isOpen, unusableBytes }: ReadAttempt): boolean {
    if (found.some(({ hasLaterSegments }) => hasLaterSegments)) return true
    const bytes = found.reduce((sum, { records }) => sum + records.byteLength, 0)
    const counted = bytes === 0 ? 0 : bytes + unusableBytes
    return isOpen && counted >= Math.min(this.#request.minBytes, this.#maxBytes)
  }

  #acquire(found: readonly AcquirableRecords[]): SharedPartition[] {
    let left = this.#request.maxRecords
    return found.map((acquirable) => {
      const taken = this.#acquireFrom(acquirable, left)
      for (const range of taken.acquiredRecords) left -= range.lastOffset - range.firstOffset + 1
      return taken
    })
  }

  #acquireFrom(
    { session, partition, leader, fetchOffset, records }: AcquirableRecords,
    maxRecords: number,
  ): SharedPartition {
    const { memberId, batchSize, shareAcquireMode } = this.#request
    const until = Math.max(leader.records?.endOffset ?? 0, fetchOffset) + maxRecords
    const batches = partition.guardRead<SentBatch[] | number>(
      () => batchesIn(records, until, this.#abortedIn(partition, fetchOffset)),
      (errorCode) => errorCode,
    )
    if (typeof batches === 'number' || maxRecords <= 0) {
      records.release()
      return withoutRecords(session, typeof batches === 'number' ? batches : errors.NONE)
    }
    const mode = shareAcquireMode === 1 ? 'record_limit' : 'batch_optimized'
    const acquiredRecords = leader.acquire({
      memberId,
      mode,
      batchSize,
      maxRecords,
      fetchOffset,
      batches,
    })
    const first = acquiredRecords[0]?.firstOffset ?? 0
    const last = acquiredRecords.at(-1)?.lastOffset ?? -1
    const sent = batches.filter((one) => one.lastOffset >= first && one.baseOffset <= last)
    if (sent.length === 0) {
      records.release()
      return withoutRecords(session, errors.NONE)
    }
    const parts = partsBetween(records, sent[0]!, sent.at(-1)!)
    const traffic = this.#context.node.telemetry?.trafficOf(partition.topic)
    if (traffic !== undefined) {
      traffic.fetched++
      traffic.bytesOut += parts.byteLength
    }
    return {
      ...withoutRecords(session, errors.NONE),
      records: { ...parts, batches: sent },
      acquiredRecords,
      release: () => records.release(),
      undoAcquire() {
        records.release()
        leader.undoAcquire(memberId, acquiredRecords)
      },
    }
  }

  #abortedIn(partition: Partition, fetchOffset: number) {
    if (this.#isolation !== 'read_committed') return []
    return partition.log.abortedTxns(fetchOffset, partition.lastStableOffset)
  }
}

const EMPTY = new Uint8Array(0)

function withoutRecords(session: SessionPartition, errorCode: number): SharedPartition {
  return {
    session,
    topicId: session.topicId,
    partitionIndex: session.index,
    errorCode,
    records: EMPTY,
    acquiredRecords: [],
    release: () => undefined,
    undoAcquire: () => undefined,
  }
}
