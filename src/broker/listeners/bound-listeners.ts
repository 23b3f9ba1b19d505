// Manages the listeners of one node and looks up their settings by name. Listeners are bound early
// so that their ports are known, but requests are read only once the node is ready. On shutdown
// they close before the logs do.
import type { Connection, ConnectionContext } from '../../net/connection.ts'
import type { ConnectionLimiter } from '../../net/connection-limiter.ts'
import type { GateOptions } from '../../net/gate.ts'
import type { HostNames } from '../../net/host-names.ts'
import { Listener } from '../../net/listener.ts'
import type { Network } from '../../net/network.ts'
import type { ConnectionQuotas } from '../quotas/connection-quotas.ts'
import type { ServerTls } from '../../net/tls-server.ts'
import type { Listener as ListenerConfig } from '../../config/listeners.ts'
import type { EndpointImage } from '../controller/image.ts'
import { registeredEndpoint } from './registered-endpoint.ts'
import type { BoundListener } from '../lifecycle/running.ts'
import type { ListenerSecurity } from './listener-security.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { bindFailure } from '../lifecycle/start-failures.ts'

export interface ListenerEnvironment {
  readonly config: BrokerConfig
  /** The TLS and SASL setup by listener name. Plaintext listeners have no entry. */
  readonly securityByListener: ReadonlyMap<string, ListenerSecurity>
  readonly network: Network
  readonly count: ConnectionLimiter
  readonly rates: ConnectionQuotas
  readonly context: ConnectionContext
  /** The timeout for a client's TLS handshake. */
  readonly handshakeMs: number
  /** Called whenever a connection closes. */
  readonly closed: (connection: Connection) => void
}

export class BoundListeners {
  /** Resolves the host names that appear in per-address connection limits. */
  readonly names: HostNames
  #env: ListenerEnvironment | undefined
  readonly #listeners: { readonly config: ListenerConfig; readonly listener: Listener }[] = []

  constructor(names: HostNames) {
    this.names = names
  }

  /** Binds all listeners. Throws StartFailure for the first listener that cannot be bound. */
  async bind(configs: readonly ListenerConfig[], env: ListenerEnvironment): Promise<void> {
    this.#env = env
    const movedByPort = configs.find((config) => !config.isController)
    for (const config of configs) {
      const { name, host, port } = config
      try {
        const security = env.securityByListener.get(name)
        const address = { host, port }
        const listener = await Listener.bind({
          ...this.gateOptions(name, config.isController),
          ...env,
          address,
          tls: security?.tls && { ...security.tls, patienceMs: env.handshakeMs },
          admit: (connection) => security?.admit(connection),
        })
        this.#listeners.push({ config, listener })
      } catch (error) {
        throw bindFailure(config, config === movedByPort, error, env.config)
      }
    }
  }

  /**
   * Returns the options that make a port's connections count toward the broker's connection limits.
   */
  gateOptions(name: string, isController = false): GateOptions {
    const { count, rates, context } = this.#env!
    return { name, count, context, pace: (host) => rates.arrived(host, name, isController) }
  }

  /** Resolves the host names in per-address connection limits. Never rejects. */
  async resolveNames(): Promise<void> {
    await Promise.all([this.#env?.count.resolveHostNames(), this.#env?.rates.resolveHostNames()])
  }

  /** Starts reading requests on the controller listeners or on the client listeners. */
  open(whose: 'controller' | 'clients'): void {
    for (const { config, listener } of this.#listeners) {
      if (config.isController === (whose === 'controller')) listener.open()
    }
  }

  /** Admits waiting connections after a configuration change, which may have raised the limits. */
  limitsChanged(): void {
    this.#env?.count.admitWaiting()
    // Until a new host name is resolved, the default limits apply to its addresses.
    void this.resolveNames()
  }

  /** Replaces the certificate that a listener presents to new connections. */
  replaceCertificate(name: string, tls: ServerTls): void {
    this.#listeners.find(({ config }) => config.name === name)?.listener.renew(tls)
  }

  /** Allows the process to exit while the listeners are still open. */
  unref(): void {
    for (const { listener } of this.#listeners) listener.unref()
  }

  /** Stops accepting connections. Resolves when all existing connections have closed. */
  async close(): Promise<void> {
    await Promise.all(this.#listeners.map(({ listener }) => listener.close()))
  }

  /** Returns the client ID of each connection from another process that has sent a request. */
  clientIds(): string[] {
    return this.#listeners
      .flatMap(({ listener }) => [...listener.connections])
      .filter(({ socket }) => socket.principal === undefined)
      .flatMap(({ clientId }) => clientId ?? [])
  }

  bound(): BoundListener[] {
    return this.#listeners.map(({ config, listener }) => ({
      name: config.name,
      ...listener.address(),
    }))
  }

  /**
   * Returns the endpoints to register in the metadata, for either the controller listeners or the
   * broker listeners. `ownHost` is the host name by which other nodes reach this node.
   */
  endpoints(ofController: boolean, ownHost?: string): EndpointImage[] {
    return this.#listeners
      .filter(({ config }) => config.isController === ofController)
      .map(({ config, listener }) => registeredEndpoint(config, listener.address().port, ownHost))
  }

  isController(name: string): boolean {
    return this.#listenerByName(name)?.isController === true
  }

  /** Whether the listener advertises to each client the address that the client connected to. */
  advertisesConnectionAddress(name: string): boolean {
    return this.#listenerByName(name)?.advertised === null
  }

  #listenerByName(name: string): ListenerConfig | undefined {
    return this.#listeners.find(({ config }) => config.name === name)?.config
  }
}
