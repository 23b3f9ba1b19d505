// `samsa schema-registry` runs a schema registry for any Kafka cluster, in its own process.
import { StartFailure } from '../../../base/start-failure.ts'
import type { ClientTls } from '../../net/tls-network.ts'
import type { RestPort } from '../../net/rest/port.ts'
import { createLogger, type Logger } from '../../../base/logger.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { secondsToWait } from '../shared/option-values.ts'
import { clusterLogins } from '../shared/servers/cluster-logins.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { bootstrapOf, CONNECTION_OPTIONS } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { startRegistry, takePort } from '../shared/servers/registry-parts.ts'
import { type RegistrySettings, registrySettings } from './settings.ts'
import { localUrl } from '../shared/servers/rest-ports.ts'
import { listeningTls, loginCluster, waitForCluster } from '../shared/servers/server-start.ts'
import { storesOf, WAIT_OPTION } from '../shared/servers/server-start.ts'

export const schemaRegistryDeclaration = {
  name: 'schema-registry',
  summary:
    'Run a schema registry that stores its schemas in any Kafka cluster. Press Ctrl-C to ' +
    'stop it',
  operands: ['[schema-registry.properties]'],
  options: {
    ...CONNECTION_OPTIONS,
    port: { type: 'string', short: 'p', value: 'N', doc: 'Listen on port N (default: 8081)' },
    set: {
      type: 'string',
      multiple: true,
      value: 'KEY=VALUE',
      doc:
        'Set a Confluent Schema Registry configuration key, such as listeners or host.name ' +
        '(repeatable)',
    },
    ...WAIT_OPTION,
  },
  examples: [
    'samsa schema-registry -b kafka.example.org:9092',
    'samsa schema-registry --set listeners=http://0.0.0.0:8081',
  ],
} as const satisfies CommandDeclaration

export async function schemaRegistry(
  context: CommandContext,
  words: readonly string[],
): Promise<number> {
  const { options, operands } = parseArguments(schemaRegistryDeclaration, words)
  const { 'bootstrap-server': servers, 'command-config': file } = options
  const seconds = secondsToWait(options.wait)
  const settings = registrySettings(context, { ...options, file: operands[0], servers })
  const log = createLogger({ clock: context.clock, write: context.log })
  warnOfIgnoredKeys(settings, log)
  const secured = withCommandConfig(context, file, settings.client)
  const toCluster = { network: await secured.network(), bootstrap: bootstrapOf(settings.servers) }
  const network = await context.network()
  const cluster = await loginCluster(context, { settings, file, network }, 'registry')
  const identify = cluster ? clusterLogins(context, cluster) : () => ({ mayWrite: () => true })
  const stopSignal = context.stopSignal()
  if (!(await waitForCluster(secured, settings.servers, { seconds, stopSignal, log }))) return 0
  const ports: RestPort[] = []
  let started: ReturnType<typeof startRegistry> | undefined
  try {
    for (const { scheme, ...address } of settings.listeners) {
      const guard = {
        identify,
        tls: scheme === 'https' ? listeningTls(context, settings, log) : undefined,
      }
      const serverOptions = {
        network,
        clock: context.clock,
        log,
        address,
        guard,
        ownName: settings.hostName,
      }
      ports.push(await takePort(serverOptions, '--port'))
    }
    const bound = settings.listeners.map((listener, i) => ({
      ...listener,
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
    for (const port of ports) await port.close()
    await started?.registry.close()
  }
}

function warnOfIgnoredKeys({ idle, listeners }: RegistrySettings, log: Logger): void {
  if (idle.length > 0) log.warn('Ignoring unsupported settings', { keys: idle.join(' ') })
  if (listeners.length > 1 && idle.some((key) => key.includes('inter.instance.'))) {
    log.warn(
      `Other registries forward changes to the first listener (${listeners[0]!.scheme}). To ` +
        'choose another, put it first in listeners',
    )
  }
}
