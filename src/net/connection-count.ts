// Counts the connections of all listeners of a broker against max.connections and its like. As in
// Apache Kafka a client too many waits until another one leaves, and is refused only where its
// address has too many. Brokers and controllers do not wait for clients: one of these goes.
import type { HostLimits, HostNames } from './host-names.ts'

/** Descriptors that nodes may take beyond those for connections, which clients may have used up. */
const DESCRIPTORS_OF_NODES = 16

/** A connection that has a place. */
export interface Occupant {
  /** Monotonic time at which it was last heard of. */
  readonly lastActiveMs: number
  isServing(): boolean
  /** Closes at once, with a log line. */
  refuse(reason: string): void
}

/** As they are now: they may change while connections live. */
export interface ConnectionLimits {
  /** max.connections */
  readonly total: number
  /** `listener.name.<listener>.max.connections`, by listener. */
  readonly ofListeners?: ReadonlyMap<string, number>
  /** Listeners of the nodes among themselves, for which `total` is no limit. */
  readonly ofNodes?: ReadonlySet<string>
  /** max.connections.per.ip, where an address has no exception. */
  readonly usualPerHost: number
  readonly exceptions: HostLimits
  /** socket.listen.backlog.size: clients that may wait for a place. */
  readonly waiting?: number
}

export interface Denial {
  readonly reason: string
  /** Until somebody leaves; otherwise for good. */
  readonly isPassing: boolean
}

/** A client that was accepted and has no place yet. */
export interface Waiting {
  readonly host: string
  readonly listener: string
  /** It has a place now; or a reason why it gets none. */
  called(refusal: string | undefined): void
}

export class ConnectionCount {
  readonly #limits: () => ConnectionLimits
  readonly #descriptors: number
  readonly #names: HostNames | undefined
  readonly #byHost = new Map<string, number>()
  readonly #byListener = new Map<string, number>()
  /** By listener, whose sets these are. */
  readonly #connections = new Map<string, ReadonlySet<Occupant>>()
  /** In the order in which they came. */
  readonly #waiting = new Set<Waiting>()
  #total = 0

  /** `descriptors` are those that the process has for connections. Without `names` no address has
   * an exception. */
  constructor(limits: () => ConnectionLimits, descriptors = Infinity, names?: HostNames) {
    this.#names = names
    this.#limits = limits
    this.#descriptors = descriptors
  }

  /** Tells which connections a listener has, from now on. */
  watch(listener: string, connections: ReadonlySet<Occupant>): void {
    this.#connections.set(listener, connections)
  }

  /** Settles when the names among the exceptions are resolved. */
  async prepare(): Promise<void> {
    await this.#names?.prepare(this.#limits().exceptions)
  }

  /** Takes a place, or tells why there is none. */
  enter(host: string, listener: string): Denial | undefined {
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

  /** False where too many wait already. */
  wait(client: Waiting): boolean {
    if (this.#waiting.size >= (this.#limits().waiting ?? 0)) return false
    this.#waiting.add(client)
    return true
  }

  /** It does not wait any more. */
  forget(client: Waiting): void {
    this.#waiting.delete(client)
  }

  leave(host: string, listener: string): void {
    const count = this.#byHost.get(host) ?? 0
    if (count > 1) this.#byHost.set(host, count - 1)
    else this.#byHost.delete(host)
    this.#byListener.set(listener, this.#byListener.get(listener)! - 1)
    this.#total--
    this.callWaiting()
  }

  /** Somebody has left, or the limits are others. */
  callWaiting(): void {
    if (this.#waiting.size === 0) return
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const client of waiting) {
      const denial = this.enter(client.host, client.listener)
      if (denial?.isPassing === true) this.#waiting.add(client)
      else client.called(denial?.reason)
    }
  }

  total(): number {
    return this.#total
  }

  waiting(): number {
    return this.#waiting.size
  }

  #denial(host: string, listener: string, limits: ConnectionLimits): Denial | undefined {
    const { total, ofListeners, ofNodes, usualPerHost, exceptions } = limits
    const reserve = ofNodes?.has(listener) === true ? DESCRIPTORS_OF_NODES : 0
    if (this.#total + this.#waiting.size >= this.#descriptors + reserve) {
      const left = `leave ${this.#descriptors}`
      return forGood(`the open files that the process may have (ulimit -n) ${left}`)
    }
    const most = ofListeners?.get(listener) ?? Infinity
    if ((this.#byListener.get(listener) ?? 0) >= most) {
      const key = `listener.name.${listener.toLowerCase()}.max.connections`
      return { reason: `${key} is ${most}`, isPassing: true }
    }
    if (this.#total >= total && ofNodes?.has(listener) !== true) {
      return { reason: `max.connections is ${total}`, isPassing: true }
    }
    const allowed = this.#names?.limitOf(host, exceptions) ?? usualPerHost
    if ((this.#byHost.get(host) ?? 0) < allowed) return undefined
    return forGood(`max.connections.per.ip is ${allowed} for ${host}`)
  }

  /** A node came although all places were taken, or there are fewer than before: the clients go
   * that were silent for longest. */
  #closeExcess({ total, ofNodes }: ConnectionLimits): void {
    const clients: Occupant[] = []
    let leaving = 0
    for (const [listener, connections] of this.#connections) {
      for (const connection of connections) {
        if (!connection.isServing()) leaving++
        else if (ofNodes?.has(listener) !== true) clients.push(connection)
      }
    }
    const excess = this.#total - leaving - total
    clients.sort((one, other) => one.lastActiveMs - other.lastActiveMs)
    for (const client of clients.slice(0, Math.max(0, excess))) {
      client.refuse(`max.connections is ${total}, and it was silent for longest`)
    }
  }
}

function forGood(reason: string): Denial {
  return { reason, isPassing: false }
}
