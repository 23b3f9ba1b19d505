// `samsa cluster` runs several nodes on this machine. One terminal runs the launcher. From another,
// the user can watch, kill and pause nodes, or hand them over to Apache Kafka.
import { nearest } from '../../config/nearest.ts'
import { StartFailure, usageFailure } from '../../config/start-failure.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../arguments.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { portNumber } from '../shared/configuration.ts'
import { CONNECTION_OPTIONS } from '../shared/connection.ts'
import type { CommandContext } from '../context.ts'
import { asTyped } from '../shared/hints.ts'
import type { Command } from './control.ts'
import { type LauncherStatus, launch, obeyed } from './launcher.ts'
import { DEFAULT_DIRECTORY, hostIn, MOST_VOTERS, placeOf, withPlace } from './plan.ts'
import { withPrivateFiles } from './private-files.ts'
import { pager } from '../platform/shell.ts'
import { CONSOLE_OPTIONS } from '../start/console.ts'
import type { ClusterView } from './view.ts'

export const clusterDeclaration = {
  name: 'cluster',
  summary: 'Runs several brokers on this machine as one cluster; Ctrl-C stops them all.',
  operands: ['start|status|kill|pause|resume|restart|add|stop|hand-over', '[NODE...]'],
  actions: {
    start: 'Starts all nodes, three where nothing is said.',
    status: 'Prints nodes, controller and partitions; --watch shows a failover as it happens.',
    'kill N': 'Ends a node as a crash does (kill -9).',
    'pause N': 'Lets a node stand still with its connections open, as a frozen machine.',
    'resume N': 'Lets it go on.',
    'restart N': 'Stops a node, if it runs, and starts it.',
    add: 'Starts one more broker; --voter: which also elects controllers.',
    'stop [N]': 'Stops all nodes, or one.',
    'hand-over [N]': 'Lets Apache Kafka continue all nodes, or one, while clients go on.',
  },
  options: {
    nodes: { type: 'string', short: 'n', value: 'N', doc: 'start: how many nodes; 3.' },
    port: {
      type: 'string',
      short: 'p',
      value: 'N',
      doc: 'start: port of the first node, the next has the next one; 9092.',
    },
    'data-dir': {
      type: 'string',
      short: 'd',
      value: 'DIR',
      doc: `Directory of the cluster; ${DEFAULT_DIRECTORY}. start: that of one node grows into it.`,
    },
    set: {
      type: 'string',
      short: 's',
      multiple: true,
      value: 'KEY=VALUE',
      doc: 'start: sets a configuration key of every node, also for later starts.',
    },
    host: {
      type: 'string',
      value: 'NAME',
      doc: 'Where the nodes listen; localhost. start: of a new cluster; hand-over: of one that runs.',
    },
    to: {
      type: 'string',
      value: 'FOLDER',
      doc: 'hand-over: to this unpacked Apache Kafka, in place.',
    },
    back: { type: 'boolean', doc: 'hand-over: from Apache Kafka to Samsa, in place.' },
    plan: {
      type: 'string',
      value: 'HOST,...',
      doc: 'hand-over: writes the files and commands of a move to these machines.',
    },
    'dry-run': { type: 'boolean', doc: 'hand-over: only says what stands in the way.' },
    force: { type: 'boolean', doc: 'hand-over: takes risks, such as topics with one replica.' },
    ...CONSOLE_OPTIONS,
    'command-config': CONNECTION_OPTIONS['command-config'],
    voter: { type: 'boolean', doc: 'add: the new node votes in the election of controllers.' },
    watch: { type: 'boolean', short: 'w', doc: 'status: shows every change until Ctrl-C.' },
    json: { type: 'boolean', doc: 'Prints JSON, one object a line.' },
  },
  examples: [
    'samsa cluster start',
    'samsa cluster status --watch',
    'samsa cluster kill 2',
    'samsa cluster restart 2',
    'samsa cluster hand-over --to /opt/kafka_2.13-4.4.0',
  ],
} as const satisfies CommandDeclaration

type Options = Arguments<typeof clusterDeclaration>['options']

const ON_NODES = ['kill', 'pause', 'resume', 'restart']
const ON_ALL = ['start', 'status', 'add']
const ON_ALL_OR_NODES = ['stop', 'hand-over']
const OF_HAND_OVER = ['to', 'back', 'plan', 'dry-run', 'force'] as const

export async function cluster(
  unsecured: CommandContext,
  words: readonly string[],
): Promise<number> {
  const { options, operands } = parseArguments(clusterDeclaration, words)
  const context = withPrivateFiles(withCommandConfig(unsecured, options['command-config']))
  const [action = '', ...nodes] = operands
  const directory = options['data-dir'] ?? DEFAULT_DIRECTORY
  checkWords(action, nodes, options)
  try {
    if (action === 'status') return await status(context, directory, options)
    if (action === 'start') return await start(context, directory, options)
    if (action === 'hand-over') {
      const { handOver } = await import('./hand-over/command.ts')
      const launching = { ...wishesOf(options), voters: undefined, directory }
      return await handOver(context, options, launching, nodes.map(Number))
    }
    return await command(context, directory, { name: action as Command['name'], nodes, options })
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    throw new StartFailure(withPlace(error.message, directory), error.exitCode, error.cause)
  }
}

/** Throws StartFailure if the action, the node IDs and the options do not fit together. */
function checkWords(action: string, nodes: readonly string[], options: Options): void {
  const all = [...ON_ALL, ...ON_ALL_OR_NODES, ...ON_NODES]
  if (!all.includes(action)) {
    const near = nearest(action, all)
    const hint = near === undefined ? `allowed is ${all.join(', ')}.` : `did you mean ${near}?`
    throw usageFailure(`samsa cluster does not know '${action}': ${hint}`)
  }
  const stranger = nodes.find((node) => ON_ALL.includes(action) || !/^\d{1,9}$/.test(node))
  if (ON_NODES.includes(action) && (nodes.length === 0 || stranger !== undefined)) {
    throw usageFailure(`samsa cluster ${action} needs the id of a node, such as 2.`)
  }
  if (stranger !== undefined) {
    const some = ON_ALL.includes(action) ? '' : ', or about nodes by their ids'
    throw usageFailure(
      `samsa cluster ${action} does not know what to do with '${stranger}': it is about the whole ` +
        `cluster, whose directory --data-dir names${some}.`,
    )
  }
  const stray = OF_HAND_OVER.find((name) => options[name] !== undefined && options[name] !== false)
  if (stray !== undefined && action !== 'hand-over') {
    throw usageFailure(`--${stray} is an option of a hand-over, not of ${action}.`)
  }
}

function start(context: CommandContext, directory: string, options: Options): Promise<number> {
  const host = options.host === undefined ? undefined : hostIn('--host', options.host)
  return launch(context, { ...wishesOf(options), host, directory })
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
  // Nodes are handled one at a time, so that restarting all of them never loses the quorum.
  for (const each of commands) {
    const reply = (await obeyed(context, directory, each)) as { readonly text: string } | undefined
    if (reply === undefined) throw noCluster(directory)
    const text = asTyped(withPlace(reply.text, directory), context.program)
    context.out(`${options.json ? JSON.stringify(reply) : text}\n`)
  }
  return 0
}

function wishesOf(options: Options) {
  const voters = options.nodes === undefined ? undefined : Number(options.nodes)
  if (voters !== undefined && !(Number.isInteger(voters) && voters >= 1 && voters <= MOST_VOTERS)) {
    throw usageFailure(
      `--nodes is '${options.nodes}': allowed is a whole number from 1 to ${MOST_VOTERS}; ` +
        'samsa cluster add starts more.',
    )
  }
  const port = options.port === undefined ? undefined : portNumber('--port', options.port)
  return { voters, port, set: options.set, json: options.json, console: options }
}

function noCluster(directory: string): StartFailure {
  return new StartFailure(
    `No cluster runs in ${directory}: samsa cluster start starts one, and --data-dir names another.`,
  )
}

const LOOK_MS = 300
/** The number of recent changes that stay on the screen. */
const MOST_NEWS = 10
/** An upper limit for the height that a terminal reports. */
const MOST_ROWS = 1000

async function status(
  context: CommandContext,
  directory: string,
  { watch, json }: Options,
): Promise<number> {
  const { changesOf, drawn, Observer } = await import('./view.ts')
  const observer = new Observer(context)
  const isScreen = watch && !json && context.isInteractive === true
  const stopped = watch ? context.stopSignal() : Promise.resolve('once')
  const size = () => context.screen?.() ?? { rows: Infinity, columns: Infinity }
  const news: string[] = []
  let before: ClusterView | undefined
  // Scroll the current screen content into the scrollback, so that it is not overwritten.
  if (isScreen) context.out('\n'.repeat(Math.min(size().rows, MOST_ROWS) - 1))
  try {
    for (;;) {
      const found = await obeyed(context, directory, { name: 'status' })
      if (found === undefined) {
        if (before === undefined) throw noCluster(directory)
        if (!json) context.out('The cluster has stopped.\n')
        return 0
      }
      let view = await observer.look(found as LauncherStatus)
      // While no node responds, keep showing the last known partitions.
      if (view.controller === null && before) view = { ...view, partitions: before.partitions }
      const changes = before === undefined ? [] : changesOf(before, view)
      const time = new Date(context.clock.now()).toISOString().slice(11, 23)
      const told = changes.map((line) => `${time}  ${line}`)
      if (json) {
        if (before === undefined || changes.length > 0) context.out(`${JSON.stringify(view)}\n`)
      } else if (isScreen) {
        news.push(...told)
        news.splice(0, news.length - MOST_NEWS)
        const { rows, columns } = size()
        // Truncate long lines, because a wrapped line would shift all lines below it.
        const lines = drawn(view, { news, height: rows - 1 })
          .slice(0, rows - 1)
          .map((line) => line.slice(0, columns))
        context.out(`\x1b[H${lines.map((line) => `${line}\x1b[K\n`).join('')}\x1b[J`)
      } else if (before === undefined) {
        const height = context.isInteractive === true ? size().rows - 1 : Infinity
        const longer = `samsa cluster status${placeOf(directory)} | ${pager(process.platform)}`
        const lines = drawn(view, { height, longer })
        context.out(asTyped(`${lines.join('\n')}\n`, context.program))
      } else context.out(told.map((line) => `${line}\n`).join(''))
      before = view
      const signal = await Promise.race([stopped, context.pause(LOOK_MS)])
      if (signal !== undefined) return 0
    }
  } finally {
    await observer.close()
  }
}
