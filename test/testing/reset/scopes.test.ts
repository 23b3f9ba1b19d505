// Tests the steps that only pytest and JUnit take: set-ups that run late, without a reset or in
// parallel, and states that belong to a named scope.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { fixtureOf } from '../../../src/testing/fixture/fixture.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fullTest } from '../../support/full-test.ts'
import { runsOf } from '../../support/seeds.ts'
import { commitOffset } from '../commit-offset.ts'
import { application } from './application.ts'

const runner = 'pytest'

async function started(options = {}) {
  const parts = await application(options)
  const fixture = fixtureOf(parts.kafka)
  const setUp = (...scopes: string[]) => fixture.reset({ runner, scopes, setUp: scopes.at(-1) })
  const startTest = (...scopes: string[]) => fixture.reset({ runner, scopes })
  return { ...parts, fixture, setUp, startTest }
}

test('each test sees the set-ups of its open scopes, in the order in which they ran', async () => {
  const step = fc.record({
    /** The number of scopes that stay open, of a session, a module and a class. */
    kept: fc.integer({ min: 1, max: 3 }),
    /** The index of the scope that is set up, or 3 for a test. */
    level: fc.integer({ min: 0, max: 3 }),
    resets: fc.boolean(),
    topic: fc.constantFrom('a', 'b'),
    addsFault: fc.boolean(),
  })
  await fc.assert(
    fc.property(fc.array(step, { minLength: 8, maxLength: 16 }), async (steps) => {
      await using kafka = await startKafka()
      const fixture = fixtureOf(kafka)
      let scopes = ['session']
      const done: { scope: string; topic: string; value: string; addsFault: boolean }[] = []
      for (const [index, { kept, level, resets, topic, addsFault }] of steps.entries()) {
        scopes = [...scopes.slice(0, kept), `module ${index}`, `class ${index}`].slice(0, 3)
        const next = { runner, scopes, setUp: scopes[level] } as const
        await (resets ? fixture.reset(next) : fixture.enter(next))
        const expected = done.filter(({ scope }) => scopes.includes(scope))
        for (const name of resets ? ['a', 'b'] : []) {
          const records = fixture.topicNames().includes(name) ? await kafka.records(name) : []
          const values = expected.filter((one) => one.topic === name).map(({ value }) => value)
          expect(records.map(({ offset, value }) => [offset, value])).toEqual([...values.entries()])
          expect(kafka.faults.list().length).toBe(expected.filter((one) => one.addsFault).length)
        }
        await kafka.produce(topic, `${index}`)
        if (addsFault) kafka.faults.add({ api: 'InitProducerId', then: 'hang' })
        if (next.setUp) done.push({ scope: next.setUp, topic, value: `${index}`, addsFault })
        else if (resets) await fixture.endTest()
      }
    }),
    { numRuns: runsOf(40) },
  )
})

fullTest("a late set-up adds its offsets, settings and schemas, but not the module's", async () => {
  const { kafka, fixture, setUp, startTest, connected } = await started({ schemaRegistry: true })
  const admin = await connected('admin')
  const register = (subject: string) =>
    fetch(`${kafka.schemaRegistryUrl}/subjects/${subject}/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{"schema":"\\"int\\""}',
    })
  const configure = (...names: string[]) => {
    const configEntries = names.map((name) => ({ name, value: '2000000' }))
    return admin.alterConfigs({ resources: [{ type: 4, name: '1', configEntries }] })
  }
  await setUp('session', 'module')
  await kafka.produce('orders', 'of the module', 'too')
  await register('module')
  await configure('message.max.bytes')
  await fixture.reset({ runner, scopes: ['session', 'module'], setUp: 'session' })
  await kafka.produce('orders', 'read', 'unread')
  await commitOffset(kafka, 'billing', 'orders', 3)
  await register('session')
  await configure('message.max.bytes', 'log.retention.bytes')
  await startTest('session', 'module')
  expect([(await kafka.records('orders')).length, await kafka.lag('billing')]).toEqual([4, 1])
  await startTest('session', 'next module')
  expect([(await kafka.records('orders')).length, await kafka.lag('billing')]).toEqual([2, 1])
  expect(await (await fetch(`${kafka.schemaRegistryUrl}/subjects`)).json()).toEqual(['session'])
  const { resources } = await admin.describeConfigs({ resources: [{ type: 4, name: '1' }] })
  const changed = resources[0].configEntries.filter(({ configValue }) => configValue === '2000000')
  expect(changed.map(({ configName }) => configName)).toEqual(['log.retention.bytes'])
})

test('parallel classes each keep their own state until they end', async () => {
  const { kafka, fixture, contents } = await started()
  const step = (name: string) => ({ runner, scopes: ['context', name], isParallel: true }) as const
  for (const name of ['tea', 'coffee']) {
    await fixture.reset({ ...step(name), setUp: name })
    await kafka.produce('orders', name)
    await fixture.enter(step(name))
  }
  for (const name of ['tea', 'coffee', 'tea']) {
    await fixture.reset(step(name))
    expect(await contents('orders')).toEqual([`0:${name}`])
  }
  fixture.scopes.leave('coffee')
  await fixture.reset(step('coffee'))
  expect(await contents('orders')).toEqual([])
})

test('what precedes the runner is set-up, but not for a fixture without a runner', async () => {
  const { kafka, fixture, startTest, contents } = await started()
  await kafka.produce('orders', 'of a script')
  await startTest('session')
  expect(await contents('orders')).toEqual(['0:of a script'])
  await fixture.reset({ scopes: ['start_kafka'] })
  expect(await contents('orders')).toEqual([])
  await startTest('next run')
  expect(await contents('orders')).toEqual(['0:of a script'])
  fixture.scopes.leave('next run')
  await kafka.reset()
  expect(await contents('orders')).toEqual([])
})

test("the last test of a program that resets the broker itself is no runner's set-up", async () => {
  const { kafka, startTest, contents } = await started()
  await kafka.reset()
  await kafka.produce('orders', 'of a test')
  await startTest('session')
  expect(await contents('orders')).toEqual([])
})

test("a later declaration wins over a set-up's topic only if the two differ", async () => {
  const { kafka, setUp, startTest, contents } = await started()
  await setUp('session')
  await kafka.produce('prices', 'tea')
  await startTest('session')
  await kafka.declareTopics({ prices: 1 })
  await startTest('session')
  expect(await contents('prices')).toEqual(['0:tea'])
  await kafka.declareTopics({ prices: 3 })
  await startTest('session')
  await kafka.produce('prices', { value: 'jam', partition: 2 })
  expect(await contents('prices')).toEqual(['0:jam'])
  await kafka.declareTopics({})
  await startTest('session')
  expect(await contents('prices')).toEqual(['0:tea'])
})

test('a saved state lasts as long as the scope that it names', async () => {
  const { kafka, fixture, setUp, startTest, contents } = await started()
  await setUp('context', 'first class')
  await kafka.produce('orders', 'saved')
  await fixture.saveState('context')
  await kafka.produce('orders', 'after the call')
  await startTest('context', 'first class')
  expect(await contents('orders')).toEqual(['0:saved'])
  await startTest('context', 'second class')
  expect(await contents('orders')).toEqual(['0:saved'])
})

fullTest(
  'a test without a reset keeps the outage of its set-up, and so do later tests',
  async () => {
    const { kafka, fixture, setUp, startTest, contents } = await started()
    await setUp('module')
    await kafka.produce('orders', 'a')
    await kafka.stopBroker(1)
    for (const start of [
      () => fixture.enter({ runner, scopes: ['module'] }),
      () => startTest('module'),
    ]) {
      await start()
      await expect(contents('orders')).rejects.toThrow('the only broker is stopped')
      await kafka.restartBroker(1)
      expect(await contents('orders')).toEqual(['0:a'])
      await kafka.produce('orders', 'b')
    }
  },
)
