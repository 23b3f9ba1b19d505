// The non-Kafka ports of `samsa start`: MQTT, schema registry, REST proxy and control API. They are
// opened before the broker starts, and early connections wait. Health checks and `samsa ready` test
// only the broker, so these ports must accept connections by the time it responds.
import type { CommandTarget } from '../../client/printed-command.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { Address } from '../../net/network.ts'
import type { Logger } from '../../../base/logger.ts'
import { portNumber } from '../../config/port-number.ts'
import type { CommandContext } from '../shared/context.ts'
import { flowObserverLoader } from './findings.ts'
import type { ControlEndpoint } from './control-port.ts'
import type { OwnBroker } from './own-broker.ts'
import type { PortToken } from '../shared/port-token.ts'
import type { MqttEndpoint, MqttOptions } from './mqtt.ts'
import type { RegistryEndpoint } from './schema-registry.ts'
import type { Seeding } from './seed.ts'
import type { ProxyEndpoint } from './rest-proxy.ts'
import type { UsedIds } from './used-ids.ts'

export interface PortOptions extends MqttOptions {
  readonly 'mqtt-port': string | undefined
  readonly 'schema-registry-port'?: string | undefined
  readonly 'rest-port'?: string | undefined
  readonly 'control-port': string | undefined
}

export interface PortEnvironment {
  readonly context: CommandContext
  readonly config: BrokerConfig
  readonly log: Logger
  /** The password of the control port and the console. */
  readonly token?: PortToken | undefined
  readonly seeding?: Seeding | undefined
  readonly usedIds?: UsedIds | undefined
}

export class OtherPorts {
  readonly #mqtt: MqttEndpoint | undefined
  readonly #control: ControlEndpoint | undefined
  readonly #registry: RegistryEndpoint | undefined
  readonly #proxy: ProxyEndpoint | undefined
  readonly #ownBroker: OwnBroker | undefined
  readonly #seeding: Seeding | undefined
  readonly #opened: AsyncDisposableStack

  private constructor(
    { mqtt, control, registry, proxy, own, seeding }: OpenPorts,
    opened: AsyncDisposableStack,
  ) {
    this.#opened = opened
    this.#seeding = seeding
    this.#proxy = proxy
    this.#registry = registry
    this.#mqtt = mqtt
    this.#control = control
    this.#ownBroker = own
  }

  /**
   * Opens the requested ports, loading only the add-ons that they need. Rejects with StartFailure.
   */
  static async take(environment: PortEnvironment, options: PortOptions): Promise<OtherPorts> {
    await using opened = new AsyncDisposableStack()
    const control = await takeControl(environment, options['control-port'])
    opened.defer(() => control?.stop())
    const ports = [options['mqtt-port'], options['schema-registry-port'], options['rest-port']]
    const { seeding } = environment
    const hasClients = seeding !== undefined || ports.some((port) => port !== undefined)
    const own = hasClients
      ? (control ?? (await import('./own-broker.ts')).ownBroker(undefined, seeding?.network()))
      : undefined
    seeding?.attach(own!, environment.usedIds)
    const registry = await takeRegistry(environment, options['schema-registry-port'], own)
    opened.defer(() => registry?.stop())
    const proxy = await takeProxy(environment, options['rest-port'], own)
    opened.defer(() => proxy?.stop())
    const mqtt = await takeMqtt(environment, options, own)
    opened.defer(() => mqtt?.stop())
    return new OtherPorts({ mqtt, control, registry, proxy, own, seeding }, opened.move())
  }

  /** The function that starts the broker, if these ports need access to its internals. */
  get startBroker(): OwnBroker['startBroker'] | undefined {
    return (this.#control ?? this.#ownBroker)?.startBroker
  }

  get mqtt(): Address | undefined {
    return this.#mqtt?.address
  }

  get deviceUrls(): readonly string[] {
    return this.#mqtt?.deviceUrls ?? []
  }

  get control(): Address | undefined {
    return this.#control?.address
  }

  get registry(): RegistryEndpoint | undefined {
    return this.#registry
  }

  get mqttUrl(): string | undefined {
    return this.#mqtt?.url
  }

  /** The URL of the REST proxy. */
  get proxy(): string | undefined {
    return this.#proxy?.url
  }

  /**
   * Applies the seed and starts serving on all ports. Call it after the broker has started, with
   * the broker's client listener.
   */
  async serve(listener: Address, target: CommandTarget): Promise<void> {
    const registry = this.#registry?.serve(listener)
    if ((await this.#seeding?.run(listener, target, registry)) === false) {
      throw new StartFailure('Seeding was interrupted. Start again with the same seed to resume.')
    }
    const mqtt = await this.#mqtt?.serve(listener, target)
    this.#proxy?.serve(listener, registry)
    await this.#control?.serve(listener.port, registry, mqtt)
  }

  async stop(): Promise<void> {
    this.#seeding?.stop()
    await this.#opened.disposeAsync()
  }
}

interface OpenPorts {
  readonly mqtt: MqttEndpoint | undefined
  readonly control: ControlEndpoint | undefined
  readonly registry: RegistryEndpoint | undefined
  readonly proxy: ProxyEndpoint | undefined
  readonly own: OwnBroker | undefined
  readonly seeding: Seeding | undefined
}

async function takeRegistry(
  environment: PortEnvironment,
  port: string | undefined,
  own: OwnBroker | undefined,
): Promise<RegistryEndpoint | undefined> {
  if (port === undefined || own === undefined) return undefined
  const number = portNumber('--schema-registry-port', port)
  return (await import('./schema-registry.ts')).takeRegistryPort({ ...environment, own }, number)
}

async function takeProxy(
  environment: PortEnvironment,
  port: string | undefined,
  own: OwnBroker | undefined,
): Promise<ProxyEndpoint | undefined> {
  if (port === undefined || own === undefined) return undefined
  const number = portNumber('--rest-port', port)
  return (await import('./rest-proxy.ts')).takeProxyPort({ ...environment, own }, number)
}

async function takeMqtt(
  { context, config, log }: PortEnvironment,
  options: PortOptions,
  own: OwnBroker | undefined,
): Promise<MqttEndpoint | undefined> {
  const port = options['mqtt-port']
  if (port === undefined || own === undefined) return undefined
  const { takeMqttPort } = await import('./mqtt.ts')
  return takeMqttPort({ context, config, log, own }, portNumber('--mqtt-port', port), options)
}

async function takeControl(
  { context, config, token, seeding }: PortEnvironment,
  port: string | undefined,
): Promise<ControlEndpoint | undefined> {
  if (port === undefined) return undefined
  const { openControlEndpoint } = await import('./control-port.ts')
  // Listen on all interfaces in a container, whose loopback cannot be reached from outside.
  const host = config.get('samsa.container') ? '' : '127.0.0.1'
  const address = { host, port: portNumber('--control-port', port) }
  return openControlEndpoint(address, await flowObserverLoader(context)(), token?.text, seeding)
}
