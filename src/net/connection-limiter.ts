// Enforces max.connections and related limits across all listeners of a broker, like Apache Kafka's
// `ConnectionQuotas`. A client over the broker or listener limit waits until another client
// disconnects, unless the wait queue is full. A client over the limit for its address is rejected.
// Connections from other nodes do not wait for max.connections. The longest-idle client is
// disconnected to make room for them.
//
// If two per-host limits match the same IP address, Apache Kafka uses the limit that was read last.
// Samsa prefers a limit for the IP address to a limit for a hostname, and otherwise uses the lowest
// limit.
//
// If a limit on the connection creation rate would delay a connection by more than 30 s, Apache
// Kafka leaves the connection waiting in the operating system's backlog. Samsa rejects the
// connection.
import type { HostLimits, HostNames } from './host-names.ts'
import type { CloseCause } from './close-cause.ts'

/**
 * Extra file descriptors for connections between nodes, so that a node can connect even if clients
 * have used all the others.
 */
const RESERVED_NODE_DESCRIPTORS = 16

/** A connection that counts toward the limits. */
export interface CountedConnection {
  /** The monotonic time of the connection's last activity. */
  readonly lastActiveMs: number
  isServing(): boolean
  /** Closes the connection immediately and logs the reason. */
  reject(reason: string, cause: CloseCause): void
}

/** The current limits. They may change while connections are open. */
export interface ConnectionLimits {
  /** max.connections */
  readonly total: number
  /** `listener.name.<listener>.max.connections`, by listener. */
  readonly perListener?: ReadonlyMap<string, number>
  /** The listeners for traffic between nodes, to which `total` does not apply. */
  readonly internalListeners?: ReadonlySet<string>
  /** max.connections.per.ip, for addresses without an override. */
  readonly defaultPerHost: number
  readonly exceptions: HostLimits
  /** socket.listen.backlog.size: the number of clients that may wait for a connection slot. */
  readonly maxWaiting?: number
}

export interface Denial {
  readonly reason: string
  readonly cause: CloseCause
  /** True if the client may wait for another connection to close. False if it is rejected. */
  readonly isTemporary: boolean
}

/** An accepted client that is waiting for a connection slot. */
export interface WaitingClient {
  readonly host: string
  readonly listener: string
  /** Called with undefined when the client gets a slot, or with the reason why it is rejected. */
  onDecision(denial: Denial | undefined): void
}

export class ConnectionLimiter {
  readonly #limits: () => ConnectionLimits
  readonly #descriptors: number
  readonly #names: HostNames | undefined
  readonly #byHost = new Map<string, number>()
  readonly #byListener = new Map<string, number>()
  /** Each listener's set of connections, by listener name. The listeners own the sets. */
  readonly #connections = new Map<string, ReadonlySet<CountedConnection>>()
  /** The waiting clients in order of arrival. */
  readonly #waiting = new Set<WaitingClient>()
  #total = 0

  /**
   * `descriptors` is the number of file descriptors available for connections. Without `names`,
   * per-address overrides are ignored.
   */
  constructor(limits: () => ConnectionLimits, descriptors = Infinity, names?: HostNames) {
    this.#names = names
    this.#limits = limits
    this.#descriptors = descriptors
  }

  /** Registers a listener's live set of connections. */
  registerListener(listener: string, connections: ReadonlySet<CountedConnection>): void {
    this.#connections.set(listener, connections)
  }

  /** Resolves the host names in max.connections.per.ip.overrides. */
  async resolveHostNames(): Promise<void> {
    await this.#names?.prepare(this.#limits().exceptions)
  }

  /** Takes a connection slot, or returns the reason why none is available. */
  acquireSlot(host: string, listener: string): Denial | undefined {
    const limits = this.#limits()
    const denial = this.#denial(host, listener, limits)
    if (denial === undefined) {
      this.#byHost.set(host, (this.#byHost.get(host) ?? 0) + 1)
      this.#byListener.set(listener, (this.#byListener.get(listener) ?? 0) + 1)
      this.#total++
    }
    if (this.#total > limits.total) this.#closeExcess(limits)
    return denial
  }

  /** Adds a client to the wait queue. Returns false if the queue is full. */
  wait(client: WaitingClient): boolean {
    if (this.#waiting.size >= (this.#limits().maxWaiting ?? 0)) return false
    this.#waiting.add(client)
    return true
  }

  /** Removes a client from the wait queue. */
  cancelWait(client: WaitingClient): void {
    this.#waiting.delete(client)
  }

  releaseSlot(host: string, listener: string): void {
    const count = this.#byHost.get(host) ?? 0
    if (count > 1) this.#byHost.set(host, count - 1)
    else this.#byHost.delete(host)
    this.#byListener.set(listener, this.#byListener.get(listener)! - 1)
    this.#total--
    this.admitWaiting()
  }

  /** Admits waiting clients after a connection has closed or the limits have changed. */
  admitWaiting(): void {
    if (this.#waiting.size === 0) return
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const client of waiting) {
      const denial = this.acquireSlot(client.host, client.listener)
      if (denial?.isTemporary === true) this.#waiting.add(client)
      else client.onDecision(denial)
    }
  }

  total(): number {
    return this.#total
  }

  waiting(): number {
    return this.#waiting.size
  }

  #denial(host: string, listener: string, limits: ConnectionLimits): Denial | undefined {
    const { total, perListener, internalListeners, defaultPerHost, exceptions } = limits
    const reserve = internalListeners?.has(listener) === true ? RESERVED_NODE_DESCRIPTORS : 0
    if (this.#total + this.#waiting.size >= this.#descriptors + reserve) {
      const left = `allows only ${this.#descriptors} connections`
      const reason = `the open file limit of the process (ulimit -n) ${left}`
      return { reason, cause: 'file-limit', isTemporary: false }
    }
    const limit = perListener?.get(listener) ?? Infinity
    if ((this.#byListener.get(listener) ?? 0) >= limit) {
      const key = `listener.name.${listener.toLowerCase()}.max.connections`
      return limitDenial(`the limit of ${limit} connections (${key}) is reached`, true)
    }
    if (this.#total >= total && internalListeners?.has(listener) !== true) {
      return limitDenial(`the limit of ${total} connections (max.connections) is reached`, true)
    }
    const allowed = this.#names?.limitOf(host, exceptions) ?? defaultPerHost
    if ((this.#byHost.get(host) ?? 0) < allowed) return undefined
    return limitDenial(
      `the limit of ${allowed} connections from ${host} (max.connections.per.ip) is reached`,
      false,
    )
  }

  /**
   * Closes the longest-idle client connections until max.connections is met. There is an excess if
   * a node has connected while all slots were taken, or if the limit was lowered earlier.
   */
  #closeExcess({ total, internalListeners }: ConnectionLimits): void {
    const clients: CountedConnection[] = []
    let leaving = 0
    for (const [listener, connections] of this.#connections) {
      for (const connection of connections) {
        if (!connection.isServing()) leaving++
        else if (internalListeners?.has(listener) !== true) clients.push(connection)
      }
    }
    const excess = this.#total - leaving - total
    clients.sort((one, other) => one.lastActiveMs - other.lastActiveMs)
    for (const client of clients.slice(0, Math.max(0, excess))) {
      client.reject(
        `the limit of ${total} connections (max.connections) is exceeded, and this connection ` +
          'was idle the longest',
        'connection-limit',
      )
    }
  }
}

function limitDenial(reason: string, isTemporary: boolean): Denial {
  return { reason, cause: 'connection-limit', isTemporary }
}
