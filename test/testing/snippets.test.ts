// Runs every snippet of the fixture's pages, and the README's fixture example, exactly as printed.
import { deepEqual } from 'node:assert/strict'
import * as kafkajs from 'kafkajs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { runCommand } from '../../src/cli/commands.ts'
import { silentLogger } from '../../base/logger.ts'
import * as samsa from '../../src/index.ts'
import { Clusters } from '../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../src/testing/control-port/control-port.ts'
import * as testing from '../../src/testing/index.ts'
import { remoteKafka } from '../../src/testing/remote.ts'
import { fakeContext } from '../cli/fake-context.ts'
import { readManual } from '../support/manual.ts'

type Run = () => unknown

/** The broker that `samsa run` would have started. */
let running
const stops: Run[] = []
beforeAll(async () => {
  const kafka = await testing.startKafka({ topics: { orders: 1 } })
  const here = { host: '127.0.0.1', port: 0 }
  const port = await openControlPort({ clusters: new Clusters(kafka) }, here, '1.0.0')
  const controlUrl = `http://127.0.0.1:${port.address.port}`
  running = { controlUrl, bootstrapServers: kafka.bootstrapServers }
  stops.push(port.stop, () => kafka.stop())
})
afterAll(async () => {
  for (const stop of stops) await stop()
})

/** Returns a minimal test runner that runs the hooks and tests of one snippet in order. */
function runner(moreOptions = {}) {
  const [first, each, last, tests]: Run[][] = [[], [], [], []]
  const hooks = {
    first: (run) => void first.push(run),
    each: (run) => void each.push(run),
    last: (run) => void last.push(run),
  }
  const add = (_: string, run: Run) => void tests.push(run)
  // The fixture would warn that it does not recognize this runner.
  const log = { ...silentLogger }
  const useKafka = (options) => testing.kafkaInHooks(hooks, { log, ...options, ...moreOptions })
  const modules = {
    kafkajs: { ...kafkajs, Kafka: QuietKafka },
    samsa,
    'samsa/testing': testing,
    'node:assert/strict': { deepEqual },
    'node:test': { test: add },
    'samsa/testing/jest': { useKafka },
    'samsa/testing/node': { useKafka },
    'samsa/testing/vitest': { useKafka },
    'samsa/testing/remote': { remoteKafka: () => remoteKafka(running) },
    vitest: {
      expect,
      test: add,
      beforeAll: hooks.first,
      beforeEach: hooks.each,
      afterAll: hooks.last,
    },
  }
  const runAll = async () => {
    for (const run of first) await run()
    for (const one of tests) {
      for (const run of each) await run()
      await one()
    }
    for (const run of last.toReversed()) await run()
    return tests.length
  }
  return { modules, runAll }
}

class QuietKafka extends kafkajs.Kafka {
  constructor(config) {
    super({ ...config, logLevel: kafkajs.logLevel.NOTHING })
  }
}

const AsyncFunction = (async () => undefined).constructor as new (
  ...words: string[]
) => (...given: unknown[]) => Promise<void>

function snippets(file: string, language: string): string[] {
  const text = readManual(file)
  return [...text.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, 'gms'))].map(
    ([, code]) => code!,
  )
}

/** Rewrites imports as lookups in `modules`. */
function callable(code: string): string {
  return code.replaceAll(
    /^import \{ (.+) \} from '(.+?)'.*$/gm,
    (_, names, name) => `const { ${names} } = modules['${name}']`,
  )
}

const PAGES = [
  'docs/reference/nodejs.md',
  'docs/guides/control-port.md',
  'docs/reference/fixture.md',
]

const all = [
  ...PAGES.flatMap((file) =>
    snippets(file, 'js').map((code, i) => ({ code, file, number: i + 1 })),
  ),
  ...snippets('README.md', 'js')
    .filter((code) => code.includes('samsa/testing'))
    .map((code, i) => ({ code, file: 'README.md', number: i + 1 })),
]

test('finds snippets in all four files', () => {
  expect(new Set(all.map(({ file }) => file)).size).toBe(4)
  expect(all.length).toBeGreaterThan(6)
})

test.each(all)('example $number of $file', async ({ code }) => {
  const { modules, runAll } = runner()
  if (code.includes('require(')) {
    // Jest provides `test` and `expect` as globals.
    const run = new AsyncFunction('require', 'test', 'expect', code)
    await run((name) => modules[name], modules.vitest.test, expect)
    expect(await runAll()).toBe(1)
    return
  }
  if (code.includes('import ')) {
    await new AsyncFunction('modules', callable(code))(modules)
    expect(await runAll()).toBe(code.match(/^test\(/gm)?.length ?? 0)
    return
  }
  const kafka = await testing.startKafka({ topics: { orders: 1 } })
  await new AsyncFunction('kafka', code)(kafka)
  await kafka.stop()
})

test("the reference's kafkajs example also works with three brokers", async () => {
  const { modules, runAll } = runner({ brokers: 3 })
  const code = snippets('docs/reference/nodejs.md', 'js').find((one) => one.includes('new Kafka('))
  await new AsyncFunction('modules', callable(code))(modules)
  expect(await runAll()).toBe(1)
})

test('the shell commands in docs/guides/control-port.md run', async () => {
  const commands = snippets('docs/guides/control-port.md', 'sh').flatMap((text) =>
    text.trim().split('\n'),
  )
  expect(commands.length).toBeGreaterThan(0)
  for (const command of commands) {
    const ran = []
    const context = fakeContext({ run: async (words) => ran.push(words) && 0 })
    expect(await runCommand(context, command.split(' ').slice(1))).toBe(0)
    expect(ran).toEqual([command.split(' -- ')[1]!.split(' ')])
  }
})
