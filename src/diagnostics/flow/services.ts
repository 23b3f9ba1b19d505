// Asks which local service is behind each new connection. The lookups run later and in batches, so
// no request waits for one.
//
// A connection that closes within one to four seconds is known only by its client ID.
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { Socket } from '../../net/network.ts'
import type { ServiceLookup } from '../../telemetry/services.ts'
import type { ConsumerListener } from '../consumers/events.ts'
import type { Peer } from '../consumers/peer.ts'

/**
 * A lookup takes 10 ms or more, so a short-lived client causes none, and the delay doubles while
 * connections keep arriving.
 */
const MIN_DELAY_MS = 1000
const MAX_DELAY_MS = 4000

export class ServiceFinder implements ConsumerListener {
  readonly #clock: Clock
  readonly #lookUp: ServiceLookup
  readonly #onDecided: (peer: Peer) => void
  /** Has only open connections, so max.connections limits it. */
  readonly #pendingPeers = new Map<Peer, { from: number; to: number }>()
  #runningLookup: Promise<void> = Promise.resolve()
  #delayMs = MIN_DELAY_MS
  #dueAt = -Infinity
  #alarm: Alarm | undefined

  constructor(clock: Clock, lookUp: ServiceLookup, onDecided: (peer: Peer) => void) {
    this.#clock = clock
    this.#lookUp = lookUp
    this.#onDecided = onDecided
  }

  connected(peer: Peer, { local, remote }: Socket): void {
    const isLocal = peer.host === 'localhost' || remote.host === local.host
    if (!isLocal || peer.isTool || peer.isOwn || peer.isUnchecked) return
    peer.isServicePending = true
    this.#pendingPeers.set(peer, { from: remote.port, to: local.port })
    if (this.#alarm !== undefined) return
    const isBusy = peer.openedAt - this.#dueAt < MIN_DELAY_MS
    this.#delayMs = isBusy ? Math.min(2 * this.#delayMs, MAX_DELAY_MS) : MIN_DELAY_MS
    this.#dueAt = peer.openedAt + this.#delayMs
    this.#alarm = this.#clock.at(this.#dueAt, () => {
      this.#alarm = undefined
      void this.flush()
    })
  }

  disconnected(peer: Peer): void {
    if (!this.#pendingPeers.delete(peer)) return
    this.#setService(peer, undefined)
    if (this.#pendingPeers.size > 0 || this.#alarm === undefined) return
    this.#alarm.cancel()
    this.#alarm = undefined
    this.#dueAt = -Infinity
  }

  /** Resolves when all current connections have been looked up. */
  flush(): Promise<void> {
    return (this.#runningLookup = this.#runningLookup.then(async () => {
      const peers = [...this.#pendingPeers.keys()]
      const connections = [...this.#pendingPeers.values()]
      if (peers.length === 0) return
      this.#pendingPeers.clear()
      // If the system does not tell, client IDs identify the clients.
      const services = await this.#lookUp(connections).catch(() => [])
      for (const [i, peer] of peers.entries()) this.#setService(peer, services[i])
    }))
  }

  #setService(peer: Peer, service: Peer['service']): void {
    peer.service = service
    peer.isServicePending = false
    this.#onDecided(peer)
  }
}
