// The schema registry of `samsa start`. It is a client of the broker in this process, and
// authenticates callers in the same way as the broker's listener.
import type { BrokerInternals } from '../../broker/broker.ts'
import type { Listener } from '../../config/listeners.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { Address } from '../../net/network.ts'
import type { RestGuard } from '../../net/rest/port.ts'
import { PasswordLogin } from '../../security/password-login.ts'
import type { Registry } from '../../addons/registry/registry.ts'
import { catalogControlsOf, type StartedRegistry } from '../../addons/registry/started-registry.ts'
import {
  guardingListener,
  registryGuard,
  rejectionLogger,
} from '../../addons/access/port-access.ts'
import { addOnHost } from './add-on-host.ts'
import type { PortEnvironment } from './other-ports.ts'
import { type OwnBroker, toOwnCluster } from './own-broker.ts'
import { startRegistry, takePort, REGISTRY_DEFAULTS } from '../shared/servers/registry-parts.ts'
import { isWildcard, localUrl } from '../shared/servers/rest-ports.ts'
import { storedTls } from '../shared/stored-tls.ts'

export interface RegistryEndpoint {
  readonly url: string
  readonly needsLogin: boolean
  /** Starts serving requests, including queued ones. `listener` is the broker's client listener. */
  serve(listener: Address): StartedRegistry
  /** Call it after `serve`. Returns undefined if the console can use `url`. */
  openForConsole(): Promise<string | undefined>
  stop(): Promise<void>
}

type AddOnEnvironment = PortEnvironment & { readonly own: OwnBroker }

const OPTION = '--schema-registry-port'

/**
 * Opens the port. Clients can connect at once, but wait until the broker has started. Rejects with
 * StartFailure.
 */
export async function takeRegistryPort(
  environment: AddOnEnvironment,
  number: number,
): Promise<RegistryEndpoint> {
  const { context, config, log, own } = environment
  const listener = guardingListener(config)
  if (listener === undefined)
    throw usageFailure(`${OPTION} requires a broker, but this node is only a controller.`)
  const network = await context.network()
  const usedIds = await environment.usedIds?.schemas()
  const rejected = rejectionLogger(context.clock, log, 'a schema registry client')
  const guarded = { context, config, rejected, parts: () => own.parts() }
  const guard = registryGuard(listener, guarded, OPTION)
  const scheme = guard.tls === undefined ? 'http' : 'https'
  const address = { host: addOnHost(config, listener), port: number }
  const ownName = network.hostName
  const options = { network, clock: context.clock, log, address, guard, ownName }
  const port = await takePort(options, OPTION)
  const bound = { host: address.host, port: port.listening.address.port }
  const url = localUrl(scheme, bound)
  let registry: Registry | undefined
  let forConsole: typeof port | undefined
  const stop = async (): Promise<void> => {
    await Promise.all([port.close(), forConsole?.close()])
    await registry?.close()
  }
  return {
    url,
    needsLogin: listener.protocol.startsWith('SASL'),
    serve(forClients) {
      const parts = own.parts()!
      parts.certificates?.watch(listener.name, (tls) => port.listening.renew?.(tls))
      const { here, connect } = toOwnCluster(own, config, forClients)
      const toCluster = { connect, listen: network.listen.bind(network) }
      const host = isWildcard(bound.host) ? hostForOtherNodes(parts, listener, ownName) : bound.host
      const started = startRegistry(
        context,
        { network: toCluster, bootstrap: [here], prefersBootstrap: true },
        {
          ...REGISTRY_DEFAULTS,
          like: config.get('samsa.like'),
          log,
          network,
          usedIds,
          identity: { scheme, host, port: bound.port, isEligible: true },
          tls: () => ({
            checksHost: true,
            trusted: undefined,
            ...(guard.tls && storedTls(context, config, listener.name)),
          }),
        },
      ).registry
      registry = started
      const serve = started.serve.bind(started)
      port.serve(environment.seeding?.afterSchemas(serve) ?? serve)
      const accept = port.accept.bind(port)
      return { url, port: bound.port, serve, accept, stop, ...catalogControlsOf(started) }
    },
    async openForConsole() {
      if (listener.protocol === 'PLAINTEXT') return undefined
      const secret = Buffer.from(context.random.bytes(16)).toString('hex')
      forConsole = await takePort({ ...options, ...consoleAccess(secret, environment) }, OPTION)
      forConsole.serve(registry!.serve.bind(registry))
      return `http://console:${secret}@127.0.0.1:${forConsole.listening.address.port}`
    },
    stop,
  }
}

/** The console has no Kafka user and no certificate, so it reads through a port of its own. */
function consoleAccess(secret: string, { context }: AddOnEnvironment) {
  const users = { plain: new Map([['console', secret]]), scram: new Map() }
  const login = new PasswordLogin(users, context.random)
  const identify: RestGuard['identify'] = ({ username = '', password = '' }) =>
    login.isValidPassword(username, password) ? { mayWrite: () => false } : undefined
  return { address: { host: '127.0.0.1', port: 0 }, guard: { tls: undefined, identify } }
}

/**
 * Returns the host name at which the registries of other nodes reach this one. A broker in a
 * container often advertises localhost on one listener and its real name on another.
 */
function hostForOtherNodes(
  { id, metadata }: BrokerInternals,
  { name }: Listener,
  ownName = 'localhost',
): string {
  const endpoints = metadata.image().brokers.get(id)?.endpoints
  const hosts = [endpoints?.get(name), ...(endpoints?.values() ?? [])].map((one) => one?.host ?? '')
  const isLocal = (host: string): boolean => /^(localhost|::1|127\..*)$/.test(host)
  return hosts.find((host) => !isWildcard(host) && !isLocal(host)) ?? hosts.find(isLocal) ?? ownName
}
