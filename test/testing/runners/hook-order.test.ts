// The order of hooks in node:test and Vitest, and the advice for hooks in the wrong place. The
// fixture-api stage of `npm run verify` runs every case in every runner.
import { spawnSync } from 'node:child_process'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { silentLogger } from '../../../base/logger.ts'
import { kafkaInHooks, startKafka } from '../../../src/testing/index.ts'
import { useKafka } from '../../../src/testing/vitest.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { freePorts } from '../../support/port.ts'
import { packageEntry } from '../../support/samsa-process.ts'
import { checkHookOrder, hookCase } from './hook-order.ts'

function runInNode(body: string) {
  const { entry, options } = packageEntry('samsa/testing/node', './src/testing/node.ts')
  const program = `import { after, before, describe, it } from 'node:test'
    import hookOrder from './test/testing/runners/hook-order.cjs'
    import { useKafka } from '${entry}'
    ${body}`
  const words = [...options, '--input-type=module', '--test-reporter=tap', '-e', program]
  const { status, stdout, stderr } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
    env: { ...process.env, NODE_NO_WARNINGS: undefined },
    timeout: 100_000,
  })
  return { status, output: stdout + stderr }
}

test('node:test stops the broker after the hooks of its block, even if one fails', async () => {
  const port = await freePorts(1)
  const cases = [
    hookCase('below', 'passes', 'left'),
    hookCase('above', 'hangs', 'none', port),
    hookCase('below', 'passes', 'none', port),
    hookCase('below', 'passes', 'disconnected', port),
    hookCase('below', 'throws', 'left'),
  ]
  const { status, output } = runInNode(`const limited = (run, timeout) => after(run, { timeout })
    hookOrder({ describe, it, after: limited, useKafka }, ${JSON.stringify(cases)})`)
  checkHookOrder(output, cases, { warns: true })
  expect(output).toContain('Await its disconnect in an afterAll or after hook of the block')
  expect(status).toBe(1)
})

fullTest.each(['', 'await kafka.stop()'])(
  'a hook of node:test can await the stop: %s',
  (first) => {
    const { status, output } = runInNode(`const kafka = useKafka()
    const { connect } = await import('node:net')
    let closed
    it('runs', () => {
      const socket = connect(Number(kafka.bootstrapServers.split(':')[1]), '127.0.0.1').resume()
      closed = new Promise((resolve) => socket.on('error', resolve).on('close', resolve))
    })
    after(async () => {
      ${first}
      await closed
    })`)
    expect(output.includes('begin it with `await kafka.stop()`')).toBe(first === '')
    expect(status, output).toBe(0)
  },
  120_000,
)

fullTest('a top-level before hook of node:test waits for the start, and is set-up', () => {
  const { status, output } = runInNode(`const kafka = useKafka()
    before(() => kafka.produce('orders', kafka.bootstrapServers))
    before((_, done) => {
      kafka.records('orders').catch(({ message }) => console.log(message))
      kafka.start().then(() => done())
    })
    const has = (count) => it('runs', async () => {
      console.log('found', (await kafka.records('orders')).length === count)
      await kafka.produce('orders', 'of a test')
    })
    has(1)
    describe('inner', () => {
      before(() => kafka.produce('orders', 'inner'))
      has(2)
    })
    has(1)`)
  expect(output.match(/found \w+/g)).toEqual(['found true', 'found true', 'found true'])
  expect(output).toContain('begin it with `await kafka.start()`')
  expect(status, output).toBe(0)
})

fullTest('each top-level fixture of node:test keeps the set-up of a block', () => {
  const { status, output } = runInNode(`const both = [useKafka(), useKafka()]
    const produce = () => Promise.all(both.map((kafka) => kafka.produce('orders', 'a')))
    before(produce)
    it('first', produce)
    describe('inner', () => {
      before(produce)
      it('runs', async () => {
        for (const kafka of both) console.log('found', (await kafka.records('orders')).length)
      })
    })`)
  expect(output.match(/found \d+/g)).toEqual(['found 2', 'found 2'])
  expect(status, output).toBe(0)
})

fullTest('explains that node:test ends a file after an awaited test', () => {
  const { output } = runInNode(`const kafka = useKafka()
    const ended = new Promise((resolve) => after(() => void setImmediate(resolve)))
    await it('first', () => {})
    await ended
    await it('second', () => kafka.produce('orders', 'a'))`)
  expect(output).toContain('Do not await test()')
})

fullTest('does not blame a missing await if node:test ends a file during a reset', () => {
  const { output } = runInNode(`const kafka = useKafka()
    await it('first', () => {})
    await it('second', () => kafka.produce('orders', 'a'))`)
  expect(output).not.toContain('Is an `await` missing?')
})

sampledTest(2).each([
  ['fails', '', true],
  ['ignores the error', '.catch(() => {})', false],
])("explains a hook that deletes an earlier test's topic, if it %s", (_, handler, isExplained) => {
  const { output } = runInNode(`import { Kafka, logLevel } from 'kafkajs'
    const kafka = useKafka()
    describe('inner', () => {
      let admin
      it('creates', async () => {
        admin = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING })
          .admin({ retry: { initialRetryTime: 1 } })
        await admin.createTopics({ topics: [{ topic: 'orders' }] })
      })
      after(() => admin.deleteTopics({ topics: ['orders'] })${handler}.finally(admin.disconnect))
      it('runs', () => {})
    })`)
  expect(output).toContain('runs')
  expect(output.includes('tried to delete orders, which a reset had deleted')).toBe(isExplained)
})

describe('Vitest', () => {
  const seen: string[] = []
  const read = (hook: string) => kafka.records('orders').then(() => void seen.push(hook))
  let kafka: ReturnType<typeof useKafka>

  describe('in a block', () => {
    afterAll(() => read('above'))
    kafka = useKafka({ topics: { orders: 1 } })
    beforeAll(() => () => read('returned'))
    test('starts the broker', () => read('test'))
  })

  test('stops the broker after the hooks of the block', () => {
    expect(seen).toEqual(['test', 'above', 'returned'])
    expect(() => kafka.bootstrapServers).toThrow('It stopped with the block')
  })
})

describe.each([true, false])('a start after a stop, with reset: %s', (reset) => {
  const kafka = useKafka({ reset })
  afterEach(() => kafka.start())

  test.each([1, 2])('is rejected in a test, but not in its teardown (%i)', async () => {
    await kafka.start()
    await kafka.stop()
    await expect(kafka.start()).rejects.toThrow('call stopBroker(1) and restartBroker(1)')
  })
})

test("stops in the fixture's own hook in an unknown runner, and explains calls outside", async () => {
  const hooks: (() => Promise<void>)[] = []
  const add = (run: () => Promise<void>): void => void hooks.push(run)
  const kafka = kafkaInHooks({ first: add, each: add, last: add }, { log: { ...silentLogger } })
  expect(() => kafka.bootstrapServers).toThrow('call useKafka() or kafkaInHooks() above it')
  for (const hook of hooks) await hook()
  expect(() => kafka.bootstrapServers).toThrow('move that hook above the call')
})

test('a port that is taken may belong to a parallel test file', async () => {
  const port = await freePorts(1)
  await using _first = await startKafka({ port })
  await expect(startKafka({ port })).rejects.toThrow(/is taken.* test files that run in parallel/)
})
