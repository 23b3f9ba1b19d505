// `samsa start` runs a broker from the command line until it is stopped. This file also prints the
// startup banner and sets up the log.
import { printedCommand } from '../../client/printed-command.ts'
import { nameAndVersion } from '../shared/version.ts'
import { createLogger, type Logger, type LogLevel } from '../../../base/logger.ts'
import { brokerKey } from '../../config/keys/index.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { EXIT_FAILURE, usageFailure } from '../../../base/start-failure.ts'
import { rejectUnsupported } from '../../config/supported.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import { warningsExceptNotice, zooKeeperNotice } from '../../config/zookeeper.ts'
import type { RequestObserver } from '../../broker/handlers/dispatch/observer.ts'
import type { Query, Reports } from '../../telemetry/report.ts'
import { Telemetry } from '../../telemetry/telemetry.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { CONFIGURATION_OPTIONS, loadConfiguration } from '../shared/configuration.ts'
import type { Address } from '../../net/network.ts'
import type { ConsolePort } from '../process/console-port.ts'
import type { BrokerDetails, CommandContext } from '../shared/context.ts'
import {
  bracketIpv6,
  foreignAddresses,
  localAddress,
  produceHello,
  targetOf,
  withProgramName,
} from '../shared/hints.ts'
import { LIKE_OPTION, likeLine, likeSettings } from '../shared/like-option.ts'
import { START_ALIASES } from './aliases.ts'
import { findingsObserver } from './findings.ts'
import { writeClientFiles } from './image-clients.ts'
import { OtherPorts, type PortEnvironment } from './other-ports.ts'
import { type PortToken, portToken } from '../shared/port-token.ts'
import { CLUSTER_SHUTDOWN } from '../process/process-life.ts'
import {
  CONSOLE_OPTIONS,
  type ConsoleFlags,
  type ConsoleTarget,
  hasConsole,
  openConsole,
  telemetryOf,
} from '../shared/servers/console.ts'
import { seededSettings } from './seeded-directory.ts'
import { SERVER_LOG_VARIABLE, withServerLog } from './server-log.ts'
import { secureSetup, type SecureOverrides } from './secure.ts'
import { startWithTimeline } from './timeline.ts'
import { ROUTE_OPTIONS } from '../shared/servers/mqtt-options.ts'
import type { Inquire } from '../../telemetry/inquiry.ts'
import { Diagnostics } from './diagnostics.ts'
import { EventLog } from './event-log.ts'
import { superUsers } from '../../config/supported.ts'

export interface RunningBroker {
  readonly listeners: readonly {
    readonly name: string
    readonly host: string
    readonly port: number
  }[]
  readonly nodeId: number
  /** The data directory, or null for an in-memory broker. */
  readonly dataDirectory: string | null
  readonly clusterId: string
  readonly startedInMs: number
  report?(query: Query): Promise<Reports[keyof Reports] | undefined>
  stop(options?: { readonly withAll?: boolean }): Promise<void>
}

export type StartBroker = (options: {
  readonly config: BrokerConfig
  readonly memory?: boolean
  readonly log: Logger
  failed(error: unknown): void
  readonly givenUp?: Promise<unknown>
  readonly telemetry?: Telemetry | undefined
  readonly observer?: RequestObserver | undefined
  readonly inquire?: Inquire
  readonly leniencies?: Diagnostics['leniencies']
}) => Promise<RunningBroker>

export const startDeclaration = {
  name: 'start',
  summary: 'Start a broker. It runs in the foreground until Ctrl-C, unless you pass --detach',
  operands: ['[server.properties]'],
  options: {
    ...CONFIGURATION_OPTIONS,
    memory: { type: 'boolean', doc: 'Keep all data in memory and discard it on exit' },
    detach: {
      type: 'boolean',
      doc:
        "Run in the background, and return when the broker is ready. See 'samsa status', " +
        "'samsa logs' and 'samsa stop'",
    },
    like: LIKE_OPTION,
    topic: {
      type: 'string',
      short: 't',
      multiple: true,
      value: 'NAME[:PARTITIONS]',
      doc: 'Create this topic if it does not exist, with 1 partition by default (repeatable)',
    },
    seed: {
      type: 'string',
      value: 'DIR',
      doc: 'Load topics, records, schemas, users, ACLs and group offsets from a seed folder',
    },
    secure: {
      type: 'boolean',
      doc: 'Add a listener that requires TLS and a password, and print the client settings for it',
    },
    'mqtt-port': {
      type: 'string',
      value: 'N',
      doc: 'Accept MQTT clients on port N and store their messages as records',
    },
    'mqtt-host': {
      type: 'string',
      value: 'HOST',
      doc:
        'Open only the MQTT port on this address of the machine, or on all IPv4 addresses with ' +
        "0.0.0.0 (default: the Kafka listener's address)",
    },
    'mqtt-origin': {
      type: 'string',
      multiple: true,
      value: 'URL',
      doc:
        'Allow web pages from this origin, such as https://example.com, to open WebSockets to ' +
        'the MQTT port (repeatable). Pages from localhost are always allowed',
    },
    ...ROUTE_OPTIONS,
    'schema-registry-port': {
      type: 'string',
      value: 'N',
      doc: 'Serve a schema registry on port N, usually 8081',
    },
    'rest-port': {
      type: 'string',
      value: 'N',
      doc: 'Serve a REST proxy on port N, usually 8082',
    },
    'rest-protobuf-json': {
      type: 'string',
      value: 'FORM',
      doc:
        'Return Protobuf records from the REST proxy in the standard JSON form, with camelCase ' +
        'names and 64-bit integers as strings. FORM must be standard (default: standard)',
    },
    'control-port': {
      type: 'string',
      value: 'N',
      doc:
        'Serve the HTTP control API on port N, so that tests can reset the broker and inject ' +
        'faults',
    },
    ...CONSOLE_OPTIONS,
    'log-level': {
      type: 'string',
      value: 'LEVEL',
      doc: 'Log at this level: debug, info, warn or error (default: info)',
    },
    'log-format': {
      type: 'string',
      value: 'FORMAT',
      doc: 'Set the log format: text or json (default: text)',
    },
  },
  examples: [
    'samsa start',
    'samsa start config/server.properties --port 19092',
    'samsa start --memory --set num.partitions=3',
    'samsa start --detach',
    'samsa start --topic orders:3 --topic payments',
    'samsa start --seed ./seed',
    'samsa start --secure',
    'samsa start --like 3.9',
    'samsa start --schema-registry-port 8081',
    "samsa start --mqtt-port 1883 --route 'vehicles/+/obd => obd key={1}'",
  ],
  aliases: START_ALIASES,
} as const satisfies CommandDeclaration

export async function start(
  context: CommandContext,
  words: readonly string[],
  startBroker: StartBroker,
): Promise<number> {
  const parsed = parseArguments(startDeclaration, words)
  const loaded = await loadSettings(context, parsed)
  const { memory, detach: isDetached } = parsed.options
  if (isDetached && context.reportDetails === undefined) {
    const { detach } = await import('../background/detach.ts')
    const run = (background: CommandContext) => start(background, words, startBroker)
    return detach(context, { words, config: loaded.config, inMemory: memory, run })
  }
  // The reason for a failed start must reach even a slow reader.
  context.limitLog?.({ hasResults: true })
  return runBroker(withServerLog(context), parsed, loaded, startBroker)
}

async function runBroker(
  context: CommandContext,
  parsed: StartArguments,
  loaded: Awaited<ReturnType<typeof loadSettings>>,
  startBroker: StartBroker,
): Promise<number> {
  const { config, secure, log, seeding } = await loadSeeding(context, parsed, loaded)
  warnOfUnusedDirectory(parsed, log)
  logConfigRemarks(config, log)
  rejectUnsupported(config)
  rejectSplitCluster(context, config, parsed.options.memory)
  writeClientFiles(context, log)
  const token = portToken(config, context.random)
  const environment = { context, config, log, token }
  const ports = await OtherPorts.take({ ...environment, seeding }, parsed.options)
  const stopSignal = context.stopSignal()
  const { failure, failed } = failureSignal()
  let given: string | undefined
  const givenUp = stopSignal.then((signal) => {
    given = signal
  })
  const { telemetry, observer } = watchersOf(context, config, parsed.options, ports)
  const diagnostics = new Diagnostics(environment, telemetry, observer !== undefined)
  const { inquire, leniencies } = diagnostics
  const events = new EventLog(environment)
  const { onEvent, onRecordsLost } = events
  const watchers = { telemetry, observer, inquire, leniencies, onEvent, onRecordsLost }
  const inputs = { config, memory: parsed.options.memory, log, failed, givenUp, ...watchers }
  let broker: RunningBroker
  try {
    broker = await startWithTimeline(context.clock, ports.startBroker ?? startBroker, inputs)
  } catch (error) {
    await ports.stop()
    if (given === undefined) throw secure?.explained(error) ?? error
    log.info('Startup was interrupted before the broker was ready', { signal: given })
    return 0
  }
  let console: ConsolePort | undefined
  try {
    await ports.serve(clientAddressOf(config, broker), targetOf(config, broker.listeners))
    console = await consoleOf(environment, parsed.options, broker, ports.registry)
  } catch (error) {
    await ports.stop()
    await broker.stop()
    throw error
  }
  announce(context, config, broker, { log, others: ports, console: console?.port, token })
  const details = detailsOf(config, broker, ports, console?.port)
  context.reportDetails?.(details)
  secure?.announce(broker.listeners, log)
  warnOfZooKeeper(config, log)
  const report = (query: Query) => reportOf(broker, query)
  diagnostics.start({ ...details, report, target: targetOf(config, broker.listeners) })
  context.limitLog?.()
  events.isServing = true
  context.ready?.(report)
  const signal = await Promise.race([stopSignal, failure])
  events.isServing = false
  await diagnostics.stop()
  log.info('Stopping', { signal })
  console?.close()
  await ports.stop()
  await broker.stop({ withAll: signal === CLUSTER_SHUTDOWN })
  log.info(`[KafkaServer id=${broker.nodeId}] shut down completed`)
  // After a fatal failure, such as being unable to write the metadata log, exit with an error so
  // that a supervisor restarts the broker.
  return signal === 'failure' ? EXIT_FAILURE : 0
}

/** `failure` resolves when the broker calls `failed` to report a fatal failure. */
function failureSignal(): { failure: Promise<'failure'>; failed: () => void } {
  let fail: (reason: 'failure') => void
  const failure = new Promise<'failure'>((resolve) => {
    fail = resolve
  })
  return { failure, failed: () => fail('failure') }
}

function warnOfUnusedDirectory({ options }: StartArguments, log: Logger): void {
  const { memory, detach: isDetached, 'data-dir': dataDir } = options
  if (memory && dataDir !== undefined && !isDetached) {
    log.warn(`Ignoring --data-dir ${dataDir}, because --memory keeps all data in memory`)
  }
}

/** A broker watches its clients only if it has a console or a control port. */
function watchersOf(
  context: CommandContext,
  config: BrokerConfig,
  flags: ConsoleFlags,
  { control }: OtherPorts,
) {
  const ofConsole = telemetryOf(context, config, flags)
  const isWatched = ofConsole !== undefined || control !== undefined
  const observer = isWatched ? findingsObserver(context, config) : undefined
  return { observer, telemetry: ofConsole ?? (observer && new Telemetry(context.clock)) }
}

type StartArguments = Arguments<typeof startDeclaration>

/**
 * Loads the configuration, and adds the secure listener if --secure is given. Rejects with
 * StartFailure.
 */
async function loadSettings(context: CommandContext, parsed: StartArguments) {
  const load = (overrides?: SecureOverrides): BrokerConfig =>
    configurationOf(context, parsed, overrides)
  const { options } = parsed
  const secure = options.secure ? await secureSetup(context, options, load) : undefined
  return { config: secure?.config ?? load(), secure }
}

/** Creates the logger, loads the seed, and adds its settings. Rejects with StartFailure. */
async function loadSeeding(
  context: CommandContext,
  parsed: StartArguments,
  { config, secure }: Awaited<ReturnType<typeof loadSettings>>,
) {
  const { options } = parsed
  const log = logOf(context, config, warningsExceptNotice(config))
  const hasTopics = options.topic.length > 0 || Boolean(context.environment['KAFKA_CREATE_TOPICS'])
  const seeding =
    options.seed === undefined && !hasTopics
      ? undefined
      : await (await import('./seed.ts')).Seeding.load({ context, config, log }, options)
  const remembered = options.memory ? [] : seededSettings(context.fs, config)
  const added = [...remembered, ...(seeding?.settings ?? [])]
  if (added.length === 0) return { config, secure, log, seeding }
  const seeded = { ...parsed, options: { ...options, set: [...added, ...options.set] } }
  return { config: configurationOf(context, seeded, secure?.overrides), secure, log, seeding }
}

function logConfigRemarks(config: BrokerConfig, log: Logger): void {
  for (const remark of config.debugMessages) log.debug(remark)
  const idle = [...config.explicit.keys()].filter((name) => brokerKey(name)?.used === false)
  if (idle.length > 0) log.debug('Ignoring unsupported settings', { keys: idle.join(' ') })
}

/** A broker that already has data still starts, so that its records stay readable. */
function rejectSplitCluster({ fs }: CommandContext, config: BrokerConfig, inMemory: boolean): void {
  const notice = zooKeeperNotice(config)
  if (notice?.needsOthers !== true) return
  const hasData = (path: string): boolean => fs.stat(join(path, META_PROPERTIES)) !== undefined
  if (!inMemory && [config.metadataDirectory, ...config.logDirectories].some(hasData)) return
  const [, ...advice] = notice.lines
  const problem = `Cannot start: Samsa ignores ${config.zooKeeperSetting}, so this broker would be a separate cluster.`
  throw usageFailure([problem, ...advice].join('\n'))
}

/**
 * Logs the ZooKeeper notice, if there is one. It is called after the startup banner, so that the
 * notice is the last thing in the log.
 */
function warnOfZooKeeper(config: BrokerConfig, log: Logger): void {
  const notice = zooKeeperNotice(config)
  if (notice === undefined) return
  for (const line of notice.lines) log[notice.level](line)
}

async function reportOf(
  broker: RunningBroker,
  query: Query,
): Promise<Reports[keyof Reports] | undefined> {
  const report = await broker.report?.(query)
  if (query.about !== 'metrics' || report === undefined) return report
  const { processMetrics } = await import('../process/process-metrics.ts')
  const { nodeId, families } = report as Reports['metrics']
  return { nodeId, families: [...families, ...processMetrics()] }
}

/**
 * Opens the console's port, if the broker has a console. This costs only a socket, because the
 * console is loaded on the first visit.
 */
export async function consoleOf(
  { context, config, log, token }: PortEnvironment,
  options: ConsoleFlags,
  broker: RunningBroker,
  registry: OtherPorts['registry'],
): Promise<ConsolePort | undefined> {
  if (!hasConsole(context, config, options)) return undefined
  const { listeners } = broker
  const open = config.listeners.filter(({ protocol, isController }) => {
    return protocol === 'PLAINTEXT' && !isController
  })
  const found = listeners.find(({ name }) => open.some((one) => one.name === name))
  if (found === undefined) {
    const isControllerOnly = config.listeners.every(({ isController }) => isController)
    if (isControllerOnly || options['no-console']) return undefined
    const command = printedCommand(targetOf(config, listeners), 'console')
    log.info(
      'The console is disabled, because it has no credentials and needs a PLAINTEXT listener. ' +
        `For TLS or SASL, run '${withProgramName(command, context.program)}'.`,
    )
    return undefined
  }
  const target: ConsoleTarget = {
    config,
    addresses: [found],
    published: config.get('samsa.container') ? targetOf(config, listeners) : undefined,
    registry: registry?.url,
    registryAccess: options['no-console'] ? undefined : await registry?.openForConsole(),
    queryNodes: async (query) => {
      const report = await reportOf(broker, query)
      return report === undefined ? [] : [report]
    },
    host: config.get('samsa.container') ? '' : '127.0.0.1',
    token: token?.text,
  }
  return openConsole(context, options, target, (message) => log.warn(message))
}

/** Creates the broker's logger and logs the configuration warnings. */
export function logOf(
  context: CommandContext,
  config: BrokerConfig,
  warnings = config.warnings,
): Logger {
  const log = createLogger({
    level: config.get('samsa.log.level') as LogLevel,
    format: config.get('samsa.log.format') as 'text' | 'json',
    clock: context.clock,
    write: context.log,
  })
  for (const warning of warnings) log.warn(withProgramName(warning, context.program))
  return log
}

export function clientAddressOf(config: BrokerConfig, { listeners }: RunningBroker): Address {
  const found = listeners.find(
    ({ name }) => !config.listeners.some((one) => one.name === name && one.isController),
  )
  return found ?? listeners[0]!
}

function configurationOf(
  context: CommandContext,
  { options, operands }: Arguments<typeof startDeclaration>,
  secure?: SecureOverrides,
): BrokerConfig {
  const set = [...(secure?.set ?? []), ...options.set, ...likeSettings(options.like)]
  const scopes = options['control-port'] === undefined ? [] : (['control-port'] as const)
  if (options['log-level'] !== undefined) set.push(`samsa.log.level=${options['log-level']}`)
  if (options['log-format'] !== undefined) set.push(`samsa.log.format=${options['log-format']}`)
  return loadConfiguration(context, operands[0], { ...options, ...secure, set, scopes })
}

interface AnnounceOptions {
  readonly log: Logger
  readonly others: OtherPorts
  /** The console's port. */
  readonly console: number | undefined
  readonly token: PortToken | undefined
}

function announce(
  context: CommandContext,
  config: BrokerConfig,
  broker: RunningBroker,
  { log, others, console, token }: AnnounceOptions,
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
  const target = targetOf(config, broker.listeners)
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
      `  data       ${dataOf(config, dataDirectory)}\n` +
      (console === undefined ? '' : aclLines(context, config, broker)) +
      likeLine(config.get('samsa.like')) +
      '\n' +
      (config.get('process.roles')?.includes('broker') === false
        ? 'This node is only a controller. Clients must connect to a broker.\n'
        : `Try it${context.reportDetails === undefined ? ' in another terminal' : ''}:\n` +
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

function detailsOf(
  config: BrokerConfig,
  broker: RunningBroker,
  { mqtt, control, registry, proxy }: OtherPorts,
  consolePort: number | undefined,
): BrokerDetails {
  return {
    bootstrapServers: localAddress(config, broker.listeners),
    listeners: listenersOf(broker),
    nodeId: broker.nodeId,
    clusterId: broker.clusterId,
    mqttAddress: mqtt && `${formatHost(mqtt.host)}:${mqtt.port}`,
    schemaRegistryUrl: registry?.url,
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
