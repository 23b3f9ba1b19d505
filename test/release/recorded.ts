// Finds the data that the releases have written. README.md lists the releases and their formats.
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { scratchDirectory } from '../support/samsa-process.ts'

/** Returns the commits that have an archive of this name. Throws if there is none. */
export function releasesWith(name: string): string[] {
  const commits = readdirSync(import.meta.dirname).filter((commit) =>
    existsSync(recordedPath(commit, `${name}.tar.gz`)),
  )
  if (commits.length === 0) throw new Error(`No release has the archive ${name}.tar.gz`)
  return commits
}

export function recordedPath(commit: string, name: string): string {
  return path.join(import.meta.dirname, commit, name)
}

/** Returns what the `write*` script has noted about a directory. */
export function notesOf(commit: string, name: string) {
  return JSON.parse(readFileSync(recordedPath(commit, `${name}.json`), 'utf8'))
}

/** Returns the path of a copy, which exists until the test finishes. */
export function scratchCopy(commit: string, name: string): string {
  const copy = scratchDirectory()
  cpSync(recordedPath(commit, name), copy, { recursive: true })
  return copy
}
