// `samsa mirror` runs a broker in this process, and a mirror that copies another cluster into it.
// This file starts and stops both in the right order and prints their status.
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { GuardedFileSystem } from '../../../storage/fs/guarded-fs.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { MirrorTarget } from '../../broker/embedded/mirror-target.ts'
import type { BrokerInternals } from '../../broker/broker.ts'
import { type Client, connectClient } from '../../client/client.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { rejectUnsupported } from '../../config/supported.ts'
import { MirrorState } from '../../addons/mirror/state.ts'
import { Mirror, type MirrorConfig } from '../../addons/mirror/mirror.ts'
import { isMirrored } from '../../addons/mirror/schemas.ts'
import { Source } from '../../addons/mirror/source.ts'
import { createLogger, type Logger } from '../../../base/logger.ts'
import { parseArguments } from '../shared/arguments.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { loadConfiguration } from '../shared/configuration.ts'
import { toStartFailure, bootstrapOf } from '../shared/connection.ts'
import type { ConsolePort } from '../process/console-port.ts'
import type { CommandContext } from '../shared/context.ts'
import { localAddress, shellWord } from '../shared/hints.ts'
import { type MirrorArguments, mirrorDeclaration, mirrorSettingsOf } from './options.ts'
import { ProgressLines } from './progress.ts'
import { type OwnBroker, ownBroker } from '../start/own-broker.ts'
import { portToken } from '../shared/port-token.ts'
import { telemetryOf } from '../shared/servers/console.ts'
import { consoleOf, clientAddressOf } from '../start/command.ts'
import type { RunningBroker } from '../start/running-broker.ts'
import { logOf } from '../start/plan.ts'

export { mirrorDeclaration }

/** Creates the local broker and a network through which this process reaches it. */
export type LocalBroker = (
  watch: (parts: BrokerInternals) => void,
) => Pick<OwnBroker, 'startBroker' | 'network'>

interface Run {
  readonly context: CommandContext
  readonly options: MirrorArguments
  readonly mirrorConfig: MirrorConfig
  readonly config: BrokerConfig
  readonly log: Logger
  readonly source: Source
  readonly memory: MirrorState
  /** The file system of `memory`. */
  readonly files: GuardedFileSystem
}

const CLIENT_ID = 'samsa-mirror'
const DIRECTORY = './samsa-mirror'

export async function mirror(
  context: CommandContext,
  words: readonly string[],
  localBroker: LocalBroker = ownBroker,
): Promise<number> {
  const { options } = parseArguments(mirrorDeclaration, words)
  if (options.from === undefined) {
    throw usageFailure(
      'Missing option --from HOST:PORT. Pass a broker of the cluster that you want to copy.',
    )
  }
  const bootstrap = bootstrapOf(options.from, '--from')
  const mirrorConfig = mirrorSettingsOf(options)
  const config = configurationOf(context, options)
  const { clock } = context
  const files = new GuardedFileSystem(context.fs, clock)
  const memory = new MirrorState(files, options.memory ? undefined : config.metadataDirectory)
  const log = createLogger({ format: options.json ? 'json' : 'text', clock, write: context.log })
  const network = await withCommandConfig(context, options['command-config']).network()
  let source: Source | undefined
  try {
    source = new Source(await connectClient({ network, clock, bootstrap, clientId: CLIENT_ID }))
    const run = { context, options, mirrorConfig, config, log, source, memory, files }
    return await withBroker(run, localBroker, await clusterIdOf(run))
  } catch (error) {
    if (error instanceof LogFailure)
      throw new StartFailure(`${error.message}.`, EXIT_FAILURE, error)
    throw toStartFailure(error, bootstrap, 'Check the address in --from')
  } finally {
    files.release()
    await source?.close()
  }
}

function configurationOf(context: CommandContext, options: MirrorArguments): BrokerConfig {
  const format = options.json ? ['samsa.log.format=json'] : []
  const namesPlace = options.set.some((text) => /^log\.dirs?=/.test(text))
  const config = loadConfiguration(context, undefined, {
    // With --once no clients are expected, so use a free port instead of taking 9092.
    port: options.port ?? (options.once ? '0' : undefined),
    'data-dir': options['data-dir'] ?? (namesPlace ? undefined : DIRECTORY),
    set: ['samsa.log.level=warn', ...options.set, ...format],
    'strict-config': false,
  })
  rejectUnsupported(config)
  return config
}

async function clusterIdOf({ source, memory, config, options }: Run): Promise<string> {
  const clusterId = (await source.metadata([])).clusterId ?? ''
  if (memory.clusterId === undefined || memory.clusterId === clusterId) return clusterId
  throw new StartFailure(
    `${config.metadataDirectory} holds a mirror of cluster ${memory.clusterId}, but ` +
      `${options.from} belongs to cluster ${clusterId}. Choose another --data-dir.`,
  )
}

async function withBroker(run: Run, localBroker: LocalBroker, clusterId: string): Promise<number> {
  const { context, options, mirrorConfig, config, memory } = run
  const shown = { ...options, 'no-console': options['no-console'] || mirrorConfig.isOnce }
  const ended = new AbortController()
  void context.stopSignal().then(() => ended.abort('signal'))
  let created: MirrorTarget | undefined
  const here = localBroker((parts) => {
    // Block local writes to the mirrored topics now, because clients may connect before the mirror
    // has contacted the source.
    created = new MirrorTarget(parts)
    for (const name of memory.topics.keys())
      if (isMirrored(mirrorConfig.topics, name)) created.guarded.add(name)
  })
  context.limitLog({ hasResults: true })
  const log = logOf(context, config)
  const broker = await here.startBroker({
    config,
    memory: options.memory,
    log,
    failed: () => ended.abort('failure'),
    telemetry: telemetryOf(context, config, shown),
  })
  const target = created!
  let local: Client | undefined
  let console: ConsolePort | undefined
  try {
    if (broker.dataDirectory !== null) run.files.guard(broker.dataDirectory, META_PROPERTIES)
    await markAsMirror(run, target, clusterId)
    const bootstrap = [clientAddressOf(config, broker)]
    const { clock } = context
    local = await connectClient({ network: here.network, clock, bootstrap, clientId: CLIENT_ID })
    const token = portToken(config, context.random)
    if (!mirrorConfig.isOnce) {
      console = await consoleOf({ context, config, log, token }, options, broker, undefined)
    }
    const password = token?.isNew === true && console !== undefined ? token.text : undefined
    announce(run, broker, { consolePort: console?.port, password })
    return await copy(run, { target, local, ended: ended.signal })
  } finally {
    console?.close()
    await local?.close()
    await broker.stop()
  }
}

/**
 * Marks the data directory as a mirror of this cluster. Rejects a directory that has topics but is
 * not a mirror.
 */
async function markAsMirror(run: Run, target: MirrorTarget, clusterId: string): Promise<void> {
  const { context, config, memory } = run
  if (memory.clusterId === undefined && target.topicNames().length > 0) {
    throw new StartFailure(
      `${config.metadataDirectory} already contains topics and is not a mirror. Choose ` +
        'another --data-dir.',
    )
  }
  await target.separateProducerIds(context.random.float())
  memory.clusterId = clusterId
  memory.save()
}

function announce(
  { context, options, config, log, memory, mirrorConfig }: Run,
  { listeners, dataDirectory }: RunningBroker,
  { consolePort, password }: { consolePort: number | undefined; password: string | undefined },
): void {
  const address = localAddress(config, listeners)
  if (options.json) {
    const source = { from: options.from, sourceClusterId: memory.clusterId }
    return log.info('Ready', { ...source, address, dataDirectory, consolePort, token: password })
  }
  const rows = [
    ['source', `${options.from}, cluster ${memory.clusterId}`],
    ['copy', dataDirectory ?? 'in memory, lost when the mirror stops'],
    ['listening', mirrorConfig.isOnce ? undefined : address],
    ['console', consolePort === undefined ? undefined : `http://localhost:${consolePort}`],
    ['password', password],
  ] as const
  const lines = rows.flatMap(([name, text]) => (text ? [`  ${name.padEnd(11)}${text}\n`] : []))
  context.log(`\n${lines.join('')}\n`)
}

async function copy(
  { context, options, mirrorConfig, config, log, source, memory }: Run,
  { target, local, ended }: { target: MirrorTarget; local: Client; ended: AbortSignal },
): Promise<number> {
  const { clock } = context
  const lines = new ProgressLines(clock, log, options.json)
  const parts = { clock, log, source, target, local, memory }
  const running = new Mirror({
    ...mirrorConfig,
    ...parts,
    onProgress: (now) => lines.progressed(now),
  })
  if (ended.aborted) running.stop()
  ended.addEventListener('abort', () => running.stop())
  const progress = await running.run()
  const isComplete = mirrorConfig.isOnce && progress.hasInitialData
  lines.sum(isComplete ? 'Copied' : 'Stopped', progress)
  if (ended.reason === 'failure') return EXIT_FAILURE
  if (!options.json && !options.memory) {
    const directory = shellWord(config.metadataDirectory)
    context.log(
      `\nTo run the copy as a normal, writable broker:\n  ${context.program} start -d ` +
        `${directory}\n`,
    )
  }
  if (!mirrorConfig.isOnce) return 0
  if (!isComplete)
    throw new StartFailure('The mirror is incomplete. Run the same command again to resume.')
  const [first, ...others] = progress.leftOut
  if (first === undefined) return 0
  throw new StartFailure(
    others.length === 0 ? `${first}.` : `${others.length + 1} topics were not copied.`,
  )
}
