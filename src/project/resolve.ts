// Chooses the project of a command or a fixture. The reader loads only if there is a file to read.
import { usageFailure } from '../../base/start-failure.ts'
import { join } from '../../storage/fs/path.ts'
import type { ProjectFile } from './file.ts'
import { declaredFolder, exists, PROJECT_FILE, type ProjectHost } from './folder.ts'

/** The nearest project (true), none (false), or the folder that has samsa.yaml. */
export type ProjectChoice = boolean | string

/** The search for the nearest project starts in `from`. Rejects with StartFailure. */
export async function resolveProject(
  host: ProjectHost,
  choice: ProjectChoice = true,
  from = '.',
): Promise<ProjectFile | undefined> {
  if (choice === false) return undefined
  const folder = choice === true ? declaredFolder(host, from) : choice
  if (folder === undefined) return undefined
  if (!exists(host, join(folder, PROJECT_FILE))) {
    throw usageFailure(
      `Invalid project '${folder}': expected a folder that contains ${PROJECT_FILE}.`,
    )
  }
  return (await import('./file.ts')).readProjectFile(host, folder)
}
