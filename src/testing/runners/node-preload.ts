// Loads the probes for the JavaScript runners through NODE_OPTIONS. The script runs in every
// Node.js process of the command, so each probe does nothing until it recognizes its runner. If a
// runner's internals have changed, its probe logs nothing, and the runner counts as unknown.
import path from 'node:path'
import type { Launch } from './launch.ts'
import { probeFolder } from './probe-files.ts'

export function installNodeProbes(launch: Launch): void {
  // In its permission mode, Node.js would exit because it may not read the script.
  const words = [...launch.command, launch.environment['NODE_OPTIONS']].join(' ')
  if (/\s--(experimental-)?permission(\s|$)/.test(words)) return
  const file = path.join(probeFolder(), 'loader.cjs')
  launch.append('NODE_OPTIONS', `--require "${file.replaceAll(/["\\]/g, String.raw`\$&`)}"`)
}
