// The REST proxy of `samsa start`. It authenticates callers in the same way as the broker's
// listener. Each caller accesses the cluster as their own principal, never as this node.
import { scramKey } from '../../broker/controller/access.ts'
import { interBrokerListener } from '../../config/inter-broker.ts'
import { staticLayers } from '../../config/layers.ts'
import { listenerValues } from '../../config/listener-values.ts'
import type { Listener } from '../../config/listeners.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { networkTo } from '../../net/memory-network.ts'
import type { Address, Network } from '../../net/network.ts'
import type { Principal } from '../../net/session.ts'
import type { ClientTls } from '../../net/tls-network.ts'
import { openProxyPort, RestProxy } from '../../addons/rest-proxy/index.ts'
import type { Access, ProxyUser } from '../../addons/rest-proxy/sessions.ts'
import type { Caller } from '../../net/rest/port.ts'
import { SCRAM_TYPES } from '../../security/scram.ts'
import { securedNetwork } from '../../security/secured-network.ts'
import type { StartedRegistry } from '../../addons/registry/started-registry.ts'
import {
  guardingListener,
  listenerAuthentication,
  rejectionLogger,
} from '../../addons/access/port-access.ts'
import { addOnHost } from './add-on-host.ts'
import type { PortEnvironment } from './other-ports.ts'
import { otherBroker, type OwnBroker } from './own-broker.ts'
import { localUrl, sessionKeys, awaitPortOpen } from '../shared/servers/rest-ports.ts'
import { storedTls } from '../shared/stored-tls.ts'

export interface ProxyEndpoint {
  readonly url: string
  /** Starts serving requests, including queued ones. `listener` is the broker's client listener. */
  serve(listener: Address, registry: StartedRegistry | undefined): void
  stop(): Promise<void>
}

type AddOnEnvironment = PortEnvironment & { readonly own: OwnBroker }

/** The dependencies that are available once the broker has started. */
interface RunningEnvironment extends AddOnEnvironment {
  readonly network: Network
  readonly listener: Listener
  readonly forClients: Address
  readonly registry: StartedRegistry | undefined
}

const OPTION = '--rest-port'

/**
 * Opens the port. Clients can connect at once, but wait until the broker has started. Rejects with
 * StartFailure.
 */
export async function takeProxyPort(
  environment: AddOnEnvironment,
  number: number,
): Promise<ProxyEndpoint> {
  const { context, config, log, own } = environment
  const { clock, random } = context
  const listener = guardingListener(config)
  if (listener === undefined)
    throw usageFailure(`${OPTION} requires a broker, but this node is only a controller.`)
  const network = await context.network()
  const rejected = rejectionLogger(clock, log, 'a REST proxy client')
  const guarding = { context, config, rejected, parts: () => own.parts() }
  const door = listenerAuthentication(listener, guarding, { option: OPTION, who: 'clients' })
  const keyOf = sessionKeys(context)
  let running: RunningEnvironment
  const identify = (caller: Caller): ProxyUser | undefined => {
    const principal = door.identify(caller)
    if (principal === undefined) {
      if (caller.username !== undefined) rejected(caller.host, 'invalid username or password')
      return undefined
    }
    const name = `${principal.type}:${principal.name}`
    // The key includes the host, because ACLs can depend on it. A user therefore counts once per
    // client host toward the limit of sessions.
    const key = keyOf(name, caller.host, hasLogin(listener) && caller.password)
    return { name, key, access: () => accessOf(running, caller, principal) }
  }
  const address = { host: addOnHost(config, listener), port: number }
  const guard = { tls: door.tls, identify }
  const opening = openProxyPort({ network, clock, log, address, guard, ownName: network.hostName })
  const port = await awaitPortOpen(opening, `the REST proxy on port ${number}`, OPTION)
  const scheme = door.tls === undefined ? 'http' : 'https'
  let proxy: RestProxy | undefined
  return {
    url: localUrl(scheme, { ...address, port: port.listening.address.port }),
    serve(forClients, registry) {
      own.parts()!.certificates?.watch(listener.name, (tls) => port.listening.renew?.(tls))
      running = { ...environment, network, listener, forClients, registry }
      const started = (proxy = new RestProxy({ clock, random, log }))
      port.serve((request) => started.serve(request, scheme))
    },
    async stop() {
      await port.close()
      await proxy?.close()
    },
  }
}

/**
 * Returns the caller's connections to Kafka and the registry. The local broker and registry are
 * reached in memory, and see the caller's host.
 */
function accessOf(running: RunningEnvironment, caller: Caller, principal: Principal): Access {
  const { own, network, forClients, registry } = running
  const { clock } = running.context
  const peer = { host: caller.host, peerCertificate: caller.peerCertificate }
  const here = { host: 'localhost', port: forClients.port }
  const toOwn = networkTo(here.port, (socket) => own.accept(socket, here.port), clock, {
    principal,
    peer,
  })
  const toOthers = securedNetwork(network, securityOf(running, caller), running.context)
  const connect: Network['connect'] = (advertised, events, connected) => {
    const other =
      advertised === here
        ? undefined
        : otherBroker(own.parts()!, listenerForOtherBrokers(running), advertised)
    if (other === undefined) return toOwn.connect(here, events, connected)
    return toOthers.connect(other, events, connected)
  }
  const { username, password = '' } = caller
  return {
    kafka: {
      network: { connect, listen: network.listen.bind(network) },
      bootstrap: [here],
      prefersBootstrap: true,
    },
    registry: registry && {
      url: `http://localhost:${registry.port}`,
      network: networkTo(registry.port, (socket) => registry.accept(socket), clock, { peer }),
      login: username === undefined ? undefined : { username, password },
    },
  }
}

function hasLogin({ protocol }: Listener): boolean {
  return protocol.startsWith('SASL')
}

/**
 * Returns the listener on which other brokers are reached. Plaintext listeners are interchangeable,
 * and the inter-broker one is known to be reachable from here.
 */
function listenerForOtherBrokers({ config, listener }: RunningEnvironment): string {
  return listener.protocol === 'PLAINTEXT' ? interBrokerListener(config) : listener.name
}

/**
 * Returns the settings with which a caller authenticates to other brokers by password. This node's
 * certificate is never presented, because it would give the caller the node's permissions.
 */
function securityOf(
  running: RunningEnvironment,
  caller: Caller,
): Parameters<typeof securedNetwork>[1] {
  const { context, config, listener, own } = running
  const { username: user = '', password = '' } = caller
  const tls = (): ClientTls => ({
    checksHost: true,
    trusted: storedTls(context, config, listener.name).trusted,
  })
  const enabled = listenerValues(staticLayers(config), listener.name)('sasl.enabled.mechanisms')
  const { scramCredentials } = own.parts()!.metadata.image()
  const scram = Object.entries(SCRAM_TYPES).find(
    ([name, type]) => enabled.includes(name) && scramCredentials.has(scramKey(user, type)),
  )
  const mechanism = scram?.[0] ?? 'PLAIN'
  return {
    tls: listener.protocol.endsWith('SSL') ? tls : undefined,
    login: hasLogin(listener) ? { mechanism, user, password, isToken: false } : undefined,
  }
}
