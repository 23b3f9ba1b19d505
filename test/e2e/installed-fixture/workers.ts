// Runs suites from examples/testing under `samsa run`, with parallel workers that reset their
// topics before each test. The suites pass only if each worker has its own broker.
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { programOutput } from '../../support/program.ts'

const EXAMPLES = 'examples/testing'
const RUN = ['run', '--topic', 'orders', '--topic', 'invoices', '--']
const ROUNDS = 3
const JEST = [['jest', '--maxWorkers=2', '--no-cache', '--transform={}', '--testRegex=test.cjs$']]
const VITEST = ['forks', 'vmForks'].map((pool) =>
  `vitest run --globals --maxWorkers=2 --pool=${pool}`.split(' '),
)
/** Workers are recognized by their command lines, which change between major versions. */
const NODE_RUNNERS = {
  'jest@29': JEST,
  'jest@30': JEST,
  'vitest@3': VITEST,
  'vitest@4': VITEST,
  'vitest@5': VITEST,
}

type Step = (what: string) => void

/** The checks, by name. Each check uses its own folder in `scratch`. */
export const workers: Readonly<Record<string, (scratch: string, step: Step) => Promise<void>>> = {
  pytest,
  go,
  surefire,
  runners,
}

async function pytest(scratch: string, step: Step): Promise<void> {
  const home = path.join(scratch, 'workers-pytest')
  cpSync(path.join(EXAMPLES, 'pytest'), home, { recursive: true })
  cpSync('test/e2e/installed-fixture/workers/test_many.py', path.join(home, 'test_many.py'))
  await programOutput('python3', ['-m', 'venv', 'venv'], { cwd: home })
  const packages = [
    '-r',
    'requirements.txt',
    'pytest-xdist==3.9.0',
    '-e',
    path.resolve('sdks/python'),
  ]
  const quiet = ['--quiet', '--disable-pip-version-check', '--only-binary=:all:']
  await programOutput('venv/bin/pip', ['install', ...quiet, ...packages], { cwd: home })
  for (let round = 1; round <= ROUNDS; round++) {
    const words = ['venv/bin/pytest', '-q', '-n', '4', 'test_many.py']
    const lines = (await samsa(home, words)).trim().split('\n')
    step(`pytest -n 4, round ${round}: ${lines.at(-1)}`)
  }
}

/** Runs two copies of the same package, which `go test` tests in parallel. */
async function go(scratch: string, step: Step): Promise<void> {
  const home = path.join(scratch, 'workers-go')
  for (const name of ['a', 'b']) {
    cpSync(path.join(EXAMPLES, 'go'), path.join(home, name), { recursive: true })
  }
  renameSync(path.join(home, 'a/go.mod'), path.join(home, 'go.mod'))
  renameSync(path.join(home, 'b/go.mod'), path.join(home, 'b/copy-of-go-mod'))
  await programOutput('go', ['mod', 'tidy'], { cwd: home })
  await samsa(home, ['go', 'test', '-count=1', '-p=2', './...'])
  step('go test ./... passes with two packages at a time')
}

/** Runs two copies of the same test class, each in its own process. */
async function surefire(scratch: string, step: Step): Promise<void> {
  const home = path.join(scratch, 'workers-surefire')
  cpSync(path.join(EXAMPLES, 'junit'), home, { recursive: true })
  const tests = path.join(home, 'src/test/java/shop')
  // The Java package is only a dependency here. sdks/java/check.sh runs its tests.
  const install = ['--quiet', '--batch-mode', '-Dmaven.test.skip', 'install']
  await programOutput('mvn', install, { cwd: 'sdks/java' })
  const text = readFileSync(path.join(tests, 'BillingTest.java'), 'utf8')
  const copy = text.replace('class BillingTest', 'class SecondBillingTest')
  writeFileSync(path.join(tests, 'SecondBillingTest.java'), copy)
  await samsa(home, ['mvn', '--quiet', '--batch-mode', '-DforkCount=2', 'test'])
  step('Surefire passes with two forks')
}

async function runners(scratch: string, step: Step): Promise<void> {
  for (const [runner, commands] of Object.entries(NODE_RUNNERS)) {
    const home = path.join(scratch, `workers-${runner}`)
    const files = ['a.test.cjs', 'b.test.cjs'].map((name) => path.join(home, name))
    for (const file of files) cpSync('test/e2e/installed-fixture/workers/own-broker.cjs', file)
    writeFileSync(path.join(home, 'package.json'), '{ "private": true }\n')
    await programOutput('npm', ['install', '--no-audit', '--no-fund', runner], { cwd: home })
    for (const command of commands) {
      await samsa(home, ['npx', ...command])
      for (const file of files) rmSync(`${file}.done`)
    }
    step(`each worker of ${runner} has its own broker`)
  }
}

function samsa(cwd: string, command: readonly string[]): Promise<string> {
  const words = [path.resolve('bin/samsa'), ...RUN, ...command]
  return programOutput(process.execPath, words, { cwd })
}
