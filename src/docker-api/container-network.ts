// The network as the server in a container sees it. The server listens on its container ports,
// and a published port receives the connections to a host port on loopback, whatever address the
// configuration names. An unpublished port opens no socket, and outgoing connections fail.
import type { Clock } from '../../base/clock.ts'
import { codeOf } from '../../storage/fs/fs-error.ts'
import type { Address, Listening, Network, Socket, SocketEvents } from '../net/network.ts'
import { RestError } from '../net/rest/exchange.ts'
import type { Accept } from '../net/shared-port.ts'
import type { TlsListening } from '../net/tls-server.ts'

export class ContainerNetwork implements Network {
  readonly #host: Network
  readonly #clock: Clock
  /** The host's listeners, by container port. */
  readonly #published = new Map<number, Listening>()
  /** The server's listeners, by container port. */
  readonly #listeners = new Map<number, Accept>()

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
    return Array.from(this.#published, ([port, { address }]) => [port, address.port])
  }

  isListening(port: number): boolean {
    return this.#listeners.has(port)
  }

  async listen(address: Address, accept: Accept, tls?: TlsListening): Promise<Listening> {
    const { port } = address
    const plain = this.#published.get(port)
    // A listener gets its TLS settings when it is bound.
    if (plain !== undefined && tls !== undefined) {
      await plain.close()
      await this.#bind(port, plain.address.port, tls)
    }
    this.#listeners.set(port, accept)
    return {
      address,
      close: () => Promise.resolve(void this.#listeners.delete(port)),
      unref: () => undefined,
      renew: (changed) => this.#published.get(port)?.renew?.(changed),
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
    const all = [...this.#published.values()]
    this.#published.clear()
    await Promise.all(all.map((listening) => listening.close()))
  }

  async #bind(port: number, hostPort: number, tls?: TlsListening): Promise<void> {
    const accept: Accept = (socket) => this.#listeners.get(port)?.(socket)
    try {
      const address = { host: 'localhost', port: hostPort }
      this.#published.set(port, await this.#host.listen(address, accept, tls))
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
