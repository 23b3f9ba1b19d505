// The network as the server in a container sees it. The server listens on its container ports,
// and a published port receives the connections to a host port on loopback, whatever address the
// configuration names. With a relay, each listener also gets a loopback port for the connections of
// other containers. No other socket is opened, and outgoing connections fail.
import type { Clock } from '../../base/clock.ts'
import { codeOf } from '../../storage/fs/fs-error.ts'
import type { Address, Listening, Network, Socket, SocketEvents } from '../net/network.ts'
import { RestError } from '../net/rest/exchange.ts'
import type { Accept } from '../net/shared-port.ts'
import type { TlsListening } from '../net/tls-server.ts'
import { ContainerSocket } from './container-socket.ts'

interface RelayEndpoint {
  /** The name under which other containers reach the server. */
  readonly hostname: string
  /** Passes the connections to a container port on to a loopback port of the host. */
  expose(port: number, hostPort: number): Promise<void>
}

export class ContainerNetwork implements Network {
  readonly #host: Network
  readonly #clock: Clock
  /** The host's listeners, by container port. */
  readonly #publishedListeners = new Map<number, Listening>()
  /** The server's listeners, by container port. */
  readonly #listeners = new Map<number, { accept: Accept; tls: TlsListening | undefined }>()
  /** The host's listeners for the relay, by container port. */
  readonly #relayListeners = new Map<number, Listening>()
  readonly #sockets = new Set<ContainerSocket>()
  #relay: RelayEndpoint | undefined
  #isFrozen = false

  constructor(host: Network, clock: Clock) {
    this.#host = host
    this.#clock = clock
  }

  /**
   * Binds the host ports, because clients ask for them before the server starts. As with Docker's
   * proxy, a connection is accepted and closed while no server listens. Rejects with RestError.
   */
  async publish(ports: ReadonlyMap<number, number>): Promise<void> {
    for (const [port, hostPort] of ports) await this.#bind(port, hostPort)
  }

  /** Returns the host port of each published container port. */
  hostPorts(): [port: number, hostPort: number][] {
    return Array.from(this.#publishedListeners, ([port, { address }]) => [port, address.port])
  }

  /** Makes the current and future listeners available to other containers. */
  async relayThrough(relay: RelayEndpoint): Promise<void> {
    this.#relay = relay
    for (const [port, { tls }] of this.#listeners) await this.#bindForRelay(port, tls)
  }

  setFrozen(isFrozen: boolean): void {
    this.#isFrozen = isFrozen
    for (const socket of this.#sockets) {
      if (isFrozen) socket.freeze()
      else socket.thaw()
    }
  }

  isListening(port: number): boolean {
    return this.#listeners.has(port)
  }

  async listen(address: Address, accept: Accept, tls?: TlsListening): Promise<Listening> {
    const { port } = address
    const plain = this.#publishedListeners.get(port)
    // A listener gets its TLS settings when it is bound.
    if (plain !== undefined && tls !== undefined) {
      await plain.close()
      await this.#bind(port, plain.address.port, tls)
    }
    await this.#bindForRelay(port, tls)
    this.#listeners.set(port, { accept, tls })
    return {
      address,
      close: () => Promise.resolve(void this.#listeners.delete(port)),
      unref: () => undefined,
      renew: (changed) => {
        for (const bound of [this.#publishedListeners, this.#relayListeners])
          bound.get(port)?.renew?.(changed)
      },
    }
  }

  connect(
    { host, port }: Address,
    _events: SocketEvents,
    connected: (result: Socket | Error) => void,
  ): void {
    const error = new Error(`A container that Samsa serves cannot connect to ${host}:${port}`)
    this.#clock.endOfTurn(() => connected(Object.assign(error, { code: 'ENETUNREACH' })))
  }

  async close(): Promise<void> {
    const all = [...this.#publishedListeners.values(), ...this.#relayListeners.values()]
    if (this.#isFrozen) for (const socket of this.#sockets) socket.destroy()
    this.#relayListeners.clear()
    this.#publishedListeners.clear()
    await Promise.all(all.map((listening) => listening.close()))
  }

  #accept(port: number, socket: ContainerSocket): SocketEvents | undefined {
    if (this.#isFrozen) socket.freeze()
    const events = this.#listeners.get(port)?.accept(socket)
    if (events === undefined) return undefined
    this.#sockets.add(socket)
    return {
      bytes: (chunk) => events.bytes(chunk),
      drained: () => events.drained(),
      ended: () => (events.ended === undefined ? socket.end() : events.ended()),
      closed: (error) => {
        this.#sockets.delete(socket)
        // This runs the callbacks of any held output, which release its buffers.
        socket.thaw()
        events.closed(error)
      },
    }
  }

  async #bindForRelay(port: number, tls: TlsListening | undefined): Promise<void> {
    if (this.#relay === undefined) return
    // Without advertised.listeners, the broker advertises the local address of each connection.
    const local = { host: this.#relay.hostname, port }
    const accept: Accept = (socket) => this.#accept(port, new ContainerSocket(socket, local))
    const listening = await this.#host.listen({ host: '127.0.0.1', port: 0 }, accept, tls)
    await this.#relayListeners.get(port)?.close()
    this.#relayListeners.set(port, listening)
    await this.#relay.expose(port, listening.address.port)
  }

  async #bind(port: number, hostPort: number, tls?: TlsListening): Promise<void> {
    const accept: Accept = (socket) => this.#accept(port, new ContainerSocket(socket))
    try {
      const address = { host: 'localhost', port: hostPort }
      this.#publishedListeners.set(port, await this.#host.listen(address, accept, tls))
    } catch (error) {
      if (codeOf(error) === '') throw error
      throw new RestError(
        400,
        `Samsa cannot publish container port ${port} on localhost:${hostPort} ` +
          `(${codeOf(error)}). Free that port, or let Testcontainers choose one.`,
      )
    }
  }
}
