// Which brokers the active controller has heard of lately. Soft state of the controller machine: a
// new leader cannot know what its predecessor heard, and gives every broker the time of a session.
// A broker that waits for the answer to its heartbeat says nothing until it comes: that time does
// not count, or a controller that could not commit for a while would fence everybody afterwards.
import type { MetadataState } from './state.ts'

export interface SessionLimits {
  /** broker.session.timeout.ms; Infinity where nobody has to tell that it lives. */
  readonly sessionMs: number
  /** A process whose connection was closed connects again at once, if it lives. */
  readonly reconnectMs: number
  /** The only controller's own broker: it lives as long as this process. */
  readonly ownBroker?: number | undefined
}

export class BrokerSessions {
  /** Monotonic time at which a broker is taken for dead, by its id. */
  readonly #ends = new Map<number, number>()
  /** Of brokers that stop, by id: the end of the log when their leaderships had been moved. */
  readonly #leftAt = new Map<number, number>()
  /** Brokers whose last heartbeat is not answered yet. */
  readonly #waiting = new Set<number>()
  readonly #limits: SessionLimits

  constructor(limits: SessionLimits) {
    this.#limits = limits
  }

  /** This node became the active controller after `predecessor`, whose node has most likely ended
   * or stands still: its broker is not waited for longer than for one that connects again. */
  begin(state: MetadataState, now: number, predecessor: number): void {
    for (const { id, fenced } of state.brokers.values()) if (!fenced) this.heard(id, now)
    this.disconnected(predecessor, now)
  }

  /** The broker has sent a heartbeat, and sends no more before `answered`. */
  asked(brokerId: number, now: number): void {
    this.heard(brokerId, now)
    this.#waiting.add(brokerId)
  }

  answered(brokerId: number, now: number): void {
    if (this.#waiting.delete(brokerId)) this.heard(brokerId, now)
  }

  heard(brokerId: number, now: number): void {
    const { sessionMs, ownBroker } = this.#limits
    this.#ends.set(brokerId, brokerId === ownBroker ? Infinity : now + sessionMs)
  }

  /** The connection over which the broker told that it lives was closed by its side. */
  disconnected(brokerId: number, now: number): void {
    this.#waiting.delete(brokerId)
    const end = this.#ends.get(brokerId)
    if (end !== undefined) this.#ends.set(brokerId, Math.min(end, now + this.#limits.reconnectMs))
  }

  /** The broker stops, and the records up to `endOffset` say who leads in its place. */
  leaves(brokerId: number, endOffset: number): void {
    this.#leftAt.set(brokerId, endOffset)
  }

  /** Every broker that serves has the records which say that this one does not lead any more. */
  isNoticed(
    { brokers }: MetadataState,
    brokerId: number,
    fetchedEnd: (brokerId: number) => number,
  ): boolean {
    const endOffset = this.#leftAt.get(brokerId) ?? 0
    for (const { id, fenced, inControlledShutdown } of brokers.values()) {
      if (!fenced && !inControlledShutdown && fetchedEnd(id) < endOffset) return false
    }
    return true
  }

  isAlive(brokerId: number, now: number): boolean {
    return this.#waiting.has(brokerId) || (this.#ends.get(brokerId) ?? -Infinity) > now
  }

  /** The broker that was silent for the longest time, of those that serve as far as the metadata
   * says. Forgets those that are fenced already. */
  nextSilent(state: MetadataState, now: number): number | undefined {
    const ended = [...this.#ends]
      .filter(([id, end]) => end <= now && !this.#waiting.has(id))
      .toSorted(([, a], [, b]) => a - b)
    for (const [id] of ended) {
      if (state.brokers.get(id)?.fenced === false) return id
      this.#ends.delete(id)
    }
    return undefined
  }

  /** Monotonic time at which a session ends next, Infinity when there is none. */
  nextEnd(): number {
    let next = Infinity
    for (const [id, end] of this.#ends) if (end < next && !this.#waiting.has(id)) next = end
    return next
  }
}
