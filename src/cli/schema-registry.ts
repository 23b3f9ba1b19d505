// `samsa schema-registry`: a registry for any Kafka cluster, in a process of its own.
import { staysAwake } from '../../base/clock.ts'
import { parseProperties } from '../config/properties.ts'
import { StartFailure, usageFailure } from '../config/start-failure.ts'
import type { Network } from '../net/network.ts'
import { PeerLog } from '../net/peer-log.ts'
import type { ClientTls } from '../net/tls-network.ts'
import type { TlsListening } from '../net/tls-server.ts'
import type { RestGuard, RestPort } from '../rest/port.ts'
import { clientSecurity } from '../security/client-security.ts'
import { clientTls, storeReader } from '../security/configured-stores.ts'
import { serverTls } from '../security/listener-tls.ts'
import { StoreError } from '../security/stores.ts'
import { createLogger, type Logger } from '../telemetry/log.ts'
import { type CommandDeclaration, parseArguments } from './arguments.ts'
import { clusterLogins } from './cluster-logins.ts'
import { withCommandConfig } from './command-config.ts'
import { bootstrapOf, CONNECTION_OPTIONS, withClient } from './connection.ts'
import { type CommandContext, readText } from './context.ts'
import { localUrl, startRegistry, takePort } from './registry-parts.ts'
import { type RegistrySettings, registrySettings } from './registry-settings.ts'

export const schemaRegistryDeclaration = {
  name: 'schema-registry',
  summary:
    'Runs a schema registry for any Kafka cluster, which keeps the schemas. Ctrl-C stops it.',
  operands: ['[schema-registry.properties]'],
  options: {
    ...CONNECTION_OPTIONS,
    port: { type: 'string', short: 'p', value: 'N', doc: 'Port of the registry; 8081.' },
    set: {
      type: 'string',
      multiple: true,
      value: 'KEY=VALUE',
      doc: "A key of Confluent's registry, such as listeners or host.name.",
    },
    wait: {
      type: 'string',
      short: 'w',
      value: 'SECONDS',
      doc: 'How long to wait for a cluster that does not answer yet; 0.',
    },
  },
  examples: [
    'samsa schema-registry -b kafka.example.org:9092',
    'samsa schema-registry --set listeners=http://0.0.0.0:8081',
  ],
} as const satisfies CommandDeclaration

const RETRY_MS = 250

export async function schemaRegistry(
  context: CommandContext,
  words: readonly string[],
): Promise<number> {
  const { options, operands } = parseArguments(schemaRegistryDeclaration, words)
  const { 'bootstrap-server': servers, 'command-config': file, wait = '0' } = options
  if (!/^\d{1,6}$/.test(wait))
    throw usageFailure(`--wait is '${wait}': allowed is a whole number of seconds.`)
  const settings = registrySettings(context, { ...options, file: operands[0], servers })
  const log = createLogger({ clock: context.clock, write: context.log })
  if (settings.idle.length > 0)
    log.warn('Settings that have no effect here', { keys: settings.idle.join(' ') })
  const secured = withCommandConfig(context, file, settings.client)
  const toCluster = { network: await secured.network(), bootstrap: bootstrapOf(settings.servers) }
  const network = await context.network()
  const identify = await loginsOf(context, { settings, file, network })
  const stopSignal = context.stopSignal()
  if (!(await reached(secured, settings.servers, { seconds: Number(wait), stopSignal, log })))
    return 0
  const ports: RestPort[] = []
  let started: ReturnType<typeof startRegistry> | undefined
  try {
    for (const { scheme, ...address } of settings.listeners) {
      const guard = {
        identify,
        tls: scheme === 'https' ? listeningTls(context, settings, log) : undefined,
      }
      const wishes = {
        network,
        clock: context.clock,
        log,
        address,
        guard,
        ownName: settings.hostName,
      }
      ports.push(await takePort(wishes, '--port'))
    }
    const bound = settings.listeners.map((one, i) => ({
      ...one,
      port: ports[i]!.listening.address.port,
    }))
    const first = bound[0]!
    const host = settings.hostName ?? (first.host || (network.hostName ?? 'localhost'))
    const identity = { ...first, host, isEligible: settings.isEligible }
    const tls = (): ClientTls => storesOf(context, settings)
    started = startRegistry(context, toCluster, { ...settings, log, network, identity, tls })
    const { registry, store } = started
    for (const port of ports) port.serve((request) => registry.serve(request))
    const loading = store.started().catch((error: unknown) => {
      throw new StartFailure((error as Error).message)
    })
    if ((await Promise.race([loading, stopSignal])) === undefined) {
      // Scripts written for Confluent's registry wait for this line.
      log.info('Server started, listening for requests...')
      for (const one of bound) context.log(`schema registry  ${localUrl(one.scheme, one)}\n`)
    }
    log.info('Stopping', { signal: await stopSignal })
    return 0
  } finally {
    await staysAwake(async () => {
      for (const port of ports) await port.close()
      await started?.registry.close()
    })
  }
}

/** False: the program is to stop. Rejects with StartFailure when the time is over. */
async function reached(
  context: CommandContext,
  servers: string | undefined,
  wait: { readonly seconds: number; readonly stopSignal: Promise<string>; readonly log: Logger },
): Promise<boolean> {
  const deadline = context.clock.monotonic() + wait.seconds * 1000
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await withClient(context, servers, async (client) => {
        if ((await client.metadata([])).brokers.length > 0) return true
        throw new StartFailure('No broker of the cluster is ready yet.')
      })
    } catch (error) {
      if (!(error instanceof StartFailure) || context.clock.monotonic() >= deadline) throw error
      if (isFirst) wait.log.info('Waiting for the cluster', { why: error.sentence })
    }
    if ((await Promise.race([context.pause(RETRY_MS), wait.stopSignal])) !== undefined) return false
  }
}

/** A registry is no way around the login of its cluster, unless it is told so. */
async function loginsOf(
  context: CommandContext,
  {
    settings,
    file,
    network,
  }: { settings: RegistrySettings; file: string | undefined; network: Network },
): Promise<RestGuard['identify']> {
  const ofFile = file === undefined ? [] : parseProperties(readText(context, file))
  const properties = new Map([
    ...ofFile.map(({ name, value }) => [name, value] as const),
    ...settings.client,
  ])
  const { tls, login } = await clientSecurity(properties, storeReader(context.fs))
  const isKnown = login !== undefined || tls?.().key !== undefined
  const checksCertificates =
    clientCertificateOf(settings) === 'required' &&
    settings.listeners.every(({ scheme }) => scheme === 'https')
  if (!(settings.asksForLogin ?? (isKnown && !checksCertificates)))
    return () => ({ mayWrite: () => true })
  if (login === undefined || login.mechanism === 'OAUTHBEARER') {
    throw usageFailure(
      "The registry's users log in by Basic as users of the cluster, which needs PLAIN or SCRAM " +
        'there. authentication.method=NONE opens the registry to everybody who reaches its port.',
    )
  }
  const bootstrap = bootstrapOf(settings.servers)
  return clusterLogins(context, { network, bootstrap, security: { tls, login } })
}

function listeningTls(
  context: CommandContext,
  settings: RegistrySettings,
  log: Logger,
): TlsListening {
  const peers = new PeerLog(context.clock, (level, line) => log[level](line))
  try {
    return {
      tls: serverTls({
        ...storesOf(context, settings),
        clientCertificate: clientCertificateOf(settings),
      }),
      refused: (host, why) => peers.line('warn', host, `a client at ${host} refused: ${why}`),
    }
  } catch (error) {
    throw error instanceof StoreError
      ? usageFailure(`A listener has https: ${error.message}.`)
      : error
  }
}

/** Throws StoreError. */
function storesOf({ fs }: CommandContext, { tls }: RegistrySettings): ClientTls {
  return clientTls((name) => tls.get(name) ?? null, storeReader(fs))
}

/** Throws StartFailure. */
function clientCertificateOf({ tls }: RegistrySettings): 'none' | 'requested' | 'required' {
  const old = tls.get('ssl.client.auth')?.toLowerCase() === 'true' ? 'required' : 'none'
  const word = tls.get('ssl.client.authentication')?.toLowerCase() ?? old
  if (word === 'none' || word === 'requested' || word === 'required') return word
  throw usageFailure(
    `ssl.client.authentication is '${word}': allowed are NONE, REQUESTED, REQUIRED.`,
  )
}
