// Reads the probes in probes/, which the build copies next to the command line's bundle.
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import type { Launch } from './launch.ts'

interface ProbeSettings {
  /** The probes name files relative to this directory. */
  readonly root: string
  /** GOFLAGS without the wrapper, for the commands that tests run. */
  readonly goFlags: string | undefined
}

/** Coverage reports and stack traces leave out the files in node_modules. Also in loader.cjs. */
const SCRIPTS = 'node_modules/samsa-probe'

export function probeSource(name: string): string {
  return readFile(nodeFileSystem(), path.join(probeFolder(), name))!.toString()
}

/** Copies the probes in JavaScript to the temporary folder, and returns their directory. */
export function copyScripts(launch: Launch): string {
  for (const name of nodeFileSystem().readdir(probeFolder())) {
    if (name.endsWith('.cjs')) launch.write(`${SCRIPTS}/${name}`, probeSource(name))
  }
  const settings: ProbeSettings = { root: launch.site.root, goFlags: launch.environment['GOFLAGS'] }
  return path.dirname(launch.write(`${SCRIPTS}/settings.json`, JSON.stringify(settings)))
}

export function probeFolder(): string {
  return fileURLToPath(new URL('probes', import.meta.url))
}
