// `samsa rest-proxy` runs a REST proxy for any Kafka cluster, in its own process.
import { usageFailure } from '../../../base/start-failure.ts'
import type { Network } from '../../net/network.ts'
import type { ClientTls } from '../../net/tls-network.ts'
import { openProxyPort, type ProxyGuard, RestProxy } from '../../addons/rest-proxy/index.ts'
import type { Access, ProxyUser } from '../../addons/rest-proxy/sessions.ts'
import type { RestPort } from '../../net/rest/port.ts'
import { securedNetwork } from '../../security/secured-network.ts'
import { StoreError } from '../../security/stores.ts'
import { createLogger } from '../../../base/logger.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { secondsToWait } from '../shared/option-values.ts'
import { clusterLogins } from '../shared/servers/cluster-logins.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { bootstrapOf, CONNECTION_OPTIONS } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { localUrl, sessionKeys, awaitPortOpen } from '../shared/servers/rest-ports.ts'
import { type ProxySettings, proxySettings } from './settings.ts'
import { listeningTls, loginCluster, waitForCluster } from '../shared/servers/server-start.ts'
import { storesOf, WAIT_OPTION } from '../shared/servers/server-start.ts'

export const restProxyDeclaration = {
  name: 'rest-proxy',
  summary:
    'Run a REST proxy that serves the records, topics and groups of any Kafka cluster over HTTP',
  operands: ['[kafka-rest.properties]'],
  options: {
    ...CONNECTION_OPTIONS,
    port: { type: 'string', short: 'p', value: 'N', doc: 'Listen on port N (default: 8082)' },
    'schema-registry': {
      type: 'string',
      value: 'URL',
      doc: 'Use this schema registry for Avro, Protobuf and JSON Schema records',
    },
    set: {
      type: 'string',
      multiple: true,
      value: 'KEY=VALUE',
      doc: 'Set a Confluent REST Proxy configuration key, such as listeners (repeatable)',
    },
    ...WAIT_OPTION,
  },
  examples: [
    'samsa rest-proxy -b kafka.example.org:9092',
    'samsa rest-proxy --schema-registry http://localhost:8081',
  ],
} as const satisfies CommandDeclaration

export async function restProxy(
  context: CommandContext,
  words: readonly string[],
): Promise<number> {
  const { options, operands } = parseArguments(restProxyDeclaration, words)
  const { 'bootstrap-server': servers, 'command-config': file } = options
  const seconds = secondsToWait(options.wait)
  const registry = options['schema-registry']
  const settings = proxySettings(context, { ...options, file: operands[0], servers, registry })
  const { clock, random } = context
  const log = createLogger({ clock, write: context.log })
  if (settings.idle.length > 0) {
    log.warn('Ignoring unsupported settings', { keys: settings.idle.join(' ') })
  }
  const secured = withCommandConfig(context, file, settings.client)
  const network = await context.network()
  const identify = await usersOf(context, { settings, file, network, own: await secured.network() })
  const stopSignal = context.stopSignal()
  if (!(await waitForCluster(secured, settings.servers, { seconds, stopSignal, log }))) return 0
  const proxy = new RestProxy({ ...settings, clock, random, log })
  const ports: RestPort<ProxyUser>[] = []
  try {
    const urls: string[] = []
    for (const { scheme, ...address } of settings.listeners) {
      const tls = scheme === 'https' ? listeningTls(context, settings, log) : undefined
      const serverOptions = { network, clock, log, address, ownName: settings.hostName }
      const opening = openProxyPort({ ...serverOptions, guard: { identify, tls } })
      const port = await awaitPortOpen(opening, `the REST proxy on port ${address.port}`, '--port')
      ports.push(port)
      port.serve((request) => proxy.serve(request, scheme))
      urls.push(localUrl(scheme, { ...address, port: port.listening.address.port }))
    }
    // Scripts written for Confluent's proxy wait for this line.
    log.info('Server started, listening for requests...')
    for (const url of urls) context.log(`REST proxy  ${url}\n`)
    log.info('Stopping', { signal: await stopSignal })
    return 0
  } finally {
    for (const port of ports) await port.close()
    await proxy.close()
  }
}

/**
 * Returns the function that authenticates HTTP callers. Authenticated users connect to Kafka with
 * their own credentials. Without authentication, everyone shares the proxy's `own` network.
 */
async function usersOf(
  context: CommandContext,
  given: { settings: ProxySettings; file: string | undefined; network: Network; own: Network },
): Promise<ProxyGuard['identify']> {
  const { settings, network, own } = given
  const { registryUrl: url, registryLogin } = settings
  const bootstrap = bootstrapOf(settings.servers)
  const tls = registryTls(context, settings)
  const accessBy = (kafka: Network, user?: { username: string; password: string }): Access => {
    const login = registryLogin === 'of the user' ? user : registryLogin
    const registry = url === undefined ? undefined : { url, network, login, tls }
    return { kafka: { network: kafka, bootstrap }, registry }
  }
  const cluster = await loginCluster(context, given, 'proxy')
  if (cluster === undefined) {
    const everybody = { name: '', key: '', access: () => accessBy(own) }
    return () => everybody
  }
  const check = clusterLogins(context, cluster)
  const keyOf = sessionKeys(context)
  return async (caller) => {
    if ((await check(caller)) === undefined) return undefined
    const { username = '', password = '' } = caller
    const { mechanism } = cluster.security.login
    const login = { mechanism, user: username, password, isToken: false }
    const kafka = securedNetwork(network, { ...cluster.security, login }, context)
    const access = (): Access => accessBy(kafka, { username, password })
    return { name: username, key: keyOf(username, password), access }
  }
}

/** Loads the TLS settings for the schema registry. Throws StartFailure. */
function registryTls(context: CommandContext, { registryTls: tls }: ProxySettings): ClientTls {
  try {
    return storesOf(context, { tls })
  } catch (error) {
    throw error instanceof StoreError ? usageFailure(`schema.registry: ${error.message}`) : error
  }
}
