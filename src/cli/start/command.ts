// `samsa start` runs a broker until it is stopped.
import type { Logger } from '../../../base/logger.ts'
import { rewrapFailure } from '../../../base/failure-kind.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join } from '../../../storage/fs/path.ts'
import { printedCommand } from '../../client/printed-command.ts'
import { brokerKey } from '../../config/keys/index.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { rejectUnsupported } from '../../config/supported.ts'
import { warningsExceptNotice, zooKeeperNotice } from '../../config/zookeeper.ts'
import type { Address } from '../../net/network.ts'
import type { Query, Reports } from '../../telemetry/report.ts'
import { Telemetry } from '../../telemetry/telemetry.ts'
import { replacedVariables } from '../background/launch-variables.ts'
import { type Registration, serve } from '../background/serve.ts'
import type { ConsolePort } from '../process/console-port.ts'
import {
  BACKGROUND_VARIABLE,
  CLUSTER_NODE_VARIABLE,
  CLUSTER_SHUTDOWN,
} from '../process/process-life.ts'
import type { CommandContext } from '../shared/context.ts'
import { targetOf, withProgramName } from '../shared/hints.ts'
import { portToken } from '../shared/port-token.ts'
import { exists } from '../../project/folder.ts'
import {
  type ConsoleFlags,
  type ConsoleTarget,
  hasConsole,
  openConsole,
  telemetryOf,
} from '../shared/servers/console.ts'
import { announce, detailsOf } from './banner.ts'
import { Diagnostics } from './diagnostics.ts'
import { EventLog } from './event-log.ts'
import { findingsObserver } from './findings.ts'
import { IdKeeping } from './id-keeping.ts'
import { writeClientFiles } from './image-clients.ts'
import { problemReporter, withRelayedLog } from './launcher-reports.ts'
import { boundPorts, reusablePorts } from './last-ports.ts'
import { OtherPorts, type PortEnvironment } from './other-ports.ts'
import { logOf, planStart, type StartPlan, withPorts, withSeed } from './plan.ts'
import type { RunningBroker, StartBroker } from './running-broker.ts'
import { withServerLog } from './server-log.ts'
import { startWithTimeline } from './timeline.ts'

/** The state that all starts in one process share. */
interface Lasting {
  readonly startBroker: StartBroker
  readonly idKeeping: IdKeeping
}

export async function start(
  first: CommandContext,
  words: readonly string[],
  startBroker: StartBroker,
): Promise<number> {
  let context = first
  let plan = await planStart(context, words)
  if (plan.options.detach && context.environment[BACKGROUND_VARIABLE] === undefined)
    return (await import('./launch.ts')).startDetached(context, plan)
  // The reason for a failed start must reach even a slow reader.
  context.limitLog({ hasResults: true })
  const stopped = context.stopSignal()
  const lasting = { startBroker, idKeeping: new IdKeeping() }
  for (let startedAt = 0; ; startedAt = context.uptime()) {
    const uptime = (): number => context.uptime() - startedAt
    const ofThisStart = { ...context, uptime, stopSignal: () => stopped }
    const { exitCode, next } = await servePlan(ofThisStart, plan, lasting)
    if (next === undefined || exitCode !== 0) return exitCode
    context = { ...context, environment: replacedVariables(context.environment, next.variables) }
    plan = await planStart(context, words)
    if (next.command === 'reset') await (await import('./erase.ts')).eraseData(context, plan)
  }
}

function servePlan(context: CommandContext, plan: StartPlan, lasting: Lasting) {
  const { words, options, config, project, directory } = plan
  // A container's addresses mean nothing outside it, and a cluster has a control socket of its own.
  const isListed =
    options.detach ||
    !(config.get('samsa.container') || context.environment[CLUSTER_NODE_VARIABLE] !== undefined)
  return serve(context, {
    words,
    directory,
    dataDirectory: config.logDirectories[0]!,
    isListed,
    inMemory: options.memory,
    isForeground: !options.detach,
    isDeclared: project !== undefined,
    settings: async () => (await import('./launch.ts')).settingsOf(context, plan),
    run: (served, registration) =>
      runBroker(withServerLog(withRelayedLog(served)), plan, registration, lasting).catch(
        (error: unknown) => {
          throw withPortAdvice(error, plan)
        },
      ),
  })
}

function withPortAdvice(error: unknown, { project }: StartPlan): unknown {
  if (!project || !(error instanceof StartFailure) || codeOf(error.cause) !== 'EADDRINUSE')
    return error
  const advice = `To run beside another project, set each port in ${project.path} to 0.`
  return rewrapFailure(error, `${error.message}\n${advice}`)
}

/** Loads the seed, chooses the ports, and makes the last checks. Rejects with StartFailure. */
async function prepare(
  context: CommandContext,
  declared: StartPlan,
  registration: Registration,
  idKeeping: IdKeeping,
) {
  const log = logOf(context, declared.config, warningsExceptNotice(declared.config))
  const { plan: seeded, seeding } = await withSeed(context, declared, log)
  const reused = await reusablePorts(context, declared, registration.lastPorts)
  const plan = withPorts(context, seeded, reused)
  logRemarks(context, plan, registration, log)
  rejectUnsupported(plan.config)
  rejectSplitCluster(context, plan.config, plan.options.memory)
  writeClientFiles(context, log)
  const usedIds = await idKeeping.usedIds(context, plan, registration, log)
  return { plan, seeding, log, usedIds, ids: { usedProducerIds: usedIds?.producers() } }
}

async function runBroker(
  context: CommandContext,
  declared: StartPlan,
  registration: Registration,
  { startBroker, idKeeping }: Lasting,
): Promise<number> {
  const prepared = await prepare(context, declared, registration, idKeeping)
  const { plan, seeding, log, usedIds, ids } = prepared
  const { config, options, secure } = plan
  const token = portToken(config, context.random)
  const environment = { context, config, log, token }
  const ports = await OtherPorts.take({ ...environment, seeding, usedIds }, options)
  const stopSignal = context.stopSignal()
  const { failure, failed } = failureSignal()
  let given: string | undefined
  const givenUp = stopSignal.then((signal) => {
    given = signal
  })
  const { diagnostics, events, problems, hooks } = reportersOf(environment, options, ports)
  const inputs = { config, memory: options.memory, failed, givenUp, ...hooks, ...ids }
  let broker: RunningBroker
  try {
    broker = await startWithTimeline(context.clock, ports.startBroker ?? startBroker, inputs)
  } catch (error) {
    await ports.stop()
    if (given === undefined) throw secure?.explained(error) ?? error
    log.info('Startup was interrupted before the broker was ready', { signal: given })
    return 0
  }
  let signal: string | undefined
  await using running = new AsyncDisposableStack()
  running.defer(() => broker.stop({ withAll: signal === CLUSTER_SHUTDOWN }))
  running.defer(() => ports.stop())
  await ports.serve(clientAddressOf(config, broker), targetOf(config, broker.listeners))
  const console = await consoleOf(environment, options, broker, ports.registry)
  running.defer(() => console?.close())
  const details = detailsOf(config, broker, ports, console?.port)
  const applySeed = seeding?.applyAgain
  registration.ready({ details, ...boundPorts(config, broker, details), applySeed, broker })
  const { isTaken } = registration
  announce(context, plan, broker, { log, others: ports, console: console?.port, token, isTaken })
  secure?.announce(broker.listeners, log)
  warnOfZooKeeper(config, log)
  const report = (query: Query) => reportOf(broker, query)
  diagnostics.start({ ...details, report, target: targetOf(config, broker.listeners) })
  context.limitLog()
  events.isServing = true
  problems.ready()
  context.ready(report)
  signal = await Promise.race([stopSignal, failure])
  events.isServing = false
  await diagnostics.stop()
  log.info('Stopping', { signal })
  await running.disposeAsync()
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

/** Returns the parts that report on the broker, and the `hooks` through which it informs them. */
function reportersOf(environment: PortEnvironment, flags: ConsoleFlags, ports: OtherPorts) {
  const { telemetry, observer } = watchersOf(environment.context, environment.config, flags, ports)
  const diagnostics = new Diagnostics(environment, telemetry, observer !== undefined)
  const events = new EventLog(environment)
  const problems = problemReporter(environment)
  const { inquire, leniencies } = diagnostics
  const { onEvent, onRecordsLost } = events
  const { log } = problems
  const hooks = { log, telemetry, observer, inquire, leniencies, onEvent, onRecordsLost }
  return { diagnostics, events, problems, hooks }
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

function logRemarks(
  context: CommandContext,
  { config, options, project, directory }: StartPlan,
  { isTaken }: Registration,
  log: Logger,
): void {
  const dataDir = options['data-dir']
  if (options.memory && dataDir !== undefined && !options.detach)
    log.warn(`Storing no data in --data-dir ${dataDir}, because --memory keeps it in memory`)
  if (isTaken && (options.memory || project !== undefined))
    log.info(`Commands without --bootstrap-server use the other broker that runs in ${directory}`)
  if (project === undefined && exists(context, 'samsa.yml'))
    log.warn('Ignoring samsa.yml. To declare the project, rename it to samsa.yaml')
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

export function clientAddressOf(config: BrokerConfig, { listeners }: RunningBroker): Address {
  const found = listeners.find(
    ({ name }) => !config.listeners.some((one) => one.name === name && one.isController),
  )
  return found ?? listeners[0]!
}
