// `samsa console` serves the web console for any cluster, in its own process. `samsa start` and
// `samsa cluster start` also spawn it when the console is first visited, and pass it the
// connections that they accept (see door.ts).
import { type CommandTarget, printedCommand } from '../../client/printed-command.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import path from 'node:path'
import process from 'node:process'
import { usageFailure } from '../../../base/start-failure.ts'
import { httpServer } from '../../net/http-server.ts'
import { BASIC_CHALLENGE, hasToken } from '../../net/token.ts'
import {
  type ConsoleOptions,
  ConsoleServer,
  problemWith,
  searchInCurrentThread,
  searchInThread,
} from '../../addons/console/index.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { IpcClient, type QueryNodes } from '../process/ipc-queries.ts'
import { builtFiles } from '../shared/built-files.ts'
import { portNumber } from '../../config/port-number.ts'
import { bootstrapOf, CONNECTION_OPTIONS, withClient } from '../shared/connection.ts'
import {
  CONNECTION,
  IPC_SOCKETS_VARIABLE,
  type SocketMessage,
  type IdleConsole,
  PAGE_TOKEN,
  PUBLISHED,
  REGISTRY_ACCESS,
} from '../process/console-process.ts'
import { clustersOf, type NamedCluster, registryOf, isConsoleKey } from './clusters.ts'
import { listenOnFreePort } from '../process/free-port.ts'
import type { CommandContext } from '../shared/context.ts'
import { produceHello, withProgramName } from '../shared/hints.ts'
import { consoleToken, hasCredentials } from '../shared/port-token.ts'
import { version } from '../shared/version.ts'

export const consoleDeclaration = {
  name: 'console',
  summary: 'Browse the topics, records and groups of any Kafka cluster in a web console',
  operands: [],
  options: {
    ...CONNECTION_OPTIONS,
    port: {
      type: 'string',
      short: 'p',
      value: 'N',
      doc: 'Serve the console on port N (default: 8092, or the next free port)',
    },
    cluster: {
      type: 'string',
      multiple: true,
      value: 'NAME=PLACE',
      doc:
        "Add a cluster to the console, as NAME=HOST:PORT with a broker's address, or as " +
        'NAME=FILE with a Java client properties file (repeatable)',
    },
    'schema-registry': {
      type: 'string',
      multiple: true,
      value: 'URL',
      doc:
        'Decode and encode records with this schema registry. With several clusters, pass ' +
        'NAME=URL, where NAME is a name from --cluster (repeatable)',
    },
    'read-only': { type: 'boolean', doc: 'Do not let console users change the cluster' },
    logs: {
      type: 'string',
      multiple: true,
      value: 'DIR',
      doc: 'Show the log segments in DIR, the data directory of a local broker (repeatable)',
    },
  },
  examples: [
    'samsa console',
    'samsa console -b kafka.example.org:9092 --read-only',
    'samsa console --cluster dev=localhost:9092 --cluster prod=prod.properties',
  ],
} as const satisfies CommandDeclaration

export async function runConsole(
  context: CommandContext,
  words: readonly string[],
): Promise<number> {
  const { options } = parseArguments(consoleDeclaration, words)
  const port = options.port === undefined ? undefined : portNumber('--port', options.port)
  const isHanded = context.environment[IPC_SOCKETS_VARIABLE] !== undefined
  const clusters = clustersOf(context, options)
  // Connect once, so that a wrong address fails here instead of showing an empty page. With several
  // clusters, one may be down, and its page reports that.
  if (!isHanded && clusters.length === 1) {
    const { file, servers } = clusters[0]!
    await withClient(
      withCommandConfig(context, file, undefined, () => true),
      servers,
      () => Promise.resolve(),
    )
  }
  const queryNodes = isHanded ? queryParent() : undefined
  const shown = new Map<string, ConsoleOptions>()
  for (const cluster of clusters) {
    const registry = (isHanded && context.environment[REGISTRY_ACCESS]) || cluster.registry
    const settings = await optionsOf(context, { ...cluster, registry }, clusters.length === 1)
    shown.set(cluster.name, { ...settings, queryNodes, shownRegistryUrl: cluster.registry })
  }
  const console = new ConsoleServer(shown, path.join(builtFiles(), 'pages/console'))
  const own = isHanded ? undefined : consoleToken(context, clusters.some(holdsCredentials))
  const token = isHanded ? context.environment[PAGE_TOKEN] : own?.text
  const server = httpServer(context, (request, response) => {
    if (token === undefined || hasToken(request, token)) void console.serve(request, response)
    else
      response
        .writeHead(401, BASIC_CHALLENGE)
        .end('The console requires a password. Use SAMSA_TOKEN, or the one printed at startup.')
  })
  if (isHanded) await serveIpcConnections(server)
  else {
    const address = await listenOnFreePort(server, '127.0.0.1', port)
    const password =
      own?.isNew === true ? `password ${own.text} (set SAMSA_TOKEN to choose your own)\n` : ''
    context.out(`console  http://localhost:${address}\n${password}`)
    await context.stopSignal()
  }
  server.close()
  server.closeAllConnections()
  await console.close()
  return 0
}

function holdsCredentials({ properties, registry = '' }: NamedCluster): boolean {
  return hasCredentials(properties) || registry.includes('@')
}

async function optionsOf(
  context: CommandContext,
  cluster: NamedCluster,
  isAlone: boolean,
): Promise<ConsoleOptions> {
  const { clock, random, fs } = context
  const { servers, file, isReadOnly, dataDirectories } = cluster
  const registry = await registryOf(context, cluster)
  const problem = registry && problemWith(registry)
  if (problem !== undefined) throw usageFailure(problem)
  const bootstrap = bootstrapOf(servers)
  const network = await withCommandConfig(context, file, undefined, isConsoleKey).network()
  const program = path.join(builtFiles(), 'console.cjs')
  const published = context.environment[PUBLISHED]
  const target = published
    ? (JSON.parse(published) as CommandTarget)
    : { bootstrap, commandConfig: file }
  return {
    bootstrap,
    network,
    clock,
    random,
    fs,
    // Without a client properties file, searches run in a worker thread. With one they run here,
    // because a worker cannot share this thread's authenticated connections.
    startSearch:
      file === undefined
        ? searchInThread(
            { program, bootstrap, registry: registry?.url },
            isAlone ? clock : undefined,
          )
        : searchInCurrentThread({ network, clock, bootstrap }, registry),
    registry,
    version: version(),
    consoleCommand: withProgramName(printedCommand(target, 'console'), context.program),
    commandConfig: file,
    firstRecord: withProgramName(produceHello(target), context.program),
    isReadOnly,
    dataDirectories,
  }
}

/**
 * Returns a function that queries the parent process, which is a broker or the cluster launcher.
 */
function queryParent(): QueryNodes {
  // Without a callback, a query while the broker exits would crash this process.
  const requester = new IpcClient((message) => process.send?.(message, () => undefined))
  process.on('message', (message) => requester.onMessage(message))
  return async (query) => ((await requester.query(query)) as Awaited<ReturnType<QueryNodes>>) ?? []
}

/** The process exits this long after its last connection has closed. */
const IDLE_MS = 10 * 60_000

/**
 * Serves the connections that the parent process passes over IPC. Resolves when the parent
 * disconnects.
 */
function serveIpcConnections(server: Server): Promise<void> {
  let taken = 0
  let open = 0
  const sockets = new Set<Socket>()
  let idle: NodeJS.Timeout | undefined
  const report = (): void => {
    const message: IdleConsole = { taken }
    process.send?.(message, () => undefined)
  }
  report()
  process.on('message', (message: SocketMessage | object, socket: Socket | undefined) => {
    if (message !== CONNECTION) return
    taken++
    open++
    clearTimeout(idle)
    const closed = (): void => {
      if (--open === 0) idle = setTimeout(report, IDLE_MS).unref()
    }
    // The browser closed the connection before it arrived here.
    if (socket === undefined) return closed()
    sockets.add(socket)
    socket.once('close', closed).once('close', () => sockets.delete(socket))
    server.emit('connection', socket)
    socket.resume()
  })
  return new Promise((resolve) => {
    // The parent may have exited while this process was starting.
    if (!process.connected) resolve()
    process.once('disconnect', () => {
      // A server that never listened does not close them, so open pages would keep this process
      // alive.
      for (const socket of sockets) socket.destroy()
      resolve()
    })
    // Ignore Ctrl-C, which reaches every process of the terminal. The broker ends this process when
    // it stops.
    process.on('SIGINT', () => undefined)
  })
}
