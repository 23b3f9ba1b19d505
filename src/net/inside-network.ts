// The network of brokers under test: clients of other processes come over TCP, the fixture itself
// and brokers of the same cluster through memory, so that what they ask needs no socket.
import type { Clock } from '../../base/clock.ts'
import { memoryNetwork } from './memory-network.ts'
import type { Address, Listening, Network, Socket, SocketEvents } from './network.ts'
import { HOST_PROGRAM } from './session.ts'
import type { TlsListening } from './tls-server.ts'

/** Listeners on ports below this one, those of controllers, are reached in this process only. */
const FIRST_OUTSIDE_PORT = 1024

type Accept = Parameters<Network['listen']>[1]

export class InsideNetwork {
  /** For the brokers: what they listen on is reached from both sides. */
  readonly outer: Network
  /** For clients in this process. */
  readonly inner: Network
  readonly #tcp: Network
  readonly #memory: Network
  readonly #firstOutsidePort: number
  readonly #sockets = new WeakSet<Socket>()
  /** By port. */
  readonly #listeners = new Map<number, Accept>()
  /** Also those of listeners that are closed. */
  readonly #usedPorts = new Set<number>()

  constructor(tcp: Network, clock: Clock, firstOutsidePort = FIRST_OUTSIDE_PORT) {
    this.#firstOutsidePort = firstOutsidePort
    this.#tcp = tcp
    this.#memory = memoryNetwork(clock, { principal: HOST_PROGRAM })
    this.outer = {
      ...(tcp.hostName !== undefined && { hostName: tcp.hostName }),
      ...(tcp.resolve !== undefined && { resolve: tcp.resolve.bind(tcp) }),
      listen: (address, accept, tls) => this.#listen(address, accept, tls),
      connect: (address, events, connected, tls) => {
        const network = this.#listeners.has(address.port) ? this.#memory : tcp
        network.connect(address, events, connected, tls)
      },
    }
    this.inner = {
      listen: (address, accept) => this.#memory.listen(address, accept),
      connect: ({ host, port }, events, connected) => {
        // What a broker advertises is the way for others. The port of a stopped broker never leads
        // to another one: the client would keep that connection for the wrong node.
        const isOwn = this.#usedPorts.has(port)
        const known = isOwn ? port : (this.#outsidePort() ?? port)
        this.#memory.connect({ host, port: known }, events, connected)
      },
    }
  }

  /** Whether a connection was made in this process, by the fixture or another broker. */
  isInside(socket: Socket): boolean {
    return this.#sockets.has(socket)
  }

  /** Takes a connection that came to a port of somebody else. */
  accept(socket: Socket, port = this.#outsidePort()): SocketEvents | undefined {
    return port === undefined ? undefined : this.#listeners.get(port)?.(socket)
  }

  #outsidePort(): number | undefined {
    return [...this.#listeners.keys()].find((port) => port >= this.#firstOutsidePort)
  }

  async #listen(address: Address, accept: Accept, tls?: TlsListening): Promise<Listening> {
    const isOutside = address.port === 0 || address.port >= this.#firstOutsidePort
    const tcp = isOutside ? await this.#tcp.listen(address, accept, tls) : undefined
    const { host, port } = tcp?.address ?? address
    const memory = await this.#memory.listen({ host, port }, (socket) => {
      this.#sockets.add(socket)
      return accept(socket)
    })
    this.#listeners.set(port, accept)
    this.#usedPorts.add(port)
    return {
      address: { host, port },
      close: async () => {
        this.#listeners.delete(port)
        await Promise.all([tcp?.close(), memory.close()])
      },
      unref: () => tcp?.unref(),
      renew: (changed) => tcp?.renew?.(changed),
    }
  }
}
