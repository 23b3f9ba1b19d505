// A share session remembers which partitions a share group member fetches from this broker, so that
// the member only has to list them once (KIP-932). A session ends when its connection closes, and
// the member's acquired records are then released.
//
// When a member closes its session, another member's next fetch can already get the released
// records. Apache Kafka responds before the release is stored, so it can deliver newer records
// first.
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'

export const FIRST_EPOCH = 0
export const FINAL_EPOCH = -1

export interface SessionPartition {
  readonly topicId: Uuid
  readonly index: number
  /** Whether the next response must include the partition even if it has no records. */
  isDue: boolean
}

export interface ShareSession {
  readonly groupId: string
  readonly memberId: string
  epoch: number
  /** The session's partitions, in the order in which they are read. */
  readonly partitions: Map<string, SessionPartition>
}

interface OpenSession extends ShareSession {
  readonly ofConnection: ConnectionSessions
}

interface ConnectionSessions {
  readonly open: Set<ShareSession>
  lastEndedGroupId?: string | undefined
}

export interface ShareSessionRequest {
  readonly groupId: string
  readonly memberId: string
  readonly epoch: number
  readonly partitions: readonly Pick<SessionPartition, 'topicId' | 'index'>[]
  readonly forgotten: readonly Pick<SessionPartition, 'topicId' | 'index'>[]
}

/** The connection that a session belongs to. */
export interface SessionConnection {
  readonly id: number
  whenClosed(run: () => void): void
}

export interface ShareSessionLimits {
  readonly sessions: number
  /** The maximum number of partitions in all sessions together. */
  readonly partitions: number
}

export interface SessionEvents {
  memberLeft(groupId: string, memberId: string): void
  /** Called when the group's last session on this broker has ended. */
  groupLeft(groupId: string): void
  /** Called when the connection of an ended session closes, or ends another group's session. */
  groupDisconnected(groupId: string): void
}

export class ShareSessionCache {
  readonly #limits: () => ShareSessionLimits
  readonly #events: SessionEvents
  readonly #sessions = new Map<string, OpenSession>()
  readonly #byConnection = new Map<number, ConnectionSessions>()
  readonly #membersOf = new Map<string, number>()
  readonly #endListeners = new Set<() => void>()
  /** The total number of partitions in all sessions. */
  #partitions = 0

  constructor(limits: () => ShareSessionLimits, events: SessionEvents) {
    this.#limits = limits
    this.#events = events
  }

  get size(): number {
    return this.#sessions.size
  }

  /**
   * Opens or continues the session for a ShareFetch request. Returns the session or an error code.
   * Must not be called with the final epoch.
   */
  openOrContinue(
    request: ShareSessionRequest,
    connection: SessionConnection,
  ): ShareSession | number {
    const known = this.#sessions.get(keyOf(request))
    if (request.epoch === FIRST_EPOCH) {
      if (known !== undefined) this.#remove(known)
      return this.#create(request, connection)
    }
    const errorCode = this.#advanceEpoch(known, request.epoch)
    if (known === undefined || errorCode !== errors.NONE) return errorCode
    for (const { topicId, index } of request.partitions) {
      const key = partitionKey(topicId, index)
      if (known.partitions.has(key)) continue
      known.partitions.set(key, { topicId, index, isDue: true })
      this.#partitions++
    }
    for (const { topicId, index } of request.forgotten) {
      if (known.partitions.delete(partitionKey(topicId, index))) this.#partitions--
    }
    if (this.#partitions <= this.#limits().partitions) return known
    this.end(request)
    return errors.SHARE_SESSION_LIMIT_REACHED
  }

  /**
   * Checks and advances the session epoch for a request that only acknowledges. Returns an error
   * code.
   */
  acknowledge(request: Pick<ShareSessionRequest, 'groupId' | 'memberId' | 'epoch'>): number {
    if (request.epoch === FIRST_EPOCH) return errors.INVALID_SHARE_SESSION_EPOCH
    const known = this.#sessions.get(keyOf(request))
    if (request.epoch !== FINAL_EPOCH) return this.#advanceEpoch(known, request.epoch)
    return known === undefined ? errors.SHARE_SESSION_NOT_FOUND : errors.NONE
  }

  /** Ends a member's session. */
  end(of: Pick<ShareSessionRequest, 'groupId' | 'memberId'>): void {
    const session = this.#sessions.get(keyOf(of))
    if (session === undefined) return
    this.#remove(session)
    this.#events.memberLeft(of.groupId, of.memberId)
    this.#removeGroupIfEmpty(of.groupId)
    this.#setLastEnded(session.ofConnection, of.groupId)
    for (const listener of this.#endListeners) listener()
  }

  /** Calls `listener` whenever a session ends. Returns a function that removes the listener. */
  onSessionEnd(listener: () => void): () => void {
    this.#endListeners.add(listener)
    return () => void this.#endListeners.delete(listener)
  }

  #advanceEpoch(session: ShareSession | undefined, epoch: number): number {
    if (session === undefined) return errors.SHARE_SESSION_NOT_FOUND
    if (session.epoch !== epoch) return errors.INVALID_SHARE_SESSION_EPOCH
    session.epoch = nextEpoch(epoch)
    return errors.NONE
  }

  #create(request: ShareSessionRequest, connection: SessionConnection): ShareSession | number {
    const limits = this.#limits()
    const { groupId, memberId, partitions } = request
    const ofConnection = this.#sessionsOf(connection)
    const isFull =
      this.#sessions.size >= limits.sessions ||
      this.#partitions + partitions.length > limits.partitions
    if (isFull) {
      this.#removeGroupIfEmpty(groupId)
      this.#setLastEnded(ofConnection, groupId)
      return errors.SHARE_SESSION_LIMIT_REACHED
    }
    const listedPartitions = partitions.map(
      ({ topicId, index }) =>
        [partitionKey(topicId, index), { topicId, index, isDue: false }] as const,
    )
    const epoch = nextEpoch(FIRST_EPOCH)
    const session = {
      groupId,
      memberId,
      epoch,
      partitions: new Map(listedPartitions),
      ofConnection,
    }
    this.#sessions.set(keyOf(request), session)
    this.#partitions += session.partitions.size
    this.#membersOf.set(groupId, (this.#membersOf.get(groupId) ?? 0) + 1)
    ofConnection.open.add(session)
    return session
  }

  #sessionsOf(connection: SessionConnection): ConnectionSessions {
    const { id } = connection
    const known = this.#byConnection.get(id)
    if (known !== undefined) return known
    const sessions = { open: new Set<ShareSession>() }
    this.#byConnection.set(id, sessions)
    connection.whenClosed(() => {
      this.#byConnection.delete(id)
      for (const session of sessions.open) this.end(session)
      this.#setLastEnded(sessions, undefined)
    })
    return sessions
  }

  #setLastEnded(sessions: ConnectionSessions, groupId: string | undefined): void {
    const before = sessions.lastEndedGroupId
    sessions.lastEndedGroupId = groupId
    if (before !== undefined && before !== groupId) this.#events.groupDisconnected(before)
  }

  #remove(session: OpenSession): void {
    this.#sessions.delete(keyOf(session))
    this.#partitions -= session.partitions.size
    this.#membersOf.set(session.groupId, this.#membersOf.get(session.groupId)! - 1)
    session.ofConnection.open.delete(session)
  }

  #removeGroupIfEmpty(groupId: string): void {
    if (this.#membersOf.get(groupId) !== 0) return
    this.#membersOf.delete(groupId)
    this.#events.groupLeft(groupId)
  }
}

export function partitionKey(topicId: Uuid, index: number): string {
  return `${index}:${topicId}`
}

function keyOf({ groupId, memberId }: Pick<ShareSessionRequest, 'groupId' | 'memberId'>): string {
  // The length prefix keeps the member id apart from the group id, so that different pairs cannot
  // produce the same key.
  return `${memberId.length}:${memberId}${groupId}`
}

function nextEpoch(epoch: number): number {
  return epoch === 0x7fffffff ? 1 : epoch + 1
}
