// Runs the `samsa` command of the current source as a process.
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { onTestFinished } from 'vitest'
import { isUpToDate } from '../../scripts/build-record.mjs'
import { KEEP_MODULE_URLS, LOAD_SOURCE, sourceProgram } from './source-process.ts'

/** Processes use dist/ if it was built from the current source. */
const IS_BUILT = isUpToDate(path.resolve())
/** Otherwise each worker bundles the command once, because loading its modules takes seconds. */
let bundle: Promise<string> | undefined

const SOURCE_MAIN = "import { main } from './src/cli/main.ts'\nmodule.exports = { main }"
const BUILT_MAIN = `module.exports = require(${JSON.stringify(path.resolve('bin/code-cache.cjs'))})
  .loadWithCodeCache(${JSON.stringify(path.resolve('dist/cli.cjs'))}).exports`

/** Returns a directory that is removed when the test finishes. */
export function scratchDirectory(): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'samsa-'))
  onTestFinished(() => rmSync(directory, { recursive: true, maxRetries: 5 }))
  return directory
}

/** Returns the script of the `samsa` command. It exists until the test finishes. */
export async function samsaProgram(): Promise<string> {
  return IS_BUILT ? path.resolve('bin/samsa') : programAroundMain('main()')
}

/** Like `samsaProgram`, for a CommonJS `script` that calls the command's `main` itself. */
export async function programAroundMain(script: string): Promise<string> {
  const program = path.join(scratchDirectory(), 'samsa.cjs')
  const definition = IS_BUILT
    ? BUILT_MAIN
    : await (bundle ??= sourceProgram(SOURCE_MAIN, [KEEP_MODULE_URLS]))
  writeFileSync(program, `${definition}\n{\nconst { main } = module.exports\n${script}\n}`)
  return program
}

/** Returns the specifier to import for an entry of the package, and the options that Node needs. */
export function packageEntry(name: string, source: string) {
  return IS_BUILT ? { entry: name, options: [] } : { entry: source, options: [LOAD_SOURCE] }
}

export async function samsaProcess(words: readonly string[], { cwd = '.', input = '' } = {}) {
  const program = await samsaProgram()
  return new Promise<{ exitCode: number | null; out: string; error: string }>((resolve) => {
    const all = [program, ...words]
    const child = execFile(process.execPath, all, { cwd }, (_, out, error) =>
      resolve({ exitCode: child.exitCode, out, error }),
    )
    onTestFinished(() => void child.kill())
    child.stdin!.end(input)
  })
}
