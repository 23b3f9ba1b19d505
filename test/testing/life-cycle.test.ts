// Runs the scenarios of a test's life cycle in node:test, and checks that the Python and Java
// packages test the same list. The fixture stage of `npm run verify` runs the other runners.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { fullTest } from '../support/full-test.ts'
import { packageEntry } from '../support/samsa-process.ts'

const TITLES = JSON.parse(readFileSync('test/testing/life-cycle.json', 'utf8'))

function runInNode(body: string) {
  const { entry, options } = packageEntry('samsa/testing/node', './src/testing/node.ts')
  const program = `import * as runner from 'node:test'
    import lifeCycle from './test/testing/life-cycle.cjs'
    import { useKafka } from '${entry}'
    ${body}`
  const words = [...options, '--input-type=module', '--test-reporter=tap', '-e', program]
  return spawnSync(process.execPath, words, { encoding: 'utf8' }).stdout
}

test('node:test passes every scenario', () => {
  const output = runInNode('lifeCycle({ ...runner, useKafka })')
  expect(output.match(/(?<=^PASSED ).*/gm), output).toEqual(TITLES)
  expect(output).toContain('# fail 1\n')
})

fullTest('a subtest keeps the faults of its parent, and its failure names the remedy', () => {
  const output = runInNode(`const kafka = useKafka()
    runner.test('parent', async (t) => {
      await t.test('first', () => kafka.stopBroker(1))
      await t.test('second', () => kafka.produce('orders', 'a'))
    })`)
  expect(output).toMatch(/the only broker is stopped.*use describe\(\) for the parent/s)
})

fullTest.each([
  ['with a fault', "kafka.faults.add({ api: 'Produce', then: 'hang' })", true],
  ['with a hazard', "kafka.hazards.add('lost-ack')", true],
  ['without either', '', false],
])('explains a teardown that fails after the end of a test %s', (_, body, isExplained) => {
  const output = runInNode(`const kafka = useKafka()
    process.on('warning', ({ message }) => console.log(message))
    runner.afterEach(() => Promise.reject(new Error('teardown')))
    runner.test('passes', () => { ${body} })`)
  expect(output).toContain('# fail 1\n')
  expect(output.includes('register its hook before useKafka()')).toBe(isExplained)
})

test.each([
  'sdks/python/tests/test_life_cycle.py',
  'sdks/java/src/test/java/dev/samsa/kafka/LifeCycleTest.java',
])('%s has every scenario', (file) => {
  const text = readFileSync(file, 'utf8')
  expect(TITLES.filter((title) => !text.includes(title))).toEqual([])
})
