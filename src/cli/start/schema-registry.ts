// The schema registry of `samsa start`: a client of the running broker, whose port is open to those
// to whom the broker's listener is.
import type { BrokerInternals } from '../../broker/broker.ts'
import type { Listener } from '../../config/listeners.ts'
import { usageFailure } from '../../config/start-failure.ts'
import { javaAddress } from '../../net/java-address.ts'
import type { Address } from '../../net/network.ts'
import { PeerLog } from '../../net/peer-log.ts'
import type { Registry } from '../../addons/registry/registry.ts'
import type { RestGuard } from '../../net/rest/port.ts'
import type { StartedRegistry } from '../../addons/registry/started-registry.ts'
import { entrance, guardingListener } from './entrance.ts'
import type { PortSurroundings } from './other-ports.ts'
import { type OwnBroker, toOwnCluster } from './own-broker.ts'
import { startRegistry, takePort, USUAL } from '../schema-registry/parts.ts'
import { isWildcard, localUrl } from '../servers/rest-ports.ts'
import { storedTls } from '../shared/stored-tls.ts'

export interface RegistryDoor {
  readonly url: string
  /** Serves the requests that have come. `listener` is the broker's one for clients. */
  serve(listener: Address): StartedRegistry
  stop(): Promise<void>
}

type Surroundings = PortSurroundings & { readonly own: OwnBroker }

const OPTION = '--schema-registry-port'

/** Clients may connect, and wait until there is a broker. Rejects with StartFailure. */
export async function takeRegistryPort(
  around: Surroundings,
  number: number,
): Promise<RegistryDoor> {
  const { context, config, log, own } = around
  const listener = guardingListener(config)
  if (listener === undefined) throw usageFailure(`${OPTION} needs a broker: this is a controller.`)
  const network = await context.network()
  const guard = guardOf(listener, around)
  const scheme = guard.tls === undefined ? 'http' : 'https'
  const address = { host: listener.host, port: number }
  const ownName = network.hostName
  const port = await takePort(
    { network, clock: context.clock, log, address, guard, ownName },
    OPTION,
  )
  const bound = { host: listener.host, port: port.listening.address.port }
  const url = localUrl(scheme, bound)
  let registry: Registry | undefined
  const stop = async (): Promise<void> => {
    await port.close()
    await registry?.close()
  }
  return {
    url,
    serve(forClients) {
      const parts = own.parts()!
      parts.certificates?.watch(listener.name, (tls) => port.listening.renew?.(tls))
      const { here, connect } = toOwnCluster(own, config, forClients)
      const toCluster = { connect, listen: network.listen.bind(network) }
      const host = isWildcard(bound.host) ? hostForOthers(parts, listener, ownName) : bound.host
      const started = startRegistry(
        context,
        { network: toCluster, bootstrap: [here], prefersBootstrap: true },
        {
          ...USUAL,
          log,
          network,
          identity: { scheme, host, port: bound.port, isEligible: true },
          tls: () => ({
            checksHost: true,
            trusted: undefined,
            ...(guard.tls && storedTls(context, config, listener.name)),
          }),
        },
      ).registry
      registry = started
      port.serve((request) => started.serve(request))
      const accept = port.accept.bind(port)
      return { url, port: bound.port, accept, reset: () => started.reset(), stop }
    },
    stop,
  }
}

/** Throws StartFailure. */
function guardOf(listener: Listener, { context, config, log, own }: Surroundings): RestGuard {
  const peers = new PeerLog(context.clock, (level, line) => log[level](line))
  const refused = (host: string, why: string): void =>
    peers.line('warn', host, `a client of the schema registry at ${host} refused: ${why}`)
  const around = { context, config, refused, parts: () => own.parts() }
  const door = entrance(listener, around, { option: OPTION, who: 'clients' })
  return {
    tls: door.tls,
    identify(caller) {
      const principal = door.identify(caller)
      if (principal === undefined) {
        if (caller.username !== undefined) refused(caller.host, 'wrong user or password')
        return undefined
      }
      return {
        mayWrite(topic) {
          const rights = own.parts()?.authorizer?.permissionsOf(principal, javaAddress(caller.host))
          return rights?.may('WRITE', 'TOPIC', topic) ?? true
        },
      }
    },
  }
}

/** The name under which registries of other nodes reach this one. Brokers in containers advertise
 * localhost to the host, and their own name on another listener. */
function hostForOthers(
  { id, metadata }: BrokerInternals,
  { name }: Listener,
  ownName = 'localhost',
): string {
  const endpoints = metadata.image().brokers.get(id)?.endpoints
  const hosts = [endpoints?.get(name), ...(endpoints?.values() ?? [])].map((one) => one?.host ?? '')
  const isLocal = (host: string): boolean => /^(localhost|::1|127\..*)$/.test(host)
  return hosts.find((host) => !isWildcard(host) && !isLocal(host)) ?? hosts.find(isLocal) ?? ownName
}
