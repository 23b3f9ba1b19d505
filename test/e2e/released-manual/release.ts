// Reads the files of a commit from Git, and writes its manual to a folder.
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { missingPrerequisite } from '../../support/prerequisite.ts'
import { runProgram } from '../../support/program.ts'

const USER_PAGE = /^(README|docs\/(guides|reference|add-ons|course)\/.*)\.md$/

export interface Release {
  readonly version: string
  readonly files: readonly string[]
  read(file: string): string
  /** The pages for users, by path. */
  readonly pages: ReadonlyMap<string, string>
}

export function readRelease(commit: string): Release {
  const files = filesOf(commit)
  const read = (file: string) => runProgram('git', ['show', `${commit}:${file}`])
  const pages = new Map(files.filter((file) => USER_PAGE.test(file)).map((one) => [one, read(one)]))
  return { version: JSON.parse(read('package.json')).version, files, read, pages }
}

function filesOf(commit: string): string[] {
  try {
    return runProgram('git', ['ls-tree', '-r', '--name-only', commit]).trimEnd().split('\n')
  } catch (cause) {
    const message = `This clone has no commit ${commit}. Try git fetch --unshallow.`
    throw missingPrerequisite(message, { cause })
  }
}

/** Writes the pages, with install commands for the given version. */
export function writeManual(release: Release, version: string, folder: string): void {
  for (const [page, text] of release.pages) {
    mkdirSync(path.dirname(path.join(folder, page)), { recursive: true })
    writeFileSync(path.join(folder, page), withVersion(text, release.version, version))
  }
}

/** Replaces the version in the names of Samsa's files and in its Maven coordinates. */
export function withVersion(text: string, released: string, present: string): string {
  const name = String.raw`samsa[\w-]*(?:[-:/]|</artifactId>\s*<version>)`
  return text.replaceAll(
    new RegExp(`(?<=${name})${released.replaceAll('.', '\\.')}\\b`, 'g'),
    present,
  )
}
