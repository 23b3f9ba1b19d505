// Lets several brokers share one port. Each connection is paused until it is known which broker
// takes it.
import type { Listening, Network, Socket, SocketEvents } from './network.ts'

export type Accept = Parameters<Network['listen']>[1]

export interface ConnectionRouter {
  /**
   * Resolves to the accept callback of the broker that takes the connection, or to undefined for
   * the broker that listens on the port. If it rejects, the connection is closed.
   */
  arrived(socket: Socket): Promise<Accept | undefined>
  left(socket: Socket): void
}

/** Wraps `inner` so that its listeners ask `router` where to route each connection. */
export function sharedPorts(inner: Network, router: ConnectionRouter): Network {
  return {
    ...(inner.resolve !== undefined && { resolve: inner.resolve.bind(inner) }),
    listen: (address, accept, tls): Promise<Listening> =>
      inner.listen(address, (socket) => new RoutedConnection(socket, accept, router), tls),
    connect: (address, events, connected, tls) => inner.connect(address, events, connected, tls),
  }
}

/**
 * Wraps `inner` so that its ports stay bound until `release` is called. Closing a listener only
 * stops it from accepting connections, and the next listener on the same port reuses the bound
 * socket.
 */
export function keptPorts(inner: Network): Network & { release(): Promise<void> } {
  const ports = new Map<number, { readonly listening: Listening; accept: Accept | undefined }>()
  return {
    ...(inner.resolve !== undefined && { resolve: inner.resolve.bind(inner) }),
    listen: async (address, accept, tls) => {
      const listening: Listening =
        ports.get(address.port)?.listening ??
        (await inner.listen(address, (socket) => ports.get(port)?.accept?.(socket), tls))
      const { port } = listening.address
      const kept = { listening, accept: accept as Accept | undefined }
      ports.set(port, kept)
      return {
        address: listening.address,
        close: () => {
          kept.accept = undefined
          return Promise.resolve()
        },
        unref: () => listening.unref(),
        renew: (changed) => listening.renew?.(changed),
      }
    },
    connect: (address, events, connected, tls) => inner.connect(address, events, connected, tls),
    release: async () => {
      await Promise.all(Array.from(ports.values(), ({ listening }) => listening.close()))
      ports.clear()
    },
  }
}

/** Pauses a connection until `router` has chosen who accepts it. */
export class RoutedConnection implements SocketEvents {
  readonly #socket: Socket
  readonly #router: ConnectionRouter
  #broker: SocketEvents | undefined
  #isClosed = false

  constructor(socket: Socket, accept: Accept, router: ConnectionRouter) {
    this.#socket = socket
    this.#router = router
    socket.pause()
    void router.arrived(socket).then(
      (chosen) => this.#pass(chosen ?? accept),
      () => socket.destroy(),
    )
  }

  #pass(accept: Accept): void {
    if (this.#isClosed) return
    // Resume before the broker gets the socket, because the broker may pause it again.
    this.#socket.resume()
    this.#broker = accept(this.#socket)
    if (this.#broker === undefined) this.#socket.destroy()
  }

  bytes(chunk: Buffer): void {
    this.#broker?.bytes(chunk)
  }

  drained(): void {
    this.#broker?.drained()
  }

  ended(): void {
    if (this.#broker?.ended === undefined) this.#socket.end()
    else this.#broker.ended()
  }

  closed(error: Error | null): void {
    this.#isClosed = true
    this.#router.left(this.#socket)
    this.#broker?.closed(error)
  }
}
