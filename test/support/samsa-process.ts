// Runs the `samsa` command of the current source as a process. Released programs import this file.
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { onTestFinished } from 'vitest'

const LOADER = new URL('load-source.mjs', import.meta.url).href
const MAIN = new URL('../../src/cli/main.ts', import.meta.url).href

/** Returns a directory that is removed when the test finishes. */
export function scratchDirectory(): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'samsa-'))
  onTestFinished(() => rmSync(directory, { recursive: true, maxRetries: 5 }))
  return directory
}

export function samsaProcess(words: readonly string[], { cwd = '.', input = '' } = {}) {
  const program = path.join(scratchDirectory(), 'samsa.mjs')
  writeFileSync(program, `import { main } from ${JSON.stringify(MAIN)}\nmain()\n`)
  return new Promise<{ exitCode: number | null; out: string; error: string }>((resolve) => {
    const all = ['--import', LOADER, program, ...words]
    const child = execFile(process.execPath, all, { cwd }, (_, out, error) =>
      resolve({ exitCode: child.exitCode, out, error }),
    )
    onTestFinished(() => void child.kill())
    child.stdin!.end(input)
  })
}
