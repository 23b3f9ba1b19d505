// Where the files are that the build makes.
import path from 'node:path'
import { fileURLToPath } from 'node:url'

/** dist/, also when the program runs from its source. */
export function builtFiles(): string {
  const here = path.dirname(fileURLToPath(import.meta.url))
  return path.basename(here) === 'dist' ? here : path.resolve(here, '../../../dist')
}
