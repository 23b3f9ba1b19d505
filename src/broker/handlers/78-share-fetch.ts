// ShareFetch: a share group member acquires records that no other member holds, and may acknowledge
// earlier records in the same request. Like Fetch, it waits up to maxWaitMs for records.
import { ShareFetch } from '../../../protocol/api/78-share-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import {
  FINAL_EPOCH,
  FIRST_EPOCH,
  type SessionPartition,
  type ShareSession,
} from '../share/share-sessions.ts'
import { handle, type DeferredResponse, type RequestContext } from './dispatch/handler.ts'
import {
  type AcknowledgedPartition,
  acknowledgeRecords,
  rejectedShareCall,
} from './share/share-acknowledgements.ts'
import { DelayedShareFetch, type SharedPartition } from './share/share-read.ts'
import { byTopic, leadersOf, lockDurationOf } from './share/share-responses.ts'
import { waitForSession } from './share/share-session-wait.ts'

type Request = RequestOf<typeof ShareFetch>
type Response = ResponseDraft<typeof ShareFetch>
type Context = RequestContext<Response>

export const shareFetch = handle(ShareFetch, '1-2', (context: Context, request: Request) => {
  const rejected = rejectedShareCall(context, request)
  if (rejected !== errors.NONE) return failed(rejected)
  if (request.isRenewAck && requestsRecords(request)) return failed(errors.INVALID_REQUEST)
  const session = openSession(context, request)
  if (session === errors.SHARE_SESSION_LIMIT_REACHED) return fetchWhenThereIsRoom(context, request)
  if (typeof session === 'number') return failed(session)
  return new PendingShareFetch(context, request, session).start()
})

function failed(errorCode: number): Response {
  return {
    throttleTimeMs: 0,
    errorCode,
    acquisitionLockTimeoutMs: 0,
    responses: [],
    nodeEndpoints: [],
  }
}

function fetchWhenThereIsRoom(context: Context, request: Request): DeferredResponse<Response> {
  const later = context.defer()
  waitForSession(context.node, later, {
    maxWaitMs: request.maxWaitMs,
    retry(maxWaitMs) {
      // Only a request that opens a session can be retried. A later request that exceeded the
      // partition limit has lost its session.
      if (request.shareSessionEpoch !== FIRST_EPOCH) return false
      const session = openSession(context, request)
      if (typeof session === 'number') return false
      new PendingShareFetch(context, { ...request, maxWaitMs }, session).start(later)
      return true
    },
    giveUp: () => later.respond(failed(errors.SHARE_SESSION_LIMIT_REACHED)),
  })
  return later
}

/**
 * A request that renews locks must not fetch records, because the fetch could outlast the locks
 * (KIP-1222).
 */
function requestsRecords({ maxBytes, minBytes, maxRecords, maxWaitMs }: Request): boolean {
  return maxBytes !== 0 || minBytes !== 0 || maxRecords !== 0 || maxWaitMs !== 0
}

/**
 * Returns the session or an error code. Returns null for the final request of a session, which
 * fetches nothing.
 */
function openSession(context: Context, request: Request): ShareSession | null | number {
  const { shareSessions } = context.node
  const { shareSessionEpoch: epoch, topics, forgottenTopicsData } = request
  const of = { groupId: request.groupId!, memberId: request.memberId!, epoch }
  if (epoch === FINAL_EPOCH) {
    const rejection = shareSessions.acknowledge(of)
    return rejection === errors.NONE ? null : rejection
  }
  if (epoch === FIRST_EPOCH && hasAcknowledgements(request)) return errors.INVALID_REQUEST
  const partitions = topics.flatMap(({ topicId, partitions: requested }) =>
    requested.map(({ partitionIndex: index }) => ({ topicId, index })),
  )
  const forgotten = forgottenTopicsData.flatMap(({ topicId, partitions: indexes }) =>
    indexes.map((index) => ({ topicId, index })),
  )
  const { connection } = context
  return shareSessions.openOrContinue(
    { ...of, partitions, forgotten },
    { id: connection.id, whenClosed: (run) => connection.whenClosed(run) },
  )
}

function hasAcknowledgements({ topics }: Request): boolean {
  return topics.some(({ partitions }) =>
    partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0),
  )
}

/** Tracks one ShareFetch request until it has its records and its acknowledgements are written. */
class PendingShareFetch {
  readonly #context: Context
  readonly #request: Request
  readonly #session: ShareSession | null
  /** The session's epoch when this fetch started, after the request had advanced it. */
  readonly #epoch: number
  readonly #partitions: readonly SessionPartition[]
  #deferred: DeferredResponse<Response> | null = null
  #delayedFetch: DelayedShareFetch | undefined
  #readResults: readonly SharedPartition[] | undefined
  #acknowledgeResults: readonly AcknowledgedPartition[] | undefined
  #response: Response | undefined

  constructor(context: Context, request: Request, session: ShareSession | null) {
    this.#context = context
    this.#request = request
    this.#session = session
    this.#epoch = session?.epoch ?? FINAL_EPOCH
    const partitions = [...(session?.partitions.values() ?? [])]
    // Rotate the partitions, so that each gets its turn to be read first.
    const first = Math.max(0, request.shareSessionEpoch) % Math.max(1, partitions.length)
    this.#partitions = [...partitions.slice(first), ...partitions.slice(0, first)]
  }

  /** `later` is the deferred response of a request that has already waited for a share session. */
  start(later: DeferredResponse<Response> | null = null): Response | DeferredResponse<Response> {
    this.#deferred = later
    if (hasAcknowledgements(this.#request)) {
      acknowledgeRecords(this.#context, this.#request, (outcomes) => {
        this.#acknowledgeResults = outcomes
        this.#finish()
      })
    } else this.#acknowledgeResults = []
    if (this.#request.isRenewAck || this.#session === null) this.#readResults = []
    else {
      const { groupId, memberId } = this.#session
      const request = { ...this.#request, groupId, memberId, partitions: this.#partitions }
      this.#delayedFetch = new DelayedShareFetch(this.#context, request, (read) => {
        this.#readResults = read
        this.#finish()
      })
      this.#delayedFetch.start()
    }
    this.#finish()
    if (this.#response !== undefined) return this.#response
    this.#deferred ??= this.#context.defer()
    this.#deferred.onAbandoned(() => this.#delayedFetch?.abandon())
    return this.#deferred
  }

  #finish(): void {
    if (this.#readResults === undefined || this.#acknowledgeResults === undefined) return
    if (this.#response !== undefined) return
    this.#response = this.#respond(this.#readResults, this.#acknowledgeResults)
    if (this.#session === null) {
      this.#context.node.shareSessions.end({
        groupId: this.#request.groupId!,
        memberId: this.#request.memberId!,
      })
    }
    this.#deferred?.respond(this.#response)
  }

  #respond(
    read: readonly SharedPartition[],
    acknowledged: readonly AcknowledgedPartition[],
  ): Response {
    // The session epoch advanced while this request waited, so a later request of the same session
    // has superseded it.
    if (this.#session !== null && this.#session.epoch !== this.#epoch) {
      for (const partition of read) partition.undoAcquire()
      return failed(errors.INVALID_SHARE_SESSION_EPOCH)
    }
    const sent = this.#applyQuota(read).filter((partition) => this.#mustSend(partition))
    const { leaderOf, nodeEndpoints } = leadersOf(this.#context, sent)
    const open = new Map(acknowledged.map((one) => [`${one.partitionIndex}:${one.topicId}`, one]))
    const partitions = sent.map((result) => {
      const { topicId, partitionIndex, errorCode, records, acquiredRecords } = result
      const key = `${partitionIndex}:${topicId}`
      const acknowledgement = open.get(key)
      open.delete(key)
      const partition = {
        partitionIndex,
        errorCode,
        ...outcomeOf(acknowledgement),
        currentLeader: leaderOf(result),
        records,
        acquiredRecords,
      }
      return { topicId, partition }
    })
    const others = Array.from(open.values(), (acknowledgement) => {
      const { topicId, partitionIndex } = acknowledgement
      const partition = {
        partitionIndex,
        errorCode: errors.NONE,
        ...outcomeOf(acknowledgement),
        ...NO_RECORDS,
      }
      return { topicId, partition }
    })
    return {
      throttleTimeMs: 0,
      errorCode: errors.NONE,
      acquisitionLockTimeoutMs: lockDurationOf(this.#context, this.#request.groupId!),
      responses: byTopic([...partitions, ...others]),
      nodeEndpoints,
    }
  }

  /**
   * Returns the partitions that were read. If the client has exceeded its quota, it returns none
   * and undoes their acquisitions, so that the records can be acquired again later.
   */
  #applyQuota(read: readonly SharedPartition[]): readonly SharedPartition[] {
    const { meter } = this.#context
    const bytes = read.reduce((sum, { records }) => sum + records.byteLength, 0)
    if (meter === null || meter.fetched(bytes) === 0) {
      this.#context.whenSent(() => {
        for (const partition of read) partition.release()
      })
      return read
    }
    for (const partition of read) partition.undoAcquire()
    return []
  }

  /** After the first response of a session, partitions with nothing new to report are omitted. */
  #mustSend({ session, errorCode, records }: SharedPartition): boolean {
    const isFirst = this.#request.shareSessionEpoch === FIRST_EPOCH
    const isDue = isFirst || session.isDue || errorCode !== errors.NONE || records.byteLength > 0
    session.isDue = errorCode !== errors.NONE
    return isDue
  }
}

const NO_RECORDS = {
  currentLeader: { leaderId: 0, leaderEpoch: 0 },
  records: new Uint8Array(0),
  acquiredRecords: [],
}

function outcomeOf(acknowledgement: AcknowledgedPartition | undefined): {
  acknowledgeErrorCode: number
  acknowledgeErrorMessage: string | null
} {
  return {
    acknowledgeErrorCode: acknowledgement?.errorCode ?? errors.NONE,
    acknowledgeErrorMessage: acknowledgement?.errorMessage ?? null,
  }
}
