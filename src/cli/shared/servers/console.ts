// Decides whether a broker or cluster gets a web console, and opens its port.
import { EXIT_USAGE, StartFailure, usageFailure } from '../../../../base/start-failure.ts'
import type { BrokerConfig } from '../../../config/load.ts'
import type { Address } from '../../../net/network.ts'
import { Telemetry } from '../../../telemetry/telemetry.ts'
import { portNumber } from '../../../config/port-number.ts'
import type { ConsolePort, ConsolePortOptions } from '../../process/console-port.ts'
import type { CommandContext } from '../context.ts'
import { bracketIpv6 } from '../hints.ts'
import { CLUSTER_NODE_VARIABLE } from '../../process/process-life.ts'
import { notice } from '../notice.ts'

export interface ConsoleFlags {
  readonly 'console-port': string | undefined
  readonly 'no-console': boolean
}

export interface ConsoleTarget extends Omit<ConsolePortOptions, 'port' | 'bootstrap'> {
  /** The brokers' configuration. Its samsa.token is the password, unless `token` is set. */
  readonly config: BrokerConfig
  /** The addresses of the brokers' client listeners. */
  readonly addresses: readonly Address[]
  /**
   * The host to listen on. `samsa start` passes '' (all interfaces) in a container, whose loopback
   * cannot be reached from outside.
   */
  readonly host: string
}

/**
 * Opens the console's port. Returns undefined if the console is disabled, or with a warning if no
 * default port is free. Rejects with StartFailure if a requested port is unavailable.
 */
export async function openConsole(
  context: CommandContext,
  flags: ConsoleFlags,
  { config, addresses, token = config.get('samsa.token') || undefined, ...target }: ConsoleTarget,
  warn = (message: string): void => context.error(notice(message)),
): Promise<ConsolePort | undefined> {
  if (!hasConsole(context, config, flags)) return undefined
  const text = flags['console-port']
  if (flags['no-console']) {
    if (text === undefined) return undefined
    throw usageFailure('--console-port and --no-console cannot be used together.')
  }
  const port = text === undefined ? undefined : portNumber('--console-port', text)
  const bootstrap = addresses
    .map((each) => `${each.host === '' ? 'localhost' : bracketIpv6(each.host)}:${each.port}`)
    .join(',')
  try {
    return await context.openConsole({ ...target, token, port, bootstrap })
  } catch (error) {
    // A console that nobody asked for must not prevent the broker from starting.
    if (port === undefined && error instanceof StartFailure && error.exitCode !== EXIT_USAGE) {
      warn(`${error.message} To get a console, choose its port with --console-port.`)
      return undefined
    }
    throw error
  }
}

/**
 * Creates the recorder of client activity that the console displays. Returns undefined for a
 * standalone broker without a console, and for a cluster node with samsa.profile=kafka.
 */
export function telemetryOf(
  context: CommandContext,
  config: BrokerConfig,
  flags: ConsoleFlags,
): Telemetry | undefined {
  const isOfCluster = context.environment[CLUSTER_NODE_VARIABLE] !== undefined
  const isSeen = isOfCluster
    ? config.get('samsa.profile') !== 'kafka'
    : !flags['no-console'] && hasConsole(context, config, flags)
  return isSeen ? new Telemetry(context.clock) : undefined
}

/**
 * Whether the broker's own console has to be set up. There is none by default with
 * samsa.profile=kafka, on a controller-only node, or on a cluster node, which shares the launcher's
 * console. It is always true with --console-port or --no-console, because `openConsole` validates
 * and applies those options.
 */
export function hasConsole(
  { environment }: CommandContext,
  config: BrokerConfig,
  flags: ConsoleFlags,
): boolean {
  if (flags['console-port'] !== undefined || flags['no-console']) return true
  const isBroker = config.get('process.roles')?.includes('broker') !== false
  const isAlone = environment[CLUSTER_NODE_VARIABLE] === undefined
  return isBroker && isAlone && config.get('samsa.profile') !== 'kafka'
}
