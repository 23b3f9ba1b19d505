// The listeners of one broker: bound before it is ready, so that their ports are known, read when
// it is, and closed first. Owns what the configuration says of each by its name.
import type { Connection, ConnectionContext } from '../../net/connection.ts'
import type { ConnectionCount } from '../../net/connection-count.ts'
import type { GateOptions } from '../../net/gate.ts'
import type { HostNames } from '../../net/host-names.ts'
import { Listener } from '../../net/listener.ts'
import type { Network } from '../../net/network.ts'
import type { ConnectionRates } from '../quotas/connection-rates.ts'
import type { ServerTls } from '../../net/tls-server.ts'
import type { Listener as ListenerConfig } from '../../config/listeners.ts'
import type { EndpointImage } from '../controller/image.ts'
import { registeredEndpoint } from './registered-endpoint.ts'
import type { BoundListener } from './running.ts'
import type { Door } from './listener-security.ts'
import { bindFailure } from './start-failures.ts'

export interface ListenerSurroundings {
  /** By listener; a plain one has none. */
  readonly doors: ReadonlyMap<string, Door>
  readonly network: Network
  readonly count: ConnectionCount
  readonly rates: ConnectionRates
  readonly context: ConnectionContext
  /** Time that a client has for its TLS handshake. */
  readonly handshakeMs: number
  /** Told of every connection that has closed. */
  readonly closed: (connection: Connection) => void
}

export class BoundListeners {
  /** Of the limits of addresses. */
  readonly names: HostNames
  #around: ListenerSurroundings | undefined
  readonly #listeners: { readonly config: ListenerConfig; readonly listener: Listener }[] = []

  constructor(names: HostNames) {
    this.names = names
  }

  /** Throws StartFailure for the first that cannot be bound. */
  async bind(configs: readonly ListenerConfig[], around: ListenerSurroundings): Promise<void> {
    this.#around = around
    const movedByPort = configs.find((config) => !config.isController)
    for (const config of configs) {
      const { name, host, port } = config
      try {
        const door = around.doors.get(name)
        const address = { host, port }
        const listener = await Listener.bind({
          ...this.gateOptions(name, config.isController),
          ...around,
          address,
          tls: door?.tls && { ...door.tls, patienceMs: around.handshakeMs },
          admit: (connection) => door?.admit(connection),
        })
        this.#listeners.push({ config, listener })
      } catch (error) {
        throw bindFailure(config, config === movedByPort, error)
      }
    }
  }

  /** For a port whose connections count with those of the listeners. */
  gateOptions(name: string, isController = false): GateOptions {
    const { count, rates, context } = this.#around!
    return { name, count, context, pace: (host) => rates.arrived(host, name, isController) }
  }

  /** Settles when the names in the limits of addresses are resolved. Never rejects. */
  async resolveNames(): Promise<void> {
    await Promise.all([this.#around?.count.prepare(), this.#around?.rates.prepare()])
  }

  /** Reads what those of that kind were sent. */
  open(whose: 'controller' | 'clients'): void {
    for (const { config, listener } of this.#listeners) {
      if (config.isController === (whose === 'controller')) listener.open()
    }
  }

  /** The configuration may allow more connections than before. */
  limitsChanged(): void {
    this.#around?.count.callWaiting()
    // Until a new name is resolved, its addresses have the usual limits.
    void this.resolveNames()
  }

  /** The certificate for new connections. */
  renew(name: string, tls: ServerTls): void {
    this.#listeners.find(({ config }) => config.name === name)?.listener.renew(tls)
  }

  /** The process may end although they listen. */
  unref(): void {
    for (const { listener } of this.#listeners) listener.unref()
  }

  /** Nothing is accepted from now on; resolves when everybody has gone. */
  async close(): Promise<void> {
    await Promise.all(this.#listeners.map(({ listener }) => listener.close()))
  }

  bound(): BoundListener[] {
    return this.#listeners.map(({ config, listener }) => ({
      name: config.name,
      ...listener.address(),
    }))
  }

  /** As the metadata is to name them: those of the controller, or the others. `ownHost` is how
   * other nodes call this one. */
  endpoints(ofController: boolean, ownHost?: string): EndpointImage[] {
    return this.#listeners
      .filter(({ config }) => config.isController === ofController)
      .map(({ config, listener }) => registeredEndpoint(config, listener.address().port, ownHost))
  }

  isController(name: string): boolean {
    return this.#named(name)?.isController === true
  }

  /** Clients are told the address that they connected to. */
  answersByConnection(name: string): boolean {
    return this.#named(name)?.advertised === null
  }

  #named(name: string): ListenerConfig | undefined {
    return this.#listeners.find(({ config }) => config.name === name)?.config
  }
}
