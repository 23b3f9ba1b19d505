// Finds the project that the user is working in. The search goes from the working directory
// upwards, and ends at a folder that has .git. Paths are relative, because a socket's path has a
// length limit.
import { codeOf } from '../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../storage/fs/fs.ts'
import { join, parentOf } from '../../storage/fs/path.ts'
import type { Environment } from '../config/environment.ts'

export const PROJECT_FILE = 'samsa.yaml'

/** The parts of the process that finding and reading a project need. */
export interface ProjectHost {
  readonly fs: FileSystem
  readonly environment: Environment
  readonly machine?: { absolute(path: string): string }
}

/** Returns the nearest folder that has samsa.yaml. The container image reads no such file. */
export function declaredFolder(host: ProjectHost, from = '.'): string | undefined {
  if (host.environment['SAMSA_CONTAINER'] === 'true') return undefined
  const folder = nearestWith(host, [PROJECT_FILE, '.git'], from)
  return folder !== undefined && exists(host, join(folder, PROJECT_FILE)) ? folder : undefined
}

export function exists({ fs }: Pick<ProjectHost, 'fs'>, path: string): boolean {
  try {
    return fs.stat(path) !== undefined
  } catch (error) {
    // A parent folder may be unreadable.
    if (codeOf(error) === '') throw error
    return false
  }
}

export function nearestWith(
  host: ProjectHost,
  names: readonly string[],
  from = '.',
): string | undefined {
  for (const folder of foldersUpwards(host, from))
    if (names.some((name) => exists(host, join(folder, name)))) return folder
  return undefined
}

/** Yields a folder and those above it. `from` is the working directory, or an absolute path. */
export function* foldersUpwards(host: ProjectHost, from = '.'): Generator<string, void> {
  let folder = from
  let absolute = host.machine?.absolute(folder)
  for (;;) {
    yield folder
    if (absolute === undefined || parentOf(absolute) === absolute) return
    absolute = parentOf(absolute)
    if (from !== '.') folder = absolute
    else folder = folder === '.' ? '..' : join(folder, '..')
  }
}
