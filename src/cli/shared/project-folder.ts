// Finds the folder in which the project's broker or cluster has its files.
import { CONTROL_SOCKET, LAST_ADDRESS } from '../../../storage/directory/background-files.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { isSamePath, join } from '../../../storage/fs/path.ts'
import { logDirectoryIn } from '../../config/load.ts'
import { declaredFolder, exists, nearestWith, PROJECT_FILE } from '../../project/folder.ts'
import type { CommandContext } from './context.ts'

export const DATA_DIRECTORY = 'samsa-data'
export const CLUSTER_DIRECTORY = 'samsa-cluster'
export const CLUSTER_PLAN = 'cluster.json'

/** A start that has failed leaves none of these, so it does not hide the project above it. */
const TRACES = [
  ...[META_PROPERTIES, CONTROL_SOCKET, LAST_ADDRESS].map((name) => join(DATA_DIRECTORY, name)),
  join(CLUSTER_DIRECTORY, CLUSTER_PLAN),
]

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
