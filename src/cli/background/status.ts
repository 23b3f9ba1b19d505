// `samsa status` reports whether a broker is running in a data directory, and where it listens.
import { EXIT_FAILURE } from '../../../base/start-failure.ts'
import { type CommandDeclaration, parseArguments, wrapText } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { ControlTimeout } from '../process/control-channel.ts'
import { withProgramName } from '../shared/hints.ts'
import { type BrokerStatus, STATUS_TIMEOUT_MS } from '../shared/background-control.ts'
import {
  BY_ADDRESS,
  commandFor,
  DIRECTORY_OPTION,
  isInUse,
  selectedDirectory,
} from './directory.ts'
import { logPath } from '../shared/background-log.ts'
import { brokerIn, clusterAdvice, statusIn } from '../shared/project-broker.ts'

export const statusDeclaration = {
  name: 'status',
  summary:
    "Show the state and addresses of the project's broker. Exit with code 1 if no broker is " +
    'running',
  operands: [],
  options: {
    ...DIRECTORY_OPTION,
    json: { type: 'boolean', doc: 'Print one JSON object' },
  },
  examples: ['samsa status', 'samsa status --data-dir /tmp/kafka --json'],
  aliases: {
    commands: [{ typed: 'ps', means: '' }],
    options: [
      { typed: '-a|--all', means: '' },
      { typed: '--format json', means: '--json' },
      BY_ADDRESS,
    ],
  },
} as const satisfies CommandDeclaration

/** `foreground` means that a process without a control socket uses the directory. */
type Status = BrokerStatus | { readonly state: 'stopped' | 'foreground' | 'unresponsive' }

export async function status(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options } = parseArguments(statusDeclaration, words)
  const directory = await selectedDirectory(context, options['data-dir'])
  const found = await statusOf(context, directory)
  const absolute = context.machine.absolute(directory)
  if (options.json) {
    const dataDirectory = ('pid' in found && found.dataDirectory) || absolute
    const logFile = 'pid' in found && !found.isForeground ? logPath(absolute) : undefined
    context.out(`${JSON.stringify({ ...found, dataDirectory, logFile })}\n`)
  } else if ('pid' in found) context.out(describeStatus(context, found, directory))
  else context.out(withProgramName(explain(context, found.state, directory), context.program))
  if (found.state === 'stopped' && options['data-dir'] === undefined) {
    const advice = await clusterAdvice(context, 'status')
    if (advice) context.error(`${withProgramName(advice, context.program)}\n`)
  }
  return found.state === 'running' || found.state === 'foreground' ? 0 : EXIT_FAILURE
}

async function statusOf(context: CommandContext, directory: string): Promise<Status> {
  try {
    const response = await statusIn(context, directory)
    if (response !== undefined) return response
    const isUsed = (await isInUse(context, directory)) || (await brokerIn(context, directory))
    return { state: isUsed ? 'foreground' : 'stopped' }
  } catch (error) {
    if (error instanceof ControlTimeout) return { state: 'unresponsive' }
    throw error
  }
}

export function describeStatus(
  { machine }: CommandContext,
  broker: BrokerStatus,
  relative: string,
  state: string = broker.state,
): string {
  const { pid, version, nodeId, clusterId, isForeground } = broker
  const directory = machine.absolute(relative)
  const rows: readonly (readonly [string, string | undefined])[] = [
    ['bootstrap', broker.bootstrapServers],
    ['listening', broker.listeners?.join(', ')],
    ['MQTT', broker.mqttAddress],
    ['schemas', broker.schemaRegistryUrl],
    ['REST', broker.restProxyUrl],
    ['control', broker.controlUrl],
    ['console', broker.consoleUrl],
    ['node', nodeId === undefined ? undefined : `${nodeId} of cluster ${clusterId}`],
    [
      'data',
      broker.inMemory
        ? 'in memory, lost when the broker stops'
        : (broker.dataDirectory ?? directory),
    ],
    ['log', isForeground ? undefined : logPath(directory)],
    ['uptime', formatUptime(broker.uptimeMs)],
  ]
  const lines = rows.map(([name, value]) => (value ? `  ${name.padEnd(9)}  ${value}\n` : ''))
  const where = isForeground ? 'foreground' : 'background'
  return `Samsa ${version} is ${state} in the ${where} (pid ${pid}).\n${lines.join('')}`
}

function formatUptime(ms: number): string {
  const seconds = Math.floor(ms / 1000)
  const minutes = Math.floor(seconds / 60)
  if (minutes === 0) return `${seconds} s`
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}

function explain(
  context: CommandContext,
  state: Exclude<Status, BrokerStatus>['state'],
  directory: string,
): string {
  if (state === 'foreground') {
    return `A broker is running in ${directory}, but it has no control socket.\n`
  }
  const logs = `Run '${commandFor(context, 'logs', directory)}'`
  if (state === 'unresponsive') {
    const problem =
      `The broker in ${directory} did not respond within ` +
      `${STATUS_TIMEOUT_MS / 1000} s. It may be recovering its data, or be suspended.`
    return `${wrapText(problem).join('\n')}\n${logs} to see its log.\n`
  }
  const hasLog = context.fs.stat(logPath(directory)) !== undefined
  return (
    `No broker is running in ${directory}.\n` +
    `Run '${commandFor(context, 'start --detach', directory)}' to start one.\n` +
    (hasLog ? `${logs} to see the log of the last one.\n` : '')
  )
}
