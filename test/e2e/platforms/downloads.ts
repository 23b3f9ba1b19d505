// Downloads runtimes and npm itself, as the npm packages that versions.json pins.
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fetched } from '../real-clients/fetched.ts'
import { npm } from './npm.ts'

/** Returns the directory of an npm package in the download cache. */
export function download(name: string): string {
  if (process.platform !== 'linux' || process.arch !== 'x64') {
    throw new Error('This place needs Linux on x64. Use the place `node` here.')
  }
  const versionsFile = path.join(import.meta.dirname, 'versions.json')
  const version = JSON.parse(readFileSync(versionsFile, 'utf8'))[name]
  const directory = fetched(name.replace('@', '').replace('/', '-'), [versionsFile], (fresh) => {
    writeFileSync(path.join(fresh, 'package.json'), '{ "private": true }\n')
    // Without --force, npm rejects a package for another operating system.
    const flags = ['--force', '--ignore-scripts', '--no-audit', '--no-fund']
    npm(['install', ...flags, `${name}@${version}`], fresh)
  })
  return path.join(directory, 'node_modules', name)
}
