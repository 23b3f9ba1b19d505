// Keeps the latest metrics that each client has pushed (KIP-714), undecoded until they are
// displayed. Clients send cumulative values, so earlier pushes are not needed.

export interface PushedMetrics {
  /** The client instance ID, which stays the same across connections. */
  readonly instanceId: string
  readonly clientId: string | null
  readonly software: string | null
  readonly host: string
  /** The wall-clock time of the push, in milliseconds. */
  readonly at: number
  /** The compression codec ID, as in record batches. 0 means none. */
  readonly compressionType: number
  readonly metrics: Uint8Array
}

/** The limit for all clients together. The client whose last push is oldest is evicted first. */
const MAX_BYTES = 8 * 1024 * 1024

export class ClientMetrics {
  /** Oldest push first. */
  readonly #pushed = new Map<string, PushedMetrics>()
  #bytes = 0

  add(pushed: PushedMetrics): void {
    this.forget(pushed.instanceId)
    this.#pushed.set(pushed.instanceId, pushed)
    this.#bytes += pushed.metrics.length
    for (const [instanceId] of this.#pushed) {
      if (this.#bytes <= MAX_BYTES) break
      this.forget(instanceId)
    }
  }

  /** Removes a client's metrics, for example when it terminates. */
  forget(instanceId: string): void {
    this.#bytes -= this.#pushed.get(instanceId)?.metrics.length ?? 0
    this.#pushed.delete(instanceId)
  }

  list(): PushedMetrics[] {
    return [...this.#pushed.values()]
  }
}
