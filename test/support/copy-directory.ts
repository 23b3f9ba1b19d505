// Copies a directory on the real disk.
import { cpSync } from 'node:fs'

/**
 * The filter is needed, because without one, Node 22 for Windows ends the process if a path is not
 * ASCII (nodejs/node#61878).
 */
export function copyDirectory(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: () => true })
}
