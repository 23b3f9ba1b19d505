// Finds the broker of the project that the user is working in. The project's folder is the nearest
// one, from the working directory upwards, that has samsa-data, samsa-cluster or .git.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { CONTROL_SOCKET, LAST_ADDRESS } from '../../../storage/directory/background-files.ts'
import { META_PROPERTIES, readMetaProperties } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { isSamePath, join, parentOf } from '../../../storage/fs/path.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { logDirectoryIn } from '../../config/load.ts'
import { CLUSTER_SOCKET, requestClusterStatus, requestStatus } from './background-control.ts'
import { logPath } from './background-log.ts'
import type { CommandContext } from './context.ts'

const DATA_DIRECTORY = 'samsa-data'
const CLUSTER_DIRECTORY = 'samsa-cluster'
const CLUSTER_PLAN = 'cluster.json'
/** A start that has failed leaves none of these, so it does not hide the project above it. */
const PROJECT_MARKERS = [
  ...[META_PROPERTIES, CONTROL_SOCKET, LAST_ADDRESS].map((name) => join(DATA_DIRECTORY, name)),
  join(CLUSTER_DIRECTORY, CLUSTER_PLAN),
  '.git',
]

export type ProjectBroker = { readonly directory: string } & (
  | { readonly state: 'running'; readonly servers: string; readonly registryUrl?: string }
  | { readonly state: 'starting' }
  /** A broker in the foreground only locks its directory, so its address is unknown. */
  | { readonly state: 'foreground'; readonly clusterId: string }
)

/** Returns the data directory that the environment sets, or else that of the project. */
export function projectDirectory(context: CommandContext): string {
  const configured = logDirectoryIn(context.environment)
  if (!isSamePath(configured, join('.', DATA_DIRECTORY))) return configured
  const directory = join(projectFolder(context), DATA_DIRECTORY)
  return exists(context, directory) ? directory : configured
}

/**
 * Returns the project's broker or cluster, or undefined if none is running. Rejects with
 * StartFailure if one is running and does not respond.
 */
export async function projectBroker(context: CommandContext): Promise<ProjectBroker | undefined> {
  const inDataDirectory = await brokerIn(context, projectDirectory(context))
  if (inDataDirectory !== undefined && inDataDirectory.state !== 'foreground')
    return inDataDirectory
  return (
    (await cluster(context, join(projectFolder(context), CLUSTER_DIRECTORY))) ?? inDataDirectory
  )
}

export interface StoppedBroker {
  readonly directory: string
  readonly servers: string
}

/** Returns where the project's background broker and cluster have last listened. */
export function lastAddresses(context: CommandContext): StoppedBroker[] {
  const data = projectDirectory(context)
  const nodes = join(projectFolder(context), CLUSTER_DIRECTORY)
  const servers = textOf(context, join(data, LAST_ADDRESS))
  const [, port] = /"port":\s*(\d+)/.exec(textOf(context, join(nodes, CLUSTER_PLAN))) ?? []
  return [
    ...(servers === '' ? [] : [{ directory: data, servers }]),
    ...(port === undefined ? [] : [{ directory: nodes, servers: `localhost:${port}` }]),
  ]
}

/** Like `projectBroker`, for one directory. */
export async function brokerIn(
  context: CommandContext,
  directory: string,
): Promise<ProjectBroker | undefined> {
  return (
    (await backgroundBroker(context, directory)) ??
    (await cluster(context, directory)) ??
    (await foregroundBroker(context, directory))
  )
}

/** Returns advice that names a `samsa cluster` action if the project has a running cluster. */
export async function clusterAdvice(
  context: CommandContext,
  action: string,
): Promise<string | undefined> {
  const folder = projectFolder(context)
  const directory = join(folder, CLUSTER_DIRECTORY)
  if ((await cluster(context, directory)) === undefined) return undefined
  const option = folder === '.' ? '' : ` --data-dir ${directory}`
  return `A cluster is running in ${directory}. Use 'samsa cluster ${action}${option}'.`
}

/** The path is relative, because the path of a control socket has a length limit. */
function projectFolder(context: CommandContext): string {
  let folder = '.'
  let absolute = context.machine?.absolute(folder)
  while (!PROJECT_MARKERS.some((name) => exists(context, join(folder, name)))) {
    if (absolute === undefined || parentOf(absolute) === absolute) return '.'
    absolute = parentOf(absolute)
    folder = folder === '.' ? '..' : join(folder, '..')
  }
  return folder
}

async function backgroundBroker(
  context: CommandContext,
  directory: string,
): Promise<ProjectBroker | undefined> {
  if (!mayListen(context, join(directory, CONTROL_SOCKET), logPath(directory))) return undefined
  const status = await requestStatus(directory).catch((error) => rejectSilent(directory, error))
  if (status === undefined) return undefined
  const { bootstrapServers: servers, schemaRegistryUrl: registryUrl } = status
  if (servers === undefined) return { directory, state: 'starting' }
  return { directory, state: 'running', servers, ...(registryUrl && { registryUrl }) }
}

async function cluster(
  context: CommandContext,
  directory: string,
): Promise<ProjectBroker | undefined> {
  if (!mayListen(context, join(directory, CLUSTER_SOCKET), join(directory, CLUSTER_PLAN)))
    return undefined
  const status = await requestClusterStatus(directory).catch((error) =>
    rejectSilent(directory, error),
  )
  if (status === undefined) return undefined
  const { nodes, schemaRegistryUrl: registryUrl } = status
  // A paused node accepts connections, and never responds.
  const running = nodes.filter(({ state }) => state === 'running')
  const servers = (running.length > 0 ? running : nodes).map(({ address }) => address).join(',')
  return { directory, state: 'running', servers, ...(registryUrl && { registryUrl }) }
}

async function foregroundBroker(
  context: CommandContext,
  directory: string,
): Promise<ProjectBroker | undefined> {
  const { fs } = context
  try {
    if (!exists(context, directory) || !(await fs.isHeld(directory))) return undefined
    const meta = readMetaProperties(fs, directory)
    if (meta === undefined || meta === 'garbled') return undefined
    return { directory, state: 'foreground', clusterId: meta.clusterId }
  } catch (error) {
    // The directory belongs to another user, as a container's volume does.
    if (codeOf(error) === '') throw error
    return undefined
  }
}

/**
 * Checks the files first, because a sandbox may deny Unix sockets even if nothing listens. On
 * Windows the socket is a named pipe, so `otherFile` shows that the process has run there.
 */
function mayListen(context: CommandContext, socketFile: string, otherFile: string): boolean {
  return exists(context, process.platform === 'win32' ? otherFile : socketFile)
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

/** Returns no text for a file that is missing, or belongs to another user. */
function textOf({ fs }: CommandContext, path: string): string {
  try {
    return readFile(fs, path)?.toString() ?? ''
  } catch (error) {
    if (codeOf(error) === '') throw error
    return ''
  }
}

function exists({ fs }: CommandContext, path: string): boolean {
  try {
    return fs.stat(path) !== undefined
  } catch (error) {
    // A parent folder may be unreadable.
    if (codeOf(error) === '') throw error
    return false
  }
}
