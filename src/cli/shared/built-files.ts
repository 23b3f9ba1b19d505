// Locates the build output.
import path from 'node:path'
import { fileURLToPath } from 'node:url'

/** Returns the path of dist/, even if the program is running from source. */
export function builtFiles(): string {
  const here = path.dirname(fileURLToPath(import.meta.url))
  return path.basename(here) === 'dist' ? here : path.resolve(here, '../../../dist')
}
