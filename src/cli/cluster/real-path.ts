// Resolves the paths by which a running process is recognized as a node of a cluster's directory.
import { existsSync, realpathSync } from 'node:fs'
import path from 'node:path'

export function realPath(file: string): string {
  // Node caches the working directory, so after a rename only the relative path still exists.
  const absolute = path.resolve(file)
  return existsSync(absolute) ? realpathSync(absolute) : absolute
}
