// Fetch: reads records for a consumer, or for a follower that replicates them. This file has the
// four steps in order: open the session, read, wait, respond.
//
// - A consumer reads up to the high watermark, or with read_committed up to the last stable offset.
//   It needs READ on each topic. It reads from the leader, or since version 11 from any replica.
// - A follower reads from the leader, up to the end of the written log. It needs CLUSTER_ACTION.
//   Its fetch offsets tell the leader what it has replicated, which advances the high watermark.
// - The response is sent as soon as minBytes are available or a partition has a result that must
//   not wait (see `#isReady`). Otherwise it has whatever is available after maxWaitMs.
// - The response refers to the records without copying them into one buffer. Messages are never
//   converted to another format.
//
// If one of several topics of a waiting Fetch is deleted, Apache Kafka responds at once. Samsa
// keeps waiting, so the fixture's reset adds no error. Below version 13, the Fetch then reads a
// recreated topic from the old offset.
//
// If a consumer waits at a follower that becomes the leader, Apache Kafka keeps waiting. Samsa
// responds at once.
import type { Deadline } from '../../../base/deadlines.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import { selectsByRack } from '../../config/load.ts'
import type { FetchContext, FetchPartition } from '../partition/fetch-session.ts'
import type { Isolation, Partition } from '../partition/partition.ts'
import type { ReadWaiter } from '../partition/purgatory.ts'
import { type DeferredResponse, handle } from './dispatch/handler.ts'
import type { ParkedRequest } from './dispatch/parked-requests.ts'
import { advancesLogStart, Follower } from './fetch/follower.ts'
import { type Fetcher, readPartition } from './fetch/read.ts'
import {
  addCurrentLeader,
  bytesOf,
  type Context,
  mustSend,
  type PartitionResult,
  releaseAll,
  type Response,
  responseOf,
  throttledResponse,
} from './fetch/response.ts'
import { openSession, replicaIdOf, type Request } from './fetch/session.ts'

const READ_COMMITTED = 1

export const fetch = handle(Fetch, '4-18', (context: Context, request: Request) => {
  // Step 1. A fetch session remembers the client's partitions, so that later requests and responses
  // list only those that have changed (KIP-227). Without one, the request lists all partitions.
  const session = openSession(context, request)
  if (session.errorCode !== errors.NONE) {
    return { throttleTimeMs: 0, errorCode: session.errorCode, sessionId: 0, responses: [] }
  }
  return new PendingFetch(context, request, session).start()
})

/** Tracks one request from its first read until its response. Compare Kafka's `DelayedFetch`. */
class PendingFetch implements Fetcher, ReadWaiter, ParkedRequest {
  readonly context: Context
  readonly request: Request
  /** Undefined if a consumer sent the request. */
  readonly follower: Follower | undefined
  /** How far the request may read. It is 'log_end' if and only if a follower sent it. */
  readonly isolation: Isolation
  /** True only for consumers whose Fetch version allows reading from followers (KIP-392). */
  readonly mayReadFromFollower: boolean
  /** The local partitions that the reads have found. Step 3 waits for those of the first read. */
  readonly watched = new Set<Partition>()
  readonly #session: FetchContext
  /**
   * A copy of the session's list, because a later request may change the session. Every read
   * returns one result for each of these partitions, in this order.
   */
  readonly #requested: readonly FetchPartition[]
  /** The limit on the total size of the records in the response. The first batch may exceed it. */
  readonly #maxBytes: number
  /**
   * The high watermark of each of `#requested` at the first read. Set only for a follower, and
   * only if replica.selector.class sends consumers to followers.
   */
  #initialHighWatermarks: readonly number[] | undefined
  /** Set only while the request waits. A waiting request holds no records. */
  #deferred: DeferredResponse<Response> | undefined
  #timeout: Deadline | undefined
  /** At most one further read is scheduled, however many partitions change in a tick. */
  #isReadScheduled = false

  constructor(context: Context, request: Request, session: FetchContext) {
    this.context = context
    this.request = request
    this.#session = session
    this.#requested = [...session.partitions]
    const replicaId = replicaIdOf(context.version, request)
    if (replicaId >= 0) {
      // Client quotas do not apply to replication, which has its own throttle.
      context.meter?.exempt()
      this.follower = new Follower(context.node, replicaId, request.replicaState.replicaEpoch)
      this.isolation = 'log_end'
      this.mayReadFromFollower = false
    } else {
      const isCommitted = request.isolationLevel === READ_COMMITTED
      this.isolation = isCommitted ? 'read_committed' : 'read_uncommitted'
      this.mayReadFromFollower = context.version >= 11
    }
    this.#maxBytes = Math.min(
      request.maxBytes,
      context.node.limits.fetchMaxBytes,
      context.meter?.maxFetchBytes() ?? Infinity,
    )
  }

  start(): Response | DeferredResponse<Response> {
    const results = this.#read()
    // A follower's progress counts when its request arrives, even if the request then waits. The
    // high watermark follows at the end of this tick.
    this.follower?.recordProgress(results)
    if (this.#isReady(results) || this.request.maxWaitMs <= 0) return this.#respond(results)
    return this.#wait(results)
  }

  /**
   * Step 2. Authorizes each partition, and reads it from its fetch offset up to the end that
   * `isolation` allows, within the byte limits. The first partition that has records returns at
   * least one whole batch, so that a large batch cannot block the client. The caller must send or
   * release the records.
   */
  #read(): PartitionResult[] {
    let bytesLeft = this.#maxBytes
    let minOneMessage = true
    return this.#requested.map((requested) => {
      const maxBytes = Math.min(requested.maxBytes, bytesLeft)
      const result = readPartition(this, requested, maxBytes, minOneMessage)
      const bytes = result.records?.byteLength ?? 0
      if (bytes > 0) minOneMessage = false
      if (result.response.errorCode !== errors.NONE) addCurrentLeader(this.context, result)
      bytesLeft = Math.max(0, bytesLeft - bytes)
      return result
    })
  }

  /** Whether these results are sent without waiting for maxWaitMs. */
  #isReady(results: readonly PartitionResult[]): boolean {
    // A partition is unknown if it does not exist or the client may not read it.
    if (results.every(({ isUnknown }) => isUnknown)) return true
    // A follower that serves consumers needs a new high watermark now, not with the next records.
    const initial = this.#initialHighWatermarks
    if (initial?.some((previous, i) => results[i]!.response.highWatermark > previous)) return true
    let bytes = 0
    for (const { requested, response, availableBytes, isUnknown, hasLaterSegments } of results) {
      // Its error does not end the wait for the other partitions. Apache Kafka does end it for a
      // deletion, but that would change the errors that consumers get from the fixture's reset.
      if (isUnknown) continue
      // A read stops at the end of a segment, so waiting would not return more of this partition.
      if (hasLaterSegments) return true
      // The client must act on an error, a diverging log or a redirect to another replica.
      if (response.errorCode !== errors.NONE || mustSend(response)) return true
      // The leader has deleted records that the follower still has.
      if (this.follower !== undefined && advancesLogStart(requested, response)) return true
      // A batch that did not fit counts too, up to the partition's limit.
      bytes += availableBytes ?? 0
    }
    return bytes >= Math.min(this.request.minBytes, this.#maxBytes)
  }

  /**
   * Step 3. Discards the results and waits (long polling). The request reads again whenever one of
   * its partitions changes, and for the last time after maxWaitMs or at shutdown. If the client
   * disconnects, the wait ends without a response.
   */
  #wait(results: readonly PartitionResult[]): DeferredResponse<Response> {
    releaseAll(results)
    const { config, clock, deadlines, parked } = this.context.node
    if (this.follower !== undefined && selectsByRack(config.get('replica.selector.class'))) {
      this.#initialHighWatermarks = results.map(({ response }) => response.highWatermark)
    }
    const deferred = (this.#deferred = this.context.defer())
    for (const partition of this.watched) partition.awaitRecords(this)
    this.#timeout = deadlines.set(clock.monotonic() + this.request.maxWaitMs, () => this.stop())
    deferred.onAbandoned(() => this.#endWait())
    parked.add(this)
    return deferred
  }

  /**
   * Called when a watched partition has written records, has advanced its high watermark or log
   * start offset, or has changed its leader. Reads again after all writes of this tick.
   */
  readable(): void {
    if (this.#isReadScheduled || this.#deferred === undefined) return
    this.#isReadScheduled = true
    this.context.node.scheduler.afterWrites(() => {
      this.#isReadScheduled = false
      this.#readAgain('if ready')
    })
  }

  /** Responds with whatever is available. Called when maxWaitMs expires or the node shuts down. */
  stop(): void {
    this.#readAgain('always')
  }

  get isFetch(): true {
    return true
  }

  #readAgain(respond: 'if ready' | 'always'): void {
    const deferred = this.#deferred
    if (deferred === undefined) return
    try {
      const results = this.#read()
      if (respond === 'if ready' && !this.#isReady(results)) return releaseAll(results)
      // The handling of a failed read may have ended the wait already.
      const isWaiting = this.#deferred !== undefined
      this.#endWait()
      if (isWaiting) deferred.respond(this.#respond(results))
      else releaseAll(results)
    } catch (error) {
      this.context.node.unexpected(error)
      this.#endWait()
      deferred.close('an unexpected error occurred while handling a Fetch request')
    }
  }

  #endWait(): void {
    const { deadlines, parked } = this.context.node
    this.#deferred = undefined
    if (this.#timeout !== undefined) deadlines.cancel(this.#timeout)
    for (const partition of this.watched) partition.removeWaiter(this)
    parked.delete(this)
  }

  /**
   * Step 4. The records stay referenced until the connection has sent them. A consumer that exceeds
   * its quota gets an empty response with a throttle time instead, and fetches them again.
   */
  #respond(results: readonly PartitionResult[]): Response {
    const { context, follower } = this
    if (context.meter !== null && context.meter.fetched(bytesOf(results)) > 0) {
      releaseAll(results)
      return throttledResponse(this.#session)
    }
    follower?.countThrottledBytes(results)
    context.whenSent(() => releaseAll(results))
    return responseOf(context, this.#session, results, follower === undefined)
  }
}
