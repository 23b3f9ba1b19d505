// Finds the broker or cluster of the project that the user is working in.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { CLUSTER_FILE, CONTROL_SOCKET } from '../../../storage/directory/background-files.ts'
import { readMetaProperties } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import {
  type BrokerStatus,
  BUSY_TIMEOUT_MS,
  CLUSTER_SOCKET,
  mayListen,
  requestClusterStatus,
  requestStatus,
} from './background-control.ts'
import { isAnswering, readRecord, type RecordedBroker } from './broker-record.ts'
import type { BrokerDetails, CommandContext } from './context.ts'
import { CLUSTER_DIRECTORY, findProject } from './project-folder.ts'
import { declaredFolder, exists } from '../../project/folder.ts'
import { withProgress } from './with-progress.ts'

export type ProjectBroker = { readonly directory: string; readonly isDetached?: boolean } & (
  | {
      readonly state: 'running'
      readonly servers: string
      readonly registryUrl?: string | undefined
      readonly registryNeedsLogin?: boolean | undefined
      readonly mqttUrl?: string | undefined
      readonly restProxyUrl?: string | undefined
      /** Set if the addresses come from a file. A command must then check the cluster's ID. */
      readonly clusterId?: string
    }
  | { readonly state: 'starting' }
  /** A process such as a mirror only locks its directory, so its address is unknown. */
  | { readonly state: 'locked'; readonly clusterId: string }
)

/**
 * Returns the project's broker or cluster, or undefined if none is running. Rejects with
 * StartFailure if one is running and does not respond.
 */
export async function projectBroker(context: CommandContext): Promise<ProjectBroker | undefined> {
  const { folder, directory } = await findProject(context)
  const own = await brokerIn(context, directory)
  const isInSameFolder = (declaredFolder(context) ?? folder) === folder
  if (own?.isDetached && isInSameFolder) return own
  return (await cluster(context, join(folder, CLUSTER_DIRECTORY))) ?? own
}

/**
 * Like `requestStatus`, but opens no socket if no broker has left one, which a sandbox may deny.
 */
export async function statusIn(
  context: CommandContext,
  directory: string,
  timeoutMs?: number,
): Promise<BrokerStatus | undefined> {
  const isPossible = mayListen(context, join(directory, CONTROL_SOCKET), directory)
  return isPossible ? requestStatus(directory, timeoutMs) : undefined
}

export interface StoppedBroker {
  readonly directory: string
  readonly servers: string
}

/** Returns where the project's broker and cluster have last listened. */
export async function lastAddresses(context: CommandContext): Promise<StoppedBroker[]> {
  const { folder, directory } = await findProject(context)
  const nodes = join(folder, CLUSTER_DIRECTORY)
  return [
    { directory, servers: readRecord(context, directory).lastAddress },
    { directory: nodes, servers: plannedAddress(context, nodes) },
  ].filter((last): last is StoppedBroker => last.servers !== undefined)
}

/** Like `projectBroker`, for one directory. */
export async function brokerIn(
  context: CommandContext,
  directory: string,
): Promise<ProjectBroker | undefined> {
  return (
    (await startedBroker(context, directory)) ??
    (await cluster(context, directory)) ??
    (await lockingBroker(context, directory))
  )
}

/** Returns advice that names a `samsa cluster` action if the project has a running cluster. */
export async function clusterAdvice(
  context: CommandContext,
  action: string,
): Promise<string | undefined> {
  const { folder } = await findProject(context)
  const directory = join(folder, CLUSTER_DIRECTORY)
  if ((await cluster(context, directory)) === undefined) return undefined
  const option = folder === '.' ? '' : ` --data-dir ${directory}`
  return `A cluster is running in ${directory}. Use 'samsa cluster ${action}${option}'.`
}

/** Returns the broker of `samsa start`. */
async function startedBroker(
  context: CommandContext,
  directory: string,
): Promise<ProjectBroker | undefined> {
  let status: BrokerStatus | undefined
  try {
    status = await withProgress(context, 'respond', statusIn(context, directory, BUSY_TIMEOUT_MS))
  } catch (error) {
    // A sandbox may deny Unix sockets, or the socket may belong to another user.
    const isDenied = error instanceof StartFailure && /^E(PERM|ACCES)$/.test(codeOf(error.cause))
    const { running } = readRecord(context, directory)
    return isDenied && running ? recordedBroker(directory, running) : rejectSilent(directory, error)
  }
  if (status === undefined) {
    const { running } = readRecord(context, directory)
    return running?.hasSocket === false ? recordedBroker(directory, running) : undefined
  }
  const { bootstrapServers: servers } = status
  const found = { directory, isDetached: !status.isForeground }
  if (servers === undefined) return { ...found, state: 'starting' }
  return { ...found, state: 'running', servers, ...addOnsOf(status) }
}

async function recordedBroker(
  directory: string,
  recorded: RecordedBroker,
): Promise<ProjectBroker | undefined> {
  if (!(await isAnswering(recorded))) return undefined
  const { bootstrapServers: servers, clusterId } = recorded
  return { directory, state: 'running', servers, clusterId, ...addOnsOf(recorded) }
}

function addOnsOf(details: Partial<BrokerDetails>) {
  const { schemaRegistryUrl, registryNeedsLogin, mqttUrl, restProxyUrl } = details
  return { registryUrl: schemaRegistryUrl, registryNeedsLogin, mqttUrl, restProxyUrl }
}

async function cluster(
  context: CommandContext,
  directory: string,
): Promise<ProjectBroker | undefined> {
  if (!mayListen(context, join(directory, CLUSTER_SOCKET), join(directory, CLUSTER_FILE)))
    return undefined
  const request = withProgress(context, 'respond', requestClusterStatus(directory))
  const status = await request.catch((error) => rejectSilent(directory, error))
  if (status === undefined) return undefined
  const { nodes, schemaRegistryUrl: registryUrl } = status
  // A paused node accepts connections, and never responds.
  const running = nodes.filter(({ state }) => state === 'running')
  const servers = (running.length > 0 ? running : nodes).map(({ address }) => address).join(',')
  return { directory, isDetached: true, state: 'running', servers, registryUrl }
}

async function lockingBroker(
  context: CommandContext,
  directory: string,
): Promise<ProjectBroker | undefined> {
  const { fs } = context
  try {
    if (!exists(context, directory) || !(await fs.isHeld(directory))) return undefined
    const meta = readMetaProperties(fs, directory)
    if (meta === undefined || meta === 'garbled') return undefined
    return { directory, state: 'locked', clusterId: meta.clusterId }
  } catch (error) {
    // The directory belongs to another user, as a container's volume does.
    if (codeOf(error) === '') throw error
    return undefined
  }
}

function rejectSilent(directory: string, error: unknown): never {
  if (!(error instanceof StartFailure)) throw error
  throw new StartFailure(
    `Cannot get the address of the broker in ${directory}. ${error.message} To use another ` +
      'broker, pass --bootstrap-server.',
    EXIT_FAILURE,
    error,
  )
}

/** Returns the address of a cluster's first node, unless its plan is missing or unreadable. */
function plannedAddress({ fs }: CommandContext, directory: string): string | undefined {
  try {
    const text = readFile(fs, join(directory, CLUSTER_FILE))?.toString() ?? '{}'
    const { port } = JSON.parse(text) as { readonly port?: unknown }
    return typeof port === 'number' ? `localhost:${port}` : undefined
  } catch {
    return undefined
  }
}
