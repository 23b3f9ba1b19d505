// `npm run verify fixture` tests samsa/testing the way a new user would use it. It checks that 200
// brokers leak nothing in their process, that the README's example passes when pasted into a new
// project, and that the suites in examples/testing pass in each language.
//
// Usage: `npx tsx test/e2e/installed-fixture/main.ts [PART...]`, where PART is brokers, pasted, service, tokens,
// sandbox, traces, timeouts, hooks, examples, pytest, go, surefire or runners. Run `npm run build` first.
import assert from 'node:assert/strict'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { readManual } from '../../support/manual.ts'
import { programOutput } from '../../support/program.ts'
import { checkHookOrders } from './hook-order.ts'
import { checkResets } from './resets.ts'
import { checkTimeouts } from './timeouts.ts'
import { checkTraces } from './traces.ts'
import { workers } from './workers.ts'
import { packSamsa } from '../package/pack.ts'

const PARTS: typeof workers = {
  brokers,
  pasted,
  service,
  tokens,
  sandbox,
  traces,
  timeouts,
  hooks,
  examples,
  ...workers,
}
const MEBIBYTE = 1_048_576
/** The maximum heap growth between the 50th broker and the last. */
const MAX_GROWTH = 5 * MEBIBYTE

const names = process.argv.slice(2)
for (const name of names) assert.ok(name in PARTS, `${name} is none of ${Object.keys(PARTS)}`)
const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-fixture-'))
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }))
for (const [name, run] of Object.entries(PARTS)) {
  if (names.length > 0 && !names.includes(name)) continue
  await run(scratch, step)
}

interface Held {
  readonly brokers: number
  readonly handles: readonly string[]
  readonly descriptors: number
  readonly heap: number
}

async function brokers(): Promise<void> {
  const words = ['--expose-gc', path.resolve('test/e2e/installed-fixture/many-brokers.mjs')]
  const lines = (await programOutput(process.execPath, words)).trim().split('\n')
  const [early, late] = lines.map((line) => JSON.parse(line) as Held)
  assert.deepEqual(late!.handles, early!.handles, 'open handles')
  assert.equal(late!.descriptors, early!.descriptors, 'open descriptors')
  const growth = late!.heap - early!.heap
  const grown = `the heap grew by ${(growth / MEBIBYTE).toFixed(1)} MB`
  assert.ok(growth < MAX_GROWTH, `${grown} from broker ${early!.brokers} to ${late!.brokers}`)
  step(`${late!.brokers} brokers were started and stopped; ${grown}`)
}

/** Creates a project in `home`, and installs the packed Samsa package and `packages` in it. */
async function installed(home: string, packages: readonly string[]): Promise<void> {
  mkdirSync(home)
  const tarball = packSamsa(scratch)
  writeFileSync(path.join(home, 'package.json'), '{ "private": true }\n')
  const quiet = ['--no-audit', '--no-fund', '--silent']
  const install = ['install', ...quiet, tarball, ...packages]
  await programOutput('npm', install, { cwd: home })
}

/** Returns the first JavaScript snippet of a page that contains `text`. */
function snippetWith(page: string, text: string): string {
  const snippets = [...readManual(page).matchAll(/^```js\n(.*?)^```/gms)]
  return snippets.find(([, code]) => code!.includes(text))![1]!
}

/** Runs the documented examples for Vitest, Jest and node:test in a new project. */
async function pasted(): Promise<void> {
  const home = path.join(scratch, 'home')
  const packages = ['vitest@5', 'jest@30', 'ts-jest@29', '@types/jest@30', 'typescript@6']
  await installed(home, packages)

  const example = snippetWith('README.md', 'samsa/testing')
  const withJest = snippetWith('docs/reference/nodejs.md', 'samsa/testing/jest')
  const withNode = snippetWith('docs/reference/nodejs.md', 'samsa/testing/node')
  const files = {
    'vitest/orders.test.js': example,
    'vitest/orders.test.ts': example,
    'jest/typed.test.ts': withJest.replace(/^const (.*) = require\((.*)\)$/m, 'import $1 from $2'),
    'jest/plain.test.js': withJest,
    'jest/schemas.test.js': `const { useKafka } = require('samsa/testing/jest')
      const { schemaSerde } = require('samsa/streams')
      const kafka = useKafka({ schemaRegistry: true })
      test('a serde with a schema', async () => {
        const ids = await schemaSerde({ url: kafka.schemaRegistryUrl, subject: 'ids', schema: '"long"' })
        expect(ids.deserialize(ids.serialize(2n ** 60n))).toBe(2n ** 60n)
      }, 60_000)`,
    'node/orders.test.mjs': withNode,
    'jest.config.js': `module.exports = { roots: ['jest'], transform: { '^.+\\\\.ts$': 'ts-jest' } }`,
    'tsconfig.json': JSON.stringify({
      compilerOptions: { module: 'commonjs', target: 'es2022', strict: true, types: ['jest'] },
    }),
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(home, name)), { recursive: true })
    writeFileSync(path.join(home, name), text)
  }
  const runners = [
    ['npx', 'vitest', 'run', '--dir', 'vitest'],
    ['npx', 'jest'],
    ['node', '--test', 'node/orders.test.mjs'],
  ]
  for (const [program, ...words] of runners) {
    await programOutput(program!, words, { cwd: home })
    step(`the documented example passes with ${program === 'node' ? 'node:test' : words[0]}`)
  }
}

/**
 * Runs the 20 tests of an example service in a new project, three times each with Vitest and Jest.
 * The tests use several workers and fake timers.
 */
async function service(): Promise<void> {
  const home = path.join(scratch, 'service')
  await installed(home, ['kafkajs@2', 'vitest@5', 'jest@30'])
  for (const name of readdirSync('test/e2e/installed-fixture/service')) {
    const text = readFileSync(path.join('test/e2e/installed-fixture/service', name), 'utf8')
    for (const [folder, code] of Object.entries({ vitest: text, jest: forJest(text) })) {
      mkdirSync(path.join(home, folder), { recursive: true })
      writeFileSync(path.join(home, folder, name), code)
    }
  }
  writeFileSync(path.join(home, 'vitest', 'package.json'), '{ "type": "module" }\n')
  const runners = [
    ['vitest', 'run', '--dir', 'vitest', '--reporter', 'json'],
    ['jest', '--rootDir', 'jest', '--maxWorkers', '2', '--json'],
  ]
  for (const words of runners) {
    for (let round = 1; round <= 3; round++) {
      const report = await programOutput('npx', words, { cwd: home })
      const { numPassedTests } = JSON.parse(report.slice(report.indexOf('{')))
      assert.equal(numPassedTests, 20)
    }
    step(`a service's 20 tests pass three times in ${words[0]}`)
  }
}

/**
 * Tests signed tokens under Jest. jose is published as ES modules only, so Jest can load it only
 * because the package bundles it.
 */
async function tokens(): Promise<void> {
  const home = path.join(scratch, 'tokens')
  await installed(home, ['kafkajs@2', 'jest@30'])
  writeFileSync(
    path.join(home, 'tokens.test.js'),
    readFileSync('test/e2e/installed-fixture/signed-tokens.cjs'),
  )
  const report = await programOutput('npx', ['jest', '--json'], { cwd: home })
  assert.equal(JSON.parse(report.slice(report.indexOf('{'))).numPassedTests, 4)
  step('a broker in Jest verifies signed OAUTHBEARER tokens')
}

/**
 * Tests clusters, outages and failed starts under Jest, where `instanceof` fails for Node's own
 * errors.
 */
async function sandbox(): Promise<void> {
  const home = path.join(scratch, 'sandbox')
  await installed(home, ['jest@30'])
  cpSync('test/e2e/installed-fixture/jest-sandbox.test.cjs', path.join(home, 'sandbox.test.js'))
  const report = await programOutput('npx', ['jest', '--json'], { cwd: home })
  const { numPassedTests, numTotalTests } = JSON.parse(report.slice(report.indexOf('{')))
  assert.ok(numTotalTests > 0)
  assert.equal(numPassedTests, numTotalTests)
  step(`${numPassedTests} tests with Node's own errors pass in Jest's sandbox`)
}

async function traces(): Promise<void> {
  const home = path.join(scratch, 'traces')
  await installed(home, ['vitest@5', 'jest@30', 'kafkajs@2'])
  checkTraces(home, step)
}

async function timeouts(): Promise<void> {
  const home = path.join(scratch, 'timeouts')
  await installed(home, ['vitest@5', 'jest@30', 'mocha@12', 'kafkajs@2'])
  checkTimeouts(home, step)
  checkResets(home, step)
}

/** Tests the order of hooks in older and in current runners, whose internals the fixture uses. */
async function hooks(): Promise<void> {
  const projects = [
    { name: 'older', runners: ['vitest@3', 'jest@29', 'mocha@10'] },
    { name: 'previous', runners: ['vitest@4', 'jest@30', 'mocha@11'] },
    { name: 'current', runners: ['vitest@5', 'jest@30', 'mocha@12'] },
  ]
  for (const { name, runners } of projects) {
    const home = path.join(scratch, `hooks-${name}`)
    await installed(home, [...runners, 'kafkajs@2'])
    await checkHookOrders(home, step)
  }
}

/** Converts a Vitest file to CommonJS with Jest's globals. */
function forJest(code: string): string {
  return code
    .replace(/^import .* from 'vitest'\n/m, '')
    .replace('samsa/testing/vitest', 'samsa/testing/jest')
    .replaceAll(/^import (\{.*\}) from ('.*')/gm, 'const $1 = require($2)')
    .replaceAll(/^export async function (\w+)/gm, 'exports.$1 = async function')
    .replaceAll('vi.', 'jest.')
}

async function examples(): Promise<void> {
  const output = await programOutput('bash', ['examples/testing/play.sh'])
  step(`the suites of examples/testing pass: ${output.match(/^\w+:$/gm)!.join(' ')}`)
}

function step(what: string): void {
  process.stdout.write(`ok  ${what}\n`)
}
