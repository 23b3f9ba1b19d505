// Tests the script that CONTRIBUTING.md recommends for debugging.
import { execFile, execSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { nameAndVersion } from '../../src/cli/shared/version.ts'
import { fullTest } from '../support/full-test.ts'
import { root } from '../support/source-tree.ts'
import { localEnvironment } from '../support/subprocess.ts'

const SCRIPT = path.join(root, 'scripts/from-source.mjs')
const OPTIONS = { cwd: tmpdir(), env: localEnvironment(), encoding: 'utf8' } as const

const run = (...words: string[]) => promisify(execFile)(process.execPath, words, OPTIONS)
const preload = (code: string) => `--import=data:text/javascript,${encodeURIComponent(code)}`

test('prints commands that work in any folder', async () => {
  const { stderr } = await run(SCRIPT, 'topics', '--nonsense').catch((error) => error)
  const [, program] = /Run '(node .*) topics --help'/.exec(stderr) ?? []
  expect(program, stderr).toBeDefined()
  expect(execSync(`${program} --version`, OPTIONS)).toBe(`${nameAndVersion()}\n`)
})

fullTest('a stack trace has the lines of the source', async () => {
  const tracing = preload(`
    const { write } = process.stdout
    process.stdout.write = (...all) => (console.trace(), write.apply(process.stdout, all))`)
  const { stderr } = await run(tracing, SCRIPT, '--version')
  const [, line] = /src[\\/]cli[\\/]commands\.ts:(\d+)/.exec(stderr) ?? []
  const source = readFileSync(path.join(root, 'src/cli/commands.ts'), 'utf8').split('\n')
  expect(source[Number(line) - 1], stderr).toContain('nameAndVersion()')
})

fullTest("further processes get Node's options, except those of the inspector", async () => {
  const reporting = preload(`process.on('exit', () => console.error(process.execArgv.join(' ')))`)
  const inspector = ['--inspect-port', '0', '--inspect-publish-uid=http']
  const { stderr } = await run(...inspector, '--no-warnings', reporting, SCRIPT, '--version')
  expect(stderr.trim().split('\n').at(-1)).toBe(`--no-warnings ${reporting}`)
})
