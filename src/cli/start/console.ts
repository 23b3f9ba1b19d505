// The console beside a broker or a cluster: when there is one, where, and what it is told.
import { EXIT_USAGE, StartFailure, usageFailure } from '../../config/start-failure.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { Address } from '../../net/network.ts'
import { Telemetry } from '../../telemetry/telemetry.ts'
import { portNumber } from '../shared/configuration.ts'
import type { AskNodes } from '../process/asking.ts'
import type { ConsoleDoor } from '../console/door.ts'
import type { CommandContext } from '../context.ts'
import { bracketed } from '../shared/hints.ts'
import { OF_CLUSTER } from '../process/process-life.ts'

export const CONSOLE_OPTIONS = {
  'console-port': {
    type: 'string',
    value: 'N',
    doc: 'Port of the console, a page for the browser; 8092 or the next free.',
  },
  'no-console': { type: 'boolean', doc: 'Starts without the console.' },
} as const

export interface ConsoleWishes {
  readonly 'console-port': string | undefined
  readonly 'no-console': boolean
}

export interface Looked {
  /** Where clients connect. */
  readonly addresses: readonly Address[]
  readonly askNodes: AskNodes
  /** '' in a container, whose own loopback is of no use to anyone. */
  readonly host: string
  /** The URL of the brokers' schema registry. */
  readonly registry?: string | undefined
  /** Password of the page. */
  readonly token?: string
}

/** undefined: it is not wanted. Rejects with StartFailure when a port that was asked for is
 * taken. */
export async function openConsole(
  context: CommandContext,
  wishes: ConsoleWishes,
  { addresses, ...looked }: Looked,
): Promise<ConsoleDoor | undefined> {
  const text = wishes['console-port']
  if (wishes['no-console']) {
    if (text === undefined) return undefined
    throw usageFailure('--console-port and --no-console exclude each other.')
  }
  const port = text === undefined ? undefined : portNumber('--console-port', text)
  const bootstrap = addresses
    .map((each) => `${each.host === '' ? 'localhost' : bracketed(each.host)}:${each.port}`)
    .join(',')
  try {
    return await context.openConsole?.({ ...looked, port, bootstrap })
  } catch (error) {
    // Without a wish for it, it must not cost anybody a broker.
    if (port === undefined && error instanceof StartFailure && error.exitCode !== EXIT_USAGE) {
      return undefined
    }
    throw error
  }
}

/** What a broker remembers of its clients; undefined where nobody can look at it: it has no console
 * and is not of a cluster, which has one for all. */
export function telemetryOf(
  context: CommandContext,
  config: BrokerConfig,
  wishes: ConsoleWishes,
): Telemetry | undefined {
  const isOfCluster = context.environment[OF_CLUSTER] !== undefined
  const isSeen = isOfCluster
    ? config.get('samsa.profile') !== 'kafka'
    : !wishes['no-console'] && hasConsole(context, config, wishes)
  return isSeen ? new Telemetry(context.clock) : undefined
}

/** Whether a broker has a console by itself: as Apache Kafka it has none, and the nodes of a
 * cluster share that of their launcher. */
export function hasConsole(
  { environment }: CommandContext,
  config: BrokerConfig,
  wishes: ConsoleWishes,
): boolean {
  if (wishes['console-port'] !== undefined || wishes['no-console']) return true
  const isBroker = config.get('process.roles')?.includes('broker') !== false
  const isAlone = environment[OF_CLUSTER] === undefined
  return isBroker && isAlone && config.get('samsa.profile') !== 'kafka'
}
