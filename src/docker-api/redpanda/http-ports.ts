// Opens the HTTP ports of a Redpanda container: the schema registry, the REST proxy and the Admin
// API. All three know the broker's SASL users.
import type { Clock } from '../../../base/clock.ts'
import type { Logger } from '../../../base/logger.ts'
import type { Random } from '../../../base/random.ts'
import { openRegistryPort, type Registry } from '../../addons/registry/index.ts'
import { openProxyPort, RestProxy } from '../../addons/rest-proxy/index.ts'
import type { Access } from '../../addons/rest-proxy/sessions.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { networkTo } from '../../net/memory-network.ts'
import { type Caller, RestPort } from '../../net/rest/port.ts'
import { ANONYMOUS } from '../../net/session.ts'
import type { TlsListening } from '../../net/tls-server.ts'
import { clientTls } from '../../security/configured-stores.ts'
import { serverTls } from '../../security/listener-tls.ts'
import { StoreError } from '../../security/stores.ts'
import type { Container } from '../container.ts'
import type { ContainerBroker } from '../kafka-service.ts'
import { httpHostOf } from '../registry-service.ts'
import { type AdminCaller, adminApi } from './admin-api.ts'
import { keyStoreOf, requireAuthentication, superusersOf } from './broker-keys.ts'
import type { StartFlags } from './flags.ts'
import { APIS, type Endpoint, listenersOf } from './listeners.ts'
import { isEnabled, type Section } from './settings.ts'
import type { Users } from './users.ts'

export interface PortSources {
  readonly container: Container
  readonly settings: Section
  readonly flags: StartFlags
  readonly broker: ContainerBroker
  readonly registry: Registry
  readonly users: Users
  readonly clock: Clock
  readonly random: Random
  readonly log: Logger
  readonly notify: (message: string) => void
  /** Registers something to close when the container stops. */
  readonly own: (opened: { close(): Promise<void> }) => void
}

const MAX_ADMIN_BODY_BYTES = 64 * 1024

/** Rejects with StartFailure. */
export async function openHttpPorts(sources: PortSources): Promise<void> {
  const { settings, flags, registry, users, notify, own } = sources
  for (const listener of listenersOf(APIS.registry, settings, flags)) {
    const { tls, ...options } = portOptions(sources, listener)
    const identify = (caller: Caller) =>
      userNameOf(users, listener, caller) === undefined ? undefined : { mayWrite: () => true }
    const port = await openRegistryPort({ ...options, guard: { tls, identify } })
    own(port)
    port.serve((request) => registry.serve(request))
  }
  const proxy = new RestProxy(sources)
  own(proxy)
  for (const listener of listenersOf(APIS.proxy, settings, flags)) {
    const { tls, ...options } = portOptions(sources, listener)
    const identify = (caller: Caller) => {
      const name = userNameOf(users, listener, caller)
      if (name === undefined) return undefined
      return { name: `User:${name}`, key: name, access: () => proxyAccess(sources, name) }
    }
    const port = await openProxyPort({ ...options, guard: { tls, identify } })
    own(port)
    port.serve((request) => proxy.serve(request, tls === undefined ? 'http' : 'https'))
  }
  const requiresAuth = isEnabled(settings, 'redpanda.admin_api_require_auth')
  const allowed = requiresAuth ? superusersOf(settings) : undefined
  for (const listener of listenersOf(APIS.admin, settings, flags)) {
    const { tls, ...options } = portOptions(sources, listener)
    const port = await RestPort.open<AdminCaller>({
      ...options,
      guard: { tls, identify: (caller) => ({ name: users.authenticate(caller) }) },
      mediaType: 'application/json',
      maxBodyBytes: MAX_ADMIN_BODY_BYTES,
    })
    own(port)
    port.serve(adminApi({ users, allowed, notify }))
  }
}

/** Throws StartFailure. */
function portOptions({ container, clock, log }: PortSources, listener: Endpoint) {
  requireAuthentication(listener, ['none', 'http_basic'])
  const { network, files } = container
  const port = /^\d{1,5}$/.test(listener.port) ? Number(listener.port) : 0
  if (port < 1 || port > 65_535 || network.isListening(port)) {
    throw usageFailure(
      `Invalid port '${listener.port}': expected a port from 1 to 65535 that no other listener has.`,
    )
  }
  try {
    const tls = tlsWith(keyStoreOf(listener, files))
    return { network, clock, log, address: { host: httpHostOf(container), port }, tls }
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    throw usageFailure(`Cannot use the certificate of port ${port}: ${error.message}`)
  }
}

function tlsWith(keyStore: string | undefined): TlsListening | undefined {
  if (keyStore === undefined) return undefined
  const stores = clientTls(
    (name) => (name === 'ssl.keystore.key' ? keyStore : null),
    () => undefined,
  )
  return { tls: serverTls({ ...stores, clientCertificate: 'none' }), rejected: () => undefined }
}

/** Returns undefined if the caller fails to authenticate. */
function userNameOf(users: Users, listener: Endpoint, caller: Caller): string | undefined {
  return listener.authentication === 'http_basic' ? users.authenticate(caller) : ANONYMOUS.name
}

/** The proxy reaches the broker in memory, as its caller. Redpanda's proxy uses no schemas. */
function proxyAccess({ broker, clock }: PortSources, name: string): Access {
  const here = { host: 'localhost', port: broker.port }
  const inside = networkTo(
    here.port,
    (socket) => broker.instruments.network.accept(socket, here.port),
    clock,
    { principal: { type: 'User', name } },
  )
  const network: Access['kafka']['network'] = {
    listen: (address, accept) => inside.listen(address, accept),
    connect: (_advertised, events, connected) => inside.connect(here, events, connected),
  }
  return { kafka: { network, bootstrap: [here], prefersBootstrap: true }, registry: undefined }
}
