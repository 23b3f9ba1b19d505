// `npm run test:changed` runs the test files that a change can affect.
//
//   COMMIT  Compare with this commit (default: the branch point)
//   --list  Only list the test files
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { affectedTests } from '../test/support/affected-tests.ts'
import { changedFiles } from './changed-files.ts'
import { workingFiles } from './working-files.ts'

process.exitCode = main()

function main(): number {
  let requested
  try {
    requested = readArguments()
  } catch (error) {
    process.stderr.write(`npm run test:changed [-- COMMIT --list]\n${(error as Error).message}\n`)
    return 2
  }
  const tests = affectedTests(requested.changed, workingFiles(), (file) =>
    readFileSync(file, 'utf8'),
  )
  process.stderr.write(`affected test files: ${tests.length}\n`)
  if (requested.isList) process.stdout.write(tests.map((file) => `${file}\n`).join(''))
  if (requested.isList || tests.length === 0) return 0
  // Vitest matches parts of paths. Whole paths would exceed the command line limit of Windows.
  const filters = tests.map((file) => file.slice('test/'.length, -'est.ts'.length))
  const words = ['node_modules/vitest/vitest.mjs', 'run', ...filters]
  return spawnSync(process.execPath, words, { stdio: 'inherit' }).status ?? 1
}

function readArguments(): { changed: string[]; isList: boolean } {
  const options = { list: { type: 'boolean', default: false } } as const
  const { values, positionals } = parseArgs({ options, allowPositionals: true })
  if (positionals.length > 1) throw new Error(`Expected one commit, got ${positionals.join(' ')}`)
  return { changed: changedFiles(positionals[0]), isList: values.list }
}
