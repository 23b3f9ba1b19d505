// Starts the project's REST proxy for `samsa run`, with the same users, ACLs and certificate as its
// brokers. The brokers see each caller as a client of their own.
import { silentLogger } from '../../../base/logger.ts'
import { systemRandom } from '../../../base/random.ts'
import { listenerAuthentication } from '../../addons/access/port-access.ts'
import { openProxyPort, RestProxy } from '../../addons/rest-proxy/index.ts'
import type { Access, ProxyUser } from '../../addons/rest-proxy/sessions.ts'
import { networkTo } from '../../net/memory-network.ts'
import type { Network } from '../../net/network.ts'
import type { Caller } from '../../net/rest/port.ts'
import type { Principal } from '../../net/session.ts'
import { tcpNetwork } from '../../net/tcp-network.ts'
import type { StartKafkaOptions } from '../arguments/start-options.ts'
import { guardEnvironment } from './guard-environment.ts'
import type { StartedCluster, StartedRestProxy } from './started.ts'

export async function startRestProxy(
  started: StartedCluster,
  { log = silentLogger }: StartKafkaOptions,
  network: Network = tcpNetwork(),
): Promise<StartedRestProxy> {
  const { machineClock: clock, traffic } = started.instruments
  const guarding = guardEnvironment(started, log, 'a REST proxy client')
  const who = { option: 'The REST proxy', who: 'clients' }
  const door = listenerAuthentication(guarding.listener, guarding, who)
  const identify = (caller: Caller): ProxyUser | undefined => {
    const principal = door.identify(caller)
    if (principal === undefined) return undefined
    const name = `${principal.type}:${principal.name}`
    const key = JSON.stringify([name, caller.host, caller.password])
    return { name, key, access: () => accessOf(started, caller, principal) }
  }
  const address = { host: 'localhost', port: 0 }
  const guard = { tls: door.tls, identify }
  const port = await openProxyPort({ network, clock, log, address, guard })
  const scheme = door.tls === undefined ? 'http' : 'https'
  const proxy = new RestProxy({ clock, random: systemRandom(), log })
  port.serve((request) => {
    traffic.hasHadClients = true
    return proxy.serve(request, scheme)
  })
  const number = port.listening.address.port
  return {
    url: `${scheme}://${door.tls === undefined ? '127.0.0.1' : 'localhost'}:${number}`,
    port: number,
    accept: (socket) => port.accept(socket),
    stop: async () => {
      await port.close()
      await proxy.close()
    },
  }
}

function accessOf(started: StartedCluster, caller: Caller, principal: Principal): Access {
  const { instruments, nodes, registry } = started
  const { machineClock: clock, network } = instruments
  const { host, peerCertificate, username, password = '' } = caller
  const peer = { host, peerCertificate }
  const connect: Network['connect'] = ({ port }, events, connected) =>
    networkTo(port, (socket) => network.accept(socket, port), clock, {
      principal,
      peer,
    }).connect({ host: 'localhost', port }, events, connected)
  return {
    kafka: {
      network: { ...network.inner, connect },
      bootstrap: (nodes?.ports() ?? [started.port]).map((port) => ({ host: 'localhost', port })),
    },
    registry: registry && {
      url: `http://localhost:${registry.port}`,
      network: networkTo(registry.port, (socket) => registry.accept(socket), clock, {
        peer,
      }),
      login: username === undefined ? undefined : { username, password },
    },
  }
}
