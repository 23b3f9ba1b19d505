// Accepts and tracks the connections of one named listener. It binds before the broker is ready, so
// that the actual port is known when port 0 is configured, but it reads nothing until open() is
// called.
import type { Alarm } from '../../base/clock.ts'
import { Connection } from './connection.ts'
import type { ConnectionContext } from './connection.ts'
import { ConnectionGate, type GateOptions } from './gate.ts'
import type { Address, Listening, Network, Socket } from './network.ts'
import type { ServerTls, TlsListening } from './tls-server.ts'

/** How long close() waits for peers to receive their last responses before it disconnects them. */
export const CLOSE_GRACE_MS = 2000

export interface ListenerOptions extends GateOptions {
  readonly address: Address
  readonly network: Network
  readonly context: ConnectionContext
  /** The TLS settings. Without them, connections are not encrypted. */
  readonly tls?: TlsListening | undefined
  /**
   * Called for each connection after its TLS handshake, if any, and before any request is read.
   * In-process connections that already have a principal are skipped.
   */
  readonly admit?: (connection: Connection) => void
  /** Called for every connection that has closed. */
  readonly closed?: (connection: Connection) => void
}

type State = 'bound' | 'open' | 'closing' | 'closed'

export class Listener {
  readonly name: string
  readonly connections = new Set<Connection>()
  readonly #options: ListenerOptions
  readonly #gate: ConnectionGate
  #state: State = 'bound'
  #listening: Listening | null = null
  #emptied: (() => void) | null = null

  private constructor(options: ListenerOptions) {
    this.name = options.name
    this.#options = options
    this.#gate = new ConnectionGate(options, this.connections, (socket, left) =>
      this.#serve(socket, left),
    )
  }

  /** Binds the port. Rejects with an error that has Node's `code`, such as EADDRINUSE. */
  static async bind(options: ListenerOptions): Promise<Listener> {
    const listener = new Listener(options)
    const { network, address, tls } = options
    const accept = (socket: Socket) => listener.#gate.accept(socket)
    listener.#listening = await network.listen(address, accept, tls)
    return listener
  }

  /** Returns the configured host and the port that was actually bound. */
  address(): Address {
    return this.#listening!.address
  }

  /** Allows the process to exit while the listener is open. */
  unref(): void {
    this.#listening?.unref()
  }

  renew(tls: ServerTls): void {
    this.#listening?.renew?.(tls)
  }

  /** Starts serving requests, including those of peers that connected earlier. */
  open(): void {
    if (this.#state !== 'bound') return
    this.#state = 'open'
    for (const connection of this.connections) connection.socket.resume()
  }

  /**
   * Stops accepting connections, lets pending requests complete, and then closes. The caller must
   * complete its parked requests, before or after this call. Connections that take too long are
   * closed by force.
   */
  async close(): Promise<void> {
    if (this.#state === 'closing' || this.#state === 'closed') return
    this.#state = 'closing'
    const closed = this.#listening!.close()
    for (const connection of this.connections) connection.stop()
    this.#gate.close()
    await this.#whenEmpty()
    await closed
    this.#state = 'closed'
  }

  #whenEmpty(): Promise<void> {
    if (this.connections.size === 0) return Promise.resolve()
    const { clock } = this.#options.context
    return new Promise((resolve) => {
      const grace: Alarm = clock.at(clock.monotonic() + CLOSE_GRACE_MS, () => {
        for (const connection of this.connections) connection.socket.destroy()
      })
      this.#emptied = () => {
        grace.cancel()
        resolve()
      }
    })
  }

  #serve(socket: Socket, left: () => void): Connection {
    const { context, name, admit } = this.#options
    const connection = new Connection(socket, name, context)
    this.connections.add(connection)
    if (socket.principal !== undefined) connection.principal = socket.principal
    else if (socket.whenSecured === undefined) admit?.(connection)
    else socket.whenSecured(() => admit?.(connection))
    connection.whenClosed(() => {
      this.connections.delete(connection)
      this.#options.closed?.(connection)
      if (this.connections.size === 0) this.#emptied?.()
      left()
    })
    if (this.#state === 'bound') socket.pause()
    return connection
  }
}
