// Runs the `samsa` command of the current source as a process. Released programs import this file.
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { onTestFinished } from 'vitest'
import { KEEP_MODULE_URLS, sourceProgram } from './source-process.ts'

const MAIN = './src/cli/main.ts'
/** Each worker bundles the command once, because a process would need seconds to load its modules. */
let bundle: Promise<string> | undefined

/** Returns a directory that is removed when the test finishes. */
export function scratchDirectory(): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'samsa-'))
  onTestFinished(() => rmSync(directory, { recursive: true, maxRetries: 5 }))
  return directory
}

export async function samsaProcess(words: readonly string[], { cwd = '.', input = '' } = {}) {
  const program = path.join(scratchDirectory(), 'samsa.cjs')
  bundle ??= sourceProgram(`import { main } from '${MAIN}'\nmain()`, [KEEP_MODULE_URLS])
  writeFileSync(program, await bundle)
  return new Promise<{ exitCode: number | null; out: string; error: string }>((resolve) => {
    const all = [program, ...words]
    const child = execFile(process.execPath, all, { cwd }, (_, out, error) =>
      resolve({ exitCode: child.exitCode, out, error }),
    )
    onTestFinished(() => void child.kill())
    child.stdin!.end(input)
  })
}
