// Checks when each runner resets the broker, and that a slow reset outlasts the runner's timeout.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { localEnvironment } from '../../support/subprocess.ts'
import { MOCHA } from './timeouts.ts'
import { RUNNERS } from './traces.ts'

const suite = (tests: string) => `
describe('orders', () => {
  const kafka = useKafka({ topics: { orders: 1 } })
  const add = async (total) => {
    await kafka.produce('orders', 'a')
    const { length } = await kafka.records('orders')
    if (length !== total) throw new Error('Expected ' + total + ' records, got ' + length)
  }
  // Two tests run at a time, so the third starts while the first has a record.
  let produced, ended
  const [hasProduced, hasEnded] = [new Promise((r) => (produced = r)), new Promise((r) => (ended = r))]
  const overlap = (test) => {
    test('first', () => add(1).then(produced).then(() => hasEnded).then(() => add(3)))
    test('second', () => hasProduced)
    test('third', () => add(2).finally(ended))
  }
  ${tests}
})`
const ALONE = `; test('alone', () => add(1))`
const CONCURRENT = `overlap(test.concurrent)${ALONE}`
const UNUSED_FAULT = `test.concurrent('fault', async () => { kafka.faults.add({ api: 'Produce', then: { delay: '1ms' } }) })`
const SKIPPED = `test('skipped', (t) => add(1).then(() => t.skip()))${ALONE}`
const SUBTESTS = `test('parent', async (t) => { await add(1); await t.test('step', () => add(2)); await add(3) }); ${SKIPPED}`
const SLOW = `const reset = kafka.reset.bind(kafka)
  kafka.reset = () => new Promise((resolve) => setTimeout(resolve, 5100)).then(reset)
  it('follows a slow reset', () => {})`

const GUIDE = readFileSync('docs/guides/nodejs.md', 'utf8')
const OWN_BROKERS = /### Run tests concurrently.*?```js\n(.*?)```/s.exec(GUIDE)![1]

const { vitest, jest, node } = RUNNERS
const inPairs = (runner) => ({ ...runner, words: [...runner.words, '--maxConcurrency=2'] })
const withDefaults = (runner) => ({ ...runner, words: runner.words.slice(0, 1) })
const CASES = [
  ['concurrent tests in Vitest', inPairs(vitest), CONCURRENT, 1],
  ['concurrent tests in Jest', inPairs(jest), CONCURRENT, 1],
  ["a concurrent test's unused fault in Jest", jest, `${UNUSED_FAULT}${ALONE}`, 1],
  [
    'concurrent tests in node:test',
    node,
    `describe('pairs', { concurrency: 2 }, () => overlap(test))${ALONE}`,
    1,
  ],
  ['subtests and skipped tests in node:test', node, `describe('nested', () => { ${SUBTESTS} })`, 0],
  [
    'repeated and skipped tests in Vitest',
    vitest,
    `test('again', { repeats: 2 }, () => add(1)); ${SKIPPED}`,
    0,
  ],
  ["the guide's concurrent tests", { ...vitest, head: OWN_BROKERS }, '', 0],
  ['a slow reset in Jest', withDefaults(jest), SLOW, 0],
  ['a slow reset in Mocha', withDefaults(MOCHA), SLOW, 0],
] as const

const REQUIRE = `const lifeCycle = require('./life-cycle.cjs')`
const LIFE_CYCLES = [
  [
    'Vitest',
    vitest,
    `import lifeCycle from './life-cycle.cjs'\nimport { it, afterAll as after, beforeAll as before } from 'vitest'`,
  ],
  ['Jest', jest, `${REQUIRE}, before = beforeAll, after = afterAll`],
  ['Mocha', MOCHA, REQUIRE],
] as const

/** `home` is a project in which Samsa, Vitest, Jest and Mocha are installed. */
export function checkResets(home: string, step: (text: string) => void): void {
  const run = ({ head, file, words }, body: string) => {
    writeFileSync(path.join(home, file), head + body)
    const options = {
      cwd: home,
      env: localEnvironment(),
      encoding: 'utf8',
      timeout: 300_000,
    } as const
    const { status, stdout, stderr } = spawnSync(process.execPath, [...words, file], options)
    return { status, output: stripVTControlCharacters(stdout + stderr) }
  }
  for (const [name, runner, tests, warnings] of CASES) {
    const { status, output } = run(runner, tests && suite(tests))
    assert.equal(status, 0, output)
    assert.equal(output.split('Concurrent tests share').length - 1, warnings, output)
    step(`the hooks handle ${name}`)
  }
  copyFileSync('test/testing/life-cycle.cjs', path.join(home, 'life-cycle.cjs'))
  const titles = JSON.parse(readFileSync('test/testing/life-cycle.json', 'utf8'))
  for (const [name, runner, imports] of LIFE_CYCLES) {
    const { output } = run(
      runner,
      `\n${imports}\nlifeCycle({ describe, it, before, after, useKafka })`,
    )
    assert.deepEqual(output.match(/(?<=^PASSED ).*/gm), titles, output)
    assert.match(output, /Tests:? .*\b1 failed|\b1 failing/)
    step(`${name} passes the scenarios of a test's life cycle`)
  }
}
