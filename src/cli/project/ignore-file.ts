// Adds Samsa's folders to a project's .gitignore. Each of them has its own such file, but packaging
// tools such as Hatch read only the project's.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join, plainPath } from '../../../storage/fs/path.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { GIT_IGNORE } from '../../config/data-directory.ts'
import { nearestWith } from '../../project/folder.ts'
import type { CommandContext } from '../shared/context.ts'
import { CLUSTER_DIRECTORY, DATA_DIRECTORY } from '../shared/project-folder.ts'

const FOLDERS = [DATA_DIRECTORY, `${DATA_DIRECTORY}-secure`, CLUSTER_DIRECTORY]

/** Returns a line that says what has changed, if anything has. Throws StartFailure. */
export function ignoreDataFolders(context: CommandContext): string | undefined {
  const { fs } = context
  const folder = ignoreFolder(context)
  const path = plainPath(join(folder, GIT_IGNORE))
  try {
    // Git does not follow such a link, and it may lead out of the project.
    if (fs.linksIn?.(folder).includes(GIT_IGNORE)) return undefined
    const text = readFile(fs, path)?.toString('latin1') ?? ''
    const lines = text.split('\n').map((line) => line.trim().replace(/\/$/, ''))
    const missing = FOLDERS.filter((name) => !lines.includes(name))
    if (missing.length === 0) return undefined
    const end = text.includes('\r\n') ? '\r\n' : '\n'
    const start = text === '' || text.endsWith('\n') ? text : text + end
    const added = missing.map((name) => `${name}/${end}`).join('')
    writeFile(fs, path, Buffer.from(start + added, 'latin1'))
    return `Added Samsa's data folders to ${path}.`
  } catch (error) {
    if (codeOf(error) === '') throw error
    throw new StartFailure(`Cannot write ${path}: ${codeOf(error)}.`, EXIT_FAILURE, error)
  }
}

/** Hatch reads only the nearest file in the repository, so a new one could hide its rules. */
function ignoreFolder(context: CommandContext): string {
  if (nearestWith(context, ['.git']) === undefined) return '.'
  return nearestWith(context, [GIT_IGNORE, '.git'])!
}
