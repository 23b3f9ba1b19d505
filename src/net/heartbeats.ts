// Tracks the connection over which each broker sends heartbeats to this controller. Only the newest
// connection counts. When a network partition heals, an older connection may still deliver stale
// heartbeats and then close.

export interface HeartbeatSource {
  /** A newer connection has a higher ID. */
  readonly id: number
  /** The ID of the broker for which this is the newest heartbeat connection, or -1. */
  heartbeatsOf: number
}

export class Heartbeats {
  readonly #newest = new Map<number, HeartbeatSource>()

  /**
   * Records a heartbeat from `brokerId` over `source`. Returns false if a newer connection has
   * replaced `source`.
   */
  record(brokerId: number, source: HeartbeatSource): boolean {
    if (source.heartbeatsOf === brokerId) return true
    const before = this.#newest.get(brokerId)
    if (before !== undefined && before.id > source.id) return false
    if (before !== undefined) before.heartbeatsOf = -1
    this.closed(source)
    source.heartbeatsOf = brokerId
    this.#newest.set(brokerId, source)
    return true
  }

  closed(source: HeartbeatSource): void {
    if (source.heartbeatsOf !== -1) this.#newest.delete(source.heartbeatsOf)
  }
}
