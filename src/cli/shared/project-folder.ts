// Finds the directories in which the project's broker and cluster have their files.
import { CLUSTER_FILE } from '../../../storage/directory/background-files.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { isSamePath, join } from '../../../storage/fs/path.ts'
import { logDirectoryIn } from '../../config/load.ts'
import { declaredFolder, exists, foldersUpwards, PROJECT_FILE } from '../../project/folder.ts'
import { isBrokerListening } from './background-control.ts'
import { isAnswering, readRecord } from './broker-record.ts'
import type { CommandContext } from './context.ts'

export const DATA_DIRECTORY = 'samsa-data'
export const CLUSTER_DIRECTORY = 'samsa-cluster'

export interface ProjectPlaces {
  /** The nearest folder that has samsa.yaml, .git, a broker or a cluster. */
  readonly folder: string
  /** The directory with the record and the control socket of the project's broker. */
  readonly directory: string
}

/** A start that has failed leaves none of these, so it does not hide the project above it. */
const MARKS = [
  PROJECT_FILE,
  '.git',
  join(DATA_DIRECTORY, META_PROPERTIES),
  join(CLUSTER_DIRECTORY, CLUSTER_FILE),
]

export async function findProject(context: CommandContext): Promise<ProjectPlaces> {
  const folder = await nearestFolder(context)
  const directory = projectDirectory(context)
  const isChosen =
    declaredFolder(context) !== undefined || !isSamePath(directory, join('.', DATA_DIRECTORY))
  const nearest = join(folder, DATA_DIRECTORY)
  return { folder, directory: isChosen || !exists(context, nearest) ? directory : nearest }
}

/**
 * Returns the directory in which a plain `samsa start` has its control socket. With samsa.yaml, it
 * is always samsa-data, so that a mistake or an edit in the file cannot hide a running broker.
 */
export function projectDirectory(context: CommandContext): string {
  const declared = declaredFolder(context)
  return declared === undefined
    ? logDirectoryIn(context.environment)
    : join(declared, DATA_DIRECTORY)
}

async function nearestFolder(context: CommandContext): Promise<string> {
  for (const folder of foldersUpwards(context)) if (await isProject(context, folder)) return folder
  return '.'
}

async function isProject(context: CommandContext, folder: string): Promise<boolean> {
  if (MARKS.some((name) => exists(context, join(folder, name)))) return true
  const directory = join(folder, DATA_DIRECTORY)
  if (!exists(context, directory)) return false
  const { isProject: isRecorded, running } = readRecord(context, directory)
  if (isRecorded) return true
  // A scratch broker counts only while it runs. If it was killed, its files are still there.
  if (running?.hasSocket === false) return isAnswering(running)
  return isBrokerListening(context, directory)
}
