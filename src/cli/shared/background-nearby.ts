// Finds the background broker of the project that the user is working in, and warns if a command is
// about to miss it. The defaults of the commands do not depend on what is found.
import { printable } from '../../../base/printable.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { isSamePath, join, parentOf } from '../../../storage/fs/path.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { DEFAULT_ADDRESS } from '../../client/printed-command.ts'
import { warnOfIgnoredServers } from './command-config.ts'
import type { CommandContext } from './context.ts'
import { shellWord } from './hints.ts'
import { type BrokerStatus, requestStatus } from './background-control.ts'
import { logPath } from './background-log.ts'

const DEFAULT_DIRECTORY = 'samsa-data'
const CLUSTER_DIRECTORY = 'samsa-cluster'
/** A broker that is suspended delays the command only for this long. */
const TIMEOUT_MS = 2000

interface NearbyBroker {
  /** An absolute path. */
  readonly directory: string
  readonly status: BrokerStatus
}

/** Call this before a command connects to the default address. */
export async function warnOfOtherAddress(context: CommandContext): Promise<void> {
  warnOfIgnoredServers(context, DEFAULT_ADDRESS)
  const found = await nearestBroker(context)
  const address = found?.status.bootstrapServers
  if (address === undefined || address === DEFAULT_ADDRESS) return
  context.error(
    `Warning: connecting to ${DEFAULT_ADDRESS}, but the broker in ${printable(found!.directory)} ` +
      `listens on ${printable(address)}.\nTo use that broker, pass -b ${printable(address)}.\n`,
  )
}

/** Call this if a command without --data-dir has found no broker in `tried`. */
export async function warnOfOtherDirectory(context: CommandContext, tried: string): Promise<void> {
  const found = await nearestBroker(context)
  if (found === undefined || isSamePath(found.directory, context.machine!.absolute(tried))) return
  const directory = printable(found.directory)
  context.error(
    `Warning: a background broker is running in ${directory}.\n` +
      `To select it, pass -d ${shellWord(directory)}.\n`,
  )
}

/** Names a `samsa cluster` action if a cluster is running in the default directory. */
export async function hintAtCluster(context: CommandContext, action: string, effect: string) {
  const { fs, program } = context
  if (!(await fs.isHeld(CLUSTER_DIRECTORY).catch(() => false))) return
  context.error(
    `A cluster is running in ./${CLUSTER_DIRECTORY}. '${program} cluster ${action}' ${effect}.\n`,
  )
}

/**
 * Finds the broker in `directory`, or else that of the project. A broker in the foreground only
 * locks its directory, so its address is unknown.
 */
export async function runningBroker(
  context: CommandContext,
  directory: string | undefined,
): Promise<{ readonly address: string | undefined } | undefined> {
  const status = await (directory === undefined
    ? nearestBroker(context).then((found) => found?.status)
    : statusIn(context, directory))
  if (status !== undefined) return { address: status.bootstrapServers }
  const isHeld = await context.fs.isHeld(directory ?? DEFAULT_DIRECTORY).catch(() => false)
  return isHeld ? { address: undefined } : undefined
}

/** Searches the default data directory of the working directory, and then those of its parents. */
async function nearestBroker(context: CommandContext): Promise<NearbyBroker | undefined> {
  let folder = context.machine?.absolute('.')
  while (folder !== undefined) {
    const directory = join(folder, DEFAULT_DIRECTORY)
    const status = await statusIn(context, directory)
    if (status !== undefined) return { directory, status }
    folder = parentOf(folder) === folder ? undefined : parentOf(folder)
  }
  return undefined
}

async function statusIn({ fs }: CommandContext, directory: string) {
  try {
    if (fs.stat(logPath(directory)) === undefined) return undefined
    return await requestStatus(directory, TIMEOUT_MS)
  } catch (error) {
    // The broker does not respond, or it belongs to another user.
    if (error instanceof StartFailure || codeOf(error) !== '') return undefined
    throw error
  }
}
