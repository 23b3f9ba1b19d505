// The startup banner of `samsa start`, and the same details for other commands.
import type { Logger } from '../../../base/logger.ts'
import { printedCommand } from '../../client/printed-command.ts'
import { SERVER_LOG_VARIABLE } from '../../config/kafka-layout.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { superUsers } from '../../config/supported.ts'
import type { BrokerDetails, CommandContext } from '../shared/context.ts'
import {
  bracketIpv6,
  foreignAddresses,
  localAddress,
  produceHello,
  targetOf,
  withProgramName,
} from '../shared/hints.ts'
import { likeLine } from '../shared/like-option.ts'
import type { PortToken } from '../shared/port-token.ts'
import { nameAndVersion } from '../shared/version.ts'
import type { RunningBroker } from './running-broker.ts'
import type { OtherPorts } from './other-ports.ts'
import type { StartPlan } from './plan.ts'

interface AnnounceOptions {
  readonly log: Logger
  readonly others: OtherPorts
  /** The console's port. */
  readonly console: number | undefined
  readonly token: PortToken | undefined
  /** Whether commands find another broker in the directory. */
  readonly isTaken: boolean
}

export function announce(
  context: CommandContext,
  { config, options, project }: StartPlan,
  broker: RunningBroker,
  { log, others, console, token, isTaken }: AnnounceOptions,
): void {
  const { mqtt, control, registry, proxy } = others
  const hasPages = control !== undefined || console !== undefined
  const password = token?.isNew === true && hasPages ? token.text : undefined
  const { nodeId, clusterId, dataDirectory } = broker
  const took = Math.round(context.uptime())
  const addresses = listenersOf(broker)
  if (config.get('samsa.container') || context.environment[SERVER_LOG_VARIABLE]) {
    // Testcontainers' modules, and scripts around kafka-server-start.sh, wait for one of these.
    log.info(`[BrokerLifecycleManager id=${nodeId}] Transitioning from RECOVERY to RUNNING`)
    log.info(`[KafkaRaftServer nodeId=${nodeId}] Kafka Server started`)
  }
  // Scripts that were written for Apache Kafka wait for this line.
  log.info(`[KafkaServer id=${nodeId}] started`)
  if (config.get('samsa.log.format') === 'json') {
    const listeners = addresses.join(', ')
    const ports = { mqttPort: mqtt?.port, controlPort: control?.port, consolePort: console }
    log.info('Ready', {
      listeners,
      ...ports,
      mqttDeviceUrls: others.deviceUrls.join(', ') || undefined,
      schemaRegistryUrl: registry?.url,
      restProxyUrl: proxy,
      token: password,
      nodeId,
      clusterId,
      dataDirectory,
      took,
    })
    return
  }
  const own = targetOf(config, broker.listeners)
  // In a project with samsa.yaml, commands find its broker on any port.
  const target =
    project && !isTaken ? { ...own, bootstrap: [{ host: 'localhost', port: 9092 }] } : own
  const consume = printedCommand(target, 'consume', 'greetings', '--from-beginning')
  const advertised = foreignAddresses(config, broker.listeners).join(' or ')
  context.log(
    `\n${nameAndVersion()} is ready after ${took} ms.\n` +
      `  listening  ${addresses.join(', ')}\n` +
      (advertised &&
        `  clients    must reach ${advertised}. If not, change advertised.listeners.\n`) +
      (mqtt === undefined ? '' : `  MQTT       ${formatHost(mqtt.host)}:${mqtt.port}\n`) +
      others.deviceUrls.map((url) => `  devices    ${url}\n`).join('') +
      (registry === undefined ? '' : `  schemas    ${registry.url}\n`) +
      (proxy === undefined ? '' : `  REST       ${proxy}\n`) +
      (control === undefined ? '' : `  control    http://localhost:${control.port}\n`) +
      (console === undefined ? '' : `  console    http://localhost:${console}\n`) +
      (password === undefined
        ? ''
        : `  password   ${password} (set SAMSA_TOKEN to choose your own)\n`) +
      `  node       ${nodeId} of cluster ${clusterId}\n` +
      (project === undefined ? '' : `  project    ${project.path}\n`) +
      `  data       ${dataOf(config, dataDirectory)}\n` +
      (console === undefined ? '' : aclLines(context, config, broker)) +
      likeLine(config.get('samsa.like')) +
      '\n' +
      (config.get('process.roles')?.includes('broker') === false
        ? 'This node is only a controller. Clients must connect to a broker.\n'
        : `Try it${options.detach ? '' : ' in another terminal'}:\n` +
          withProgramName(`  ${produceHello(target)}\n  ${consume}\n`, context.program)),
  )
}

function aclLines(
  { program }: CommandContext,
  config: BrokerConfig,
  broker: RunningBroker,
): string {
  const hasAcls = config.get('authorizer.class.name') !== ''
  if (!hasAcls || superUsers(config).includes('User:ANONYMOUS')) return ''
  const line = '  ACLs       The console connects as User:ANONYMOUS.'
  const secured = config.listeners.find((one) => one.protocol !== 'PLAINTEXT' && !one.isController)
  const listeners = broker.listeners.filter(({ name }) => name === secured?.name)
  if (listeners.length === 0) return `${line}\n`
  const command = printedCommand(targetOf(config, listeners), 'console')
  return `${line} For another user, run:\n${withProgramName(`    ${command}\n`, program)}`
}

export function detailsOf(
  config: BrokerConfig,
  broker: RunningBroker,
  { mqtt, mqttUrl, control, registry, proxy }: OtherPorts,
  consolePort: number | undefined,
): BrokerDetails {
  return {
    bootstrapServers: localAddress(config, broker.listeners),
    listeners: listenersOf(broker),
    nodeId: broker.nodeId,
    clusterId: broker.clusterId,
    mqttAddress: mqtt && `${formatHost(mqtt.host)}:${mqtt.port}`,
    mqttUrl,
    schemaRegistryUrl: registry?.url,
    registryNeedsLogin: registry?.needsLogin,
    restProxyUrl: proxy,
    controlUrl: control && `http://localhost:${control.port}`,
    consoleUrl: consolePort === undefined ? undefined : `http://localhost:${consolePort}`,
  }
}

function listenersOf({ listeners }: RunningBroker): string[] {
  return listeners.map(({ name, host, port }) => `${formatHost(host)}:${port} (${name})`)
}

/** Formats the data directories for the banner, one per line. */
function dataOf({ logDirectories }: BrokerConfig, ofMetadata: string | null): string {
  if (ofMetadata === null) return 'in memory, lost when the broker stops'
  const others = logDirectories.filter((path) => path !== ofMetadata)
  if (others.length === 0) return ofMetadata
  const what = logDirectories.includes(ofMetadata) ? 'data and metadata' : 'metadata only'
  return [`${ofMetadata} (${what})`, ...others].join('\n             ')
}

function formatHost(host: string): string {
  return host === '' ? '*' : bracketIpv6(host)
}
