// The MQTT port of `samsa start`. It connects the MQTT bridge, as a client, to the broker in this
// process.
import { descriptorShares } from '../../broker/lifecycle/budgets.ts'
import { openMqttPort, type RunningMqttPort } from '../../addons/mqtt/port/port.ts'
import type { CommandTarget } from '../../client/printed-command.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { Address, Network, Socket } from '../../net/network.ts'
import type { TlsListening } from '../../net/tls-server.ts'
import type { Logger } from '../../../base/logger.ts'
import { type Accept, type ConnectionRouter, sharedPorts } from '../../net/shared-port.ts'
import { messageMaxBytesOf } from '../../addons/access/mqtt-settings.ts'
import { guardingListener, rejectionLogger } from '../../addons/access/port-access.ts'
import { addOnHost } from './add-on-host.ts'
import type { StartedMqtt } from '../../testing/brokers/started.ts'
import type { CommandContext } from '../shared/context.ts'
import { bracketIpv6 } from '../shared/hints.ts'
import { mqttGuard } from './mqtt-guard.ts'
import { deadLetterTopicOf, type RouteOptions, routesOf } from '../shared/servers/mqtt-routes.ts'
import { type OwnBroker, toOwnCluster, WILDCARDS } from './own-broker.ts'
import { nameAndVersion } from '../shared/version.ts'
import { deviceHosts, exposureWarning, parseMqttHost } from './mqtt-host.ts'
import { bindReason } from '../../net/denied-sockets.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'

export interface MqttOptions extends RouteOptions {
  readonly 'mqtt-host'?: string | undefined
  readonly 'mqtt-origin'?: readonly string[]
}

export interface MqttEndpoint {
  readonly address: Address
  /** The URL for clients on this machine. */
  readonly url: string
  /** The URLs for devices on the network. The list is empty without --mqtt-host. */
  readonly deviceUrls: readonly string[]
  /**
   * Starts serving devices, including those that are already waiting. `listener` is the broker's
   * client listener.
   */
  serve(listener: Address, target: CommandTarget): Promise<StartedMqtt>
  stop(): Promise<void>
}

export interface MqttEnvironment {
  readonly context: CommandContext
  readonly config: BrokerConfig
  readonly log: Logger
  readonly own: OwnBroker
}

/**
 * Opens the port. Devices can connect at once, but wait until the broker has started. Rejects with
 * StartFailure.
 */
export async function takeMqttPort(
  { context, config, log, own }: MqttEnvironment,
  port: number,
  options: MqttOptions,
): Promise<MqttEndpoint> {
  const routes = routesOf(context, options)
  const deadLetterTopic = deadLetterTopicOf(options)
  const origins = (options['mqtt-origin'] ?? []).map(originOf)
  const listener = guardingListener(config)
  const host = parseMqttHost(options['mqtt-host'])
  const address = { host: host ?? (listener ? addOnHost(config, listener) : 'localhost'), port }
  const rejected = rejectionLogger(context.clock, log, 'an MQTT client')
  const guard =
    listener && mqttGuard(listener, { context, config, rejected, parts: () => own.parts() })
  const network = await context.network()
  const accepting = Promise.withResolvers<Accept>()
  // Avoid an unhandled rejection if nothing awaits the promise.
  accepting.promise.catch(() => undefined)
  const waiting = pendingConnectionQueue(accepting.promise, config, context)
  const tls = guard?.tls && { ...guard.tls, patienceMs: config.get('samsa.login.timeout.ms') }
  const listening = await listenOn(sharedPorts(network, waiting), address, tls)
  const urlAt = (at: string): string => urlOf({ ...listening.address, host: at }, tls !== undefined)
  const deviceUrls = deviceHosts(host, context.machine).map(urlAt)
  const warning = exposureWarning(deviceUrls, guard, config)
  if (warning !== undefined) log.warn(warning)
  let running: RunningMqttPort | undefined
  return {
    address: listening.address,
    url: urlAt(address.host),
    deviceUrls,
    async serve(forClients, target) {
      const { here, connect } = toOwnCluster(own, config, forClients)
      if (listener !== undefined) {
        own?.parts()?.certificates?.watch(listener.name, (tls) => listening.renew?.(tls))
      }
      running = await openMqttPort({
        network: {
          connect,
          listen: (_, accept) => {
            accepting.resolve(accept)
            return Promise.resolve(listening)
          },
        },
        clock: context.clock,
        random: context.random,
        address,
        nodeId: own.parts()!.id,
        version: nameAndVersion(),
        origins,
        guard,
        messageMaxBytes: () => messageMaxBytesOf(own.parts()!),
        bootstrap: [here],
        prefersBootstrap: true,
        target,
        routes,
        deadLetterTopic,
        log: (level, message, facts) => log[level](message, facts),
      })
      return { url: urlAt(address.host), server: running, accept: await accepting.promise }
    },
    async stop() {
      // Disconnect the devices that are still waiting for the broker to start.
      accepting.reject(new Error('the broker has not started'))
      await (running ?? { stop: () => listening.close() }).stop()
    },
  }
}

function urlOf({ host, port }: Address, hasTls: boolean): string {
  return `${hasTls ? 'mqtts' : 'mqtt'}://${WILDCARDS.includes(host) ? 'localhost' : bracketIpv6(host)}:${port}`
}

/**
 * Normalizes a URL to the form of an Origin header. Browsers send `null` for local files and
 * sandboxed frames.
 */
export function originOf(text: string): string {
  if (text === '*' || text === 'null') return text
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url !== undefined && url.host !== '' && !url.host.includes('*') && url.pathname.length <= 1) {
    return `${url.protocol}//${url.host}`.toLowerCase()
  }
  throw usageFailure(
    `Invalid value '${text}' for --mqtt-origin: expected an origin such as ` +
      'https://example.com, or *.',
  )
}

/**
 * Holds devices until the broker has started. Their number is limited, so that they cannot use up
 * the file descriptors that the broker needs.
 */
function pendingConnectionQueue(
  served: Promise<Accept>,
  config: BrokerConfig,
  { fs }: CommandContext,
): ConnectionRouter {
  const { connections } = descriptorShares(fs.descriptorLimit(), config.get('samsa.open.files.max'))
  const waiting = new Set<Socket>()
  return {
    async arrived(socket) {
      if (waiting.size >= connections)
        throw new Error('too many MQTT clients are waiting for the broker to start')
      waiting.add(socket)
      return served.finally(() => waiting.delete(socket))
    },
    left: (socket) => void waiting.delete(socket),
  }
}

async function listenOn(
  network: Network,
  address: Address,
  tls: TlsListening | undefined,
): ReturnType<Network['listen']> {
  try {
    return await network.listen(address, () => undefined, tls)
  } catch (error) {
    const code = codeOf(error)
    if (code === '' || error instanceof StartFailure) throw error
    const problem =
      code === 'EADDRINUSE'
        ? 'is already in use'
        : `cannot listen on ${address.host || '*'}: ${bindReason(error)}`
    const advice = ['EADDRINUSE', 'EACCES'].includes(code)
      ? 'Choose another port with --mqtt-port'
      : 'Pass an address of this machine to --mqtt-host, or 0.0.0.0 for all of them'
    throw new StartFailure(`MQTT port ${address.port} ${problem}. ${advice}.`, EXIT_FAILURE, error)
  }
}
