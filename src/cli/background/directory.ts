// A broker is identified by its data directory, which holds its control socket and, in the
// background, its log. With --memory, no topics or metadata are stored there.
import { CLUSTER_FILE } from '../../../storage/directory/background-files.ts'
import { isSamePath, join } from '../../../storage/fs/path.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { Advice } from '../shared/alias.ts'
import type { CommandContext } from '../shared/context.ts'
import { shellWord } from '../shared/hints.ts'
import { findProject, projectDirectory } from '../shared/project-folder.ts'

export const DIRECTORY_OPTION = {
  'data-dir': {
    type: 'string',
    short: 'd',
    value: 'DIR',
    doc: "Select the broker by its data directory (default: the project's samsa-data)",
  },
} as const

export const BY_ADDRESS: Advice = {
  typed: '-p|--port|-b|--bootstrap-server',
  advice: 'Select a broker by its data directory, with --data-dir DIR.',
}

/**
 * Returns the directory of --data-dir, or else that of the project. Rejects with
 * StartFailure if it holds a cluster.
 */
export async function selectedDirectory(
  context: CommandContext,
  option: string | undefined,
): Promise<string> {
  if (option === '') throw usageFailure("Invalid value '' for --data-dir: expected a directory.")
  const directory = option ?? (await findProject(context)).directory
  if (context.fs.stat(directory)?.kind === 'file') {
    throw new StartFailure(`${directory} is a file. Pass a data directory with --data-dir.`)
  }
  if (context.fs.stat(join(directory, CLUSTER_FILE)) === undefined) return directory
  throw new StartFailure(
    `${directory} contains the nodes of a cluster. Run 'samsa cluster status --data-dir ` +
      `${shellWord(directory)}' to see them.`,
  )
}

/** Whether a process has locked the directory. */
export async function isInUse({ fs }: CommandContext, directory: string): Promise<boolean> {
  return fs.stat(directory) !== undefined && fs.isHeld(directory)
}

/** Returns a command line, such as `samsa stop`, with the option that selects this directory. */
export function commandFor(context: CommandContext, name: string, directory: string): string {
  const isDefault = isSamePath(directory, projectDirectory(context))
  const option = isDefault ? '' : ` --data-dir ${shellWord(directory)}`
  return `samsa ${name}${option}`
}
