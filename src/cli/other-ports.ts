// The ports of `samsa start` besides those of Kafka. They are taken before the broker starts, and
// who connects to them waits: so each of them is there when the broker answers, which is all that
// `samsa ready` and health checks ask.
import type { BrokerConfig } from '../config/load.ts'
import { usageFailure } from '../config/start-failure.ts'
import type { Address } from '../net/network.ts'
import type { Logger } from '../telemetry/log.ts'
import { portNumber } from './configuration.ts'
import type { CommandContext } from './context.ts'
import type { Controlled } from './control.ts'
import type { RouteOptions } from './mqtt-routes.ts'
import type { OwnBroker } from './own-broker.ts'
import type { PortToken } from './port-token.ts'
import type { MqttDoor } from './start-mqtt.ts'

export interface PortOptions extends RouteOptions {
  readonly 'mqtt-port': string | undefined
  readonly 'control-port': string | undefined
}

export interface PortSurroundings {
  readonly context: CommandContext
  readonly config: BrokerConfig
  readonly log: Logger
  /** Of the ports that speak HTTP. */
  readonly token?: PortToken | undefined
}

export class OtherPorts {
  readonly #mqtt: MqttDoor | undefined
  readonly #control: Controlled | undefined
  readonly #own: OwnBroker | undefined

  private constructor({ mqtt, control, own }: Taken) {
    this.#mqtt = mqtt
    this.#control = control
    this.#own = own
  }

  /** Loads only what there is a port for. Rejects with StartFailure. */
  static async take(around: PortSurroundings, options: PortOptions): Promise<OtherPorts> {
    const control = await takeControl(around, options['control-port'])
    try {
      const hasDevices = options['mqtt-port'] !== undefined
      const own = hasDevices
        ? (control ?? (await import('./own-broker.ts')).ownBroker())
        : undefined
      return new OtherPorts({ mqtt: await takeMqtt(around, options, own), control, own })
    } catch (error) {
      await control?.stop()
      throw error
    }
  }

  /** Starts the broker where these ports need more of it than its listeners. */
  get startBroker(): OwnBroker['startBroker'] | undefined {
    return (this.#control ?? this.#own)?.startBroker
  }

  get mqtt(): Address | undefined {
    return this.#mqtt?.address
  }

  get control(): Address | undefined {
    return this.#control?.address
  }

  /** The broker has started, and `listener` is its one for clients. */
  async serve(listener: Address): Promise<void> {
    await this.#mqtt?.serve(listener)
    await this.#control?.serve(listener.port)
  }

  async stop(): Promise<void> {
    await this.#mqtt?.stop()
    await this.#control?.stop()
  }
}

interface Taken {
  readonly mqtt: MqttDoor | undefined
  readonly control: Controlled | undefined
  readonly own: OwnBroker | undefined
}

async function takeMqtt(
  { context, config, log }: PortSurroundings,
  options: PortOptions,
  own: OwnBroker | undefined,
): Promise<MqttDoor | undefined> {
  const port = options['mqtt-port']
  if (port === undefined || own === undefined) {
    const idle = options.route.length > 0 ? '--route' : options.routes && '--routes'
    if (idle) throw usageFailure(`${idle} needs --mqtt-port, the port to which devices connect.`)
    return undefined
  }
  const { takeMqttPort } = await import('./start-mqtt.ts')
  return takeMqttPort({ context, config, log, own }, portNumber('--mqtt-port', port), options)
}

async function takeControl(
  { config, token }: PortSurroundings,
  port: string | undefined,
): Promise<Controlled | undefined> {
  if (port === undefined) return undefined
  const { openControlled } = await import('./control.ts')
  // A container's own loopback is of no use to anyone.
  const host = config.get('samsa.container') ? '' : '127.0.0.1'
  return openControlled({ host, port: portNumber('--control-port', port) }, token?.text)
}
