// Tracks the members of consumer groups by the connection to their coordinator, which stays the
// same when a consumer rejoins under a new member ID.
import { MAX_NAME_LENGTH, type Peer } from './peer.ts'
import type { Subscription } from '../../telemetry/problem.ts'

const MAX_MEMBERS = 1000
/** A longer subscription is treated like a pattern, which may match any topic. */
const MAX_SUBSCRIBED_TOPICS = 100

export interface Joining {
  readonly group: string
  /** Null for a subscription by pattern. */
  readonly topics: readonly string[] | null
  /**
   * The session timeout that the client requested. Infinity in the consumer protocol, because there
   * the broker chooses the timeout.
   */
  readonly sessionTimeoutMs: number
  /** Most clients send their max.poll.interval.ms here. */
  readonly rebalanceTimeoutMs: number
}

/** All times are monotonic. */
export interface Member extends Joining {
  readonly peer: Peer
  /** When the consumer joined. A rebalance does not change it. */
  readonly joinedAt: number
  /** The time of the last response that did not reject the member as unknown. */
  acceptedAt: number
  /** The interval that the broker has set. Infinity in the classic protocol. */
  heartbeatIntervalMs: number
  left: Departure | undefined
}

interface Departure {
  readonly at: number
  /** The time since the consumer received records, if slow processing would explain its leaving. */
  readonly busyMs?: number
  /** Whether the consumer had stopped sending heartbeats before it left. */
  readonly wasSilent?: boolean
}

export class Members {
  readonly #members = new Map<Peer, Member>()

  of(peer: Peer, group: string): Member | undefined {
    const member = this.#members.get(peer)
    return member?.group === group ? member : undefined
  }

  join(peer: Peer, joining: Joining, now: number): void {
    if (!this.#members.has(peer) && this.#members.size >= MAX_MEMBERS) return
    const before = this.of(peer, joining.group)
    const isRebalance = before !== undefined && before.left === undefined
    const { topics } = joining
    this.#members.set(peer, {
      ...joining,
      topics: topics !== null && topics.length <= MAX_SUBSCRIBED_TOPICS ? topics : null,
      peer,
      joinedAt: isRebalance ? before.joinedAt : now,
      acceptedAt: isRebalance ? before.acceptedAt : now,
      heartbeatIntervalMs: Infinity,
      left: undefined,
    })
  }

  /** Returns the current members with this client ID that may be subscribed to the topic. */
  reading(clientId: string, topic: string): Member[] {
    return [...this.#members.values()].filter(
      ({ peer, topics, left }) =>
        peer.clientId === clientId && left === undefined && topics?.includes(topic) !== false,
    )
  }

  /** Called when a member of the consumer protocol changes its subscription without rejoining. */
  resubscribe(peer: Peer, group: string, topics: readonly string[]): void {
    const member = this.of(peer, group)
    if (member === undefined || member.topics === null) return
    // The list is empty if the member has changed to a pattern.
    const isKept =
      topics.length > 0 &&
      topics.length <= MAX_SUBSCRIBED_TOPICS &&
      topics.every((name) => name.length <= MAX_NAME_LENGTH)
    this.#members.set(peer, { ...member, topics: isKept ? topics : null })
  }

  /** Returns the subscriptions in the consumer protocol, for which clients need no metadata. */
  subscriptions(now: number): Subscription[] {
    return [...this.#members.values()]
      .filter(
        ({ left, heartbeatIntervalMs }) => left === undefined && heartbeatIntervalMs < Infinity,
      )
      .map(({ peer, topics, joinedAt }) => {
        return { clientId: peer.clientId, topics: topics ?? [], ageMs: now - joinedAt }
      })
  }

  closed(peer: Peer): void {
    this.#members.delete(peer)
  }
}
