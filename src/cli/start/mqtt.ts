// The MQTT port of `samsa start`: joins the running broker with the bridge, which is its client.
import { descriptorShares } from '../../broker/assembly/budgets.ts'
import { openMqttPort, type RunningMqttPort } from '../../addons/mqtt/port.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { StartFailure, usageFailure } from '../../config/start-failure.ts'
import type { Address, Network, Socket } from '../../net/network.ts'
import { PeerLog } from '../../net/peer-log.ts'
import type { TlsListening } from '../../net/tls-server.ts'
import type { Logger } from '../../../base/logger.ts'
import { type Accept, type Porter, sharedPorts } from '../../net/shared-port.ts'
import type { CommandContext } from '../context.ts'
import { guardingListener } from './entrance.ts'
import { mqttGuard } from './mqtt-guard.ts'
import { deadLetterTopicOf, type RouteOptions, routesOf } from '../mqtt/routes.ts'
import { type OwnBroker, toOwnCluster } from './own-broker.ts'
import { nameAndVersion } from '../version.ts'

export interface MqttDoor {
  readonly address: Address
  /** Serves the devices that have connected. `listener` is the broker's one for clients. */
  serve(listener: Address): Promise<void>
  stop(): Promise<void>
}

export interface MqttSurroundings {
  readonly context: CommandContext
  readonly config: BrokerConfig
  readonly log: Logger
  readonly own: OwnBroker
}

/** Devices may connect, and wait until there is a broker. Rejects with StartFailure. */
export async function takeMqttPort(
  { context, config, log, own }: MqttSurroundings,
  port: number,
  options: RouteOptions & { readonly 'mqtt-origin'?: readonly string[] },
): Promise<MqttDoor> {
  const routes = routesOf(context, options)
  const deadLetterTopic = deadLetterTopicOf(options)
  const origins = (options['mqtt-origin'] ?? []).map(originOf)
  const listener = guardingListener(config)
  const address = { host: listener?.host ?? '', port }
  const peers = new PeerLog(context.clock, (level, line) => log[level](line))
  const guard =
    listener === undefined
      ? undefined
      : mqttGuard(listener, {
          context,
          config,
          parts: () => own.parts(),
          refused: (host, why) => peers.line('warn', host, `a device at ${host} refused: ${why}`),
        })
  const network = await context.network()
  const accepting = deferred<Accept>()
  const waiting = waitingRoom(accepting.promise, config, context)
  const tls = guard?.tls && { ...guard.tls, patienceMs: config.get('samsa.login.timeout.ms') }
  const listening = await listenOn(sharedPorts(network, waiting), address, tls)
  let running: RunningMqttPort | undefined
  return {
    address: listening.address,
    async serve(forClients) {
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
        bootstrap: [here],
        prefersBootstrap: true,
        routes,
        deadLetterTopic,
        say: (level, message, facts) => log[level](message, facts),
      })
    },
    async stop() {
      // Whoever still waits is sent away.
      accepting.reject(new Error('the broker has not started'))
      await (running ?? { stop: () => listening.close() }).stop()
    },
  }
}

/** As a browser names the site. `null` is its name for files and sandboxed frames. */
function originOf(text: string): string {
  if (text === '*' || text === 'null') return text
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url !== undefined && url.host !== '' && !url.host.includes('*') && url.pathname.length <= 1) {
    return `${url.protocol}//${url.host}`.toLowerCase()
  }
  throw usageFailure(
    `--mqtt-origin is '${text}': allowed is a site such as https://example.com, or *.`,
  )
}

/** Until the broker counts them, devices must not take the descriptors with which it starts. */
function waitingRoom(
  served: Promise<Accept>,
  config: BrokerConfig,
  { fs }: CommandContext,
): Porter {
  const { connections } = descriptorShares(fs.descriptorLimit(), config.get('samsa.open.files.max'))
  const waiting = new Set<Socket>()
  return {
    async arrived(socket) {
      if (waiting.size >= connections) throw new Error('too many devices wait for the broker')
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
    if ((error as { code?: unknown }).code !== 'EADDRINUSE') throw error
    throw new StartFailure(`MQTT port ${address.port} is taken: choose another with --mqtt-port.`)
  }
}

interface Deferred<Value> {
  readonly promise: Promise<Value>
  readonly resolve: (value: Value) => void
  readonly reject: (error: Error) => void
}

function deferred<Value>(): Deferred<Value> {
  let resolve!: Deferred<Value>['resolve']
  let reject!: Deferred<Value>['reject']
  const promise = new Promise<Value>((fulfil, refuse) => {
    resolve = fulfil
    reject = refuse
  })
  // Nobody need be waiting.
  promise.catch(() => undefined)
  return { promise, resolve, reject }
}
