// Tracks the brokers' heartbeat sessions on the active controller. This state is not replicated, so
// a new controller gives each unfenced broker a fresh session. A session does not expire while its
// heartbeat awaits a response, because the broker sends nothing during that time. Without this
// rule, a controller that could not commit for a while would fence every broker.
import type { MetadataState } from './state.ts'

export interface SessionLimits {
  /** The value of broker.session.timeout.ms, or Infinity if heartbeats are not required. */
  readonly sessionMs: number
  /**
   * The time that a broker gets to reconnect after its connection closes. A live broker reconnects
   * immediately.
   */
  readonly reconnectMs: number
  /** The broker in the same process as the only controller. Its session never expires. */
  readonly ownBroker?: number | undefined
  /** Whether a broker that registers again is known to have stopped, as in a test fixture. */
  readonly ownsAllNodes?: boolean | undefined
  /** Whether a broker that has shut down cleanly may register before its session has expired. */
  readonly endsAtCleanShutdown?: boolean
}

export class BrokerHeartbeatManager {
  /** The monotonic time at which each session expires, by broker ID. */
  readonly #expiryTimes = new Map<number, number>()
  /**
   * For each broker in controlled shutdown, the log end offset after its leaderships were moved.
   */
  readonly #shutdownOffsets = new Map<number, number>()
  /** The brokers whose last heartbeat has not been answered yet. */
  readonly #awaitingResponse = new Set<number>()
  /** For each broker whose session was shortened, the event that caused it. */
  readonly #shortenedBy = new Map<number, string>()
  /**
   * The brokers that have shown this controller that they still have their records, by a heartbeat
   * on an open connection or by a registration with the epoch of their clean shutdown.
   */
  readonly #intactBrokers = new Set<number>()
  readonly #limits: SessionLimits

  constructor(limits: SessionLimits) {
    this.#limits = limits
  }

  /**
   * Starts the sessions when this node becomes the active controller. The previous controller,
   * `predecessor`, has probably exited or hung, so the broker on that node gets only the reconnect
   * timeout.
   */
  startSessions(state: MetadataState, now: number, predecessor: number): void {
    for (const { id, fenced } of state.brokers.values()) if (!fenced) this.renewSession(id, now)
    this.disconnected(predecessor, now, 'its node was replaced as the active controller')
  }

  /**
   * Records a heartbeat. The session cannot expire until `responded` is called, because the broker
   * waits for the response before it sends the next heartbeat.
   */
  heartbeatArrived(brokerId: number, now: number): void {
    this.renewSession(brokerId, now)
    this.#awaitingResponse.add(brokerId)
    this.#intactBrokers.add(brokerId)
  }

  /**
   * Records that a broker is back from a clean shutdown, and returns whether it may register before
   * its old session has expired. A registration removes the broker from every ISR, and the last
   * member of an ISR becomes the leader. That must not be a broker which only stays because it has
   * lost records, so the other unfenced brokers have to be intact too.
   */
  returnedAfterCleanShutdown({ brokers }: MetadataState, brokerId: number): boolean {
    if (this.#limits.endsAtCleanShutdown !== true) return false
    this.#intactBrokers.add(brokerId)
    return [...brokers.values()].every(({ id, fenced }) => fenced || this.#intactBrokers.has(id))
  }

  responded(brokerId: number, now: number): void {
    if (this.#awaitingResponse.delete(brokerId)) this.renewSession(brokerId, now)
  }

  renewSession(brokerId: number, now: number): void {
    const { sessionMs, ownBroker } = this.#limits
    this.#shortenedBy.delete(brokerId)
    this.#expiryTimes.set(brokerId, brokerId === ownBroker ? Infinity : now + sessionMs)
  }

  /** Shortens the session after the broker's side closed its heartbeat connection. */
  disconnected(brokerId: number, now: number, event = 'its connection closed'): void {
    this.#awaitingResponse.delete(brokerId)
    this.#intactBrokers.delete(brokerId)
    const end = this.#expiryTimes.get(brokerId)
    if (end === undefined || end <= now + this.#limits.reconnectMs) return
    this.#expiryTimes.set(brokerId, now + this.#limits.reconnectMs)
    this.#shortenedBy.set(brokerId, event)
  }

  /** Returns the reason why a broker's session has expired, for the log. */
  describeExpiry(brokerId: number): string {
    const { sessionMs, reconnectMs } = this.#limits
    const event = this.#shortenedBy.get(brokerId)
    if (event === undefined)
      return `no heartbeat within ${sessionMs} ms (broker.session.timeout.ms)`
    return `no heartbeat within ${reconnectMs} ms after ${event}`
  }

  /**
   * Records that the metadata up to `endOffset` moves the leaderships away from a broker that is
   * shutting down.
   */
  recordShutdownOffset(brokerId: number, endOffset: number): void {
    this.#shutdownOffsets.set(brokerId, endOffset)
  }

  /** Whether every active broker has fetched the records that moved this broker's leaderships. */
  isShutdownPropagated(
    { brokers }: MetadataState,
    brokerId: number,
    fetchedEnd: (brokerId: number) => number,
  ): boolean {
    const endOffset = this.#shutdownOffsets.get(brokerId) ?? 0
    for (const { id, fenced, inControlledShutdown } of brokers.values()) {
      if (!fenced && !inControlledShutdown && fetchedEnd(id) < endOffset) return false
    }
    return true
  }

  isAlive(brokerId: number, now: number): boolean {
    return (
      this.#awaitingResponse.has(brokerId) || (this.#expiryTimes.get(brokerId) ?? -Infinity) > now
    )
  }

  /**
   * Returns the unfenced broker whose session expired first, if any. Drops the expired sessions of
   * brokers that are already fenced.
   */
  nextExpired(state: MetadataState, now: number): number | undefined {
    const ended = [...this.#expiryTimes]
      .filter(([id, end]) => end <= now && !this.#awaitingResponse.has(id))
      .toSorted(([, a], [, b]) => a - b)
    for (const [id] of ended) {
      if (state.brokers.get(id)?.fenced === false) return id
      this.#expiryTimes.delete(id)
    }
    return undefined
  }

  /** Returns the monotonic time at which the next session expires, or Infinity if there is none. */
  nextExpiryTime(): number {
    let next = Infinity
    for (const [id, end] of this.#expiryTimes)
      if (end < next && !this.#awaitingResponse.has(id)) next = end
    return next
  }
}
