// Finds the project that the user is working in. The search goes from the working directory
// upwards, and ends at a folder that has .git. Paths are relative, because a socket's path has a
// length limit.
import { CONTROL_SOCKET, LAST_ADDRESS } from '../../../storage/directory/background-files.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { isSamePath, join, parentOf } from '../../../storage/fs/path.ts'
import { logDirectoryIn } from '../../config/load.ts'
import type { CommandContext } from './context.ts'

export const PROJECT_FILE = 'samsa.yaml'
export const DATA_DIRECTORY = 'samsa-data'
export const CLUSTER_DIRECTORY = 'samsa-cluster'
export const CLUSTER_PLAN = 'cluster.json'

/** A start that has failed leaves none of these, so it does not hide the project above it. */
const TRACES = [
  ...[META_PROPERTIES, CONTROL_SOCKET, LAST_ADDRESS].map((name) => join(DATA_DIRECTORY, name)),
  join(CLUSTER_DIRECTORY, CLUSTER_PLAN),
]

/** Returns the nearest folder that has samsa.yaml. The container image reads no such file. */
export function declaredFolder(context: CommandContext): string | undefined {
  if (context.environment['SAMSA_CONTAINER'] === 'true') return undefined
  const folder = nearestWith(context, [PROJECT_FILE, '.git'])
  return folder !== undefined && exists(context, join(folder, PROJECT_FILE)) ? folder : undefined
}

/** Returns the nearest folder that has samsa.yaml, .git, or the files of a broker or cluster. */
export function nearestFolder(context: CommandContext): string {
  return nearestWith(context, [PROJECT_FILE, ...TRACES, '.git']) ?? '.'
}

/**
 * Returns the directory in which the project's broker has its control socket. With samsa.yaml, it
 * is always samsa-data, so that a mistake or an edit in the file cannot hide a running broker.
 */
export function projectDirectory(context: CommandContext): string {
  const declared = declaredFolder(context)
  if (declared !== undefined) return join(declared, DATA_DIRECTORY)
  const configured = logDirectoryIn(context.environment)
  if (!isSamePath(configured, join('.', DATA_DIRECTORY))) return configured
  const directory = join(nearestFolder(context), DATA_DIRECTORY)
  return exists(context, directory) ? directory : configured
}

export function exists({ fs }: Pick<CommandContext, 'fs'>, path: string): boolean {
  try {
    return fs.stat(path) !== undefined
  } catch (error) {
    // A parent folder may be unreadable.
    if (codeOf(error) === '') throw error
    return false
  }
}

function nearestWith(context: CommandContext, names: readonly string[]): string | undefined {
  let folder = '.'
  let absolute = context.machine?.absolute(folder)
  while (!names.some((name) => exists(context, join(folder, name)))) {
    if (absolute === undefined || parentOf(absolute) === absolute) return undefined
    absolute = parentOf(absolute)
    folder = folder === '.' ? '..' : join(folder, '..')
  }
  return folder
}
