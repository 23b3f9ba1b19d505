// `samsa cluster` runs several nodes on this machine. One terminal runs the launcher. From another,
// the user can watch, kill and pause nodes, or hand them over to Apache Kafka.
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { likelyTypo } from '../../../base/nearest.ts'
import { rewrapFailure } from '../../../base/failure-kind.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { brokerKey, withoutListenerPrefix } from '../../config/keys/index.ts'
import { checkActionOptions } from '../shared/action-options.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { portNumber } from '../../config/port-number.ts'
import { CONNECTION_OPTIONS } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { warnOfIgnoredVariables } from '../shared/ignored-variables.ts'
import { withProgramName } from '../shared/hints.ts'
import { likeSettings } from '../shared/like-option.ts'
import { LIKE_OPTION, CONSOLE_OPTIONS } from '../../project/options.ts'
import { CLUSTER_ALIASES } from './aliases.ts'
import type { Command } from './control.ts'
import { type LauncherStatus, executeCommand } from './launcher.ts'
import { launch } from './start.ts'
import {
  DEFAULT_DIRECTORY,
  hostIn,
  keyOf,
  MAX_VOTERS,
  readPlan,
  dataDirOption,
  withDataDirOption,
} from './plan.ts'
import { TOKEN_VARIABLE } from '../shared/port-token.ts'
import { withPrivateFiles } from '../shared/private-files.ts'
import { pager } from '../../platform/shell.ts'
import { drawScreen, scrollScreen } from '../shared/screen.ts'
import type { ClusterView } from './view.ts'

export const clusterDeclaration = {
  name: 'cluster',
  summary: 'Run and control a cluster of several brokers on this machine',
  operands: ['start|status|kill|pause|resume|restart|add|stop|hand-over', '[NODE...]'],
  actions: {
    start: 'Start the cluster and run until Ctrl-C (default: 3 nodes)',
    status: 'Show the nodes, the active controller and the partitions',
    'kill N': 'Kill node N with SIGKILL to simulate a crash',
    'pause N': 'Freeze node N and leave its connections open',
    'resume N': 'Resume node N after a pause',
    'restart N': 'Start node N, stopping it first if it is running',
    add: 'Add a broker to the running cluster',
    'stop [N]': 'Stop node N, or the whole cluster',
    'hand-over [N]': 'Migrate node N, or all nodes, to Apache Kafka while clients keep running',
  },
  options: {
    nodes: {
      type: 'string',
      short: 'n',
      value: 'N',
      actions: ['start'],
      doc: 'Run N nodes (default: 3)',
    },
    'data-dir': {
      type: 'string',
      short: 'd',
      value: 'DIR',
      brief: `Use the cluster in DIR (default: ${DEFAULT_DIRECTORY}). Starting converts a single broker's DIR to a cluster`,
      doc:
        `Use the cluster in DIR (default: ${DEFAULT_DIRECTORY}). If DIR holds the data of a ` +
        'single broker, the start action converts that broker into a cluster',
    },
    seed: {
      type: 'string',
      value: 'DIR',
      actions: ['start'],
      brief: 'Load data from a seed folder',
      doc: 'Load topics, records, schemas, users, ACLs and group offsets from a seed folder',
    },
    'schema-registry-port': {
      type: 'string',
      value: 'N',
      actions: ['start'],
      doc: 'Serve a schema registry on port N of localhost',
    },
    watch: {
      type: 'boolean',
      short: 'w',
      actions: ['status'],
      brief: 'Show every change until Ctrl-C',
      doc: 'Show every change, such as a failover, until Ctrl-C',
    },
    voter: {
      type: 'boolean',
      actions: ['add'],
      brief: 'Make the new node a controller quorum voter',
      doc: 'Make the new node a voter in the controller quorum',
    },
    'command-config': CONNECTION_OPTIONS['command-config'],
    json: { type: 'boolean', doc: 'Print one JSON object per line' },
    port: {
      type: 'string',
      short: 'p',
      value: 'N',
      actions: ['start', 'hand-over'],
      brief: 'Use the ports from N upwards (default: 9092)',
      heading: 'Options of start and hand-over',
      doc: 'Use port N for the first node and the following ports for the others (default: 9092)',
    },
    set: {
      type: 'string',
      short: 's',
      multiple: true,
      value: 'KEY=VALUE',
      actions: ['start', 'hand-over'],
      brief: 'Set and remember a key on every node (repeatable)',
      doc: 'Set a configuration key on every node and remember it for later starts (repeatable)',
    },
    unset: {
      type: 'string',
      multiple: true,
      value: 'KEY',
      actions: ['start', 'hand-over'],
      doc: 'Remove a remembered setting (repeatable)',
    },
    like: {
      ...LIKE_OPTION,
      actions: ['start', 'hand-over'],
      doc: `${LIKE_OPTION.doc}. The cluster remembers it for later starts`,
    },
    host: {
      type: 'string',
      value: 'NAME',
      actions: ['start', 'hand-over'],
      brief: 'Listen on NAME, or move there (default: localhost)',
      doc:
        'Make a new cluster listen on NAME, or move a running cluster there ' +
        '(default: localhost)',
    },
    'console-port': { ...CONSOLE_OPTIONS['console-port'], actions: ['start', 'hand-over'] },
    'no-console': { ...CONSOLE_OPTIONS['no-console'], actions: ['start', 'hand-over'] },
    to: {
      type: 'string',
      value: 'FOLDER',
      actions: ['hand-over'],
      heading: 'Options of hand-over',
      doc: 'Migrate in place to the Apache Kafka installation in FOLDER',
    },
    back: {
      type: 'boolean',
      actions: ['hand-over'],
      doc: 'Migrate in place from Apache Kafka back to Samsa',
    },
    plan: {
      type: 'string',
      value: 'HOST,...',
      actions: ['hand-over'],
      doc: 'Write the scripts and files for a migration to these machines',
    },
    'dry-run': {
      type: 'boolean',
      actions: ['hand-over'],
      doc: 'Run the checks without changing anything',
    },
    force: {
      type: 'boolean',
      actions: ['hand-over'],
      doc: 'Continue despite risks, such as topics with only one replica',
    },
  },
  examples: [
    'samsa cluster start',
    'samsa cluster status --watch',
    'samsa cluster kill 2',
    `samsa cluster hand-over --to /opt/kafka_2.13-${KAFKA_VERSION}`,
  ],
  aliases: CLUSTER_ALIASES,
} as const satisfies CommandDeclaration

type Options = Arguments<typeof clusterDeclaration>['options']

const NODE_ACTIONS = ['kill', 'pause', 'resume', 'restart']
const CLUSTER_ACTIONS = ['start', 'status', 'add']
const CLUSTER_OR_NODE_ACTIONS = ['stop', 'hand-over']

export async function cluster(
  unsecured: CommandContext,
  words: readonly string[],
): Promise<number> {
  const { options, operands } = parseArguments(clusterDeclaration, words)
  const context = withPrivateFiles(withCommandConfig(unsecured, options['command-config']))
  const [action = '', ...nodes] = operands
  const directory = options['data-dir'] ?? DEFAULT_DIRECTORY
  checkOperands(action, nodes)
  checkActionOptions(clusterDeclaration, action, options)
  try {
    if (action === 'status') return await status(context, directory, options)
    if (action === 'start') return await start({ unsecured, context }, directory, options)
    if (action === 'hand-over') {
      const { handOver } = await import('./hand-over/command.ts')
      const launching = { ...launchOptionsOf(context, directory, options), voters: undefined }
      return await handOver(context, options, launching, nodes.map(Number))
    }
    return await command(context, directory, { name: action as Command['name'], nodes, options })
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    throw rewrapFailure(error, withDataDirOption(error.message, directory))
  }
}

/** Throws StartFailure if the action and the node IDs do not fit together. */
function checkOperands(action: string, nodes: readonly string[]): void {
  const all = [...CLUSTER_ACTIONS, ...CLUSTER_OR_NODE_ACTIONS, ...NODE_ACTIONS]
  if (!all.includes(action)) {
    const near = likelyTypo(action, all)
    const hint =
      near === undefined ? `Expected one of: ${all.join(', ')}.` : `Did you mean ${near}?`
    throw usageFailure(`Unknown action '${action}' for samsa cluster. ${hint}`)
  }
  const invalid = nodes.find((node) => CLUSTER_ACTIONS.includes(action) || !/^\d{1,9}$/.test(node))
  if (NODE_ACTIONS.includes(action) && (nodes.length === 0 || invalid !== undefined)) {
    throw usageFailure(`The ${action} action requires a node ID, such as 2.`)
  }
  if (invalid !== undefined) {
    const some = CLUSTER_ACTIONS.includes(action) ? '' : ' or to the nodes whose IDs you pass'
    throw usageFailure(
      `Unexpected argument '${invalid}'. The ${action} action applies to the whole ` +
        `cluster${some}. Use --data-dir to select a cluster.`,
    )
  }
}

async function start(
  { unsecured, context }: Readonly<Record<'unsecured' | 'context', CommandContext>>,
  directory: string,
  options: Options,
): Promise<number> {
  warnOfIgnoredVariables(context, TOKEN_VARIABLE)
  const host = options.host === undefined ? undefined : hostIn('--host', options.host)
  const launching = { ...launchOptionsOf(context, directory, options), host }
  const seeded =
    options.seed === undefined
      ? launching
      : await (await import('./seed.ts')).withSeed(context, launching, options.seed)
  const given = options['schema-registry-port']
  if (given === undefined) return launch(context, seeded)
  const port = portNumber('--schema-registry-port', given)
  const registry = await (
    await import('./schema-registry.ts')
  ).openRegistry(unsecured, context, port)
  try {
    return await launch(context, { ...seeded, registry })
  } finally {
    await registry.close()
  }
}

/** Sends the command to the launcher, once for each node, and prints the replies. */
async function command(
  context: CommandContext,
  directory: string,
  { name, nodes, options }: { name: Command['name']; nodes: readonly string[]; options: Options },
): Promise<number> {
  const commands =
    nodes.length > 0
      ? nodes.map((node) => ({ name, node: Number(node) }))
      : [{ name, ...(options.voter && { voter: true }) }]
  // Nodes are handled one at a time, so that a restart of several nodes is a rolling restart.
  for (const command of commands) {
    const response = (await executeCommand(context, directory, command)) as
      | { readonly text: string }
      | undefined
    if (response === undefined) throw noCluster(directory)
    const text = withProgramName(withDataDirOption(response.text, directory), context.program)
    context.out(`${options.json ? JSON.stringify(response) : text}\n`)
  }
  return 0
}

function launchOptionsOf({ fs }: CommandContext, directory: string, options: Options) {
  const voters = options.nodes === undefined ? undefined : Number(options.nodes)
  if (voters !== undefined && !(Number.isInteger(voters) && voters >= 1 && voters <= MAX_VOTERS)) {
    throw usageFailure(
      `Invalid value '${options.nodes}' for --nodes: expected an integer from 1 to ` +
        `${MAX_VOTERS}. Use 'samsa cluster add' to add more brokers later.`,
    )
  }
  const port = options.port === undefined ? undefined : portNumber('--port', options.port)
  const set = [...options.set, ...likeSettings(options.like)]
  const { unset, json } = options
  for (const key of unset) {
    if (set.some((setting) => keyOf(setting) === key)) {
      throw usageFailure(`Cannot both set and unset ${key}.`)
    }
    if (brokerKey(withoutListenerPrefix(key)) !== undefined) continue
    const remembered = readPlan(fs, directory)?.set.map(keyOf) ?? []
    if (remembered.includes(key)) continue
    throw usageFailure(
      `Unknown configuration key ${keyOf(key)} (from --unset). The cluster remembers ` +
        `${remembered.length === 0 ? 'no settings' : remembered.join(', ')}.`,
    )
  }
  return { directory, voters, port, set, unset, json, console: options }
}

function noCluster(directory: string): StartFailure {
  return new StartFailure(
    `No cluster is running in ${directory}. Run 'samsa cluster start' to start one, or ` +
      'select another directory with --data-dir.',
  )
}

const SECURITY_HINT = 'If the nodes require TLS or SASL, pass a matching --command-config FILE.'
const POLL_INTERVAL_MS = 300
/** The number of recent changes that stay on the screen. */
const MAX_RECENT_CHANGES = 10

async function status(
  context: CommandContext,
  directory: string,
  { watch, json }: Options,
): Promise<number> {
  const { changesOf, renderView, Observer } = await import('./view.ts')
  const observer = new Observer(context)
  const isScreen = watch && !json && context.isInteractive
  const stopped = watch ? context.stopSignal() : Promise.resolve('once')
  const news: string[] = []
  let before: ClusterView | undefined
  if (isScreen) scrollScreen(context)
  try {
    for (;;) {
      const found = await executeCommand(context, directory, { name: 'status' })
      if (found === undefined) {
        if (before === undefined) throw noCluster(directory)
        if (!json) context.out('The cluster has stopped.\n')
        return 0
      }
      let view = await observer.look(found as LauncherStatus)
      const isRunning = view.status.nodes.some(({ state }) => state === 'running')
      if (view.controller === null && isRunning && before === undefined) {
        if (isScreen) news.push(SECURITY_HINT)
        else context.error(`samsa: ${SECURITY_HINT}\n`)
      }
      // While no node responds, keep showing the last known partitions.
      if (view.controller === null && before) view = { ...view, partitions: before.partitions }
      const changes = before === undefined ? [] : changesOf(before, view)
      const time = new Date(context.clock.now()).toISOString().slice(11, 23)
      const changeLines = changes.map((line) => `${time}  ${line}`)
      if (json) {
        if (before === undefined || changes.length > 0) context.out(`${JSON.stringify(view)}\n`)
      } else if (isScreen) {
        news.push(...changeLines)
        news.splice(0, news.length - MAX_RECENT_CHANGES)
        drawScreen(context, renderView(view, { news, height: context.screen().rows - 1 }))
      } else if (before === undefined) {
        const height = context.isInteractive ? context.screen().rows - 1 : Infinity
        const longer = `samsa cluster status${dataDirOption(directory)} | ${pager(process.platform)}`
        const lines = renderView(view, { height, longer })
        context.out(withProgramName(`${lines.join('\n')}\n`, context.program))
      } else context.out(changeLines.map((line) => `${line}\n`).join(''))
      before = view
      const signal = await Promise.race([stopped, context.pause(POLL_INTERVAL_MS)])
      if (signal !== undefined) return 0
    }
  } finally {
    await observer.close()
  }
}
