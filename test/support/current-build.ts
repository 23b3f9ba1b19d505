// Provides Samsa to child processes. They use dist/ if it was built from the current source, because
// bundling or loading the source takes seconds.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { isUpToDate } from '../../scripts/build-record.mjs'
import { scratchDirectory } from './samsa-process.ts'
import { KEEP_MODULE_URLS, LOAD_SOURCE, sourceProgram } from './source-process.ts'

const IS_BUILT = isUpToDate(path.resolve())
let bundle: Promise<string> | undefined

/** Returns the script of the `samsa` command. It exists until the test finishes. */
export async function samsaProgram(): Promise<string> {
  if (IS_BUILT) return path.resolve('bin/samsa')
  const program = path.join(scratchDirectory(), 'samsa.cjs')
  bundle ??= sourceProgram("import { main } from './src/cli/main.ts'\nmain()", [KEEP_MODULE_URLS])
  writeFileSync(program, await bundle)
  return program
}

/** Returns the specifier to import for an entry of the package, and the options that Node needs. */
export function packageEntry(name: string, source: string) {
  return IS_BUILT ? { entry: name, options: [] } : { entry: source, options: [LOAD_SOURCE] }
}
