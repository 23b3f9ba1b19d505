// Fetches all partitions that this broker follows from one leader, like Apache Kafka's
// ReplicaFetcherThread. It appends what the leader sends, truncates records that the leader does
// not have, and restarts the log if the leader's log starts beyond its end. One request is in
// flight at a time. The fetch offset tells the leader what this replica has, so records are synced
// first if flush.messages requires it.
//
// Unlike consumers, followers do not use fetch sessions, so each request lists every partition. An
// idle cluster of three nodes exchanges about 84 kB/s with 300 partitions, while Apache Kafka needs
// 5.5 kB/s with 1,000.
import { minOf } from '../../../base/arrays.ts'
import { assert } from '../../../base/assert.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { EARLIEST, LATEST } from '../../../protocol/codes.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { BatchView, MAGIC_V2, nextBatch } from '../../../protocol/records/batch.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { TruncationScope } from '../../../storage/log/log.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { Link } from '../../net/link.ts'
import type { ReplicationQuotaManager } from '../quotas/replication-throttle.ts'
import { FetcherLog, type FetcherLogOptions } from './fetcher-log.ts'
import type { Partition } from './partition.ts'

type PartitionResponse = ResponseOf<typeof Fetch>['responses'][number]['partitions'][number]

export interface FetcherOptions extends FetcherLogOptions {
  readonly deadlines: Deadlines
  readonly nodeId: number
  brokerEpoch(): number
  /** replica.fetch.wait.max.ms. The next four fields hold the other replica.fetch.* settings. */
  readonly maxWaitMs: number
  readonly minBytes: number
  readonly maxBytes: number
  readonly partitionMaxBytes: number
  readonly backoffMs: number
  readonly throttle: ReplicationQuotaManager
  /**
   * Marks the partition as dirty, so that its appends are written and its waiting requests are
   * completed at the end of the tick.
   */
  settleSoon(partition: Partition): void
  /**
   * Removes the records from `offset` on, in the background. If `removed` is 'all', it removes all
   * records and restarts the log at `offset`. The partition is in the 'truncating' state until that
   * is done.
   */
  truncate(partition: Partition, offset: number, removed?: TruncationScope): void
}

interface PartitionFetchState {
  /** True if the replica had reached the leader's high watermark at the last response. */
  isCaughtUp: boolean
  /** The monotonic time before which the partition is not fetched, after an error. */
  notBefore: number
  /** The backoff to apply after the next error. */
  waitMs: number
  readonly log: FetcherLog
}

/**
 * The first backoff is short, because a new leader may learn of its election a few milliseconds
 * after its followers. It doubles with each error, up to replica.fetch.backoff.ms.
 */
const FIRST_WAIT_MS = 20

/**
 * How long after a response the next fetch waits for pending fsyncs. It is then sent without the
 * partitions that are still syncing, so a slow fsync delays only its own partitions.
 */
const MAX_SYNC_WAIT_MS = 20

/**
 * How long after a partition is added the requests use a short wait. More partitions are likely to
 * follow, and the leader may not know the new one yet.
 */
const CHANGING_MS = 500

const batch = new BatchView(new Uint8Array(0))

export class ReplicaFetcher {
  /** The number of Fetch requests sent. */
  fetches = 0
  readonly #options: FetcherOptions
  readonly #leader: number
  readonly #log: FetcherLog
  #link: Link
  /**
   * The partitions in fetch order. One that returned records moves to the end, because only the
   * first with records may exceed the size limits. Keyed by object, not by name, because a deleted
   * topic's name may be reused immediately.
   */
  readonly #fetchStates = new Map<Partition, PartitionFetchState>()
  #state: 'idle' | 'fetching' | 'stopped' = 'idle'
  /** True if partitions were added since the last request. */
  #hasNew = false
  /** The monotonic time at which a partition was last added to a running fetcher. */
  #addedAt = -Infinity
  /** The monotonic time until which the leader may hold the request in flight. */
  #heldUntil = -Infinity
  /** True if this fetcher has closed the connection of the request in flight. */
  #isInterrupted = false
  /** The partitions whose fsync the next request is waiting for. */
  #syncing: readonly Partition[] = []
  /** The monotonic time until which the next request waits for those fsyncs. */
  #syncsUntil = -Infinity
  /** The backoff to apply after the next failed request. */
  #waitMs = FIRST_WAIT_MS
  #retry: Deadline | undefined

  constructor(options: FetcherOptions, leader: number, link: Link) {
    this.#leader = leader
    this.#log = new FetcherLog(options, `from broker ${leader}`)
    this.#options = options
    this.#link = link
  }

  get isEmpty(): boolean {
    return this.#fetchStates.size === 0
  }

  add(partition: Partition): void {
    const log = new FetcherLog(this.#options, `${partition.name} from broker ${this.#leader}`)
    this.#fetchStates.set(partition, {
      isCaughtUp: false,
      notBefore: 0,
      waitMs: FIRST_WAIT_MS,
      log,
    })
    if (this.fetches > 0) this.#addedAt = this.#options.clock.monotonic()
    // A power loss may have left a gap in the middle of the log. Truncating there is safe: the
    // leader has the records, and this broker left the ISR when it registered.
    const { gapFrom, logStartOffset } = partition.log
    if (gapFrom < Infinity) this.#options.truncate(partition, Math.max(gapFrom, logStartOffset))
    if (this.#hasNew) return
    this.#hasNew = true
    // Many partitions may be added in one tick.
    this.#options.clock.endOfTurn(() => this.#fetchNewPartitions())
  }

  /**
   * Fetches newly added partitions now, because acks=all writes are waiting for them. If the leader
   * may still hold the request in flight for long, the fetcher reconnects instead of waiting. The
   * requests after that have a short wait, so a series of new partitions interrupts only one.
   */
  #fetchNewPartitions(): void {
    if (!this.#hasNew) return
    const isHeld = this.#heldUntil - this.#options.clock.monotonic() > 2 * FIRST_WAIT_MS
    if (!this.#isInFlight) this.#fetchNext()
    else if (isHeld) {
      this.#isInterrupted = true
      this.#link.close(false)
    }
  }

  get #isInFlight(): boolean {
    return this.#state === 'fetching' && this.#retry === undefined
  }

  /** Continues on another connection to the same leader. */
  reconnect(link: Link): void {
    const previous = this.#link
    this.#link = link
    this.#waitMs = FIRST_WAIT_MS
    if (this.#isInFlight) this.#isInterrupted = true
    else this.#fetchNext()
    previous.close()
  }

  remove(partition: Partition): void {
    this.#fetchStates.delete(partition)
  }

  /** Sends the next request if the fsyncs that it was waiting for have finished. */
  endTick(): void {
    if (this.#syncing.length === 0) return
    this.#syncing = this.#syncing.filter(isSyncing)
    if (this.#syncing.length === 0) this.#fetchNext()
  }

  stop(): void {
    this.#state = 'stopped'
    this.#syncing = []
    this.#link.close()
  }

  #sendFetch(): void {
    if (this.#state !== 'idle') return
    this.#syncing = []
    const now = this.#options.clock.monotonic()
    const followed = [...this.#fetchStates]
    const { throttle } = this.#options
    const isOver = throttle.hasRateLimit() && throttle.isExceeded()
    const due = followed.filter(([partition, { notBefore, isCaughtUp }]) => {
      if (notBefore > now || partition.state !== 'follower') return false
      return !isOver || isCaughtUp || !throttle.isThrottled(partition)
    })
    if (due.length === 0) {
      const next = minOf(followed.map(([, { notBefore }]) => notBefore))
      if (next < Infinity) this.#scheduleFetch(Math.max(next - now, FIRST_WAIT_MS))
      return
    }
    // A fetch offset tells the leader that all records below it have been written to the file.
    for (const [{ log }] of due) log.flushWrites()
    const partitions = due.map(([partition]) => partition).filter((one) => !isSyncing(one))
    const isSyncingSome = partitions.length < due.length
    if (isSyncingSome && (partitions.length === 0 || now < this.#syncsUntil)) {
      this.#syncing = due.map(([partition]) => partition).filter(isSyncing)
      this.#scheduleFetch(Math.max(this.#syncsUntil - now, FIRST_WAIT_MS))
      return
    }
    this.#fetch(partitions, now)
  }

  /** Shortens the wait if partitions that this request leaves out are waiting for the next one. */
  #maxWaitMs(now: number): number {
    let waitMs = now - this.#addedAt < CHANGING_MS ? 0 : Infinity
    for (const [partition, { notBefore }] of this.#fetchStates) {
      if (partition.state === 'truncating' || isSyncing(partition)) waitMs = 0
      else if (notBefore > now) waitMs = Math.min(waitMs, Math.ceil(notBefore - now))
    }
    return Math.min(this.#options.maxWaitMs, Math.max(waitMs, FIRST_WAIT_MS))
  }

  #fetch(partitions: readonly Partition[], now: number): void {
    const { nodeId, minBytes, maxBytes } = this.#options
    assert(this.#state === 'idle', 'a fetcher has one request in flight')
    const maxWaitMs = this.#maxWaitMs(now)
    this.#state = 'fetching'
    this.#hasNew = false
    this.#isInterrupted = false
    this.#heldUntil = now + maxWaitMs
    const draft = () => ({
      replicaState: { replicaId: nodeId, replicaEpoch: this.#options.brokerEpoch() },
      maxWaitMs,
      minBytes,
      maxBytes,
      topics: this.#topicsOf(partitions),
      forgottenTopicsData: [],
    })
    const requested = new Map(partitions.map((one) => [`${one.topicId} ${one.index}`, one]))
    const epochs = new Map(partitions.map((one) => [one, one.leaderEpoch]))
    this.fetches++
    // The response buffer is borrowed. The logs copy the batches before the callback returns.
    this.#link.call({ api: Fetch, draft }, (result) => {
      if (this.#state === 'stopped') return
      this.#heldUntil = -Infinity
      if (!('response' in result)) {
        return this.#isInterrupted
          ? this.#fetchNext()
          : this.#onFetchFailed('no response', now, result.message)
      }
      for (const { topicId, partitions: responses } of result.response.responses) {
        for (const response of responses) {
          const partition = requested.get(`${topicId} ${response.partitionIndex}`)
          if (partition === undefined || !this.#isUnchanged(partition, epochs)) continue
          this.#handleResponse(partition, response)
        }
      }
      const { errorCode } = result.response
      if (errorCode !== errors.NONE) return this.#onFetchFailed(rejectionMessage(errorCode), now)
      this.#log.succeeded()
      this.#waitMs = FIRST_WAIT_MS
      const { clock } = this.#options
      this.#syncsUntil = clock.monotonic() + MAX_SYNC_WAIT_MS
      // The next Fetch tells the leader that these records are written, so it is sent at the end of
      // the tick, when appends are written.
      clock.endOfTurn(() => this.#fetchNext())
    })
  }

  /** Groups adjacent partitions by topic. A topic may appear twice, which preserves the order. */
  #topicsOf(partitions: readonly Partition[]) {
    const runs: [string, Partition[]][] = []
    for (const partition of partitions) {
      const last = runs.at(-1)
      if (last?.[0] === partition.topicId) last[1].push(partition)
      else runs.push([partition.topicId, [partition]])
    }
    return runs.map(([topicId, ofTopic]) => ({
      topicId,
      partitions: ofTopic.map(({ index, log, leaderEpoch }) => ({
        partition: index,
        currentLeaderEpoch: leaderEpoch,
        fetchOffset: log.logEndOffset,
        lastFetchedEpoch: log.leaderEpochs.latest()?.epoch ?? -1,
        logStartOffset: log.logStartOffset,
        partitionMaxBytes: this.#options.partitionMaxBytes,
      })),
    }))
  }

  /**
   * Whether the partition is still followed in the same leader epoch as when the request was built.
   */
  #isUnchanged(partition: Partition, epochs: ReadonlyMap<Partition, number>): boolean {
    return (
      this.#fetchStates.has(partition) &&
      partition.state === 'follower' &&
      partition.leaderEpoch === epochs.get(partition)
    )
  }

  #handleResponse(partition: Partition, response: PartitionResponse): void {
    const { errorCode, divergingEpoch } = response
    try {
      if (errorCode === errors.OFFSET_OUT_OF_RANGE) this.#handleOutOfRange(partition)
      else if (errorCode !== errors.NONE) this.#handleError(partition, errorCode)
      else if (divergingEpoch.epoch >= 0) this.#truncateToLeader(partition, divergingEpoch)
      else this.#append(partition, response)
    } catch (error) {
      if (!(error instanceof LogFailure)) throw error
      partition.fence()
    }
  }

  #append(partition: Partition, response: PartitionResponse): void {
    const { log } = partition
    const bytes = response.records ?? EMPTY
    const end = completeBatchesEnd(bytes, partition.leaderEpoch)
    if (end < 0) return this.#delayPartition(partition, 'the leader sent a corrupt batch', false)
    if (end === 0 && nextBatch(bytes, 0, bytes.length) > 0) {
      return this.#delayPartition(partition, "the leader's records are from a later leader epoch")
    }
    const { logStartOffset, logEndOffset } = log
    const isBehind = end > 0 && batch.at(bytes, 0).baseOffset < logEndOffset
    if (isBehind && logStartOffset < logEndOffset) {
      // The logs diverged below the leader's log start offset, so no local record is needed.
      const isObsolete = logEndOffset <= response.logStartOffset
      if (isObsolete) return this.#options.truncate(partition, logEndOffset, 'all')
      const overlap = `the leader's batch at offset ${batch.baseOffset} overlaps the local log`
      return this.#delayPartition(partition, `${overlap}, which ends at ${logEndOffset}`, false)
    }
    if (isBehind) {
      // This empty log starts at the leader's log start offset, which is inside the first batch.
      const failure = log.truncateFullyAndStartAt(batch.baseOffset)
      if (failure !== undefined) throw failure
      partition.onLogTruncated()
    }
    partition.appendAsFollower(bytes.subarray(0, end), response)
    this.#options.settleSoon(partition)
    const { throttle } = this.#options
    if (throttle.hasRateLimit() && throttle.isThrottled(partition)) throttle.record(end)
    const followed = this.#fetchStates.get(partition)
    if (followed === undefined) return
    followed.log.succeeded()
    followed.waitMs = FIRST_WAIT_MS
    followed.isCaughtUp = log.logEndOffset >= response.highWatermark
    if (end === 0) return
    this.#fetchStates.delete(partition)
    this.#fetchStates.set(partition, followed)
  }

  #truncateToLeader(
    partition: Partition,
    diverging: { readonly epoch: number; readonly endOffset: number },
  ) {
    const { log } = partition
    if (diverging.endOffset < 0) {
      return this.#delayPartition(
        partition,
        "the leader's diverging epoch has no end offset",
        false,
      )
    }
    const own = log.endOffsetForEpoch(diverging.epoch)
    const offset = Math.min(own?.endOffset ?? log.logEndOffset, diverging.endOffset)
    this.#options.truncate(partition, offset)
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE: the leader's log starts after this one ends, or ends before it.
   */
  #handleOutOfRange(partition: Partition): void {
    this.#delayPartition(partition, rejectionMessage(errors.OFFSET_OUT_OF_RANGE))
    const { leaderEpoch } = partition
    const offsetAt = (timestamp: number, found: (offset: number) => void): void => {
      const request = {
        partitionIndex: partition.index,
        currentLeaderEpoch: leaderEpoch,
        timestamp,
      }
      const draft = () => ({
        replicaId: this.#options.nodeId,
        isolationLevel: 0,
        topics: [{ name: partition.topic, partitions: [request] }],
      })
      this.#link.call({ api: ListOffsets, draft }, (result) => {
        const response = 'response' in result ? result.response.topics[0]?.partitions[0] : undefined
        const isStill = partition.state === 'follower' && partition.leaderEpoch === leaderEpoch
        if (response?.errorCode === errors.NONE && response.offset >= 0 && isStill)
          found(response.offset)
      })
    }
    offsetAt(LATEST, (end) => {
      const { log } = partition
      if (end < log.logEndOffset) this.#options.truncate(partition, end)
      else {
        offsetAt(EARLIEST, (start) => {
          if (start > log.logEndOffset) this.#options.truncate(partition, start, 'all')
        })
      }
    })
  }

  #handleError(partition: Partition, errorCode: number): void {
    // These errors are normal while new metadata is reaching this broker or the leader.
    const isUsual =
      errorCode === errors.NOT_LEADER_OR_FOLLOWER ||
      errorCode === errors.UNKNOWN_LEADER_EPOCH ||
      errorCode === errors.FENCED_LEADER_EPOCH ||
      errorCode === errors.UNKNOWN_TOPIC_ID
    this.#delayPartition(partition, rejectionMessage(errorCode), isUsual)
  }

  #delayPartition(partition: Partition, cause: string, isUsual = true): void {
    const followed = this.#fetchStates.get(partition)
    const { clock, backoffMs } = this.#options
    if (followed === undefined) return
    if (isUsual) followed.log.failed(cause)
    else followed.log.failedUnexpectedly(cause)
    followed.notBefore = clock.monotonic() + followed.waitMs
    followed.waitMs = Math.min(followed.waitMs * 2, backoffMs)
  }

  /** Backs off after a request has failed as a whole. */
  #onFetchFailed(cause: string, since: number, detail = cause): void {
    this.#log.failed(cause, since, detail)
    const waitMs = this.#waitMs
    this.#waitMs = Math.min(waitMs * 2, this.#options.backoffMs)
    this.#scheduleFetch(waitMs)
  }

  #scheduleFetch(waitMs: number): void {
    this.#state = 'fetching'
    const { clock, deadlines } = this.#options
    this.#retry = deadlines.set(clock.monotonic() + waitMs, () => this.#fetchNext())
  }

  #fetchNext(): void {
    if (this.#retry !== undefined) this.#options.deadlines.cancel(this.#retry)
    this.#retry = undefined
    if (this.#state === 'stopped') return
    this.#state = 'idle'
    this.#sendFetch()
  }
}

const EMPTY = Buffer.alloc(0)

function rejectionMessage(errorCode: number): string {
  return `the leader rejected a fetch with ${errorName(errorCode)}`
}

/** Whether flush.messages requires an fsync that has not finished yet. */
function isSyncing({ state, log }: Partition): boolean {
  const isOpen = state === 'follower' && log.state === 'open'
  return isOpen && log.promisedEndOffset < log.logEndOffset
}

/**
 * Returns the position at which the complete batches end, or -1 if one is corrupt. A partial
 * batch at the end is ignored. So are the batches from a leader epoch after `leaderEpoch`, because
 * this log has not been compared with that leader's yet (KAFKA-18723).
 */
function completeBatchesEnd(bytes: Uint8Array, leaderEpoch: number): number {
  let at = 0
  let nextOffset = 0
  while (at < bytes.length) {
    const size = nextBatch(bytes, at, bytes.length)
    if (size === 0) return at
    // The CRC covers neither the magic byte nor the base offset.
    if (batch.at(bytes, at).magic !== MAGIC_V2 || batch.baseOffset < nextOffset) return -1
    if (!batch.verifyCrc() || batch.nextOffset <= batch.baseOffset) return -1
    if (batch.partitionLeaderEpoch > leaderEpoch) return at
    nextOffset = batch.nextOffset
    at += size
  }
  return at
}
