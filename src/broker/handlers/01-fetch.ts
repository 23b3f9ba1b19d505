// Fetch: reads partitions in the order of the fetch session (KIP-227) and waits up to maxWaitMs for
// more bytes (long polling). The response refers to the records without copying them into one
// buffer. Messages are never converted to another format.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { LogSlice } from '../../../storage/log/log-slice.ts'
import type { AbortedTxn } from '../../../storage/segment/txn-index.ts'
import { fetchKey, type FetchContext, type FetchPartition } from '../partition/fetch-session.ts'
import type { Isolation, Partition } from '../partition/partition.ts'
import type { ReadWaiter } from '../partition/purgatory.ts'
import { hasDeletedRecords } from '../partition/replica-tracker.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import type { ReplicationQuotaManager } from '../quotas/replication-throttle.ts'
import {
  type Mutable,
  handle,
  type DeferredResponse,
  type RequestContext,
} from './dispatch/handler.ts'
import { selectsByRack } from '../../config/load.ts'
import { nodeEndpoint } from './metadata/endpoints.ts'
import type { ServedRecords } from './dispatch/observer.ts'
import { nearestFollower } from './replicas/read-replica.ts'
import { authorize, authorizeOnCluster } from './security/permissions.ts'

type Request = RequestOf<typeof Fetch>
type Response = ResponseDraft<typeof Fetch>
type TopicResponse = Response['responses'][number]
type PartitionResponse = Mutable<TopicResponse['partitions'][number]>
type Context = RequestContext<Response>

export const fetch = handle(Fetch, '4-18', (context: Context, request: Request) => {
  const session = openSession(context, request)
  if (session.errorCode !== errors.NONE) {
    return { throttleTimeMs: 0, errorCode: session.errorCode, sessionId: 0, responses: [] }
  }
  return new PendingFetch(context, request, session).start()
})

function openSession(context: Context, request: Request): FetchContext {
  const byId = context.version >= 13
  const image = context.node.metadata.image()
  const nameOf = (id: string): string | undefined => image.topicsById.get(id)?.name
  const partitions = request.topics.flatMap((topic) =>
    topic.partitions.map((requested): FetchPartition => {
      const name = byId ? (nameOf(topic.topicId) ?? null) : topic.topic
      const topicId = byId ? topic.topicId : ZERO_UUID
      return {
        key: fetchKey(name, topicId, requested.partition),
        topic: name,
        topicId,
        partition: requested.partition,
        maxBytes: requested.partitionMaxBytes,
        fetchOffset: requested.fetchOffset,
        currentLeaderEpoch: requested.currentLeaderEpoch,
        logStartOffset: requested.logStartOffset,
        lastFetchedEpoch: requested.lastFetchedEpoch,
        sentHighWatermark: -1,
        sentLogStartOffset: -1,
      }
    }),
  )
  const forgotten = request.forgottenTopicsData.flatMap((topic) =>
    topic.partitions.map((index) => fetchKey(topic.topic, byId ? topic.topicId : ZERO_UUID, index)),
  )
  // A partition that is listed twice keeps the position of its first entry and the values of its
  // last.
  const distinct = [...new Map(partitions.map((one) => [one.key, one])).values()]
  const { sessionId, sessionEpoch } = request
  const isFollower = replicaOf(context.version, request) >= 0
  return context.node.fetchSessions.begin(
    {
      version: context.version,
      sessionId,
      sessionEpoch,
      isFollower,
      partitions: distinct,
      forgotten,
    },
    nameOf,
  )
}

function replicaOf(version: number, request: Request): number {
  return version >= 15 ? request.replicaState.replicaId : request.replicaId
}

interface ReadPartition {
  readonly requested: FetchPartition
  readonly response: PartitionResponse
  readonly records: LogSlice | null
  /**
   * True if the records come from an older segment. The fetch then completes without waiting for
   * more bytes.
   */
  readonly hasLaterSegments?: boolean
  /** The bytes that count towards minBytes. A batch that did not fit counts up to the limit. */
  readonly availableBytes?: number
  /**
   * True if the partition is missing from this broker's metadata or the client may not read it.
   * Such partitions come last in the response and do not end the wait for the others.
   */
  readonly isUnknown?: true
}

/**
 * Tracks one Fetch request from its first read until its response. Compare Apache Kafka's
 * `DelayedFetch`.
 */
class PendingFetch implements ReadWaiter {
  readonly #context: Context
  readonly #request: Request
  readonly #session: FetchContext
  readonly #requested: readonly FetchPartition[]
  readonly #isolation: Isolation
  /** The broker ID of the fetching follower, or a negative number for a consumer. */
  readonly #replicaId: number
  /** True if the request comes from an earlier process of a broker that has since restarted. */
  readonly #isStaleFollower: boolean = false
  /** True for consumers whose Fetch version allows reading from followers (KIP-392). */
  readonly #mayReadFromFollower: boolean
  /**
   * The high watermark of each partition when the wait began. If followers serve consumers, a
   * waiting follower gets its response as soon as a high watermark advances, instead of with the
   * next records.
   */
  #initialHighWatermarks: readonly number[] | undefined
  /** The limit on the total size of the records in the response. The first batch may exceed it. */
  readonly #maxBytes: number
  /**
   * Throttles followers that are not in the ISR. Undefined for consumers, and if no throttle rate
   * is set.
   */
  readonly #throttle: ReplicationQuotaManager | undefined
  readonly #watched = new Set<Partition>()
  #deferred: DeferredResponse<Response> | null = null
  #isCheckScheduled = false
  #cancelTimeout: () => void = () => undefined

  constructor(context: Context, request: Request, session: FetchContext) {
    this.#context = context
    this.#request = request
    this.#session = session
    this.#requested = [...session.partitions]
    this.#replicaId = replicaOf(context.version, request)
    this.#mayReadFromFollower = this.#replicaId < 0 && context.version >= 11
    if (this.#replicaId >= 0) {
      context.meter?.exempt()
      const { leaderThrottle, metadata } = context.node
      const { replicaEpoch } = request.replicaState
      const broker = metadata.image().brokers.get(this.#replicaId)
      this.#isStaleFollower =
        replicaEpoch !== -1 && broker?.fenced === false && broker.epoch > replicaEpoch
      if (leaderThrottle.hasRateLimit()) this.#throttle = leaderThrottle
    }
    this.#maxBytes = Math.min(
      request.maxBytes,
      context.node.limits.fetchMaxBytes,
      context.meter?.maxFetchBytes() ?? Infinity,
    )
    this.#isolation =
      this.#replicaId >= 0
        ? 'log_end'
        : request.isolationLevel === 1
          ? 'read_committed'
          : 'read_uncommitted'
  }

  start(): Response | DeferredResponse<Response> {
    const read = this.#read()
    if (this.#replicaId >= 0) this.#recordFollowerProgress(read)
    if (this.#isSatisfied(read) || this.#request.maxWaitMs <= 0) return this.#respond(read)
    releaseAll(read)
    const selector = this.#context.node.config.get('replica.selector.class')
    if (this.#replicaId >= 0 && selectsByRack(selector)) {
      this.#initialHighWatermarks = read.map(({ response }) => response.highWatermark)
    }
    const later = this.#context.defer()
    this.#deferred = later
    for (const partition of this.#watched) partition.awaitRecords(this)
    const { clock, deadlines } = this.#context.node
    const at = clock.monotonic() + this.#request.maxWaitMs
    const timeout = deadlines.set(at, () => this.stop())
    this.#cancelTimeout = () => deadlines.cancel(timeout)
    later.onAbandoned(() => this.#stop())
    this.#context.node.parked.add(this)
    return later
  }

  /** Records the follower's progress: it has replicated everything below its fetch offsets. */
  #recordFollowerProgress(read: readonly ReadPartition[]): void {
    const { scheduler, clock, partitions } = this.#context.node
    const brokerEpoch = this.#request.replicaState.replicaEpoch
    for (const { requested, response } of read) {
      if (response.errorCode !== errors.NONE || response.divergingEpoch !== undefined) continue
      const partition = partitions.get(requested.topic ?? '', requested.partition)
      if (partition?.replicas?.isFollower(this.#replicaId) !== true) continue
      const { fetchOffset: offset, logStartOffset } = requested
      const fetch = { replicaId: this.#replicaId, brokerEpoch, offset, logStartOffset }
      partition.recordFollowerFetch(fetch, clock.monotonic())
      scheduler.dirty(partition)
      this.#context.node.replicaFetched(partition)
    }
  }

  /**
   * Called when a watched partition changes. Schedules one more read after all writes of this tick.
   */
  readable(): void {
    if (this.#isCheckScheduled || this.#deferred === null) return
    this.#isCheckScheduled = true
    this.#context.node.scheduler.afterWrites(() => {
      this.#isCheckScheduled = false
      this.#tryComplete(false)
    })
  }

  /** Responds with whatever is available. Called when maxWaitMs expires or the node shuts down. */
  stop(): void {
    this.#tryComplete(true)
  }

  get isFetch(): true {
    return true
  }

  #tryComplete(isLast: boolean): void {
    const later = this.#deferred
    if (later === null) return
    try {
      const read = this.#read()
      if (isLast || this.#isSatisfied(read)) this.#sendResponse(read)
      else releaseAll(read)
    } catch (error) {
      this.#context.node.unexpected(error)
      this.#stop()
      later.close('an unexpected error occurred while handling a Fetch request')
    }
  }

  #sendResponse(read: readonly ReadPartition[]): void {
    const later = this.#deferred
    this.#stop()
    if (later === null) return releaseAll(read)
    later.respond(this.#respond(read))
  }

  #stop(): void {
    this.#deferred = null
    this.#cancelTimeout()
    for (const partition of this.#watched) partition.removeWaiter(this)
    this.#context.node.parked.delete(this)
  }

  #read(): ReadPartition[] {
    let left = this.#maxBytes
    let minOneMessage = true
    return this.#requested.map((requested) => {
      const read = this.#readOne(requested, Math.min(requested.maxBytes, left), minOneMessage)
      const bytes = read.records?.byteLength ?? 0
      if (bytes > 0) minOneMessage = false
      if (read.response.errorCode !== errors.NONE) this.#addCurrentLeader(read)
      left = Math.max(0, left - bytes)
      return read
    })
  }

  /** Adds the current leader to a response that sends the client to another broker (KIP-951). */
  #addCurrentLeader({ requested, response }: ReadPartition): void {
    const { node, version } = this.#context
    if (version < 16 || !LEADER_CHANGE_ERRORS.has(response.errorCode) || requested.topic === null)
      return
    const topic = node.metadata.image().topicsByName.get(requested.topic)
    const partition = topic?.partitions[requested.partition]
    if (partition === undefined) return
    response.currentLeader = { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch }
  }

  #readOne(requested: FetchPartition, maxBytes: number, minOneMessage: boolean): ReadPartition {
    const failed = (errorCode: number): ReadPartition => this.#errorResult(requested, errorCode)
    const unknown = (errorCode: number): ReadPartition => markUnknown(failed(errorCode))
    const rejection = this.#rejection(requested.topic)
    if (requested.topic === null || rejection !== errors.NONE) return unknown(rejection)
    const image = this.#context.node.metadata.image().topicsByName.get(requested.topic)
    if (image?.partitions[requested.partition] === undefined) {
      return unknown(errors.UNKNOWN_TOPIC_OR_PARTITION)
    }
    if (requested.topicId !== ZERO_UUID && requested.topicId !== image.id) {
      return failed(errors.INCONSISTENT_TOPIC_ID)
    }
    const { partitions } = this.#context.node
    const partition = this.#mayReadFromFollower
      ? partitions.localReplica(requested.topic, requested.partition, image.id)
      : partitions.get(requested.topic, requested.partition, image.id)
    if (partition === undefined) {
      return failed(partitions.errorForMissingOnRead(requested.topic, requested.partition))
    }
    this.#watched.add(partition)
    // Unlike in ListOffsets, any negative epoch means that the client gave no epoch.
    const by = this.#mayReadFromFollower ? 'any replica' : 'leader'
    const wrongEpoch = partition.checkForReading(Math.max(-1, requested.currentLeaderEpoch), by)
    if (wrongEpoch !== errors.NONE) return failed(wrongEpoch)
    const isUnknown = this.#replicaId >= 0 && !partition.replicas?.isFollower(this.#replicaId)
    // An unknown follower that sends a leader epoch may have been added a moment ago, so it gets an
    // error that makes it retry.
    const isNew = requested.currentLeaderEpoch >= 0
    if (isUnknown) return failed(errors[isNew ? 'UNKNOWN_LEADER_EPOCH' : 'NOT_LEADER_OR_FOLLOWER'])
    if (requested.lastFetchedEpoch >= 0) {
      const end = partition.log.endOffsetForEpoch(requested.lastFetchedEpoch)
      const isDeleted = requested.fetchOffset < partition.log.logStartOffset
      if (end === undefined || isDeleted) return failed(errors.OFFSET_OUT_OF_RANGE)
      if (end.epoch < requested.lastFetchedEpoch || end.endOffset < requested.fetchOffset) {
        return {
          requested,
          response: divergingResponse(requested.partition, partition, end),
          records: null,
        }
      }
    }
    if (this.#isStaleFollower) return failed(errors.NOT_LEADER_OR_FOLLOWER)
    const empty =
      this.#redirectedResult(partition, requested) ?? this.#throttledResult(partition, requested)
    return empty ?? this.#readRecords(partition, requested, maxBytes, minOneMessage)
  }

  #errorResult(requested: FetchPartition, errorCode: number): ReadPartition {
    return {
      requested,
      response: rejected(requested.partition, errorCode, this.#context.version),
      records: null,
    }
  }

  #readRecords(
    partition: Partition,
    requested: FetchPartition,
    maxBytes: number,
    minOneMessage: boolean,
  ): ReadPartition {
    if (maxBytes < 0) return this.#errorResult(requested, errors.UNKNOWN_SERVER_ERROR)
    const read = partition.read({
      offset: requested.fetchOffset,
      maxBytes,
      minOneMessage,
      isolation: this.#isolation,
    })
    if (read.errorCode !== errors.NONE) return this.#errorResult(requested, read.errorCode)
    const { highWatermark, lastStableOffset, logStartOffset, records } = read
    const committed = this.#isolation === 'read_committed'
    const abortedTransactions = committed
      ? findAbortedTransactions(partition, requested.fetchOffset, records)
      : null
    if (typeof abortedTransactions === 'number') {
      records?.release()
      return this.#errorResult(requested, abortedTransactions)
    }
    const response: PartitionResponse = {
      partitionIndex: requested.partition,
      errorCode: errors.NONE,
      highWatermark,
      lastStableOffset,
      logStartOffset,
      abortedTransactions,
      records: records === null ? EMPTY : partsOf(records, requested.fetchOffset),
    }
    const hasLaterSegments = partition.continuesInLaterSegment(
      requested.fetchOffset,
      this.#isolation,
    )
    const visibleEnd = committed ? lastStableOffset : highWatermark
    const end = this.#isolation === 'log_end' ? partition.log.writtenEndOffset : visibleEnd
    const isLeftOut = !minOneMessage && records?.byteLength === 0 && requested.fetchOffset < end
    const availableBytes = isLeftOut ? maxBytes : (records?.byteLength ?? 0)
    return { requested, response, records, hasLaterSegments, availableBytes }
  }

  /**
   * Returns an error code if the fetch is not authorized or the topic ID is unknown. Followers need
   * CLUSTER_ACTION on the cluster, and consumers need READ on each topic.
   */
  #rejection(topic: string | null): number {
    const context = this.#context
    const isFollower = this.#replicaId >= 0
    if (isFollower && !authorizeOnCluster(context, 'CLUSTER_ACTION')) {
      return errors.TOPIC_AUTHORIZATION_FAILED
    }
    if (topic === null) return errors.UNKNOWN_TOPIC_ID
    const isAllowed = isFollower || authorize(context, 'READ', 'TOPIC', topic)
    return isAllowed ? errors.NONE : errors.TOPIC_AUTHORIZATION_FAILED
  }

  /**
   * Returns an empty result if the partition is throttled, the replication throttle is exceeded and
   * the follower is not in the ISR. Otherwise returns undefined.
   */
  #throttledResult(partition: Partition, requested: FetchPartition): ReadPartition | undefined {
    const throttle = this.#throttle
    if (throttle?.isThrottled(partition) !== true || !throttle.isExceeded()) return undefined
    const isInSync = partition.replicas?.assignment.isr.includes(this.#replicaId) === true
    if (isInSync) return undefined
    // Without an error, the fetch offset counts as the follower's progress.
    const { logStartOffset, logEndOffset } = partition.log
    if (requested.fetchOffset < logStartOffset || requested.fetchOffset > logEndOffset) {
      return this.#errorResult(requested, errors.OFFSET_OUT_OF_RANGE)
    }
    return { requested, response: withoutRecords(requested.partition, partition), records: null }
  }

  /**
   * Returns an empty result with a preferred read replica if a suitable follower is in the
   * consumer's rack.
   */
  #redirectedResult(partition: Partition, requested: FetchPartition): ReadPartition | undefined {
    const { rackId } = this.#request
    if (rackId === '') return undefined
    const consumer = { rackId, offset: requested.fetchOffset }
    const preferredReadReplica = nearestFollower(this.#context, partition, consumer)
    if (preferredReadReplica === undefined) return undefined
    const response = { ...withoutRecords(requested.partition, partition), preferredReadReplica }
    return { requested, response, records: null }
  }

  #isSatisfied(read: readonly ReadPartition[]): boolean {
    if (read.every(({ isUnknown }) => isUnknown)) return true
    if (
      this.#initialHighWatermarks?.some((previous, i) => read[i]!.response.highWatermark > previous)
    )
      return true
    let bytes = 0
    for (const { requested, response, availableBytes, isUnknown, hasLaterSegments } of read) {
      if (isUnknown) continue
      if (hasLaterSegments) return true
      if (response.errorCode !== errors.NONE || mustSend(response)) return true
      if (this.#replicaId >= 0 && advancesLogStart(requested, response)) return true
      bytes += availableBytes ?? 0
    }
    return bytes >= Math.min(this.#request.minBytes, this.#maxBytes)
  }

  #respond(found: readonly ReadPartition[]): Response {
    const { meter } = this.#context
    if (meter !== null && meter.fetched(bytesOf(found)) > 0) {
      releaseAll(found)
      return this.#throttledResponse()
    }
    if (this.#throttle !== undefined) countThrottled(this.#throttle, found)
    this.#context.whenSent(() => releaseAll(found))
    // Use Apache Kafka's order: first the partitions that were read or failed in the log, then
    // unknown topic IDs, then other unknown or unauthorized partitions.
    const read = found.toSorted((left, right) => rankOf(left) - rankOf(right))
    const { telemetry } = this.#context.node
    if (telemetry !== undefined) countFetched(telemetry, read, this.#replicaId < 0)
    const outcomes = read.map(({ response, records }) => ({
      errorCode: response.errorCode,
      highWatermark: response.highWatermark,
      logStartOffset: response.logStartOffset ?? -1,
      recordsBytes: records?.byteLength ?? 0,
      mustSend: mustSend(response),
    }))
    const frame = this.#session.finish(
      read.map(({ requested }) => requested),
      outcomes,
    )
    const send = frame.send.map((i) => read[i]!)
    return {
      throttleTimeMs: 0,
      errorCode: frame.errorCode,
      sessionId: frame.sessionId,
      responses: byTopic(send),
      ...this.#endpoints(send),
    }
  }

  /**
   * Returns an empty response and leaves the session's partitions unchanged, so the consumer
   * repeats the fetch.
   */
  #throttledResponse(): Response {
    if (this.#session.isFirst) return { errorCode: errors.NONE, sessionId: 0, responses: [] }
    const { errorCode, sessionId } = this.#session.finish([], [])
    return { errorCode, sessionId, responses: [] }
  }

  #endpoints(send: readonly ReadPartition[]): Pick<Response, 'nodeEndpoints'> {
    // Followers already know the endpoints of the other brokers.
    if (this.#replicaId >= 0) return {}
    const leaders = new Set(send.flatMap(({ response }) => response.currentLeader?.leaderId ?? []))
    if (leaders.size === 0 || this.#context.version < 16) return {}
    return { nodeEndpoints: [...leaders].flatMap((id) => nodeEndpoint(this.#context, id) ?? []) }
  }
}

function countFetched(
  telemetry: Telemetry,
  read: readonly ReadPartition[],
  isOfClient: boolean,
): void {
  for (const { requested, response, records, isUnknown } of read) {
    // Skip unknown topics. Otherwise clients could create a metric for any name that they invent.
    if (requested.topic === null || isUnknown === true) continue
    telemetry.fetched(requested.topic, response.errorCode)
    if (isOfClient && records !== null)
      telemetry.trafficOf(requested.topic).bytesOut += records.byteLength
  }
}

const LEADER_CHANGE_ERRORS: ReadonlySet<number> = new Set([
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.FENCED_LEADER_EPOCH,
])

function markUnknown({ response, ...read }: ReadPartition): ReadPartition {
  return { ...read, response: { ...response, abortedTransactions: [] }, isUnknown: true }
}

function rankOf({ isUnknown, response }: ReadPartition): number {
  if (isUnknown !== true) return 0
  return response.errorCode === errors.UNKNOWN_TOPIC_ID ? 1 : 2
}

const EMPTY = new Uint8Array(0)

function partsOf(slice: LogSlice, fetchOffset: number): ServedRecords {
  return { kind: 'parts', byteLength: slice.byteLength, parts: slice.parts, slice, fetchOffset }
}

/**
 * Groups adjacent partitions of the same topic into one entry. As in Apache Kafka, a topic may
 * appear twice.
 */
function byTopic(send: readonly ReadPartition[]): TopicResponse[] {
  const topics: (TopicResponse & { readonly partitions: PartitionResponse[] })[] = []
  let last: FetchPartition | undefined
  for (const { requested, response } of send) {
    if (
      last === undefined ||
      last.topic !== requested.topic ||
      last.topicId !== requested.topicId
    ) {
      topics.push({ topic: requested.topic ?? '', topicId: requested.topicId, partitions: [] })
    }
    topics.at(-1)!.partitions.push(response)
    last = requested
  }
  return topics
}

function rejected(partitionIndex: number, errorCode: number, version: number): PartitionResponse {
  // Clients of version 5 and below do not know the storage error and would not retry.
  const known = errorCode !== errors.KAFKA_STORAGE_ERROR || version > 5
  return {
    partitionIndex,
    errorCode: known ? errorCode : errors.NOT_LEADER_OR_FOLLOWER,
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    abortedTransactions: null,
    records: EMPTY,
  }
}

/**
 * Whether the response names a preferred read replica or a diverging epoch. Either is sent without
 * waiting.
 */
function mustSend({ divergingEpoch, preferredReadReplica }: PartitionResponse): boolean {
  return divergingEpoch !== undefined || preferredReadReplica !== undefined
}

/**
 * Whether the response advances a follower's log start offset. DeleteRecords and the follower's
 * return to the ISR wait for that.
 */
function advancesLogStart(
  requested: FetchPartition,
  { logStartOffset = -1 }: PartitionResponse,
): boolean {
  return (
    requested.fetchOffset >= logStartOffset &&
    hasDeletedRecords(requested.logStartOffset, logStartOffset)
  )
}

/**
 * Builds the response that tells a follower or consumer that its log diverges from this broker's at
 * `divergingEpoch` (KIP-595). A follower then truncates its log.
 */
function divergingResponse(
  partitionIndex: number,
  partition: Partition,
  divergingEpoch: { epoch: number; endOffset: number },
): PartitionResponse {
  return { ...withoutRecords(partitionIndex, partition), divergingEpoch }
}

function withoutRecords(partitionIndex: number, partition: Partition): PartitionResponse {
  const { highWatermark, lastStableOffset, log } = partition
  return {
    partitionIndex,
    errorCode: errors.NONE,
    highWatermark,
    lastStableOffset,
    logStartOffset: log.logStartOffset,
    abortedTransactions: null,
    records: EMPTY,
  }
}

/**
 * Returns the aborted transactions that may overlap the records, or an error code. The search ends
 * at the end of the segment that was read or at the last stable offset, whichever comes first.
 */
function findAbortedTransactions(
  partition: Partition,
  offset: number,
  records: LogSlice | null,
): { producerId: number; firstOffset: number }[] | number {
  if (records === null || records.byteLength === 0) return []
  const found = partition.guardRead<AbortedTxn[] | number>(
    () => {
      // A slice never extends past the end of its segment.
      const segments = partition.log.segments()
      const next = segments.at(segments.floor(records.firstOffset) + 1)?.baseOffset ?? Infinity
      return partition.log.abortedTxns(offset, Math.min(next, partition.lastStableOffset))
    },
    (errorCode) => errorCode,
  )
  if (typeof found === 'number') return found
  return found.map(({ producerId, firstOffset }) => ({ producerId, firstOffset }))
}

function countThrottled(throttle: ReplicationQuotaManager, read: readonly ReadPartition[]): void {
  for (const { requested, records } of read) {
    if (records === null || requested.topic === null) continue
    const replica = { topic: requested.topic, index: requested.partition }
    if (throttle.isThrottled(replica)) throttle.record(records.byteLength)
  }
}

function bytesOf(read: readonly ReadPartition[]): number {
  let bytes = 0
  for (const { records } of read) bytes += records?.byteLength ?? 0
  return bytes
}

function releaseAll(read: readonly ReadPartition[]): void {
  for (const { records } of read) records?.release()
}
