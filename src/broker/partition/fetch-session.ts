// Incremental fetch sessions (KIP-227). A session remembers what a consumer or follower last
// requested and received, so that an idle partition costs no bytes. The Fetch handler reads the
// partitions that a context lists and passes the results back to be filtered.
import type { Uuid } from '../../../base/uuid.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'

const INVALID_SESSION_ID = 0
const INITIAL_EPOCH = 0
const FINAL_EPOCH = -1

/** One partition of a fetch: the request parameters and, in a session, the offsets last sent. */
export interface FetchPartition {
  readonly key: string
  /**
   * The topic name. Null while `topicId` cannot be resolved to a name. From version 13, a Fetch
   * request identifies topics only by ID.
   */
  topic: string | null
  readonly topicId: Uuid
  readonly partition: number
  maxBytes: number
  fetchOffset: number
  currentLeaderEpoch: number
  logStartOffset: number
  lastFetchedEpoch: number
  sentHighWatermark: number
  sentLogStartOffset: number
}

/** The fields of a partition's response that decide whether it must be sent. */
export interface FetchOutcome {
  readonly errorCode: number
  readonly highWatermark: number
  readonly logStartOffset: number
  readonly recordsBytes: number
  /** True if the response has a preferred replica or a diverging epoch. */
  readonly mustSend: boolean
}

export interface FetchSessionRequest {
  readonly version: number
  readonly sessionId: number
  readonly sessionEpoch: number
  readonly isFollower: boolean
  readonly partitions: readonly FetchPartition[]
  /** The keys (see `fetchKey`) of the partitions to remove from the session. */
  readonly forgotten: readonly string[]
}

export interface FetchContext {
  /** If this is not NONE, the response carries only this error code. */
  readonly errorCode: number
  readonly partitions: Iterable<FetchPartition>
  /** True if `finish` will try to create a session with the partitions that were read. */
  readonly isFirst: boolean
  /** Decides which partitions the response must include, by their position in `outcomes`. */
  finish(read: readonly FetchPartition[], outcomes: readonly FetchOutcome[]): FetchResponseFrame
}

interface FetchResponseFrame {
  readonly errorCode: number
  readonly sessionId: number
  /**
   * The partitions to include in the response, as ascending indexes into the arrays that were
   * passed to `finish`.
   */
  readonly send: readonly number[]
}

export interface FetchSessionLimits {
  readonly slots: number
  /** A session that is unused for this many milliseconds may be evicted by any new session. */
  readonly evictionMs: number
  /**
   * The maximum number of partitions in all sessions together. Without this limit, a client could
   * grow its session indefinitely.
   */
  readonly partitions: number
}

/**
 * Returns a partition's key in a session: by topic id from Fetch version 13 on, otherwise by name.
 */
export function fetchKey(topic: string | null, topicId: Uuid, partition: number): string {
  return topicId === ZERO_UUID ? `${partition}:${topic}` : `${partition}:${topicId}`
}

interface Session {
  readonly id: number
  readonly isFollower: boolean
  readonly usesTopicIds: boolean
  readonly createdAt: number
  usedAt: number
  epoch: number
  /** The partitions in read order. A partition that returned data moves to the end. */
  readonly partitions: Map<string, FetchPartition>
}

export class FetchSessionCache {
  readonly #limits: FetchSessionLimits
  readonly #monotonic: () => number
  readonly #uint32: () => number
  /** Least recently used first. */
  readonly #sessions = new Map<number, Session>()
  /** The total number of partitions in all sessions. */
  #partitions = 0
  /** The number of sessions that were evicted to make room for a new one. */
  evicted = 0

  constructor(limits: FetchSessionLimits, monotonic: () => number, uint32: () => number) {
    this.#limits = limits
    this.#monotonic = monotonic
    this.#uint32 = uint32
  }

  get size(): number {
    return this.#sessions.size
  }

  /** Creates the context of one request. `nameOf` resolves topic ids that were unknown before. */
  begin(request: FetchSessionRequest, nameOf: (id: Uuid) => string | undefined): FetchContext {
    if (request.sessionEpoch === INITIAL_EPOCH || request.sessionEpoch === FINAL_EPOCH) {
      this.#drop(this.#sessions.get(request.sessionId))
      return request.sessionEpoch === FINAL_EPOCH
        ? sessionless(request.partitions)
        : this.#fullContext(request)
    }
    const session = this.#sessions.get(request.sessionId)
    if (session === undefined) return errorContext(errors.FETCH_SESSION_ID_NOT_FOUND)
    if (session.epoch !== request.sessionEpoch)
      return errorContext(errors.INVALID_FETCH_SESSION_EPOCH)
    if (session.usesTopicIds !== request.version >= 13) {
      return errorContext(errors.FETCH_SESSION_TOPIC_ID_ERROR)
    }
    const before = session.partitions.size
    update(session, request)
    const grown = session.partitions.size - before
    this.#partitions += grown
    if (session.partitions.size === 0) {
      this.#drop(session)
      return sessionless(request.partitions)
    }
    if (grown > 0 && this.#partitions > this.#limits.partitions) {
      // The client will send a full fetch, which is served without a session if it is too large.
      this.#drop(session)
      return errorContext(errors.FETCH_SESSION_ID_NOT_FOUND)
    }
    this.#touch(session)
    session.epoch = nextEpoch(session.epoch)
    return incremental(session, nextEpoch(request.sessionEpoch), nameOf)
  }

  #fullContext(request: FetchSessionRequest): FetchContext {
    return {
      errorCode: errors.NONE,
      partitions: request.partitions,
      isFirst: true,
      finish: (read, outcomes) => ({
        errorCode: errors.NONE,
        sessionId: this.#create(request, read, outcomes),
        send: allIndexes(read),
      }),
    }
  }

  #create(
    request: FetchSessionRequest,
    read: readonly FetchPartition[],
    outcomes: readonly FetchOutcome[],
  ): number {
    const now = this.#monotonic()
    if (this.#sessions.size >= this.#limits.slots) {
      const victim = this.#sessionToEvict(request.isFollower, read.length, now)
      if (victim === undefined) return INVALID_SESSION_ID
      this.#drop(victim)
      this.evicted++
    }
    if (this.#partitions + read.length > this.#limits.partitions) return INVALID_SESSION_ID
    const session: Session = {
      id: this.#newId(),
      isFollower: request.isFollower,
      usesTopicIds: request.version >= 13,
      createdAt: now,
      usedAt: now,
      epoch: nextEpoch(INITIAL_EPOCH),
      partitions: new Map(),
    }
    for (const [i, partition] of read.entries()) {
      partition.sentHighWatermark = outcomes[i]!.highWatermark
      partition.sentLogStartOffset = outcomes[i]!.logStartOffset
      session.partitions.set(partition.key, partition)
    }
    this.#sessions.set(session.id, session)
    this.#partitions += session.partitions.size
    return session.id
  }

  #drop(session: Session | undefined): void {
    if (session === undefined || !this.#sessions.delete(session.id)) return
    this.#partitions -= session.partitions.size
  }

  /**
   * Picks a session to evict, by Apache Kafka's rule: the least recently used one if it is stale,
   * otherwise the least valuable one that this request may displace. Followers rank above
   * consumers, and then larger sessions above smaller ones.
   */
  #sessionToEvict(isFollower: boolean, size: number, now: number): Session | undefined {
    const oldest = this.#sessions.values().next().value
    if (oldest === undefined || now - oldest.usedAt > this.#limits.evictionMs) return oldest
    let worst: Session | undefined
    for (const session of this.#sessions.values()) {
      const aged = session.usedAt - session.createdAt > this.#limits.evictionMs
      const displaceable = aged || (isFollower && !session.isFollower)
      if (displaceable && (worst === undefined || moreValuable(worst, session))) worst = session
    }
    if (worst === undefined) return undefined
    const proposed = { isFollower, partitions: { size } }
    return moreValuable(proposed, worst) ? worst : undefined
  }

  #touch(session: Session): void {
    session.usedAt = this.#monotonic()
    this.#sessions.delete(session.id)
    this.#sessions.set(session.id, session)
  }

  #newId(): number {
    for (;;) {
      const id = this.#uint32() & 0x7fffffff
      if (id !== INVALID_SESSION_ID && !this.#sessions.has(id)) return id
    }
  }
}

function update(session: Session, request: FetchSessionRequest): void {
  for (const requested of request.partitions) {
    const known = session.partitions.get(requested.key)
    if (known === undefined) {
      session.partitions.set(requested.key, requested)
      continue
    }
    known.maxBytes = requested.maxBytes
    known.fetchOffset = requested.fetchOffset
    known.currentLeaderEpoch = requested.currentLeaderEpoch
    known.logStartOffset = requested.logStartOffset
    known.lastFetchedEpoch = requested.lastFetchedEpoch
  }
  for (const key of request.forgotten) session.partitions.delete(key)
}

function incremental(
  session: Session,
  expectedEpoch: number,
  nameOf: (id: Uuid) => string | undefined,
): FetchContext {
  for (const partition of session.partitions.values()) {
    if (partition.topic === null) partition.topic = nameOf(partition.topicId) ?? null
  }
  return {
    errorCode: errors.NONE,
    partitions: session.partitions.values(),
    isFirst: false,
    finish(read, outcomes) {
      // The session advanced while this request was waiting, because a duplicate was served.
      if (session.epoch !== expectedEpoch) {
        return { errorCode: errors.INVALID_FETCH_SESSION_EPOCH, sessionId: session.id, send: [] }
      }
      const send: number[] = []
      for (const [i, partition] of read.entries()) {
        const outcome = outcomes[i]!
        if (!recordResponse(partition, outcome)) continue
        send.push(i)
        if (outcome.recordsBytes > 0 && session.partitions.delete(partition.key)) {
          session.partitions.set(partition.key, partition)
        }
      }
      return { errorCode: errors.NONE, sessionId: session.id, send }
    },
  }
}

/** Records the offsets sent to the client. Returns false if the response has nothing new. */
function recordResponse(partition: FetchPartition, outcome: FetchOutcome): boolean {
  let hasChanges = outcome.recordsBytes > 0 || outcome.mustSend
  if (partition.sentHighWatermark !== outcome.highWatermark) {
    partition.sentHighWatermark = outcome.highWatermark
    hasChanges = true
  }
  if (partition.sentLogStartOffset !== outcome.logStartOffset) {
    partition.sentLogStartOffset = outcome.logStartOffset
    hasChanges = true
  }
  if (outcome.errorCode !== errors.NONE) {
    // When the error goes away the partition must be sent again.
    partition.sentHighWatermark = -1
    hasChanges = true
  }
  return hasChanges
}

function sessionless(partitions: readonly FetchPartition[]): FetchContext {
  return {
    errorCode: errors.NONE,
    partitions,
    isFirst: false,
    finish: (read) => ({
      errorCode: errors.NONE,
      sessionId: INVALID_SESSION_ID,
      send: allIndexes(read),
    }),
  }
}

function errorContext(errorCode: number): FetchContext {
  return {
    errorCode,
    partitions: [],
    isFirst: false,
    finish: () => ({ errorCode, sessionId: INVALID_SESSION_ID, send: [] }),
  }
}

function allIndexes(read: readonly FetchPartition[]): number[] {
  return Array.from(read, (_, i) => i)
}

function nextEpoch(epoch: number): number {
  if (epoch < 0) return FINAL_EPOCH
  return epoch === 0x7fffffff ? 1 : epoch + 1
}

interface EvictionRank {
  readonly isFollower: boolean
  readonly partitions: { readonly size: number }
}

/**
 * Whether `left` ranks above `right` for keeping its slot. Followers rank above consumers, and then
 * larger sessions above smaller ones.
 */
function moreValuable(left: EvictionRank, right: EvictionRank): boolean {
  if (left.isFollower !== right.isFollower) return left.isFollower
  return left.partitions.size > right.partitions.size
}
