// Tests that a wait without a predicate or count returns each record once, in both Node.js APIs.
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { deleteTopics } from '../../../src/client/admin/topics.ts'
import { Clusters } from '../../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../../src/testing/control-port/control-port.ts'
import { fixtureOf } from '../../../src/testing/fixture/fixture.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { remoteKafka } from '../../../src/testing/remote.ts'
import { suite } from '../reset/runner-hooks.ts'
import { sampledTest } from '../../support/full-test.ts'

describe.each(['in-process', 'remote'])('%s', (kind) => {
  let local
  let port
  let kafka
  const next = async () => (await kafka.waitFor('invoices', { timeoutMs: 60_000 })).value

  beforeAll(async () => {
    local = await startKafka({ topics: { invoices: 1, wide: 3 } })
    const address = { host: '127.0.0.1', port: 0 }
    port = await openControlPort({ clusters: new Clusters(local) }, address, '1.0.0')
    const controlUrl = `http://127.0.0.1:${port.address.port}`
    const { bootstrapServers } = local
    kafka = kind === 'remote' ? remoteKafka({ controlUrl, bootstrapServers }) : local
  })
  beforeEach(() => kafka.reset())
  afterAll(async () => {
    await port.stop()
    await local.stop()
  })

  test('a second wait needs a second record', async () => {
    await kafka.produce('invoices', 'a')
    expect(await next()).toBe('a')
    const { message } = await kafka.waitFor('invoices', { timeoutMs: 0 }).catch((error) => error)
    expect(message).not.toMatch(/satisfy the wait|Nothing was written/)
    expect(message).toContain('Nothing else was written to invoices since the last reset.')
    expect(message).toContain(
      'Earlier waits have returned every record in topic invoices, and no other arrived within 0 ms.',
    )
    const second = next()
    await kafka.produce('invoices', 'b')
    expect(await second).toBe('b')
  })

  test('skips what waits with a predicate or a count have matched, and they skip nothing', async () => {
    await kafka.produce('invoices', 'a', 'b', 'c', 'd', 'e', 'f', 'g')
    await kafka.waitFor('invoices', { count: 2 })
    await kafka.waitFor('invoices', ({ value }) => value === 'd')
    await kafka.waitFor('invoices', ({ value }) => value >= 'e', { count: 2 })
    expect([await next(), await next()]).toEqual(['c', 'g'])
    expect((await kafka.waitFor('invoices', () => true)).value).toBe('a')
    expect((await kafka.waitFor('invoices', { count: 1 })).value).toBe('a')
  })

  test('concurrent waits get different records from all partitions', async () => {
    const values = ['a', 'b', 'c', 'd', 'e', 'f']
    const waits = values.map(() => kafka.waitFor('wide', { timeoutMs: 60_000 }))
    await kafka.produce('wide', values)
    const found = await Promise.all(waits)
    expect(new Set(found.map(({ value }) => value))).toEqual(new Set(values))
  })

  test('starts again with a reset and a recreated topic, but not with a test or an outage', async () => {
    await kafka.produce('invoices', 'a')
    await next()
    fixtureOf(local).startTest('vitest')
    await kafka.produce('invoices', 'b', 'z')
    expect(await next()).toBe('b')
    await kafka.restartBroker(1)
    expect(await next()).toBe('z')
    await kafka.reset()
    await kafka.produce('invoices', 'c')
    expect(await next()).toBe('c')
    await deleteTopics(fixtureOf(local).cluster.client(), ['invoices'])
    await kafka.produce('invoices', 'd')
    expect(await next()).toBe('d')
  })

  test("a wait that an earlier test has left does not take this test's record", async () => {
    const left = local.waitFor('invoices', { timeoutMs: 60_000 })
    fixtureOf(local).startTest('vitest')
    await kafka.produce('invoices', 'a')
    await left
    expect(await next()).toBe('a')
  })

  test('a wait with a predicate that outlasts a reset does not take a later record', async () => {
    const seen = Promise.withResolvers<void>()
    const isLater = ({ value }) => {
      seen.resolve()
      return value === 'later'
    }
    await kafka.produce('invoices', 'earlier')
    const left = kafka.waitFor('invoices', isLater, { timeoutMs: 60_000 })
    await seen.promise
    await kafka.reset()
    await kafka.produce('invoices', 'later', 'later')
    await left
    await kafka.produce('invoices', 'last')
    expect([await next(), await next()]).toEqual(['later', 'later'])
  })
})

describe('after a set-up', () => {
  const valueOf = async (wait) => (await wait).value

  test('each test skips the records that waits of the set-up have returned, and no others', async () => {
    const { kafka, run, send } = await suite({ topics: { invoices: 1 } })
    for (const value of ['a', 'b', 'c', 'd']) await send('invoices', value)
    await kafka.waitFor('invoices')
    await kafka.waitFor('invoices', ({ value }) => value === 'c')
    for (const own of ['x', 'y']) {
      await run(async () => {
        await kafka.produce('invoices', own)
        for (const value of ['b', 'd', own])
          expect(await valueOf(kafka.waitFor('invoices'))).toBe(value)
        expect(await valueOf(kafka.waitFor('invoices', () => true))).toBe('a')
      })
    }
  })

  test("a test without a record of its own does not pass with the set-up's", async () => {
    const { kafka, run } = await suite({ topics: { invoices: 1 } })
    await kafka.produce('invoices', 'warm-up')
    await kafka.waitFor('invoices')
    await run(() =>
      expect(kafka.waitFor('invoices', { timeoutMs: 0 })).rejects.toThrow(
        'Earlier waits have returned every record',
      ),
    )
  })

  sampledTest(2).each(['reset', 'declareTopics'])(
    '%s() drops them with their records',
    async (call) => {
      const { kafka, run } = await suite({ topics: { invoices: 1 } })
      await kafka.produce('invoices', 'a', 'b', 'c')
      await kafka.waitFor('invoices')
      await kafka.waitFor('invoices', ({ value }) => value === 'c')
      await (call === 'reset' ? kafka.reset() : kafka.declareTopics({ invoices: 1 }))
      for (const own of ['x', 'y']) {
        await run(async () => {
          await kafka.produce('invoices', own, own + own, own + own + own)
          for (const count of [1, 2, 3])
            expect(await valueOf(kafka.waitFor('invoices'))).toBe(own.repeat(count))
        })
      }
    },
  )
})
