// Checks in each runner that the broker stops after the hooks of its block and before the next
// block, wherever a hook is and however it ends, and that each test starts from its set-up.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { freePorts } from '../../support/port.ts'
import { localEnvironment } from '../../support/subprocess.ts'
import {
  allHookCases,
  checkHookOrder,
  type HookCase,
  hookCase,
  type RunnerTraits,
} from '../../testing/runners/hook-order.ts'
import { MOCHA } from './timeouts.ts'
import { RUNNERS } from './traces.ts'

interface Runner extends RunnerTraits {
  /** Defines `useKafka`, and the runner's functions in `api`. */
  readonly head: string
  readonly file: string
  readonly words: readonly string[]
}

const IMPORT = `import hookOrder from './hook-order.cjs'\nimport randomSuite from './random-suite.cjs'`
const REQUIRE = `const hookOrder = require('./hook-order.cjs'), randomSuite = require('./random-suite.cjs')`

const NODE: Runner = {
  ...RUNNERS.node,
  warns: true,
  // With --test, the runner would prefix the lines.
  words: [],
  head: `${RUNNERS.node.head}\n${IMPORT}\nimport { after, before, beforeEach } from 'node:test'
    const api = { describe, it: test, before, beforeEach, after: (run, timeout) => after(run, { timeout }) }`,
}
const JEST: Runner = {
  ...RUNNERS.jest,
  warns: true,
  head: `${RUNNERS.jest.head}\n${REQUIRE}\nconst api = { describe, it, before: beforeAll, beforeEach, after: afterAll }`,
}

function mocha(...flags: string[]): Runner {
  const head = `${MOCHA.head}\n${REQUIRE}
    const api = { describe, it, before, beforeEach, after: (run, ms = 60000) => after(function () { this.timeout(ms); return run() }) }`
  return { ...MOCHA, warns: true, head, words: [...MOCHA.words, ...flags] }
}

function vitest(sequence: 'stack' | 'list'): Runner {
  const head = `${RUNNERS.vitest.head}\n${IMPORT}\nimport { afterAll, beforeAll, beforeEach } from 'vitest'
    const api = { describe, it: test, before: beforeAll, beforeEach, after: afterAll }`
  const words = [...RUNNERS.vitest.words, `--sequence.hooks=${sequence}`]
  return { ...RUNNERS.vitest, head, words, warns: false }
}

/** `home` is a project with Samsa, kafkajs and the runners. */
export async function checkHookOrders(home: string, step: (text: string) => void): Promise<void> {
  copyFileSync('test/testing/runners/hook-order.cjs', path.join(home, 'hook-order.cjs'))
  copyFileSync('test/testing/reset/random-suite.cjs', path.join(home, 'random-suite.cjs'))
  const port = await freePorts(2)
  const versionOf = (name: string): string =>
    JSON.parse(readFileSync(path.join(home, 'node_modules', name, 'package.json'), 'utf8')).version
  const cases = allHookCases(['above', 'below', 'between'], port)
  const check = (name: string, runner: Runner, more: HookCase[] = []) => {
    run(home, runner, [...cases, ...more])
    for (const position of ['above', 'below'] as const) {
      run(home, runner, [hookCase(position, 'passes', 'disconnected')])
      run(home, runner, [hookCase(position, 'throws', 'left')])
    }
    step(`the broker stops after the hooks of its block in ${name}`)
    runRandomSuites(home, runner)
    step(`each test of generated suites sees exactly its enclosing set-ups in ${name}`)
  }
  check('node:test', NODE)
  check(`Jest ${versionOf('jest')}`, JEST)
  check(`Mocha ${versionOf('mocha')}`, mocha())
  check(`Mocha ${versionOf('mocha')} with --parallel`, mocha('--parallel', '--jobs=2'))
  const hasAroundAll = versionOf('vitest').localeCompare('4.1', 'en', { numeric: true }) >= 0
  const returned = hasAroundAll ? allHookCases(['returned'], port) : []
  for (const sequence of ['stack', 'list'] as const)
    check(`Vitest ${versionOf('vitest')} (${sequence})`, vitest(sequence), returned)
}

/** A single case is declared at the top level of the file. */
function run(home: string, runner: Runner, cases: readonly HookCase[]): void {
  const topLevel = cases.length === 1 ? 'describe: (_, body) => body()' : ''
  const call = `hookOrder({ ...api, useKafka, ${topLevel} }, ${JSON.stringify(cases)})`
  const { status, output } = runFile(home, runner, call)
  checkHookOrder(output, cases, runner)
  // Node.js 26 exits with 0 if a top-level after hook throws, so this checks the report instead.
  if (cases.some(({ outcome }) => outcome === 'throws')) assert.match(output, /on purpose/)
  else assert.equal(status, 0, output)
}

function runRandomSuites(home: string, runner: Runner): void {
  const call = `for (const seed of [1, 2, 3, 4]) for (const variant of ['in order', 'reversed', 'alone'])
      randomSuite({ ...api, useKafka, reports: true }, seed, variant)`
  const { status, output } = runFile(home, runner, call)
  assert.equal(status, 0, output)
  assert.match(output, /^PASSED$/m)
  assert.doesNotMatch(output, /SamsaWarning/)
}

function runFile(home: string, runner: Runner, body: string) {
  writeFileSync(path.join(home, runner.file), `${runner.head}\n${body}`)
  const { status, error, stdout, stderr } = spawnSync(
    process.execPath,
    [...runner.words, runner.file],
    {
      cwd: home,
      env: localEnvironment(),
      encoding: 'utf8',
      timeout: 300_000,
    },
  )
  assert.equal(error, undefined, `The runner did not exit:\n${stdout}${stderr}`)
  return { status, output: stdout + stderr }
}
