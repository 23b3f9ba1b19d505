// Loads the probes for the JavaScript runners through NODE_OPTIONS. The script runs in every
// Node.js process of the command, so each probe does nothing until it recognizes its runner. If a
// runner's internals have changed, its probe logs nothing, and the runner counts as unknown.
import path from 'node:path'
import type { Launch } from './launch.ts'

export function installNodeProbes(launch: Launch, scripts: string): void {
  const file = path.join(scripts, 'preload.cjs')
  launch.append('NODE_OPTIONS', `--require "${file.replaceAll(/["\\]/g, String.raw`\$&`)}"`)
}
